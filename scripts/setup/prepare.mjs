// The `prepare` script, which npm runs after an install and before packing:
//
// - In a checkout, it installs the other manifests' packages and builds the program.
// - In npm's temporary copy (an install from a git URL), it builds the program with the installed packages.
import { spawnSync } from 'node:child_process';
import { lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import module from 'node:module';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { missingNode, runsSources } from '../build/node-version.mjs';
import { installPackages, packagesAreCurrent } from './packages.mjs';

const ROOT = realpathSync(fileURLToPath(new URL('../..', import.meta.url)));
const {
  npm_config_cache: cache,
  npm_config_global_prefix: prefix,
  _PACOTE_NO_PREPARE_: installsCopy,
} = process.env;

const isCopy = cache !== undefined && ROOT.startsWith(realpathSync(cache) + sep);
if (!isCopy) buildInCheckout();
// npm first runs `npm install` in its copy, which also triggers this script.
else if (installsCopy === undefined) await buildInCopy();

function buildInCheckout() {
  const command = ['scripts/bootstrap.mjs', 'node', 'scripts/build.ts'];
  process.exitCode = spawnSync(process.execPath, command, { cwd: ROOT, stdio: 'inherit' }).status ?? 1;
}

async function buildInCopy() {
  const problem = missingNode();
  if (problem !== undefined) {
    console.error(problem);
    process.exitCode = 1;
    return;
  }
  if (prefix !== undefined) undoGlobalInstall(join(prefix, 'lib', 'node_modules', 'pve-cslb-operator'));
  if (!packagesAreCurrent(ROOT, [''])) await installPackages(ROOT, [''], process.env);
  if (!runsSources()) module.register('./typescript-hooks.mjs', import.meta.url);
  const { buildProgram } = await import('../build/program.ts');
  await buildProgram();
}

/**
 * Removes the link that `npm install --global` leaves at the install location. The nested `npm install`
 * inherits --global, so it links to npm's temporary copy instead of installing packages. npm would then
 * unpack the program into that copy, which it deletes.
 *
 * @param {string} folder
 */
function undoGlobalInstall(folder) {
  if (!lstatSync(folder, { throwIfNoEntry: false })?.isSymbolicLink() || realpathSync(folder) !== ROOT)
    return;
  unlinkSync(folder);
  mkdirSync(folder);
}
