import { diskCopyOf, isCopyTimeKnown, LONG_COPY_SECONDS } from '../../balancing/constraints/copy-time.ts';
import { guestBlock } from '../../balancing/constraints/guest-block.ts';
import { skippedGuest } from '../../balancing/constraints/movable-guests.ts';
import { limitsMemoryToNodeSize } from '../../balancing/constraints/overcommitment.ts';
import { describeGuestBlock, traitsOfGuestBlock } from '../../balancing/model/block.ts';
import { type Cluster, type Guest, withExaminations } from '../../balancing/model/cluster.ts';
import { mergeExclusions } from '../../balancing/model/exclusion-kinds.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import type { PlacementRule } from '../../balancing/model/placement.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { partition } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { PlanSettings } from '../../migrations/plan/planning-input.ts';
import { movesAsMany } from '../moves/failed-targets.ts';
import { withoutDefaultLimit } from '../moves/inherited-settings.ts';
import type { StayReason } from '../state/stuck-guests.ts';
import { type DrainQuestion, guestsOn, type NodeGuests, sortGuests } from './leaving-guests.ts';
import {
  isBetterForHa,
  loadsToTry,
  needsRoomForHa,
  withHaGuestsLeaving,
  withWaitForRoom,
} from './room-for-ha.ts';
import { assessRoom, type RoomQuestion, type RoomShortage, shortageReason } from './room-shortage.ts';
import { allowsShutdown } from './shutdown-consent.ts';

/**
 * Plans a drain that leaves as few guests behind as it can
 * (docs/development/decisions/guest-shutdown.md#fewest-shutdowns).
 */

export interface PlanSource {
  plan(settings: PlanSettings): Promise<LivePlan>;
  examine(guest: Guest): Promise<GuestExamination>;
}

export interface PlannedGuests extends NodeGuests {
  readonly drain: LivePlan;
  /** The plan's cluster, with every guest examined whose fate depends on that. */
  readonly cluster: Cluster;
  /** The guests that `guestsThatMayShutDown` would have to add, so that the others fit. */
  readonly proposed: readonly number[];
  /** Set if the other nodes have too little memory for all guests. */
  readonly lacksMemory?: boolean;
}

/** A plan, and the guests that it was told to leave behind. */
interface Attempt extends Omit<PlannedGuests, 'proposed'> {
  readonly staying: readonly Guest[];
}

/** For how many forecasts of HA's targets a decision is repeated. */
const MAX_FORECASTS = 3;

type Attempter = (staying: readonly Guest[]) => Promise<Attempt>;

/**
 * Decides without regard to HA's guests first, because HA's choice of targets depends on the plan. If HA then lacks
 * room, it decides again with the load that HA will add (docs/development/decisions/ha-evacuation.md). So it takes one
 * decision if HA has room, and at most four if not.
 *
 * @param spared The guests that Kubernetes does not let go down.
 */
export async function planGuests(
  question: RoomQuestion,
  source: PlanSource,
  spared: readonly number[],
): Promise<PlannedGuests> {
  const firstPlan = await decideOwnGuests(question, source, spared);
  if (!needsRoomForHa(firstPlan, question)) return firstPlan;
  let forecasts = loadsToTry([], firstPlan.evacuation);
  for (let position = 0; position < Math.min(forecasts.length, MAX_FORECASTS); position += 1) {
    const settings = { ...question.settings, expectedLoads: forecasts[position] ?? [] };
    const nextPlan = await decideOwnGuests({ ...question, settings }, source, spared);
    if (isBetterForHa(nextPlan, firstPlan, question)) return withHaGuestsLeaving(nextPlan, question);
    forecasts = loadsToTry(forecasts, nextPlan.evacuation);
  }
  // Before its turn, the node is blocked: a wait would start the maintenance although the busy guest may not be enough.
  return question.hasTurnBegun ? withWaitForRoom(firstPlan, question) : firstPlan;
}

/**
 * Decides about the guests that the maintenance moves itself. It makes these attempts, each only if it is needed:
 *
 * 1. `whole`: all guests leave. That is the only attempt if they fit.
 * 2. `loose`: the fewest guests stay, and the planner places the others.
 * 3. `packed`: the same guests stay, and the others go where the packing has put them.
 * 4. `fewer`: a bisection looks for a better set of guests that stay. It takes one attempt if there is none, and about
 *    one more for each doubling of the sets otherwise.
 *
 * An attempt takes one plan, and up to three in `planSparingOtherNodes`.
 */
