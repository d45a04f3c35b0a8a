import type { Cluster } from '../world/cluster.ts';
import { type Guest, serviceId } from '../world/guest.ts';
import type { Service } from '../world/service.ts';

/**
 * Whether the cluster uses HA. The API reports the nodes' HA states only if HA is in use
 * (docs/development/proxmox-api.md §4.11, §4.12).
 */
export function usesHa(cluster: Cluster): boolean {
  if ([...cluster.nodes.values()].some((node) => node.maintenanceMode)) return true;
  return [...cluster.guests.values()].some(isHaResource);
}

export type HaGuest = Guest & { readonly service: Service };

export function isHaResource(guest: Guest): guest is HaGuest {
  return guest.service !== undefined;
}

/** Returns all guests that are HA resources, sorted by service ID. */
export function haGuests(cluster: Cluster): HaGuest[] {
  return [...cluster.guests.values()]
    .filter(isHaResource)
    .sort((left, right) => (serviceId(left) < serviceId(right) ? -1 : 1));
}

/** Returns the HA resources that HA does not ignore. */
export function activeGuests(cluster: Cluster): HaGuest[] {
  return haGuests(cluster).filter((guest) => isHaManaged(cluster, guest));
}

/** Whether HA manages the guest, in which case all starts and migrations go through HA. */
export function isHaManaged(cluster: Cluster, guest: Guest): boolean {
  return serviceOf(cluster, guest) !== undefined;
}

/**
 * Returns the guest's HA service, which holds its HA state. Returns undefined if the guest is not an HA
 * resource, if its state is `ignored`, or if HA is disarmed in `ignore` mode.
 */
export function serviceOf(cluster: Cluster, guest: Guest): Service | undefined {
  const { service } = guest;
  if (!service || service.resource.state === 'ignored' || service.state === 'ignored') return undefined;
  return cluster.ha.disarmed === 'ignore' ? undefined : service;
}

export function enterState(
  cluster: Cluster,
  service: Service,
  state: string,
  changes: Partial<Pick<Service, 'node' | 'target'>> = {},
): void {
  service.state = state;
  service.since = cluster.now();
  service.target = changes.target;
  service.worker = undefined;
  if (changes.node !== undefined) service.node = changes.node;
}

const DEFAULT_MAX_RESTART = 1;

/**
 * Whether the guest has failed to start on its node more often than `max_restart` allows. The HA manager then
 * relocates the guest or puts it into the `error` state.
 */
export function hasExhaustedRestarts({ failedStarts, resource }: Service): boolean {
  return failedStarts > (resource.maxRestart ?? DEFAULT_MAX_RESTART);
}
