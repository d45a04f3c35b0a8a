import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Remedy } from '../../api/remedies.ts';
import {
  type Horizon,
  type Mobility,
  mobilityOf,
  mobilityWith,
  permissionsToMove,
} from '../../balancing/constraints/mobility.ts';
import { privateNetworksOf } from '../../balancing/constraints/node-ties.ts';
import { isAboutCapacity } from '../../balancing/model/block.ts';
import { type Guest, requiredMemoryBytes } from '../../balancing/model/cluster.ts';
import { ALL_PERMISSIONS, withoutPermissions } from '../../balancing/model/permissions.ts';
import type { SkippedGuest } from '../../balancing/model/plan.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import { formatBytes } from '../../lib/bytes.ts';
import type { HaOnReboot } from '../../proxmox/nodes/shutdown-impact.ts';
import { lostTarget } from './failed-targets.ts';

/** What becomes of a guest that the drain's plan does not move. */
export type Fate =
  /** With `ShutDown`, the guest may go down with its node. `stay` then applies if something else forbids that. */
  | { readonly kind: 'ShutDown' | 'Stays'; readonly stay: Stay }
  /** HA moves the guest while the node shuts down, provided that `checkHaEvacuation` agrees. */
  | { readonly kind: 'LeftToHa' };

/** Why a guest keeps its node from being drained. */
export interface Stay {
  readonly reason: Reason;
  readonly phrase: string;
  /** What lets the guest go, all of it together. */
  readonly remedies: readonly Remedy[];
}

export interface FateScope {
  readonly spec: NodeMaintenanceSpec;
  readonly haOnReboot: HaOnReboot;
  readonly index: ClusterIndex;
  /** The nodes that the maintenance's own reboots have made worse. */
  readonly degradedNodes: readonly string[];
}

/** Whether the spec lets any guest that cannot move go down with its node. */
export function allowsShutdown({
  guestsThatCannotMove,
  haGuestsThatCannotMove,
}: NodeMaintenanceSpec): boolean {
  return guestsThatCannotMove === 'Shutdown' || haGuestsThatCannotMove === 'Shutdown';
}

/** Whether the maintenance may let a guest that cannot move go down with its node. */
export function mayShutDown({ ha }: Guest, spec: NodeMaintenanceSpec, haOnReboot: HaOnReboot): boolean {
  if (ha === undefined) return spec.guestsThatCannotMove === 'Shutdown';
  return spec.haGuestsThatCannotMove === 'Shutdown' && haOnReboot === 'Freeze';
}

/** @param skipped Why the plan does not move the guest. */
export function fateOf(
  guest: Guest,
  skipped: Pick<SkippedGuest, 'block' | 'reason'>,
  scope: FateScope,
): Fate {
  const mobility = mobilityOf(guest, scope.index, horizonOf(scope));
  const lacksRoom = isAboutCapacity(skipped.block);
  const lacksTarget = lacksRoom || mobility.nature === 'Lasting' || mobility.nature === 'Capacity';
  const lost = lacksTarget ? lostTarget(guest, scope.index, scope.degradedNodes) : undefined;
  if (lost !== undefined) {
    const phrase = `${lost} cannot take it since its reboot, and neither can another node: repair ${lost}`;
    return { kind: 'Stays', stay: { reason: 'NodeDegraded', phrase, remedies: ['ActOnGuests'] } };
  }
  const bound = (stay: Stay): Fate => ({
    kind:
      guest.status === 'running' && mayShutDown(guest, scope.spec, scope.haOnReboot) ? 'ShutDown' : 'Stays',
    stay,
  });
  const waits: Fate = { kind: 'Stays', stay: stayFor(['Wait'], skipped.reason) };
  const withoutRoom = (): Fate => {
    const stay = lackOfRoom(guest, lacksRoom ? skipped : mobility);
    // A guest that only a permission has made movable would be shut down without that permission.
    if (!movesOnlyByPermission(guest, scope)) return { kind: 'Stays', stay };
    return bound({ ...stay, remedies: cheapShutdown(guest, scope) ?? stay.remedies });
  };
  switch (mobility.nature) {
    case 'Free':
      return lacksRoom ? withoutRoom() : waits;
    case 'Passing':
      return lacksRoom
        ? { kind: 'Stays', stay: { ...lackOfRoom(guest, skipped), remedies: ['Wait'] } }
        : waits;
    case 'Capacity':
      return withoutRoom();
    case 'Excluded':
      return { kind: 'Stays', stay: stayFor(['ActOnGuests'], mobility.reason) };
    case 'Lasting':
      return bound(lastingStay(guest, mobility, scope));
    case 'LeftToHa': {
      if (!rebootsNodes(scope.spec.action)) return bound(haStay(mobility, 'UseHaMaintenance'));
      if (scope.haOnReboot !== 'Migrate') return bound(haStay(mobility, 'LetHaMigrate'));
      return { kind: 'LeftToHa' };
    }
  }
}

