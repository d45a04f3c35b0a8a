import { present } from '../../lib/text/listing.ts';
import { cooldownEndTimes } from '../../migrations/record/cooldowns.ts';
import { avoidedUntil } from '../../migrations/record/failing-targets.ts';
import { describeFailure, lastFailure } from '../../migrations/record/last-failure.ts';
import type { MigrationRecord } from '../../migrations/record/migration-record.ts';
import type { Activity } from '../status/activity.ts';
import type { Assessment } from './assess-policy.ts';
import { retryPhraseOf } from './closed-nodes.ts';
import type { EvaluationContext } from './evaluation-context.ts';

/** Names the last failure and the way to go on at once, if a backoff holds up the policy's work. */
export function describeBackoff(
  { runner, others }: EvaluationContext,
  assessment: Assessment,
  activity: Activity,
  now: number,
): readonly string[] {
  const { before, failingTargets } = assessment;
  const isPaused = activity.kind === 'MigrationsFailing';
  const own = heldByBackoffs({ ...before, failingTargets }, assessment, now);
  const foreign = heldByBackoffs(others(), assessment, now);
  const last = lastFailure(isPaused ? (before.history ?? []) : [...own.history, ...foreign.history]);
  // A command's retry ends no guest's backoff, and no retry ends that of another policy or maintenance.
  const isEndedByRetry = isPaused || own.hasTargets || (own.hasGuests && runner.kind === 'Operator');
  return present([
    last && describeFailure(last),
    isEndedByRetry && `Once the cause is fixed, run ${retryPhraseOf(runner)}.`,
    own.hasGuests &&
      runner.kind === 'Command' &&
      'A guest that has failed waits until its backoff ends, but you can migrate it yourself once it is repaired.',
  ]);
}

/** Returns whether the plan is empty for want of guests or targets that are in a backoff, and their migrations. */
function heldByBackoffs(
  { cooldowns = [], failingTargets = [], history = [] }: MigrationRecord,
  { live: { plan, coolingUntil }, inventory }: Assessment,
  now: number,
) {
  const isExhausted = plan.result.kind === 'Exhausted';
  const isUnrelieved =
    !isExhausted && plan.migrations.length === 0 && (plan.relief ?? plan).unrelievedNodes?.length;
  const lacksGuests = coolingUntil !== undefined || isUnrelieved;
  const targets = (lacksGuests || isExhausted ? failingTargets : [])
    .map(({ node }) => node)
    .filter((node) => avoidedUntil(failingTargets, node, inventory.proxmoxTime) !== undefined);
  const failed = lacksGuests || targets.length > 0 ? cooldowns.filter(({ failures }) => failures > 0) : [];
  const guests = cooldownEndTimes(failed, now);
  return {
    hasGuests: guests.size > 0,
    hasTargets: targets.length > 0,
    history: history.filter(({ vmid, target }) => guests.has(vmid) || targets.includes(target)),
  };
}
