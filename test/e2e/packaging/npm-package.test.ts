// @extended: It builds or installs something first.

import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { ensureControlPlane } from '../../../scripts/tools/control-plane.mjs';
import { policyOf, vectorNamed } from '../../support/balancing/cslb-vectors.ts';
import { ADMIN_PASSWORD, initClusters } from '../../support/commands/init-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runInTerminal } from '../../support/commands/pseudo-terminal.ts';
import { TWO_MOVES } from '../../support/commands/two-moves.ts';
import { blocksOf } from '../../support/documentation/documented-blocks.ts';
import { nodeDirectory, OLDER_NODES } from '../../support/processes/other-node.ts';
import { runCommand } from '../../support/processes/run-command.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const PROJECT = fileURLToPath(new URL('../../../', import.meta.url));
/** The only files of the checkout that an installation needs. */
const COPIED = [
  '.npmrc',
  'package.json',
  'package-lock.json',
  'LICENSE',
  'README.md',
  'bin',
  'crds',
  'scripts',
  'simulator',
  'src',
];

/** Installs the project as users do, with the Node in the directory `node`. */
type Installation = (prefix: string, node: string) => Promise<unknown>;

const INSTALLATIONS: ReadonlyMap<string, Installation> = new Map([
  ['the tarball of `npm pack`', installTarball],
  ['a git URL', installFromGit],
]);

let tarball: Promise<Buffer> | undefined;

async function installTarball(prefix: string, node: string): Promise<unknown> {
  // Every Node installs the same tarball, as it does from a release.
  tarball ??= withCopy(pack);
  const file = `${prefix}.tgz`;
  writeFileSync(file, await tarball);
  // Install offline, because the tarball is self-contained.
  return await run(
    'npm',
    ['install', '--global', '--offline', '--engine-strict', '--prefix', prefix, file],
    node,
  );
}

async function pack(copy: string): Promise<Buffer> {
  symlinkSync(join(PROJECT, 'node_modules'), join(copy, 'node_modules'));
  const name = await run('npm', ['pack', copy, '--silent', '--pack-destination', copy]);
  return readFileSync(join(copy, name.trim()));
}

function installFromGit(prefix: string, node: string): Promise<unknown> {
  return withCopy(async (copy) => {
    const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
    for (const command of [['init'], ['add', '.'], [...author, 'commit', '--quiet', '--message=all']]) {
      await run('git', ['-C', copy, ...command]);
    }
    await run(
      'npm',
      ['install', '--global', '--prefer-offline', '--prefix', prefix, `git+file://${copy}`],
      node,
    );
  });
}

/** Provides a copy of the project, because npm builds in the source directory. An installation must outlive that copy. */
async function withCopy<T>(use: (copy: string) => Promise<T>): Promise<T> {
  const copy = mkdtempSync(join(tmpdir(), 'cslb-project-'));
  try {
    for (const path of COPIED) cpSync(join(PROJECT, path), join(copy, path), { recursive: true });
    return await use(copy);
  } finally {
    rmSync(copy, { recursive: true });
  }
}

async function run(command: string, args: readonly string[], path = ''): Promise<string> {
  const environment = { ...process.env, PATH: `${path}:${process.env.PATH}` };
  const result = await runCommand(command, args, environment);
  if (result.code !== 0) throw new Error(`${command} ${args.join(' ')}: ${result.stdout}${result.stderr}`);
  return result.stdout;
}

/** The oldest Node builds a git URL with our hook for types. `npm pack` builds without that hook. */
const CASES = [...OLDER_NODES, process.versions.node]
  .flatMap((version) => Array.from(INSTALLATIONS, ([name, install]) => ({ version, name, install })))
  .filter(({ version, install }) => install !== installFromGit || version === OLDER_NODES[0]);

