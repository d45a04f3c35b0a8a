import { expect } from 'chai';
import { describeShortage } from '../../../../src/balancing/load/load-messages.ts';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { describeImbalanceChange } from '../../../../src/balancing/model/forecast.ts';
import type { Plan } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import { cluster, gib, havingLeft, type NodeTraits, node } from '../../../support/balancing/cluster-model.ts';
import { using, vm } from '../../../support/balancing/percent-loads.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

function planFor(traits: readonly NodeTraits[], guests: readonly Guest[], spec: object = {}): Plan {
  const nodes = traits.map((each, at) => node(`pve${at + 1}`, each));
  return makePlan(cluster({ nodes, guests }), balanceSettings(policySpec(spec)));
}

const movesOf = ({ migrations }: Plan) => migrations.map(({ vmid, target }) => `${vmid} ${target}`);
const rolesOf = ({ nodes }: Plan) => nodes.map(({ role, weight }) => `${role} ${weight}`);
const gaining = (minimumGain: string) => ({ stabilization: { minimumGain } });

describe('Cslb, judging by real use', () => {
  const SIZES = [vm(101, 1, 4), vm(102, 1, 16)];
  const ONE_FULL = [using(10, 80), using(10, 30), using(10, 35)];
  const TWO = [using(10, 80), using(10, 15)];

  it("makes pve-cslb's move if that helps, although another would help more", () => {
    expect(movesOf(planFor(ONE_FULL, SIZES))).to.deep.equal(['101 pve2']);
  });

  it("states the imbalance by real use beside pve-cslb's, which it shows only with minimumGain: 0%", () => {
    const [byUse, byLoadAverage] = [{}, gaining('0%')].map((spec) => planFor(ONE_FULL, SIZES, spec));
    expect(byUse).to.not.have.property('imbalanceByUse');
    expect(byLoadAverage?.imbalanceByUse).to.be.above(0).and.equal(byUse?.imbalance.value);
  });

  it("passes over pve-cslb's move if that only lowers a load average, except with minimumGain: 0%", () => {
    const nodes = [using(49, 30), using(5, 45), using(5, 85)];
    const guests = [vm(101, 3, 10), vm(102, 3, 12), vm(301, 0, 8)];
    expect(movesOf(planFor(nodes, guests))).to.deep.equal(['301 pve1']);
    expect(movesOf(planFor(nodes, guests, gaining('0%')))).to.deep.equal(['101 pve2']);
  });

  for (const minimumGain of ['0%', '1%', '10%']) {
    it(`sends the guest that gains most between two nodes, and to a new node, with minimumGain: ${minimumGain}`, () => {
      const withNew = [using(10, 83), using(10, 81), using(10, 81), using(10, 82), using(0, 2)];
      expect(movesOf(planFor(TWO, SIZES, gaining(minimumGain)))).to.deep.equal(['102 pve2']);
      expect(movesOf(planFor(withNew, SIZES, gaining(minimumGain)))).to.deep.equal(['102 pve5']);
    });
  }

  it('accepts the differences that the policy guide names for a tolerance of 20%', () => {
    const verdicts = (others: number, ...thirds: number[]) =>
      thirds.map(
        (third) => planFor([using(10, third), using(10, others), using(10, others)], SIZES).result.kind,
      );
    expect(verdicts(30, 55, 56)).to.deep.equal(['Balanced', 'Imbalanced']);
    expect(verdicts(80, 86, 87)).to.deep.equal(['Balanced', 'Imbalanced']);
  });

  const BUSY_CORES = [using(42, 65), using(11, 52), using(11, 52)];
  for (const [spec, result] of [
    [{ tolerance: '10%' }, 'Imbalanced'],
    [{ tolerance: '20%' }, 'Imbalanced'],
    [{ tolerance: '30%' }, 'Balanced'],
    [{ tolerance: '60%' }, 'Balanced'],
    [{ exclusions: { types: ['qemu'] } }, 'Exhausted'],
  ] as const) {
    it(`shows the scores of the manual's formula, and is ${result}, with ${JSON.stringify(spec)}`, () => {
      const plan = planFor(BUSY_CORES, SIZES, spec);
      expect(plan.nodes.map(({ weight }) => weight)).to.deep.equal([240, 170, 170]);
      expect(plan.imbalance.value).to.be.closeTo(0.209, 0.001);
      expect(plan.result.kind).to.equal(result);
    });
  }

  it("explains pve-cslb's move by the shown scores, which are pve-cslb's only with minimumGain: 0%", () => {
    const reasonWith = (gain: string) => planFor(BUSY_CORES, SIZES, gaining(gain)).migrations[0]?.reason;
    expect(reasonWith('1%')).to.equal(
      'pve1 has a load score of 240, higher than pve2 (170); this is its lightest guest worth moving, and pve2 has room',
    );
    expect(reasonWith('0%')).to.include('pve1 has a load score of 421, 22 above the limit');
  });

  it("does not call the source of pve-cslb's move busier than the rest if its score is below the mean", () => {
    const plan = planFor([using(48, 50), using(5, 30), using(5, 80)], SIZES);
    expect(plan.migrations.map(({ purpose }) => purpose)).to.deep.equal(['pve1 is busier than pve2.']);
  });

  it("passes over pve-cslb's move to a node with a higher shown score", () => {
    const nodes = [using(48, 20), using(5, 55), using(5, 80)];
    expect(movesOf(planFor(nodes, [vm(101, 8, 1), vm(102, 8, 1), vm(301, 0, 8)]))).to.deep.equal([
      '301 pve1',
    ]);
  });

  it('balances just above the tolerance despite even load averages, except with minimumGain: 0%', () => {
    const nodes = [using(40, 62), using(40, 30), using(40, 30)];
    expect(movesOf(planFor(nodes, SIZES))).to.deep.equal(['102 pve2']);
    expect(planFor(nodes, SIZES, gaining('0%')).result.kind).to.equal('Balanced');
  });

  it('sees through high load averages that make a full node weigh as much as the others', () => {
    expect(movesOf(planFor([using(6, 95), using(48.4, 29), using(48.4, 29)], SIZES))).to.deep.equal([
      '102 pve2',
    ]);
    expect(movesOf(planFor([using(48, 82), using(48, 30), using(48, 30)], SIZES))).to.deep.equal([
      '102 pve2',
    ]);
  });

  it('takes no node for overloaded whose guests fit only thanks to KSM, and sends it a guest that lacks CPU', () => {
    const merged = (cpu: number) => using(cpu, 75, { ksmSharedBytes: gib(30) });
    expect(planFor([merged(11), merged(11), merged(11)], SIZES).result.kind).to.equal('Balanced');
    expect(movesOf(planFor([merged(111), merged(11), merged(11)], [vm(101, 10, 4)]))).to.deep.equal([
      '101 pve2',
    ]);
  });

  it('is balanced if all nodes are equally far above a low relieveAbove.memory, whatever their load averages', () => {
    const nodes = [using(53, 85), using(40, 85), using(38, 85)];
    expect(planFor(nodes, SIZES, { relieveAbove: { memory: '80%' } }).result.kind).to.equal('Balanced');
  });

  it('moves small guests that reach minimumGain together, but not a single one', () => {
    const small = Array.from({ length: 10 }, (_, at) => vm(100 + at, 0, 0.1));
    expect(movesOf(planFor(TWO, small))).to.deep.equal(['100 pve2']);
    expect(planFor(TWO, small.slice(0, 1)).result).to.include({ kind: 'Exhausted', gainsTooLittle: true });
  });

  it('announces no higher imbalance when it relieves one of two heavy nodes', () => {
    const plan = planFor([using(10, 89), using(10, 89), using(10, 40)], SIZES);
    expect(movesOf(plan)).to.deep.equal(['102 pve3']);
    expect(plan.predicted.value).to.be.above(plan.imbalance.value ?? 1);
    expect(describeImbalanceChange(plan)).to.match(/^[\d.]+% at present$/);
  });

  describe('beside a node that is out of CPU', () => {
    const NODES = [using(115, 50), using(58, 50), using(58, 50)];
    const GUESTS = [vm(101, 0.5, 4), vm(102, 20, 4), vm(103, 45, 4)];

    it('moves a busy guest that does not overload its target, whatever minimumGain is', () => {
      const plan = planFor(NODES, GUESTS, gaining('100%'));
      expect(movesOf(plan)).to.deep.equal(['102 pve2']);
      expect(rolesOf(plan)).to.deep.equal(['Overloaded 920', 'Target 215', 'Target 215']);
    });

    it('is not balanced within any tolerance, and names the node', () => {
      const plan = planFor(NODES, [], { tolerance: '100%' });
      expect(plan.result.kind).to.equal('Exhausted');
      expect(describeShortage(plan)).to.equal('pve1 is overloaded');
    });

    it('relieves a full node that weighs as much', () => {
      const nodes = [using(113, 8), using(11, 93), using(11, 93)];
      expect(movesOf(planFor(nodes, [vm(201, 1, 8)]))).to.deep.equal(['201 pve1']);
    });

    it('blames no lack of memory for a guest that would overload any target', () => {
      const plan = planFor([using(105, 40), using(12, 75), using(12, 75)], [vm(101, 98, 20)]);
      expect(plan.skipped.map(({ block }) => block)).to.deep.equal(['NoGain']);
    });

    it('moves small guests only if they use 5% of the CPUs together, or even out the memory', () => {
      const beside = (memory: number, cpuOfEach: number) =>
        planFor(
          [using(103, memory), using(18, 45), using(18, 45)],
          [
            vm(100, 45, 10, { lock: 'backup' }),
            vm(105, 45, 10, { lock: 'backup' }),
            ...[101, 102, 103, 104].map((vmid) => vm(vmid, cpuOfEach, 3)),
          ],
        );
      expect(movesOf(beside(50, 0.5))).to.deep.equal([]);
      expect(beside(50, 0.5).result.kind).to.equal('Exhausted');
      expect(movesOf(beside(50, 2))).to.deep.equal(['101 pve2']);
      expect(movesOf(beside(85, 0.5))).to.deep.equal(['101 pve2']);
    });

    it('moves guests with less than 5% of the CPUs only if that takes their node below 90%, or below relieveAbove', () => {
      const small = [101, 102, 103, 104].map((vmid) => vm(vmid, 0.9, 3));
      const movesAt = (cpu: number) =>
        movesOf(
          planFor(
            [using(cpu, 50), using(18, 45), using(18, 45)],
            [...[100, 105].map((vmid) => vm(vmid, (cpu - 5) / 2, 10, { lock: 'backup' })), ...small],
          ),
        );
      expect([99, 94.5, 93].map(movesAt)).to.deep.equal([[], [], ['101 pve2']]);
      expect(movesAt(97)).to.have.lengthOf(3);
    });

    it('acts once the load average of the last minute confirms the shortage', () => {
      const atLoad = (one: number) =>
        planFor([using(100, 50, { loadAverage: [one, 12, 10] }), using(40, 50), using(40, 50)], GUESTS);
      expect(atLoad(16).result.kind).to.equal('Balanced');
      expect(atLoad(32).migrations).to.have.lengthOf(1);
    });
  });

  const ONLY_LOAD_AVERAGES = {
    'nearly reaches its cores': [using(49, 50), 198],
    'exceeds its cores': [using(53, 50), 205],
    'comes from waiting for a disk': [using(40, 50, { load: 90 }), 187],
  } as const;
  for (const [situation, [first, weight]] of Object.entries(ONLY_LOAD_AVERAGES)) {
    it(`is balanced, and shows the weights of real use, if a node's load average ${situation}`, () => {
      const plan = planFor([first, using(40, 50), using(38, 50)], SIZES);
      expect(plan).to.deep.include({ result: { kind: 'Balanced' }, migrations: [] });
      expect(rolesOf(plan)).to.deep.equal([`Neutral ${weight}`, 'Neutral 187', 'Neutral 185']);
      expect(plan.imbalance.value).to.be.below(0.2);
    });
  }

  describe('with guests that have left the other nodes within a day', () => {
    const guests = [101, 102].map((vmid) => vm(vmid, 10, 8, havingLeft('pve2', 'pve3')));
    const beside = (first: NodeTraits, spec?: object) =>
      planFor([first, using(10, 30), using(10, 35)], guests, spec);

    for (const minimumGain of ['0%', '1%']) {
      it(`sends none back and says why, with minimumGain: ${minimumGain}`, () => {
        const plan = beside(using(20, 80), gaining(minimumGain));
        expect(movesOf(plan)).to.deep.equal([]);
        expect(plan.skipped.map(({ block }) => block)).to.deep.equal(['LeftLately', 'LeftLately']);
      });
    }

    it('sends one back if its node is short of CPU or memory', () => {
      expect(movesOf(beside(using(92, 40)))).to.deep.equal(['101 pve2']);
      expect(movesOf(beside(using(20, 91)))).to.deep.equal(['101 pve2']);
    });
  });
});
