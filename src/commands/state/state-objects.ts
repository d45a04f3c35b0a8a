import { type ConditionUpdate, findCondition, withConditions } from '../../api/condition-updates.ts';
import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { API_VERSION, REPORT_READ_TIME, REPORT_VMIDS } from '../../api/resource.ts';
import type { ExplainedGuests } from '../../balancing/diagnostics/explained-guests.ts';
import { describeShortage } from '../../balancing/load/load-messages.ts';
import { type Plan, withoutMigrations } from '../../balancing/model/plan.ts';
import { present } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { describeGuestsInMode } from '../../maintenance/state/maintenance-mode.ts';
import { withPastWork } from '../../maintenance/status/owner-histories.ts';
import { notQuorate } from '../../migrations/quorum.ts';
import { balancedStatus, planStatusFields } from '../../policy/status/plan-status.ts';
import type { VisibleObjects } from '../../presentation/cluster-facts.ts';
import { reportContents } from '../../resources/report-contents.ts';
import { formatVmidRange } from '../../resources/report-coverage.ts';
import { type LoadedCluster, settingsOf } from '../connection/loaded-cluster.ts';
import { parseMaintenance } from '../maintenance/local/filed-maintenance.ts';
import { cslbCommand } from './place-options.ts';
import type { StoredState } from './run-record.ts';
import { acceptCommand, balanceCommand } from './run-watch.ts';

/**
 * Gives a state file the form of Kubernetes objects, so that the plugin's views can show it
 * (docs/development/decisions/balance-without-kubernetes.md#views).
 */

export interface FiledCluster {
  readonly cluster: LoadedCluster;
  /** Undefined if no command has stored anything. */
  readonly state: StoredState | undefined;
  readonly stateName: string;
  /** The arguments with which a printed command reaches the same cluster and state. */
  readonly args: readonly string[];
}

export function stateObjects(
  { cluster: { name, policy, inventory }, state, stateName, args }: FiledCluster,
  status: BalancePolicyStatus,
  guests?: ExplainedGuests,
): VisibleObjects {
  const metadata = { name, namespace: '', uid: '', resourceVersion: '', generation: state?.runs ?? 0 };
  const base = { apiVersion: API_VERSION, metadata } as const;
  const clusterRef = { name };
  const open = parseMaintenance(state?.maintenance, stateName);
  const pastWork = withPastWork(state?.pastWork ?? {}, parseMaintenance(state?.endedMaintenance, stateName));
  const annotations = {
    [REPORT_VMIDS]: formatVmidRange(0, undefined),
    [REPORT_READ_TIME]: formatTime(inventory.proxmoxTime),
  };
  return {
    policies: [
      {
        ...base,
        kind: 'BalancePolicy',
        spec: { ...policy.spec, clusterRef },
        status: { ...status, observedGeneration: metadata.generation },
      },
    ],
    clusters: [{ ...base, kind: 'PveCluster', status: { ...state?.watch, ...pastWork } }],
    maintenances: open ? [{ ...open, spec: { ...open.spec, clusterRef } }] : [],
    reports: (guests ? [guests] : []).map((explained) => ({
      ...base,
      kind: 'GuestReport',
      metadata: { ...metadata, annotations },
      ...reportContents(name, explained.nodes, explained.guests),
    })),
    commands: {
      acceptHarm: (harmed) => acceptCommand(args, harmed),
      retry: balanceCommand([...args, '--retry-nodes']),
    },
  };
}

/**
 * Returns the stored status with the present loads, because the last run may be long ago, and has stored those
 * from before its migrations.
 *
 * @param measured A plan for the cluster as it is now. Only its loads count.
 */
export function withPresentLoads(filed: FiledCluster, measured: Plan, now: number): BalancePolicyStatus {
  const { nextEvaluationTime: _, evaluation, plan, conditions = [], ...stored } = filed.state?.status ?? {};
  const { plan: __, ...loads } = planStatusFields(withoutMigrations(measured), '', formatTime(now));
  const status = {
    ...stored,
    ...loads,
    lastEvaluationTime: formatTime(filed.cluster.inventory.proxmoxTime),
  };
  const subject = { cluster: filed.cluster.inventory.cluster, settings: settingsOf(filed.cluster) };
  const warnings = describeGuestsInMode(subject, (node) => cslbCommand(['drain', node], filed.args));
  const findings = warnings.length > 0 && { warnings };
  if (!holdsStill(filed, measured))
    return {
      ...status,
      ...(findings && { evaluation: { result: measured.result.kind, ...findings } }),
      activity: 'Idle',
      conditions: withConditions([], presentConditions(filed, measured), 0, now),
    };
  const ready = findCondition(conditions, 'Ready');
  return {
    ...status,
    conditions: conditions.map((each) =>
      each === ready ? { ...each, message: `The last run found this: ${each.message}` } : each,
    ),
    ...(plan && { plan }),
    // The views would add the operator's advice to the other findings, which `Ready` has in the command's terms.
    ...(evaluation && { evaluation: { result: evaluation.result, ...findings } }),
  };
}

/** Whether the last run's result still describes the cluster and its policy. */
function holdsStill({ state, cluster }: FiledCluster, { result }: Plan): boolean {
  const { activity, evaluation, migrations = [] } = state?.status ?? {};
  if (migrations.length > 0) return true;
  if (!cluster.inventory.quorate || !evaluation || activity === 'Migrating' || activity === 'Settling')
    return false;
  const isSameBalance = (evaluation.result === 'Balanced') === (result.kind === 'Balanced');
  return isSameBalance && (activity === 'Suspended') === cluster.policy.spec.suspend;
}

/** A command words these conditions itself, because it has only measured the loads, and has searched for no plan. */
function presentConditions({ cluster }: FiledCluster, measured: Plan): readonly ConditionUpdate[] {
  const { quorate } = cluster.inventory;
  const isEven = quorate && measured.result.kind === 'Balanced';
  const shortage = describeShortage(measured);
  const advice = !isEven && '`cslb plan` shows what a run would do now.';
  const message = present([shortage && `${shortage}.`, advice]).join(' ');
  const reason = isEven ? 'Balanced' : 'Imbalanced';
  return [
    quorate
      ? { type: 'Ready', status: 'True', reason, message }
      : { type: 'Ready', status: 'False', reason: 'NotQuorate', message: asSentence(notQuorate().message) },
    { type: 'Balanced', status: quorate ? balancedStatus(measured.result) : 'Unknown', reason, message },
  ];
}
