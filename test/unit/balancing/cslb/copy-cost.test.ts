import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { NO_PLACEMENT } from '../../../../src/balancing/model/placement.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { planAndExamine, unlimitedBudget } from '../../../../src/migrations/plan/examined-plan.ts';
import { examined, gib } from '../../../support/balancing/cluster-model.ts';
import {
  COPIES,
  clusterWith,
  container,
  disks,
  movesOf,
  SHARED,
  STORAGES,
} from '../../../support/balancing/local-disks.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

const smallVms = (length: number, memoryGib: number, busyCpus = 0) =>
  Array.from({ length }, (_, at) => vm(101 + at, memoryGib, busyCpus, disks(8)));

describe('Cslb with local disks', () => {
  const LARGE = vm(100, 10, 0, disks(500));
  const SMALL = vm(101, 10, 0, disks(8));

  for (const usedGib of [75, 94]) {
    it(`moves the VM or the container with the small disk among equal guests of a node at ${usedGib}%`, () => {
      expect(movesOf([LARGE, SMALL], usedGib)).to.deep.equal(['101 pve3']);
      expect(movesOf([container(100, 10, 500), container(101, 10, 8)], usedGib)).to.deep.equal(['101 pve3']);
    });
  }

  it('names the copy in the reason only if the copy has decided', () => {
    const reasonFor = (...guests: readonly Guest[]) =>
      planWith(clusterWith(guests), COPIES).plan.migrations[0]?.reason;
    expect(reasonFor(LARGE, SMALL)).to.match(/gains most for the size of its disk copy$/);
    expect(reasonFor(vm(100, 10, 0, disks(8)), SMALL)).to.match(/gains most$/);
  });

  it('prefers a guest with a replica, or on shared storage, to any copy', () => {
    for (const traits of [{ ...disks(500), replicationTargets: ['pve3'] }, SHARED])
      expect(movesOf([SMALL, vm(102, 10, 0, traits)])).to.deep.equal(['102 pve3']);
  });

  it('moves the large guest if the small one cannot move, or gains less than minimumGain', () => {
    expect(movesOf([LARGE, { ...SMALL, lock: 'backup' }])).to.deep.equal(['100 pve3']);
    const slight = [LARGE, ...smallVms(5, 2)];
    expect(movesOf(slight)).to.deep.equal(['101 pve3']);
    expect(movesOf(slight, 75, { stabilization: { minimumGain: '10%' } })).to.deep.equal(['100 pve3']);
  });

  it('moves small guests first only if together they gain about as much as the large one', () => {
    expect(movesOf([LARGE, ...smallVms(4, 2)])).to.deep.equal(['101 pve3']);
    expect(movesOf([LARGE, ...smallVms(3, 2)])).to.deep.equal(['100 pve3']);
  });

  it('moves a small guest that gains far less than the large one, if that reaches the tolerance', () => {
    const guests = [LARGE, ...smallVms(1, 3)];
    const { predicted } = planWith(clusterWith(smallVms(1, 3)), COPIES).plan;
    const percent = Math.ceil(100 * (predicted.value ?? 0));
    expect(movesOf(guests, 75, { tolerance: `${percent}%` })).to.deep.equal(['101 pve3']);
    expect(movesOf(guests, 75, { tolerance: `${percent - 1}%` })).to.deep.equal(['100 pve3']);
  });

  it('moves no small guest first just because a second large guest is a little cheaper', () => {
    expect(movesOf([LARGE, ...smallVms(2, 2), vm(110, 10, 0, disks(400))])).to.deep.equal(['110 pve3']);
  });

  it('keeps the only room for a busy VM if the small guests do not fit there together', () => {
    const guests = [vm(100, 8, 10, disks(200)), ...smallVms(3, 6, 3), ballast(199, 20, 8), ballast(200, 30)];
    const movesWith = (memoryReserveFraction: number) =>
      planWith(steadyNodes(guests, STORAGES), COPIES, {
        placement: { ...NO_PLACEMENT, memoryReserveFraction },
      }).moves;
    expect(movesWith(0)).to.deep.equal(['101 pve2']);
    expect(movesWith(0.6)).to.deep.equal(['100 pve2']);
  });

  it('leaves the only room to a busy VM, although an idle VM has a smaller disk', () => {
    const guests = [
      vm(100, 24, 13, disks(200)),
      ...smallVms(1, 12, 1),
      ballast(199, 40, 14),
      ballast(200, 55, 1),
    ];
    expect(planWith(steadyNodes(guests, STORAGES), COPIES).moves).to.deep.equal(['100 pve2']);
  });

  it('moves the large guest if the small one is pinned to its node', () => {
    const rules = [{ name: 'here', type: 'Pin', guests: { vmids: [101] }, nodes: ['pve1'] }];
    expect(movesOf([LARGE, SMALL], 75, { placement: { rules } })).to.deep.equal(['100 pve3']);
    expect(movesOf([LARGE, SMALL, vm(102, 2, 0, disks(8))], 75, { placement: { rules } })).to.deep.equal([
      '100 pve3',
    ]);
    expect(movesOf([LARGE, SMALL, vm(102, 10, 0, disks(8))], 75, { placement: { rules } })).to.deep.equal([
      '102 pve3',
    ]);
  });

  it('counts small guests that fit only on different targets together', () => {
    const guests = [
      vm(100, 8, 7, disks(200)),
      ...smallVms(2, 6, 3),
      ballast(199, 20, 14),
      ballast(200, 30),
      ballast(300, 30),
    ];
    const placement = { ...NO_PLACEMENT, memoryReserveFraction: 0.6 };
    expect(planWith(steadyNodes(guests, STORAGES), COPIES, { placement }).moves).to.deep.equal(['101 pve2']);
  });

  it('counts no small guest that would stop helping after the others have moved', () => {
    // After one idle VM, the memory is even. A second one would undo that gain, and hide what the busy VM adds.
    const guests = [
      vm(100, 15, 5, disks(500)),
      ...smallVms(2, 15),
      vm(110, 0, 4, disks(8)),
      ballast(199, 25, 11),
      ballast(200, 40),
    ];
    expect(planWith(steadyNodes(guests, STORAGES), { ...COPIES, tolerance: '1%' }).moves).to.deep.equal([
      '101 pve2',
    ]);
  });

  it('moves the large guest of a node that a small one would leave overloaded within the tolerance', () => {
    const guests = [
      vm(100, 5, 8, disks(50_000)),
      ...smallVms(1, 5, 0.3),
      ballast(198, 30, 12),
      ballast(199, 30, 11.7),
      ballast(200, 30, 16),
    ];
    expect(planWith(steadyNodes(guests, STORAGES), { ...COPIES, tolerance: '100%' }).moves).to.deep.equal([
      '100 pve2',
    ]);
  });

  it('gives up less gain for a shorter copy on a node that is short of CPU', () => {
    const movesAt = (otherCpus: number) => {
      const guests = [
        vm(100, 1, 6, disks(100)),
        ...smallVms(3, 1, 2),
        ballast(199, 30, otherCpus),
        ballast(200, 30),
      ];
      return planWith(steadyNodes(guests, STORAGES), COPIES).moves;
    };
    expect(movesAt(14)).to.deep.equal(['101 pve2']);
    expect(movesAt(17.5)).to.deep.equal(['100 pve2']);
  });

  it('ignores even a failing replication with minimumGain: 0%', () => {
    const replicaDoubts = [{ kind: 'Failing', target: 'pve3', error: '', syncTime: undefined }] as const;
    const failing = vm(100, 10, 0, {
      replicationTargets: ['pve3'],
      examination: examined({ replicaDoubts }),
    });
    const cluster = steadyNodes([failing, SMALL, ballast(199, 55), ballast(300, 30)], STORAGES);
    expect(planWith(cluster, { ...COPIES, stabilization: { minimumGain: '0%' } }).moves).to.deep.equal([
      '100 pve3',
    ]);
  });

  it('copies a large VM before it restarts a small container', () => {
    expect(movesOf([LARGE, container(101, 10, 8)])).to.deep.equal(['100 pve3']);
  });

  it("keeps pve-cslb's order with minimumGain: 0%, and on shared storage", () => {
    expect(movesOf([LARGE, SMALL], 75, { stabilization: { minimumGain: '0%' } })).to.deep.equal(['100 pve3']);
    expect(movesOf([vm(100, 4, 0, SHARED), vm(101, 10, 0, SHARED)])).to.deep.equal(['100 pve3']);
  });

  it('gives up less gain for a shorter copy on a node that is short of memory, for VMs and containers', () => {
    const vms = [vm(100, 10, 0, disks(100)), ...smallVms(3, 4)];
    expect(movesOf(vms, 75)).to.deep.equal(['101 pve3']);
    expect(movesOf(vms, 91)).to.deep.equal(['100 pve3']);
    expect(
      movesOf(
        vms.map((each) => ({ ...each, type: 'lxc' })),
        91,
      ),
    ).to.deep.equal(['100 pve3']);
  });

  it('relieves a full node that the scores overlook by the guest with the shortest copy', () => {
    const cluster = steadyNodes(
      [LARGE, SMALL, ballast(199, 74), ballast(200, 40, 24), ballast(300, 30)],
      STORAGES,
    );
    const { moves, plan } = planWith(cluster, { ...COPIES, weights: { cpu: 1, memory: 0 } });
    expect(moves).to.deep.equal(['101 pve3']);
    expect(plan.migrations[0]?.reason).to.include('the shortest disk copy');
  });

  describe('that have not been read', () => {
    async function planUnread(traitsOf: (position: number) => Partial<Guest>) {
      const guests = Array.from({ length: 35 }, (_, at) => vm(100 + at, 2, 0, traitsOf(at)));
      const unread = clusterWith(guests.map((guest) => ({ ...guest, examination: undefined })));
      const { cluster, settings } = planWith(unread, COPIES, { repeatsRounds: true });
      let reads = 0;
      const { migrations } = await planAndExamine({
        cluster,
        settings,
        budget: unlimitedBudget(),
        compute: async (known) => makePlan(known, settings),
        async examine({ vmid }) {
          reads += 1;
          return guests[vmid - 100]?.examination ?? examined();
        },
      });
      return { moved: migrations.map(({ vmid }) => vmid), reads };
    }

    it('counts boot disks only once six copies are known, and only if copies are allowed', () => {
      const unread = [vm(110, 10, 0, { bootDiskBytes: gib(500) }), vm(111, 10, 0, { bootDiskBytes: gib(8) })];
      const withRead = (count: number) => [...smallVms(count, 0), ...unread];
      expect(movesOf(withRead(5))).to.deep.equal(['110 pve3']);
      expect(movesOf(withRead(6))).to.deep.equal(['111 pve3']);
      expect(movesOf(withRead(6), 75, { migration: {} })).to.deep.equal(['110 pve3']);
    });

    it('finds the five small boot disks among 35 guests, and reads at most twelve guests', async () => {
      const { moved, reads } = await planUnread((at) => disks(at < 30 ? 500 : 8));
      expect(moved).to.deep.equal([130, 131, 132, 133, 134]);
      expect(reads).to.be.at.most(12);
    });

    it('reads at most twelve guests if each has a large data disk behind a small boot disk', async () => {
      const { moved, reads } = await planUnread(() => disks(8, 500));
      expect(moved).to.have.length(5);
      expect(reads).to.be.at.most(12);
    });

    it('spares the first guest for its data disk, and finds a replica among the last', async () => {
      const replica = { ...disks(100), replicationTargets: ['pve3'] };
      const { moved } = await planUnread((at) => (at === 34 ? replica : disks(8, at === 0 ? 500 : 0)));
      expect(moved).to.deep.equal([134, 101, 102, 103, 104]);
    });
  });
});

describe('Cslb on a node that is out of memory, beside a guest with a copy of hours', () => {
  const guests = [vm(100, 30, 0, disks(2_000)), vm(101, 3, 0, disks(8))];

  it('sends a small guest first only if that ends the lack of memory', () => {
    expect(movesOf(guests, 93)).to.deep.equal(['101 pve3']);
    expect(movesOf(guests, 95.5)).to.deep.equal(['100 pve3']);
  });

  it("does not count another node's lack of memory", () => {
    const cluster = steadyNodes(
      [...guests, ballast(199, 58), ballast(200, 92.5), ballast(300, 30)],
      STORAGES,
    );
    expect(planWith(cluster, COPIES).moves).to.deep.equal(['100 pve3']);
  });
});
