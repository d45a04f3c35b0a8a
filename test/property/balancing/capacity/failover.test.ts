// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import { startGuest, takeOver } from '../../../../simulator/guests/start.ts';
import { turnOff } from '../../../../simulator/nodes/power.ts';
import type { ScenarioDocument } from '../../../../simulator/scenario/document.ts';
import { blockedPools, hasMonitorQuorum } from '../../../../simulator/world/ceph.ts';
import { liveLabs } from '../../../support/commands/live-lab.ts';
import { runCslb } from '../../../support/commands/run-cslb.ts';
import { sampledRuns } from '../../../support/properties/searches.ts';
import {
  diskOn,
  equipped,
  nodesOf,
  ON_VMBR1,
  vm,
  WITH_GPU,
} from '../../../support/simulator/failover-scenarios.ts';
import { createWorld } from '../../../support/simulator/scenarios.ts';
import { guestOf, migrate, wait } from '../../../support/simulator/world.ts';

/** One of the `losses` of `cslb check --output json`. */
interface ReportedLoss {
  readonly name: string;
  readonly answer: string;
  readonly migrations: readonly { readonly vmid: number; readonly target: string }[];
  readonly restarts: readonly { readonly vmid: number; readonly node: string; readonly by: string }[];
  readonly waiting: readonly { readonly vmid: number }[];
}

const withCard = (net0: string) => ({ config: { net0 } });

/** The variants of vmbr0, each with the kinds of guests whose cards do not work on it. */
const BRIDGES = [
  { bridge: { vlans: '2-4094', mtu: 9000 }, breaks: [] },
  { bridge: { type: 'OVSBridge', mtu: 9000 }, breaks: [] },
  { bridge: { vlans: '10 20-30' }, breaks: ['jumbo'] },
  { bridge: { vlans: '10 20', mtu: 9000 }, breaks: ['tagged', 'trunks'] },
  { bridge: { mtu: 1500 }, breaks: ['trunks', 'jumbo'] },
] as const;

const TRAITS = {
  plain: {},
  container: { type: 'lxc' },
  replica: diskOn('tank'),
  san: diskOn('san'),
  bridge: ON_VMBR1,
  tagged: withCard('virtio,bridge=vmbr0,tag=30'),
  trunks: { type: 'lxc', ...withCard('bridge=vmbr0,trunks=10;30') },
  jumbo: { type: 'lxc', ...withCard('bridge=vmbr0,mtu=9000') },
  gpu: WITH_GPU,
  local: diskOn('tank'),
  passthrough: { config: { hostpci0: '0000:41:00' } },
} as const;
type Kind = keyof typeof TRAITS;
const HEALTHY: readonly Kind[] = [
  'plain',
  'container',
  'replica',
  'san',
  'bridge',
  'tagged',
  'trunks',
  'jumbo',
];

/** A healthy cluster has ample memory, spare votes and replicas, and everything on every node. */
function scenarios(isHealthy: boolean): fc.Arbitrary<Partial<ScenarioDocument>> {
  return fc.integer({ min: 2, max: 5 }).chain((count) => {
    const names = Array.from({ length: count }, (_, each) => `pve${each + 1}`);
    const some = (minLength: number) => (isHealthy ? fc.constant(names) : fc.subarray(names, { minLength }));
    const guest = fc.record({
      home: fc.integer({ min: 1, max: count }),
      gibs: fc.integer({ min: 1, max: 14 }),
      kind: fc.constantFrom<Kind>(
        ...HEALTHY,
        ...(isHealthy ? [] : (['gpu', 'local', 'passthrough'] as const)),
      ),
      maxRelocate: fc.constantFrom(undefined, undefined, 0, 1, 1, 2),
      replicas: some(1),
    });
    const drawn = fc.record({
      version: fc.constantFrom('8.4', '9.1', '9.2'),
      scheduler: fc.constantFrom('basic', 'static'),
      qdevice: fc.boolean(),
      cephSize: fc.constantFrom(0, 0, 3, 3, isHealthy ? 3 : 2),
      cephNodes: some(Math.min(3, count)),
      special: some(count - 1),
      bridges: fc.tuple(...names.map(() => fc.constantFrom(...BRIDGES.slice(0, isHealthy ? 2 : undefined)))),
      spareGibs: fc.tuple(
        ...names.map(() => (isHealthy ? fc.constant(256) : fc.integer({ min: 5, max: 40 }))),
      ),
      guests: fc.array(guest, { minLength: count, maxLength: 2 * count }),
    });
    return drawn.map((values) => {
      const { version, scheduler, qdevice, cephSize, cephNodes, special, bridges, spareGibs, guests } =
        values;
      const used = (node: number) =>
        guests.reduce((sum, { home, gibs }) => sum + (home === node ? gibs : 0), 0);
      const hasCeph = cephSize > 0 && count > 2;
      return {
        cluster: { version, qdevice: qdevice || (isHealthy && count === 2) },
        options: { crs: { ha: scheduler } },
        nodes: nodesOf(...spareGibs.map((spare, each) => spare + used(each + 1))),
        ...equipped(special),
        networks: [
          ...bridges.map(({ bridge }, each) => ({ name: 'vmbr0', nodes: [`pve${each + 1}`], ...bridge })),
          { name: 'vmbr1', nodes: special },
        ],
        ...(hasCeph && { ceph: { nodes: cephNodes, pools: [{ name: 'vm', size: cephSize, minSize: 2 }] } }),
        guests: guests.map(({ home, gibs, kind, maxRelocate }, each) => {
          const isEquipped = special.includes(`pve${home}`) || !['san', 'bridge', 'gpu'].includes(kind);
          const isPossible = isEquipped && !bridges[home - 1]?.breaks.some((broken) => broken === kind);
          return vm(100 * home + each, gibs, {
            ...(isPossible && TRAITS[kind]),
            ...(maxRelocate !== undefined && { ha: { maxRelocate } }),
          });
        }),
        replication: guests.flatMap(({ home, kind, replicas }, each) =>
          replicas
            .filter((target) => kind === 'replica' && target !== `pve${home}`)
            .map((target) => ({ guest: 100 * home + each, target })),
        ),
      };
    });
  });
}

