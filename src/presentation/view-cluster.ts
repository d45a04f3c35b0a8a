import { stringify } from 'yaml';
import { isSuspended } from '../api/suspension.ts';
import { parseDuration } from '../lib/duration.ts';
import { formatTime } from '../lib/timestamp.ts';
import { planAwaitingApproval } from '../policy/evaluation/approval.ts';
import { startCondition } from '../policy/evaluation/kept-relief.ts';
import { earliestOpenTime, nextGap, windowProblem } from '../policy/windows.ts';
import { BALANCE_POLICIES, type StoredPolicy } from '../resources/kinds.ts';
import { policyOf } from '../resources/stored-policy.ts';
import { viewLoadSeries } from './charts/view-load-series.ts';
import {
  type ClusterFacts,
  groupByCluster,
  type StoredClusterFacts,
  type VisibleObjects,
} from './cluster-facts.ts';
import { hidesActivity, leadingMaintenance, summarizeCluster } from './cluster-headline.ts';
import type { ClusterView, GuestWork, PlanView, PolicyView } from './cluster-view.ts';
import { currentNodes, offlineNames, unavailableNodes } from './current-nodes.ts';
import { guestFates } from './guest-fates.ts';
import { viewGuestHolds } from './guest-holds.ts';
import { hasHistory, withMergedHistory } from './merged-history.ts';
import { describeNextMigrations, planHeading } from './plan-heading.ts';
import { maintenanceProblems } from './problems/condition-problems.ts';
import {
  approvalState,
  maintenanceMessage,
  noteBesideButton,
  type PolicyFacts,
  readyRemarks,
} from './readiness.ts';
import { storedJob } from './stored-job.ts';
import { viewStrategyAdvice } from './strategy-advice.ts';
import { viewFailover } from './view-failover.ts';
import { isBlockedAhead, isMaintaining, viewMaintenance } from './view-maintenance.ts';
import { viewHistory, viewPlan } from './view-migrations.ts';
import { viewNodes } from './view-nodes.ts';

/** Returns a view for each policy and for each cluster without a policy, sorted by name. */
export function viewClusters(objects: VisibleObjects, now: number): readonly ClusterView[] {
  const views = withUniqueNames(groupByCluster(objects)).map((facts) => viewStoredCluster(facts, now));
  return views.toSorted((a, b) => a.name.localeCompare(b.name, 'en'));
}

function viewStoredCluster(facts: StoredClusterFacts, now: number): ClusterView {
  const { id, clusterKey, policy, reports } = facts;
  const view = viewCluster(facts, now);
  return {
    ...view,
    ...headingFields(facts, view, now),
    id,
    clusterKey,
    reportsVersion: reports.map(({ metadata }) => metadata.resourceVersion).join(),
    approvable: policy && leadingPlan(facts, view) ? approvablePlan(policy, now) : undefined,
  };
}

type PlanAndProblems = Pick<ClusterView, 'plan' | 'problems'>;

/** Returns the policy's plan if the page opens with it. A maintenance and a grave problem take its place. */
function leadingPlan(facts: ClusterFacts, { plan, problems }: PlanAndProblems): PlanView | undefined {
  return leadingMaintenance(facts) || plan?.maintenance || hidesActivity(problems) ? undefined : plan;
}

/** Returns the plan's heading, and a message that does not repeat it. */
function headingFields(facts: StoredClusterFacts, shown: PlanAndProblems, now: number) {
  const { name, policy } = facts;
  const plan = policy?.status?.plan;
  const view = leadingPlan(facts, shown);
  if (!policy || !plan?.migrationCount || !view) return {};
  return {
    planHeading: planHeading({ name, policy, plan, view, problems: shown.problems }, now),
    why: summarizeCluster(facts, now, { messageOf: readyRemarks, noteOf: noteBesideButton }).why,
  };
}

