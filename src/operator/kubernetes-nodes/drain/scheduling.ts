import type { KubernetesNode, Taint } from '../model/kubernetes-node.ts';
import type { Pod } from '../model/pod.ts';
import type { PodConstraint, Requirement } from '../model/pod-constraints.ts';
import { RESOURCE_NAMES } from '../model/resource-quantities.ts';

/** Predicts on which nodes the Kubernetes scheduler may put a pod's replacement. Pure. */

const CORDON: Taint = { key: 'node.kubernetes.io/unschedulable', value: '', effect: 'NoSchedule' };

/** Whether the pod's replacement can land on a cordoned node. */
export function ignoresCordon(pod: Pod): boolean {
  return pod.isPinned || tolerates(pod, CORDON);
}

/** Returns why the pod may not run on the node, as a phrase such as "has the taint gpu". */
export function whyExcluded(pod: Pod, node: KubernetesNode): string | undefined {
  return whyTainted(pod, node) ?? whyNotSelected(pod, node);
}

function whyTainted(pod: Pod, node: KubernetesNode): string | undefined {
  const taint = node.taints.find((each) => each.effect !== 'PreferNoSchedule' && !tolerates(pod, each));
  return taint && `has the taint ${taint.key}`;
}

function whyNotSelected(pod: Pod, node: KubernetesNode): string | undefined {
  if (Object.entries(pod.nodeSelector).some(([label, value]) => node.labels[label] !== value))
    return 'does not match its nodeSelector';
  const { affinityTerms } = pod;
  const matches = affinityTerms.some((term) => term.length > 0 && term.every((each) => meets(node, each)));
  return affinityTerms.length === 0 || matches ? undefined : 'does not match its node affinity';
}

/** Returns which resource the node lacks for the pod, as a phrase such as "has no capacity left (cpu)". */
export function whyFull(pod: Pod, node: KubernetesNode, present: readonly Pod[]): string | undefined {
  const running = present.filter(({ isFinished }) => !isFinished);
  const lacking = RESOURCE_NAMES.find((name) => {
    const requested = running.reduce((sum, { requests }) => sum + requests[name], pod.requests[name]);
    return pod.requests[name] > 0 && requested > (node.allocatable[name] ?? Number.POSITIVE_INFINITY);
  });
  return lacking && `has no capacity left (${lacking})`;
}

type PodsByNode = ReadonlyMap<KubernetesNode, readonly Pod[]>;

const CONSTRAINT_NAMES = {
  Affinity: 'pod affinity',
  AntiAffinity: 'pod anti-affinity',
  Spread: 'topology spread constraint',
} as const;

/**
 * Returns which inter-pod constraint keeps the pod's replacement off the node, as a phrase such as "violates
 * its pod affinity".
 */
export function whyConstrained(pod: Pod, node: KubernetesNode, podsByNode: PodsByNode): string | undefined {
  const isOther = ({ key, isFinished, isTerminating }: Pod) =>
    key !== pod.key && !isFinished && !isTerminating;
  const others = new Map([...podsByNode].map(([each, pods]) => [each, pods.filter(isOther)]));
  const broken = pod.constraints.find((constraint) => !satisfies(constraint, pod, node, others));
  if (broken) return `violates its ${CONSTRAINT_NAMES[broken.kind]}`;
  const repelling = others
    .get(node)
    ?.find(({ constraints }) =>
      constraints.some(
        (each) => each.kind === 'AntiAffinity' && each.topologyKey in node.labels && selects(each, pod),
      ),
    );
  return repelling && `runs ${repelling.key}, whose anti-affinity excludes it`;
}

function satisfies(constraint: PodConstraint, pod: Pod, node: KubernetesNode, others: PodsByNode): boolean {
  const domain = node.labels[constraint.topologyKey];
  if (domain === undefined) return constraint.kind === 'AntiAffinity';
  const counts = countByDomain(constraint, pod, others);
  const count = counts.get(domain) ?? 0;
  switch (constraint.kind) {
    case 'AntiAffinity':
      return count === 0;
    case 'Affinity':
      // If no other pod matches the affinity, a pod that matches its own selector may run anywhere.
      return count > 0 || (selects(constraint, pod) && Math.max(...counts.values()) === 0);
    case 'Spread': {
      const minimum = counts.size < constraint.minDomains ? 0 : Math.min(...counts.values());
      return count + Number(selects(constraint, pod)) - minimum <= constraint.maxSkew;
    }
  }
}

/** Counts the selected pods in each topology domain. By default, the domain of a cordoned node counts too. */
function countByDomain(constraint: PodConstraint, pod: Pod, others: PodsByNode): ReadonlyMap<string, number> {
  const isIgnored = (node: KubernetesNode) =>
    constraint.kind === 'Spread' &&
    ((constraint.honorsNodeAffinity && whyNotSelected(pod, node)) ||
      (constraint.honorsTaints && whyTainted(pod, node)));
  const counts = new Map<string, number>();
  for (const [node, pods] of others) {
    const domain = node.labels[constraint.topologyKey];
    if (domain === undefined || isIgnored(node)) continue;
    counts.set(domain, (counts.get(domain) ?? 0) + pods.filter((each) => selects(constraint, each)).length);
  }
  return counts;
}

function selects({ namespaces, selector }: PodConstraint, pod: Pod): boolean {
  return (
    (namespaces === 'All' || namespaces.includes(pod.namespace)) &&
    selector?.every((each) => meets(pod, each)) === true
  );
}

/** Returns the node as the scheduler sees it after a cordon. */
export function asCordoned(node: KubernetesNode): KubernetesNode {
  return { ...node, taints: [...node.taints, CORDON] };
}

function tolerates({ tolerations }: Pod, taint: Taint): boolean {
  return tolerations.some(
    ({ key, operator, value, effect }) =>
      (effect === '' || effect === taint.effect) &&
      (key === '' || key === taint.key) &&
      (operator === 'Exists' || value === taint.value),
  );
}

function meets({ name, labels }: KubernetesNode | Pod, { key, operator, values }: Requirement): boolean {
  const value = key === 'metadata.name' ? name : labels[key];
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value);
    case 'NotIn':
      return value === undefined || !values.includes(value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    case 'Gt':
      return Number(value) > Number(values[0]);
    case 'Lt':
      return Number(value) < Number(values[0]);
    default:
      return false;
  }
}
