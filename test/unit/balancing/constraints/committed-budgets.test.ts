import { expect } from 'chai';
import { measureCommittedMemory } from '../../../../src/balancing/constraints/committed-memory.ts';
import { type Cluster, type Guest, onlineNodes, withStats } from '../../../../src/balancing/model/cluster.ts';
import { type Commitments, describeCommittedMemory } from '../../../../src/balancing/model/commitments.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import { absentNode, gib } from '../../../support/balancing/cluster-model.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

const commitments: Commitments = { hostBytes: new Map(), dormantVmids: new Set() };
const stopped = (vmid: number, sizeGib: number) =>
  vm(vmid, 0, 0, { status: 'stopped', memoryMaxBytes: gib(sizeGib) });
const container = (vmid: number, limitGib: number, traits: Partial<Guest> = {}): Guest => ({
  ...ballast(vmid, 1),
  type: 'lxc',
  name: 'ct',
  memoryMaxBytes: gib(limitGib),
  uptimeSeconds: 3_600,
  ...traits,
});
const peakOf = (vmid: number, peakGib: number) => ({ containerBytes: new Map([[vmid, gib(peakGib)]]) });
const movesOf = (cluster: Cluster) => planWith(cluster).moves;
const budgetsOf = (cluster: Cluster) =>
  measureCommittedMemory(indexCluster(cluster, balanceSettings(policySpec({}))));

describe('the committed memory', () => {
  it('counts a freshly booted VM that arrives at its configured size', () => {
    const booted = vm(101, 10, 0, { memoryMaxBytes: gib(20), uptimeSeconds: 7_200 });
    const growing = { ...ballast(200, 10), memoryMaxBytes: gib(79) };
    expect(movesOf(steadyNodes([ballast(100, 70), booted, growing], { commitments }))).to.deep.equal([]);
  });

  it('counts a guest that is still migrating to the target', () => {
    const guests = [
      ballast(100, 70),
      vm(101, 10),
      ballast(200, 10),
      stopped(201, 70),
      ballast(300, 70),
      ballast(301, 15),
    ];
    expect(movesOf(steadyNodes(guests, { commitments }))).to.deep.equal(['101 pve2']);
    const incoming = [{ node: 'pve2', vmid: 301, bytes: gib(15) }];
    expect(movesOf(steadyNodes(guests, { commitments, incoming }))).to.deep.equal([]);
  });

  it('includes the least size of the ZFS cache', () => {
    const guests = [ballast(100, 70), vm(101, 10), { ...ballast(200, 10), memoryMaxBytes: gib(86) }];
    const plain = steadyNodes(guests, { commitments });
    expect(movesOf(withStats(plain, () => ({ zfsCacheBytes: 0 })))).to.deep.equal(['101 pve2']);
    const withCache = withStats(plain, ({ stats }) => ({
      zfsCacheBytes: gib(8),
      memoryUsedBytes: stats.memoryUsedBytes + gib(8),
    }));
    expect(movesOf(withCache)).to.deep.equal([]);
  });

  for (const [subject, guest, facts, isFreed] of [
    [
      'a small VM that has just booted',
      vm(101, 1, 0, { memoryMaxBytes: gib(9), uptimeSeconds: 60 }),
      peakOf(101, 1),
      false,
    ],
    ['a full VM that has just booted', vm(101, 9, 0, { uptimeSeconds: 60 }), {}, true],
    [
      'a small VM that has run for days',
      vm(101, 1, 0, { memoryMaxBytes: gib(9), uptimeSeconds: 900_000 }),
      {},
      true,
    ],
    ['a stopped VM', { ...stopped(101, 9), uptimeSeconds: 0 }, {}, true],
    ['a new container', container(101, 9), { newVmids: new Set([101]) }, false],
    ['a restarted container with a history', container(101, 9), peakOf(101, 5), true],
  ] as const) {
    it(`${isFreed ? 'is' : 'is not'} freed for a trade by ${subject}`, () => {
      const [toGrow] = budgetsOf(steadyNodes([guest], { commitments: { ...commitments, ...facts } }));
      expect(toGrow?.freed(guest)).to.equal(isFreed ? toGrow?.taken(guest) : 0);
    });
  }
});

