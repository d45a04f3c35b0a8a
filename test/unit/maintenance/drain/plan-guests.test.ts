import { expect } from 'chai';
import { skippedGuest } from '../../../../src/balancing/constraints/movable-guests.ts';
import type { Cluster, ClusterNode, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { Plan } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { absentNode, node, volume } from '../../../support/balancing/cluster-model.ts';
import { type DrainTraits, decidedDrain } from '../../../support/maintenance/decided-drain.ts';
import {
  container,
  liveVm,
  localVm,
  MOVES,
  outcomeOf,
  SHUTDOWN,
  withRoom,
} from '../../../support/maintenance/tight-cluster.ts';

const withNode = (cluster: Cluster, added: ClusterNode) => ({ ...cluster, nodes: [...cluster.nodes, added] });
const LOCKED = { lock: 'backup' };

describe('planGuests if 8 GiB fit only after a target has made room', () => {
  const TWO = [container(200, 8), container(201, 30)];
  const CASES: readonly (readonly [string, readonly Guest[], readonly number[], DrainTraits?])[] = [
    ['shuts nothing down if all guests then fit', [container(200, 8)], []],
    ['shuts down a container, so that a VM fits', [liveVm(100, 8), container(200, 4)], [200]],
    ['shuts down one container instead of two', TWO, [201]],
    ['keeps to the two containers that the preview announced', TWO, [200, 201], { announced: [200, 201] }],
  ];
  for (const [title, guests, down, traits] of CASES)
    it(title, async () => {
      const cluster = withRoom([4.5, 4.5], [...guests, liveVm(300, 4, { node: 'pve2' })]);
      expect(await outcomeOf(cluster, { spec: SHUTDOWN, ...traits })).to.deep.include({ down, stuck: [] });
    });
});

describe('planGuests if the planner finds no room for container 200, which should fit', () => {
  for (const [title, tooLarge, plans] of [
    ['the only guest that stays', [], 2],
    ['a second guest that stays', [container(202, 30)], 3],
  ] as const)
    it(`tries the packing, keeps the better plan, and lists the container as ${title}`, async () => {
      const guests = [container(200, 4), container(201, 3), ...tooLarge];
      const vmids = tooLarge.map(({ vmid }) => vmid);
      const excluded: (readonly number[])[] = [];
      const planner: typeof makePlan = (cluster, settings) => {
        excluded.push(settings.exclusions.vmids);
        const isPacking = settings.placement.rules.length > 0;
        const missed = guests.filter(({ vmid }) => isPacking || vmid !== 201);
        const skipped = missed.map((guest) => skippedGuest(guest, 'NoRoom', 'no room'));
        return {
          ...makePlan(cluster, {
            ...settings,
            exclusions: { ...settings.exclusions, vmids: missed.map(({ vmid }) => vmid) },
          }),
          skipped,
        };
      };
      const { moved, stuck } = await outcomeOf(withRoom([9], guests), { spec: MOVES, planner });
      expect(moved).to.deep.equal([201]);
      expect(stuck.map((each) => Number.parseInt(each, 10))).to.deep.equal([200, ...vmids]);
      expect(excluded).to.have.lengthOf(plans);
      expect(excluded.at(-1)).to.deep.equal([...vmids, 9_000]);
    });
});

describe('planGuests', () => {
  it('takes one more plan to find that no smaller set of guests suffices', async () => {
    const guests = [201, 202, 203, 204, 205, 206].map((vmid) => container(vmid, 3));
    expect(await decidedDrain(withRoom([5.9, 5.9, 5.9], guests), { spec: SHUTDOWN })).to.deep.include({
      shutDown: [201, 202, 203],
      plans: 3,
    });
  });

  const BOOTED = node('pve4', { uptimeSeconds: 60 });
  const CASES: readonly (readonly [string, Cluster, readonly number[], RegExp])[] = [
    [
      'holds no VM back for a locked guest if neither may go down',
      withRoom([9], [liveVm(100, 8), liveVm(101, 4, LOCKED)]),
      [],
      /^101 .*locked.*$/,
    ],
    [
      'asks only for the guest that may not go down',
      withRoom([3], [liveVm(100, 30), container(200, 30)]),
      [200],
      /^100 .*guestsThatMayShutDown: \[100\].*$/,
    ],
    [
      'names the node that may bring room',
      withNode(withRoom([3], [container(200, 30)]), BOOTED),
      [],
      /^200 Wait: .* while pve4 .*$/,
    ],
    [
      "keeps a locked guest's own reason while room may come",
      withNode(withRoom([3], [container(200, 4), container(201, 4, LOCKED)]), BOOTED),
      [],
      /^200 Wait: .* while pve4 .*\n201 .*locked.*$/,
    ],
    [
      'shuts down a bound guest while room may come',
      withNode(withRoom([3], [liveVm(100, 1, {}, { devices: ['usb0'] }), container(200, 4)]), BOOTED),
      [100],
      /^200 Wait: .*$/,
    ],
    [
      'does not stall while a node in nodesThatMayBeOff is in an unknown state',
      withNode(withRoom([3], [container(200, 30)]), absentNode('spare', 'Unknown')),
      [],
      /^200 Wait: .*$/,
    ],
    [
      'leaves it to Kubernetes whether a node of its cluster makes room',
      withRoom(
        [3],
        [
          container(200, 4, {
            kubernetesNode: {
              name: 'worker',
              cluster: '',
              isControlPlane: false,
              groups: [],
              unfit: 'is cordoned',
            },
          }),
        ],
      ),
      [200],
      /^$/,
    ],
  ];
  for (const [title, cluster, down, stuck] of CASES)
    it(title, async () => {
      const outcome = await outcomeOf(cluster, { spec: { ...SHUTDOWN, nodesThatMayBeOff: ['spare'] } });
      expect(outcome.down).to.deep.equal(down);
      expect(outcome.stuck.join('\n')).to.match(stuck);
    });

  for (const [title, guest, isExamined] of [
    ['a VM that is too large', liveVm(101, 30), true],
    ['a container that may not restart', container(101, 1), true],
    ['a VM that the plan moves', liveVm(101, 1), false],
    ['a locked VM', liveVm(101, 1, LOCKED), false],
    ['an excluded VM', liveVm(101, 1, { tags: ['pve-cslb-ignore'] }), false],
  ] as const)
    it(`${isExamined ? 'examines' : 'does not examine'} ${title}`, async () => {
      const { examinedVmids } = await decidedDrain(withRoom([9], [{ ...guest, examination: undefined }]));
      expect(examinedVmids.includes(101)).to.equal(isExamined);
    });
});

describe('planGuests if its first plan moves guests of another node', () => {
  const other = { node: 'pve2' };
  const guests = [
    localVm(100, 1, 40),
    ...[200, 201].map((vmid) => container(vmid, 1, other)),
    liveVm(210, 1, other),
    ...[211, 212].map((vmid) => localVm(vmid, 1, 150, other)),
    liveVm(213, 1, other, { volumes: [volume({ storage: 'local', local: true, bytes: 'Unknown' })] }),
  ];
  const CHOSEN = { placement: { overcommit: { memory: '99%' } } };
  /** Each case lists the guests that its plans move, and which of those plans counts. */
  const CASES: readonly (readonly [string, readonly (readonly number[])[], number, DrainTraits?])[] = [
    ['plans once if only guests of the drained node move', [[100]], 0],
    ['keeps that plan if they are VMs that move quickly', [[100, 210, 211]], 0],
    ['spares VMs whose disks together take long to copy', [[100, 211, 212], [100], [100]], 2],
    ['spares a VM whose disk has no size', [[100, 213], [100], [100]], 2],
    ['keeps that plan under a limit that a user has chosen', [[100, 200]], 0, CHOSEN],
    [
      'keeps that plan if they move even without the default limit',
      [
        [100, 200],
        [100, 200],
      ],
      0,
    ],
    ['keeps that plan if the one without the default limit leaves a guest behind', [[100, 200], []], 0],
    ['prefers a plan within the default limit that spares them', [[100, 200], [100], [100]], 2],
    ['gives up the default limit if it blocks a needed move', [[100, 200, 201], [100, 200], [100]], 1],
  ];
  for (const [title, moves, chosen, traits] of CASES)
    it(title, async () => {
      const plans: Plan[] = [];
      const planner: typeof makePlan = (cluster, settings) => {
        const vmids = moves[plans.length] ?? expect.fail('one plan too many');
        const real = makePlan(cluster, settings);
        const migrations = real.migrations.flatMap((first) => vmids.map((vmid) => ({ ...first, vmid })));
        const unmet = { ...real.unmet, after: Number(!vmids.includes(100)) };
        const plan = { ...real, migrations, unmet };
        plans.push(plan);
        return plan;
      };
      const { drain } = await decidedDrain(withRoom([20, 20], guests), { spec: MOVES, ...traits, planner });
      expect(plans).to.have.lengthOf(moves.length);
      expect(plans.findIndex(({ unmet }) => unmet === drain.plan.unmet)).to.equal(chosen);
    });
});

describe('planGuests for a container that may go down, but may not move', () => {
  const spec = { guestsThatCannotMove: 'Shutdown' } as const;
  const outcomeWith = (traits: Partial<Guest>) =>
    outcomeOf(withRoom([20], [container(200, 1, traits)]), { spec });

  it('shuts the container down once its configuration has been read', async () => {
    expect(await outcomeWith({})).to.deep.include({ down: [200], stuck: [] });
  });

  it('waits while its configuration cannot be read', async () => {
    const { down, stuck } = await outcomeWith({ examination: { kind: 'Unread', detail: 'got timeout' } });
    expect(down).to.deep.equal([]);
    expect(stuck.join()).to.include('200 Wait').and.include('got timeout');
  });
});

describe('planGuests if the planner finds less room than the packing', () => {
  it('bisects for the fewest containers that have to go down, the largest first', async () => {
    const guests = [container(101, 8), container(102, 6), container(103, 4), container(104, 2)];
    const planner: typeof makePlan = (_, settings) => makePlan(withRoom([7], guests), settings);
    const outcome = await outcomeOf(withRoom([30], guests), { spec: SHUTDOWN, planner });
    expect(outcome).to.deep.equal({ down: [101, 102], moved: [103, 104], stuck: [] });
  });
});
