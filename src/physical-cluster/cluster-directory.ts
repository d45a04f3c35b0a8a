import { isDeepStrictEqual } from 'node:util';
import type { Reason } from '../api/reasons.ts';
import type { ClusterIdentity } from '../proxmox/access/identity.ts';
import type { ProxmoxCluster } from '../proxmox/proxmox-cluster.ts';

/**
 * The result of each PveCluster's last probe, keyed by `namespace/name`. Results are kept only in memory.
 * After an operator restart, a PveCluster has no entry until it has been probed again.
 */
export interface ClusterDirectory {
  get(key: string): ClusterState | undefined;
  set(key: string, state: ClusterState): void;
  delete(key: string): void;
  /** Calls `handler` after each `set` or `delete` that changes a PveCluster's entry. */
  onChange(handler: (key: string) => void): void;
  /** Requests a new probe, because a policy ran into a cluster-wide error. */
  requestProbe(key: string): void;
  /** Calls `handler` whenever a probe is requested. */
  onProbeRequested(handler: (key: string) => void): void;
}

/** A physical cluster whose API is reachable. */
export interface ReachableCluster extends ClusterIdentity {
  readonly proxmox: ProxmoxCluster;
}

/** A probe result, with the `uid` and `generation` of the probed PveCluster. */
export type ClusterState = { readonly uid: string; readonly generation: number } & (
  | ({ readonly kind: 'Ready'; readonly offlineNodes: readonly string[] } & ReachableCluster)
  | {
      readonly kind: 'NotReady';
      readonly reason: Reason;
      readonly message: string;
      /** Set if the cluster is still reachable, so that in-flight migrations can be tracked. */
      readonly reachable?: ReachableCluster;
    }
);

export function createClusterDirectory(): ClusterDirectory {
  const states = new Map<string, ClusterState>();
  const handlers: ((key: string) => void)[] = [];
  const probeHandlers: ((key: string) => void)[] = [];
  const notify = (key: string) => {
    for (const handler of handlers) handler(key);
  };
  return {
    get: (key) => states.get(key),
    set(key, state) {
      const before = states.get(key);
      states.set(key, state);
      if (!isDeepStrictEqual(before, state)) notify(key);
    },
    delete(key) {
      if (states.delete(key)) notify(key);
    },
    onChange: (handler) => void handlers.push(handler),
    requestProbe(key) {
      for (const handler of probeHandlers) handler(key);
    },
    onProbeRequested: (handler) => void probeHandlers.push(handler),
  };
}
