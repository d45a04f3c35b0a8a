import { findCondition } from '../../api/condition-updates.ts';
import type { Condition } from '../../api/generated/condition.ts';
import { isBooting } from '../../api/node-states.ts';
import type { Reason } from '../../api/reasons.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';
import { openHarm } from '../../migrations/watch/watch-record.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import type { ClusterFacts } from '../cluster-facts.ts';
import type { ProblemView } from '../cluster-view.ts';
import { activityOf } from '../maintenance-activity.ts';
import { type PolicyFacts, predatesMaintenance } from '../readiness.ts';
import { severityOf } from './severity.ts';

/** The problem titles for specific Ready reasons. Other reasons get a default title. */
const TITLES: Readonly<Record<string, string>> = {
  Unreachable: 'Proxmox VE is unreachable',
  NotQuorate: 'The cluster has no quorum',
  Unauthorized: 'Proxmox VE rejects the credentials',
  GuestHarmed: 'A guest needs attention',
  MigrationsFailing: 'Migrations keep failing',
  MigrationsOverdue: 'A migration is overdue',
} satisfies Partial<Record<Reason, string>>;

/** Returns the problems that the conditions of a cluster's objects report. */
export function conditionProblems({ cluster, policy, maintenances }: ClusterFacts): readonly ProblemView[] {
  const clusterProblems = notReady(
    cluster?.status?.conditions,
    'ClusterNotReady',
    'The balancer cannot use the cluster',
  );
  const cause = findCondition(cluster?.status?.conditions, 'Ready')?.reason;
  // If the PveCluster is not ready or lists harmed guests, its policies and maintenances fail too. Report only the cluster's
  // problem.
  const causes = present([
    ...(clusterProblems.length > 0 ? ['ClusterNotReady', cause] : []),
    openHarm(cluster?.status ?? {}).length > 0 && 'GuestHarmed',
  ]);
  const isConsequence = ({ status }: PolicyFacts | StoredMaintenance) =>
    causes.includes(findCondition(status?.conditions, 'Ready')?.reason ?? '');
  const authorized = findCondition(cluster?.status?.conditions, 'Authorized');
  return [
    ...clusterProblems,
    ...(authorized?.reason === 'TokenExpiring'
      ? fromCondition(authorized, 'TokenExpiring', 'The token expires soon')
      : []),
    ...maintenances.filter((each) => !isConsequence(each)).flatMap(maintenanceProblems),
    ...[...maintenances, policy].flatMap((owner) =>
      fromCondition(
        findCondition(owner?.status?.conditions, 'GuestsDisplaced'),
        'GuestsDisplaced',
        'Guests are away from the node they depend on',
      ),
    ),
    ...(policy && !isConsequence(policy) ? policyProblems(policy, maintenances) : []),
  ].map((problem) => withRebootNote(problem, maintenances));
}

/**
 * Adds a note about planned reboots to a failover problem, so that a user does not reset a node that is only
 * rebooting.
 */
function withRebootNote(problem: ProblemView, maintenances: readonly StoredMaintenance[]): ProblemView {
  if (problem.kind !== 'NoFailover') return problem;
  const notes = maintenances.flatMap(({ metadata, status }) =>
    (status?.nodes ?? [])
      .filter(isBooting)
      .map(({ name }) => `Maintenance ${metadata.name} is rebooting ${name}, which should return by itself.`),
  );
  return { ...problem, message: [...notes, problem.message].join(' ') };
}

export function maintenanceProblems(maintenance: StoredMaintenance): readonly ProblemView[] {
  const { metadata, status } = maintenance;
  const activity = activityOf(maintenance);
  const wait = activity.kind === 'Waiting' && activity.until !== undefined ? 'waiting' : 'blocked';
  const state = isStalled(status?.conditions) ? 'stalled' : wait;
  const title = `Maintenance ${metadata.name} is ${state}`;
  return notReady(status?.conditions, 'MaintenanceStalled', title).map((problem) => ({ ...problem, title }));
}

