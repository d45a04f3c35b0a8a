import { withDrained } from '../../policy/status/drained-condition.ts';
import { withUnknownNodeLoss } from '../../policy/status/node-loss-condition.ts';
import { POLICY_CONDITION_TYPES } from '../../policy/status/policy-conditions.ts';
import { windowState } from '../../policy/windows.ts';
import type { PolicyRecord } from './policy-record.ts';

const PENDING = {
  reason: 'Progressing',
  message: 'The spec is accepted. It is evaluated once the cluster statistics reflect all migrations.',
} as const;

/**
 * Reports a changed spec as accepted although its evaluation has to wait, so that GitOps tools do not wait
 * for a migration. The same write withdraws all results of the old spec, and makes an evaluation due.
 * @throws OperatorError `InvalidSpec` if a window is invalid, which the API server cannot check
 */
export async function acceptSpec(record: PolicyRecord, now: number): Promise<void> {
  const { policy } = record;
  // Check the windows every time, because a failure also advances `observedGeneration`.
  windowState(policy.spec.windows, now);
  if (policy.status.observedGeneration === policy.generation) return;
  const results = POLICY_CONDITION_TYPES.map((type) => ({ type, status: 'Unknown', ...PENDING }) as const);
  await record.storeConditions(
    [
      { type: 'Ready', status: 'True', ...PENDING },
      { type: 'Reconciling', status: 'Absent' },
      { type: 'Stalled', status: 'Absent' },
      ...withUnknownNodeLoss(withDrained(results, policy), policy),
    ],
    ({ evaluation: _, nextEvaluationTime: __, ...status }) => ({
      ...status,
      observedGeneration: policy.generation,
    }),
  );
}
