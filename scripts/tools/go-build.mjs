import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants, setPriority, tmpdir } from 'node:os';
import { text } from 'node:stream/consumers';
import { PrerequisiteError } from '../setup/prerequisites.mjs';
import { ANSWER_MS } from './patience.mjs';

const PROGRESS_MS = 10_000;

/**
 * Turns off optimisation, inlining and debug information, which saves a third of a build's time. Tools that run only
 * briefly use the same flags, so that they share compiled packages in Go's cache.
 */
export const QUICK_COMPILER_FLAGS = '-N -l -dwarf=false';

/**
 * One run of `go build`.
 *
 * @typedef {object} GoBuild
 * @property {string} label the name in progress messages
 * @property {string} directory the Go module's directory
 * @property {string} package
 * @property {string} target the path of the binary
 * @property {string | undefined} compilerFlags
 * @property {string} linkerFlags
 */

/**
 * @param {GoBuild} build
 * @param {NodeJS.ProcessEnv} environment
 * @param {import('../setup/prerequisites.mjs').Watcher} watcher
 * @throws {PrerequisiteError} when `go build` fails
 */
export async function goBuild(
  { label, directory, package: goPackage, target, compilerFlags, linkerFlags },
  environment,
  { report, signal },
) {
  const startedAt = Date.now();
  const elapsed = () => `${Math.round((Date.now() - startedAt) / 1000)} s`;
  report(`Building ${label} ...`);
  const progress = setInterval(() => report(`Building ${label} ... ${elapsed()}`), PROGRESS_MS);
  const args = [
    'build',
    '-mod=readonly',
    '-trimpath',
    '-buildvcs=false',
    ...(compilerFlags === undefined ? [] : [`-gcflags=all=${compilerFlags}`]),
    '-ldflags',
    linkerFlags,
    '-o',
    target,
    goPackage,
  ];
  const child = spawn('go', args, {
    cwd: directory,
    env: goEnvironment(environment),
    stdio: ['ignore', 'ignore', 'pipe'],
    signal,
  });
  // Lower the priority, so that the build does not slow down the user's work or the demo.
  if (child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  const stop = () => child.kill('SIGTERM');
  process.once('SIGTERM', stop);
  try {
    // Shown only after a failure, because hundreds of lines about downloads would hide the progress.
    const [output, [code, ended]] = await Promise.all([text(child.stderr), once(child, 'close')]);
    if (code !== 0) {
      throw new PrerequisiteError(
        `${label} could not be built: go build ended with ${ended ?? `exit code ${code}`}. The first build needs the Go module proxy.\n${output.replaceAll(/^go: downloading .*\n/gm, '').trimEnd()}`,
      );
    }
  } finally {
    clearInterval(progress);
    process.off('SIGTERM', stop);
  }
  report(`Built ${label} in ${elapsed()}.`);
}

/**
 * Asks Go for the metadata of one module, from its cache or from the user's module proxy. `go build` itself would wait
 * for ever for a proxy that does not answer.
 *
 * @param {string} module with its version, such as `k8s.io/kubernetes@v1.36.3`
 * @param {NodeJS.ProcessEnv} environment
 * @param {import('../setup/prerequisites.mjs').Watcher} watcher
 * @returns {Promise<string | undefined>} why Go cannot get the module; undefined if it can, or if there is no Go
 */
export async function findProxyProblem(
  module,
  environment,
  { signal, programAnswerMs = ANSWER_MS.required },
) {
  // Inside our module, an older Go would first try to download a newer toolchain. Outside it, Go would ask the checksum
  // database, which the build does not need because it has go.sum.
  const child = spawn('go', ['list', '-m', module], {
    cwd: tmpdir(),
    env: { ...goEnvironment(environment), GONOSUMDB: module.split('@')[0] },
    stdio: ['ignore', 'ignore', 'pipe'],
    signal,
  });
  const patience = setTimeout(() => child.kill('SIGKILL'), programAnswerMs);
  const output = text(child.stderr).catch(() => '');
  try {
    const [code] = await once(child, 'exit');
    if (code === 0) return undefined;
    return child.killed ? 'it does not answer' : (await output).trim();
  } catch {
    signal?.throwIfAborted();
    return undefined;
  } finally {
    clearTimeout(patience);
    child.stderr.destroy();
  }
}

/**
 * Keeps the user's Go settings for proxy, caches and toolchain, and overrides those that would change the
 * binaries.
 *
 * @param {NodeJS.ProcessEnv} environment
 * @returns {NodeJS.ProcessEnv}
 */
export function goEnvironment(environment) {
  return {
    ...environment,
    CGO_ENABLED: '0',
    GOFLAGS: '',
    GOWORK: 'off',
    GOOS: process.platform,
    GOARCH: goArchitecture(process.arch),
  };
}

/** Returns the platform as Go and most releases name it: `linux-amd64`. */
export function platform() {
  return `${process.platform}-${goArchitecture(process.arch)}`;
}

/** @param {string} architecture */
function goArchitecture(architecture) {
  return architecture === 'x64' ? 'amd64' : architecture;
}

/**
 * @param {string} goMod text of a go.mod
 * @param {string} module
 * @returns {string} the required version, such as `v1.36.3`
 */
export function pinnedVersion(goMod, module) {
  for (const line of goMod.split('\n')) {
    const [name, version] = line
      .replace(/^\s*require\s/, '')
      .trim()
      .split(/\s+/);
    if (name === module && version !== undefined && /^v\d/.test(version)) return version;
  }
  throw new Error(`go.mod requires no ${module}`);
}
