import { expect } from 'chai';
import {
  createLimitCheck,
  exceededCpuLimit,
  measureBudgets,
} from '../../../../src/balancing/constraints/limit-check.ts';
import { limitsThatHold, type TargetLimit } from '../../../../src/balancing/constraints/target-limits.ts';
import { type Guest, type OnlineNode, onlineNodes } from '../../../../src/balancing/model/cluster.ts';
import type { BalanceSettings } from '../../../../src/balancing/model/plan.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

const MOVED = vm(101, 10, 6);

function beside(resident: Guest, changes: Partial<BalanceSettings> = {}) {
  const commitments = { hostBytes: new Map(), dormantVmids: new Set<number>() };
  const settings = { ...balanceSettings(policySpec({})), ...changes };
  const index = indexCluster(steadyNodes([MOVED, resident], { commitments }), settings);
  const target = onlineNodes(index.cluster)[1] as OnlineNode;
  const check = (limit: TargetLimit) => createLimitCheck(index, new Map())([MOVED], target, [limit])?.kind;
  return { index, settings, target, check };
}

describe("the check of a target's limits", () => {
  for (const [situation, busyCpus, addedCpus, changes, limit] of [
    ['Cslb fills it to 97%', 25, 6, {}, undefined],
    ['Cslb fills it beyond its CPUs', 28, 6, {}, 1],
    ['Optimize fills it to 97%', 25, 6, { strategy: 'Optimize' }, 0.95],
    ['an idle guest joins a full node', 32, 0.01, {}, undefined],
    ['CPU has no weight', 28, 6, { weights: { cpu: 0, memory: 1 } }, undefined],
  ] as const) {
    it(`finds ${limit === undefined ? 'no' : 'an'} exceeded CPU limit if ${situation}`, () => {
      const { target, settings } = beside(vm(200, 10, busyCpus), changes);
      expect(exceededCpuLimit(addedCpus, target, settings)).to.equal(limit);
    });
  }

  it("applies the present CPU load for Cslb, but neither for Optimize nor for pve-cslb's own rule", () => {
    const kinds = [{}, { strategy: 'Optimize' } as const, { minimumGain: 0 }].map((changes) =>
      beside(vm(200, 10, 28), changes).check('Cpu'),
    );
    expect(kinds).to.deep.equal(['NoGain', undefined, undefined]);
  });

  it('applies only the budgets of the limit that is asked for', () => {
    const { check, index } = beside(vm(200, 10, 0, { memoryMaxBytes: gib(89) }));
    expect([check('CommittedToGrowth'), check('CommittedToStarts')]).to.deep.equal([
      'Overcommitted',
      undefined,
    ]);
    const limits = measureBudgets(index).map(({ limit }) => limit);
    expect(limits).to.deep.equal([
      'Overcommit',
      'Overcommit',
      'CommittedToGrowth',
      'CommittedToStarts',
      'CommittedToStarts',
    ]);
  });

  it('is repeated before each migration only for headroom and saturation', () => {
    expect(limitsThatHold('EachStep', 'Balance')).to.deep.equal(['Headroom', 'Saturation']);
  });
});
