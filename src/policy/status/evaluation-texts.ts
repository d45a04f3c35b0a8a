import { MAX_CONDITION_MESSAGE_LENGTH } from '../../api/condition-updates.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { describeShortage } from '../../balancing/load/load-messages.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { present } from '../../lib/text/listing.ts';
import { shorten, shortenMessage } from '../../lib/text/shortened-text.ts';
import { type Activity, closingAdvice, waitRemarks } from './activity.ts';
import {
  describeUnmatched,
  describeUnmet,
  describeViolations,
  listOtherWarnings,
  ruleConflictIn,
} from './placement-messages.ts';
import {
  describePlanningTimeout,
  describeUnrelieved,
  type ReadyMessageParts,
  readyCondition,
  SHOWN_SEPARATELY,
} from './policy-conditions.ts';

/** Builds the parts of the `Ready` message that `status.evaluation` stores for the views. */

/**
 * Returns `status.evaluation.summary`: the message of `Ready` for a view that lists problems and offers its own
 * way to approve. Returns undefined if such a view can show the message itself.
 */
export function evaluationSummary(
  plan: Plan,
  activity: Activity,
  parts: ReadyMessageParts,
): string | undefined {
  if (
    (ruleConflictIn(plan) ??
      describeViolations(plan) ??
      plan.advice?.fault ??
      describeUnmatched(plan) ??
      parts.possibleHarm ??
      evaluationWarnings(plan, parts)[0] ??
      closingAdvice(activity)) === undefined
  )
    return undefined;
  const { message } = readyCondition(plan, activity, parts, SHOWN_SEPARATELY);
  return shorten(present([parts.failure, message]).join(' '), MAX_CONDITION_MESSAGE_LENGTH);
}

/** Returns `status.evaluation.warnings`, which the summary and the remarks leave out. */
export function evaluationWarnings(plan: Plan, parts: ReadyMessageParts): readonly string[] {
  const { warnings = [], clusterWarnings = [], terms } = parts;
  return [...warnings, ...clusterWarnings, ...listOtherWarnings(plan, terms)]
    .slice(0, POLICY_LIMITS['evaluation.warnings'])
    .map((warning) => shortenMessage(warning, POLICY_LIMITS['evaluation.warnings[]']));
}

/** Returns `status.evaluation.remarks`: the summary for a view that also shows the plan's mode and imbalance itself. */
export function planRemarks(plan: Plan, activity: Activity, parts: ReadyMessageParts): string {
  const shortage = describeShortage(plan);
  const remarks = present([
    parts.failure,
    ...waitRemarks(activity, parts.terms),
    parts.wayOut,
    shortage && `${shortage}.`,
    describeViolations(plan) === undefined && describeUnmet(plan),
    ...describeUnrelieved(plan),
    ...describePlanningTimeout(plan),
    ...(parts.notes ?? []),
  ]);
  return shorten(remarks.join(' '), MAX_CONDITION_MESSAGE_LENGTH);
}
