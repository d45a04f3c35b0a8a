// @extended: It tests a tool, and not the product.
import { expect } from 'chai';
import { progressMessages } from '../../../../scripts/demo/output/progress-messages.ts';
import type { BalancePolicyStatus } from '../../../../src/api/generated/balance-policy.ts';
import { type Observation, observe } from '../../../../src/commands/terminal/dashboard.ts';
import { endedEntry, runningEntry } from '../../../support/policies/demo-policy.ts';

/** The lines for each status of a policy, one after the other. */
function told(...statuses: readonly BalancePolicyStatus[]): string[][] {
  let before: Observation | undefined;
  return statuses.map((status) => {
    const after = observe(before, status, 0);
    const lines = progressMessages(before, after);
    before = after;
    return lines;
  });
}

const EVALUATED: BalancePolicyStatus = {
  lastEvaluationTime: '2026-01-01T00:00:00Z',
  imbalance: { value: '61.5%', tolerance: '20.0%', mean: '200.0', deviation: '131.0' },
  nodes: [
    { name: 'pve1', memory: '72.5%', guests: 18, role: 'Source' },
    { name: 'pve2', guests: 6, role: 'Offline' },
  ],
};

describe("the demo's progress messages", () => {
  it('reports each evaluation once', () => {
    expect(told(EVALUATED, { ...EVALUATED, inFlight: 0 })).to.deep.equal([
      ['Imbalance 61.5%, tolerated 20.0%; memory: pve1 72.5%, pve2 -'],
      [],
    ]);
  });

  it('reports that a migration runs and how it ended, and not each step between', () => {
    expect(
      told(
        { migrations: [runningEntry(101, { state: 'Pending' })] },
        { migrations: [runningEntry(101)] },
        { migrations: [runningEntry(101, { progress: '50%' })] },
        { history: [endedEntry(101)] },
        { history: [endedEntry(102, { outcome: 'Failed', message: 'no route' }), endedEntry(101)] },
      ),
    ).to.deep.equal([
      [],
      ['qemu/101 vm-101 pve1 → pve2: Running'],
      [],
      ['qemu/101 vm-101 pve1 → pve2: Succeeded 1m35s'],
      ['qemu/102 vm-102 pve1 → pve2: Failed 1m35s: no route'],
    ]);
  });

  it('reports what keeps the policy from its job', () => {
    const ready = {
      type: 'Ready',
      status: 'False',
      reason: 'Unreachable',
      message: 'no answer',
      lastTransitionTime: '2026-01-01T00:00:00Z',
    } as const;
    expect(told({}, { conditions: [ready] }, { conditions: [ready], inFlight: 0 })).to.deep.equal([
      [],
      ['Not ready (Unreachable): no answer'],
      [],
    ]);
  });
});