async function decideOwnGuests(
  question: RoomQuestion,
  source: PlanSource,
  spared: readonly number[],
): Promise<PlannedGuests> {
  const { spec, settings } = question;
  const attempt: Attempter = (staying) =>
    planWith(question, source, leavingInPlace(settings, staying), staying);
  const fullAttempt = await attempt([]);
  const fits = hasRoomForRest(fullAttempt);
  // A busy guest is in no plan, and must still find room after the others have left.
  const mayNeedRoomLater =
    allowsShutdown(spec) && ownLeaving(fullAttempt).some(({ why }) => why !== undefined);
  if (fits && !mayNeedRoomLater) return { ...fullAttempt, proposed: [] };
  const shortage = assessRoom(question, fullAttempt.cluster, spared);
  if (fits && (shortage.staying.length === 0 || !shortage.isAllowed)) return { ...fullAttempt, proposed: [] };
  const loose = shortage.staying.length === 0 ? fullAttempt : await attempt(shortage.staying);
  // The planner also weighs CPU and ties, so it may miss the only way in which the guests fit.
  const packedAttempt = hasRoomForRest(loose)
    ? loose
    : await planWith(
        question,
        source,
        packedSettings(settings, shortage.targets, fullAttempt.cluster),
        shortage.staying,
      );
  const chosenAttempt = hasRoomForRest(packedAttempt) ? packedAttempt : loose;
  const fewer = await smallestAlternative(alternativesTo(chosenAttempt, shortage, question), attempt);
  return explained(fewer ?? chosenAttempt, shortage, question);
}

/** Returns the leaving guests without those that HA could not move. */
function ownLeaving({ leaving, evacuation }: Attempt): Attempt['leaving'] {
  return leaving.filter(({ vmid }) => !evacuation.refusals.has(vmid));
}

/** Whether no guest lacks room, apart from HA's and those that the plan was told to leave behind. */
function hasRoomForRest(attempt: Attempt): boolean {
  const { bound, staying } = attempt;
  const allGuests = [...ownLeaving(attempt), ...bound.map(({ guest, why }) => ({ vmid: guest.vmid, why }))];
  return allGuests.every(({ vmid, why }) => !lacksRoom(why) || staying.some((guest) => guest.vmid === vmid));
}

function lacksRoom(why: StayReason | undefined): boolean {
  return why?.reason === 'NoRoom';
}

/** Returns the sets of guests that would be better to shut down, if the planner finds room for the rest. */
function alternativesTo(
  chosen: Attempt,
  { alternatives, staying, isAllowed }: RoomShortage,
  { announced = [] }: RoomQuestion,
): RoomShortage['alternatives'] {
  if (!isAllowed || !hasRoomForRest(chosen)) return alternatives;
  if (staying.every(({ vmid }) => announced.includes(vmid))) return [];
  return alternatives.filter(({ length }) => length < staying.length);
}

/** Bisects ever larger sets for the first that works. It takes one plan to find that none does. */
async function smallestAlternative(
  sets: RoomShortage['alternatives'],
  attempt: Attempter,
): Promise<Attempt | undefined> {
  let bestAttempt: Attempt | undefined;
  let [failingAt, workingAt] = [-1, sets.length];
  while (workingAt - failingAt > 1) {
    const position = bestAttempt ? Math.floor((failingAt + workingAt) / 2) : sets.length - 1;
    const trial = await attempt(sets[position] ?? []);
    if (hasRoomForRest(trial)) [bestAttempt, workingAt] = [trial, position];
    else failingAt = position;
  }
  return bestAttempt;
}

/** Gives the guests that stay for lack of room their common reason. None goes down while more room may come. */
function explained(attempt: Attempt, shortage: RoomShortage, question: DrainQuestion): PlannedGuests {
  const { staying, leaving } = attempt;
  const isChosen = (vmid: number, why: StayReason | undefined) =>
    lacksRoom(why) && staying.some((guest) => guest.vmid === vmid);
  const waits = shortage.awaited !== undefined;
  const [forRoom, otherGuests] = partition(attempt.bound, ({ guest, why }) => isChosen(guest.vmid, why));
  const [shortGuests, otherLeavers] = partition(
    leaving,
    ({ vmid, why }) => isChosen(vmid, why) && (waits || why?.stalled === true),
  );
  const stuckGuests = staying.filter(
    ({ vmid }) =>
      shortGuests.some((each) => each.vmid === vmid) ||
      (waits && forRoom.some(({ guest }) => guest.vmid === vmid)),
  );
  const { why, proposed } = shortageReason(shortage, stuckGuests, question);
  const downGuests = forRoom.map((each) => ({ ...each, why: { ...each.why, message: shortage.lack } }));
  return {
    ...attempt,
    leaving: [...otherLeavers, ...stuckGuests.map(({ vmid, name }) => ({ vmid, name, why }))],
    bound: waits ? otherGuests : [...otherGuests, ...downGuests],
    proposed,
    lacksMemory: shortage.lacksMemory,
  };
}

/** Plans with `planned`, which are the question's settings narrowed so that `staying` do not move. */
async function planWith(
  question: DrainQuestion,
  source: PlanSource,
  planned: PlanSettings,
  staying: readonly Guest[],
): Promise<Attempt> {
  const drain = await planSparingOtherNodes(question.node, source, planned);
  const cluster = await withExamined(question, drain, source);
  const index = indexCluster(cluster, question.settings);
  // The planner only knows that these guests are to stay. A busy one has a reason of its own to wait.
  const reasons = staying.map((guest) => {
    const block = guestBlock(guest, index);
    return block && block.kind !== 'KubernetesNode'
      ? skippedGuest(guest, block.kind, describeGuestBlock(block))
      : skippedGuest(guest, 'NoRoom', 'it does not fit beside the other guests');
  });
  const skipped = drain.plan.skipped.map((each) => reasons.find(({ vmid }) => vmid === each.vmid) ?? each);
  return { drain, cluster, staying, ...sortGuests(question, cluster, { ...drain.plan, skipped }) };
}

