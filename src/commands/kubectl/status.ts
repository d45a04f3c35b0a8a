import { isSuspended } from '../../api/suspension.ts';
import { isAboutPermission } from '../../balancing/model/block.ts';
import { orAborted } from '../../lib/abort.ts';
import { isOperatorError, usageError } from '../../lib/errors.ts';
import {
  type ClusterFacts,
  type FactsWithPolicy,
  factsOfPolicy,
  groupByCluster,
  type VisibleObjects,
} from '../../presentation/cluster-facts.ts';
import { asksForApproval, summarizeCluster } from '../../presentation/cluster-headline.ts';
import { currentNodes } from '../../presentation/current-nodes.ts';
import { statusesOf } from '../../presentation/merged-history.ts';
import { findProblems } from '../../presentation/problems/find-problems.ts';
import { describePause, readyOf } from '../../presentation/readiness.ts';
import { isRunning } from '../../presentation/view-maintenance.ts';
import { clusterHistory, viewPlan } from '../../presentation/view-migrations.ts';
import type { StoredPolicy } from '../../resources/kinds.ts';
import { dashboard, type Observation, observe } from '../terminal/dashboard.ts';
import { canRedraw, createLiveScreen, type ScreenSize } from '../terminal/live-screen.ts';
import { maintenancePicture } from '../terminal/maintenance-picture.ts';
import { plainStyle } from '../terminal/style.ts';
import { type ItemColumn, printable, tableOf } from '../terminal/table.ts';
import {
  type CommandOutput,
  type PolicyCommandInput,
  policyCommand,
  reportOf,
  titleOf,
  type ViewInput,
} from './shared/policy-command.ts';
import { readVisibleObjects } from './shared/selection.ts';
import { problemLines, verdictLines } from './shared/verdict-lines.ts';

const REFRESH_MS = 2_000;

export const status = policyCommand({
  name: 'status',
  about: [
    "Shows a cluster's problems, what its policy is doing, the node loads and the latest migrations. " +
      'Several policies get a line each.',
  ],
  options: { watch: { short: 'w', help: 'keep the screen up to date until Ctrl-C' } },
  examples: ['status', 'status lab --watch', 'status --all-namespaces'],
  execute: async (request) =>
    request.values.watch ? follow(request) : showStatus(await readObjects(request), request),
});

export function showStatus(objects: VisibleObjects, request: ViewInput): CommandOutput {
  const size = request.io.screenSize();
  const lines = render(objects, undefined, request, size);
  const hasScrolled = request.io.isTerminal && lines.length >= size.rows;
  return {
    lines: hasScrolled ? [...lines, ...repeatedProblems(objects, request)] : lines,
    ...finish(objects, request),
  };
}

function readObjects(request: PolicyCommandInput): Promise<VisibleObjects> {
  return readVisibleObjects(request, { orMaintenances: true });
}

/**
 * Returns the JSON report for each policy. If there is no policy, prints an error and returns exit code 2,
 * which scripts rely on.
 */
function finish(objects: VisibleObjects, { io }: ViewInput): Omit<CommandOutput, 'lines'> {
  const reports = objects.policies.map((policy) => statusReport(policy, objects, io.clock.now()));
  if (reports.length > 0) return { reports };
  const only = objects.maintenances.length > 0 ? ', only NodeMaintenances' : '';
  io.stderr.write(`kubectl cslb: there is no BalancePolicy${only}.\n`);
  return { reports, exitCode: 2 };
}

/**
 * Returns the problem lines to print again at the end of long output, where they stay visible. Returns no
 * lines unless exactly one policy is shown.
 */
function repeatedProblems(objects: VisibleObjects, request: ViewInput): readonly string[] {
  const [policy, ...others] = objects.policies;
  if (!policy || others.length > 0) return [];
  return problemLines(findProblems(factsOfPolicy(policy, objects), request.io.clock.now()), request);
}

