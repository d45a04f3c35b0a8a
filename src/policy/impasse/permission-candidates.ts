import type { BoundGuest } from '../../balancing/diagnostics/bound-guests.ts';
import { describeRemedy, remedyFor } from '../../balancing/diagnostics/remedy.ts';
import { isAboutPermission } from '../../balancing/model/block.ts';
import { type Cluster, examined } from '../../balancing/model/cluster.ts';
import { guestLabel } from '../../balancing/model/guest-name.ts';
import { type MovePermission, withPermissions } from '../../balancing/model/permissions.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { indexBy, maxBy } from '../../lib/collections.ts';
import { present } from '../../lib/text/listing.ts';
import type { CandidateRemedy, StuckPlan } from './candidate.ts';
import { describeStaying, findStaying } from './obstacles.ts';

/** The candidate remedies that allow restarts of containers or copies of disks. */

type BoundGuests = readonly BoundGuest[];

/** The permissions that are withheld in turn, in case the guests that do not need them are enough. */
const COSTLY_PERMISSIONS: readonly (readonly MovePermission[])[] = [
  ['RestartContainers', 'CopyLocalDisks'],
  ['RestartContainers'],
  ['CopyLocalDisks'],
];

/** Grants only a part of the permissions. Live migrations come before restarts, and replicas before whole copies. */
export function grantFewerPermissions(
  stuckPlan: StuckPlan,
  bound: BoundGuests,
): readonly (CandidateRemedy | undefined)[] {
  const parts = COSTLY_PERMISSIONS.map((permissions) =>
    bound.filter(({ needed }) => !needed.some((each) => permissions.includes(each))),
  );
  const keyOf = (guests: BoundGuests) => remedyFor(guests, stuckPlan.settings)?.permissions.join();
  return [...indexBy(parts, keyOf).values()]
    .filter(
      (part) =>
        part.length < bound.length &&
        part.some(({ needed }) => needed.some((each) => each !== 'RestartContainers')),
    )
    .map((part) => grantPermissions(stuckPlan, part, bound));
}

/** @param allBound All bound guests, if `bound` is only a part of them. */
export function grantPermissions(
  stuckPlan: StuckPlan,
  bound: BoundGuests,
  allBound = bound,
): CandidateRemedy | undefined {
  const { cluster, settings } = stuckPlan;
  const remedy = remedyFor(bound, settings);
  if (remedy === undefined) return undefined;
  const { permissions } = remedy;
  const reasons = new Map(bound.map(({ vmid, reason }) => [vmid, reason]));
  const withheld = new Set(
    allBound.flatMap(({ vmid, needed }) => (needed.length > 0 && !reasons.has(vmid) ? vmid : [])),
  );
  const knowsAllGuests = cluster.guests.every(
    ({ vmid, status, examination }) => status !== 'running' || examination || reasons.has(vmid),
  );
  const isCertain = remedy.isCertain && knowsAllGuests;
  return {
    // Only the whole job shows whether these permissions are enough.
    change: (each) => ({ ...withPermissions(each, permissions), repeatsRounds: true }),
    explain(migration) {
      const freedGuests = findStaying(migration, cluster, settings).flatMap((guest) => {
        const reason = reasons.get(guest.vmid);
        return reason !== undefined && isAboutPermission(guest.block) ? { ...guest, reason } : [];
      });
      const [example] =
        maxBy(Map.groupBy(freedGuests, ({ reason }) => reason).values(), ({ length }) => length) ?? [];
      return (
        example && {
          cause: describeStaying(
            [example, ...freedGuests.filter((guest) => guest !== example)],
            isCertain ? undefined : stuckPlan,
          ),
          remedy: present([
            adviseOnReplication(migration, cluster),
            describeRemedy({ ...remedy, isCertain }, termsOf(settings)),
          ]).join(' '),
          permissions,
          isPartialGrant: cluster.guests.some(
            ({ vmid, node }) => node === migration.source && withheld.has(vmid),
          ),
          freed: freedGuests,
        }
      );
    },
  };
}

/** A migration runs the guest's replication job, and fails if that job does. */
function adviseOnReplication(migration: PlannedMigration, { guests }: Cluster): string | undefined {
  const { vmid, source, target } = migration;
  const guest = guests.find((each) => each.vmid === vmid);
  const doubts = (guest && examined(guest)?.replicaDoubts) ?? [];
  if (!doubts.some((job) => job.kind === 'Failing' && job.target === target)) return undefined;
  return `The replication of ${guestLabel(migration)} to ${target} is failing, so repair it first: \`pvesr status\` on ${source} shows the error.`;
}