/**
 * Plans so that neither the default limit on configured memory nor the CPU load of HA's guests costs a restart or a long
 * copy on other nodes. Such a guest moves only if the drain needs that even without both
 * (docs/development/decisions/drain-memory.md#the-default-overcommit-limit).
 */
async function planSparingOtherNodes(
  node: string,
  source: PlanSource,
  settings: PlanSettings,
): Promise<LivePlan> {
  const limitedPlan = await source.plan(settings);
  const quick = quicklyMovedVms(node, limitedPlan);
  const otherGuests = limitedPlan.cluster.guests.filter((guest) => guest.node !== node && !quick.has(guest));
  const targets = targetsOf(limitedPlan.plan.migrations);
  const hasSoftLimits = limitsMemoryToNodeSize(settings.placement) || settings.expectedLoads !== undefined;
  if (!hasSoftLimits || !otherGuests.some(({ vmid }) => targets.has(vmid))) return limitedPlan;
  const expectedLoads = settings.expectedLoads?.map((load) => ({ ...load, busyCpus: 0 }));
  const unlimitedPlan = await source.plan({ ...withoutDefaultLimit(settings), expectedLoads });
  const neededMoves = targetsOf(unlimitedPlan.plan.migrations);
  const sparedGuests = otherGuests.filter(({ vmid }) => !neededMoves.has(vmid));
  const leavesMoreBehind = unlimitedPlan.plan.unmet.after > limitedPlan.plan.unmet.after;
  if (leavesMoreBehind || !sparedGuests.some(({ vmid }) => targets.has(vmid))) return limitedPlan;
  const sparingPlan = await source.plan(leavingInPlace(settings, sparedGuests));
  return movesAsMany(sparingPlan.plan, unlimitedPlan.plan) ? sparingPlan : unlimitedPlan;
}

/** Returns the VMs of other nodes that a plan moves, unless their disks together take long to copy. */
function quicklyMovedVms(node: string, { plan, cluster, settings }: LivePlan): ReadonlySet<Guest> {
  const index = indexCluster(cluster, settings);
  const vms = [...targetsOf(plan.migrations)].flatMap(([vmid, target]) => {
    const guest = index.guest(vmid);
    return guest?.type === 'qemu' && guest.node !== node && isCopyTimeKnown(guest, target, index)
      ? guest
      : [];
  });
  return new Set((diskCopyOf(vms, index)?.seconds ?? 0) <= LONG_COPY_SECONDS ? vms : []);
}

/** Returns settings under which these guests do not move. */
export function leavingInPlace(settings: PlanSettings, guests: readonly Guest[]): PlanSettings {
  const vmids = guests.map(({ vmid }) => vmid);
  return { ...settings, exclusions: mergeExclusions(settings.exclusions, [{ vmids }]) };
}

/** Returns settings under which the only plan is the packing: its guests are pinned, and no other guest moves. */
function packedSettings(
  settings: PlanSettings,
  targets: RoomShortage['targets'],
  { guests }: Cluster,
): PlanSettings {
  const pins = [...Map.groupBy(targets.keys(), (vmid) => targets.get(vmid) ?? '')].map(
    ([node, vmids]): PlacementRule => ({
      name: `fits-on-${node}`,
      type: 'Pin',
      guests: { vmids, tags: [], pools: [] },
      nodes: [node],
      enforcement: 'Required',
    }),
  );
  const placement = { ...settings.placement, rules: [...settings.placement.rules, ...pins] };
  return leavingInPlace(
    { ...settings, placement },
    guests.filter(({ vmid }) => !targets.has(vmid)),
  );
}

/** Examines the guests that stay, because the planner may have given up on them without doing so. */
async function withExamined(
  question: DrainQuestion,
  { cluster, plan }: LivePlan,
  { examine }: PlanSource,
): Promise<Cluster> {
  const { settings } = question;
  const targets = targetsOf(plan.migrations);
  const unreadGuests = guestsOn(question, cluster).filter(
    ({ vmid, examination }) => !targets.has(vmid) && examination === undefined,
  );
  if (unreadGuests.length === 0) return cluster;
  const index = indexCluster(cluster, settings);
  const guestsToRead = unreadGuests.filter(({ kubernetesNode: _, ...guest }) => {
    const block = guestBlock(guest, index);
    return block === undefined || !['Passing', 'Excluded'].includes(traitsOfGuestBlock(block).nature);
  });
  // Examine the guests concurrently. Doing it sequentially would exceed the reconcile timeout.
  const examinations = await Promise.all(
    guestsToRead.map(async (guest) => [guest.vmid, await examine(guest)] as const),
  );
  return withExaminations(cluster, new Map(examinations));
}