async function follow(request: PolicyCommandInput): Promise<CommandOutput> {
  const { io } = request;
  if (!canRedraw(io)) {
    throw usageError('--watch needs a terminal: elsewhere use `kubectl get bpol --watch`.');
  }
  let objects = await readObjects(request);
  let before: Observation | undefined;
  let staleWarning: readonly string[] = [];
  const signal = io.stopSignal();
  const screen = createLiveScreen(io);
  const draw = (size: ScreenSize) => [
    ...staleWarning,
    ...render(objects, before, request, { ...size, rows: size.rows - staleWarning.length }),
  ];
  try {
    while (!signal.aborted) {
      const [policy] = objects.policies;
      before = policy && observe(before, statusWithAllMigrations(policy, objects), io.clock.now());
      screen.show(draw);
      try {
        await io.clock.sleep(REFRESH_MS, signal);
        objects = await orAborted(readObjects(request), signal);
        staleWarning = [];
      } catch (error) {
        if (signal.aborted) break;
        if (!isOperatorError(error, 'ApiServerUnavailable')) throw error;
        staleWarning = [request.style('red', printable(`Out of date: ${error.message}`))];
      }
    }
  } finally {
    screen.end();
  }
  return { lines: [], ...finish(objects, request) };
}

function render(
  objects: VisibleObjects,
  observation: Observation | undefined,
  request: ViewInput,
  size: ScreenSize,
): readonly string[] {
  const [policy] = objects.policies;
  const others = clustersWithoutPolicy(objects, request);
  if (!policy) return others.slice(1);
  const lines =
    objects.policies.length === 1
      ? onePolicy(
          factsOfPolicy(policy, objects),
          observation ?? observe(undefined, statusWithAllMigrations(policy, objects), request.io.clock.now()),
          request,
          { ...size, rows: size.rows - others.length },
        )
      : policyTable(objects, request);
  return [...lines, ...others];
}

/** Adds the migrations of the cluster's NodeMaintenances to the policy's status, so that the tables show all. */
function statusWithAllMigrations(policy: StoredPolicy, objects: VisibleObjects) {
  const facts = factsOfPolicy(policy, objects);
  const migrations = statusesOf(facts).flatMap((each) => each.migrations ?? []);
  return { ...facts.policy.status, migrations, history: clusterHistory(facts) };
}

/**
 * Lists the problems and maintenances of clusters that have no policy. Returns no lines if the command line
 * names a policy.
 */
function clustersWithoutPolicy(objects: VisibleObjects, request: ViewInput): readonly string[] {
  if (request.policyName !== undefined) return [];
  return groupByCluster(objects).flatMap((facts) => {
    if (facts.policy) return [];
    const { why } = summarizeCluster(facts, request.io.clock.now());
    const activity = facts.maintenances.length > 0 && why !== '' ? request.wrap(why) : [];
    const lines = [
      ...verdictLines(facts, request).warnings,
      ...maintenanceLines(facts, request, request.io.screenSize()),
      ...activity,
    ];
    const title = facts.cluster ? titleOf(facts.cluster) : `PveCluster ${facts.name}`;
    return lines.length === 0 ? [] : ['', request.style('bold', title), ...lines];
  });
}

/** Whether some guests cannot move, and the plan lists guests that no setting frees. */
function listsBoundGuests({ status: { movability, plan } = {} }: StoredPolicy): boolean {
  const isListed = plan?.blocked?.some(({ reason }) => !isAboutPermission(reason)) === true;
  return isListed && movability !== undefined && movability.movable < movability.guests;
}

