import { randomBytes } from 'node:crypto';
import {
  accessSync,
  constants,
  existsSync,
  readFileSync,
  realpathSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { withoutPackageCommands } from '../../../scripts/setup/packages.mjs';
import { runCommand } from '../processes/run-command.ts';

/** The settings that npm needs to reach its registry from inside an isolated build. */
export interface NpmAccess {
  /** A file of npm's settings, as they are on this machine. */
  readonly npmrc: string;
  /** A marker in the npmrc file that must not appear anywhere else. */
  readonly secret: string;
  /** The files and directories that the settings refer to, which the build must mount. */
  readonly volumes: readonly { readonly source: string; readonly target: string }[];
}

/** Run the host's npm with the host's Node, because npm locates some settings relative to the Node binary. */
const PATH = withoutPackageCommands(process.env.PATH ?? '');

/** The folder of the package npm. */
export function machineNpm(): string {
  const command = PATH.split(delimiter)
    .map((folder) => join(folder, 'npm'))
    .find(isExecutable);
  if (command === undefined) throw new Error('npm is not on the PATH.');
  return join(dirname(realpathSync(command)), '..');
}

/** @param directory The directory for the npmrc file. */
export async function npmAccess(directory: string): Promise<NpmAccess> {
  const files = [await setting('globalconfig'), await setting('userconfig')].filter(existsSync);
  const authorities = (await setting('cafile')) || process.env.NODE_EXTRA_CA_CERTS;
  const secret = randomBytes(16).toString('hex');
  const npmrc = join(directory, 'npmrc');
  const lines = [
    ...files.map((file) => readFileSync(file, 'utf8')),
    `registry=${await setting('registry')}`,
    ...(authorities ? [`cafile=${authorities}`] : []),
    // Reuse the host's download cache. The lock file's hashes still apply.
    'prefer-offline=true',
    `//registry.invalid/:_authToken=${secret}`,
  ];
  writeFileSync(npmrc, `${lines.join('\n')}\n`, { mode: 0o600 });
  const cache = await setting('cache');
  return {
    npmrc,
    secret,
    volumes: [
      ...(authorities ? [{ source: authorities, target: authorities }] : []),
      ...(isOurs(cache) ? [{ source: cache, target: '/root/.npm' }] : []),
    ],
  };
}

async function setting(name: string): Promise<string> {
  const { stdout, stderr, code } = await runCommand('npm', ['config', 'get', name], { ...process.env, PATH });
  if (code !== 0) throw new Error(`npm does not tell its setting ${name}: ${stderr}`);
  const value = stdout.trim();
  return value === 'null' || value === 'undefined' ? '' : value;
}

/** Whether the current user owns a directory. Root must not write to another user's. */
function isOurs(folder: string): boolean {
  return statSync(folder, { throwIfNoEntry: false })?.uid === process.getuid?.();
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
