import { type ConditionUpdate, withConditions } from '../../api/condition-updates.ts';
import { nodeVerdicts } from '../../balancing/capacity/node-loss.ts';
import type { NodeVerdict } from '../../balancing/model/failover-verdict.ts';
import { lacksData } from '../../balancing/model/plan-result.ts';
import { logIfUnexpected } from '../../lib/logger.ts';
import { present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { evaluationOf } from '../../policy/evaluation/findings.ts';
import { drainedCondition } from '../../policy/status/drained-condition.ts';
import { appendLoadSample } from '../../policy/status/load-series.ts';
import { nodeFailoverStatus } from '../../policy/status/node-loss-condition.ts';
import { planStatusFields } from '../../policy/status/plan-status.ts';
import { evaluatedConditions, SHOWN_SEPARATELY, summarize } from '../../policy/status/policy-conditions.ts';
import { viewLoadSeries } from '../../presentation/charts/view-load-series.ts';
import type { ClusterView, FailoverView, NodeView } from '../../presentation/cluster-view.ts';
import { viewCluster } from '../../presentation/view-cluster.ts';
import { createExaminationCache } from '../../proxmox/guests/examination-cache.ts';
import { readGuests } from '../../proxmox/guests/read-guests.ts';
import { type ReportContents, reportContents } from '../../resources/report-contents.ts';
import { explainCheck } from '../check/explained-check.ts';
import { type Examinations, type LoadedCluster, readTimeOf } from '../connection/loaded-cluster.ts';
import { failoverFactsOf } from '../plan/loaded-planning.ts';
import { maintenanceNotes } from '../plan/maintenance-text.ts';
import { type PlanPreview, previewPlan } from '../plan/plan-preview.ts';
import { pageAssets } from './assets.ts';
import { savedDocument } from './document.ts';
import { publishState, type UiFeed } from './feed.ts';

/** What the web UI shows without the operator. */
interface PlanPage {
  readonly preview: PlanPreview;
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

/** Examines every guest that a snapshot has data for. */
export function examineRecorded({
  inventory,
  hasExamination,
  examine,
}: LoadedCluster): Promise<Examinations> {
  return readGuests(inventory.cluster.guests.filter(hasExamination), examine);
}

/**
 * Examines a live cluster's guests in the background. Call the returned function each time the cluster is
 * reloaded. That function returns the examinations that have completed so far.
 */
export function examineInBackground(first: LoadedCluster): (cluster: LoadedCluster) => Examinations {
  let latest = first;
  const cache = createExaminationCache(
    (guest) => latest.examine(guest),
    undefined,
    (error) => {
      if (!latest.signal.aborted) logIfUnexpected(latest.logger, error);
    },
  );
  return (cluster) => {
    latest = cluster;
    cache.update(cluster.inventory.cluster, cluster.inventory.proxmoxTime);
    void cache.refresh();
    return new Map([...cache.examinations()].map(([vmid, { examination }]) => [vmid, examination]));
  };
}

/** Makes a plan for a cluster whose guests were examined as far as `examinations` has them. */
export async function planPage(cluster: LoadedCluster, examinations: Examinations): Promise<PlanPage> {
  const preview = await previewPlan(cluster, [], examinations);
  const examine: LoadedCluster['examine'] = async ({ vmid }) =>
    examinations.get(vmid) ?? { kind: 'Unread', detail: 'it has not been read yet' };
  // The check is cheap without reading guests, so each node gets a verdict even without `placement.failures`.
  return { preview, view: await viewOfflinePlan(preview, await checkFailover({ ...cluster, examine })) };
}

/** Renders a plan as a self-contained HTML file. */
export async function renderPlanHtml(preview: PlanPreview): Promise<string> {
  const { cluster } = preview;
  const view = await viewOfflinePlan(preview, requiresFailover(cluster) ? await checkFailover(cluster) : {});
  const state = createPlanFeed(`Read ${readTimeOf(cluster)}`, { preview, view }).state();
  return savedDocument(await pageAssets(), { state, guests: { [view.id]: [contentsOf(preview)] } });
}

function requiresFailover({ policy }: LoadedCluster): boolean {
  return policy.spec.placement.failures !== undefined;
}

async function checkFailover(cluster: LoadedCluster): Promise<FailoverResult> {
  const check = await explainCheck(cluster, {}, { cpuMs: FAILOVER_CPU_MS });
  const verdicts = nodeVerdicts(check).map((verdict) => ({
    ...verdict,
    message: present([verdict.message, check.assumption]).join(' '),
  }));
  const { answer, message } = check;
  return { verdicts, failover: requiresFailover(cluster) ? { answer, message } : undefined };
}

/** Returns the conditions of a BalancePolicy with this plan, except for `SurvivesNodeLoss`. */
async function conditionsOf(preview: PlanPreview): Promise<readonly ConditionUpdate[]> {
  const { plan, cluster: loaded, dataProblem } = preview;
  const { inventory, policy } = loaded;
  const { cluster, quorate, bulkShutdown: task } = inventory;
  // Use `Acting`, because other activities add advice about the policy's mode to the condition messages. That
  // advice does not apply without the operator.
  const activity = task ? ({ kind: 'BulkShutdown', task } as const) : ({ kind: 'Acting' } as const);
  const { spec } = policy;
  const seesAllGuests =
    spec.placement.drainNodes.length === 0 || (await failoverFactsOf(loaded)).seesAllGuests;
  return [
    ...evaluatedConditions(plan, activity, dataProblem).map((each) =>
      each.type === 'Ready' && !quorate ? NO_QUORUM : each,
    ),
    drainedCondition({ spec, cluster, seesAllGuests, plan, activity }),
  ];
}

/** A web UI data source that shows the plans for one Proxmox cluster. It does not need Kubernetes. */
interface PlanFeed extends UiFeed {
  show(page: PlanPage): void;
  /** Marks the data as stale until the next `show`. */
  fail(message: string, now: number): void;
}

export function createPlanFeed(source: string, first: PlanPage): PlanFeed {
  let latest = first;
  let samples = withSample([], first.preview);
  const { publish, state, follow } = publishState({
    source,
    clusters: [first.view],
    outage: null,
    denials: undefined,
  });
  return {
    state,
    follow,
    guests: async () => [contentsOf(latest.preview)],
    show(page) {
      latest = page;
      samples = withSample(samples, page.preview);
      const loadSeries = viewLoadSeries({ loadSeries: samples }, REFRESH_MS);
      publish({ clusters: [{ ...page.view, loadSeries }], outage: null });
    },
    fail(message, now) {
      const since = state().outage?.since ?? new Date(now).toISOString();
      publish({ outage: { since, message } });
    },
  };
}

function contentsOf({ cluster, guests }: PlanPreview): ReportContents {
  return reportContents(cluster.name, guests.nodes, guests.guests);
}

/**
 * Builds the cluster view for a plan that was made without the operator. The plan is converted to a
 * BalancePolicy status, so that `viewCluster` can be reused.
 */
async function viewOfflinePlan(
  preview: PlanPreview,
  { failover, verdicts }: FailoverResult,
): Promise<ClusterView> {
  const { cluster, plan, maintenances, movability } = preview;
  const { name } = cluster;
  const time = cluster.inventory.proxmoxTime;
  const evaluated = formatTime(time);
  const verdict = failover ? [{ ...FAILOVER_CONDITIONS[failover.answer], message: failover.message }] : [];
  const spec = { ...cluster.policy.spec, clusterRef: { name } };
  const status = {
    ...planStatusFields(plan, 'offline', evaluated),
    conditions: withConditions([], [...(await conditionsOf(preview)), ...verdict], 0, time),
    evaluation: evaluationOf(plan, undefined, time),
    lastEvaluationTime: evaluated,
    movability,
  };
  const view = viewCluster(
    { name, policy: { spec, status }, maintenances: [], reports: [contentsOf(preview)] },
    time,
  );
  const omitted = maintenances
    .filter(({ kind }) => kind !== 'LeftOut')
    .map((each) => `This page leaves out the preview of '${each.name}': use --output table.`);
  const nodes = verdicts ? view.nodes.map((node) => withVerdict(node, verdicts)) : view.nodes;
  return {
    ...view,
    id: `plan/${name}`,
    reportsVersion: evaluated,
    nodes,
    loadSeries: undefined,
    why: lacksData(plan.result) ? '' : summarize(plan, SHOWN_SEPARATELY),
    notes: [...preview.notesBesideStatus, ...maintenanceNotes(maintenances), ...omitted],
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

function withSample(samples: readonly string[], { plan, cluster }: PlanPreview): readonly string[] {
  const { drainNodes } = cluster.policy.spec.placement;
  return appendLoadSample(samples, {
    timeMs: cluster.inventory.proxmoxTime,
    nodes: plan.nodes,
    drainNodes,
    intervalMs: REFRESH_MS,
    migrated: 0,
  });
}
