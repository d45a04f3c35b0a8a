import type { Cluster } from '../../../src/balancing/model/cluster.ts';
import type { CephState } from '../../../src/balancing/outage/ceph-state.ts';
import type { Reading } from '../../../src/balancing/outage/outage.ts';
import type { Quorum } from '../../../src/balancing/outage/quorum.ts';
import { examined } from './cluster-model.ts';

export const NO_CEPH: Reading<undefined> = { kind: 'Read', value: undefined };

/** Nodes with one vote each. */
export function quorumOf(
  nodes: readonly string[],
  offline: readonly string[] = [],
  qdevice?: Quorum['qdevice'],
): Reading<Quorum> {
  const members = nodes.map((node) => ({ node, votes: 1, isOnline: !offline.includes(node) }));
  return { kind: 'Read', value: { members, qdevice } };
}

/** A Ceph with monitors on pve1 to pve5, all of which are ok to stop. */
export function cephWith(health: CephState['health']): Reading<CephState> {
  const monitors = [1, 2, 3, 4, 5].map((number) => ({
    name: `mon.${number}`,
    host: `pve${number}`,
    isUp: true,
  }));
  const consent = { kind: 'Read', value: { isSafe: true, detail: '' } } as const;
  const stopChecks = Object.fromEntries(monitors.map(({ name }) => [name, consent]));
  return {
    kind: 'Read',
    value: { monitors, metadataServers: [], osds: [], pools: [], health, stopChecks, restartTasks: [] },
  };
}

/** The cluster with everything that the failover check reads, none of which is an obstacle. */
export function fullyRead(cluster: Cluster): Cluster {
  const quorum = quorumOf(cluster.nodes.map(({ name }) => name));
  const guests = cluster.guests.map((guest) => ({ ...guest, examination: guest.examination ?? examined() }));
  return { ...cluster, guests, failoverFacts: { quorum, ceph: NO_CEPH, seesAllGuests: true } };
}
