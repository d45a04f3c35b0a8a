import type { NodeMaintenanceStatus } from '../../../api/generated/node-maintenance.ts';
import { GROUP } from '../../../api/resource.ts';
import { parseFields } from '../../../lib/fields.ts';
import {
  type GuestHome,
  homesOf,
  isTied,
  toHomes,
  withHomes,
} from '../../../maintenance/homes/guest-homes.ts';
import { movedGuests } from '../../../migrations/record/companions.ts';

/** Converts the guests' homes in the state files of releases that had no `status.homes`. This module does no I/O. */

/** The annotation with each moved guest's home, by VMID, as JSON. */
const GUEST_HOMES = `${GROUP}/guest-homes`;

interface StoredParts {
  readonly annotations: Readonly<Record<string, string>>;
  readonly status: NodeMaintenanceStatus;
}

/** Moves the homes from the annotation into the status. The oldest files have only the sources of their migrations. */
export function withConvertedHomes(stored: StoredParts): StoredParts {
  const { [GUEST_HOMES]: annotated = '', ...annotations } = stored.annotations;
  const { status } = stored;
  if (status.homes) return { annotations, status };
  const newestFirst = [...(status.migrations ?? []), ...(status.history ?? [])];
  const known = homesOf(status);
  const withHome = (vmid: number, home: string): GuestHome => ({ vmid, ties: [], ...known.get(vmid), home });
  const homes = toHomes([
    ...newestFirst.flatMap((entry) => movedGuests(entry).map(({ vmid }) => withHome(vmid, entry.source))),
    ...known.values(),
    ...Object.entries(parseFields(annotated)).map(([vmid, home]) => withHome(Number(vmid), String(home))),
    ...[...known.values()].filter(isTied),
  ]);
  return { annotations, status: withHomes(status, homes) };
}
