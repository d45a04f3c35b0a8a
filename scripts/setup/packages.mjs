import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { PrerequisiteError } from './prerequisites.mjs';

/**
 * @typedef {{ version?: string, integrity?: string, devDependencies?: Record<string, string> }} LockedPackage
 * @typedef {{ packages: Record<string, LockedPackage> }} LockFile
 */

const NODE_MANIFEST = 'scripts/node';

/**
 * The directories with a package.json, as package-lock.json names them. See
 * docs/development/decisions/npm-packages.md.
 */
export const ALL_MANIFESTS = ['', NODE_MANIFEST, 'test'];
/** The manifests for `cslb` and the demo, which need Node 24 to run the TypeScript sources. */
export const PROGRAM_MANIFESTS = isRecentNode() ? [''] : ['', NODE_MANIFEST];

/**
 * Whether the packages that some manifests name are installed as locked. Compares package-lock.json with
 * npm's own record of what it installed. npm writes that record last, so an interrupted install does not
 * match.
 *
 * @param {LockFile} locked
 * @param {LockFile} installed
 * @param {readonly string[]} manifests
 */
export function matchesLock(locked, installed, manifests) {
  const named = manifests.flatMap((folder) => Object.keys(locked.packages[folder]?.devDependencies ?? {}));
  return (
    named.every((name) => installed.packages[`node_modules/${name}`] !== undefined) &&
    Object.entries(installed.packages).every(([path, { version, integrity }]) => {
      const wanted = locked.packages[path];
      return wanted === undefined || (version === wanted.version && integrity === wanted.integrity);
    })
  );
}

/**
 * @param {string} root the checkout
 * @param {readonly string[]} manifests
 * @returns {boolean} whether their packages are installed as locked
 */
export function packagesAreCurrent(root, manifests) {
  const record = join(root, 'node_modules', '.package-lock.json');
  if (!existsSync(record) || lacksNode(root, manifests)) return false;
  return matchesLock(readLock(join(root, 'package-lock.json')), readLock(record), manifests);
}

const INSTALL = [
  // Unlike `npm ci`, this keeps installed packages, which another command may be using.
  ...['install', '--no-save', '--no-global'],
  // NODE_ENV=production would leave out the development packages.
  '--include=dev',
  // No dependency needs its install scripts, and the project's own would run this code again.
  '--ignore-scripts',
  // npm would warn about packages that need a newer Node than its own, but Node 24 will run them.
  '--loglevel=error',
];

/**
 * @param {string} root
 * @param {readonly string[]} manifests
 * @param {NodeJS.ProcessEnv} environment
 * @throws {PrerequisiteError} if npm fails
 */
export async function installPackages(root, manifests, environment) {
  console.error('Installing the locked packages ...');
  const startedAt = Date.now();
  const workspaces = manifests.filter((folder) => folder !== '').map((folder) => `--workspace=${folder}`);
  // .npmrc excludes the workspaces by default.
  const selection =
    workspaces.length === 0 ? [] : ['--workspaces', '--include-workspace-root', ...workspaces];
  await runToSuccess('npm', [...INSTALL, ...selection], root, environment);
  if (lacksNode(root, manifests)) {
    throw new PrerequisiteError(
      `npm has no Node 24 for ${process.platform} ${process.arch}: install Node 24 or newer from https://nodejs.org.`,
    );
  }
  console.error(`Installed in ${Math.round((Date.now() - startedAt) / 1000)} s.`);
}

/**
 * The PATH with the commands of the checkout's packages first. One of them is Node 24.
 *
 * @param {string} root
 * @param {string} path
 */
export function withProjectCommands(root, path) {
  return [join(root, 'node_modules', '.bin'), withoutPackageCommands(path)].join(delimiter);
}

/**
 * The PATH without the commands of any packages. npm must run on the machine's own Node, because an install
 * replaces the Node in `node_modules` while npm runs.
 *
 * @param {string} path
 */
export function withoutPackageCommands(path) {
  return path
    .split(delimiter)
    .filter((folder) => !/[/\\]node_modules[/\\]\.bin[/\\]?$/.test(folder))
    .join(delimiter);
}

/**
 * Whether Node 24 is needed but missing. Some platforms have no npm package for it, so a system Node that is
 * recent enough also counts.
 *
 * @param {string} root
 * @param {readonly string[]} manifests
 */
function lacksNode(root, manifests) {
  if (!manifests.includes(NODE_MANIFEST) || isRecentNode()) return false;
  return !existsSync(join(root, 'node_modules', '.bin', 'node'));
}

function isRecentNode() {
  return Number.parseInt(process.versions.node, 10) >= 24;
}

/**
 * @param {string} path
 * @returns {LockFile}
 */
function readLock(path) {
  return JSON.parse(readFileSync(path, 'utf8'));
}

/**
 * @param {string} command
 * @param {readonly string[]} args
 * @param {string} directory
 * @param {NodeJS.ProcessEnv} environment
 */
async function runToSuccess(command, args, directory, environment) {
  // All output goes to standard error. Standard output belongs to the command that the user asked for.
  const child = spawn(command, args, { cwd: directory, env: environment, stdio: ['ignore', 2, 2] });
  const [code, signal] = await once(child, 'exit');
  if (code === 0) return;
  throw new PrerequisiteError(
    `The packages could not be installed: ${[command, ...args].join(' ')} ended with ${signal ?? `exit code ${code}`}; its output above says why.`,
  );
}
