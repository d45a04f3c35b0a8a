import { type ConditionUpdate, withConditions } from '../../api/condition-updates.ts';
import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import { nodeVerdicts } from '../../balancing/capacity/node-loss.ts';
import type { NodeVerdict } from '../../balancing/model/failover-verdict.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { evaluationOf } from '../../policy/evaluation/findings.ts';
import { drainedCondition } from '../../policy/status/drained-condition.ts';
import { appendLoadSample } from '../../policy/status/load-series.ts';
import { nodeFailoverStatus } from '../../policy/status/node-loss-condition.ts';
import { planStatusFields } from '../../policy/status/plan-status.ts';
import {
  dataProblem,
  evaluatedConditions,
  SHOWN_SEPARATELY,
  summarize,
} from '../../policy/status/policy-conditions.ts';
import { viewLoadSeries } from '../../presentation/charts/view-load-series.ts';
import type { ClusterView, FailoverView, NodeView } from '../../presentation/cluster-view.ts';
import { viewCluster } from '../../presentation/view-cluster.ts';
import { type ReportContents, reportContents } from '../../resources/report-contents.ts';
import { explainCheck } from '../check/explained-check.ts';
import { type LoadedCluster, type PlanOptions, settingsFor } from '../plan/cluster-source.ts';
import { type ExplainedPlan, explainPlan } from '../plan/explained-plan.ts';
import { pageAssets } from './assets.ts';
import { savedDocument } from './document.ts';
import { publishState, type UiFeed } from './feed.ts';

/** What the web UI shows without the operator. */
export interface PlanPage {
  readonly explained: ExplainedPlan;
  readonly view: ClusterView;
}

interface FailoverResult {
  /** Undefined unless the policy requires failover capacity. */
  readonly failover?: FailoverView | undefined;
  readonly verdicts?: readonly NodeVerdict[];
}

const NO_QUORUM = {
  type: 'Ready',
  status: 'False',
  reason: 'NotQuorate',
  message: 'Nothing can migrate. Run `pvecm status` on a node.',
} as const;

const FAILOVER_CONDITIONS = {
  Yes: { type: 'SurvivesNodeLoss', status: 'True', reason: 'RoomForFailures' },
  No: { type: 'SurvivesNodeLoss', status: 'False', reason: 'NoRoomForFailures' },
  Unknown: { type: 'SurvivesNodeLoss', status: 'Unknown', reason: 'DataIncomplete' },
} as const;

/** How often a live cluster is read. Reading a large one takes seconds and puts load on its nodes. */
export const REFRESH_MS = 30_000;

/**
 * The CPU time limit for the failover check. It is short because the web UI's server cannot respond during
 * the check.
 */
const FAILOVER_CPU_MS = 2_000;

/**
 * Makes a plan, and adds the result of `cslb check` if the policy has `placement.failures`.
 *
 * @param examinations Guest configurations and migration preconditions that were already read, by VMID. They
 *   make the failover check cheap, so each node then gets a failover result even without
 *   `placement.failures`.
 */
export async function explainForUi(
  loaded: LoadedCluster,
  planOptions: PlanOptions,
  signal: AbortSignal,
  examinations?: ReadonlyMap<number, GuestExamination>,
): Promise<PlanPage> {
  const explained = await explainPlan(loaded, planOptions, signal, examinations);
  const failover = await checkFailover(loaded, explained.policy, examinations);
  return { explained, view: viewOfflinePlan(explained, loaded, failover) };
}

async function checkFailover(
  loaded: LoadedCluster,
  policy: BalancePolicy,
  examinations: ReadonlyMap<number, GuestExamination> | undefined,
): Promise<FailoverResult> {
  const isRequired = policy.spec.placement.failures !== undefined;
  if (!isRequired && examinations === undefined) return {};
  const examine: LoadedCluster['examine'] = async ({ vmid }) =>
    examinations?.get(vmid) ?? { kind: 'Unread', detail: 'it has not been read yet' };
  const facts = await loaded.failoverFacts();
  const check = await explainCheck(
    { ...loaded, ...(examinations && { examine }), failoverFacts: async () => facts },
    settingsFor(policy),
    {},
    FAILOVER_CPU_MS,
  );
  const verdicts = nodeVerdicts(check).map((verdict) => ({
    ...verdict,
    message: present([verdict.message, facts.assumption]).join(' '),
  }));
  const { answer, message } = check;
  return { verdicts, failover: isRequired ? { answer, message } : undefined };
}

