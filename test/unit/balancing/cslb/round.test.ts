import { expect } from 'chai';
import { planCslb } from '../../../../src/balancing/cslb/cslb.ts';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import {
  absentNode,
  cluster,
  gib,
  havingLeft,
  type NodeTraits,
  node,
} from '../../../support/balancing/cluster-model.ts';
import { using, vm } from '../../../support/balancing/percent-loads.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

const LIKE_PVE_CSLB = { stabilization: { minimumGain: '0%' } };
const HIGH_GAIN = { stabilization: { minimumGain: '10%' } };
const ONLY_MEMORY = { weights: { cpu: 0, memory: 1 } };
const ONLY_CPU = { weights: { cpu: 1, memory: 0 } };
const TOLERANT = { tolerance: '100%' };
const FULL_AT_70 = { relieveAbove: { memory: '70%' } };
const IGNORED = { tags: ['pve-cslb-ignore'] };

const nodesOf = (traits: readonly NodeTraits[]) => traits.map((each, at) => node(`pve${at + 1}`, each));
const settingsOf = (...specs: readonly object[]) => balanceSettings(policySpec(Object.assign({}, ...specs)));

/** Returns the moves of one round, such as `100 pve2, 300 pve4`. No stage of the planner adds a relief. */
function movesOf(traits: readonly NodeTraits[], guests: readonly Guest[], ...specs: readonly object[]) {
  const commitments = { hostBytes: new Map(), dormantVmids: new Set<number>() };
  const { migrations } = planCslb(
    cluster({ nodes: nodesOf(traits), guests, commitments }),
    settingsOf(...specs),
  );
  return migrations.map(({ vmid, target }) => `${vmid} ${target}`).join(', ');
}

