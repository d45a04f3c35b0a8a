import { untilTime, type Wait } from '../../api/wait.ts';
import { isAboutTarget } from '../../balancing/model/block.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import { present } from '../../lib/text/listing.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { OtherMigrations } from '../../migrations/migration-context.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { historyOf } from '../../migrations/plan/planning-input.ts';
import { cooldownEndTimes } from '../../migrations/record/cooldowns.ts';
import { avoidedUntil } from '../../migrations/record/failing-targets.ts';
import { failureBackoff } from '../../migrations/record/failure-backoff.ts';
import { describeFailedMigration, lastFailure } from '../../migrations/record/last-failure.ts';
import { advise } from '../state/advice.ts';
import { retryPhrase } from '../state/maintenance.ts';
import { type MaintenanceContext, timeoutOf } from '../state/maintenance-context.ts';
import type { MaintenanceScratch } from '../state/maintenance-scratch.ts';
import { nodeIn } from '../state/node-entries.ts';
import { type LeavingGuest, stuckGuests } from '../state/stuck-guests.ts';

/** Says how long failed migrations delay a maintenance, and lets a retry end that delay. */

/** Returns the wait while so many migrations have failed in a row that none may start. */
export function whyBackingOff(context: MaintenanceContext, proxmoxTime: number): Wait | undefined {
  const { record, scratch } = context;
  const history = (record.status.history ?? []).filter(({ id }) => !scratch.retried?.ids.includes(id));
  const backoff = failureBackoff({ ...record.status, history }, proxmoxTime);
  const failure = lastFailure(history);
  if (!backoff || !failure) return undefined;
  const cause = `${backoff.failures} migrations in a row have failed. ${describeFailedMigration(failure)}`;
  return waitForAttempt(context, cause, backoff.until);
}

/** Returns the wait if guests stay on the node because they, or the nodes that could take them, have failed. */
export function whyAwaitingAttempt(
  context: MaintenanceContext,
  node: string,
  { guests, drain }: { readonly guests: readonly LeavingGuest[]; readonly drain: LivePlan },
  proxmoxTime: number,
): Wait | undefined {
  const { migrations, clock, host } = context;
  const history = historyOf(migrations.record.status, migrations.others(), 'Maintenance');
  const cooldowns = history.cooldowns.filter(({ failures }) => failures > 0);
  const cooldownEnds = cooldownEndTimes(cooldowns, clock.now());
  const backoffEnds = onlineNodes(drain.cluster)
    .filter(({ name }) => name !== node)
    .map(({ name }) => avoidedUntil(history.failingTargets, name, proxmoxTime));
  const knownEnds = backoffEnds.filter((time) => time !== undefined);
  const firstEnd = knownEnds.length === 0 ? undefined : Math.min(...knownEnds);

  function attemptOf({ vmid, why }: LeavingGuest): number | undefined {
    if (!why || why.stalled) return undefined;
    const cooldownEnd = cooldownEnds.get(vmid);
    if (cooldownEnd !== undefined)
      return backoffEnds.includes(undefined) ? cooldownEnd : Math.max(cooldownEnd, firstEnd ?? 0);
    const skip = drain.plan.skipped.find((guest) => guest.vmid === vmid);
    return skip && isAboutTarget(skip.block) ? firstEnd : undefined;
  }

  const attempts = guests.flatMap((guest) => attemptOf(guest) ?? []);
  if (attempts.length === 0) return undefined;
  const failure = lastFailure(history.ended);
  const backoff = whyBackingOff(context, proxmoxTime);
  const time = Math.max(Math.min(...attempts), backoff?.until?.time ?? 0);
  const cause =
    backoff?.cause ?? (failure ? describeFailedMigration(failure) : 'Earlier migrations have failed.');
  const otherwiseStuck = guests.filter((guest) => attemptOf(guest) === undefined);
  const details = stuckGuests(node, otherwiseStuck, host.terms.program)?.cause;
  return { ...waitForAttempt(context, cause, time), details };
}

/** Returns the failure of the guest's last migration as a phrase, for as long as it delays the next attempt. */
export function whyJustFailed({ record, clock }: MaintenanceContext, vmid: number): string | undefined {
  const { cooldowns = [], history = [] } = record.status;
  const failure = lastFailure(history.filter((entry) => entry.vmid === vmid));
  if (!failure || !cooldownEndTimes(cooldowns, clock.now()).has(vmid)) return undefined;
  return present(['its migration has failed', failure.message && `(${asPhrase(failure.message)})`]).join(' ');
}

/** Returns the wait for a second attempt of these guests. A guest that has failed twice gets no further one. */
export function whyAwaitingSecondAttempt(
  context: MaintenanceContext,
  guests: readonly { readonly vmid: number }[],
): Wait | undefined {
  const { cooldowns = [], history = [] } = context.record.status;
  const failedOnce = cooldowns.filter(
    ({ vmid, failures }) => failures === 1 && guests.some((guest) => guest.vmid === vmid),
  );
  const attempts = cooldownEndTimes(failedOnce, context.clock.now());
  const failure = lastFailure(history.filter(({ vmid }) => attempts.has(vmid)));
  return failure && waitForAttempt(context, describeFailedMigration(failure), Math.min(...attempts.values()));
}

function waitForAttempt({ host: { terms }, record }: MaintenanceContext, cause: string, time: number): Wait {
  const { drainTime = '' } = nodeIn(record.status, 'Draining') ?? {};
  const deadline = Date.parse(drainTime) + timeoutOf(record.object.spec, 'drain');
  const timeout = deadline < time && `The drain times out before that, at ${formatTime(deadline)}.`;
  return {
    reason: 'GuestsLeft',
    cause,
    until: untilTime(time, (at) => present([`The next attempt is at ${at}.`, timeout]).join(' ')),
    advice: advise(terms.program, 'RetryNow', retryPhrase(terms)),
  };
}

/**
 * Notes the failures that a retry cannot delete, so that they no longer delay this maintenance: its own history,
 * and the failing targets of policies and other maintenances.
 */
export function forgiveFailures({ record, scratch, peers }: MaintenanceContext): void {
  const { failingTargets } = peers.migrations();
  scratch.retried = { ids: (record.status.history ?? []).map(({ id }) => id), failingTargets };
}

/**
 * Lets the guests whose migrations have failed migrate again at once. A failing target is still avoided, because a
 * container that does not start there stays down.
 */
export async function retryFailedGuests({ record, scratch }: MaintenanceContext): Promise<void> {
  scratch.retried = { ids: (record.status.history ?? []).map(({ id }) => id), failingTargets: [] };
  await record.store(({ cooldowns: _, ...status }) => status);
}

/** Returns the other owners' migrations without the failures that a retry has forgiven. */
export function withoutForgiven(others: OtherMigrations, { retried }: MaintenanceScratch): OtherMigrations {
  if (!retried) return others;
  return {
    ...others,
    failingTargets: others.failingTargets.filter(
      ({ node, since }) => !retried.failingTargets.some((each) => each.node === node && each.since === since),
    ),
  };
}
