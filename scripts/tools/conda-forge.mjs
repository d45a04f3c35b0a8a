import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { ANSWER_MS } from './patience.mjs';

const PROGRAMS = ['micromamba', 'mamba', 'conda'];
const PROGRESS_MS = 10_000;
/** An installer's locks and notes are smaller than this, and a channel's index is larger. */
const MIN_DOWNLOAD_BYTES = 10_000;

/**
 * @param {NodeJS.ProcessEnv} environment
 * @returns {string | undefined} the first program on the PATH that installs packages of conda-forge
 */
export function findInstaller({ PATH = '' }) {
  const folders = PATH.split(delimiter).filter((folder) => folder !== '');
  return PROGRAMS.find((name) => folders.some((folder) => existsSync(join(folder, name))));
}

/**
 * Installs packages of conda-forge. Writes only into `directory`: the user's environments, their list of
 * environments and their package cache stay as they are. The user's settings, such as a proxy, still apply.
 *
 * @param {string} installer
 * @param {readonly string[]} packages in exact versions, such as `etcd=3.4.16`
 * @param {string} directory an empty directory
 * @param {NodeJS.ProcessEnv} environment
 * @param {import('../setup/prerequisites.mjs').Watcher} watcher
 * @returns {Promise<string>} the folder with their binaries
 * @throws {Error} whose message says what went wrong
 */
export async function installFromCondaForge(installer, packages, directory, environment, watcher) {
  const { report, signal, programAnswerMs = ANSWER_MS.required } = watcher;
  const prefix = join(directory, 'environment');
  // This file marks the directory as an environment. `create` would also add it to the user's environment
  // list.
  mkdirSync(join(prefix, 'conda-meta'), { recursive: true });
  writeFileSync(join(prefix, 'conda-meta', 'history'), '');
  // The binaries need nothing but libc; their dependencies would double the download.
  const args = ['install', '--yes', '--prefix', prefix, '--no-deps', '--override-channels'];
  const startedAt = Date.now();
  const progress = setInterval(
    () => report(`  ${installer} ... ${Math.round((Date.now() - startedAt) / 1000)} s`),
    PROGRESS_MS,
  );
  const silence = new AbortController();
  const patience = setTimeout(() => {
    if (!hasDownload(directory)) silence.abort();
  }, programAnswerMs);
  try {
    const child = spawn(installer, [...args, '--channel', 'conda-forge', ...packages], {
      env: { ...environment, CONDA_PKGS_DIRS: join(directory, 'packages'), CONDA_REGISTER_ENVS: 'false' },
      stdio: ['ignore', 'ignore', 'pipe'],
      signal: AbortSignal.any(signal === undefined ? [silence.signal] : [silence.signal, signal]),
      // An installer that waits for the network may ignore a gentler signal.
      killSignal: 'SIGKILL',
    });
    const [output, [code, ended]] = await Promise.all([text(child.stderr), once(child, 'close')]);
    if (code !== 0)
      throw new Error(`${output.trim()}\n  ${installer} ended with ${ended ?? `exit code ${code}`}`);
  } catch (error) {
    throw silence.signal.aborted ? new Error('conda-forge does not answer') : error;
  } finally {
    clearTimeout(patience);
    clearInterval(progress);
  }
  return join(prefix, 'bin');
}

/** @param {string} directory */
function hasDownload(directory) {
  try {
    return readdirSync(directory, { recursive: true, encoding: 'utf8' }).some(
      (file) => statSync(join(directory, file)).size >= MIN_DOWNLOAD_BYTES,
    );
  } catch {
    // A file has vanished during the search, so the installer is at work.
    return true;
  }
}
