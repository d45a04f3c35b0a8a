#!/usr/bin/env node
// Runs `cslb` from this checkout on any Node from 20 on:
//
//   npm run cslb -- plan --help
//
// Like the installed program, it acts as the kubectl plugin when called through a link named `kubectl-cslb`.
import module from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runsSources } from './build/node-version.mjs';
import { packagesAreCurrent } from './setup/packages.mjs';

const ROOT = fileURLToPath(new URL('..', import.meta.url));

if (runsSources() && packagesAreCurrent(ROOT, [''])) {
  // Compiling the sources again would take half of a command's startup time.
  module.enableCompileCache(join(ROOT, '.cache', 'compiled'));
  await import('../src/main.ts');
} else {
  // Restart this script with the checkout's own Node.
  process.argv.splice(2, 0, '--only-program', 'node', process.argv[1] ?? '');
  await import('./bootstrap.mjs');
}
