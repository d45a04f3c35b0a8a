// npm runs this script of package.json after it installed the packages there, and before it makes a package:
//
// - in a checkout. We add the packages of the other manifests, then build the program.
// - in its own copy of the project, when people install it from a git URL. We build the program with the packages that are there.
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
// npm first runs `npm install` in its copy, which comes here too.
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
 * With `npm install --global`, the `npm install` in the copy is global too: it installs no packages, and puts a link to the copy
 * where npm then unpacks the program. So npm would unpack it into the copy, which it deletes.
 *
 * @param {string} folder
 */
function undoGlobalInstall(folder) {
  if (!lstatSync(folder, { throwIfNoEntry: false })?.isSymbolicLink() || realpathSync(folder) !== ROOT)
    return;
  unlinkSync(folder);
  mkdirSync(folder);
}
