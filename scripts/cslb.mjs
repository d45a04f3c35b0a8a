#!/usr/bin/env node
// Runs `cslb` from this checkout on any Node from 20 on:
//
//   npm run cslb -- plan --help
//
// Like the installed program, it goes by its name: through a link called `kubectl-cslb` it is the plugin of kubectl.
import { fileURLToPath } from 'node:url';
import { runsSources } from './build/node-version.mjs';
import { packagesAreCurrent } from './setup/packages.mjs';

const ROOT = fileURLToPath(new URL('..', import.meta.url));

if (runsSources() && packagesAreCurrent(ROOT, [''])) {
  await import('../src/main.ts');
} else {
  // Starts this file again, on the Node of the checkout.
  process.argv.splice(2, 0, '--only-program', 'node', process.argv[1] ?? '');
  await import('./bootstrap.mjs');
}
