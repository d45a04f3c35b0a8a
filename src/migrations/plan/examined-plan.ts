import { countRefutingGuests } from '../../balancing/constraints/refuting-guests.ts';
import { weighsCopies } from '../../balancing/cslb/copy-cost.ts';
import { mayHideHugepages } from '../../balancing/load/vm-memory.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { withExaminations } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import type { BalanceSettings, Plan } from '../../balancing/model/plan.ts';
import { indexBy, unique } from '../../lib/collections.ts';
import { readGuests } from '../../proxmox/guests/read-guests.ts';
import { movedGuests } from '../record/companions.ts';
import { guestsToReadAhead, type ReadingTally } from './read-ahead.ts';

/**
 * Limits how many guests are examined in one policy evaluation. To examine a guest is to read its
 * configuration and migration preconditions from Proxmox.
 */
export interface ExaminationBudget {
  /** The maximum number of guests to examine. Each takes two API calls. */
  readonly maxGuests: number;
  /**
   * If earlier evaluations ran out of budget, holds their examinations of guests that could not move. Reusing
   * them lets the next evaluation spend its budget on other guests. `planAndExamine` updates this map in
   * place, and clears it once an evaluation finishes within the budget.
   */
  readonly carriedOver: Map<number, GuestExamination>;
}

export function unlimitedBudget(): ExaminationBudget {
  return { maxGuests: Number.POSITIVE_INFINITY, carriedOver: new Map() };
}

export interface ExaminedPlanOptions {
  readonly cluster: Cluster;
  readonly examine: (guest: Guest) => Promise<GuestExamination>;
  readonly compute: (cluster: Cluster) => Promise<Plan>;
  /** The settings that `compute` uses. */
  readonly settings: BalanceSettings;
  readonly budget: ExaminationBudget;
}

/**
 * Makes a plan and examines each guest that the plan moves. If the results invalidate the plan, plans again.
 * This repeats until every guest to be moved has been examined or the budget is used up. If most guests
 * invalidate their plan, others are read ahead. Errors from `examine` and `compute` propagate.
 */
export async function planAndExamine(options: ExaminedPlanOptions): Promise<Plan> {
  const { cluster, budget } = options;
  const examinations = new Map(budget.carriedOver);
  budget.carriedOver.clear();
  const start: ExaminationProgress = {
    cluster: withExaminations(cluster, examinations),
    examinations,
    remainingGuests: budget.maxGuests,
    tally: { planned: 0, refuting: 0, readAhead: 0 },
  };
  const neededGuests = start.cluster.guests.filter(isNeededBeforePlanning);
  return await planFrom(await examineWithinBudget(neededGuests, start, options), options);
}

/** What one call of `planAndExamine` has read so far. */
interface ExaminationProgress {
  /** The cluster with the examinations. */
  readonly cluster: Cluster;
  readonly examinations: ReadonlyMap<number, GuestExamination>;
  /** How many further guests the budget allows. */
  readonly remainingGuests: number;
  readonly tally: ReadingTally;
}

/**
 * Whether the planner needs a guest's examination even if the guest does not move. It has to know how much memory
 * hugepages occupy, and which displaced guests share a private network.
 */
function isNeededBeforePlanning(guest: Guest): boolean {
  return mayHideHugepages(guest) || (guest.homeNode !== undefined && !guest.examination);
}

/** Examines as many of the guests as the budget allows, in their order. */
async function examineWithinBudget(
  guests: readonly Guest[],
  { cluster, examinations, remainingGuests, tally }: ExaminationProgress,
  { examine }: ExaminedPlanOptions,
): Promise<ExaminationProgress> {
  const newExaminations = await readGuests(guests.slice(0, remainingGuests), examine);
  return {
    cluster: withExaminations(cluster, newExaminations),
    examinations: new Map([...examinations, ...newExaminations]),
    remainingGuests: remainingGuests - newExaminations.size,
    tally,
  };
}

