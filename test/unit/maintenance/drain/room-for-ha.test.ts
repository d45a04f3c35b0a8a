import { expect } from 'chai';
import type { ExpectedLoad } from '../../../../src/balancing/model/attempt-settings.ts';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { targetsOf } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { createRandom } from '../../../../src/lib/random.ts';
import { loadsToTry } from '../../../../src/maintenance/drain/room-for-ha.ts';
import { examined, gib, haService, NO_HA } from '../../../support/balancing/cluster-model.ts';
import { type DrainTraits, decidedDrain } from '../../../support/maintenance/decided-drain.ts';
import {
  container,
  liveVm,
  localVm,
  MOVES,
  SHUTDOWN,
  withRoom,
} from '../../../support/maintenance/tight-cluster.ts';
import { createDice } from '../../../support/soak/dice.ts';

const HOME = {
  kind: 'NodeAffinity',
  name: 'home',
  vmids: [100],
  nodes: [
    { name: 'pve1', priority: 2 },
    { name: 'pve2', priority: 1 },
  ],
  strict: false,
  affinity: 'Positive',
} as const;
const OVERFILL = { placement: { overfill: 'Allow' } } as const;
const BEGUN = { hasTurnBegun: true };

interface Traits extends DrainTraits {
  readonly haGuest?: Partial<Guest>;
  /** By how many GiB the memory use of pve2 is above its average. */
  readonly growth?: number;
  readonly homeNodes?: readonly (typeof HOME.nodes)[number][];
}

/** Decides a reboot of pve1, whose VM 100 only HA can move, by default only to pve2. Sizes are in GiB of 100 per node. */
async function rebootWith(
  haSize: number,
  room: readonly number[],
  others: readonly Guest[],
  { haGuest, growth, homeNodes = HOME.nodes, ...traits }: Traits = {},
) {
  const guests = [liveVm(100, haSize, { ha: haService(), ...haGuest }), ...others];
  const cluster = withRoom(room, guests, { ha: { ...NO_HA, rules: [{ ...HOME, nodes: homeNodes }] } });
  const forecasts = new Set<unknown>();
  const planner: typeof makePlan = (planned, settings) => {
    if (settings.expectedLoads) forecasts.add(settings.expectedLoads);
    return makePlan(planned, settings);
  };
  const nodes = cluster.nodes.map((node) => {
    if (growth === undefined || node.name !== 'pve2' || node.availability !== 'Online') return node;
    return { ...node, average: { busyCpus: 0, memoryBytes: node.stats.memoryUsedBytes - gib(growth) } };
  });
  const decision = await decidedDrain(
    { ...cluster, nodes },
    { spec: MOVES, haOnReboot: 'Migrate', planner, ...traits },
  );
  return {
    targets: Object.fromEntries(targetsOf(decision.drain.plan.migrations)),
    stuck: decision.guests.flatMap(({ vmid, why }) => (why ? vmid : [])),
    down: decision.shutDown,
    drain: decision.drain,
    leaving: decision.guests.map(({ vmid }) => vmid),
    stalls: decision.guests.some(({ why }) => why?.stalled),
    forecastsTried: forecasts.size,
  };
}