describe('the room for a container', () => {
  const UNEVEN = [ballast(100, 65), vm(101, 10)];
  const OVERCOMMITTED = [...UNEVEN, { ...ballast(102, 1), memoryMaxBytes: gib(150) }];
  const OUT_OF_CPU = [ballast(100, 30, 12), ballast(102, 30, 12), vm(101, 10, 8)];
  const [isNew, isUnread] = [{ newVmids: new Set([201]) }, { unreadVmids: new Set([201]) }];
  const [idle, off] = [container(201, 95), container(201, 95, { status: 'stopped' })];
  for (const [situation, isOpen, guests, facts] of [
    ['it has used most of the node', false, [...UNEVEN, idle], peakOf(201, 92)],
    ['it has used little and has just restarted', true, [...UNEVEN, idle], peakOf(201, 2)],
    ['it is stopped and has used most of the node', false, [...UNEVEN, off], peakOf(201, 92)],
    ['it is stopped and has used little', true, [...UNEVEN, off], peakOf(201, 2)],
    ['it is stopped and its use is unknown', false, [...UNEVEN, off], {}],
    ['its limit has been lowered since its peak', true, [...UNEVEN, container(201, 9)], peakOf(201, 92)],
    ['it is new', false, [...UNEVEN, idle], isNew],
    ['its history is unreadable', false, [...UNEVEN, { ...idle, uptimeSeconds: 900_000 }], isUnread],
    [
      'it has used most of a node of an overcommitted cluster',
      false,
      [...OVERCOMMITTED, idle],
      peakOf(201, 92),
    ],
    ['it has just restarted in an overcommitted cluster', true, [...OVERCOMMITTED, idle], peakOf(201, 2)],
    [
      'it has used most of the node, and another node is out of CPU',
      false,
      [...OUT_OF_CPU, idle],
      peakOf(201, 92),
    ],
    ['it is new, and another node is out of CPU', true, [...OUT_OF_CPU, idle], isNew],
    ['another node is out of memory', true, [ballast(100, 85), vm(101, 10), idle], peakOf(201, 92)],
  ] as const) {
    it(`${isOpen ? 'lets a guest onto' : 'keeps guests off'} its node if ${situation}`, () => {
      const cluster = steadyNodes(guests, { commitments: { ...commitments, ...facts } });
      expect(movesOf(cluster)).to.deep.equal(isOpen ? ['101 pve2'] : []);
    });
  }

  for (const [situation, facts, clause] of [
    ['its peak matters', peakOf(201, 50), 'ct (201), which has used more memory within the week'],
    ['its peak is small', peakOf(201, 2), 'the host and to its guests at their configured memory'],
    ['it is new', isNew, 'ct (201), which is new and may grow to its limit'],
    ['its history is unreadable', isUnread, 'ct (201), whose history could not be read'],
  ] as const) {
    it(`is named as "${clause}" if ${situation}`, () => {
      const guests = [idle, container(202, 1), { ...ballast(203, 1), memoryMaxBytes: gib(9) }];
      const cluster = steadyNodes(guests, { commitments: { ...commitments, ...facts } });
      const blocks = onlineNodes(cluster).map((node) => budgetsOf(cluster)[0]?.block(node) ?? {});
      expect(blocks.map((block) => describeCommittedMemory('pve2', block))).to.deep.equal([
        `pve2 has committed its free memory to ${clause}`,
      ]);
    });
  }
});

