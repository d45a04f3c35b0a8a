import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import { present } from '../lib/text/listing.ts';
import { matchesShortened } from '../lib/text/shortened-text.ts';
import { movedGuests } from '../migrations/record/companions.ts';
import { isRetreat } from '../migrations/watch/retreats.ts';
import type { ClusterView } from './cluster-view.ts';
import { movesGuest } from './guest-migrations.ts';
import type { ReportedGuests } from './guest-reasons.ts';

/** Compares a history entry with the GuestReports, because users migrate, rename and delete guests, and reuse VMIDs. */

/** A policy's reports, with the time and the plan of the last evaluation, and the cluster's history. */
export type LastEvaluation = Pick<ClusterView, 'evaluated' | 'plan' | 'history'> &
  Pick<ReportedGuests, 'guests' | 'isComplete' | 'readTimes'>;

export interface WayBack {
  /** The node on which the undo command must run. Undefined if there is nothing to migrate back. */
  readonly node: string | undefined;
  /** What has changed since the migration, in sentences. */
  readonly warnings: readonly string[];
}

const TYPE_NAMES = { qemu: 'VM', lxc: 'container' } as const;

/** Whether the guest's report describes the time after the migration. */
export function isReportedSince(vmid: number, entry: HistoryEntry, evaluation: LastEvaluation): boolean {
  const { evaluated = '', guests, readTimes } = evaluation;
  const guest = guests.find((each) => each.vmid === vmid);
  const isAfterEnd = (time: string) => Date.parse(time) > Date.parse(entry.endTime);
  const isAnnounced = guest?.node === entry.source && guest.target === entry.target;
  // If the guest was moved back and is planned again, its report is unchanged, and so keeps its earlier time.
  if (isAnnounced && isRepeated(vmid, entry, evaluation)) return isAfterEnd(evaluated);
  // Reports are written after the status, so the time of the last evaluation may be too late for them.
  const readTime = readTimes?.get(vmid);
  return readTime === undefined ? isAfterEnd(evaluated) && !isAnnounced : isAfterEnd(readTime);
}

/** Whether a later migration of the guest from the same source is planned, is in flight, or has ended. */
function isRepeated(vmid: number, entry: HistoryEntry, { plan, history }: LastEvaluation): boolean {
  const laterMigrations = [
    ...(plan?.migrations ?? []).filter(({ state }) => state !== 'Succeeded'),
    ...(history?.entries ?? []).filter(({ endTime }) => Date.parse(endTime) > Date.parse(entry.endTime)),
  ];
  return laterMigrations.some((each) => each.source === entry.source && movesGuest(vmid, each));
}

/** Returns a warning if the VMID belongs, or may belong, to another guest than at the time of the migration. */
export function findIdentityChange(
  vmid: number,
  entry: HistoryEntry,
  evaluation: LastEvaluation,
): { readonly isAnotherGuest: boolean; readonly warning: string } | undefined {
  const migrated = movedGuests(entry).find((each) => each.vmid === vmid);
  const guest = evaluation.guests.find((each) => each.vmid === vmid);
  if (!migrated || !guest || !isReportedSince(vmid, entry, evaluation)) return undefined;
  if (guest.type !== undefined && guest.type !== migrated.type)
    return {
      isAnotherGuest: true,
      warning: `That migration was of the ${TYPE_NAMES[migrated.type]} '${migrated.name}'. VMID ${vmid} now belongs to a ${TYPE_NAMES[guest.type]}.`,
    };
  const { name = '' } = guest;
  // The VMID stands in for a name that Proxmox does not report, as on an offline node.
  const isNameUnknown = [name, migrated.name].some((each) => each === '' || each === String(vmid));
  if (isNameUnknown || matchesShortened(migrated.name, name)) return undefined;
  return {
    isAnotherGuest: false,
    warning: `At that migration, guest ${vmid} was called '${migrated.name}', not '${name}'. Check whether it was renamed, or whether a new guest has its VMID.`,
  };
}

/** Says whether, and from which node, a guest can return to the source of its last successful migration. */
export function findWayBack(vmid: number, entry: HistoryEntry, evaluation: LastEvaluation): WayBack {
  if (isRetreat(entry)) {
    const warning = `That migration took guest ${vmid} back, because it did not start on ${entry.source}.`;
    return { node: undefined, warnings: [warning] };
  }
  const unchanged = { node: entry.target, warnings: [] };
  if (!isReportedSince(vmid, entry, evaluation)) return unchanged;
  const node = evaluation.guests.find((each) => each.vmid === vmid)?.node;
  if (node === undefined) {
    const gone = `Guest ${vmid} is gone: it was deleted, or the operator can no longer see it.`;
    return evaluation.isComplete ? { node: undefined, warnings: [gone] } : unchanged;
  }
  const change = findIdentityChange(vmid, entry, evaluation);
  if (change?.isAnotherGuest) return { node: undefined, warnings: [change.warning] };
  const isBack = node === entry.source;
  const place = isBack ? `already back on ${node}` : `on ${node}, and no longer on ${entry.target}`;
  return {
    node: isBack ? undefined : node,
    warnings: present([
      change?.warning,
      node !== entry.target && `At the last evaluation, guest ${vmid} was ${place}.`,
    ]),
  };
}