describe("planGuests if the planner's first target for VM 101 is pve2, which HA needs for VM 100", () => {
  /** pve2 has 12 GiB left below its limit, and pve3 has 6. Each case gives the sizes of VMs 100 and 101. */
  const CASES: readonly (readonly [string, number, number, DrainTraits, object])[] = [
    ['plans once if both fit there', 4, 4, {}, { targets: { 101: 'pve2' }, forecastsTried: 0 }],
    ['sends VM 101 to pve3 if both would pass the limit', 10, 4, {}, { targets: { 101: 'pve3' } }],
    [
      'keeps the first plan if VM 101 fits nowhere else',
      10,
      7,
      {},
      { targets: { 101: 'pve2' }, stuck: [100] },
    ],
    [
      'keeps the first plan if VM 100 is too large anyway',
      14,
      4,
      {},
      { targets: { 101: 'pve2' }, stuck: [100] },
    ],
    [
      'plans once under overfill: Allow if both pass the limit, but fit',
      10,
      4,
      OVERFILL,
      { targets: { 101: 'pve2' }, forecastsTried: 0 },
    ],
    [
      'sends VM 101 to pve3 under overfill: Allow if both do not fit',
      20,
      4,
      OVERFILL,
      { targets: { 101: 'pve3' } },
    ],
    [
      'sends VM 101 to pve3 if that keeps the margin of a begun turn free',
      9,
      4,
      BEGUN,
      { targets: { 101: 'pve3' } },
    ],
    ['keeps the first plan if VM 100 alone needs that margin', 13, 0.5, BEGUN, { targets: { 101: 'pve2' } }],
    [
      'sends VM 101 to pve3 if VM 100 then fits within that margin',
      13,
      4,
      BEGUN,
      { targets: { 101: 'pve3' } },
    ],
  ];
  for (const [title, haSize, size, traits, expected] of CASES)
    it(title, async () => {
      const outcome = await rebootWith(haSize, [12, 6], [liveVm(101, size)], traits);
      expect(outcome).to.deep.include({ stuck: [], ...expected });
    });
});

