import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { targetsOf } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { createRandom } from '../../../../src/lib/random.ts';
import { haService, NO_HA } from '../../../support/balancing/cluster-model.ts';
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
  readonly homeNodes?: readonly (typeof HOME.nodes)[number][];
}

/** Decides a reboot of pve1, whose VM 100 only HA can move, by default only to pve2. Sizes are in GiB of 100 per node. */
async function rebootWith(
  haSize: number,
  room: readonly number[],
  others: readonly Guest[],
  { haGuest, homeNodes = HOME.nodes, ...traits }: Traits = {},
) {
  const guests = [liveVm(100, haSize, { ha: haService(), ...haGuest }), ...others];
  const cluster = withRoom(room, guests, { ha: { ...NO_HA, rules: [{ ...HOME, nodes: homeNodes }] } });
  let plansWithoutPve2 = 0;
  const planner: typeof makePlan = (planned, settings) => {
    if (settings.exclusions.nodes.includes('pve2')) plansWithoutPve2 += 1;
    return makePlan(planned, settings);
  };
  const decision = await decidedDrain(cluster, { spec: MOVES, haOnReboot: 'Migrate', planner, ...traits });
  return {
    targets: Object.fromEntries(targetsOf(decision.drain.plan.migrations)),
    stuck: decision.guests.flatMap(({ vmid, why }) => (why ? vmid : [])),
    down: decision.shutDown,
    plansWithoutPve2,
  };
}

describe("planGuests if the planner's first target for VM 101 is pve2, which HA needs for VM 100", () => {
  /** pve2 has 12 GiB left below its limit, and pve3 has 6. Each case gives the sizes of VMs 100 and 101. */
  const CASES: readonly (readonly [string, number, number, DrainTraits, object])[] = [
    ['plans once if both fit there', 4, 4, {}, { targets: { 101: 'pve2' }, plansWithoutPve2: 0 }],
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
      { targets: { 101: 'pve2' }, plansWithoutPve2: 0 },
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
  it('makes no plan without pve2 if the first plan sends no guest there', async () => {
    expect(await rebootWith(14, [12, 20], [liveVm(101, 4)])).to.deep.include({
      targets: { 101: 'pve3' },
      stuck: [100],
      plansWithoutPve2: 0,
    });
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
    ['moves no container that the preview shut down', [102, 103], { targets: {}, down: [102, 103] }],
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
    expect(targets).to.include({ 101: 'pve3', 102: 'pve2' });
  });

  it('shuts no container down for a lack of CPU alone', async () => {
    const guests = [liveVm(101, 17), container(102, 13, BUSY)];
    expect(await rebootWith(8, [23, 23], guests, { spec: SHUTDOWN, haGuest: BUSY })).to.deep.include(SPLIT);
  });

  for (const [title, spec] of [
    ['is not blocked', MOVES],
    ['shuts no container down', SHUTDOWN],
  ] as const)
    it(`${title} if the packing within the CPU limit fills a node that HA may choose too`, async () => {
      const guests = [container(101, 6, BUSY), container(102, 5), ...IDLE_CONTAINERS];
      const traits = { spec, haGuest: BUSY, homeNodes: [HOME.nodes[0]] };
      expect(await rebootWith(12, [22, 19], guests, traits)).to.deep.include({ stuck: [], down: [] });
    });

  /** Tries every assignment of guests with these sizes to two nodes with this room. */
  function haveRoom([size, ...rest]: readonly number[], one: number, other: number): boolean {
    if (one < 0 || other < 0) return false;
    return size === undefined || haveRoom(rest, one - size, other) || haveRoom(rest, one, other - size);
  }

  it('shuts down no container in 40 drawn clusters in which all guests have room', async () => {
    const { pick, between } = createDice(createRandom(1));
    for (let found = 0; found < 40; ) {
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