/** Builds the fields of a cluster view that do not require Kubernetes, so that snapshots can be shown too. */
export function viewCluster(facts: ClusterFacts, now: number): Omit<ClusterView, 'id' | 'reportsVersion'> {
  const { name, policy, maintenances } = facts;
  const summary = summarizeCluster(facts, now, { noteOf: noteBesideButton });
  const isLed = leadingMaintenance(facts) !== undefined;
  const view = {
    name,
    ...summary,
    // A maintenance's message stands beside its progress.
    ...(isLed && { why: '' }),
    plan: withOfflineNodes(viewPlan(facts), facts),
    maintenances: maintenances.map((each) => ({
      ...viewMaintenance(each),
      // A warning has the message of a maintenance that is blocked ahead.
      message: isBlockedAhead(each) ? '' : maintenanceMessage(each, noteBesideButton),
      // The problems have the message of its Ready condition already, or the cause of that message.
      ...(maintenanceProblems(each).length > 0 && { message: noteBesideButton(each) ?? '' }),
    })),
    guestWork: viewGuestWork(facts, now),
    ...((policy || maintenances.length > 0 || hasHistory(facts.cluster)) && { history: viewHistory(facts) }),
  };
  if (!policy) return { ...view, scales: [], nodes: [] };
  const { status = {} } = policy;
  const leading = leadingPlan(facts, view);
  return {
    ...view,
    nextMigrations: leading && describeNextMigrations(leading),
    strategyAdvice: isMaintaining(facts) ? undefined : viewStrategyAdvice(policy),
    // Migrations postpone evaluations, and beside a maintenance's message, a countdown would seem to be its own.
    next: status.activity === 'Migrating' || isLed ? undefined : status.nextEvaluationTime,
    failover: viewFailover(facts, now),
    policy: viewSettings(policy, name),
    evaluated: status.lastEvaluationTime,
    ...viewNodes(facts, now),
    loadSeries: viewLoadSeries(withMergedHistory(facts), parseDuration(policy.spec.interval) ?? 0),
    blocked: status.plan?.blocked ?? [],
  };
}

function viewGuestWork(facts: ClusterFacts, now: number): GuestWork {
  const { policy, maintenances } = facts;
  const { plan, migrations = [], cooldowns = [] } = policy?.status ?? {};
  return {
    ...viewGuestHolds(facts, now),
    migrations: [
      ...migrations,
      ...maintenances.flatMap(({ metadata, status }) =>
        (status?.migrations ?? []).map((entry) => ({ ...entry, maintenance: metadata.name })),
      ),
    ],
    planned: plan && storedJob(plan).migrations,
    cooldowns: cooldowns.filter(({ until }) => Date.parse(until) > now),
    fates: maintenances.flatMap((each) => guestFates(each, now)),
    unavailableNodes: unavailableNodes(facts),
    // A view of a state file has just read the cluster.
    reportTime: facts.commands ? undefined : policy?.status?.lastEvaluationTime,
  };
}

/** Marks the waiting migrations that need an offline node. A plan that runs or awaits approval keeps them. */
function withOfflineNodes(plan: PlanView | undefined, facts: ClusterFacts): PlanView | undefined {
  const offline = offlineNames(currentNodes(facts));
  const migrations = (plan?.migrations ?? []).map((migration) => {
    const node = offline.find((name) => name === migration.source || name === migration.target);
    return node && migration.state === 'Waiting'
      ? { ...migration, error: `It is skipped while ${node} is offline.` }
      : migration;
  });
  return plan && { ...plan, migrations };
}

function approvablePlan(policy: StoredPolicy, now: number): ClusterView['approvable'] {
  if (isSuspended(policy) || approvalState(policy) === 'Approved') return undefined;
  const pending = planAwaitingApproval(policyOf(policy), now);
  return (
    pending && {
      id: pending.plan.id,
      expires: formatTime(pending.expires),
      window: describeWindow(policy, now),
    }
  );
}

/** Says in which window an approved plan would run. Returns undefined if no window limits it. */
function describeWindow({ spec: { windows }, status }: StoredPolicy, now: number): string | undefined {
  if (windowProblem(windows) !== undefined) return undefined;
  const opens = earliestOpenTime(windows, now);
  if (opens > now)
    return `The next window opens at ${formatTime(opens)}. The plan runs then, if it is ${startCondition(status?.plan?.basis)}.`;
  const gap = nextGap(windows, now);
  return gap && `The window is open until ${formatTime(gap.closes)}.`;
}

function viewSettings(policy: PolicyFacts, clusterName: string): PolicyView {
  const { metadata, spec } = policy;
  const { apiVersion, kind } = BALANCE_POLICIES;
  const { namespace = '', name = clusterName } = metadata ?? {};
  const place = namespace === '' ? {} : { namespace };
  return {
    namespace,
    name,
    suspended: isSuspended(policy),
    summary: `${spec.strategy}, ${spec.mode}, tolerance ${spec.tolerance}`,
    yaml: stringify({ apiVersion, kind, metadata: { name, ...place }, spec }),
  };
}

/** Makes names unique. Several policies may refer to one cluster, and namespaces may reuse a cluster name. */
function withUniqueNames(clusters: readonly StoredClusterFacts[]): readonly StoredClusterFacts[] {
  const named = Map.groupBy(clusters, ({ name }) => name);
  return clusters.map((facts) =>
    named.get(facts.name)?.length === 1
      ? facts
      : { ...facts, name: `${facts.name} (${facts.id.replace(/^[a-z]+\//, '')})` },
  );
}