describe('planGuests if HA lacks room on pve2', () => {
  const onPve2 = (size: number, traits: Partial<Guest> = {}) =>
    liveVm(201, size, { node: 'pve2', ...traits });
  const LOCKED = { lock: 'backup' };

  it('tries the forecast once, and stalls, if no guest can leave pve2', async () => {
    expect(await rebootWith(14, [12, 20], [liveVm(101, 4)])).to.deep.include({
      targets: { 101: 'pve3' },
      stuck: [100],
      stalls: true,
      forecastsTried: 1,
    });
  });

  it("moves a guest off pve2, and counts HA's guest as leaving until then", async () => {
    expect(await rebootWith(14, [12, 20], [onPve2(4)])).to.deep.include({
      targets: { 201: 'pve3' },
      stuck: [],
      leaving: [100],
    });
  });

  it("does not count HA's guest as leaving if other targets are enough", async () => {
    expect(await rebootWith(10, [12, 6], [liveVm(101, 4)])).to.deep.include({ leaving: [101] });
  });

  it('makes that room if pve2 is too full only by its present memory use', async () => {
    expect(await rebootWith(14, [12, 20], [onPve2(4)], { growth: 5 })).to.deep.include({
      targets: { 201: 'pve3' },
      stuck: [],
    });
  });

  it('sends VM 101 to pve3 if pve2 has room for both only on average', async () => {
    expect(await rebootWith(10, [12, 5], [liveVm(101, 4)], { growth: 15 })).to.deep.include({
      targets: { 101: 'pve3' },
      stuck: [],
    });
  });

  it('makes that room although a guest of pve1 is busy', async () => {
    const outcome = await rebootWith(14, [12, 20], [onPve2(4), liveVm(101, 2, LOCKED)]);
    expect(outcome).to.deep.include({ targets: { 201: 'pve3' }, stuck: [101] });
  });

  it('keeps the first plan if VM 101 would lose its room, and only a busy guest has waited so far', async () => {
    const outcome = await rebootWith(10, [12, 6], [liveVm(101, 7), liveVm(102, 1, LOCKED)]);
    expect(outcome).to.deep.include({ targets: { 101: 'pve2' }, stuck: [100, 102] });
  });

  it('moves no guest off pve2 for the margin of a begun turn', async () => {
    const guests = [liveVm(101, 7), onPve2(2)];
    expect(await rebootWith(6, [12, 6], guests, BEGUN)).to.deep.include({
      targets: { 101: 'pve2' },
      stuck: [],
    });
  });

  it('shuts no container down for the margin of a begun turn', async () => {
    const outcome = await rebootWith(6, [12, 6], [container(101, 7)], { ...BEGUN, spec: SHUTDOWN });
    expect(outcome).to.deep.include({ targets: { 101: 'pve2' }, down: [] });
  });

  it('tries no forecast for the margin of a begun turn if the plan sends no guest to pve2', async () => {
    const outcome = await rebootWith(13, [12, 20], [liveVm(101, 4), onPve2(2)], BEGUN);
    expect(outcome).to.deep.include({ targets: { 101: 'pve3' }, forecastsTried: 0 });
  });

  for (const [title, guest, stalls] of [
    ['waits while a guest of pve2 is locked', onPve2(4, LOCKED), false],
    ['waits while a guest of pve2 cools down', onPve2(4, { cooldownUntil: '2026-01-04T00:30:00Z' }), false],
    ['stalls if the locked guest is on pve3', onPve2(4, { ...LOCKED, node: 'pve3' }), true],
    [
      'stalls if the locked guest could never move',
      onPve2(4, { ...LOCKED, examination: examined({ devices: ['usb0'] }) }),
      true,
    ],
    ['stalls if the guest of pve2 is paused', onPve2(1, { status: 'paused' }), true],
    ['stalls if the guest of pve2 fits nowhere else', onPve2(40), true],
  ] as const)
    it(`${title} in a begun turn`, async () =>
      expect(await rebootWith(16, [12, 20], [guest], BEGUN)).to.deep.include({
        targets: {},
        stuck: [100],
        stalls,
      }));

  it('stalls before the turn although a guest of pve2 is only locked, because that guest may not be enough', async () =>
    expect(await rebootWith(16, [12, 20], [onPve2(4, LOCKED)])).to.deep.include({
      stuck: [100],
      stalls: true,
    }));

  it("still stalls for another guest of pve1 while HA's guest waits", async () => {
    const bound = liveVm(101, 2, {}, { devices: ['usb0'] });
    expect(await rebootWith(16, [12, 20], [onPve2(4, LOCKED), bound], BEGUN)).to.deep.include({
      stalls: true,
    });
  });

  it("counts HA's guest in no node's predicted memory", async () => {
    const { plan } = (await rebootWith(14, [12, 20], [onPve2(4)])).drain;
    expect(plan.nodes.find(({ name }) => name === 'pve2')?.planned?.memoryUsedShare).to.be.closeTo(
      0.74,
      0.001,
    );
  });

  it('accepts a plan that makes room by moving another guest of the other nodes', async () => {
    const guests = [liveVm(101, 10), liveVm(300, 8, { node: 'pve3' }), liveVm(400, 8, { node: 'pve4' })];
    expect(await rebootWith(7, [9, 8, 6], guests)).to.deep.include({
      targets: { 101: 'pve4', 400: 'pve3' },
      stuck: [],
    });
  });

  for (const [title, announced, expected] of [
    ['moves one of two containers to pve3', [], { targets: { 103: 'pve3' }, down: [102] }],
    [
      'moves that container if the preview shut down only the other',
      [102],
      { targets: { 103: 'pve3' }, down: [102] },
    ],
    [
      'spares one of two containers that the preview shut down',
      [102, 103],
      { targets: { 103: 'pve3' }, down: [102] },
    ],
  ] as const)
    it(`${title}, under overfill: Allow`, async () => {
      const guests = [container(102, 17), container(103, 17)];
      const outcome = await rebootWith(7, [13, 10], guests, { ...OVERFILL, spec: SHUTDOWN, announced });
      expect(outcome).to.deep.include({ stuck: [], ...expected });
    });
});

