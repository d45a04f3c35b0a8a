import { expect } from 'chai';
import { measureKeptRoom } from '../../../../src/balancing/constraints/kept-room.ts';
import { type Cluster, type Guest, onlineNodes, withStats } from '../../../../src/balancing/model/cluster.ts';
import { describeKeptRoom, type RoomFacts } from '../../../../src/balancing/model/room-facts.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

const roomFacts: RoomFacts = { hostBytes: new Map(), dormantVmids: new Set() };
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
  measureKeptRoom(indexCluster(cluster, balanceSettings(policySpec({}))));

describe('the kept room', () => {
  it('counts a freshly booted VM that arrives at its configured size', () => {
    const booted = vm(101, 10, 0, { memoryMaxBytes: gib(20), uptimeSeconds: 7_200 });
    const growing = { ...ballast(200, 10), memoryMaxBytes: gib(79) };
    expect(movesOf(steadyNodes([ballast(100, 70), booted, growing], { roomFacts }))).to.deep.equal([]);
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
    expect(movesOf(steadyNodes(guests, { roomFacts }))).to.deep.equal(['101 pve2']);
    const incoming = [{ node: 'pve2', vmid: 301, bytes: gib(15) }];
    expect(movesOf(steadyNodes(guests, { roomFacts, incoming }))).to.deep.equal([]);
  });

  it('includes the least size of the ZFS cache', () => {
    const guests = [ballast(100, 70), vm(101, 10), { ...ballast(200, 10), memoryMaxBytes: gib(86) }];
    const plain = steadyNodes(guests, { roomFacts });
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
      const [toGrow] = budgetsOf(steadyNodes([guest], { roomFacts: { ...roomFacts, ...facts } }));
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
    it(`${isOpen ? 'lets a guest onto' : 'closes'} its node if ${situation}`, () => {
      const cluster = steadyNodes(guests, { roomFacts: { ...roomFacts, ...facts } });
      expect(movesOf(cluster)).to.deep.equal(isOpen ? ['101 pve2'] : []);
    });
  }

  for (const [situation, facts, clause] of [
    ['its peak matters', peakOf(201, 50), 'ct (201), which has used more memory within the week'],
    ['its peak is small', peakOf(201, 2), 'the host and for its guests at their configured memory'],
    ['it is new', isNew, 'ct (201), which is new and may grow to its limit'],
    ['its history is unreadable', isUnread, 'ct (201), whose history could not be read'],
  ] as const) {
    it(`is named as "${clause}" if ${situation}`, () => {
      const guests = [idle, container(202, 1), { ...ballast(203, 1), memoryMaxBytes: gib(9) }];
      const cluster = steadyNodes(guests, { roomFacts: { ...roomFacts, ...facts } });
      const blocks = onlineNodes(cluster).map((node) => budgetsOf(cluster)[0]?.block(node) ?? {});
      expect(blocks.map((block) => describeKeptRoom('pve2', block))).to.deep.equal([
        `pve2 keeps room for ${clause}`,
      ]);
    });
  }
});
