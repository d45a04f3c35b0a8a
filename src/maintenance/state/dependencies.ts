import type { EventRecorder } from '../../kubernetes/events/event-recorder.ts';
import type { KnownNodes } from '../../kubernetes-nodes/discovery/find-nodes.ts';
import type { Clock } from '../../lib/clock.ts';
import type { Leadership } from '../../migrations/migration-context.ts';
import type { ClusterLocks } from '../../physical-cluster/cluster-locks.ts';
import type { ClusterSource } from '../../physical-cluster/find-cluster.ts';
import type { ObjectMemories } from '../../physical-cluster/object-memory.ts';
import type { Planner } from '../../plan-worker/planner.ts';
import type { ControllerClient } from '../../resources/controller-client.ts';

/** The dependencies shared by the controllers that migrate guests. */
export interface ControllerDependencies {
  readonly client: ControllerClient;
  readonly events: EventRecorder;
  readonly clock: Clock;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  readonly clusters: ClusterSource;
  readonly memories: ObjectMemories;
  readonly clusterLocks: ClusterLocks;
  readonly kubernetesNodes: KnownNodes;
  readonly leadership: Leadership;
  readonly planner: Planner;
  /** Aborted when the shutdown grace period ends, so it outlasts the reconcile's own signal. */
  readonly graceSignal: AbortSignal;
}