describe("planGuests if the node's guests need pve3 and a part of pve2, which HA needs too", () => {
  const SPLIT = { targets: { 101: 'pve3', 102: 'pve2' }, stuck: [], down: [] };

  for (const [title, spec] of [
    ['is not blocked', MOVES],
    ['shuts no container down', SHUTDOWN],
  ] as const)
    it(`${title} if the smaller guest fits beside HA's`, async () => {
      const guests = [liveVm(101, 17), container(102, 13)];
      expect(await rebootWith(8, [23, 23], guests, { spec })).to.deep.include(SPLIT);
    });

  it("reserves no disk space for HA's guest", async () => {
    const guests = [liveVm(101, 17), localVm(102, 13, 45)];
    expect(await rebootWith(8, [23, 23], guests)).to.deep.include(SPLIT);
  });

  const BUSY = { cpuCount: 16, cpuUsedShare: 1 };
  const IDLE_CONTAINERS = [103, 104, 105, 106].map((vmid) => container(vmid, 4));

  it("separates two containers that together would use all of a target's CPUs", async () => {
    const guests = [container(101, 5, BUSY), container(102, 5, BUSY), ...IDLE_CONTAINERS];
    const { targets, stuck } = await rebootWith(17.5, [28, 20], guests);
    expect(stuck).to.deep.equal([]);
    expect([targets[101], targets[102]]).to.have.members(['pve2', 'pve3']);
  });

  it("keeps a container off pve2 if it would use all CPUs together with HA's guest", async () => {
    const guests = [container(101, 5, BUSY), container(102, 5), ...IDLE_CONTAINERS];
    const { targets, stuck } = await rebootWith(17.5, [28, 20], guests, { haGuest: BUSY });
    expect(stuck).to.deep.equal([]);
    expect(targets).to.include({ 101: 'pve3' });
  });

  it('shuts no container down for a lack of CPU alone', async () => {
    const guests = [liveVm(101, 17), container(102, 13, BUSY)];
    expect(await rebootWith(8, [23, 23], guests, { spec: SHUTDOWN, haGuest: BUSY })).to.deep.include(SPLIT);
  });

  for (const [title, spec] of [
    ['is not blocked', MOVES],
    ['shuts no container down', SHUTDOWN],
  ] as const)
    it(`${title} if a plan within the CPU limit could fill a node that HA may choose too`, async () => {
      const guests = [container(101, 6, BUSY), container(102, 5), ...IDLE_CONTAINERS];
      const traits = { spec, haGuest: BUSY, homeNodes: [HOME.nodes[0]] };
      expect(await rebootWith(12, [22, 19], guests, traits)).to.deep.include({ stuck: [], down: [] });
    });

  /** Tries every assignment of guests with these sizes to two nodes with this room. */
  function haveRoom([size, ...rest]: readonly number[], one: number, other: number): boolean {
    if (one < 0 || other < 0) return false;
    return size === undefined || haveRoom(rest, one - size, other) || haveRoom(rest, one, other - size);
  }

  it('shuts down no container in 40 drawn clusters in which all guests have room @extended', async () => {
    const { pick, between } = createDice(createRandom(1));
    for (let found = 0; found < 40;) {
      const sizes = Array.from({ length: pick([2, 3, 4, 5]) }, () => between(3, 18));
      const haSize = between(4, 14);
      const room = (between(1, 1.3) * sizes.reduce((sum, size) => sum + size, haSize)) / 2;
      if (!haveRoom(sizes, room - haSize, room)) continue;
      found += 1;
      const guests = sizes.map((size, at) => container(101 + at, size));
      const outcome = await rebootWith(haSize, [room, room], guests, { spec: SHUTDOWN });
      expect(outcome, JSON.stringify({ sizes, haSize, room })).to.deep.include({ down: [], stuck: [] });
    }
  });
});

describe('loadsToTry', () => {
  const load = (node: string, size: number) => ({ node, busyCpus: size, memoryBytes: size, freeBytes: size });
  const evacuationOf = (...all: readonly (readonly ExpectedLoad[])[]) => ({
    refusals: new Map(),
    forecasts: all.map((loads) => ({ loads, targets: new Map(), memoryShares: new Map() })),
  });
  const [one, other] = [
    [load('pve2', 5), load('pve3', 1)],
    [load('pve2', 2), load('pve3', 4)],
  ] as const;

  it('lists the larger load of two forecasts for each node, and then each forecast', () =>
    expect(loadsToTry([], evacuationOf(one, other))).to.deep.equal([
      [load('pve2', 5), load('pve3', 4)],
      one,
      other,
    ]));

  it('appends a newer forecast once, and no known one', () => {
    expect(loadsToTry([one], evacuationOf(other))).to.deep.equal([one, other]);
    expect(loadsToTry([one], evacuationOf(one))).to.deep.equal([one]);
  });
});
