// @extended: It is slow.
import { expect } from 'chai';
import { createAdditiveCluster } from '../../../../bench/planner/oracle/additive-cluster.ts';
import { evaluateNodeLoss } from '../../../../src/balancing/capacity/node-loss.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { BalanceSettings, Plan } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { cluster, gib, guest, haService, node } from '../../../support/balancing/cluster-model.ts';
import { fullyRead } from '../../../support/balancing/cluster-services.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';
import { whyExhausted } from '../../../support/balancing/plan-result.ts';

function sized(vmid: number, onNode: string, gibs: number, traits: Partial<Guest> = {}): Guest {
  const bytes = gib(gibs);
  return guest(vmid, onNode, { memoryBytes: bytes, memoryMaxBytes: bytes, cpuUsedShare: 0, ...traits });
}

/**
 * HA would start the guest of 60 GiB on c. Balance wants 40 GiB of other guests there, and leaves no room for
 * it.
 */
const TIGHT: Cluster = fullyRead(
  cluster({
    nodes: [
      node('a', { memoryUsedGib: 60 }),
      node('b', { memoryUsedGib: 82 }),
      node('c', { memoryUsedGib: 1 }),
    ],
    guests: [
      sized(100, 'a', 60, { ha: haService() }),
      ...[101, 102].map((vmid) => sized(vmid, 'b', 1, { ha: haService() })),
      sized(103, 'c', 1, { ha: haService() }),
      ...[110, 111, 112, 113, 114, 115, 116, 117].map((vmid) => sized(vmid, 'b', 10)),
    ],
  }),
);

function survives(plan: Plan, settings: BalanceSettings): string | undefined {
  const after = createAdditiveCluster(TIGHT);
  for (const { vmid, target } of plan.migrations) after.move(vmid, target);
  return evaluateNodeLoss(after.cluster(), settings).nodeLoss.survives;
}

describe('a plan for a cluster that survives the loss of a node', () => {
  const weights = { cpu: 0, memory: 1 };
  const failures = optimize({ tolerance: 0.05, weights, placement: { failures: 1 } });

  for (const strategy of ['Optimize', 'Cslb'] as const) {
    it(`evens out the load only as far as that remains so, with ${strategy}`, () => {
      const settings = { ...failures, strategy };
      const plan = makePlan(TIGHT, settings);
      const careless = makePlan(TIGHT, { ...settings, placement: optimize().placement });

      expect(survives(careless, settings)).to.equal('No');
      expect([plan.nodeLoss?.survives, survives(plan, settings)]).to.deep.equal(['Yes', 'Yes']);
      expect(plan.migrations.length).to.be.below(careless.migrations.length);
      if (strategy === 'Optimize') expect(plan.migrations).not.to.have.length(0);
    });
  }

  it('uses up that capacity with Cslb only to relieve a node above relieveAbove.memory', () => {
    const settings = { ...failures, strategy: 'Cslb' as const };
    const planWith = (memory: number) => makePlan(TIGHT, { ...settings, relieveAbove: { cpu: 1, memory } });
    const relief = planWith(0.8);

    expect(relief.migrations.map(({ source, target }) => `${source} ${target}`)).to.deep.equal(['b c']);
    expect([relief.nodeLoss?.survives, survives(relief, settings)]).to.deep.equal(['Yes', 'No']);
    expect(planWith(0.85).migrations).to.deep.equal([]);
  });

  it('uses up that capacity in no later round of a waiting plan of Cslb', () => {
    const settings = {
      ...failures,
      strategy: 'Cslb' as const,
      repeatsRounds: true,
      relieveAbove: { cpu: 1, memory: 0.815 },
    };
    const careless = makePlan(TIGHT, { ...settings, placement: optimize().placement });

    expect(careless.migrations.length).to.be.above(1);
    expect(makePlan(TIGHT, settings).migrations).to.have.lengthOf(1);
  });

  it('keeps the capacity while the verdict is not yes for another reason', () => {
    const booting = sized(120, 'a', 0.001, { memoryMaxBytes: gib(99), uptimeSeconds: 60, lock: 'backup' });
    for (const change of [{ failoverFacts: undefined }, { guests: [...TIGHT.guests, booting] }]) {
      const plan = makePlan({ ...TIGHT, ...change }, failures);

      expect(plan.nodeLoss?.survives).not.to.equal('Yes');
      expect(survives(plan, failures)).to.equal('Yes');
    }
  });

  it('is made although the check runs out of its tenth of the time', () => {
    let checks = 0;
    const plan = makePlan(TIGHT, failures, (share = 1) => share <= 0.1 && ++checks > 1);

    expect(plan.nodeLoss).to.include({ survives: 'Unknown', isCutShort: true });
    expect(plan.nodeLoss?.message).to.include('Only 1 of 3 possible losses');
    expect(plan.migrations).not.to.have.length(0);
  });

  it('is still checked, and kept, if the planning has used all the time', () => {
    const settings = { ...failures, strategy: 'Cslb' as const, maxMigrations: 1 };
    const roomy = fullyRead({
      ...TIGHT,
      nodes: [...TIGHT.nodes, ...['d', 'e'].map((name) => node(name, { memoryUsedGib: 1 }))],
    });
    const plan = makePlan(roomy, settings, (share = 1) => share > 0.1 && share <= 1);

    expect([plan.nodeLoss?.survives, plan.migrations.length]).to.deep.equal(['Yes', 1]);
  });

  it('explains why it is empty if even one migration would take the capacity', () => {
    const filled = TIGHT.nodes.map((each) => (each.name === 'c' ? node('c', { memoryUsedGib: 38 }) : each));
    const plan = makePlan({ ...TIGHT, nodes: filled }, failures);

    expect([plan.migrations, plan.result.kind]).to.deep.equal([[], 'Exhausted']);
    expect(whyExhausted(plan)).to.match(/without a place if nodes fail/);
  });

  it('still empties a drained node, one migration at a time', () => {
    const settings = {
      ...failures,
      maxMigrations: 1,
      placement: { ...failures.placement, drainNodes: ['b'] },
    };
    const left = createAdditiveCluster(TIGHT);
    for (let runs = 0; runs < 12; runs += 1) {
      for (const { vmid, target } of makePlan(left.cluster(), settings).migrations) left.move(vmid, target);
    }

    expect(TIGHT.guests.filter(({ vmid }) => left.nodeOf(vmid) === 'b')).to.deep.equal([]);
  });

  it('still restores rules', () => {
    const rules = [rule('Pin', [110, 111, 112, 113, 114], { nodes: ['c'] })];
    const plan = makePlan(TIGHT, { ...failures, placement: { ...failures.placement, rules } });

    expect(plan.unmet).to.deep.equal({ before: 5, after: 0 });
  });
});
