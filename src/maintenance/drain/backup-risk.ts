import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import { examined, type Guest } from '../../balancing/model/cluster.ts';
import { describeDueBackup } from '../../balancing/model/guest-activity.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { ignoreTiesTerm } from '../../balancing/model/setting-terms.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { ascending, minBy } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { type DueBackup, findBackupBefore, findDueBackup, neededMsOf } from '../../migrations/due-backups.ts';
import type { Planning } from '../../migrations/plan/plan-migrations.ts';
import { type BackupSchedule, scheduleAt } from '../../proxmox/guests/backup-schedule.ts';
import { toReading } from '../../proxmox/responses/reader.ts';
import { SKIP_BACKUP_WAIT } from '../state/advice.ts';
import { timeoutOf } from '../state/maintenance-context.ts';
import { withWindowOutlook } from './backup-windows.ts';
import type { TurnQuestion } from './turn-time.ts';
import type { TimedTurn } from './turn-window.ts';

/** Decides whether the active node waits for a backup job that is about to start, for a maintenance and its preview. */

interface BackupQuestion extends Omit<TurnQuestion, 'homes' | 'pace'> {
  /** When the turn would go on, by the Proxmox clock. */
  readonly time: number;
  /** Absent for a drain, which has no way back. */
  readonly reboot: TimedTurn | undefined;
}

/** A guest that a turn keeps from being backed up, by a migration or by the node's downtime. */
interface Interruption {
  readonly guest: Guest;
  findBackup(schedule: BackupSchedule): DueBackup | undefined;
}

export async function whyBackupIsAtRisk(
  { proxmox, signal }: Pick<Planning, 'proxmox' | 'signal'>,
  question: BackupQuestion,
): Promise<Wait | undefined> {
  const interruptions = interruptionsOf(question);
  if (interruptions.length === 0 && !awaitsUnreadJobs(question)) return undefined;
  const schedule = await toReading(proxmox.readBackupSchedule(signal));
  if (schedule.kind !== 'Read') return whyJobsAreUnknown(question, schedule.detail);
  return whyJobIsDue(question, interruptions, scheduleAt(schedule.value, question.time));
}

/** Whether a guest has to leave whose backup jobs were not read. A drain does not plan its migration. */
function awaitsUnreadJobs({ decision: { drain, guests: leaving } }: BackupQuestion): boolean {
  return drain.cluster.guests
    .filter(({ vmid }) => leaving.some((each) => each.vmid === vmid))
    .some((guest) =>
      examined(guest)?.ties?.some(({ kind, harm }) => kind === 'BackupJob' && harm === 'Unread'),
    );
}

function interruptionsOf(question: BackupQuestion): readonly Interruption[] {
  const { drain, guests: leaving } = question.decision;
  const targets = targetsOf(drain.plan.migrations);
  const index = indexCluster(drain.cluster, drain.settings);
  const group = drain.cluster.guests.filter((guest) => holdsUpReboot(guest, question));
  return drain.cluster.guests.toSorted(ascending(({ vmid }) => vmid)).flatMap((guest): Interruption[] => {
    const isHeldBack = guest.dueBackup !== undefined && leaving.some(({ vmid }) => vmid === guest.vmid);
    if (targets.has(guest.vmid) || isHeldBack) {
      const move = { guest, target: targets.get(guest.vmid), neededMs: neededMsOf(guest, index) };
      const findBackup = (schedule: BackupSchedule) =>
        findBackupInTurn(guest, question, schedule) ?? findBackupBefore(move, index, schedule);
      return [{ guest, findBackup }];
    }
    if (!group.includes(guest)) return [];
    return [
      { guest, findBackup: (schedule) => findDueBackup(guest, downtimeOf(question.spec), schedule, group) },
    ];
  });
}

/**
 * Returns the job that a guest would miss because only its own node saves it, and so needs the turn to be over. Once a tied
 * guest has left, a wait would only keep that guest away for longer.
 */
