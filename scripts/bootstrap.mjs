// Runs a command of this project on Linux or macOS with Node 20 and npm, right after `git clone`:
//
//   node scripts/bootstrap.mjs [--only-program] [--control-plane] [--helm] COMMAND [ARGUMENT ...]
//
// 1. It installs the locked packages that COMMAND needs, when they are missing or stale. With --only-program
//    it installs only the program's packages.
// 2. With --control-plane it downloads etcd, kube-apiserver and kubectl when they are missing, and puts their
//    folder into KUBEBUILDER_ASSETS. With --helm it does the same for helm and CHART_TOOLS. That happens while
//    the packages are installed.
// 3. It runs COMMAND with the packages' commands first on the PATH. One of them is Node 24.
//
// It runs before anything is installed, so it is plain JavaScript and imports only Node's own modules.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { DEMO_TOOLS } from './demo/tools.mjs';
import { withLock } from './setup/lock.mjs';
import {
  ALL_MANIFESTS,
  installPackages,
  PROGRAM_MANIFESTS,
  packagesAreCurrent,
  withoutPackageCommands,
  withProjectCommands,
} from './setup/packages.mjs';
import {
  PrerequisiteError,
  requireNode,
  requireNpm,
  requirePlatform,
  requireProjectNode,
} from './setup/prerequisites.mjs';
import { CHART_TOOLS } from './tools/chart-tools.mjs';
import { CONTROL_PLANE } from './tools/control-plane.mjs';
import { ANSWER_MS } from './tools/patience.mjs';
import { downloadTools, findTools, provideTools } from './tools/tools.mjs';

const ROOT = fileURLToPath(new URL('..', import.meta.url));

/** @type {ReadonlyMap<string, import('./tools/tools.mjs').ToolSet>} */
const TOOL_SETS = new Map([
  ['--control-plane', CONTROL_PLANE],
  ['--helm', CHART_TOOLS],
]);

const ONLY_PROGRAM = '--only-program';

/** @param {readonly string[]} args */
async function bootstrap(args) {
  const firstWord = args.findIndex((arg) => arg !== ONLY_PROGRAM && !TOOL_SETS.has(arg));
  const options = firstWord === -1 ? args : args.slice(0, firstWord);
  const [command, ...rest] = args.slice(options.length);
  const toolSets = options.flatMap((option) => TOOL_SETS.get(option) ?? []);
  if (command === undefined)
    throw new PrerequisiteError('Name the command to run: node scripts/bootstrap.mjs COMMAND.');

  requirePlatform(process.platform);
  requireNode(process.versions.node);
  const path = process.env.PATH ?? '';
  /** @type {NodeJS.ProcessEnv} */
  const machine = { ...process.env, PATH: withoutPackageCommands(path) };
  // The demo itself decides what to do if a download fails.
  const isDemo = rest[0] === 'scripts/demo.ts';
  const demoSets = isDemo ? DEMO_TOOLS : [];
  const demoNeed = rest.includes('--playground') ? 'required' : 'optional';
  // Reject a directory that lacks tools before any slow work starts.
  for (const set of demoSets) findTools(set, machine);
  const [toolFolders] = await Promise.all([
    provideTools(toolSets, machine),
    downloadTools(demoSets, machine, { report: console.error, programAnswerMs: ANSWER_MS[demoNeed] }),
    ensurePackages(isDemo || options.includes(ONLY_PROGRAM) ? PROGRAM_MANIFESTS : ALL_MANIFESTS, machine),
  ]);

  /** @type {NodeJS.ProcessEnv} */
  const project = { ...process.env, ...toolFolders, PATH: withProjectCommands(ROOT, path) };
  requireProjectNode(project);
  // Every tool that can be downloaded is already in the cache.
  if (isDemo) project.TOOL_DOWNLOADS = 'off';
  return run(command, rest, project);
}

/**
 * @param {readonly string[]} manifests
 * @param {NodeJS.ProcessEnv} environment
 */
async function ensurePackages(manifests, environment) {
  if (packagesAreCurrent(ROOT, manifests)) return;
  requireNpm(environment);
  await withLock(
    join(ROOT, '.cache', 'install.lock'),
    async () => {
      if (!packagesAreCurrent(ROOT, manifests)) await installPackages(ROOT, manifests, environment);
    },
    () => console.error('Waiting for another run that is installing the packages ...'),
  );
}

/**
 * @param {string} command
 * @param {readonly string[]} args
 * @param {NodeJS.ProcessEnv} environment
 * @returns {Promise<number>} the exit code, as a shell reports it
 */
async function run(command, args, environment) {
  const child = spawn(command, args, { env: environment, stdio: 'inherit' });
  // The child is in the same process group, so Ctrl-C reaches it too. Wait until it has cleaned up.
  process.on('SIGINT', () => {});
  process.on('SIGTERM', () => child.kill('SIGTERM'));
  const [code, signal] = await once(child, 'exit');
  return code ?? 128 + constants.signals[/** @type {NodeJS.Signals} */ (signal)];
}

try {
  process.exitCode = await bootstrap(process.argv.slice(2));
} catch (error) {
  if (error instanceof PrerequisiteError) console.error(error.message);
  else console.error(error);
  process.exitCode = 1;
}
