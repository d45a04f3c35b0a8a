import type { Fields } from '../../lib/fields.ts';

/** A kind as the API server serves it. */
export interface ResourceKind {
  /** `group/version`, or `v1` for the core group. */
  readonly apiVersion: string;
  /** The lower-case name in request paths: `balancepolicies`. */
  readonly plural: string;
  /** The name in objects: `BalancePolicy`. */
  readonly kind: string;
  /** If set, the client keeps only these annotations and drops all labels. By default it keeps everything. */
  readonly annotations?: readonly string[];
  /**
   * The condition types that we write. Other conditions are preserved. Set this only for kinds whose status
   * we own.
   */
  readonly conditionTypes?: readonly string[];
  /** Transforms each received object. It runs before `metadata.managedFields` is dropped. */
  readonly read?: (object: Fields) => Fields;
}

/**
 * Returns the request path for a kind, a namespace or a single object. Cluster-scoped objects such as Nodes
 * have the namespace ''.
 */
export function resourcePath(kind: ResourceKind, namespace?: string, name?: string): string {
  const root = kind.apiVersion.includes('/') ? `/apis/${kind.apiVersion}` : `/api/${kind.apiVersion}`;
  const scope = !namespace ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  const object = name === undefined ? '' : `/${encodeURIComponent(name)}`;
  return `${root}${scope}/${kind.plural}${object}`;
}