function horizonOf({ spec: { nodesThatMayBeOff = [] } }: FateScope): Horizon {
  return { kind: 'Now', nodesThatMayBeOff };
}

/** Whether the guest would be bound to its node without the maintenance's permissions and ignored ties. */
function movesOnlyByPermission(guest: Guest, scope: FateScope): boolean {
  const settings = { ...withoutPermissions(scope.index.settings, ALL_PERMISSIONS), ignoredTies: [] };
  return mobilityOf(guest, { ...scope.index, settings }, horizonOf(scope)).nature === 'Lasting';
}

function stayFor(remedies: readonly Remedy[], phrase: string): Stay {
  return { reason: 'GuestsLeft', phrase, remedies };
}

function lackOfRoom(guest: Guest, { block, reason }: Pick<Mobility, 'block' | 'reason'>): Stay {
  // The guests of a private network need room together, so one guest's size would mislead.
  const size =
    block === 'NoRoom' && privateNetworksOf(guest, []).length === 0
      ? ` of ${formatBytes(requiredMemoryBytes(guest))}`
      : '';
  return { reason: 'NoRoom', phrase: reason + size, remedies: ['FreeCapacity'] };
}

function haStay({ reason }: Mobility, remedy: Remedy): Stay {
  return { reason: 'HaTakesBack', phrase: reason, remedies: [remedy] };
}

/**
 * Finds all that a bound guest needs, so that no remedy uncovers another blocker. A reboot prefers a shutdown
 * to a copy of local disks, which can take hours for each node.
 */
function lastingStay(guest: Guest, { reason }: Mobility, scope: FateScope): Stay {
  const { index, spec } = scope;
  const { needed, mobility } = permissionsToMove(guest, index, horizonOf(scope));
  if (needed === undefined || needed.length === 0)
    return stayFor(
      rebootsNodes(spec.action) ? shutdownRemedies(guest, scope) : ['ActOnGuests'],
      mobility.reason,
    );
  const shutdown = needed.includes('CopyLocalDisks') ? cheapShutdown(guest, scope) : undefined;
  const diskReason = () => mobilityWith(['RestartContainers'], guest, index, horizonOf(scope)).reason;
  if (shutdown) return stayFor(shutdown, diskReason());
  // A guest is listed under each of its remedies, so its phrase has to explain both.
  return stayFor(needed, needed.length > 1 ? `${reason}, and ${diskReason()}` : reason);
}

function shutdownRemedies({ ha }: Guest, { spec, haOnReboot }: FateScope): readonly Remedy[] {
  if (ha === undefined) return ['ShutDownGuests'];
  if (haOnReboot === 'Freeze') return ['ShutDownHaGuests'];
  return spec.haGuestsThatCannotMove === 'Shutdown' ? ['LetHaFreeze'] : ['LetHaFreeze', 'ShutDownHaGuests'];
}

/** Returns the remedies that shut the guest down, if they need no change in Proxmox. */
function cheapShutdown(guest: Guest, scope: FateScope): readonly Remedy[] | undefined {
  const remedies = shutdownRemedies(guest, scope);
  return rebootsNodes(scope.spec.action) && !remedies.includes('LetHaFreeze') ? remedies : undefined;
}
