// @extended: It starts processes with large files.

import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { loadKubeConfig } from '../../../src/kubernetes/kubeconfig/load-kubeconfig.ts';
import { builtMain } from '../../support/commands/built-program.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const MIB = 2 ** 20;
const POLICY = {
  apiVersion: 'pve-cslb.io/v1alpha1',
  kind: 'BalancePolicy',
  metadata: { name: 'lab' },
  spec: { clusterRef: { name: 'lab' } },
};
const VALID = `---\n${JSON.stringify(POLICY)}\n`;
const SNAPSHOT = 'examples/snapshot.json';
const LIVE = ['--proxmox-node', '127.0.0.1', '--token-id', 'balancer@pve!cslb'];

describe('the size limits of files', () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'cslb-sizes-'));
  });
  after(() => rmSync(folder, { recursive: true }));

  function fileWith(text: string, name = 'file'): string {
    const file = join(folder, name);
    writeFileSync(file, text);
    return file;
  }

  function fileAbove(mebibytes: number): string {
    const file = fileWith('', 'large');
    truncateSync(file, mebibytes * MIB + 1);
    return file;
  }

  async function inSmallHeap(args: readonly string[], input: string | Buffer) {
    const command = ['--max-old-space-size=256', await builtMain(), ...args];
    return spawnSync(process.execPath, command, { input, encoding: 'utf8', maxBuffer: 256 * MIB, env: {} });
  }

  const USES: readonly (readonly [string, number, (file: string) => readonly string[]])[] = [
    ['manifest', 8, (file) => ['validate', file]],
    ['policy', 8, (file) => ['plan', '--snapshot', SNAPSHOT, '--policy', file]],
    ['policy to balance with', 8, (file) => ['balance', ...LIVE, '--policy', file]],
    ['configuration file', 8, (file) => ['balance', '--config-file', file]],
    ['scenario', 8, (file) => ['simulate', '--scenario', file]],
    ['secret', 2, (file) => ['plan', ...LIVE, '--token-secret-file', file]],
    ['CA file', 2, (file) => ['plan', ...LIVE, '--token-secret-file', fileWith('secret'), '--ca-file', file]],
  ];
  for (const [what, mebibytes, argsFor] of USES) {
    it(`refuse a ${what} above ${mebibytes} MiB, and name the file and the limit`, async () => {
      const file = fileAbove(mebibytes);
      const { code, stderr } = await runCslb(argsFor(file));
      expect(stderr).to.include(file).and.to.include(`it is larger than ${mebibytes} MiB, so `);
      expect(code).to.equal(2);
    });
  }

  it('refuse a large kubeconfig, and a large certificate that a kubeconfig names', () => {
    expect(() => loadKubeConfig({ kubeconfig: fileAbove(8), env: {} })).to.throw('larger than 8 MiB');
    const cluster = { server: 'https://127.0.0.1', 'certificate-authority': fileAbove(2) };
    const config = {
      clusters: [{ name: 'lab', cluster }],
      contexts: [{ name: 'lab', context: { cluster: 'lab' } }],
      'current-context': 'lab',
    };
    const kubeconfig = fileWith(JSON.stringify(config));
    expect(() => loadKubeConfig({ kubeconfig, env: {} })).to.throw('larger than 2 MiB');
  });

  it('refuse standard input above the limit', async () => {
    const { status, stderr } = await inSmallHeap(['validate', '-'], ' '.repeat(8 * MIB + 1));
    expect(stderr).to.include('standard input: cannot be read: it is larger than 8 MiB');
    expect(status).to.equal(2);
  });

  it('refuse a YAML document of 4 MB in one sentence, in a heap of 256 MiB', async () => {
    const { status, stderr } = await inSmallHeap(
      ['validate', '-'],
      '- name: a-long-guest-name\n'.repeat(160_000),
    );
    expect(stderr).to.equal(
      'standard input: cannot be read: it has a YAML document of more than 250,000 tokens, so split it or use JSON.\n',
    );
    expect(status).to.equal(2);
  });

  it('refuse a snapshot that would not fit the heap, and say how to enlarge the heap', async () => {
    const { status, stderr } = await inSmallHeap(['plan', '--snapshot', '-'], `[${'{},'.repeat(6e6)}{}]`);
    expect(stderr).to.include('a third of the heap, so raise --max-old-space-size');
    expect(status).to.equal(2);
  });

  it('refuse a snapshot that is nested too deeply in one sentence', async () => {
    const { code, stderr } = await runCslb(['plan', '--snapshot', fileWith('['.repeat(20_000))]);
    expect(stderr).to.match(/nested too deeply\.\n$/);
    expect(code).to.equal(2);
  });

  it('admit a JSON list that would be too long as YAML', async () => {
    const items = [...Array.from({ length: 40_000 }, () => ({ kind: 'ConfigMap' })), POLICY];
    const file = fileWith(JSON.stringify({ kind: 'List', items }, undefined, 2));
    expect(await runCslb(['validate', file])).to.include({ code: 0, stderr: '' });
  });

  const other = (spec: unknown) => JSON.stringify({ apiVersion: 'example.org/v1', kind: 'Other', spec });
  const drain = `apiVersion: ${POLICY.apiVersion}\nkind: NodeMaintenance\nmetadata: {name: a-suspended-drain}
spec: {clusterRef: {name: lab}, nodes: [pve1], action: Drain, suspend: true}`;
  for (const [what, files, text] of [
    ['14 MB of dense documents of other kinds', 12, other(Array(400_000).fill({}))],
    [
      '300 MB of files that each have a maintenance too',
      80,
      // The parser reads a string in single quotes ten times as fast as one in double quotes.
      `--- {apiVersion: example.org/v1, kind: Other, spec: '${'a'.repeat(3.8e6)}'}\n---\n${drain}`,
    ],
  ] as const) {
    it(`let \`cslb plan\` compare directories with ${what}, in a heap of 256 MiB @search`, async () => {
      const directory = mkdtempSync(join(folder, 'many-'));
      writeFileSync(join(directory, 'policy.yaml'), VALID);
      for (let index = 0; index < files; index += 1) writeFileSync(join(directory, `${index}.yaml`), text);
      const args = ['plan', '--snapshot', SNAPSHOT, '--policy', directory, '--compare', directory];
      const { status, stdout, stderr } = await inSmallHeap(args, '');
      expect(status, stderr.slice(0, 500)).to.equal(0);
      expect(stdout).to.include('No difference');
    }).timeout(1_200_000);
  }

  describe('in a heap of 256 MiB', () => {
    const crd = readFileSync('crds/pve-cslb.io_balancepolicies.yaml', 'utf8');
    const inPolicy = (exclusions: object) =>
      JSON.stringify({ ...POLICY, spec: { ...POLICY.spec, exclusions } });
    const LARGEST: Readonly<Record<string, () => readonly [text: string, result: string]>> = {
      'a rendered chart of 7 MB': () => [`---\n${crd}`.repeat(7e6 / crd.length) + VALID, 'is valid'],
      'the densest documents': () => [`---\n[${'{},'.repeat(83_000)}]\n`.repeat(6) + VALID, 'is valid'],
      'the most documents': () => ['---\n'.repeat(740_000) + VALID, 'is valid'],
      'the longest strings': () => [`--- "${'a'.repeat(3.99e6)}"\n`.repeat(2) + VALID, 'is valid'],
      'the most syntax errors': () => [`---\n${']'.repeat(249_000)}\n`.repeat(6), 'is not valid YAML'],
      'the longest list': () => [JSON.stringify({ kind: 'List', items: Array(490_000).fill({}) }), 'found'],
      'the most invalid fields': () => [inPolicy({ nodes: Array(49_000).fill({}) }), 'spec.exclusions'],
      'a policy of too many values': () => [inPolicy({ nodes: Array(490_000).fill({}) }), '50,000 values'],
    };
    const ENCODINGS = {
      'UTF-8': (text: string) => Buffer.from(text),
      'UTF-16': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
    };
    for (const [encoding, encode] of Object.entries(ENCODINGS)) {
      for (const padding of ['\r', '\r\n', '\r\r\n', '\n']) {
        const padded = (text: string, bytes: number) =>
          encode(text + padding.repeat(bytes / (encode(padding + padding).length - encode(padding).length)));
        const isLoneReturn = padding === '\r';
        const what = `${encoding} that is filled with ${JSON.stringify(padding)}`;

        it(`let \`cslb plan\` read a snapshot of 40 MB in ${what}${searchUnless(isLoneReturn && encoding === 'UTF-16')}`, async () => {
          const input = padded(readFileSync(SNAPSHOT, 'utf8'), 40e6);
          const { status, stderr } = await inSmallHeap(['plan', '--snapshot', '-'], input);
          expect(status, stderr.slice(0, 500)).to.equal(0);
        });

        it(`let \`cslb validate\` refuse a policy of 8 MB in ${what}${searchUnless(isLoneReturn && encoding === 'UTF-8')}`, async () => {
          const { status, stderr } = await inSmallHeap(['validate', '-'], padded(VALID, 8.3e6));
          expect([status, stderr.slice(0, 500).includes('tokens')], stderr.slice(0, 500)).to.deep.equal([
            2,
            true,
          ]);
        });
      }
    }

    it('let `cslb plan` read a snapshot with 30 MB of backticks', async () => {
      const snapshot = { ...JSON.parse(readFileSync(SNAPSHOT, 'utf8')), note: '`'.repeat(30e6) };
      const { status, stderr } = await inSmallHeap(['plan', '--snapshot', '-'], JSON.stringify(snapshot));
      expect(status, stderr.slice(0, 500)).to.equal(0);
    });

    /** The other files are load tests. */
    const QUICK = ['a policy of too many values', 'the longest list', 'the longest strings'];
    for (const [what, make] of Object.entries(LARGEST)) {
      it(`let \`cslb validate\` read ${what}${QUICK.includes(what) ? '' : ' @search'}`, async () => {
        const [text, result] = make();
        const { status, stdout, stderr } = await inSmallHeap(['validate', '-'], text);
        expect((stdout + stderr).slice(0, 500)).to.include(result);
        expect(status).to.be.oneOf([0, 2]);
      });
    }
  });
});
