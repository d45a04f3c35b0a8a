import type { ObjectMeta } from '../kubernetes/client/kubernetes-object.ts';
import { unique } from '../lib/collections.ts';
import { type Fields, fieldsOf, listOf } from '../lib/fields.ts';

/** Recognizes objects that a tool such as Flux, Argo CD or Helm keeps equal to a manifest. */

/** What `metadata.managedFields` shows, noted when an object is read, because the client then drops it. */
export interface ToolOwnership {
  /** The top-level fields of the spec that deployment tools own. Absent if they own none. */
  readonly fieldsOfTools?: readonly string[];
}

type Deployed = ToolOwnership & { readonly metadata: Pick<ObjectMeta, 'labels' | 'annotations'> };

/** The field managers of tools that may write without server-side apply. */
const TOOL_MANAGER = /^(argocd-(application-)?controller|helm|kustomize-controller|fleet|kapp)/;
/** The labels and annotations with which tools mark their objects. */
const TOOL_MARK =
  /^((kustomize|helm)\.toolkit\.fluxcd\.io\/|argocd\.argoproj\.io\/|meta\.helm\.sh\/|app\.kubernetes\.io\/managed-by$)/;

/** Reads the ownership from an object as the API server sent it. kubectl counts as a person, not a tool. */
export function toolOwnership({ metadata }: Fields): ToolOwnership {
  const entries = listOf(fieldsOf(metadata).managedFields).map(fieldsOf);
  const fields = entries.filter(isTool).flatMap(specFieldsOf);
  return fields.length > 0 ? { fieldsOfTools: unique(fields) } : {};
}

function isTool({ manager, operation }: Fields): boolean {
  return operation === 'Apply' ? !String(manager).startsWith('kubectl') : TOOL_MANAGER.test(String(manager));
}

/** Returns the top-level fields of the spec that an entry of `managedFields` owns. */
function specFieldsOf({ fieldsV1 }: Fields): readonly string[] {
  const keys = Object.keys(fieldsOf(fieldsOf(fieldsV1)['f:spec']));
  return keys.flatMap((key) => (key.startsWith('f:') ? [key.slice('f:'.length)] : []));
}

/** Whether a tool may overwrite the object's spec at any time. */
export function isManagedByTool({ metadata, fieldsOfTools }: Deployed): boolean {
  const marks = Object.keys({ ...metadata.labels, ...metadata.annotations });
  return fieldsOfTools !== undefined || marks.some((key) => TOOL_MARK.test(key));
}

/** Whether `suspend: true` comes from a tool's manifest. */
export function isSuspendedByTool({
  spec,
  fieldsOfTools = [],
}: ToolOwnership & { readonly spec: { readonly suspend: boolean } }): boolean {
  return spec.suspend && fieldsOfTools.includes('suspend');
}

const POLICIES_CHART = /^pve-cslb-policies-/;

/**
 * Returns what to write into an object's manifest, or into the values of our chart if that renders it.
 *
 * @param setting A field of the spec with its value, such as `suspend: true`.
 */
export function manifestEdit({ name, labels = {}, annotations = {} }: ObjectMeta, setting: string): string {
  const field = `spec: {${setting}}`;
  if (!POLICIES_CHART.test(labels['helm.sh/chart'] ?? '')) return field;
  const release = annotations['meta.helm.sh/release-name'];
  // Argo CD renders the chart without a release. Its tracking ID starts with the Application's name.
  const application = annotations['argocd.argoproj.io/tracking-id']?.split(':')[0];
  const owner = (release && `the release ${release}`) || (application && `the Application ${application}`);
  return `policies: {${name}: {${field}}} in the values of ${owner || 'the chart'}`;
}
