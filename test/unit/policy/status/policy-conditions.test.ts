import { expect } from 'chai';
import {
  type ConditionUpdate,
  findCondition,
  withConditions,
} from '../../../../src/api/condition-updates.ts';
import type { Plan } from '../../../../src/balancing/model/plan.ts';
import { ruleConflictIn } from '../../../../src/policy/status/placement-messages.ts';
import {
  evaluatedConditions,
  migratingConditions,
  nothingStartedConditions,
  settlingConditions,
} from '../../../../src/policy/status/policy-conditions.ts';
import { statusProblems } from '../../../support/crds/crd-status.ts';
import {
  acting,
  balanced,
  CONFLICT,
  contradictory,
  failedPolicy,
  IN_FLIGHT,
  imbalanced,
  OVERDUE,
  POLICY_SITUATIONS,
  RUN,
  unseenPolicy,
} from '../../../support/documentation/policy-situations.ts';
import { kstatus } from '../../../support/third-party/kstatus.ts';

const NOW = Date.UTC(2026, 0, 1);
const stalled = ruleConflictIn(contradictory);

function messageOf(updates: readonly ConditionUpdate[], type: ConditionUpdate['type']): string | undefined {
  const update = updates.find((each) => each.type === type);
  return update?.status === 'Absent' ? undefined : update?.message;
}

