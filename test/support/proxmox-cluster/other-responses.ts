import type { Cluster } from '../../../src/balancing/model/cluster.ts';
import type { FakeProxmoxCluster } from './fake-proxmox-cluster.ts';

/** Alters the cluster in the fake's inventory responses, for example to hide a node. */
export function showCluster(proxmox: FakeProxmoxCluster, change: (cluster: Cluster) => Cluster): void {
  const readInventory = proxmox.readInventory.bind(proxmox);
  const other: Pick<FakeProxmoxCluster, 'readInventory'> = {
    async readInventory(signal) {
      const inventory = await readInventory(signal);
      return { ...inventory, cluster: change(inventory.cluster) };
    },
  };
  Object.assign(proxmox, other);
}

export function withoutNode(name: string): (cluster: Cluster) => Cluster {
  return (cluster) => ({ ...cluster, nodes: cluster.nodes.filter((node) => node.name !== name) });
}
