import type { HarmedGuest } from '../../api/generated/pve-cluster.ts';
import { ACCEPT_HARM } from '../../api/resource.ts';
import { readStatus } from '../../api/validation/validate-manifest.ts';
import { parseFields } from '../../lib/fields.ts';
import {
  isAcceptedBy,
  unacceptedGuests,
  unacceptedHarm,
  type WatchRecord,
  watchRecordOf,
} from '../../migrations/watch/watch-record.ts';
import { isIdentityOf, type KnownCluster } from '../../proxmox/access/identity.ts';
import type { StoredCluster } from '../../resources/kinds.ts';

/** What a PveCluster has listed about harm, kept outside that object. This file does no I/O. */
export interface HarmCopy {
  readonly clusterUid: string;
  /** The physical cluster. */
  readonly identity: string;
  readonly lists: WatchRecord;
}

/** Returns the harmed and possibly harmed guests that match and are not accepted, with their incidents. */
export function selectHarm(
  record: WatchRecord,
  matches: (guest: HarmedGuest) => boolean = () => true,
): WatchRecord {
  const vmids = new Set(
    unacceptedGuests(record)
      .filter(matches)
      .map(({ vmid }) => vmid),
  );
  const isSelected = ({ vmid }: { readonly vmid: number }) => vmids.has(vmid);
  const { possiblyHarmedGuests = [], incidents = [] } = record;
  return watchRecordOf({
    harmedGuests: unacceptedHarm(record).filter(isSelected),
    possiblyHarmedGuests: possiblyHarmedGuests.filter(isSelected),
    incidents: incidents.filter(isSelected),
  });
}

/** Returns the text of `status.harmCopy`, or undefined without harm. If not all guests fit, the oldest harmed stay. */
export function formatHarmCopy(copy: HarmCopy, maxLength: number): string | undefined {
  const { clusterUid, identity, lists } = copy;
  const last = unacceptedGuests(lists).at(-1);
  if (!last) return undefined;
  const text = JSON.stringify({ clusterUid, identity, ...selectHarm(lists) });
  if (text.length <= maxLength) return text;
  return formatHarmCopy({ ...copy, lists: selectHarm(lists, ({ vmid }) => vmid !== last.vmid) }, maxLength);
}

/** Returns undefined if there is no copy, or if its text has been damaged. */
export function parseHarmCopy(text: string | undefined): HarmCopy | undefined {
  if (text === undefined) return undefined;
  const { clusterUid, ...fields } = parseFields(text);
  const status = readStatus('PveCluster', fields);
  if (typeof clusterUid !== 'string' || status?.identity === undefined) return undefined;
  return { clusterUid, identity: status.identity, lists: watchRecordOf(status) };
}

/**
 * Returns the harm that an earlier PveCluster listed for this physical cluster. A copy of the present object says
 * nothing new, and may still have a guest that was accepted or repaired a moment ago.
 */
export function lostHarm(
  copy: HarmCopy | undefined,
  { metadata }: Pick<StoredCluster, 'metadata'>,
  physical: KnownCluster,
): WatchRecord {
  if (!copy || copy.clusterUid === metadata.uid || !isIdentityOf(copy.identity, physical)) return {};
  const acceptedUntil = Date.parse(metadata.annotations?.[ACCEPT_HARM] ?? '');
  return selectHarm(copy.lists, (guest) => !isAcceptedBy(guest, acceptedUntil));
}
