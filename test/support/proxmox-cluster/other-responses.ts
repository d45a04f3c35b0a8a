import type { Cluster } from '../../../src/balancing/model/cluster.ts';
import type { FakeProxmoxCluster } from './fake-proxmox-cluster.ts';

/** Shows another cluster than the fake one has, such as one without a node. */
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
