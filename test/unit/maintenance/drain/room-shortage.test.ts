import { expect } from 'chai';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import { assessRoom, shortageReason } from '../../../../src/maintenance/drain/room-shortage.ts';
import { haService } from '../../../support/balancing/cluster-model.ts';
import { type DrainTraits, drainQuestion } from '../../../support/maintenance/decided-drain.ts';
import {
  container,
  liveVm,
  localVm,
  MOVES,
  SHUTDOWN,
  withRoom,
} from '../../../support/maintenance/tight-cluster.ts';

const ha = haService();
const vmidsOf = (guests: readonly Guest[]) => guests.map(({ vmid }) => vmid);

function assess(cluster: Cluster, traits: DrainTraits = {}) {
  const question = drainQuestion(cluster, { spec: SHUTDOWN, ...traits });
  const shortage = assessRoom(question, cluster, traits.kept ?? []);
  return { ...shortage, ...shortageReason(shortage, shortage.staying, question) };
}

describe('assessRoom with 9 GiB of room', () => {
  const APART: DrainTraits = {
    placement: {
      rules: [
        { name: 'apart', type: 'AntiAffinity', guests: { vmids: [101, 102] }, enforcement: 'Required' },
      ],
    },
  };
  const LOCKED = { lock: 'backup' };
  const CASES: readonly (readonly [string, readonly Guest[], DrainTraits, readonly number[], boolean])[] = [
    ['leaves the larger container behind', [container(101, 6), container(102, 5)], {}, [101], true],
    [
      'spares a guest that Kubernetes needs',
      [container(101, 6), liveVm(102, 5)],
      { kept: [101] },
      [102],
      false,
    ],
    ['spares a VM that migrates live', [liveVm(101, 6), localVm(102, 5)], {}, [102], true],
    [
      'spares a container without consent',
      [container(101, 6), liveVm(102, 5)],
      { spec: { ...MOVES, guestsThatMayShutDown: [102] } },
      [102],
      true,
    ],
    ['spares an HA guest', [container(101, 6, { ha }), container(102, 5)], { spec: MOVES }, [102], false],
    [
      'spares a Kubernetes node',
      [
        container(101, 6, {
          kubernetesNode: { name: 'worker', cluster: '', isControlPlane: false, groups: [] },
        }),
        container(102, 5),
      ],
      {},
      [102],
      true,
    ],
    [
      'takes a VM that a rule keeps off the target for one that cannot move',
      [liveVm(101, 3), localVm(102, 2)],
      APART,
      [101],
      false,
    ],
    [
      'spares the one of two anti-affine VMs that may not go down',
      [liveVm(101, 3), liveVm(102, 2)],
      { ...APART, spec: { guestsThatMayShutDown: [102] } },
      [102],
      true,
    ],
    [
      'keeps no room for a locked VM that is unexamined',
      [liveVm(101, 6, { ...LOCKED, examination: undefined }), container(102, 5)],
      {},
      [],
      true,
    ],
    [
      'keeps no room for a locked VM with a device',
      [liveVm(101, 6, LOCKED, { devices: ['usb0'] }), container(102, 5)],
      {},
      [],
      true,
    ],
    [
      'keeps room for an unexamined VM that is free to move',
      [liveVm(101, 6, { examination: undefined }), container(102, 5)],
      {},
      [102],
      true,
    ],
  ];
  for (const [title, guests, traits, vmids, isAllowed] of CASES)
    it(title, () => {
      const shortage = assess(withRoom([9], guests), traits);
      expect([vmidsOf(shortage.staying), shortage.isAllowed]).to.deep.equal([vmids, isAllowed]);
    });

  it('offers only the alternatives that free enough memory', () => {
    const { alternatives } = assess(withRoom([9], [container(101, 7), container(102, 6), container(103, 5)]));
    expect(alternatives.map(vmidsOf)).to.deep.equal([
      [101, 102],
      [101, 102, 103],
    ]);
  });

  it('names no amount if only a rule is in the way', () =>
    expect(assess(withRoom([9], [liveVm(101, 1), liveVm(102, 1)]), APART).lack).to.include('lack room to'));

  it('counts what a target is above relieveAbove already into the amount', () =>
    expect(assess(withRoom([-2], [liveVm(101, 4)])).lack).to.include('(6Gi on pve2)'));

  it("names no amount in a prediction for the time after other nodes' turns", () => {
    const cluster = withRoom([-2], [liveVm(101, 4)]);
    const question = { ...drainQuestion(cluster, { spec: SHUTDOWN }), followsOtherTurns: true };

    expect(assessRoom(question, cluster, []).lack).to.include(
      'lack memory to take all guests without getting too full',
    );
  });

  for (const [situation, cluster, traits] of [
    ['a rule would still keep a guest back', withRoom([9], [liveVm(101, 8), liveVm(102, 8)]), APART],
    ['a guest is too large even for an empty target', withRoom([9], [liveVm(101, 95)]), {}],
    [
      'four targets would have to free memory',
      withRoom(
        [1, 1, 1, 1],
        [101, 102, 103, 104].map((vmid) => liveVm(vmid, 2)),
      ),
      {},
    ],
  ] as const)
    it(`names the scarce memory without an amount if ${situation}`, () =>
      expect(assess(cluster, traits).lack).to.equal(
        'the other nodes lack memory to take all guests without getting too full (see relieveAbove)',
      ));

  for (const [title, guest, expected] of [
    ['reports a lack of memory if a guest is too large', liveVm(101, 30), true],
    ['reports no lack of memory if only disk space is short', localVm(101, 1, 90), false],
  ] as const)
    it(title, () => {
      expect(assess(withRoom([9], [guest], { guests: [guest] })).lacksMemory).to.equal(expected);
    });
});

