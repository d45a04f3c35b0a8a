import type { NamespacedName } from '../../../kubernetes/client/kubernetes-object.ts';
import { partition, sumBy } from '../../../lib/collections.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../../lib/fields.ts';
import { hasCondition, isObjectName, type RawObject, stringsOf, type Taint } from './kubernetes-node.ts';
import {
  type PodConstraint,
  parseConstraints,
  parseRequirement,
  type Requirement,
} from './pod-constraints.ts';
import { parseResources, type Resources } from './resource-quantities.ts';

/** The fields of a pod that a drain needs. */
export interface Pod extends NamespacedName {
  /** The pod's `namespace/name`. */
  readonly key: string;
  readonly uid: string;
  /** The creation time in milliseconds since the epoch, by the API server's clock. */
  readonly createdAt: number;
  /** The UID of the controller that would replace the pod. */
  readonly controller: string | undefined;
  /** Whether the pod belongs to its node: a DaemonSet's pod, or a static pod. */
  readonly isNodeAgent: boolean;
  /**
   * Whether the pod was created with `spec.nodeName`. Such a pod bypasses the scheduler and ignores cordons.
   */
  readonly isPinned: boolean;
  readonly isFinished: boolean;
  readonly isTerminating: boolean;
  readonly isReady: boolean;
  /** The names of its PersistentVolumeClaims. */
  readonly claims: readonly string[];
  readonly tolerations: readonly (Taint & { readonly operator: string })[];
  readonly nodeSelector: Readonly<Record<string, string>>;
  /** The terms of the pod's required node affinity, if it has one. A node has to match at least one term. */
  readonly affinityTerms: readonly (readonly Requirement[])[];
  readonly labels: Readonly<Record<string, string>>;
  readonly constraints: readonly PodConstraint[];
  readonly requests: Resources;
}

/**
 * Adds `isPinned` to a raw pod. `managedFields` lists `spec.nodeName` if a client set it, but not if the
 * scheduler did.
 */
export function withPinning({ metadata, spec, status }: Fields): Fields {
  const isPinned = listOf(fieldsOf(metadata).managedFields).some(
    (entry) => 'f:nodeName' in fieldsOf(fieldsOf(fieldsOf(entry).fieldsV1)['f:spec']),
  );
  return { spec, status, isPinned };
}

export function parsePod(pod: RawObject & { readonly isPinned?: unknown }): Pod {
  const { namespace = '', name = '', uid = '', creationTimestamp = '' } = stringsOf(pod.metadata);
  const { ownerReferences, annotations, deletionTimestamp } = pod.metadata;
  const spec = fieldsOf(pod.spec);
  const labels = stringsOf(pod.metadata.labels);
  const { phase } = fieldsOf(pod.status);
  const owner = listOf(ownerReferences)
    .map(fieldsOf)
    .find(({ controller }) => controller === true);
  return {
    namespace,
    name,
    key: `${namespace}/${name}`,
    uid,
    createdAt: Date.parse(creationTimestamp) || 0,
    controller: textOf(owner?.uid),
    isNodeAgent: owner?.kind === 'DaemonSet' || 'kubernetes.io/config.mirror' in fieldsOf(annotations),
    isPinned: pod.isPinned === true,
    isFinished: phase === 'Succeeded' || phase === 'Failed',
    isTerminating: deletionTimestamp !== undefined,
    isReady: hasCondition(pod.status, 'Ready'),
    claims: listOf(spec.volumes)
      .map(fieldsOf)
      .map((volume) =>
        volume.ephemeral
          ? `${name}-${textOf(volume.name)}`
          : fieldsOf(volume.persistentVolumeClaim).claimName,
      )
      .filter(isObjectName),
    tolerations: listOf(spec.tolerations).map((toleration) => {
      const { key = '', value = '', effect = '', operator = 'Equal' } = stringsOf(toleration);
      return { key, value, effect, operator };
    }),
    nodeSelector: stringsOf(spec.nodeSelector),
    affinityTerms: parseAffinity(spec.affinity),
    labels,
    constraints: parseConstraints(spec, namespace, labels),
    requests: { cpu: requestOf(spec, 'cpu'), memory: requestOf(spec, 'memory'), pods: 1 },
  };
}

function parseAffinity(affinity: unknown): Pod['affinityTerms'] {
  const required = fieldsOf(fieldsOf(affinity).nodeAffinity).requiredDuringSchedulingIgnoredDuringExecution;
  return listOf(fieldsOf(required).nodeSelectorTerms)
    .map(fieldsOf)
    .map(({ matchExpressions, matchFields }) =>
      [...listOf(matchExpressions), ...listOf(matchFields)].map(parseRequirement),
    );
}

/**
 * Returns the pod's effective request for a resource. Sidecars add to the containers' requests. Other init
 * containers run earlier, so they count only if they request more.
 */
function requestOf(spec: Fields, name: keyof Resources): number {
  const amount = ({ resources }: Fields) => parseResources(fieldsOf(resources).requests)[name] ?? 0;
  const initial = listOf(spec.initContainers).map(fieldsOf);
  const [sidecars, earlier] = partition(initial, ({ restartPolicy }) => restartPolicy === 'Always');
  const containers = sumBy(listOf(spec.containers).map(fieldsOf), amount);
  const peak = earlier.reduce((max, each) => Math.max(max, amount(each)), containers);
  return Math.max(amount(spec), sumBy(sidecars, amount) + peak) + (parseResources(spec.overhead)[name] ?? 0);
}
