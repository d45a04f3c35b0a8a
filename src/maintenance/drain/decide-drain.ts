import { isDeepStrictEqual } from 'node:util';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { guestBlock } from '../../balancing/constraints/guest-block.ts';
import { traitsOfGuestBlock } from '../../balancing/model/block.ts';
import { type Cluster, type Guest, withExaminations } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { ALL_PERMISSIONS, withoutPermissions } from '../../balancing/model/permissions.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { ascending } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { PlanSettings } from '../../migrations/plan/planning-input.ts';
import type { LeavingGuest, PreRebootFacts } from '../state/next-step.ts';
import { assessObstacles, type WaitReason } from '../state/obstacles.ts';
import { allowsShutdown } from './guest-fate.ts';
import type { KubernetesShutdown } from './kubernetes-shutdown.ts';
import { type DrainQuestion, guestsOn, type NodeGuests, sortGuests } from './leaving-guests.ts';

/** Where a decision gets its facts from: the cluster as it is, or as a preview predicts it. */
export interface DrainSource {
  plan(settings: PlanSettings): Promise<LivePlan>;
  examine(guest: Guest): Promise<GuestExamination>;
  /** Says which guests Kubernetes lets go down with the node, given those that cannot move. */
  checkShutdown(bound: readonly Guest[], cluster: Cluster): Promise<KubernetesShutdown>;
}

export interface DrainDecision
  extends Pick<PreRebootFacts, 'guests' | 'shutDown' | 'notes'>,
    Pick<NodeGuests, 'leftToHa'> {
  /** The plan without the guests that are shut down. */
  readonly drain: LivePlan;
  /** The Kubernetes nodes to drain before the reboot. */
  readonly targets: KubernetesShutdown['targets'];
  /** Every reason against taking the node down now, the most severe first. */
  readonly obstacles: readonly WaitReason[];
}

interface PlannedGuests extends NodeGuests {
  readonly drain: LivePlan;
}

const MAX_SHUT_DOWN = MAINTENANCE_LIMITS['reboot.guests'];

/** Decides what happens to each guest of a node, and what blocks it. The maintenance and its preview call this. */
export async function decideDrain(question: DrainQuestion, source: DrainSource): Promise<DrainDecision> {
  const { node, spec, survey } = question;
  const { leaving, bound, leftToHa, drain } = await planGuests(question, source);
  const { cluster, plan } = drain;
  const kubernetes = await source.checkShutdown(
    bound.map(({ guest }) => guest),
    cluster,
  );
  const shutDown = kubernetes.vmids.toSorted((one, other) => one - other).slice(0, MAX_SHUT_DOWN);
  const leaves = ({ vmid }: Pick<Guest, 'vmid'>) => !shutDown.includes(vmid);
  // A bound guest that may not go down keeps its node waiting.
  const spared = bound.map(({ guest: { vmid, name }, why }): LeavingGuest => {
    const cause = kubernetes.kept.get(vmid) ?? `a reboot shuts down at most ${MAX_SHUT_DOWN} guests`;
    const message = `${cause}, and ${why.message}`;
    return { vmid, name, why: { ...why, message, stalled: true, remedies: ['ActOnGuests'] } };
  });
  const { obstacles, notes } = assessObstacles({
    ...survey,
    node,
    cluster,
    spec,
    kubernetes: kubernetes.clusters,
  });
  return {
    guests: [...leaving, ...spared].filter(leaves).sort(ascending(({ vmid }) => vmid)),
    shutDown,
    leftToHa,
    drain: { ...drain, plan: { ...plan, migrations: plan.migrations.filter(leaves) } },
    targets: kubernetes.targets,
    obstacles: obstacles.concat(kubernetes.obstacle ?? []),
    notes: [...kubernetes.notes, ...notes],
  };
}

/** The permissions that a drain does without if their guests take the room that others need. */
const WAIVERS: readonly Partial<PlanSettings>[] = [
  withoutPermissions({}, ['CopyLocalDisks']),
  withoutPermissions({}, ['RestartContainers']),
  withoutPermissions({}, ['CopyLocalDisks', 'UseReplicas']),
  withoutPermissions({}, ['CopyLocalDisks', 'RestartContainers']),
  { ...withoutPermissions({}, ALL_PERMISSIONS), ignoredTies: [] },
];

/**
 * Plans the drain. Allowing more never achieves less: if the guests that a permission lets move leave no room
 * for the others, and may be shut down instead, the drain does without that permission.
 */
async function planGuests(question: DrainQuestion, source: DrainSource): Promise<PlannedGuests> {
  const { spec, settings } = question;
  const planned = await planWith(question, source);
  if (!allowsShutdown(spec) || !lacksRoom(planned)) return planned;
  const tried = [permissionsOf(settings)];
  for (const waiver of WAIVERS) {
    const narrower = { ...settings, ...waiver };
    if (tried.some((each) => isDeepStrictEqual(each, permissionsOf(narrower)))) continue;
    tried.push(permissionsOf(narrower));
    const other = await planWith({ ...question, settings: narrower }, source);
    if (stuckVmids(other).every((vmid) => stuckVmids(planned).includes(vmid)) && !lacksRoom(other))
      return other;
  }
  return planned;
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

async function planWith(question: DrainQuestion, source: DrainSource): Promise<PlannedGuests> {
  const drain = await source.plan(question.settings);
  return { drain, ...sortGuests(question, await withExamined(question, drain, source), drain.plan) };
}

/** Examines the guests that stay, because the planner may have given up on them without doing so. */
async function withExamined(
  question: DrainQuestion,
  { cluster, plan }: LivePlan,
  { examine }: DrainSource,
): Promise<Cluster> {
  const { settings } = question;
  const targets = targetsOf(plan.migrations);
  const unexamined = guestsOn(question, cluster).filter(
    ({ vmid, examination }) => !targets.has(vmid) && examination === undefined,
  );
  if (unexamined.length === 0) return cluster;
  const index = indexCluster(cluster, settings);
  const needed = unexamined.filter(({ kubernetesNode: _, ...guest }) => {
    const block = guestBlock(guest, index);
    return block === undefined || !['Passing', 'Excluded'].includes(traitsOfGuestBlock(block).nature);
  });
  // Examine the guests concurrently. Doing it sequentially would exceed the reconcile timeout.
  const examinations = await Promise.all(
    needed.map(async (guest) => [guest.vmid, await examine(guest)] as const),
  );
  return withExaminations(cluster, new Map(examinations));
}
