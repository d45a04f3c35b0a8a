import type { Cluster } from './cluster.ts';
import { type Guest, MEMORY_ON_ARRIVAL } from './guest.ts';
import { identityAfterWrite } from './guest-identity.ts';
import { updateLoadAverage } from './load.ts';
import { machineOf } from './machine.ts';
import { inheritedMtus } from './network-cards.ts';

/** Records that the guest's node has written the guest's configuration. Setting or removing a lock is a write too. */
export function noteConfigWrite(cluster: Cluster, guest: Guest): void {
  guest.identity = identityAfterWrite(guest, cluster.node(guest.node), cluster.now());
}

// The following functions change a node's load, so each one updates the node's load averages first.

export function moveGuest(cluster: Cluster, guest: Guest, target: string): void {
  cluster.replication.catchUp(guest.vmid, guest.node);
  cluster.replication.reverse(guest.vmid, guest.node, target);
  moveConfiguration(cluster, guest, target);
}

/** Assigns the guest to another node, and leaves its replication jobs as they are. */
export function moveConfiguration(cluster: Cluster, guest: Guest, target: string): void {
  updateLoadAverage(cluster, cluster.node(guest.node));
  updateLoadAverage(cluster, cluster.node(target));
  if (guest.status !== 'stopped') guest.migratedMtus ??= inheritedMtus(cluster, guest);
  Object.assign(guest, MEMORY_ON_ARRIVAL);
  cluster.guestsByNode.get(guest.node)?.delete(guest);
  guest.node = target;
  cluster.guestsByNode.get(target)?.add(guest);
}

export function addGuest(cluster: Cluster, guest: Guest): void {
  updateLoadAverage(cluster, cluster.node(guest.node));
  cluster.guestsByNode.get(guest.node)?.add(guest);
  cluster.guests.set(guest.vmid, guest);
}

export function removeGuest(cluster: Cluster, guest: Guest): void {
  updateLoadAverage(cluster, cluster.node(guest.node));
  cluster.guestsByNode.get(guest.node)?.delete(guest);
  cluster.guests.delete(guest.vmid);
}

export function setStatus(cluster: Cluster, guest: Guest, status: Guest['status']): void {
  const node = cluster.node(guest.node);
  updateLoadAverage(cluster, node);
  if (guest.status === 'stopped' && status !== 'stopped') {
    guest.startTime = cluster.now();
    guest.bootTime = cluster.now();
    guest.migratedMtus = undefined;
    guest.machine = machineOf(guest.config, node);
    const stop = guest.stops.at(-1);
    if (stop) stop.until = cluster.now();
  }
  if (guest.status !== 'stopped' && status === 'stopped') guest.stops.push({ from: cluster.now() });
  const prelaunch = guest.prelaunches.at(-1);
  if (guest.status === 'prelaunch' && prelaunch) {
    prelaunch.until = cluster.now();
    guest.bootTime = cluster.now();
  }
  if (status === 'prelaunch') guest.prelaunches.push({ from: cluster.now() });
  guest.status = status;
  if (status === 'stopped') {
    guest.hanging = undefined;
    guest.swappedBytes = 0;
    guest.balloonedBytes = 0;
  }
  const isHalted = !['running', 'stopped'].includes(status) || guest.hanging !== undefined;
  guest.haltedSince = isHalted ? (guest.haltedSince ?? cluster.now()) : undefined;
}