function onePolicy(
  facts: FactsWithPolicy,
  observation: Observation,
  request: ViewInput,
  { columns, rows }: ScreenSize,
): readonly string[] {
  const { policy } = facts;
  const { io, style, commandFor } = request;
  const now = io.clock.now();
  const pointer =
    listsBoundGuests(policy) && !facts.commands
      ? `For the reasons, run \`${commandFor('plan', policy)}\`.`
      : '';
  const { isStale, verdict, movability, activity, problems } = verdictLines(facts, request, { pointer });
  const outlook = isStale ? undefined : viewPlan(facts)?.outlook;
  const above = [
    `${style('bold', titleOf(policy))}, mode ${policy.spec.mode}${isSuspended(policy) ? `, ${describePause(policy)}` : ''}, strategy ${policy.spec.strategy}`,
    ...verdict,
    ...maintenanceLines(facts, request, { columns, rows }),
    ...movability,
    ...activity,
    ...(outlook ? request.wrap(outlook) : []),
    ...(asksForApproval(policy, problems) ? [`Approve it with: ${commandFor('approve', policy)}`] : []),
    '',
  ];
  const caption = isStale ? ['Last known state, which may have changed:'] : [];
  const view = {
    columns,
    rows: rows - above.length - caption.length - 1,
    now,
    style: isStale ? plainStyle : style,
  };
  const options = { nodes: currentNodes(facts), explainsBalance: false };
  return policy.status?.nodes === undefined
    ? above.slice(0, -1)
    : [...above, ...caption, ...dashboard(observation, view, options)];
}

/** Draws the maintenances that are working on a node, which matter more than anything but a problem. */
function maintenanceLines(
  { maintenances }: ClusterFacts,
  { io, style }: ViewInput,
  size: ScreenSize,
): readonly string[] {
  const view = { ...size, style, now: io.clock.now() };
  return maintenances.filter(isRunning).flatMap((maintenance) => maintenancePicture(maintenance, view));
}

function policyTable(objects: VisibleObjects, request: ViewInput): readonly string[] {
  const { io, style } = request;
  const { policies } = objects;
  const problems = new Map(
    policies.map((policy) => [policy, findProblems(factsOfPolicy(policy, objects), io.clock.now())]),
  );
  const activityOf = (policy: StoredPolicy) =>
    style(problems.get(policy)?.length ? 'red' : 'cyan', policy.status?.activity ?? readyOf(policy).reason);
  const columns: readonly ItemColumn<StoredPolicy>[] = [
    { title: 'NAMESPACE', cell: ({ metadata }) => metadata.namespace },
    { title: 'NAME', cell: ({ metadata }) => metadata.name },
    { title: 'MODE', cell: ({ spec }) => spec.mode },
    { title: 'ACTIVITY', cell: activityOf },
    { title: 'IMBALANCE', align: 'right', cell: ({ status }) => status?.imbalance?.value ?? '-' },
    { title: 'TOLERATED', align: 'right', cell: ({ status }) => status?.imbalance?.tolerance ?? '-' },
    {
      title: 'MIGRATING',
      align: 'right',
      cell: (policy) => String(statusWithAllMigrations(policy, objects).migrations.length),
    },
  ];
  return [
    ...tableOf(policies, columns, style),
    ...[...problems].flatMap(([policy, found]) =>
      found.length === 0 ? [] : ['', style('bold', titleOf(policy)), ...problemLines(found, request)],
    ),
  ];
}

function statusReport(policy: StoredPolicy, objects: VisibleObjects, now: number) {
  const facts = factsOfPolicy(policy, objects);
  const { spec, status = {} } = facts.policy;
  const { status: ready, message } = readyOf(policy);
  return reportOf(policy, {
    mode: spec.mode,
    suspend: isSuspended(policy),
    suspension: status.suspension ?? null,
    ready,
    message,
    activity: status.activity ?? null,
    imbalance: status.imbalance?.value ?? null,
    tolerance: status.imbalance?.tolerance ?? null,
    nextEvaluationTime: status.nextEvaluationTime ?? null,
    movability: status.movability ?? null,
    nodes: status.nodes ?? [],
    migrations: status.migrations ?? [],
    problems: findProblems(facts, now),
  });
}
