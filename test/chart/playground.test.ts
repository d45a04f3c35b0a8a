// @extended: The playground runs in real time.

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { API_VERSION } from '../../src/api/resource.ts';
import type { StoredPolicy } from '../../src/resources/kinds.ts';
import { builtMain } from '../support/commands/built-program.ts';
import { skipWithoutScript } from '../support/commands/pseudo-terminal.ts';
import {
  allBlocksOf,
  type Block,
  blocksBelow,
  blocksOf,
  commandsOf,
  expectShown,
  transcriptIn,
} from '../support/documentation/documented-blocks.ts';
import { openPlayground, type Playground, START_PLAYGROUND } from '../support/documentation/playground.ts';
import { policyManifest } from '../support/gitops/first-policy.ts';
import { waitFor } from '../support/processes/wait-for.ts';

const README = 'README.md';
const TUTORIAL = 'docs/getting-started.md';
const GITOPS = 'docs/guides/gitops.md';
const TROUBLESHOOTING = 'docs/operations/troubleshooting.md';
const SCOPE = '--namespace pve-cslb-system';
const [PRINT_OBJECTS = '', TAKE_OVER = '', UPGRADE = ''] = blocksBelow(
  GITOPS,
  'Taking over what init has created',
);

const BLOCKS = allBlocksOf(README);
const AFTER_STEPS = BLOCKS.findLastIndex(({ text }) => text.includes('history:')) + 1;
const STEPS = BLOCKS.slice(0, AFTER_STEPS);
const WITHOUT_KUBERNETES = BLOCKS.slice(AFTER_STEPS);

/** The lines of the README that run elsewhere. */
const RUN_ELSEWHERE = [
  // test/e2e/demo.test.ts, and the suite itself.
  ...['npm run demo', 'npm test'],
  // test/e2e/packaging/npm-package.test.ts installs that package. The playground has `cslb` already.
  ...commandsOf(README).filter((command) => command.includes('npm pack')),
  // `openPlayground`
  START_PLAYGROUND,
];