describe('the conditions of a policy', () => {
  it('name the rules that cannot be kept and why, the first few of them', () => {
    const problems = [
      ...[1, 2, 3, 4, 5].map((each) => ({ ...CONFLICT, subject: `rule 'r${each}'` })),
      { subject: "rule 'web'", kind: 'NoGuests' as const, reason: `names ${'x'.repeat(2_000)}` },
    ];
    const updates = evaluatedConditions({ ...balanced, problems }, acting, undefined);
    expect(messageOf(updates, 'Stalled')).to.equal(
      "In spec.placement, rule 'r1' has 4 guests for 3 nodes; rule 'r2' has 4 guests for 3 nodes; rule 'r3' has 4 guests for 3 nodes; and 2 more. Correct that.",
    );
    expect(messageOf(updates, 'Ready'))
      .to.match(
        /^In spec\.placement, rule 'r1' .*; and 2 more\. Correct that\. The imbalance of .* is within/,
      )
      .and.to.match(/In spec\.placement, rule 'web' names x+…\.$/);
  });

  it('name exclusions that match nothing', () => {
    const problems = [{ subject: 'tags', kind: 'Unmatched' as const, reason: 'has no match: Prod' }];
    const updates = evaluatedConditions({ ...balanced, problems }, acting, undefined);
    expect(messageOf(updates, 'Ready')).to.match(/ In spec\.exclusions, `tags` has no match: Prod\.$/);
    expect(messageOf(updates, 'Stalled')).to.equal(undefined);
  });

  it('say which nodes do not report their pressure', () => {
    const reason = 'cannot apply to pve1: only Proxmox VE 9 and later report it';
    const problems = [{ subject: 'memoryPressure', kind: 'Unreported' as const, reason }];
    const updates = evaluatedConditions({ ...balanced, problems }, acting, undefined);
    expect(messageOf(updates, 'Ready')).to.match(
      / In spec\.relieveAbove, memoryPressure cannot apply to pve1: .* report it\.$/,
    );
    expect(messageOf(updates, 'Stalled')).to.equal(undefined);
  });

  it('report unmet requirements first if the load is even', () => {
    const plan: Plan = {
      ...balanced,
      strategy: 'Optimize',
      result: { kind: 'Imbalanced' },
      unmet: { before: 3, after: 1 },
    };
    const updates = evaluatedConditions(plan, { kind: 'DryRun' }, undefined);
    expect(messageOf(updates, 'Balanced')).to.match(
      /^3 guests must move because of a required rule, and the plan leaves 1 in the wrong place\. The imbalance of [\d.]+% is within the tolerance of [\d.]+%\.$/,
    );
    const moving = { ...plan, migrations: imbalanced.migrations };
    expect(messageOf(evaluatedConditions(moving, acting, undefined), 'Balanced')).to.match(
      /^3 guests must move .* is within the tolerance of [\d.]+%\. The plan has 1 migration, which will not change the imbalance\.$/,
    );
    const lowering = { ...moving, imbalance: { ...moving.imbalance, value: 0.1, tolerance: 0.2 } };
    expect(messageOf(evaluatedConditions(lowering, acting, undefined), 'Balanced')).to.match(
      /The plan has 1 migration, to bring the imbalance to [\d.]+%\.$/,
    );
    const stuck: Plan = {
      ...plan,
      result: { kind: 'Exhausted', reason: 'Optimize finds no migration that helps' },
      idleBelow: 0.3,
    };
    expect(messageOf(evaluatedConditions(stuck, acting, undefined), 'Balanced')).to.match(
      /^Optimize finds no migration that helps\. 3 guests must move .* The imbalance of /,
    );
    const uneven: Plan = { ...stuck, imbalance: imbalanced.imbalance };
    expect(messageOf(evaluatedConditions(uneven, acting, undefined), 'Balanced')).to.match(
      /^Optimize finds .* exceeds the tolerance of [\d.]+%, but every node is below ignoreBelow \(30\.0%\)\.$/,
    );
  });

  for (const [undrained, cause] of [
    [3, 'a drain'],
    [1, 'a drain or a required rule'],
    [0, 'a required rule'],
  ] as const)
    it(`blame ${cause} if ${undrained} of 3 misplaced guests are on drained nodes`, () => {
      const plan: Plan = { ...imbalanced, unmet: { before: 3, after: 0 }, undrained };
      expect(messageOf(evaluatedConditions(plan, acting, undefined), 'Balanced')).to.include(
        `3 guests must move because of ${cause}, and the plan takes care of that.`,
      );
    });

  it('name a limit once for all nodes that exceed it', () => {
    const full = { name: 'pve1', resource: 'memory', usedShare: 0.99, relieveAbove: 0.92 } as const;
    const fullNodes = [full, { ...full, name: 'pve2', resource: 'cpu' }, { ...full, name: 'pve3' }] as const;
    const updates = evaluatedConditions({ ...imbalanced, fullNodes }, acting, undefined);
    expect(messageOf(updates, 'Balanced')).to.include(
      'pve1 uses 99.0% of its memory, pve3 uses 99.0% of its memory (limit: 92.0%, set by relieveAbove.memory), ' +
        'pve2 uses 99.0% of its CPU (limit: 92.0%, set by relieveAbove.cpu)',
    );
  });

  it('give each warning about the placement a sentence of its own', () => {
    const problems = ['a', 'b'].map(
      (name) => ({ subject: `rule '${name}'`, kind: 'NoGuests', reason: 'matches no guest' }) as const,
    );
    expect(messageOf(evaluatedConditions({ ...balanced, problems }, acting, undefined), 'Ready')).to.include(
      "Warning: In spec.placement, rule 'a' matches no guest. Warning: In spec.placement, rule 'b' matches no guest.",
    );
  });

  it('name full nodes if the load is even, and say why an uneven load does not matter', () => {
    const { imbalance, migrations } = imbalanced;
    const fullNodes = [{ name: 'pve1', resource: 'memory', usedShare: 0.994, relieveAbove: 0.92 }] as const;
    const full: Plan = {
      ...balanced,
      strategy: 'Optimize',
      result: { kind: 'Imbalanced' },
      fullNodes,
      migrations,
    };
    expect(messageOf(evaluatedConditions(full, acting, undefined), 'Balanced')).to.match(
      /is within the tolerance of [\d.]+%, but pve1 uses 99\.4% of its memory \(limit: 92\.0%, set by relieveAbove\.memory\): 1 migration planned/,
    );
    const waiting = { ...fullNodes[0], pressure: { share: 0.14, limit: 0.1 } };
    const under: Plan = { ...full, fullNodes: [waiting] };
    expect(messageOf(evaluatedConditions(under, acting, undefined), 'Ready')).to.include(
      ', but pve1 has a memory pressure stall of 14.0% (limit: 10.0%, set by relieveAbove.memoryPressure): 1 migration planned',
    );
    const idle = evaluatedConditions(
      { ...balanced, strategy: 'Optimize', imbalance, idleBelow: 0.3 },
      acting,
      undefined,
    );
    expect(idle).to.deep.include({
      type: 'Balanced',
      status: 'True',
      reason: 'Balanced',
      message: messageOf(idle, 'Ready'),
    });
    expect(messageOf(idle, 'Balanced')).to.match(
      /exceeds the tolerance of [\d.]+%, but every node is below ignoreBelow \(30\.0%\)\.$/,
    );
  });

  it('keep what is wrong with the rules through a run, unless the spec has changed', () => {
    const shown = (updates: readonly ConditionUpdate[]) => {
      const before = withConditions(undefined, evaluatedConditions(contradictory, acting, undefined), 1, NOW);
      const conditions = withConditions(before, updates, 1, NOW);
      return ['Ready', 'Stalled'].map(
        (type) => conditions.find((condition) => condition.type === type)?.reason,
      );
    };
    expect(shown(migratingConditions(IN_FLIGHT, RUN, stalled))).to.deep.equal([
      'RuleConflict',
      'RuleConflict',
    ]);
    expect(shown(migratingConditions(OVERDUE, RUN, stalled))).to.deep.equal([
      'MigrationsOverdue',
      'RuleConflict',
    ]);
    expect(shown(settlingConditions(stalled))).to.deep.equal(['RuleConflict', 'RuleConflict']);
    expect(shown(nothingStartedConditions(stalled ? { ruleConflict: stalled } : {}))).to.deep.equal([
      'RuleConflict',
      'RuleConflict',
    ]);
  });

  // The result must not depend on earlier conditions.
  const pasts = [
    unseenPolicy,
    failedPolicy('Unreachable'),
    failedPolicy('Forbidden'),
    migratingConditions(IN_FLIGHT, RUN),
  ];

  for (const [name, updates, expected] of POLICY_SITUATIONS) {
    it(`that is ${name}`, () => {
      for (const past of pasts) {
        const before = withConditions(undefined, past, 1, NOW - 60_000);
        const conditions = withConditions(before, updates, 1, NOW);
        const shown = (type: 'Ready' | 'Balanced' | 'DataComplete') => {
          const condition = findCondition(conditions, type);
          return condition && `${condition.status} ${condition.reason}`;
        };
        expect(shown('Ready')).to.equal(expected.Ready);
        expect(shown('Balanced')).to.equal(expected.Balanced);
        if (expected.DataComplete) expect(shown('DataComplete')).to.equal(expected.DataComplete);
        expect(statusProblems('BalancePolicy', { conditions })).to.deep.equal([]);
      }
      const conditions = withConditions(undefined, updates, 1, NOW);
      const status = { observedGeneration: 1, conditions };
      expect(kstatus({ metadata: { generation: 1 }, status })).to.equal(expected.kstatus);
      // A change of the spec is in progress, whatever was true before.
      if (expected.kstatus === 'Current') {
        expect(kstatus({ metadata: { generation: 2 }, status })).to.equal('InProgress');
      }
    });
  }

  it('never has Reconciling and Stalled at the same time, in whatever order things happen', () => {
    for (const [, first] of POLICY_SITUATIONS) {
      // The first situation is only ever written to an empty status.
      for (const [, second] of POLICY_SITUATIONS.slice(1)) {
        const conditions = withConditions(withConditions(undefined, first, 1, NOW), second, 1, NOW);
        const both = findCondition(conditions, 'Reconciling') && findCondition(conditions, 'Stalled');
        expect(both).to.equal(undefined);
      }
    }
  });

  it('have messages that say what is the matter and what to do', () => {
    for (const [name, updates] of POLICY_SITUATIONS) {
      for (const update of updates) {
        if (update.status !== 'Absent')
          expect(update.message, `${name}, ${update.type}`).to.match(/\S{2,}.*(\.|: kubectl .*[^.])$/);
      }
    }
  });
});
