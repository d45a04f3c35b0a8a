import { isDeepStrictEqual } from 'node:util';
import { guestBlock } from '../../balancing/constraints/guest-block.ts';
import { type Cluster, type Guest, withExaminations } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { PlanSettings } from '../../migrations/plan/planning-input.ts';
import { BLOCK_NATURES } from './block-natures.ts';
import { allowsShutdown, NO_PERMISSIONS } from './guest-fate.ts';
import { type DrainQuestion, type NodeGuests, sortGuests, unplannedGuests } from './leaving-guests.ts';

/** Where a decision gets its plans from: the cluster as it is, or as a preview predicts it. */
export interface DrainSource {
  plan(settings: PlanSettings): Promise<LivePlan>;
  examine(guest: Guest): Promise<GuestExamination>;
}

export interface DrainDecision extends NodeGuests {
  readonly drain: LivePlan;
}

/** The permissions that a drain does without if their guests take the room that others need. */
const WAIVERS: readonly Partial<PlanSettings>[] = [
  { localDisks: false },
  { containers: 'Never' },
  { localDisks: false, replicatedDisks: false },
  { localDisks: false, containers: 'Never' },
  NO_PERMISSIONS,
];

/**
 * Decides what happens to each guest of a node. The maintenance and its preview both call this.
 *
 * Allowing more never achieves less: if the guests that a permission lets move leave no room for the others,
 * and may be shut down instead, the drain does without that permission.
 */
export async function decideDrain(question: DrainQuestion, source: DrainSource): Promise<DrainDecision> {
  const { spec, settings } = question;
  const decision = await decideWith(question, source);
  if (!allowsShutdown(spec) || !lacksRoom(decision)) return decision;
  const tried = [permissionsOf(settings)];
  for (const waiver of WAIVERS) {
    const narrower = { ...settings, ...waiver };
    if (tried.some((each) => isDeepStrictEqual(each, permissionsOf(narrower)))) continue;
    tried.push(permissionsOf(narrower));
    const other = await decideWith({ ...question, settings: narrower }, source);
    if (stuckVmids(other).every((vmid) => stuckVmids(decision).includes(vmid)) && !lacksRoom(other))
      return other;
  }
  return decision;
}

function permissionsOf({ containers, localDisks, replicatedDisks = false, ignoredTies = [] }: PlanSettings) {
  return { containers, localDisks, replicatedDisks, ignoredTies };
}

function lacksRoom({ leaving }: NodeGuests): boolean {
  return leaving.some(({ why }) => why?.reason === 'NoRoom');
}

function stuckVmids({ leaving }: NodeGuests): readonly number[] {
  return leaving.flatMap(({ vmid, why }) => (why ? [vmid] : []));
}

async function decideWith(question: DrainQuestion, source: DrainSource): Promise<DrainDecision> {
  const drain = await source.plan(question.settings);
  const unplanned = unplannedGuests(question, drain.cluster, targetsOf(drain.plan.migrations));
  const cluster = await withExamined(drain.cluster, unplanned, question.settings, source);
  return { drain, ...sortGuests(question, cluster, drain.plan) };
}

/** Examines the guests that stay, because the planner may have given up on them without doing so. */
async function withExamined(
  cluster: Cluster,
  guests: readonly Guest[],
  settings: PlanSettings,
  { examine }: DrainSource,
): Promise<Cluster> {
  const unexamined = guests.filter(({ examination }) => examination === undefined);
  if (unexamined.length === 0) return cluster;
  const index = indexCluster(cluster, settings);
  const needed = unexamined.filter(({ kubernetesNode: _, ...guest }) => {
    const block = guestBlock(guest, index);
    return block === undefined || !['Passing', 'Excluded'].includes(BLOCK_NATURES[block.kind]);
  });
  // Examine the guests concurrently. Doing it sequentially would exceed the reconcile timeout.
  const examinations = await Promise.all(
    needed.map(async (guest) => [guest.vmid, await examine(guest)] as const),
  );
  return withExaminations(cluster, new Map(examinations));
}