for (const { version, name, install } of CASES) {
  // CI keeps the oldest and the newest Node.
  const tier = version === OLDER_NODES[1] ? ' @search' : '';
  // Every installation has the same program, so CI tries all of its names in only one.
  const repeated = searchUnless(install === installTarball && version === OLDER_NODES[0]);
  describe(`the npm package from ${name}, on Node ${version}${tier}`, () => {
    const labs = liveLabs();
    const SKEWED = vectorNamed('skew-1001');
    let folder: string;
    let installed: string;
    let commands: string;
    let searchPath: string;

    before(async function () {
      // From a git URL npm first installs what the build needs, 120 MB.
      this.timeout('10m');
      folder = mkdtempSync(join(tmpdir(), 'cslb-package-'));
      installed = join(folder, 'installed');
      commands = join(installed, 'bin');
      const node = await nodeDirectory(version);
      searchPath = `${commands}:${node}`;
      await install(installed, node);
    });
    after(() => rmSync(folder, { recursive: true }));

    it('has all commands, and needs no other package', () => {
      expect(readdirSync(commands)).to.have.members([
        'cslb',
        'kubectl-cslb',
        'kubectl_complete-cslb',
        'pve-cslb',
      ]);
      const root = join(installed, 'lib', 'node_modules');
      expect(readdirSync(root).filter((entry) => !entry.startsWith('.'))).to.deep.equal([
        'pve-cslb-operator',
      ]);
      expect(readdirSync(join(root, 'pve-cslb-operator'))).to.have.members([
        ...['LICENSE', 'README.md', 'bin', 'dist', 'package.json'],
      ]);
    });

    it('plans from a snapshot', async () => {
      const save = (file: string, content: object) => {
        writeFileSync(join(folder, file), JSON.stringify(content));
        return join(folder, file);
      };
      const files = [
        ...['--snapshot', save('snapshot.json', SKEWED.snapshot)],
        ...['--policy', save('policy.json', policyOf(SKEWED))],
      ];
      const plan = JSON.parse(await run('cslb', ['plan', ...files, '--output', 'json'], searchPath));
      expect(plan.migrations).to.not.have.length(0);
    });

    it(`balances a cluster, and prints nothing with -q${repeated}`, async () => {
      expect(await run('node', ['--version'], searchPath)).to.equal(`v${version}\n`);
      const { simulator, env } = await labs.start();
      const args = ['balance', '-q', '--no-wait', '--strategy', 'Optimize', '--max-migrations', '1'];
      for (const step of ['starts the migration', 'follows it']) {
        const result = await runCommand('cslb', args, { ...env, PATH: searchPath });
        expect(result, step).to.include({ code: 0, stdout: '', stderr: '' });
        expect(
          simulator.cluster.tasks().filter(({ source }) => source !== undefined),
          step,
        ).to.have.length(1);
      }
    });

    it(`also runs under the name of the tool that it replaces${repeated}`, async () => {
      expect(await run('pve-cslb', ['--help'], searchPath)).to.match(/^Usage: cslb balance/);
    });

    it(`falls back to localhost only under the name pve-cslb${repeated}`, async () => {
      // Without a password, neither command connects.
      const errorOf = async (command: string, ...args: readonly string[]) =>
        (await runCommand(command, args, { PATH: searchPath })).stderr;
      expect(await errorOf('cslb', 'balance')).to.include('balance needs a cluster');
      expect(await errorOf('pve-cslb')).to.include('Password of root@pam is missing');
    });

    if (version === process.versions.node)
      describe('on a terminal', () => {
        const start = initClusters();

        it("moves both guests with the home-lab guide's first commands, and no edit", async function () {
          this.timeout('10m');
          const cluster = await start({ scenario: TWO_MOVES, speed: 10 });
          const path = `${searchPath}:/usr/bin:/bin`;
          const env = { PATH: path, HOME: labs.folder, PVE_NODE: cluster.host, SHELL: '/bin/sh' };
          const replies = { '[y/N] ': 'y', 'root@pam: ': ADMIN_PASSWORD };
          const [block = ''] = blocksOf('docs/guides/home-lab.md', 'sh');
          const typed = block.trim().split('\n');
          const setUp = join(labs.folder, '.config/cslb');
          const readSetUp = () => readdirSync(setUp).map((file) => readFileSync(join(setUp, file), 'utf8'));
          const steps = [];
          for (const command of typed) {
            const { code, screen } = await runInTerminal(`env -C "$HOME" ${command}`, env, replies).ended;
            expect(code, screen).to.equal(0);
            const migrations = cluster.writes().filter((write) => write.path.endsWith('/migrate')).length;
            steps.push({ screen, migrations, files: readSetUp() });
          }

          expect(typed).to.deep.equal(['cslb init "$PVE_NODE"', 'cslb plan', 'cslb balance']);
          expect(steps.map(({ screen }) => screen.trimEnd().split('\n').at(-1)?.trim())).to.deep.equal([
            'cslb plan',
            'cslb balance',
            'cslb plan',
          ]);
          expect(steps.map(({ migrations }) => migrations)).to.deep.equal([0, 0, 2]);
          expect(steps.at(-1)?.screen)
            .to.include('Start 2 migrations? [y/N] y')
            .and.include('2 of 2 migrations succeeded.');
          expect(steps.at(-1)?.files).to.deep.equal(steps[0]?.files);
          expect(cluster.simulator.cluster.guests().filter(({ node }) => node === 'pve1')).to.have.length(4);
        });
      });

    it(`is a plugin that kubectl finds${repeated}`, async () => {
      const kubectl = join(await ensureControlPlane(process.env), 'kubectl');
      expect(await run(kubectl, ['cslb', '--help'], searchPath)).to.match(/^kubectl cslb /);
      expect(await run(kubectl, ['__complete', 'cslb', 'reb'], searchPath)).to.match(/^reboot\t/);
    });

    it(`knows each of its names if a wrapper script starts the file, as on Windows${repeated}`, async () => {
      const start = (name: string, word: string) =>
        run('node', [realpathSync(join(commands, name)), word], searchPath);
      expect(await start('kubectl-cslb', '--help')).to.match(/^kubectl cslb /);
      expect(await start('kubectl_complete-cslb', 'reb')).to.match(/^reboot\t/);
      expect(await start('pve-cslb', '--help')).to.match(/^Usage: cslb balance/);
    });
  });
}
