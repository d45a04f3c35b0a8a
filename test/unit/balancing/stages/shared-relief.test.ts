import { expect } from 'chai';
import { whyNoLongerPossible } from '../../../../src/balancing/constraints/recheck.ts';
import { withStats } from '../../../../src/balancing/model/cluster.ts';
import { isUrgentPlan } from '../../../../src/balancing/model/urgency.ts';
import { preflightSettings } from '../../../../src/balancing/review/preflight-settings.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

/** pve1 is out of CPU, and only an exchange relieves it. Halfway through, it uses `halfwayGib` of its memory. */
const guestsFor = (halfwayGib = 91) => [
  ballast(100, halfwayGib - 18, 24),
  vm(101, 10, 8),
  ballast(200, 78),
  vm(201, 8),
];
const STRAINED = steadyNodes(guestsFor());
const EXCHANGE = ['201 pve1', '101 pve2'];

describe('the relief that Cslb shares with Optimize', () => {
  it('exchanges guests, and reports the weights and the imbalance of Cslb before and after', () => {
    const { moves, plan } = planWith(STRAINED);
    const before = planWith(STRAINED, { exclusions: { vmids: [101] } }).plan;
    const exchanged = [ballast(100, 81, 24), ballast(200, 88, 8)];
    const after = planWith(steadyNodes(exchanged)).plan;

    expect(moves).to.deep.equal(EXCHANGE);
    expect(plan).to.deep.include({
      strategy: 'Cslb',
      imbalance: before.imbalance,
      predicted: after.imbalance,
    });
    expect(plan.nodes.map(({ weight }) => weight)).to.deep.equal(before.nodes.map(({ weight }) => weight));
    expect(plan.nodes.map(({ planned }) => planned?.weight)).to.deep.equal(
      after.nodes.map(({ weight }) => weight),
    );
    expect(plan.nodes[0]?.planned?.memoryUsedShare).to.be.closeTo(0.81, 1e-6);
    expect(plan.skipped.map(({ vmid }) => vmid)).to.deep.equal([100, 200]);
    expect(isUrgentPlan(plan), 'skips the stabilization window').to.equal(false);
  });

  for (const weights of [
    { cpu: 40, memory: 60 },
    { cpu: 1, memory: 0 },
  ]) {
    it(`takes no target above relieveAbove.memory if memory weighs ${weights.memory}, in the plan and in the preflight check`, () => {
      const planned = planWith(STRAINED, { weights });
      const first = planned.plan.migrations[0] ?? expect.fail('no plan');
      const fuller = steadyNodes(guestsFor(93));

      expect(planWith(fuller, { weights }).moves).to.deep.equal([]);
      expect(planWith(STRAINED, { weights, relieveAbove: { memory: '90%' } }).moves).to.deep.equal([]);
      expect(whyNoLongerPossible(first, STRAINED, preflightSettings(planned))).to.equal(undefined);
      expect(whyNoLongerPossible(first, fuller, preflightSettings(planned))).to.equal(
        'it would take pve1 above 92.0% of its memory, the limit for a target',
      );
    });
  }

  const WITHOUT_RELIEF = {
    'minimumGain: 0%': { stabilization: { minimumGain: '0%' } },
    'tolerance: 100%': { tolerance: '100%' },
    'no weight on CPU': { weights: { cpu: 0, memory: 1 } },
  };
  for (const [situation, spec] of Object.entries(WITHOUT_RELIEF)) {
    it(`is not searched for with ${situation}`, () => {
      const { plan, moves } = planWith(STRAINED, spec);
      expect(plan).not.to.have.property('relief');
      expect(moves).not.to.include('101 pve2');
    });
  }

  it('is not searched for without a CPU history, if the load averages show a burst', () => {
    expect(planWith(withStats(STRAINED, () => ({ loadAverage: [8, 4, 4] }))).plan).not.to.have.property(
      'relief',
    );
  });

  it('moves no guest in its cooldown, and none to a node that accepts no guests', () => {
    const cooling = guestsFor().with(3, vm(201, 8, 0, { cooldownUntil: '2026-01-05T12:00:00Z' }));
    const nodes = STRAINED.nodes.map((node) =>
      node.name === 'pve2' ? { ...node, noGuestsReason: 'accepts no guests' } : node,
    );
    expect(planWith(steadyNodes(cooling)).moves).to.deep.equal([]);
    expect(planWith({ ...STRAINED, nodes }).moves).to.deep.equal([]);
  });

  it('begins no exchange with maxMigrations: 1', () => {
    expect(planWith(STRAINED, { maxMigrations: 1 }).moves).to.deep.equal([]);
  });

  it('is exempt from the daily limit for an overloaded node', () => {
    const { moves, plan } = planWith(STRAINED, {}, { remainingDailyMigrations: 0 });
    expect([moves, plan.countsTowardsDailyLimit]).to.deep.equal([EXCHANGE, false]);
  });

  it('repairs no rule and drains no node', () => {
    const small = [202, 203, 204, 205, 102, 301].map((vmid) => vm(vmid, 0.1));
    const rules = [
      { name: 'apart', type: 'AntiAffinity', guests: { vmids: [202, 203] } },
      { name: 'pin', type: 'Pin', guests: { vmids: [204] }, nodes: ['pve1'] },
      { name: 'together', type: 'Affinity', guests: { vmids: [102, 205] } },
    ];
    const { moves, plan } = planWith(steadyNodes([...guestsFor(), ...small]), {
      placement: { rules, drainNodes: ['pve3'] },
    });
    expect(moves).to.deep.equal(EXCHANGE);
    expect(plan.violations).to.have.lengthOf(4);
  });
});
