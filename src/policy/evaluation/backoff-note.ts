import { lacksData } from '../../balancing/model/plan-result.ts';
import { present } from '../../lib/text/listing.ts';
import { cooldownEndTimes } from '../../migrations/record/cooldowns.ts';
import { avoidedUntil, describeFailingTargets } from '../../migrations/record/failing-targets.ts';
import { describeFailedMigration, lastFailure } from '../../migrations/record/last-failure.ts';
import type { MigrationRecord } from '../../migrations/record/migration-record.ts';
import type { Activity } from '../status/activity.ts';
import { describeImpasse } from '../status/empty-plan.ts';
import type { Assessment } from './assess-policy.ts';
import { retryPhraseOf } from './awaited-targets.ts';
import type { EvaluationContext } from './evaluation-context.ts';

/**
 * Names the last failure and the way to go on at once, if a backoff holds up the policy's work. `coveredNodes` are
 * the targets in a backoff, which need no warning beside that way out.
 */
export function describeBackoff(
  { runner, others }: EvaluationContext,
  assessment: Assessment,
  activity: Activity,
  now: number,
): { readonly failure?: string; readonly wayOut?: string; readonly coveredNodes?: readonly string[] } {
  const { before, failingTargets, livePlan } = assessment;
  if (activity.kind === 'Suspended' || lacksData(livePlan.plan.result)) return {};
  const isPaused = activity.kind === 'MigrationsFailing';
  // A backoff that ends before the next window holds up nothing.
  const delayMs = activity.kind === 'OutsideWindow' ? activity.opens - now : 0;
  const ownHold = heldByBackoffs({ ...before, failingTargets }, assessment, now, delayMs);
  const otherHold = heldByBackoffs(others(), assessment, now, delayMs);
  const failedEntry = lastFailure(
    isPaused ? (before.history ?? []) : [...ownHold.history, ...otherHold.history],
  );
  // A command's retry ends no guest's backoff, and no retry ends that of another policy or maintenance.
  const isEndedByRetry =
    isPaused ||
    ownHold.holdsTargets ||
    (runner.kind === 'Operator' && (ownHold.holdsGuests || ownHold.avoidsExchange));
  const advice = present([
    isEndedByRetry && `Once the cause is fixed, run ${retryPhraseOf(runner)}.`,
    ownHold.holdsGuests &&
      runner.kind === 'Command' &&
      'A guest that has failed waits until its backoff ends, but you can migrate it yourself once it is repaired.',
  ]);
  const failureField = failedEntry && { failure: describeFailedMigration(failedEntry) };
  if (advice.length === 0) return { ...failureField };
  const hasDeadline = isPaused || activity.kind === 'CoolingDown';
  const nodes = hasDeadline
    ? []
    : livePlan.cluster.nodes.filter(({ name }) => ownHold.backoffNodes.includes(name));
  const guestWait = !hasDeadline && livePlan.plan.impasse?.awaitsBackoff && describeImpasse(livePlan.plan);
  // The list of targets grows with the cluster, so the advice follows its first entry.
  const [firstTarget, ...otherTargets] = describeFailingTargets({ nodes });
  const wayOut = present([guestWait, firstTarget, ...advice, ...otherTargets]).join(' ');
  return { ...failureField, wayOut, coveredNodes: ownHold.backoffNodes };
}

/**
 * Returns whether the plan lacks guests or targets that are in a backoff, with the `history` entries that concern them.
 * Only backoffs that still last after `delayMs` count.
 */
function heldByBackoffs(
  { cooldowns = [], failingTargets = [], history = [] }: MigrationRecord,
  { livePlan: { plan, coolingUntil }, inventory }: Assessment,
  now: number,
  delayMs: number,
) {
  const backoffNodes = failingTargets
    .map(({ node }) => node)
    .filter((node) => avoidedUntil(failingTargets, node, inventory.proxmoxTime + delayMs) !== undefined);
  const backoffs = cooldowns.filter(({ failures }) => failures > 0);
  const backoffVmids = [...cooldownEndTimes(backoffs, now + delayMs).keys()];
  const isExhausted = plan.result.kind === 'Exhausted';
  const isUnrelieved =
    !isExhausted && plan.migrations.length === 0 && (plan.relief ?? plan).unrelievedNodes?.length;
  const lacksGuests = coolingUntil !== undefined || isUnrelieved || plan.impasse?.awaitsBackoff;
  // No trial plan ends the backoffs of a guest and of its target together, so the impasse may name neither.
  const lacksTargets =
    isExhausted && (backoffVmids.length > 0 || backoffNodes.includes(plan.impasse?.awaitedTarget ?? ''));
  const targets = lacksGuests || lacksTargets ? backoffNodes : [];
  const guests = lacksGuests || targets.length > 0 ? backoffVmids : [];
  const { avoidedMigration: migration } = plan;
  const heldHistory = history.filter(
    ({ vmid, target }) =>
      guests.includes(vmid) ||
      targets.includes(target) ||
      vmid === migration?.vmid ||
      target === migration?.target,
  );
  return {
    backoffNodes,
    holdsGuests: guests.length > 0,
    holdsTargets: targets.length > 0,
    avoidsExchange: migration !== undefined && lastFailure(heldHistory) !== undefined,
    history: heldHistory,
  };
}
