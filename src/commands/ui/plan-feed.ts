import { nodeVerdicts } from '../../balancing/capacity/node-loss.ts';
import type { NodeVerdict } from '../../balancing/capacity/verdict.ts';
import type { GuestExamination } from '../../balancing/guest-examination.ts';
import { appendLoadSample } from '../../controllers/balance-policy/status/load-series.ts';
import { nodeFailoverStatus } from '../../controllers/balance-policy/status/node-loss-condition.ts';
import { evaluatedConditions, summarize } from '../../controllers/balance-policy/status/policy-conditions.ts';
import { planFigures } from '../../controllers/balance-policy/status/policy-figures.ts';
import { withConditions } from '../../controllers/conditions.ts';
import { type ReportContents, reportContents } from '../../controllers/guest-report/report-contents.ts';
import type { StoredPolicy } from '../../controllers/resources.ts';
import { present } from '../../lib/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { ClusterView, FailoverView } from '../../presentation/cluster-view.ts';
import type { NodeView } from '../../presentation/node-view.ts';
import { viewPolicy } from '../../presentation/view-cluster.ts';
import { viewLoadSeries } from '../../presentation/view-load-series.ts';
import { type SeenCluster, settingsFor } from '../plan/cluster-source.ts';
import { explainCheck } from '../plan/explained-check.ts';
import { type ExplainedPlan, explainPlan, type WantedPlan } from '../plan/explained-plan.ts';
import { pageAssets } from './page-assets.ts';
import { savedDocument } from './page-document.ts';
import { type PageFeed, publishState } from './page-feed.ts';

export type ShownPlan = ExplainedPlan & {
  readonly failover?: FailoverView | undefined;
  readonly verdicts?: readonly NodeVerdict[];
};

/** How often a live cluster is read. Reading a large one takes seconds and puts load on its nodes. */
export const REFRESH_MS = 30_000;

/** The CPU time limit of the failover check, which blocks the web UI's server. */
const FAILOVER_CPU_MS = 2_000;

/**
 * Plans, and adds the verdict of `cslb check` if the policy has `placement.failures`.
 *
 * @param examinations If given, the failover check reads no other guests. It is then cheap enough to give
 *   each node a verdict even without `placement.failures`.
 */
export async function explainForPage(
  seen: SeenCluster,
  wanted: WantedPlan,
  signal: AbortSignal,
  examinations?: ReadonlyMap<number, GuestExamination>,
): Promise<ShownPlan> {
  const plan = await explainPlan(seen, wanted, signal, examinations);
  const isRequired = plan.policy.spec.placement.failures !== undefined;
  if (!isRequired && examinations === undefined) return plan;
  const settings = settingsFor(seen, plan.policy, wanted.proxlbTags);
  const examine: SeenCluster['examine'] = async ({ vmid }) =>
    examinations?.get(vmid) ?? { kind: 'Unread', detail: 'it has not been read yet' };
  const facts = await seen.failoverFacts();
  const check = await explainCheck(
    { ...seen, ...(examinations && { examine }), failoverFacts: async () => facts },
    settings,
    {},
    FAILOVER_CPU_MS,
  );
  const verdicts = nodeVerdicts(check).map((verdict) => ({
    ...verdict,
    message: present([verdict.message, facts.assumption]).join(' '),
  }));
  const { answer, message } = check;
  return { ...plan, verdicts, failover: isRequired ? { answer, message } : undefined };
}

/** Shows plans for one cluster without Kubernetes. */
export interface PlanFeed extends PageFeed {
  show(plan: ShownPlan): void;
  /** Marks the data as stale until the next `show`. */
  fail(message: string, now: number): void;
}

export function createPlanFeed(source: string, first: ShownPlan): PlanFeed {
  let latest = first;
  let samples = withSample([], first);
  const published = publishState({
    source,
    clusters: [viewOfflinePlan(first)],
    trouble: null,
    rights: undefined,
  });
  const { publish, state } = published;
  return {
    ...published,
    guests: async () => [contentsOf(latest)],
    show(plan) {
      latest = plan;
      samples = withSample(samples, plan);
      const loadSeries = viewLoadSeries({ loadSeries: samples }, REFRESH_MS);
      publish({ clusters: [{ ...viewOfflinePlan(plan), loadSeries }], trouble: null });
    },
    fail(message, now) {
      const since = state().trouble?.since ?? new Date(now).toISOString();
      publish({ trouble: { since, message } });
    },
  };
}

/** Renders a plan as a self-contained HTML file. */
export async function planPage(plan: ShownPlan): Promise<string> {
  const date = new Date(plan.time).toISOString().slice(0, 16).replace('T', ' ');
  const state = createPlanFeed(`Read ${date} UTC`, plan).state();
  const guests = Object.fromEntries(state.clusters.map(({ id }) => [id, [contentsOf(plan)]]));
  return savedDocument(await pageAssets(), { state, guests });
}

function contentsOf({ name, guests }: ShownPlan): ReportContents {
  return reportContents(name, guests.nodes, guests.guests);
}

/** Builds the view of an offline plan by presenting it as the status of an evaluated policy. */
function viewOfflinePlan({ name, policy, made, notes, time, failover, verdicts }: ShownPlan): ClusterView {
  const evaluated = formatTime(time);
  const activity = { kind: 'DryRun' } as const;
  const stored: StoredPolicy = {
    ...policy,
    spec: { ...policy.spec, clusterRef: { name }, strategy: made.strategy },
    metadata: { namespace: '', name, uid: '', resourceVersion: '' },
    status: {
      ...planFigures(made, 'offline', evaluated),
      conditions: withConditions([], evaluatedConditions(made, activity, undefined), 0, time),
      lastEvaluationTime: evaluated,
    },
  };
  const view = viewPolicy(stored, undefined, [], time);
  const nodes = verdicts ? view.nodes.map((node) => withVerdict(node, verdicts)) : view.nodes;
  return { ...view, nodes, loadSeries: undefined, why: summarize(made), notes, failover };
}

function withVerdict(node: NodeView, verdicts: readonly NodeVerdict[]): NodeView {
  if (node.state === 'Offline') return node;
  const unchecked = { answer: 'Unknown', message: 'The check ran out of time. Run `cslb check`.' } as const;
  const verdict = verdicts.find(({ name }) => name === node.name);
  if (verdict === undefined) return { ...node, failover: unchecked };
  const { guestsDown = 0 } = nodeFailoverStatus(verdict);
  return { ...node, failover: { answer: verdict.answer, message: verdict.message, guestsDown } };
}

function withSample(samples: readonly string[], { made, policy, time }: ShownPlan): readonly string[] {
  const { drainNodes } = policy.spec.placement;
  return appendLoadSample(samples, {
    timeMs: time,
    nodes: made.nodes,
    drainNodes,
    intervalMs: REFRESH_MS,
    migrated: 0,
  });
}
