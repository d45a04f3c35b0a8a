// Builds the program into `dist`, which the npm package, the image and the single executable all contain.
//
//   node scripts/build.ts [--executable | --deb]
//
// --executable also builds `release/cslb-PLATFORM-ARCHITECTURE`, one file for this machine that needs no
// Node. --deb builds that file and packages it as `release/cslb_VERSION_ARCHITECTURE.deb`.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readPackage } from './build/bundled-packages.ts';
import { buildDebianPackage } from './build/debian-package.ts';
import { buildExecutable } from './build/executable.ts';
import { buildProgram } from './build/program.ts';

const ROOT = fileURLToPath(new URL('../', import.meta.url));

const wantsPackage = process.argv.includes('--deb');
if (wantsPackage && (process.platform !== 'linux' || spawnSync('dpkg-deb', ['--version']).status !== 0)) {
  console.error('The Debian package needs Linux and dpkg-deb: build it on Debian or Ubuntu.');
  process.exit(1);
}

const program = await buildProgram();
const executable = join(ROOT, 'release', `cslb-${process.platform}-${process.arch}`);
if (wantsPackage || process.argv.includes('--executable')) {
  buildExecutable(program, executable);
  console.log(executable);
}
if (wantsPackage) {
  const { version } = readPackage(ROOT);
  console.log(await buildDebianPackage({ executable, program, version, compression: 'xz' }));
}
