import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes, returnsAllGuests } from '../../api/maintenance-actions.ts';
import { type Horizon, mobilityOf } from '../../balancing/constraints/mobility.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { ALL_PERMISSIONS, withoutPermissions } from '../../balancing/model/permissions.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import { parseDuration } from '../../lib/duration.ts';
import type { PlanSettings } from '../../migrations/plan/planning-input.ts';
import type { HaOnReboot } from '../../proxmox/nodes/shutdown-impact.ts';

/** Decides which guests a maintenance's spec lets go down with their node. */

export interface ConsentScope {
  readonly spec: NodeMaintenanceSpec;
  readonly haOnReboot: HaOnReboot;
  readonly index: ClusterIndex;
}

/**
 * Whether a guest that could move may go down because the other nodes lack room.
 * - `Given`: it may.
 * - `NeedsSetting`: it moves only by a permission, so the settings for guests that cannot move would cover it.
 * - `NeedsName`: it could move without any permission, so only `guestsThatMayShutDown` would cover it.
 * - `Impossible`: the maintenance cannot shut it down.
 */
export type Consent = 'Given' | 'NeedsSetting' | 'NeedsName' | 'Impossible';

/** Whether the spec lets any guest go down with its node. */
export function allowsShutdown(spec: NodeMaintenanceSpec): boolean {
  return mayStartGuests(spec) || spec.haGuestsThatCannotMove === 'Shutdown';
}

/** Whether the operator may have to start guests after a reboot. HA starts its own guests. */
export function mayStartGuests({
  guestsThatCannotMove,
  guestsThatMayShutDown = [],
}: NodeMaintenanceSpec): boolean {
  return guestsThatCannotMove === 'Shutdown' || guestsThatMayShutDown.length > 0;
}

/** Whether the maintenance may let a guest that cannot move go down with its node. */
export function mayShutDown({ vmid, ha }: Guest, spec: NodeMaintenanceSpec, haOnReboot: HaOnReboot): boolean {
  const setting = ha === undefined ? spec.guestsThatCannotMove : spec.haGuestsThatCannotMove;
  const isAllowed = setting === 'Shutdown' || spec.guestsThatMayShutDown?.includes(vmid) === true;
  return isAllowed && (ha === undefined || haOnReboot === 'Freeze');
}

/** Returns how long one copy of a container's disks may take. A container that returns is copied twice. */
export function maxCopySeconds(
  spec: Pick<NodeMaintenanceSpec, 'action' | 'afterwards' | 'maxContainerCopyTime'>,
): number | undefined {
  const milliseconds = parseDuration(spec.maxContainerCopyTime ?? '');
  return milliseconds === undefined ? undefined : milliseconds / 1_000 / (returnsAllGuests(spec) ? 2 : 1);
}

/** Applies `maxContainerCopyTime` to the containers that may go down with their node. The others still move. */
export function withCopyLimit(
  settings: PlanSettings,
  { spec, haOnReboot }: Omit<ConsentScope, 'index'>,
  exemptVmids: readonly number[],
): PlanSettings {
  const maxSeconds = maxCopySeconds(spec);
  if (maxSeconds === undefined) return settings;
  const appliesTo = {
    ha: spec.haGuestsThatCannotMove === 'Shutdown' && haOnReboot === 'Freeze',
    others: spec.guestsThatCannotMove === 'Shutdown',
  };
  const isRoundTrip = returnsAllGuests(spec);
  return { ...settings, containerCopyLimit: { maxSeconds, isRoundTrip, appliesTo, exemptVmids } };
}

export function consentToMakeRoom(guest: Guest, scope: ConsentScope): Consent {
  const { spec, haOnReboot } = scope;
  const isRestartedElsewhere = guest.ha !== undefined && haOnReboot !== 'Freeze';
  if (!rebootsNodes(spec.action) || guest.status !== 'running' || isRestartedElsewhere) return 'Impossible';
  if (spec.guestsThatMayShutDown?.includes(guest.vmid)) return 'Given';
  if (!movesOnlyByPermission(guest, scope.index)) return 'NeedsName';
  return mayShutDown(guest, spec, haOnReboot) ? 'Given' : 'NeedsSetting';
}

export function horizonOf({ nodesThatMayBeOff = [] }: NodeMaintenanceSpec): Horizon {
  return { kind: 'Now', nodesThatMayBeOff };
}

/** Whether the guest would be bound to its node without the maintenance's permissions and ignored ties. */
function movesOnlyByPermission(guest: Guest, index: ClusterIndex): boolean {
  const settings = { ...withoutPermissions(index.settings, ALL_PERMISSIONS), ignoredTies: [] };
  return mobilityOf(guest, { ...index, settings }, { kind: 'InGeneral' }).nature === 'Lasting';
}
