import type { StoredPolicy } from '../../controllers/resources.ts';
import { orAborted } from '../../lib/abort.ts';
import { isOperatorError, usageError } from '../../lib/errors.ts';
import { factsOfPolicy, type VisibleObjects } from '../../presentation/cluster-facts.ts';
import { summarizeCluster } from '../../presentation/cluster-headline.ts';
import type { Problem } from '../../presentation/cluster-view.ts';
import { findProblems } from '../../presentation/problems/find-problems.ts';
import { readyOf } from '../../presentation/readiness.ts';
import { nextEvaluation, relativeTime } from '../../presentation/relative-time.ts';
import { dashboard } from '../terminal/dashboard.ts';
import { canRedraw, createLiveScreen, type ScreenSize } from '../terminal/live-screen.ts';
import { type Observation, observe } from '../terminal/observation.ts';
import { type ItemColumn, printable, tableOf } from '../terminal/table.ts';
import { type Answer, type PolicyRequest, policyCommand, reportOf, titleOf } from './policy-command.ts';

const OPTIONS = {
  watch: { short: 'w', help: 'keep the screen up to date until Ctrl-C' },
} as const;
type StatusRequest = PolicyRequest<typeof OPTIONS>;

const REFRESH_MS = 2_000;

export const status = policyCommand({
  name: 'status',
  about: `Shows a cluster's problems, what its policy is doing, the node loads and the latest migrations. Several policies get a line each.`,
  options: OPTIONS,
  examples: ['status', 'status lab --watch', 'status --all-namespaces'],
  answer: (request) => (request.values.watch ? watch(request) : read(request)),
});

async function read(request: StatusRequest): Promise<Answer> {
  const objects = await request.clusters.forStatus(request.io.clock.now());
  const lines = render(objects, undefined, request, request.io.screenSize());
  return {
    lines,
    reports: objects.policies.map((policy) => statusReport(policy, objects, request.io.clock.now())),
  };
}

async function watch(request: StatusRequest): Promise<Answer> {
  const { io } = request;
  if (!canRedraw(io)) {
    throw usageError('--watch needs a terminal: elsewhere use `kubectl get bpol --watch`.');
  }
  let objects = await request.clusters.forStatus(io.clock.now());
  let before: Observation | undefined;
  let trouble: readonly string[] = [];
  const signal = io.stopSignal();
  const screen = createLiveScreen(io);
  const draw = (size: ScreenSize) => [
    ...trouble,
    ...render(objects, before, request, { ...size, rows: size.rows - trouble.length }),
  ];
  try {
    while (!signal.aborted) {
      const [policy] = objects.policies;
      before = policy && observe(before, policy, io.clock.now());
      screen.show(draw);
      try {
        await io.clock.sleep(REFRESH_MS, signal);
        objects = await orAborted(request.clusters.forStatus(io.clock.now()), signal);
        trouble = [];
      } catch (error) {
        if (signal.aborted) break;
        if (!isOperatorError(error, 'ApiServerUnavailable')) throw error;
        trouble = [request.style('red', printable(`Out of date: ${error.message}`))];
      }
    }
  } finally {
    screen.end();
  }
  return {
    lines: [],
    reports: objects.policies.map((policy) => statusReport(policy, objects, request.io.clock.now())),
  };
}

function render(
  objects: VisibleObjects,
  observation: Observation | undefined,
  request: StatusRequest,
  size: ScreenSize,
): readonly string[] {
  const [policy] = objects.policies;
  return policy && objects.policies.length === 1
    ? onePolicy(observation ?? observe(undefined, policy, request.io.clock.now()), objects, request, size)
    : policyTable(objects, request);
}

function onePolicy(
  observation: Observation,
  objects: VisibleObjects,
  request: StatusRequest,
  { columns, rows }: ScreenSize,
): readonly string[] {
  const { io, style, wrap, commandFor } = request;
  const { policy } = observation;
  const now = io.clock.now();
  const next = policy.status?.nextEvaluationTime;
  const { headline, why, problems } = summarizeCluster(factsOfPolicy(policy, objects), now);
  const activity = `${why} ${next ? nextEvaluation(next, now) : ''}`.trim();
  const above = [
    `${style('bold', titleOf(policy))}, ${policy.spec.mode}${policy.spec.suspend ? ', suspended' : ''}`,
    ...(problems.length === 0 ? wrap(headline) : problemLines(problems, request)),
    ...(activity === '' ? [] : wrap(activity)),
    ...(policy.status?.activity === 'AwaitingApproval'
      ? [`Approve it with: ${commandFor('approve', policy)}`]
      : []),
    '',
  ];
  const view = { columns, rows: rows - above.length - 1, now, style };
  return policy.status?.nodes === undefined
    ? above.slice(0, -1)
    : [...above, ...dashboard(observation, view)];
}

function problemLines(problems: readonly Problem[], { io, style, wrap }: StatusRequest): readonly string[] {
  return problems.flatMap(({ severity, title, message, since }) => {
    const age = since === undefined ? '' : ` (${relativeTime(since, io.clock.now(), 'starts', 'since')})`;
    return wrap(`${severity}: ${title}${age}. ${message}`).map((line) =>
      style(severity === 'Critical' ? 'red' : 'yellow', line),
    );
  });
}

function policyTable(objects: VisibleObjects, request: StatusRequest): readonly string[] {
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
    { title: 'MIGRATING', align: 'right', cell: ({ status }) => String(status?.migrations?.length ?? 0) },
  ];
  return [
    ...tableOf(policies, columns, style),
    ...[...problems].flatMap(([policy, found]) =>
      found.length === 0 ? [] : ['', style('bold', titleOf(policy)), ...problemLines(found, request)],
    ),
  ];
}

function statusReport(
  policy: StoredPolicy,
  objects: VisibleObjects,
  now: number,
): ReturnType<typeof reportOf> {
  const { spec, status = {} } = policy;
  const { status: ready, message } = readyOf(policy);
  return reportOf(policy, {
    mode: spec.mode,
    suspend: spec.suspend,
    ready,
    message,
    activity: status.activity ?? null,
    imbalance: status.imbalance?.value ?? null,
    tolerance: status.imbalance?.tolerance ?? null,
    nextEvaluationTime: status.nextEvaluationTime ?? null,
    nodes: status.nodes ?? [],
    migrations: status.migrations ?? [],
    problems: findProblems(factsOfPolicy(policy, objects), now),
  });
}