describe('a round of Cslb', () => {
  it('moves nothing while the load of most nodes is unknown', () => {
    const unread = ['pve3', 'pve4', 'pve5'].map((name) => absentNode(name, 'Unknown'));
    const nodes = [...nodesOf([using(10, 80), using(10, 10)]), ...unread];
    expect(planCslb(cluster({ nodes, guests: [vm(100, 0, 10)] }), settingsOf()).migrations).to.deep.equal([]);
  });

  it('moves the lower VMID of two equal guests, in either order of the list', () => {
    const guests = [vm(100, 0, 10), vm(101, 0, 10)];
    for (const each of [guests, guests.toReversed()])
      expect(movesOf([using(60, 80), using(10, 10)], each)).to.equal('100 pve2');
  });

  it('takes a guest from an overloaded node whose score is below the mean', () => {
    expect(movesOf([using(92, 99), using(10, 10), using(100, 60)], [vm(300, 8, 5)])).to.equal('300 pve2');
  });

  it('sends no guest for balance to an overloaded node whose score is below the mean', () => {
    expect(movesOf([using(100, 99), using(100, 30)], [vm(100, 0, 1), vm(200, 20, 10)])).to.equal('');
  });

  it('does not repeat the work of a running migration', () => {
    const given = cluster({
      nodes: nodesOf([using(60, 70), using(60, 30)]),
      guests: [vm(100, 0, 20), vm(101, 0, 10)],
    });
    const incoming = [{ node: 'pve2', vmid: 100, bytes: gib(20) }];
    expect(planCslb(given, settingsOf()).result.kind).to.equal('Imbalanced');
    expect(planCslb({ ...given, incoming }, settingsOf()).result.kind).to.equal('Balanced');
  });

  it('counts no node as full with relieveAbove.memory: 100%', () => {
    const given = cluster({ nodes: nodesOf([using(10, 101), using(10, 10)]) });
    expect(planCslb(given, settingsOf()).fullNodes).to.have.length(1);
    expect(planCslb(given, settingsOf({ relieveAbove: { memory: '100%' } })).fullNodes).to.deep.equal([]);
  });

  it('ignores a burst of CPU that only the load average of one minute shows', () => {
    const burst = using(80, 30, { loadAverage: [26, 0, 0] });
    expect(movesOf([burst, using(25, 30)], [vm(100, 20, 1)])).to.equal('');
  });

  it('takes no nearly idle guest from a saturated node, unless CPU has no weight', () => {
    expect(movesOf([using(100, 50), using(40, 50)], [vm(100, 3, 0.5), vm(101, 3, 0.5)])).to.equal('');
    const nodes = [using(100, 30), using(100, 50), using(40, 30)];
    expect(movesOf(nodes, [vm(200, 0, 1)], ONLY_MEMORY)).to.equal('200 pve3');
  });

  describe('within the tolerance', () => {
    it('evens out no load just because a node is full', () => {
      expect(movesOf([using(30, 93), using(10, 10)], [vm(100, 2, 5)], ONLY_CPU)).to.equal('');
      expect(movesOf([using(92, 85), using(40, 93), using(80, 75)], [vm(200, 2, 1)], TOLERANT)).to.equal('');
    });

    it('relieves a node during an overload only if another node has room in the lacking resource', () => {
      expect(movesOf([using(60, 93), using(80, 50)], [vm(100, 2, 3)], TOLERANT)).to.equal('100 pve2');
      expect(movesOf([using(100, 99), using(40, 93)], [vm(100, 8, 1)], TOLERANT)).to.equal('100 pve2');
      expect(movesOf([using(60, 99), using(60, 91)], [vm(100, 0, 2)], TOLERANT)).to.equal('');
    });
  });

  describe('with minimumGain', () => {
    it('accepts a move that lowers only the imbalance by that much', () => {
      expect(movesOf([using(60, 50), using(30, 10)], [vm(100, 0, 1)])).to.equal('100 pve2');
    });

    it('moves a small guest that gains enough alone, although the next guest would undo that gain', () => {
      expect(movesOf([using(60, 88), using(60, 80)], [vm(100, 0, 1.9), vm(101, 0, 6.3)])).to.equal(
        '100 pve2',
      );
    });

    it('counts a small guest once, however many targets it has', () => {
      expect(movesOf([using(60, 50), using(30, 30)], [vm(100, 0, 0.5)])).to.equal('');
      expect(movesOf([using(60, 50), using(30, 10), using(30, 10)], [vm(100, 0, 1)])).to.equal('');
    });

    it('does not count a small guest together with a guest that cannot follow it', () => {
      const guests = [vm(100, 0, 20, { replicationTargets: [] }), vm(101, 0, 1)];
      expect(movesOf([using(92, 75), using(10, 30)], guests)).to.equal('');
    });

    it('asks for only 1% from a node without free memory or cores, if that resource has a weight', () => {
      expect(movesOf([using(10, 100), using(10, 50)], [vm(100, 0, 0.5)], HIGH_GAIN)).to.equal('100 pve2');
      expect(movesOf([using(80, 60), using(45, 30)], [vm(100, 2, 1)], HIGH_GAIN)).to.equal('100 pve2');
      expect(movesOf([using(60, 50), using(10, 10)], [vm(100, 0, 1)], HIGH_GAIN, ONLY_MEMORY)).to.equal('');
    });
  });

  describe('with minimumGain: 0%', () => {
    it("overrules pve-cslb's even weights if real use is very uneven, or uneven with a full node", () => {
      expect(movesOf([using(10, 85), using(40, 60)], [vm(100, 0, 1)], LIKE_PVE_CSLB)).to.equal('100 pve2');
      const nodes = [using(10, 75), using(30, 50)];
      expect(movesOf(nodes, [vm(100, 2, 20)], LIKE_PVE_CSLB)).to.equal('');
      expect(movesOf(nodes, [vm(100, 2, 20)], LIKE_PVE_CSLB, FULL_AT_70)).to.equal('100 pve2');
    });

    it('adds no move of its own while real use is even', () => {
      expect(movesOf([using(40, 30), using(10, 30)], [vm(100, 20, 5)], LIKE_PVE_CSLB)).to.equal('');
      expect(movesOf([using(10, 99), using(10, 93)], [vm(100, 0, 3)], LIKE_PVE_CSLB, TOLERANT)).to.equal('');
    });

    it('balances and relieves by real use if a load average exceeds the cores', () => {
      expect(movesOf([using(80, 85), using(10, 75)], [vm(100, 2, 1)], LIKE_PVE_CSLB)).to.equal('100 pve2');
      expect(movesOf([using(60, 93), using(80, 50)], [vm(100, 0, 5)], LIKE_PVE_CSLB, TOLERANT)).to.equal(
        '100 pve2',
      );
    });

    it('moves no guest that leaves the imbalance as it is', () => {
      const nodes = [using(30, 50), using(10, 60), using(10, 30)];
      expect(movesOf(nodes, [vm(100, 0, 5), vm(101, 0, 5)], LIKE_PVE_CSLB, ONLY_CPU)).to.equal('');
    });
  });

  describe("in pve-cslb's step", () => {
    it('does not pick the lightest guest of a saturated node if that frees no CPU', () => {
      const nodes = [using(100, 75, { load: 1 }), using(10, 10), using(10, 30)];
      expect(movesOf(nodes, [vm(100, 0, 1), vm(101, 8, 1)])).to.equal('101 pve2');
    });

    it('skips a target whose load average leaves no core free', () => {
      const nodes = [using(10, 85), using(40, 75), using(80, 30)];
      expect(movesOf(nodes, [vm(100, 0, 3), vm(101, 8, 1)], ONLY_MEMORY)).to.equal('101 pve2');
    });

    it('lets a target become the heaviest node of a cluster that is then balanced', () => {
      const nodes = [using(30, 30), using(92, 60, { load: 12 }), using(10, 50)];
      expect(movesOf(nodes, [vm(200, 20, 5), vm(201, 0, 10)])).to.equal('200 pve3');
    });

    it("lets a target become the heaviest node if it stays below half of the source's weight", () => {
      const nodes = [using(10, 93), using(40, 50), using(10, 75)];
      expect(movesOf(nodes, [vm(100, 2, 20), vm(101, 0.5, 20)])).to.equal('100 pve2');
    });

    it('counts a guest that only lacks room as one of the two movable guests', () => {
      const nodes = [using(30, 60), using(10, 50), using(10, 50)];
      const tooLarge = vm(101, 0, 55);
      const tooWide = vm(101, 0, 10);
      const light = vm(100, 0, 1, { cpuCount: 2 });
      const overcommit = { placement: { overcommit: { cpu: '50%' } } };
      expect(movesOf(nodes, [light], LIKE_PVE_CSLB)).to.equal('');
      expect(movesOf(nodes, [light, tooLarge], LIKE_PVE_CSLB)).to.equal('100 pve2');
      expect(movesOf(nodes, [light, tooWide], LIKE_PVE_CSLB, overcommit)).to.equal('100 pve2');
    });
  });

  describe('with a guest that has recently left pve2', () => {
    const guests = [vm(100, 0, 1, havingLeft('pve2'))];
    const nodes = [using(10, 85), using(10, 10)];

    it('sends the guest back if its own node is full, but not if another node is', () => {
      expect(movesOf(nodes, guests, FULL_AT_70)).to.equal('100 pve2');
      const others = [using(10, 93), ...Array(4).fill(using(10, 10, { uptimeSeconds: 1 }))];
      expect(movesOf([...nodes, ...others], guests)).to.equal('');
    });

    it('sends the guest back in a trial that allows returns', () => {
      const trial = { ...settingsOf(), waiver: { allowsReturns: true } };
      expect(planCslb(cluster({ nodes: nodesOf(nodes), guests }), trial).migrations).to.have.length(1);
    });
  });

  describe('with a target whose guests may grow into its free memory', () => {
    const nodes = [using(100, 80), using(10, 10)];
    const growing = vm(200, 0, 10, { ...IGNORED, memoryMaxBytes: gib(89) });
    const withVm = (cpu: number) => [vm(100, cpu, 10, { memoryMaxBytes: gib(10) }), growing];

    it("uses the host's room only for a guest that relieves the source's CPUs", () => {
      expect(movesOf(nodes, withVm(20))).to.equal('100 pve2');
      expect(movesOf(nodes, withVm(20), ONLY_MEMORY)).to.equal('');
      expect(movesOf(nodes, withVm(2))).to.equal('');
    });
  });

  describe('with two full nodes', () => {
    it('takes no guest from a full node that receives one', () => {
      const nodes = [using(10, 99), using(30, 93), using(100, 10)];
      expect(movesOf(nodes, [vm(100, 0, 3), vm(200, 2, 20)])).to.equal('100 pve2');
    });

    it('does not send guests that must stay apart to one domain', () => {
      const nodes = [using(0, 95), using(45, 94), using(0, 10), using(0, 10)];
      const rules = [
        { name: 'apart', type: 'AntiAffinity', across: 'Domains', guests: { vmids: [100, 200] } },
      ];
      const domains = [['pve1'], ['pve2'], ['pve3', 'pve4']].map((names, at) => ({
        name: `room-${at}`,
        nodes: names,
      }));
      const guests = [vm(100, 0, 10, { replicationTargets: ['pve4'] }), vm(200, 20, 10)];
      expect(movesOf(nodes, guests, ONLY_CPU, { placement: { rules, domains } })).to.equal('100 pve4');
    });
  });
});