describe('the budgets of the committed memory', () => {
  const settings = balanceSettings(policySpec({}));
  const withFacts = (guests: readonly Guest[], facts: Partial<Commitments> = {}) =>
    steadyNodes(guests, { commitments: { ...commitments, ...facts } });
  /** Returns the GiB that each budget has left on the first node. */
  const leftIn = (cluster: Cluster, changes = {}) =>
    measureCommittedMemory(indexCluster(cluster, { ...settings, ...changes })).flatMap(({ left }) =>
      onlineNodes(cluster)
        .slice(0, 1)
        .map((node) => Math.round(left(node))),
    );

  it('do not exist without facts, or in a maintenance', () => {
    expect([
      leftIn(steadyNodes([vm(100, 10)])),
      leftIn(withFacts([vm(100, 10)]), { goals: ['Drain'] }),
    ]).to.deep.equal([[], []]);
  });

  it('leave out a dormant guest, also if a drain brings it', () => {
    const retired = stopped(101, 50);
    const cluster = withFacts([vm(100, 10), retired], { dormantVmids: new Set([101]) });
    expect(leftIn(cluster)).to.deep.equal([89, Infinity, Infinity]);
    expect(budgetsOf(cluster).map(({ taken }) => taken(retired))).to.deep.equal([0, 0, 0]);
  });

  it("count a running VM's size beside a stopped guest, and its use beside real use", () => {
    const thin = vm(100, 10, 0, { memoryMaxBytes: gib(40), uptimeSeconds: 900_000 });
    expect(leftIn(withFacts([thin, stopped(101, 20)], peakOf(100, 30)))).to.deep.equal([38, 40, 69]);
  });

  it('count an unread container with its use until it is read, and a new one with its limit', () => {
    const settled = container(101, 50, { uptimeSeconds: 900_000 });
    expect(leftIn(withFacts([container(101, 50)], { deferredVmids: new Set([101]) }))[0]).to.equal(98);
    expect(leftIn(withFacts([settled], { newVmids: new Set([101]) }))[0]).to.equal(49);
  });

  it('count neither the memory nor the guests of an excluded node when they judge overcommitment', () => {
    const exclusions = { ...settings.exclusions, nodes: ['pve2'] };
    const sized = (vmid: number, sizeGib: number) => vm(vmid, 1, 0, { memoryMaxBytes: gib(sizeGib) });
    expect(leftIn(withFacts([sized(100, 150), sized(200, 1)]), { exclusions })).to.have.length(1);
    expect(leftIn(withFacts([sized(100, 50), sized(200, 500)]), { exclusions })).to.have.length(3);
  });

  it('blame no unreadable node if the other nodes hold all guests', () => {
    const { nodes, ...cluster } = withFacts([vm(100, 10)]);
    const budgets = budgetsOf({ ...cluster, nodes: [...nodes, absentNode('pve9', 'Unknown')] });
    expect(budgets.flatMap(({ unreadNode }) => unreadNode ?? [])).to.deep.equal([]);
  });

  it("count a VM's hugepages once, although Proxmox reports them as the host's", () => {
    const database = vm(100, 40, 0, { memoryHostBytes: gib(1) });
    expect(leftIn(withFacts([database], { hostBytes: new Map([['pve1', gib(45)]]) }))[0]).to.be.within(
      54,
      55,
    );
  });

  it('ignore a stated ZFS cache on a node that reports its own', () => {
    const cluster = withFacts([vm(100, 10)], { hostBytes: new Map([['pve1', gib(20)]]) });
    const reported = withStats(cluster, () => ({ zfsCacheBytes: 0 }));
    expect(leftIn(reported, { zfsCacheBytes: gib(15) })).to.deep.equal(leftIn(reported));
  });

  it('name the largest stopped guest first, whatever its last use was', () => {
    const cluster = withFacts([stopped(100, 5), stopped(101, 9)], peakOf(101, 1));
    const [holders] = onlineNodes(cluster).map((node) => budgetsOf(cluster)[0]?.block(node));
    expect(holders?.stoppedGuests?.[0]).to.include('(101)');
  });
});
