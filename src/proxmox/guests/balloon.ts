import { ANYTHING, BYTES, matches } from '../responses/schema.ts';

/** The fields of a VM's GET .../status/current that describe its balloon (docs/development/proxmox-api.md §4.6). */
export const BALLOON_FIELDS = { maxmem: ANYTHING, balloon: ANYTHING, balloon_min: ANYTHING };

type BalloonStatus = { readonly [Field in keyof typeof BALLOON_FIELDS | 'status']?: unknown };

/** Returns what an inflated balloon holds. If QEMU has not said so, the VM may be at its minimum. */
export function inflatedBalloon({ status, maxmem, balloon, balloon_min }: BalloonStatus): {
  readonly balloonedBytes?: number;
} {
  const keptBytes = matches(BYTES, balloon) ? balloon : balloon_min;
  if (status === 'stopped' || !matches(BYTES, maxmem) || !matches(BYTES, keptBytes)) return {};
  return keptBytes > 0 && keptBytes < maxmem ? { balloonedBytes: maxmem - keptBytes } : {};
}
