// @extended: It runs whole operators.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import type { PolicySpec } from '../../support/lab/lab-objects.ts';
import { type CommandWorld, openQuickCommandWorld } from '../../support/maintenance/command-world.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const MINUTE_MS = 60_000;
const TAGGED = { tags: ['pve-cslb-stay'] };
const FLAGGED = { ha: { state: 'started', autoRebalance: false } } as const;
const UNEVEN = [
  [6, 5, 4, 4, 4, 3],
  [4, 4],
  [4, 2],
];

/** Three nodes of 32 GiB. `sizes` has the GiB of each node's VMs, whose first `count`, from VMID 100 on, get the traits. */
function site(
  sizes: readonly (readonly number[])[],
  traits: Partial<GuestDocument>,
  count = 1,
  changes: Partial<ScenarioDocument> = {},
) {
  const guests = sizes
    .flatMap((own, at) => own.map((size) => ({ size, node: `pve${at + 1}` })))
    .map(({ size, node }, at) =>
      vm(100 + at, node, size, {
        uptime: '240h',
        demand: { cpu: 0.15, memory: `${size * 900}Mi` },
        ...(at < count && traits),
      }),
    );
  return ordinaryCluster(guests, { nodes: nodes(3, 8, '32Gi'), ...changes });
}

describe('a guest that has opted out of balancing', () => {
  const labs = liveLabs();
  let opened: CommandWorld | undefined;
  afterEach(async () => {
    await opened?.close();
    opened = undefined;
  });

  async function open(document: ScenarioDocument, spec: PolicySpec = {}) {
    const world = await openQuickCommandWorld(document, spec);
    opened = world;
    const nodeOf = (vmid: number) =>
      world
        .simulator()
        .cluster.guests()
        .find((each) => each.vmid === vmid)?.node;
    return { ...world, nodeOf, status: async () => (await world.policy('lab')).status ?? {} };
  }

  async function withoutKubernetes(document: ScenarioDocument) {
    const lab = await labs.start(document);
    const env = { ...lab.env, CSLB_TOKEN_ID: OPERATOR_TOKEN.id, CSLB_TOKEN_SECRET: OPERATOR_TOKEN.secret };
    return { ...lab, run: (line: string) => runCslb(line.split(' '), { env, clock: lab.clock() }) };
  }

  for (const [name, traits] of [
    ['pve-cslb-stay', TAGGED],
    ['auto-rebalance=0', FLAGGED],
  ] as const) {
    for (const strategy of ['Cslb', 'Optimize'] as const)
      it(`with ${name} stays while ${strategy} moves others${searchUnless((strategy === 'Cslb') === (traits === TAGGED))}`, async () => {
        const { pass, status, nodeOf } = await open(site(UNEVEN, traits, 2), {
          mode: 'Automatic',
          strategy,
        });
        await pass(10 * MINUTE_MS);
        expect((await status()).totals?.succeeded).to.be.above(0);
        expect([100, 101].map(nodeOf)).to.deep.equal(['pve1', 'pve1']);
      });

    it(`with ${name} leaves and returns in \`kubectl cslb reboot --return\`${searchUnless(traits === TAGGED)}`, async () => {
      const { run, nodeOf } = await open(site([[4, 4], [4], [4]], traits));
      const { code, text } = await run('reboot pve1 --return --yes');
      expect([code, nodeOf(100)], text).to.deep.equal([0, 'pve1']);
      expect((await run('why 100')).text).to.match(/from pve\d to pve1/);
    });

    it(`with ${name} leaves and returns in \`cslb reboot --return\`${searchUnless(traits === FLAGGED)}`, async () => {
      const { run, simulator } = await withoutKubernetes(site([[4, 4], [4], [4]], traits));
      const { code, stderr } = await run('reboot pve1 --return --yes');
      expect(code, stderr).to.equal(0);
      expect(
        simulator.cluster.tasks().filter(({ type, target }) => type === 'qmigrate' && target === 'pve1'),
      ).to.have.length(2);
    });

    it(`with ${name} returns to the node of its backup job after a reboot with --no-return${searchUnless(traits === TAGGED)}`, async () => {
      const backupJobs = [{ id: 'own', node: 'pve1', storage: 'local', exclude: [101] }];
      const { run, nodeOf } = await open(site([[4, 4], [4], [4]], traits, 2, { backupJobs }));
      await run('reboot pve1 --yes --no-return');
      expect(nodeOf(100)).to.equal('pve1');
      expect(nodeOf(101)).not.to.equal('pve1');
    });

    it(`with ${name} leaves a node in drainNodes`, async () => {
      const { pass, nodeOf } = await open(site([[4], [4], [4]], traits), {
        mode: 'Automatic',
        strategy: 'Optimize',
        placement: { drainNodes: ['pve1'] },
      });
      await pass(5 * MINUTE_MS);
      expect(nodeOf(100)).to.be.oneOf(['pve2', 'pve3']);
    });
  }

  for (const [situation, traits, isAdvised] of [
    ['is told how to set auto-rebalance if only that flag keeps it', FLAGGED, true],
    [
      'is not told to set auto-rebalance if a tag keeps it too',
      { ...FLAGGED, tags: ['pve-cslb-ignore'] },
      false,
    ],
  ] as const)
    it(situation, async () => {
      const { pass, status } = await open(site(UNEVEN, traits, 6));
      await pass(MINUTE_MS);
      const { message = '' } = findCondition((await status()).conditions, 'Ready') ?? {};
      expect(message).to.include('cannot leave pve1');
      expect(/`ha-manager set vm:10\d --auto-rebalance 1`/.test(message), message).to.equal(isAdvised);
    });

  it('with auto-rebalance=0 stays in a plain `cslb balance`', async () => {
    const { run } = await withoutKubernetes(site(UNEVEN, FLAGGED, 5));
    const { migrations, plan } = JSON.parse((await run('balance -o json')).stdout);
    expect(migrations.map(({ vmid }: { vmid: number }) => vmid)).to.deep.equal([105]);
    expect(plan.skipped).to.deep.include({
      vmid: 100,
      reason: 'excluded by its HA setting auto-rebalance=0, unless its node is drained',
    });
  });

  for (const [line, sizes, answer] of [
    ['check --growth 50%', [[8, 8, 8, 4], [2], [2]], /migrat/],
    ['drain pve1 --dry-run', [[22], [6, 6], [6, 6]], /moves to make room/],
  ] as const)
    it(`with auto-rebalance=0 changes nothing in \`cslb ${line}\``, async () => {
      const outputWith = async (traits: Partial<GuestDocument>) =>
        (await (await withoutKubernetes(site(sizes, traits, 5))).run(line)).stdout;
      expect(await outputWith(FLAGGED))
        .to.match(answer)
        .and.equal(await outputWith({ ha: { state: 'started' } }));
    });
});