/** Returns the conditions of a BalancePolicy with this plan, except for `SurvivesNodeLoss`. */
function conditionsOf(
  { made, policy }: ExplainedPlan,
  { inventory, unseen }: LoadedCluster,
): readonly ConditionUpdate[] {
  const { cluster, quorate } = inventory;
  // Use `Acting`, because other activities add advice about the policy's mode to the condition messages. That
  // advice does not apply without the operator.
  const activity = { kind: 'Acting' } as const;
  const { spec } = policy;
  return [
    ...evaluatedConditions(made, activity, dataProblem(cluster)).map((each) =>
      each.type === 'Ready' && !quorate ? NO_QUORUM : each,
    ),
    drainedCondition({ spec, cluster, seesAllGuests: unseen().length === 0, plan: made, activity }),
  ];
}

/** A web UI data source that shows the plans for one Proxmox cluster. It does not need Kubernetes. */
export interface PlanFeed extends UiFeed {
  show(page: PlanPage): void;
  /** Marks the data as stale until the next `show`. */
  fail(message: string, now: number): void;
}

export function createPlanFeed(source: string, first: PlanPage): PlanFeed {
  let latest = first;
  let samples = withSample([], first.explained);
  const published = publishState({
    source,
    clusters: [first.view],
    outage: null,
    denials: undefined,
  });
  const { publish, state } = published;
  return {
    ...published,
    guests: async () => [contentsOf(latest.explained)],
    show(page) {
      latest = page;
      samples = withSample(samples, page.explained);
      const loadSeries = viewLoadSeries({ loadSeries: samples }, REFRESH_MS);
      publish({ clusters: [{ ...page.view, loadSeries }], outage: null });
    },
    fail(message, now) {
      const since = state().outage?.since ?? new Date(now).toISOString();
      publish({ outage: { since, message } });
    },
  };
}

/** Renders a plan as a self-contained HTML file. */
export async function renderPlanHtml(page: PlanPage): Promise<string> {
  const date = new Date(page.explained.time).toISOString().slice(0, 16).replace('T', ' ');
  const state = createPlanFeed(`Read ${date} UTC`, page).state();
  const guests = Object.fromEntries(state.clusters.map(({ id }) => [id, [contentsOf(page.explained)]]));
  return savedDocument(await pageAssets(), { state, guests });
}

function contentsOf({ name, guests }: ExplainedPlan): ReportContents {
  return reportContents(name, guests.nodes, guests.guests);
}

/**
 * Builds the cluster view for a plan that was made without the operator. The plan is converted to a
 * BalancePolicy status, so that `viewCluster` can be reused.
 */
function viewOfflinePlan(
  plan: ExplainedPlan,
  loaded: LoadedCluster,
  { failover, verdicts }: FailoverResult,
): ClusterView {
  const { name, made, time, movability } = plan;
  const evaluated = formatTime(time);
  const verdict = failover ? [{ ...FAILOVER_CONDITIONS[failover.answer], message: failover.message }] : [];
  const spec = { ...plan.policy.spec, clusterRef: { name } };
  const status = {
    ...planStatusFields(made, 'offline', evaluated),
    conditions: withConditions([], [...conditionsOf(plan, loaded), ...verdict], 0, time),
    evaluation: evaluationOf(made, undefined, time),
    lastEvaluationTime: evaluated,
    movability,
  };
  const view = viewCluster(
    { name, policy: { spec, status }, maintenances: [], reports: [contentsOf(plan)] },
    time,
  );
  const nodes = verdicts ? view.nodes.map((node) => withVerdict(node, verdicts)) : view.nodes;
  return {
    ...view,
    id: `plan/${name}`,
    reportsVersion: evaluated,
    nodes,
    loadSeries: undefined,
    why: made.result.kind !== 'Undecided' ? summarize(made, SHOWN_SEPARATELY) : '',
    notes: plan.notesBesideStatus,
    failover,
  };
}

function withVerdict(node: NodeView, verdicts: readonly NodeVerdict[]): NodeView {
  if (node.state === 'Offline') return node;
  const unchecked = { answer: 'Unknown', message: 'The check ran out of time. Run `cslb check`.' } as const;
  const verdict = verdicts.find(({ name }) => name === node.name);
  if (verdict === undefined) return { ...node, failover: unchecked };
  const { guestsDown = 0 } = nodeFailoverStatus(verdict);
  return { ...node, failover: { answer: verdict.answer, message: verdict.message, guestsDown } };
}

function withSample(samples: readonly string[], { made, policy, time }: ExplainedPlan): readonly string[] {
  const { drainNodes } = policy.spec.placement;
  return appendLoadSample(samples, {
    timeMs: time,
    nodes: made.nodes,
    drainNodes,
    intervalMs: REFRESH_MS,
    migrated: 0,
  });
}
