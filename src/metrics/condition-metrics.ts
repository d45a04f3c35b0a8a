import { CONDITION, type ConditionType } from '../api/conditions.ts';
import type { Condition } from '../api/generated/condition.ts';
import type { NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import type { PveClusterStatus } from '../api/generated/pve-cluster.ts';
import type { Sample, StatusGauges } from './read-gauge.ts';

const { Ready, Reconciling, Stalled, Reachable, Authorized, Quorate, Complete } = CONDITION;
const CLUSTER_CONDITIONS = [Ready, Reconciling, Stalled, Reachable, Authorized, Quorate];
const MAINTENANCE_CONDITIONS = [Ready, Reconciling, Stalled, Complete, CONDITION.GuestsDisplaced];
const VALUES = { True: 1, False: 0, Unknown: -1 } as const;

/** Returns the gauges for the conditions and the token of each PveCluster. */
export const clusterGauges = (detail?: 'Detailed'): StatusGauges<PveClusterStatus> => ({
  pve_cslb_cluster_condition: {
    help: 'The status of a condition of the PveCluster: 1 is True, 0 is False, -1 is Unknown. Absent while the PveCluster does not have the condition.',
    labels: detail ? ['condition', 'status'] : ['condition'],
    read: ({ conditions }) => conditionSamples(CLUSTER_CONDITIONS, conditions, detail),
  },
  pve_cslb_cluster_token_remaining_seconds: {
    help: 'The seconds until the token expires; negative afterwards. Absent if it never does, or if that is unknown.',
    read: ({ tokenExpirationTime: time }, clock) =>
      time === undefined ? undefined : (Date.parse(time) - clock.now()) / 1_000,
  },
});

/** The gauges for the conditions of each NodeMaintenance. */
export const MAINTENANCE_GAUGES: StatusGauges<NodeMaintenanceStatus> = {
  pve_cslb_maintenance_condition: {
    help: 'The status of the condition of the NodeMaintenance: 1 is True, 0 is False, -1 is Unknown; absent if the condition is not set. Stalled is also 1 for a deleted maintenance that needs a manual cleanup.',
    labels: ['condition'],
    read: ({ conditions }) => conditionSamples(MAINTENANCE_CONDITIONS, conditions),
  },
};

/**
 * Returns one sample for each condition that the object has. The condition's status is encoded in the value
 * rather than in a label, so the series continues when the status changes.
 *
 * With `Detailed`, each condition type also gets three samples with a `status` label (True, False, Unknown).
 * The sample for the current status is 1, and the other two are 0.
 */
export function conditionSamples(
  types: readonly ConditionType[],
  conditions: readonly Condition[] = [],
  detail?: 'Detailed',
): readonly Sample[] {
  return types.flatMap((condition): readonly Sample[] => {
    const present = conditions.find(({ type }) => type === condition)?.status;
    const byStatus = Object.keys(VALUES).map((status) => ({
      labels: { condition, status },
      value: Number(status === present),
    }));
    return [{ labels: { condition }, value: present && VALUES[present] }, ...(detail ? byStatus : [])];
  });
}
