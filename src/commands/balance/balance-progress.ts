import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { describeEstimate, describeImbalanceChange, isPartialPlan } from '../../balancing/model/forecast.ts';
import { memoryOutlookOf } from '../../balancing/model/memory-outlook.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import type { SettingTerms } from '../../balancing/model/setting-terms.ts';
import type { Logger } from '../../lib/logger.ts';
import { present } from '../../lib/text/listing.ts';
import { describeNotConverging } from '../../migrations/record/downtime.ts';
import type { MigrationEnd } from '../../migrations/record/migration-record.ts';
import { describeRecovery, describeRestart } from '../../migrations/watch/harm-messages.ts';
import type { WatchAnnouncer } from '../../migrations/watch/watch-guests.ts';
import {
  createPolicyAnnouncer,
  describeEnd,
  describeEntry,
  describeLongDowntime,
  type PolicyAnnouncer,
} from '../../policy/policy-announcer.ts';
import { describeOtherWarnings, describeUnmatched } from '../../policy/status/placement-messages.ts';
import { viewPlanned } from '../../presentation/guest-migrations.ts';
import type { TextSink } from '../command.ts';
import { planLines, type TableView } from '../terminal/plan-lines.ts';
import { noteLines, printable } from '../terminal/table.ts';

export type BalanceProgress = ReturnType<typeof createBalanceProgress>;

interface ProgressOutput {
  readonly info: TextSink;
  readonly plans: TextSink;
  /** Receives the warnings that come with a plan. */
  readonly planWarnings: TextSink;
  /** Receives a line for each state of a migration. Undefined if a live table shows the states. */
  readonly states: TextSink | undefined;
  readonly warnings: TextSink;
  readonly view: TableView;
}

/**
 * Prints the progress of `cslb balance`, and collects the plan and the finished migrations for the final
 * summary.
 */
export function createBalanceProgress(
  { info, plans, planWarnings, states, warnings, view }: ProgressOutput,
  logger: Logger,
  terms: SettingTerms,
) {
  const ended: (MigrationEnd & { readonly entry: MigrationEntry })[] = [];
  const shown = new Map<string, string>();
  let plan: Plan | undefined;
  const print = (sink: TextSink | undefined, text: string) => sink?.write(`${printable(text)}\n`);
  const announce: PolicyAnnouncer = {
    ...createPolicyAnnouncer(
      ({ type, message }) => print(type === 'Warning' ? warnings : info, message),
      logger,
    ),
    planned(newPlan) {
      plan = newPlan;
      const unmatched = describeUnmatched(newPlan, terms);
      if (unmatched) print(planWarnings, `Warning: ${unmatched}`);
      for (const message of describeOtherWarnings(newPlan, terms)) print(planWarnings, `cslb: ${message}`);
      print(plans, `Plan, imbalance ${describeImbalanceChange(newPlan)}:`);
      for (const line of planLines(viewPlanned(newPlan.migrations), view)) plans.write(`${line}\n`);
      for (const line of noteLines(present([memoryOutlookOf(newPlan), describeEstimate(newPlan)])))
        print(plans, line);
      if (isPartialPlan(newPlan)) print(plans, 'More follow in the next run.');
    },
    ended(entry, end) {
      ended.push({ ...end, entry });
      const what = describeEntry(entry);
      if (end.outcome === 'Succeeded') print(states, `${what}: ${describeEnd(end)}`);
      else print(warnings, `${what}: ${end.outcome}: ${describeEnd(end)}`);
      const warning = describeLongDowntime(entry, end);
      if (warning !== undefined) print(warnings, warning);
    },
    overdue(entry) {
      const task = entry.upid ?? 'its task was not found yet';
      print(warnings, `${describeEntry(entry)} has exceeded its timeout and is left running (${task})`);
    },
    tieOverridden: (warning) => print(warnings, warning),
    // Print nothing for these events, because the plan or the final summary reports them.
    balanced: () => undefined,
    exhausted: () => undefined,
    ruleConflict: () => undefined,
    unmatchedExclusions: () => undefined,
  };
  const announceWatch: WatchAnnouncer = {
    // The final summary names the harmed guests.
    harmed: () => undefined,
    possiblyHarmed: () => undefined,
    recovered: (guest) => print(info, describeRecovery(guest)),
    restarted: (guest) => print(warnings, describeRestart(guest)),
  };
  return {
    announce,
    announceWatch,
    get plan() {
      return plan;
    },
    /** Adds a forecast to the plan that was printed. */
    recordForecast({ forecast, leavesWork, unreadInForecast = 0 }: Plan): void {
      plan &&= { ...plan, ...(forecast && { forecast }), leavesWork, unreadInForecast };
    },
    ended,
    /** Prints the migrations that have started or made progress since the last call. */
    reportInFlight(entries: readonly MigrationEntry[]): void {
      for (const entry of entries) {
        const progress = entry.notConverging ? describeNotConverging(entry) : entry.progress;
        const state = progress ?? (entry.upid === undefined ? 'requested' : 'started');
        if (shown.get(entry.id) === state) continue;
        shown.set(entry.id, state);
        print(states, `${describeEntry(entry)}: ${state}`);
      }
    },
  };
}
