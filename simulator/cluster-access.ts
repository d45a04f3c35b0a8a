import type { Cluster } from './world/cluster.ts';
import type { Guest } from './world/guest.ts';
import type { Node } from './world/node.ts';

/** The cluster, with node and guest lookups that first advance the simulation. */
export interface ClusterAccess {
  readonly cluster: Cluster;
  readonly settle: () => void;
  readonly nodeOf: (name: string) => Node;
  readonly guestOf: (vmid: number) => Guest;
}

export function createClusterAccess(cluster: Cluster, settle: () => void): ClusterAccess {
  return {
    cluster,
    settle,
    guestOf(vmid) {
      settle();
      const guest = cluster.guests.get(vmid);
      if (!guest) throw new Error(`the simulated cluster has no guest ${vmid}`);
      return guest;
    },
    nodeOf(name) {
      settle();
      return cluster.node(name);
    },
  };
}