function policyProblems(
  policy: PolicyFacts,
  maintenances: readonly StoredMaintenance[],
): readonly ProblemView[] {
  const conditions = policy.status?.conditions;
  const ready = findCondition(conditions, 'Ready');
  // Skip the Unknown conditions that only repeat the reason of `Ready`. A failed evaluation copies that
  // reason to every other condition.
  const findings = conditions?.filter(
    ({ status, reason }) => status !== 'Unknown' || reason !== ready?.reason,
  );
  const failover = findCondition(findings, 'SurvivesNodeLoss');
  const failoverTitle =
    failover?.status === 'False'
      ? 'The cluster would not survive a node loss'
      : 'Failover capacity is unknown';
  return [
    ...(ready?.reason === 'RuleConflict'
      ? []
      : notReady(conditions, 'PolicyNotReady', 'Balancing has stopped')),
    ...stuckDrain(findCondition(findings, 'Drained'), policy, predatesMaintenance({ policy, maintenances })),
    ...brokenRules(policy),
    ...fromCondition(failover, 'NoFailover', failoverTitle),
    ...fromCondition(
      findCondition(findings, 'DataComplete'),
      'DataIncomplete',
      'Part of the cluster is unreadable',
    ),
  ];
}

/** @param isHeldUp Whether a maintenance keeps the policy from planning the drain. */
function stuckDrain(
  drained: Condition | undefined,
  { spec, status }: PolicyFacts,
  isHeldUp: boolean,
): readonly ProblemView[] {
  const { drainNodes } = spec.placement;
  const isPlanned = status?.plan?.migrations.some(({ source }) => matchesAnyGlob(drainNodes, source));
  const title = (state: string) => `The drain of ${abbreviateList(drainNodes, 3)} is ${state}`;
  if (drained?.status !== 'False') return fromCondition(drained, 'DrainStuck', title('unconfirmed'));
  if (isPlanned && isRunning(status)) return [];
  // Default to a warning. While a plan is being executed, `Drained` has a harmless reason such as
  // `Migrating`, even if the plan moves no guest off the drained nodes.
  const severity = severityOf(drained) ?? 'Warning';
  const message = status?.evaluation?.notDrained ?? drained.message;
  return [
    { kind: 'DrainStuck', severity, title: title(isPlanned || isHeldUp ? 'waiting' : 'stuck'), message },
  ];
}

function brokenRules({ status = {} }: PolicyFacts): readonly ProblemView[] {
  const stalled = findCondition(status.conditions, 'Stalled');
  const broken = {
    kind: 'RuleBroken',
    severity: 'Warning',
    title: 'Guests violate placement rules',
  } as const;
  const violations = status.evaluation?.violations;
  const listed = violations === undefined ? [] : [{ ...broken, message: violations }];
  if (stalled?.reason === 'RuleConflict')
    return [...fromCondition(stalled, 'RuleBroken', 'The required placement cannot be met'), ...listed];
  if (listed.length > 0) return listed;
  const count = countViolations(status);
  if (count <= 0 || isRunning(status)) return [];
  const outlook = status.plan?.migrationCount ? 'The plan has not run yet.' : 'No migration is planned.';
  const message = `The last evaluation found ${countOf(count, 'violation')} of required rules. ${outlook}`;
  return [{ ...broken, message }];
}

/**
 * Counts the rule violations that the Optimize strategy found. Guests on drained nodes are not counted,
 * because the `Drained` condition reports them.
 */
function countViolations({ imbalance }: NonNullable<PolicyFacts['status']>): number {
  const { unmet = 0, undrained = 0 } = imbalance ?? {};
  return unmet - undrained;
}

function notReady(
  conditions: readonly Condition[] | undefined,
  kind: ProblemView['kind'],
  defaultTitle: string,
): readonly ProblemView[] {
  const ready = findCondition(conditions, 'Ready');
  if (!ready) return [];
  const title = TITLES[ready.reason] ?? defaultTitle;
  // A Stalled object needs manual intervention, so the problem is critical regardless of its reason.
  if (isStalled(conditions)) return [{ kind, severity: 'Critical', title, message: ready.message }];
  return fromCondition(ready, kind, title);
}

function fromCondition(
  condition: Condition | undefined,
  kind: ProblemView['kind'],
  title: string,
): readonly ProblemView[] {
  const severity = condition && severityOf(condition);
  return severity ? [{ kind, severity, title, message: condition.message }] : [];
}

function isStalled(conditions: readonly Condition[] | undefined): boolean {
  return findCondition(conditions, 'Stalled')?.status === 'True';
}

function isRunning(status: PolicyFacts['status']): boolean {
  return status?.activity === 'Migrating' || status?.activity === 'Settling';
}