/** Makes a plan and examines its guests. Each repetition examines a further guest, so the repetitions end. */
async function planFrom(progress: ExaminationProgress, options: ExaminedPlanOptions): Promise<Plan> {
  const { compute, settings } = options;
  const plan = await compute(progress.cluster);
  const guests = unexaminedOf(plan, progress.cluster);
  if (guests.length === 0) return await confirmTrials(plan, progress, options);

  const nextProgress = await examineWithinBudget(guests, progress, options);
  const exceedsBudget = guests.length > progress.remainingGuests;
  if (exceedsBudget) return await planWithExaminedGuests(nextProgress, options);

  const vmids = new Set(guests.map(({ vmid }) => vmid));
  const { total, besidesCopies } = countRefutingGuests(plan, vmids, nextProgress.cluster, settings);
  if (total === 0) return plan;
  // Cslb's own moves estimate the copies of unread guests, so a copy is no reason to read ahead.
  const refuting = weighsCopies(settings) && plan.relief === undefined ? besidesCopies : total;
  return await planFrom(
    await readAhead(plan, { planned: guests.length, refuting }, nextProgress, options),
    options,
  );
}

/** Counts the guests of a refuted plan, and examines further guests if most have refuted their plans. */
async function readAhead(
  refutedPlan: Plan,
  counts: Pick<ReadingTally, 'planned' | 'refuting'>,
  progress: ExaminationProgress,
  options: ExaminedPlanOptions,
): Promise<ExaminationProgress> {
  const { cluster, remainingGuests, tally: oldTally } = progress;
  const tally = {
    ...oldTally,
    planned: oldTally.planned + counts.planned,
    refuting: oldTally.refuting + counts.refuting,
  };
  const guests = guestsToReadAhead(refutedPlan, cluster, options.settings, tally).slice(0, remainingGuests);
  const nextProgress = await examineWithinBudget(guests, progress, options);
  return { ...nextProgress, tally: { ...tally, readAhead: tally.readAhead + guests.length } };
}

/** Plans again if the plan's `missingMemory` counts on unexamined guests, and the budget allows reading some. */
async function confirmTrials(
  plan: Plan,
  progress: ExaminationProgress,
  options: ExaminedPlanOptions,
): Promise<Plan> {
  const guests = unexaminedOfTrials(plan, progress.cluster).slice(0, progress.remainingGuests);
  if (guests.length === 0) return withoutUnexaminedTrials(plan, progress.cluster);
  return await planFrom(await examineWithinBudget(guests, progress, options), options);
}

/** Makes the last plan once the budget is used up, and keeps what was read about its staying guests. */
async function planWithExaminedGuests(
  { cluster, examinations }: ExaminationProgress,
  { compute, budget }: ExaminedPlanOptions,
): Promise<Plan> {
  const plan = await compute(withUnexaminedBlocked(cluster, budget.maxGuests));
  for (const { vmid } of plan.skipped) {
    const examination = examinations.get(vmid);
    if (examination) budget.carriedOver.set(vmid, examination);
  }
  return plan;
}

/** Returns the guests that the plan or its next round moves but that have not been examined, in plan order. */
function unexaminedOf({ migrations, nextRound = [] }: Plan, { guests }: Cluster): readonly Guest[] {
  const byVmid = indexBy(guests, ({ vmid }) => vmid);
  const vmids = [...migrations, ...nextRound].flatMap((each) => movedGuests(each).map(({ vmid }) => vmid));
  return unique(vmids)
    .flatMap((vmid) => byVmid.get(vmid) ?? [])
    .filter(({ examination }) => !examination);
}

/** Returns the unexamined guests that would have to move for the plan's `missingMemory` to help. */
function unexaminedOfTrials({ missingMemory = [] }: Plan, { guests }: Cluster): readonly Guest[] {
  const vmids = new Set(missingMemory.flatMap(({ movedVmids }) => movedVmids));
  return guests.filter(({ vmid, examination }) => vmids.has(vmid) && !examination);
}

/** Drops the plan's `missingMemory` if it counts on a guest that is not known to be movable. */
export function withoutUnexaminedTrials(plan: Plan, cluster: Cluster): Plan {
  const { missingMemory: _, ...planWithoutTrials } = plan;
  return unexaminedOfTrials(plan, cluster).length === 0 ? plan : planWithoutTrials;
}

/** Marks all unexamined guests as unreadable, so that the plan does not move them. */
function withUnexaminedBlocked(cluster: Cluster, maxGuests: number): Cluster {
  const detail = `an evaluation reads at most ${maxGuests} guests, and will read this one later`;
  const placeholder: GuestExamination = { kind: 'Unread', detail };
  const guests = cluster.guests.map((guest) => ({ ...guest, examination: guest.examination ?? placeholder }));
  return { ...cluster, guests };
}
