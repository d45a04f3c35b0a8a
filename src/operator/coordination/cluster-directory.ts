import { isDeepStrictEqual } from 'node:util';
import type { Reason } from '../../api/reasons.ts';
import type { ClusterIdentity } from '../../proxmox/access/identity.ts';
import type { ProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';

/**
 * The result of each PveCluster's last probe, keyed by `namespace/name`. Results are kept only in memory.
 * After an operator restart, a PveCluster has no entry until it has been probed again.
 */
export type ClusterDirectory = ReturnType<typeof createClusterDirectory>;

/** A physical cluster whose API is reachable. */
export interface ReachableCluster extends ClusterIdentity {
  readonly proxmox: ProxmoxCluster;
}

/** A probe result, with the `uid` and `generation` of the probed PveCluster. */
export type ClusterState = { readonly uid: string; readonly generation: number } & (
  | ({
      readonly kind: 'Ready';
      readonly offlineNodes: readonly string[];
      /** A change wakes the maintenances, because a short boot between two probes shows no offline node. */
      readonly bootedNodes?: readonly string[] | undefined;
    } & ReachableCluster)
  | {
      readonly kind: 'NotReady';
      readonly reason: Reason;
      readonly message: string;
      /** Set if the cluster is still reachable, so that in-flight migrations can be tracked. */
      readonly reachable?: ReachableCluster;
    }
);

type Handler = (key: string) => void;

export function createClusterDirectory() {
  const states = new Map<string, ClusterState>();
  const bootTimes = new Map<string, ReadonlyMap<string, number | undefined>>();
  const changeHandlers: Handler[] = [];
  const probeHandlers: Handler[] = [];
  const notify = (handlers: readonly Handler[], key: string) => {
    for (const handler of handlers) handler(key);
  };
  return {
    get: (key: string) => states.get(key),
    set(key: string, state: ClusterState): void {
      const before = states.get(key);
      states.set(key, state);
      if (!isDeepStrictEqual(before, state)) notify(changeHandlers, key);
    },
    delete(key: string): void {
      bootTimes.delete(key);
      if (states.delete(key)) notify(changeHandlers, key);
    },
    /** The nodes' boot times from each PveCluster's last successful probe. They waver, so they wake no controller. */
    bootTimes,
    /** Calls `handler` after each `set` or `delete` that changes a PveCluster's entry. */
    onChange: (handler: Handler) => void changeHandlers.push(handler),
    /** Requests a new probe, because a policy ran into a cluster-wide error. */
    requestProbe: (key: string) => notify(probeHandlers, key),
    onProbeRequested: (handler: Handler) => void probeHandlers.push(handler),
  };
}