/** Kills the node, lets HA work, and then does what the report asks of an admin. */
function expectSurvival(
  scenario: Partial<ScenarioDocument>,
  { name, migrations, restarts, waiting }: ReportedLoss,
): void {
  const world = createWorld(scenario);
  turnOff(world, world.node(name));
  wait(world, 600);
  expect(world.quorate, `quorum without ${name}`).to.equal(true);
  const { ceph } = world;
  if (ceph) {
    expect(blockedPools(ceph, ceph.down().length)).to.deep.equal([]);
    expect(hasMonitorQuorum(ceph, ceph.monitors.filter(({ online }) => online).length)).to.equal(true);
  }
  for (const { vmid, target } of migrations) {
    migrate(world, vmid, target, { withLocalDisks: true });
    wait(world, 600);
  }
  for (const { vmid, node } of restarts.filter(({ by }) => by === 'Admin')) {
    takeOver(world, guestOf(world, vmid), node);
    startGuest(world, guestOf(world, vmid));
  }
  const down = [...world.guests.values()].filter(({ status, node }) => status !== 'running' || node === name);
  expect(
    down.map(({ vmid }) => vmid),
    `guests that are down without ${name}`,
  ).to.have.members(waiting.map(({ vmid }) => vmid));
  const cutOff = [...world.guests.values()].filter(
    ({ config, node, status }) =>
      status === 'running' &&
      /(tag=|trunks=10;)30/.test(String(config.net0)) &&
      world.networksOn(node).some(({ vlans }) => vlans === '10 20'),
  );
  expect(
    cutOff.map(({ vmid }) => vmid),
    `guests that lose VLAN 30 without ${name}`,
  ).to.deep.equal([]);
}

describe('cslb check', () => {
  const labs = liveLabs();

  async function check(scenario: Partial<ScenarioDocument>, unreadable?: 'statistics' | RegExp) {
    const { simulator, env, advance } = await labs.start(scenario);
    if (unreadable === 'statistics') {
      simulator.control.freezeStatistics('pve2', true);
      await advance(400_000);
    } else if (unreadable) {
      simulator.control.addFault({
        matches: { path: unreadable },
        times: 1_000,
        effect: { kind: 'nullData' },
      });
    }
    const { stdout } = await runCslb(['check', '--output', 'json'], { env });
    // The next cluster can then take over its certificates.
    await simulator.stop();
    const report: { answer: string; message: string; losses: readonly ReportedLoss[] } = JSON.parse(stdout);
    return report;
  }

  it('says yes only if the promised guests run after the simulator has killed the node @core', async () => {
    const faults = fc.constantFrom(
      'statistics' as const,
      /^\/nodes\/pve2\//,
      /\/\d+\/config$/,
      /\/network/,
      /\/ceph\/pool/,
      /qdevice/,
    );
    const answers: string[] = [];
    await fc.assert(
      fc.asyncProperty(
        scenarios(false),
        fc.oneof({ arbitrary: fc.constant(undefined), weight: 3 }, faults),
        async (scenario, unreadable) => {
          for (const loss of (await check(scenario, unreadable)).losses) {
            if (loss.answer === 'yes') expectSurvival(scenario, loss);
            if (loss.answer !== 'yes' || loss.restarts.length > 0) answers.push(loss.answer);
          }
        },
      ),
      { numRuns: 40 },
    );
    expect(answers).to.include.members(['yes', 'no', 'unknown']);
  });

  it('says yes for healthy clusters with ample capacity @sampled', async () => {
    await fc.assert(
      fc.asyncProperty(scenarios(true), async (scenario) => {
        const { answer, message } = await check(scenario);
        expect(answer, message).to.equal('yes');
      }),
      sampledRuns(12),
    );
  });
});
