import type {
  BalancePolicySpec,
  BalancePolicyStatus,
  NodeEntry,
  PlanStatus,
} from '../../../src/api/generated/balance-policy.ts';
import type { Condition } from '../../../src/api/generated/condition.ts';
import type { ReportedGuest } from '../../../src/api/generated/guest-report.ts';
import type { PveClusterStatus } from '../../../src/api/generated/pve-cluster.ts';
import type { Reason } from '../../../src/api/reasons.ts';
import { VERSION } from '../../../src/api/version.ts';
import { LEASE_KIND, type Lease } from '../../../src/kubernetes/leader/lease.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { planId } from '../../../src/migrations/run/run.ts';
import { storedMigrationsOf } from '../../../src/policy/evaluation/approval.ts';
import type {
  StoredCluster,
  StoredMaintenance,
  StoredPolicy,
  StoredReport,
} from '../../../src/resources/kinds.ts';
import type { Stored } from '../kubernetes/policy-server.ts';
import { demoMaintenance, demoPolicy, endedEntry, runningEntry } from './demo-policy.ts';

/** The current time of all states in this file. */
export const NOW = Date.parse('2026-01-08T03:00:00Z');

const { apiVersion, metadata, spec: DEFAULTS } = demoPolicy({});

export function minutesAgo(minutes: number): string {
  return formatTime(NOW - minutes * 60_000);
}

export function condition(
  type: string,
  status: Condition['status'],
  reason: Reason,
  message = `${reason}.`,
): Condition {
  return { type, status, reason, message, observedGeneration: 1, lastTransitionTime: minutesAgo(5) };
}

export function threeNodes(offline?: string): readonly NodeEntry[] {
  return ['pve1', 'pve2', 'pve3'].map((name, index) =>
    name === offline
      ? { name, guests: 0, role: 'Offline' }
      : { name, guests: 4, role: 'Neutral', cpu: '20.0%', memory: `${50 + index * 4}.0%` },
  );
}

/** Returns a healthy policy with some changes. A condition replaces the one of the same type. */
export function policyWith(
  status: BalancePolicyStatus = {},
  spec: Partial<BalancePolicySpec> = {},
): StoredPolicy {
  const healthy = ['Ready', 'Balanced'].map((type) =>
    condition(type, 'True', 'Balanced', 'The imbalance is within the tolerance.'),
  );
  const conditions = new Map([...healthy, ...(status.conditions ?? [])].map((each) => [each.type, each]));
  const policy = demoPolicy({
    activity: 'Idle',
    lastEvaluationTime: minutesAgo(4),
    nextEvaluationTime: minutesAgo(-1),
    nodes: threeNodes(),
    ...status,
    conditions: [...conditions.values()],
  });
  return { ...policy, spec: { ...DEFAULTS, ...spec } };
}

export function placement(changes: Partial<BalancePolicySpec['placement']>): Partial<BalancePolicySpec> {
  return { placement: { ...DEFAULTS.placement, ...changes } };
}

/** Returns a plan with a valid ID that moves guests from pve1 to pve2. */
export function planFor(...vmids: readonly number[]): PlanStatus {
  const move = {
    type: 'qemu',
    source: 'pve1',
    target: 'pve2',
    memory: '8Gi',
    reason: 'evens out the load',
  } as const;
  const migrations = vmids.map((vmid) => ({ ...move, vmid, name: `vm-${vmid}` }));
  const plan: PlanStatus = {
    id: '',
    time: minutesAgo(4),
    strategy: 'Optimize',
    predictedImbalance: '8.0%',
    migrationCount: vmids.length,
    migrations,
  };
  return withPlanId(plan);
}

/** Returns the plan with the ID that belongs to its migrations. */
export function withPlanId(plan: PlanStatus): PlanStatus {
  return { ...plan, id: planId(metadata.uid, 1, plan.time, storedMigrationsOf(plan)) };
}

export function clusterWith(status: PveClusterStatus): StoredCluster {
  const conditions = [condition('Ready', 'True', 'Succeeded')];
  // The views never read a PveCluster's spec.
  const spec = {} as StoredCluster['spec'];
  return {
    apiVersion,
    kind: 'PveCluster',
    metadata,
    spec,
    status: { conditions, operatorVersion: VERSION, ...status },
  };
}

/** Returns the GuestReport for a range of VMIDs, by default all of them. */
export function reportWith(guests: readonly ReportedGuest[], offline?: string, range = '0-'): StoredReport {
  const nodes = threeNodes().map(({ name }) => ({
    name,
    ...(name === offline && { offline: true, closed: 'is offline' }),
  }));
  const name = `lab-${Number.parseInt(range, 10)}`;
  const own = { ...metadata, name, annotations: { 'pve-cslb.io/vmids': range } };
  return { apiVersion, kind: 'GuestReport', metadata: own, policy: 'lab', nodes, guests };
}

