import type { Guest, NodeStats, OnlineNode, Pressure } from '../../../src/balancing/model/cluster.ts';
import { formatBytes } from '../../../src/lib/bytes.ts';
import { gib } from '../balancing/cluster-model.ts';
import type { FakeGuest } from '../proxmox-cluster/fake-guest.ts';
import type { FakeProxmoxCluster } from '../proxmox-cluster/fake-proxmox-cluster.ts';
import { showCluster } from '../proxmox-cluster/other-responses.ts';

/** A cluster in which a default policy requests two migrations at once, and the means to stand in their way. */

export const NODE_COUNT = 6;
export const FIRST = '101 pve1 pve4';
export const SECOND = '201 pve2 pve3';
export const BOTH = [FIRST, SECOND];
/** The requests if guest 101 has to stay, and those if pve4 is no target. */
export const WITHOUT_101 = ['102 pve1 pve4', SECOND];
export const WITHOUT_PVE4 = ['101 pve1 pve3', '201 pve2 pve5'];

/** The memory of each guest, in GiB. A VMID's first digit is the guest's node, and a node has 100 GiB. */
const GUESTS = {
  101: 10,
  102: 11,
  103: 12,
  104: 13,
  201: 10,
  202: 11,
  203: 12,
  204: 12,
  301: 3,
  501: 6,
  601: 8,
};

/** The settings with which `FIRST` is the only migration that Optimize can choose. */
export const ONLY_FIRST = {
  strategy: 'Optimize',
  exclusions: { nodes: ['pve2', 'pve3', 'pve5', 'pve6'], vmids: [102, 103, 104] },
} as const;

/** The settings with which the cluster is balanced, and a preferred rule still asks for `FIRST`. */
export const FIRST_BY_PREFERENCE = {
  ...ONLY_FIRST,
  tolerance: '100%',
  placement: {
    rules: [
      { name: 'near', type: 'Pin', guests: { vmids: [101] }, nodes: ['pve4'], enforcement: 'Preferred' },
    ],
  },
} as const;

export function addGuests(proxmox: FakeProxmoxCluster): void {
  for (const [vmid, size] of Object.entries(GUESTS))
    proxmox.addGuest(Number(vmid), `pve${vmid[0]}`, { memoryBytes: gib(size) });
}

/** Returns the migrate requests that Proxmox has got, such as `101 pve1 pve4 with-local-disks`. */
export function requestsOf({ requests }: FakeProxmoxCluster): readonly string[] {
  return requests.map(({ vmid, node, target, type, stopped, withLocalDisks, bandwidthLimitBytes }) =>
    [
      `${vmid} ${node} ${target}`,
      type === 'lxc' && 'container',
      stopped && 'stopped',
      withLocalDisks && 'with-local-disks',
      bandwidthLimitBytes && `bwlimit=${formatBytes(bandwidthLimitBytes)}`,
    ]
      .filter(Boolean)
      .join(' '),
  );
}

/** Changes a guest itself, so that every response shows the change. */
export function changeGuest(proxmox: FakeProxmoxCluster, vmid: number, traits: Partial<FakeGuest>): void {
  const guest = proxmox.guests.get(vmid);
  if (!guest) throw new Error(`there is no guest ${vmid}`);
  Object.assign(guest, traits);
}

/** Changes what the inventory says about a guest. */
export function showGuest(proxmox: FakeProxmoxCluster, vmid: number, traits: Partial<Guest>): void {
  showCluster(proxmox, (cluster) => ({
    ...cluster,
    guests: cluster.guests.map((guest) => (guest.vmid === vmid ? { ...guest, ...traits } : guest)),
  }));
}

/** Changes what the inventory says about an online node. */
export function showNode(
  proxmox: FakeProxmoxCluster,
  name: string,
  stats: Partial<NodeStats>,
  traits: Partial<OnlineNode> = {},
): void {
  showCluster(proxmox, (cluster) => ({
    ...cluster,
    nodes: cluster.nodes.map((node) =>
      node.name === name && node.availability === 'Online'
        ? { ...node, ...traits, stats: { ...node.stats, ...stats } }
        : node,
    ),
  }));
}

/** Lets a node have been under this pressure for an hour. */
export function showPressure(proxmox: FakeProxmoxCluster, name: string, pressure: Pressure): void {
  const pressures = Array.from({ length: 60 }, (_, at) => ({
    time: proxmox.now() - (59 - at) * 60_000,
    ...pressure,
  }));
  showNode(proxmox, name, {}, { pressures });
}

/** Returns the stats of a node that uses so many of its 100 GiB. */
export function using(usedGib: number): Partial<NodeStats> {
  return { memoryUsedBytes: gib(usedGib) };
}

/** Calls `change` when Proxmox gets its first migrate request. */
export function atFirstRequest(proxmox: FakeProxmoxCluster, change: () => void): void {
  const { onStart } = proxmox;
  proxmox.onStart = (request) => {
    onStart(request);
    if (proxmox.requests.length === 1) change();
  };
}
