import type { BalancePolicyStatus } from '../../../api/generated/balance-policy.ts';
import type { ReconcileContext } from '../../../kubernetes/runtime/controller.ts';
import { restoreRemovedEntries } from '../../../migrations/record/migration-record.ts';
import { type PolicyStore, withInFlightCount } from '../../../policy/policy.ts';
import { withSummary } from '../../../policy/status/status-summary.ts';
import { BALANCE_POLICIES, type StoredPolicy } from '../../../resources/kinds.ts';
import {
  createStatusRecord,
  type RecordServices,
  type StatusRecord,
} from '../../../resources/status-record.ts';
import { policyOf } from '../../../resources/stored-policy.ts';
import { withSuspension } from '../../../resources/suspension-status.ts';
import { announceDecisions } from '../../coordination/decision-events.ts';
import { type ObjectScratch, withIdentity } from '../../coordination/object-scratch.ts';
import type { Services } from '../shared/services.ts';

export type PolicyRecord = StatusRecord<StoredPolicy, BalancePolicyStatus> & PolicyStore;

/** Returns a record that restores removed migrations, and adds the derived fields to each write. */
export function createPolicyRecord(
  policy: StoredPolicy,
  scratch: Pick<ObjectScratch, 'inFlight' | 'identity'>,
  services: RecordServices & Pick<Services, 'events'>,
  context: ReconcileContext,
): PolicyRecord {
  const record = createStatusRecord<StoredPolicy, BalancePolicyStatus>(services, context, {
    kind: BALANCE_POLICIES,
    object: policy,
    scratch: {
      restore(status) {
        // Do not restore single entries of `status.migrations` if the history is disabled. Without the
        // history, an entry that a user removed looks the same as a finished entry that the operator removed
        // in a write whose response was lost.
        if (status.migrations !== undefined && policy.spec.historyLimit === 0) return status;
        return restoreRemovedEntries(status, scratch.inFlight);
      },
      remember({ migrations = [] }) {
        scratch.inFlight = migrations;
      },
    },
    beforeWrite(oldStatus, object) {
      const now = services.clock.now();
      const { acceptedApproval, ...derivedStatus } = withSummary(withInFlightCount(oldStatus));
      // An approval that is removed and given again has to be accepted again.
      const approval = acceptedApproval === policyOf(object).requests.approval && acceptedApproval;
      const status = withSuspension(
        { ...withIdentity(derivedStatus, scratch), ...(approval && { acceptedApproval: approval }) },
        object,
        now,
      );
      if (status.suspension?.cause === oldStatus.suspension?.cause) return status;
      // A stop does not change the generation, so make an evaluation due when one starts or ends.
      const { nextEvaluationTime: _, ...dueStatus } = status;
      return dueStatus;
    },
    onWritten: (oldStatus, object) => announceDecisions(oldStatus, object, services.events, context.logger),
  });
  return {
    ...record,
    get object() {
      return record.object;
    },
    get status() {
      return record.status;
    },
    get policy() {
      return policyOf(record.object);
    },
  };
}
