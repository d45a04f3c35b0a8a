import { type Fields, fieldsOf, listOf, textOf } from '../../../lib/fields.ts';
import { stringsOf } from './kubernetes-node.ts';

/** One expression of a label selector or a node selector. */
export interface Requirement {
  /** A label, or `metadata.name`. */
  readonly key: string;
  readonly operator: string;
  readonly values: readonly string[];
}

/** A hard scheduling constraint that depends on where other pods run. */
export type PodConstraint = {
  readonly topologyKey: string;
  /** The label selector for the pods that the constraint refers to. Undefined matches no pod. */
  readonly selector: readonly Requirement[] | undefined;
  readonly namespaces: readonly string[] | 'All';
} & (
  | { readonly kind: 'Affinity' | 'AntiAffinity' }
  | {
      readonly kind: 'Spread';
      readonly maxSkew: number;
      readonly minDomains: number;
      readonly honorsNodeAffinity: boolean;
      readonly honorsTaints: boolean;
    }
);

/** Parses a pod's required affinities, required anti-affinities and `DoNotSchedule` spread constraints. */
export function parseConstraints(
  spec: Fields,
  namespace: string,
  labels: Readonly<Record<string, string>>,
): readonly PodConstraint[] {
  const { podAffinity, podAntiAffinity } = fieldsOf(spec.affinity);
  const common = (term: Fields) => ({
    topologyKey: textOf(term.topologyKey) ?? '',
    selector: parseSelector(term, labels),
  });
  const required = (kind: 'Affinity' | 'AntiAffinity', affinity: unknown) =>
    listOf(fieldsOf(affinity).requiredDuringSchedulingIgnoredDuringExecution)
      .map(fieldsOf)
      .map(
        (term): PodConstraint => ({
          ...common(term),
          kind,
          namespaces: parseNamespaces(term, kind, namespace),
        }),
      );
  const spreads = listOf(spec.topologySpreadConstraints)
    .map(fieldsOf)
    .filter(({ whenUnsatisfiable }) => whenUnsatisfiable !== 'ScheduleAnyway')
    .map(
      (term): PodConstraint => ({
        ...common(term),
        kind: 'Spread',
        namespaces: [namespace],
        maxSkew: typeof term.maxSkew === 'number' ? term.maxSkew : 1,
        minDomains: typeof term.minDomains === 'number' ? term.minDomains : 1,
        honorsNodeAffinity: term.nodeAffinityPolicy !== 'Ignore',
        honorsTaints: term.nodeTaintsPolicy === 'Honor',
      }),
    );
  return [...required('Affinity', podAffinity), ...required('AntiAffinity', podAntiAffinity), ...spreads];
}

export function parseRequirement(requirement: unknown): Requirement {
  const { key = '', operator = '' } = stringsOf(requirement);
  return { key, operator, values: listOf(fieldsOf(requirement).values).map((value) => textOf(value) ?? '') };
}

function parseSelector(
  { labelSelector, matchLabelKeys }: Fields,
  labels: Readonly<Record<string, string>>,
): PodConstraint['selector'] {
  if (!labelSelector) return undefined;
  const { matchLabels, matchExpressions } = fieldsOf(labelSelector);
  const own = Object.entries(labels).filter(([key]) => listOf(matchLabelKeys).includes(key));
  return [
    ...[...Object.entries(stringsOf(matchLabels)), ...own].map(([key, value]) => ({
      key,
      operator: 'In',
      values: [value],
    })),
    ...listOf(matchExpressions).map(parseRequirement),
  ];
}

/**
 * Returns the namespaces that a term covers. The operator cannot read namespace labels, so it assumes the
 * worst case. A non-empty `namespaceSelector` matches every namespace for an anti-affinity, and none for an
 * affinity.
 */
function parseNamespaces(
  { namespaces, namespaceSelector }: Fields,
  kind: PodConstraint['kind'],
  own: string,
): PodConstraint['namespaces'] {
  const named = listOf(namespaces).flatMap((name) => textOf(name) ?? []);
  if (!namespaceSelector) return named.length > 0 ? named : [own];
  return kind === 'AntiAffinity' || Object.keys(fieldsOf(namespaceSelector)).length === 0 ? 'All' : named;
}
