import type { GuestExamination } from '../../balancing/guest-examination.ts';
import { evaluatedConditions, summarize } from '../../controllers/balance-policy/status/policy-conditions.ts';
import { planFigures } from '../../controllers/balance-policy/status/policy-figures.ts';
import { withConditions } from '../../controllers/conditions.ts';
import { type ReportContents, reportContents } from '../../controllers/guest-report/report-contents.ts';
import type { StoredPolicy } from '../../controllers/resources.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { ClusterView, FailoverView } from '../../presentation/cluster-view.ts';
import { viewPolicy } from '../../presentation/view-cluster.ts';
import { type SeenCluster, settingsFor } from '../plan/cluster-source.ts';
import { explainCheck } from '../plan/explained-check.ts';
import { type ExplainedPlan, explainPlan, type WantedPlan } from '../plan/explained-plan.ts';
import { pageAssets } from './page-assets.ts';
import { savedDocument } from './page-document.ts';
import { type PageFeed, publishState } from './page-feed.ts';

export type ShownPlan = ExplainedPlan & { readonly failover?: FailoverView | undefined };

/** The CPU time limit of the failover check, which blocks the web UI's server. */
const FAILOVER_CPU_MS = 2_000;

/**
 * Plans, and adds the verdict of `cslb check` if the policy has `placement.failures`.
 *
 * @param examinations If given, the failover check reads no other guests.
 */
export async function explainForPage(
  seen: SeenCluster,
  wanted: WantedPlan,
  signal: AbortSignal,
  examinations?: ReadonlyMap<number, GuestExamination>,
): Promise<ShownPlan> {
  const plan = await explainPlan(seen, wanted, signal, examinations);
  if (plan.policy.spec.placement.failures === undefined) return plan;
  const settings = settingsFor(seen, plan.policy, wanted.proxlbTags);
  const examine: SeenCluster['examine'] = async ({ vmid }) =>
    examinations?.get(vmid) ?? { kind: 'Unread', detail: 'it has not been read yet' };
  const { answer, message } = await explainCheck(
    examinations ? { ...seen, examine } : seen,
    settings,
    {},
    FAILOVER_CPU_MS,
  );
  return { ...plan, failover: { answer, message } };
}

/** Shows plans for one cluster without Kubernetes. */
export interface PlanFeed extends PageFeed {
  show(plan: ShownPlan): void;
  /** Marks the data as stale until the next `show`. */
  fail(message: string, now: number): void;
}

export function createPlanFeed(source: string, first: ShownPlan): PlanFeed {
  let latest = first;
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
      publish({ clusters: [viewOfflinePlan(plan)], trouble: null });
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
function viewOfflinePlan({ name, policy, made, notes, time, failover }: ShownPlan): ClusterView {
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
  return { ...viewPolicy(stored, undefined, [], time), why: summarize(made), notes, failover };
}
