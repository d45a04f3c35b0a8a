import { present } from '../../../lib/text/listing.ts';
import type { ClusterFacts } from '../../../presentation/cluster-facts.ts';
import { describeStop, summarizeCluster } from '../../../presentation/cluster-headline.ts';
import { isOutdated, type ProblemView } from '../../../presentation/cluster-view.ts';
import { readyMessage } from '../../../presentation/readiness.ts';
import { ageOf, nextEvaluation } from '../../../presentation/relative-time.ts';
import { viewStrategyAdvice } from '../../../presentation/strategy-advice.ts';
import { isMaintaining } from '../../../presentation/view-maintenance.ts';
import { printable } from '../../terminal/table.ts';
import type { ViewInput } from './policy-command.ts';

/** Returns what `status` and `plan` both say of a cluster. `pointer` is a sentence that follows how many guests can move. */
export function verdictLines(
  facts: ClusterFacts,
  request: ViewInput,
  { messageOf = readyMessage, pointer = '' } = {},
) {
  const { io, style, wrap } = request;
  const now = io.clock.now();
  // Settings that restart containers or copy disks have a cost, which a cluster that needs no migration is spared. The
  // message of a strategy that is stuck names them itself.
  const result = facts.policy?.status?.evaluation?.result;
  const namesSettings = io.isVerbose || result === undefined || result === 'Imbalanced';
  const summary = summarizeCluster(facts, now, { namesSettings, messageOf });
  const { headline, why, movability, problems } = summary;
  const isStale = isOutdated(problems);
  const advice = isMaintaining(facts) ? undefined : viewStrategyAdvice(facts.policy);
  const nextEvaluationTime = facts.policy?.status?.nextEvaluationTime;
  // If the status is stale, hide a `nextEvaluationTime` in the future, because that evaluation may never run.
  // An overdue evaluation is still shown.
  const next = isStale && Date.parse(nextEvaluationTime ?? '') > now ? undefined : nextEvaluationTime;
  const isPostponed = !isStale && Date.parse(next ?? '') < now && facts.policy?.status?.migrations?.length;
  const dueNote = next ? nextEvaluation(next, now) : '';
  const nextNote = isPostponed
    ? 'The next evaluation waits until the migrations in flight have ended.'
    : dueNote;
  // A message without a final period ends with a command, which nothing may follow on its line.
  const activity = why.endsWith('.') ? [`${why} ${nextNote}`.trim()] : [why, nextNote].filter(Boolean);
  const movabilityLines = movability ? wrap(`${movability} ${pointer}`.trimEnd()) : [];
  const warnings = [
    ...problemLines(problems, request),
    ...summary.warnings.flatMap((text) => wrap(`Warning: ${text}`)).map((line) => style('yellow', line)),
  ];
  return {
    isStale,
    problems,
    /** The problems, and the policy's warnings. */
    warnings,
    /** The warnings. Without a problem, they follow whether the cluster is balanced, and otherwise a stop. */
    verdict: [
      ...present([problems.length === 0 ? headline : describeStop(facts)]).flatMap(wrap),
      ...warnings,
    ],
    movability: result === 'Exhausted' ? [] : movabilityLines,
    /** What the policy does or waits for. */
    activity: [
      ...activity.flatMap(wrap),
      ...(advice
        ? [...wrap(`${advice.message} ${advice.instruction}`), `  ${printable(advice.change)}`]
        : []),
      // The cause of an exhausted plan comes before the other reasons why guests stay.
      ...(result === 'Exhausted' ? movabilityLines : []),
    ],
  };
}

export function problemLines(
  problems: readonly ProblemView[],
  { io, style, wrap }: ViewInput,
): readonly string[] {
  return problems.flatMap(({ kind, severity, title, message, since }) => {
    const age = since && ageOf(since, io.clock.now());
    const note = kind === 'Stale' ? ` (for ${age})` : ` (noticed ${age} ago)`;
    return wrap(`${severity}: ${title}${age ? note : ''}. ${message}`).map((line) =>
      style(severity === 'Critical' ? 'red' : 'yellow', line),
    );
  });
}
