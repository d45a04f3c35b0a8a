// @extended: It builds or installs something first.

import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import type { Metafile } from 'esbuild';
import { bundleProgram } from '../../../scripts/build/bundle.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCommand } from '../../support/processes/run-command.ts';

const OLD_NODE = `Object.defineProperty(process.versions, 'node', { value: '18.19.0' });
  delete process.getBuiltinModule;`;
/** Removes the functions that Node 20 lacks. The extended tests use the real Node 20. */
const LIKE_NODE_20 = `delete Map.groupBy; delete Object.groupBy; delete Promise.withResolvers;
  delete process.threadCpuUsage; delete process.getBuiltinModule('worker_threads').markAsUncloneable;`;

const CLIENT = 'node_modules/@kubernetes/client-node/';

describe('the built program', () => {
  const folder = mkdtempSync(join(tmpdir(), 'cslb-bundle-'));
  const labs = liveLabs();
  let outputs: Metafile['outputs'];

  before(async () => {
    ({ outputs } = await bundleProgram(folder));
  });

  after(() => rmSync(folder, { recursive: true }));

  /** Returns the sources that an entry point loads eagerly. */
  function loadedWith(source: string): readonly string[] {
    const entry = Object.keys(outputs).find((path) => outputs[path]?.entryPoint === source);
    if (entry === undefined) throw new Error(`${source} has no file of its own.`);
    const files = new Set([entry]);
    for (const file of files) {
      for (const { path, kind } of outputs[file]?.imports ?? []) {
        if (kind === 'import-statement' && path in outputs) files.add(path);
      }
    }
    return [...files].flatMap((file) => Object.keys(outputs[file]?.inputs ?? {}));
  }

  it('loads the Kubernetes client only for commands that speak to Kubernetes', () => {
    const isClient = (source: string) => source.includes(CLIENT);
    for (const source of ['main', 'commands/plan', 'commands/balance', 'commands/validate']) {
      expect(loadedWith(`src/${source}.ts`).filter(isClient), source).to.deep.equal([]);
    }
    expect(loadedWith('src/commands/operator.ts').filter(isClient)).to.not.have.length(0);
  });

  it('lists the bundled packages, including indirect ones, in a CycloneDX file', () => {
    const { bomFormat, components } = JSON.parse(readFileSync(join(folder, 'cslb.cdx.json'), 'utf8'));
    const manifest = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'));
    const { esbuild, ...direct } = manifest.devDependencies;
    const purls: readonly string[] = components.map(({ purl }: { purl: string }) => decodeURIComponent(purl));
    expect(bomFormat).to.equal('CycloneDX');
    expect(purls).to.include.members(
      Object.entries(direct).map(([name, version]) => `pkg:npm/${name}@${version}`),
    );
    expect(purls.join()).to.include('pkg:npm/sonic-boom@').and.not.include(`esbuild@${esbuild}`);
  });

  it('has none of the models that the Kubernetes client generates', () => {
    const models = loadedWith('src/commands/operator.ts').filter((source) =>
      source.includes(`${CLIENT}dist/gen/models/`),
    );
    expect(models).to.deep.equal([]);
  });

  /** Preloads a script, loads the operator, and returns what the script printed. */
  async function afterLoading(script: string): Promise<string> {
    const preload = `data:text/javascript,${encodeURIComponent(script)}`;
    const args = ['--import', preload, join(folder, 'cslb.mjs'), 'operator', '--help'];
    return (await promisify(execFile)(process.execPath, args)).stderr;
  }

  it("does not load Node's own HTTP client, since the operator has another", async () => {
    const loaded = await afterLoading(
      `process.on('exit', () => console.error(process.moduleLoadList.join('\\n')))`,
    );
    expect(loaded).to.include('NativeModule _http_client');
    expect(loaded).to.not.include('undici');
  });

  it('does not load SQLite, which Node 22 would warn of', async () => {
    const loaded = await afterLoading(
      `process.on('exit', () => console.error(process.moduleLoadList.join('\\n')))`,
    );
    expect(loaded).to.not.match(/sqlite/i);
  });

  it('reports which Node it needs, and nothing else, if Node is too old', async () => {
    const preload = `data:text/javascript,${encodeURIComponent(OLD_NODE)}`;
    const args = ['--import', preload, join(folder, 'cslb.mjs'), 'plan'];
    const { code, stdout, stderr } = await runCommand(process.execPath, args, process.env);
    expect({ code, stdout }).to.deep.equal({ code: 1, stdout: '' });
    expect(stderr).to.match(
      /^cslb needs Node 20\.19, 22\.19, 24 or newer, and this is Node \S+: install it from \S+\n$/,
    );
    const { engines } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'));
    expect(engines.node).to.equal('^20.19 || ^22.19 || >=23');
  });

  it('balances without the functions that Node 20 lacks', async () => {
    const { simulator, env } = await labs.start();
    const node = [
      '--no-experimental-sqlite',
      '--import',
      `data:text/javascript,${encodeURIComponent(LIKE_NODE_20)}`,
    ];
    const args = [join(folder, 'cslb.mjs'), 'balance', '-q', '--no-wait', '--strategy', 'Optimize'];
    expect(await runCommand(process.execPath, [...node, ...args], env)).to.include({
      code: 0,
      stdout: '',
      stderr: '',
    });
    expect(simulator.cluster.tasks()).to.not.have.length(0);
  });

  it("does not load Unicode's data when the operator starts", async () => {
    const made = await afterLoading(
      `Intl.ListFormat = class { constructor() { console.error('a ListFormat was made'); } }`,
    );
    expect(made).to.equal('');
  });
});