export function leaseRenewed(minutes: number, name = 'pve-cslb-operator'): Lease {
  const spec = { renewTime: minutesAgo(minutes), leaseDurationSeconds: 15 };
  return { apiVersion: LEASE_KIND.apiVersion, kind: 'Lease', metadata: { ...metadata, name }, spec };
}

/** Returns a maintenance that is draining pve1: guest 201 has left, 202 is migrating, and one more waits. */
export function drainingMaintenance(): StoredMaintenance {
  const since = minutesAgo(3);
  return demoMaintenance({
    node: 'pve1',
    conditions: [condition('Ready', 'True', 'Maintaining', 'pve1 is being drained.')],
    nodes: [
      { name: 'pve1', state: 'Draining', since, drainTime: since, guestsLeft: 2 },
      { name: 'pve2', state: 'Done', since },
      { name: 'pve3', state: 'Done', since, doneTime: since },
    ],
    migrations: [runningEntry(202, { progress: '40%' })],
    history: [
      endedEntry(201, { startTime: since, endTime: minutesAgo(2) }),
      endedEntry(200, { source: 'pve3', startTime: minutesAgo(21), endTime: minutesAgo(20) }),
    ],
  });
}

export function failedPlanPolicy(): StoredPolicy {
  const plan = planFor(101, 102);
  const failure = { outcome: 'Failed', message: 'No bridge vmbr7', endTime: minutesAgo(2) } as const;
  const history = [101, 102].map((vmid) => endedEntry(vmid, { ...failure, id: `${plan.id}-${vmid}` }));
  return policyWith({ plan, history, imbalance: { value: '32.0%', tolerance: '20.0%' } });
}

export const OVERDUE = { lastEvaluationTime: minutesAgo(9), nextEvaluationTime: minutesAgo(4) };
export const MIGRATING = {
  activity: 'Migrating',
  migrations: [runningEntry(101, { progress: '40%', intentTime: minutesAgo(9) })],
};

export function stalledConditions(reason: Reason, message: string): readonly Condition[] {
  return [condition('Ready', 'False', reason, message), condition('Stalled', 'True', reason, message)];
}

interface ProblemState {
  readonly title: string;
  /** Part of the problem's message. */
  readonly detail: string;
  readonly objects: readonly Stored[];
}

/** States that have exactly one problem each. */
export const PROBLEM_STATES: readonly ProblemState[] = [
  { title: 'No operator responds', detail: 'watches this namespace', objects: [demoPolicy({})] },
  {
    title: 'The operator is not running',
    detail: 'Lease has expired',
    objects: [policyWith(MIGRATING), leaseRenewed(4)],
  },
  { title: 'The status is stale', detail: 'An evaluation is overdue', objects: [policyWith(OVERDUE)] },
  {
    title: 'The status may be stale',
    detail: 'the operator has stopped',
    objects: [policyWith({ ...OVERDUE, ...MIGRATING })],
  },
  {
    title: 'The cluster has no quorum',
    detail: 'Bring its nodes back',
    objects: [
      policyWith({ conditions: [condition('Ready', 'False', 'ClusterNotReady')] }),
      clusterWith({ conditions: [condition('Ready', 'False', 'NotQuorate', 'Bring its nodes back.')] }),
    ],
  },
  {
    title: 'pve3 is offline',
    detail: '1 guest: db (300)',
    objects: [
      policyWith({ nodes: threeNodes('pve3') }),
      reportWith([{ vmid: 300, name: 'db', node: 'pve3', reason: 'NodeUnavailable' }], 'pve3'),
    ],
  },
  {
    title: '2 migrations failed recently',
    detail: 'vm-102 (102) to pve2: No bridge vmbr7',
    objects: [failedPlanPolicy()],
  },
  {
    title: 'The drain of pve1 is stuck',
    detail: '100 (locked)',
    objects: [
      policyWith(
        {
          conditions: [condition('Drained', 'False', 'GuestsLeft', 'These cannot leave now: 100 (locked).')],
        },
        placement({ drainNodes: ['pve1'] }),
      ),
    ],
  },
  {
    title: 'The required placement cannot be met',
    detail: 'needs 4 nodes',
    objects: [
      policyWith({
        conditions: stalledConditions('RuleConflict', "Rule 'db' needs 4 nodes."),
        evaluation: { result: 'Balanced', summary: 'The imbalance is within the tolerance.' },
      }),
    ],
  },
  {
    title: 'The cluster would not survive a node loss',
    detail: '3 guests have no place',
    objects: [
      policyWith(
        {
          conditions: [
            condition(
              'SurvivesNodeLoss',
              'False',
              'NoRoomForFailures',
              'If pve1 is lost, 3 guests have no place.',
            ),
          ],
        },
        placement({ failures: 1 }),
      ),
    ],
  },
  {
    title: 'Maintenance kernel is stalled',
    detail: 'pve2 did not return',
    objects: [
      policyWith(),
      demoMaintenance({
        conditions: stalledConditions('NodeFailed', 'pve2 did not return.'),
        nodes: [{ name: 'pve2', state: 'Failed', since: minutesAgo(9) }],
      }),
    ],
  },
];
