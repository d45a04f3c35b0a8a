import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { ACCEPT_HARM } from '../../../src/api/resource.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import type { StoredCluster } from '../../../src/resources/kinds.ts';
import { maintainedSites } from './maintained-site.ts';

const NODES = ['pve1', 'pve2', 'pve3'];

/** Returns HA rules that make each guest's first node its preferred one. */
export function homeRules(guests: readonly GuestDocument[]) {
  return [...Map.groupBy(guests, ({ node }) => node)].map(([home, ownGuests]) => ({
    name: home,
    type: 'node-affinity' as const,
    resources: ownGuests.map(({ type, vmid }) => `${type === 'lxc' ? 'ct' : 'vm'}:${vmid}`),
    nodes: NODES.map((node) => `${node}:${node === home ? 2 : 1}`),
    strict: false,
  }));
}

/** Like `maintainedSites`, with what a test of a node that starts no guests asks the simulator. */
export function badBootSites() {
  const open = maintainedSites();
  return async (...lab: Parameters<typeof open>) => {
    const site = await open(...lab);
    const { cluster, control } = site.proxmox;
    const pveCluster = () => site.api.all<StoredCluster>('PveCluster')[0] as StoredCluster;
    const starts: { readonly id: string; readonly exitStatus?: string | undefined }[] = [];
    cluster.tasks.onStart((task) => {
      if (task.type === 'qmstart' || task.type === 'vzstart') starts.push(task);
    });
    return {
      ...site,
      control,
      untilOffline: (node: string) => site.until(() => !cluster.node(node).online),
      /** The nodes that have gone down for a reboot. */
      rebooted: () => NODES.filter((name) => cluster.node(name).boots > 0 || !cluster.node(name).online),
      /** The VMIDs of the guests that do not run. */
      down: () =>
        [...cluster.guests.values()].flatMap(({ vmid, status }) => (status === 'running' ? [] : vmid)),
      failedStarts: (vmid: number) =>
        starts.filter(({ id, exitStatus = 'OK' }) => id === String(vmid) && exitStatus !== 'OK').length,
      harmed: () => pveCluster().status?.harmedGuests ?? [],
      watched: () => pveCluster().status?.watchedGuests ?? [],
      /** Accepts all harm so far. */
      accept(): void {
        const annotations = { [ACCEPT_HARM]: formatTime(site.clock.now()) };
        site.api.put({ ...pveCluster(), metadata: { ...pveCluster().metadata, annotations } });
      },
    };
  };
}
