import type { NodeMaintenanceSpec, PreviewedGuest } from '../../api/generated/node-maintenance.ts';
import { type MovePermission, PERMISSIONS } from '../../balancing/model/permissions.ts';

/** The fields with which a NodeMaintenance gets past guests that cannot leave. */
export type RemedySettings = Pick<
  NodeMaintenanceSpec,
  | 'migration'
  | 'guestsThatCannotMove'
  | 'haGuestsThatCannotMove'
  | 'guestsThatMayShutDown'
  | 'maxContainerCopyTime'
>;

/** The remedies that are a setting of the maintenance itself. */
export type SettingRemedy =
  MovePermission | 'ShutDownGuests' | 'ShutDownHaGuests' | 'ShutDownToFit' | 'LimitCopies';

interface SettingTraits {
  /** The setting as it is written in a manifest. `named` are the VMIDs for `guestsThatMayShutDown`. */
  field(named: readonly number[]): string;
  sets(named: readonly number[]): RemedySettings;
  /** The flag that accepts the setting. Without one, the setting is used whenever it helps. */
  readonly flag?:
    | 'restart-containers'
    | 'copy-local-disks'
    | 'shut-down-guests'
    | 'shut-down-ha-guests'
    | 'shut-down-to-fit';
  /** Whether the setting causes downtime, which `--yes` does not accept. */
  readonly needsConsent: boolean;
  readonly noun: string;
  readonly cost: string;
  /** The cost if guests return after their node's reboot, where that differs. */
  readonly roundTripCost?: string;
  /** What follows for the guests if the setting is not used, as a phrase. */
  readonly ifUnused: string;
  affects(guest: PreviewedGuest, named: readonly number[]): boolean;
}

/** With its stop and its start, a container that is copied for this long is down about as long as a node that reboots. */
export const COPY_LIMIT = { maxContainerCopyTime: '3m' } as const;

export const SETTINGS: Readonly<Record<SettingRemedy, SettingTraits>> = {
  RestartContainers: {
    ...settingOf('RestartContainers'),
    flag: 'restart-containers',
    needsConsent: true,
    noun: 'container',
    cost: 'down for a stop and a start at every move, often under a minute',
    roundTripCost: 'down twice for a stop and a start, often under two minutes in all',
    ifUnused: 'no running container moves',
    affects: ({ outcome }) => outcome === 'Restart',
  },
  UseReplicas: {
    ...settingOf('UseReplicas'),
    needsConsent: false,
    noun: 'guest',
    cost: 'no downtime for VMs; a replication job that works sends only the latest changes',
    ifUnused: 'no guest moves to a replica',
    affects: ({ via }) => via === 'Replica',
  },
  CopyLocalDisks: {
    ...settingOf('CopyLocalDisks'),
    flag: 'copy-local-disks',
    needsConsent: false,
    noun: 'guest',
    cost: 'the copy can take hours; VMs keep running, but containers are down meanwhile',
    roundTripCost:
      'disks are copied twice, which can take hours; VMs keep running, but containers are down meanwhile',
    ifUnused: 'no disk is copied',
    affects: ({ via }) => via === 'Copy',
  },
  ShutDownGuests: {
    field: () => 'guestsThatCannotMove: Shutdown',
    sets: () => ({ guestsThatCannotMove: 'Shutdown' }),
    flag: 'shut-down-guests',
    needsConsent: true,
    noun: 'guest',
    cost: 'down while the node reboots',
    ifUnused: 'no guest without HA is bound to its node',
    affects: ({ vmid, outcome, via }, named) =>
      outcome === 'Shutdown' && via !== 'HA' && !named.includes(vmid),
  },
  ShutDownHaGuests: {
    field: () => 'haGuestsThatCannotMove: Shutdown',
    sets: () => ({ haGuestsThatCannotMove: 'Shutdown' }),
    flag: 'shut-down-ha-guests',
    needsConsent: true,
    noun: 'HA guest',
    cost: 'down while the node reboots, until HA starts them again; HA kills any that takes over 60 seconds to shut down',
    ifUnused: 'no HA guest is bound to its node',
    affects: ({ vmid, outcome, via }, named) =>
      outcome === 'Shutdown' && via === 'HA' && !named.includes(vmid),
  },
  ShutDownToFit: {
    field: (named) => `guestsThatMayShutDown: [${named.join(', ')}]`,
    sets: (named) => (named.length > 0 ? { guestsThatMayShutDown: named } : {}),
    flag: 'shut-down-to-fit',
    needsConsent: true,
    noun: 'guest',
    cost: 'could migrate if the other nodes had room; down while the node reboots',
    ifUnused: 'no VM has to go down for lack of room',
    affects: ({ vmid, outcome }, named) => outcome === 'Shutdown' && named.includes(vmid),
  },
  LimitCopies: {
    field: () => `maxContainerCopyTime: ${COPY_LIMIT.maxContainerCopyTime}`,
    sets: () => COPY_LIMIT,
    needsConsent: false,
    noun: 'container',
    cost: 'a container goes down with its node if that is shorter than copying its disks',
    ifUnused: 'no copy takes that long',
    // A preview lists these containers among the guests that are shut down.
    affects: () => false,
  },
};

function settingOf(permission: MovePermission): Pick<SettingTraits, 'field' | 'sets'> {
  const { field, granted } = PERMISSIONS[permission];
  return { field: () => field, sets: () => ({ migration: granted }) };
}

export function isSettingRemedy(remedy: string): remedy is SettingRemedy {
  return Object.hasOwn(SETTINGS, remedy);
}

export const ALL_SETTINGS = Object.keys(SETTINGS).filter(isSettingRemedy);