function findBackupInTurn(
  guest: Guest,
  { reboot, spec }: BackupQuestion,
  schedule: BackupSchedule,
): DueBackup | undefined {
  if (!reboot || reboot.turn.hasAbsentTied || reboot.fit.holdsTiedGuestsBack) return undefined;
  const isSavedOnlyHere = reboot.turn.leavingTied.some(
    ({ vmid, ties }) => vmid === guest.vmid && ties.includes('BackupJob'),
  );
  const neededMs = reboot.fit.turnMs - timeoutOf(spec, 'reboot') + downtimeOf(spec);
  return isSavedOnlyHere ? findDueBackup(guest, neededMs, schedule) : undefined;
}

/**
 * Whether a reboot waits for the backup of a guest that stays on the node, because a node that is down skips its run.
 * It waits for a job with `repeat-missed` too. A template does not change. A stopped guest counts only before the drain:
 * a later wait would keep the running guests away from a job that is limited to their node.
 */
function holdsUpReboot(guest: Guest, { node, spec, decision, hasTurnBegun }: BackupQuestion): boolean {
  const isAmong = (all: readonly Pick<Guest, 'vmid'>[]) => all.some(({ vmid }) => vmid === guest.vmid);
  const stays = guest.node === node && (!isAmong(decision.guests) || isAmong(decision.leftToHa));
  const isWorthWaiting = !guest.template && (guest.status !== 'stopped' || !hasTurnBegun);
  return rebootsNodes(spec.action) && stays && isWorthWaiting;
}

/** `timeouts.reboot` may be tight or very generous, so it estimates a node's downtime only within these bounds. */
const MIN_DOWNTIME_MS = 900_000;
const MAX_DOWNTIME_MS = 1_800_000;
/** The rest of the timeout is a reserve, which a healthy node does not need. */
const DOWNTIME_SHARE = 0.75;

function downtimeOf(spec: NodeMaintenanceSpec): number {
  return Math.min(MAX_DOWNTIME_MS, Math.max(MIN_DOWNTIME_MS, DOWNTIME_SHARE * timeoutOf(spec, 'reboot')));
}

function whyJobIsDue(
  question: BackupQuestion,
  interruptions: readonly Interruption[],
  schedule: BackupSchedule,
): Wait | undefined {
  const conflicts = interruptions.flatMap(({ guest, findBackup }) => {
    const backup = findBackup(schedule) ?? guest.dueBackup;
    return backup ? [{ guest, backup }] : [];
  });
  const firstBackup = minBy(conflicts, ({ backup }) => backup.startTime)?.backup;
  if (firstBackup === undefined) return undefined;
  const names = conflicts
    .filter(({ backup }) => backup.job === firstBackup.job)
    .map(({ guest }) => vmidAndName(guest));
  const wait: Wait = {
    reason: 'NodeBusy',
    cause: `${question.node} waits because ${describeDueBackup(firstBackup)}, and ${abbreviateList(names, 3)} could miss that backup.`,
    until: untilEvent('The maintenance goes on after the job.'),
    advice: SKIP_BACKUP_WAIT,
  };
  const neededMs = question.reboot?.fit.requiredMs ?? 0;
  return withWindowOutlook(wait, { ...question, neededMs }, (time) => {
    const laterSchedule = scheduleAt(schedule, time);
    return interruptions.flatMap(({ findBackup }) => findBackup(laterSchedule) ?? []);
  });
}

/** No migration would pass its preflight check, so the node does not begin a drain, nor recover from a failed one. */
function whyJobsAreUnknown({ decision: { drain } }: BackupQuestion, detail: string): Wait | undefined {
  if (drain.settings.ignoredTies?.includes('BackupJob')) return undefined;
  return {
    reason: 'DataIncomplete',
    cause: `The backup jobs could not be read: ${detail}.`,
    until: untilEvent('The maintenance waits until they can be read.'),
    advice: `If that lasts, repair the request, or risk a missed backup with ${ignoreTiesTerm(drain.settings, 'BackupJob')}.`,
  };
}
