import { createHash } from 'node:crypto';
import type { Node } from './node.ts';

/** The identity in a guest's `meta` option (docs/development/proxmox-api.md §6.1). */
export interface GuestUid {
  readonly uid: string;
  /** When the guest got its `uid`, in milliseconds since the epoch. */
  readonly rtime: number;
}

const BASE_32 = 'abcdefghijklmnopqrstuvwxyz234567';

/** Returns an ID in the form of a guest's `uid` and of the `cluster-id`. The same seed gives the same ID. */
export function uidFrom(seed: string): string {
  const bytes = createHash('sha1').update(seed).digest();
  return Array.from(bytes, (byte) => BASE_32[byte % BASE_32.length]).join('');
}

/** Returns a guest's identity after `node` has written its configuration. An older release drops the identity. */
export function identityAfterWrite(
  { vmid, identity }: { readonly vmid: number; readonly identity?: GuestUid | undefined },
  { profile }: Node,
  now: number,
): GuestUid | undefined {
  if (!profile.features.has('guestIdentity')) return undefined;
  return identity ?? { uid: uidFrom(`${vmid} ${now}`), rtime: Math.floor(now) };
}
