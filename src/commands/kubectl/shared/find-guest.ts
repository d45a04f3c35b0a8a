import { unique } from '../../../lib/collections.ts';
import { usageError } from '../../../lib/errors.ts';
import { abbreviateList, present } from '../../../lib/text/listing.ts';
import { similarName } from '../../../lib/text/similar-name.ts';
import {
  type ExplainedGuest,
  type ExplainedGuests,
  type ReportedGuests,
  reportedGuests,
} from '../../../presentation/guest-reasons.ts';
import type { StoredPolicy } from '../../../resources/kinds.ts';
import type { KubernetesSession } from './kubernetes-options.ts';
import { listGuestReports } from './selection.ts';

type NamedGuest = Pick<ExplainedGuest, 'vmid' | 'name'>;

/** Returns what a policy's GuestReports say about its guests. The result is empty if there are none. */
export async function readGuestReports(
  session: KubernetesSession,
  policy: StoredPolicy,
): Promise<ReportedGuests> {
  return reportedGuests(await listGuestReports(session, policy));
}

/** Whether the policy has GuestReports. If it does, the list of guests is complete. */
export function hasGuestReports({ nodes }: ExplainedGuests): boolean {
  return nodes.length > 0;
}

/**
 * Resolves a GUEST argument, which is a VMID or a name.
 * @param isComplete Whether `guests` lists every guest.
 * @throws OperatorError `Usage`
 */
export function findVmid(text: string, guests: readonly NamedGuest[], isComplete: boolean): number {
  const isVmid = /^[1-9]\d{2,8}$/.test(text);
  // Match VMIDs before names, because one guest's name may equal another guest's VMID.
  if (isVmid && guests.some(({ vmid }) => vmid === Number(text))) return Number(text);
  const vmids = unique(guests.filter(({ name }) => name === text).map(({ vmid }) => vmid));
  if (vmids.length > 1) {
    throw usageError(`several guests are called '${text}': name one by its VMID, ${vmids.join(', ')}.`);
  }
  if (vmids[0] !== undefined) return vmids[0];
  if (isVmid) return Number(text);
  if (!isComplete || /^\d+$/.test(text)) {
    throw usageError(`'${text}' is not a VMID: name the guest by its number, such as 104.`);
  }
  const similar = similarNames(text, guests);
  const advice = similar.length === 0 ? '' : ` Did you mean ${abbreviateList(similar)}?`;
  throw usageError(`no guest is called '${text}'.${advice}`);
}

/** Returns the names that contain the text, or else the closest spelling. */
function similarNames(text: string, guests: readonly NamedGuest[]): readonly string[] {
  const names = unique(guests.flatMap(({ name }) => name ?? []));
  const containing = names.filter((name) => name.toLowerCase().includes(text.toLowerCase()));
  return containing.length > 0 ? containing : present([similarName(text, names)]);
}
