import type { V1Deployment, V1Pod } from '@kubernetes/client-node';
import type { Json, KubernetesObject } from '../../../kubernetes/client/kubernetes-object.ts';
import { countOf } from '../../../lib/text/listing.ts';
import { withoutBackticks } from '../../../lib/text/untrusted-text.ts';

export type Deployment = KubernetesObject & Json<Pick<V1Deployment, 'spec' | 'status'>>;
export type PodObject = KubernetesObject & Json<Pick<V1Pod, 'status'>>;

/** What a Deployment's controller has created for it. */
export interface Rollout {
  readonly replicaSets: readonly KubernetesObject[];
  readonly pods: readonly PodObject[];
}

export type OperatorState =
  | { readonly kind: 'Ready' }
  /** `Starting` may become ready by itself, and `Failing` needs a person. */
  | { readonly kind: 'Starting' | 'Failing'; readonly description: string };

/** The reasons for which a healthy container waits. */
const STARTING_REASONS = ['ContainerCreating', 'PodInitializing'];

/** The number that a Deployment's controller gives its ReplicaSets. The current one has the highest, also after a rollback. */
const REVISION = 'deployment.kubernetes.io/revision';

/** Says whether the operator has a ready pod, and otherwise why not, as far as Kubernetes reports it. */
export function operatorState(deployment: Deployment, rollout: Rollout): OperatorState {
  const { spec, status } = deployment;
  if (status?.readyReplicas) return { kind: 'Ready' };
  const { replicas = 1 } = spec ?? {};
  if (replicas === 0) return { kind: 'Failing', description: 'it is scaled to 0 replicas' };
  const count = `0 of ${countOf(replicas, 'replica')} ready`;
  if (isAheadOfController(deployment)) return { kind: 'Starting', description: count };
  const rejection = status?.conditions?.find(
    (each) => each.type === 'ReplicaFailure' && each.status === 'True',
  );
  const [failure] = [...currentPods(deployment, rollout).flatMap(failuresOf), rejection];
  if (!failure) return { kind: 'Starting', description: count };
  const cause = withoutBackticks([failure.reason, failure.message].filter(Boolean).join(': '));
  return { kind: 'Failing', description: `${count}; ${cause}` };
}

/** Whether the Deployment has changed since its controller last looked, so that its pods and status are of the old spec. */
function isAheadOfController({ metadata: { generation = 0 }, status }: Deployment): boolean {
  return status?.observedGeneration !== undefined && status.observedGeneration < generation;
}

/** Leaves out the pods that are being replaced. A rollout keeps a failing old pod until its successor is ready. */
function currentPods(deployment: Deployment, { replicaSets, pods }: Rollout): readonly PodObject[] {
  const revisionOf = ({ metadata }: KubernetesObject) => Number(metadata.annotations?.[REVISION] ?? 0);
  const [, ...replaced] = replicaSets
    .filter((each) => isOwnedBy(each, deployment))
    .toSorted((one, other) => revisionOf(other) - revisionOf(one));
  return pods.filter(
    (pod) => !pod.metadata.deletionTimestamp && !replaced.some((each) => isOwnedBy(pod, each)),
  );
}

function isOwnedBy({ metadata }: KubernetesObject, owner: KubernetesObject): boolean {
  return metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid) === true;
}

function failuresOf({ status }: PodObject) {
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = status ?? {};
  return [
    ...conditions.filter(({ reason }) => reason === 'Unschedulable'),
    ...[...initContainerStatuses, ...containerStatuses]
      .flatMap(({ state }) => state?.waiting ?? [])
      .filter(({ reason }) => reason !== undefined && !STARTING_REASONS.includes(reason)),
  ];
}