describe('shortageReason', () => {
  const TWO = [liveVm(101, 30), liveVm(102, 30)];
  const CASES: readonly (readonly [
    string,
    readonly Guest[],
    DrainTraits,
    string,
    readonly number[],
    RegExp,
  ])[] = [
    ['proposes a single VM, and names its size', [liveVm(101, 30)], {}, 'FreeCapacity', [101], / of 30Gi; /],
    [
      'proposes two VMs, and names only their sum',
      TWO,
      {},
      'FreeCapacity',
      [101, 102],
      /^the other nodes lack/,
    ],
    [
      'proposes nothing if one of two VMs cannot go down',
      TWO,
      { kept: [102] },
      'FreeCapacity',
      [],
      /would end that$/,
    ],
    [
      'advises the setting for an HA container',
      [container(101, 30, { ha })],
      {},
      'ShutDownHaGuests',
      [],
      /would end that$/,
    ],
    [
      'advises a shutdown for a disk that is too large',
      [localVm(101, 1, 90)],
      { spec: MOVES },
      'ShutDownGuests',
      [],
      /would end that$/,
    ],
  ];
  for (const [title, guests, traits, remedy, vmids, message] of CASES)
    it(title, () => {
      const { why, proposed } = assess(withRoom([9], guests), traits);
      expect([why.remedies, proposed]).to.deep.equal([[remedy], vmids]);
      expect(why.message).to.match(message);
    });

  describe("for a VM that is too large for pve2, and that its CPU's vendor keeps off pve3,", () => {
    const ties = [{ kind: 'CpuVendor', harm: 'Possible', detail: '', nodes: ['pve3'] }] as const;
    const whyWith = (room: number) => assess(withRoom([9, room], [liveVm(101, 30, {}, { ties })])).why;

    it('names that kind of tie if pve3 has room', () => {
      expect(whyWith(40).ignoreTies).to.deep.equal(['CpuVendor']);
    });

    it('names no tie if pve3 lacks room too', () => {
      expect(whyWith(9)).to.not.have.property('ignoreTies');
    });
  });

  it('suggests no shutdown of a stopped guest', () => {
    const cluster = withRoom([9], TWO);
    const { why } = shortageReason(
      assess(cluster),
      [liveVm(103, 1, { status: 'stopped' })],
      drainQuestion(cluster),
    );
    expect(why.message).not.to.include('shutting down');
  });
});

describe('shortageReason for a reboot whose target lacks only disk space', () => {
  it('asks for capacity if no guest may be shut down', () => {
    const cluster = withRoom([50], [localVm(100, 2, 40), localVm(101, 1, 30)]);
    expect(assess(cluster, { kept: [100, 101] }).why.remedies).to.deep.equal(['FreeCapacity']);
  });
});