describe('a reader in the playground', function () {
  this.timeout(900_000);
  let playground: Playground;

  before(function () {
    skipWithoutScript(this);
  });

  const fileOf = (name: string) => join(playground.directory, name);

  async function storedPolicy(): Promise<StoredPolicy> {
    await playground.type(`kubectl get bpol/lab ${SCOPE} --output json > stored.json`);
    return JSON.parse(readFileSync(fileOf('stored.json'), 'utf8'));
  }

  async function expectEndpointPerNode(): Promise<void> {
    const listed = await playground.type(
      `kubectl get pve/lab ${SCOPE} --output 'jsonpath={.spec.endpoints}'`,
    );
    expect(new Set(listed.match(/https:[^"]+/g)).size).to.equal(3);
  }

  /** Does what a block asks of the reader. */
  async function follow({ label, text }: Block, type = playground.type): Promise<void> {
    const [, file] = /^# (\S+\.yaml)\n/.exec(text) ?? [];
    if (file !== undefined) return writeFileSync(fileOf(file), text);
    if (label === 'diff') return editPolicy(text);
    if (label === 'console') return untilShown(text, type);
    if (label !== 'sh') return;
    const lines = text.split('\n').filter((line) => !RUN_ELSEWHERE.includes(line));
    expect(await type(lines.join('\n')), text).to.not.match(/warning/i);
  }

  function editPolicy(diff: string): void {
    const linesWith = (sign: string) =>
      diff
        .split('\n')
        .filter((line) => line.startsWith(sign))
        .map((line) => line.slice(1))
        .join('\n');
    const before = readFileSync(fileOf('policy.yaml'), 'utf8');
    expect(before).to.include(linesWith('-'));
    writeFileSync(fileOf('policy.yaml'), before.replace(linesWith('-'), linesWith('+')));
  }

  /** Repeats a transcript's command, as a reader would, until it prints what the page shows. */
  async function untilShown(transcript: string, type: Playground['type']): Promise<void> {
    const { command, output } = transcriptIn(transcript);
    // `waitFor` repeats a read that throws, and reports its last error.
    const isShown = async () => {
      expectShown(await type(command), output);
      return true;
    };
    await waitFor(`${command} prints what the page shows`, isShown, Boolean);
  }

  async function followPage(page: string): Promise<void> {
    for (const block of allBlocksOf(page)) await follow(block);
  }

  /** Follows the GitOps guide with the spec of `policy.yaml`, and expects that the chart owns it with its history. */
  async function takeOver(objects: 'OnlyPolicy' | 'ClusterToo'): Promise<void> {
    const { spec } = parse(readFileSync(fileOf('policy.yaml'), 'utf8'));
    const [endpoint = ''] = /https:\/\/127[\d.:]+/.exec(await playground.type(PRINT_OBJECTS)) ?? [];
    const [values = ''] = blocksOf(GITOPS, 'yaml values');
    const { clusters } = parse(values.replace('https://pve1.example:8006', endpoint));
    writeFileSync(
      fileOf('values.yaml'),
      stringify({ ...(objects === 'ClusterToo' && { clusters }), policies: { lab: { spec } } }),
    );
    await follow({ label: 'sh', text: TAKE_OVER });
    const { metadata, status } = await storedPolicy();
    expect(metadata.annotations).to.include({ 'meta.helm.sh/release-name': 'lab' });
    expect(status?.history?.at(-1)).to.include({ outcome: 'Succeeded' });
  }

  describe(`who follows ${README}`, () => {
    before(async () => {
      playground = await openPlayground();
    });

    after(() => playground.close());

    it('gets from an empty cluster to a migration without the plugin, and to the same policy from the chart', async () => {
      expect(blocksOf(README, 'sh')).to.include(`${START_PLAYGROUND}\n`);
      expect(await playground.typeWithoutPlugin('! kubectl cslb --version')).to.include('unknown command');
      for (const block of STEPS) await follow(block, playground.typeWithoutPlugin);
      await takeOver('OnlyPolicy');
    });

    it("was told that the operator's pod stays Pending, as it does", async () => {
      expect(playground.instructions).to.include("the operator's pod stays Pending");
      expect(await playground.type(`kubectl get pods ${SCOPE}`)).to.include('Pending');
    });

    it("was told where the operator's log is", async () => {
      const [, file] = /its log: tail -f (.*)/.exec(playground.output()) ?? [];
      expect(await playground.type(`head -1 ${file}`)).to.include('Starting pve-cslb-operator');
    });

    it("has applied the page's Secret and PveCluster, with the playground's address, user and CA", async () => {
      await playground.type('cp "$CONNECTION" connection.yaml');
      const ownKeys: readonly unknown[] = ['endpoints', 'tokenId', 'ca.crt'];
      const reviver = (key: unknown, value: unknown) => (ownKeys.includes(key) ? typeof value : value);
      const objectsIn = (yaml = '') => parseAllDocuments(yaml).map((document) => document.toJS({ reviver }));
      expect(objectsIn(readFileSync(fileOf('connection.yaml'), 'utf8'))).to.deep.equal(
        objectsIn(blocksOf(README, 'yaml')[1]),
      );
    });

    it('reaches each node at its own endpoint, so that a reboot interrupts no connection', () =>
      expectEndpointPerNode());

    it('previews a reboot that can finish once no guest is excluded', async () => {
      editPolicy('-  exclusions: {vmids: [100], names: [db-*]}');
      await follow({
        label: 'sh',
        text: 'kubectl apply --filename policy.yaml\nkubectl cslb reboot --dry-run',
      });
    });

    it('makes a drain fail, and learns from the manual what has moved, why, and what has failed', async () => {
      const spec = { clusterRef: { name: 'lab' }, action: 'Drain', nodes: ['pve1'] };
      const drain = { apiVersion: API_VERSION, kind: 'NodeMaintenance', metadata: { name: 'repair' }, spec };
      writeFileSync(fileOf('drain.yaml'), stringify(drain));
      await playground.type('playground fail-migration');
      await playground.typeWithoutPlugin(`
        kubectl apply --filename drain.yaml ${SCOPE}
        kubectl wait nmaint/repair ${SCOPE} --timeout 5m --for 'jsonpath={.status.history[0].outcome}'
        kubectl delete nmaint/repair ${SCOPE}`);
      const [printHistory = ''] = blocksBelow(TROUBLESHOOTING, 'What moved last week, and why?');
      expect(await playground.typeWithoutPlugin(printHistory))
        .to.match(/102 git +pve1 to pve3 +by BalancePolicy lab +Succeeded: Migrated\.\s+\S/)
        .and.match(/by NodeMaintenance repair +Failed: .*Connection reset by peer/);
    });

    it('switches a node off and on, and sees that in the table of the PveCluster', async () => {
      for (const [power, nodes] of [
        ['off', '2/3'],
        ['on', '3/3'],
      ]) {
        await playground.type(`playground ${power} pve3
          kubectl annotate --overwrite pve/lab ${SCOPE} pve-cslb.io/requested-at=${power}
          kubectl wait pve/lab ${SCOPE} --timeout 5m --for 'jsonpath={.status.nodesOnline}=${nodes}'`);
        expect(await playground.type(`kubectl get pve ${SCOPE}`)).to.include(` ${nodes} `);
      }
    });

    it('needs no file of the five steps for the commands without Kubernetes', async () => {
      rmSync(fileOf('policy.yaml'));
      expect(WITHOUT_KUBERNETES).to.not.be.empty;
      for (const block of WITHOUT_KUBERNETES) await follow(block);
    });
  });

  describe(`who follows ${TUTORIAL}`, () => {
    before(async () => {
      playground = await openPlayground(await builtMain());
    });

    after(() => playground.close());

    it('gets from an empty cluster to a balanced one by editing one file, and to the same policy from the chart', async () => {
      await followPage(TUTORIAL);
      await expectEndpointPerNode();
      await takeOver('ClusterToo');
      expect((await storedPolicy()).spec).to.include({ mode: 'Automatic', maxMigrations: 5, suspend: false });
    });

    it('has let the chart take over the PveCluster too, as the GitOps guide says', async () => {
      expect(await playground.type(`helm get manifest lab ${SCOPE}`)).to.include('kind: PveCluster');
      await playground.type(`kubectl wait pve/lab ${SCOPE} --for condition=Ready`);
    });

    it('can run init again after the chart has taken over its objects, also to allow reboots', async () => {
      const init = `kubectl cslb init "$PVE_NODE" --name lab ${SCOPE}`;
      expect(await playground.type(init)).to.include('everything is already set up');
      await follow({ label: 'sh', text: `${init} --maintenance` });
    });

    it('has turned on the alerts and their scrape', async () => {
      expect(await playground.type(`kubectl get servicemonitors,prometheusrules ${SCOPE} --output name`))
        .to.include('servicemonitor.monitoring.coreos.com/pve-cslb-operator')
        .and.include('prometheusrule.monitoring.coreos.com/pve-cslb-operator');
    });

    it('can change and remove fields of kubectl and init with a plain helm upgrade afterwards', async () => {
      const spec = { clusterRef: { name: 'lab' }, strategy: 'Optimize', mode: 'DryRun', tolerance: '30%' };
      writeFileSync(fileOf('values.yaml'), stringify({ policies: { lab: { spec } } }));
      await playground.type(UPGRADE);
      const stored = await storedPolicy();
      expect(stored.spec).to.deep.include(spec).and.not.have.property('weights');
      expect(stored.spec.exclusions?.vmids).to.deep.equal([]);
    });

    it('is refused a second takeover into the same release, and gets its values applied with a new release', async () => {
      const spec = { clusterRef: { name: 'lab' }, mode: 'DryRun' };
      writeFileSync(fileOf('two.yaml'), stringify(policyManifest({ ...spec, mode: 'Automatic' }, 'two')));
      await playground.type('kubectl apply --filename two.yaml');
      writeFileSync(fileOf('values.yaml'), stringify({ policies: { two: { spec } } }));
      expect(await playground.type(`! ${TAKE_OVER}`)).to.include('still in use');
      await playground.type(TAKE_OVER.replace(' lab ', ' two '));
      expect(
        await playground.type(`kubectl get bpol/two ${SCOPE} --output 'jsonpath={.spec.mode}'`),
      ).to.include('DryRun');
    });

    it("finds the playground's files removed after Ctrl-C", async () => {
      const kubeconfig = (await playground.type('echo "$KUBECONFIG"')).trim().split('\n').at(-1) ?? '';
      expect(existsSync(kubeconfig)).to.equal(true);
      await playground.close();
      await waitFor(
        'the kubeconfig is gone',
        () => existsSync(kubeconfig),
        (exists) => !exists,
      );
    });
  });
});
