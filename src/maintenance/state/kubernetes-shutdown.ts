import type { Wait } from '../../api/wait.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import type { KubernetesCluster } from '../../balancing/outage/kubernetes.ts';
import type { Reading } from '../../balancing/outage/outage.ts';

/** The impact of a host's shutdown on Kubernetes. It is read again for every decision. */
export interface KubernetesShutdown {
  /** The guests that the reboot may shut down, by VMID. */
  readonly vmids: readonly number[];
  /**
   * The guests that the operator must not shut down. Maps each VMID to the reason, as a sentence fragment.
   */
  readonly kept: ReadonlyMap<number, string>;
  /** Takes the next step in draining the Nodes among them. Returns undefined once all are cordoned and empty. */
  readonly evictPods?: (() => Promise<HoldWait | undefined>) | undefined;
  /** The affected Kubernetes clusters, used to assess whether they can tolerate the shutdown. */
  readonly clusters: Reading<readonly KubernetesCluster[]>;
  /** Why the drain would get stuck, and therefore must not start. */
  readonly obstacle: Wait | undefined;
  readonly notes: readonly string[];
}

/** Why a part of a hold is not in place yet. */
export interface HoldWait {
  readonly why: Wait;
  /** Whether the wait has lasted so long that the node fails. */
  readonly isLate: boolean;
}

export const NO_SHUTDOWN: KubernetesShutdown = {
  vmids: [],
  kept: new Map(),
  clusters: { kind: 'Read', value: [] },
  obstacle: undefined,
  notes: [],
};

export interface HostGuests {
  readonly host: string;
  readonly cluster: Cluster;
  /** The guests that cannot migrate. */
  readonly bound: readonly Guest[];
  /**
   * The guests that can migrate, but may be Kubernetes nodes that are already drained. Such a node is shut down
   * instead. The drain has detached its local CSI volumes, so a migration would leave them behind.
   */
  readonly unbound: readonly Guest[];
}

/** Returns the impact for a host without access to Kubernetes, to which every guest is an ordinary one. */
export function shutdownWithoutKubernetes(vmids: readonly number[]): KubernetesShutdown {
  return { ...NO_SHUTDOWN, vmids };
}
