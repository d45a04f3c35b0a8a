import type { V1Deployment, V1Pod } from '@kubernetes/client-node';
import type { Json, KubernetesObject } from '../../../kubernetes/client/kubernetes-object.ts';
import { countOf } from '../../../lib/text/listing.ts';

export type Deployment = KubernetesObject & Json<Pick<V1Deployment, 'spec' | 'status'>>;
export type PodObject = KubernetesObject & Json<Pick<V1Pod, 'status'>>;

export type OperatorState =
  | { readonly kind: 'Ready' }
  /** `Starting` may become ready by itself, and `Failing` needs a person. */
  | { readonly kind: 'Starting' | 'Failing'; readonly description: string };

/** The reasons for which a healthy container waits. */
const STARTING_REASONS = ['ContainerCreating', 'PodInitializing'];

/** Says whether the operator has a ready pod, and otherwise why not, as far as Kubernetes reports it. */
export function operatorState({ spec, status }: Deployment, pods: readonly PodObject[]): OperatorState {
  if (status?.readyReplicas) return { kind: 'Ready' };
  const { replicas = 1 } = spec ?? {};
  if (replicas === 0) return { kind: 'Failing', description: 'it is scaled to 0 replicas' };
  const count = `0 of ${countOf(replicas, 'replica')} ready`;
  const rejection = status?.conditions?.find(
    (each) => each.type === 'ReplicaFailure' && each.status === 'True',
  );
  const [failure] = [
    ...pods.filter(({ metadata }) => !metadata.deletionTimestamp).flatMap(failuresOf),
    rejection,
  ];
  if (!failure) return { kind: 'Starting', description: count };
  const cause = [failure.reason, failure.message].filter(Boolean).join(': ');
  return { kind: 'Failing', description: `${count}; ${cause}` };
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
