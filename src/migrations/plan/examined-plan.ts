import { countRefutingGuests } from '../../balancing/constraints/recheck.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { mayHideHugepages, withExaminations } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import type { BalanceSettings, Plan } from '../../balancing/model/plan.ts';
import { indexBy, unique } from '../../lib/collections.ts';
import { movedGuests } from '../record/companions.ts';
import { guestsToReadAhead } from './read-ahead.ts';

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
  const { cluster, examine, compute, settings, budget } = options;
  const examinations = new Map(budget.carriedOver);
  budget.carriedOver.clear();
  let known = withExaminations(cluster, examinations);
  let remaining = budget.maxGuests;
  async function examineAll(guests: readonly Guest[]): Promise<void> {
    remaining -= guests.length;
    const examined = await Promise.all(
      guests.map(async (guest) => [guest.vmid, await examine(guest)] as const),
    );
    for (const [vmid, examination] of examined) examinations.set(vmid, examination);
    known = withExaminations(known, new Map(examined));
  }
  // First examine the guests that may use hugepages. The planner needs to know how much memory they occupy,
  // even if they do not move. It also needs to know which displaced guests share a private network.
  const isNeeded = (guest: Guest) =>
    mayHideHugepages(guest) || (guest.homeNode !== undefined && !guest.examination);
  await examineAll(known.guests.filter(isNeeded).slice(0, remaining));
  const tally = { planned: 0, refuting: 0, readAhead: 0 };
  for (;;) {
    const plan = await compute(known);
    const unexamined = unexaminedOf(plan, known);
    if (unexamined.length === 0) {
      const last = unexaminedOfTrials(plan, known).slice(0, remaining);
      if (last.length === 0) return withoutUnexaminedTrials(plan, known);
      await examineAll(last);
      continue;
    }
    const batch = unexamined.slice(0, remaining);
    await examineAll(batch);
    if (batch.length === unexamined.length) {
      const refuting = countRefutingGuests(plan, new Set(batch.map(({ vmid }) => vmid)), known, settings);
      if (refuting === 0) return plan;
      tally.planned += batch.length;
      tally.refuting += refuting;
      const ahead = guestsToReadAhead(plan, known, settings, tally).slice(0, remaining);
      tally.readAhead += ahead.length;
      await examineAll(ahead);
      continue;
    }
    const found = await compute(withUnexaminedBlocked(known, budget.maxGuests));
    for (const { vmid } of found.skipped) {
      const examination = examinations.get(vmid);
      if (examination) budget.carriedOver.set(vmid, examination);
    }
    return found;
  }
}

/** Returns the guests that the plan or its next round moves but that have not been examined, in plan order. */
function unexaminedOf({ migrations, nextRound = [] }: Plan, { guests }: Cluster): readonly Guest[] {
  const byVmid = indexBy(guests, ({ vmid }) => vmid);
  const planned = [...migrations, ...nextRound].flatMap((each) => movedGuests(each).map(({ vmid }) => vmid));
  return unique(planned)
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
  const { missingMemory: _, ...rest } = plan;
  return unexaminedOfTrials(plan, cluster).length === 0 ? plan : rest;
}

/** Marks all unexamined guests as unreadable, so that the plan does not move them. */
function withUnexaminedBlocked(cluster: Cluster, maxGuests: number): Cluster {
  const detail = `an evaluation reads at most ${maxGuests} guests, and will read this one later`;
  const later: GuestExamination = { kind: 'Unread', detail };
  const guests = cluster.guests.map((guest) => ({ ...guest, examination: guest.examination ?? later }));
  return { ...cluster, guests };
}
