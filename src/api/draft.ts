import { type Fields, fieldsOf, listOf } from '../lib/fields.ts';
import { DRAFT, DRAFT_NODES } from './resource.ts';

/** How the drafts of `kubectl cslb` are stored (docs/development/decisions/maintenance-preview.md). */

/** The value of `pve-cslb.io/draft` on a draft that `kubectl cslb` needs for only one preview. */
const DISPOSABLE = 'kubectl cslb';
/** No node has this name, because a host name cannot contain an underscore. */
const NO_NODE = '_none_';
const MAX_NODES = 64;

/** How long a command waits for the preview of its draft. That is longer than the operator may take. */
export const PREVIEW_TIMEOUT_MS = 90_000;

/**
 * Returns the fields that make a maintenance a draft. Its spec selects no node, so that an operator that knows no
 * drafts starts nothing, even if somebody clears `suspend`.
 */
export function draftFields(nodes: readonly string[]) {
  return {
    metadata: { annotations: { [DRAFT]: DISPOSABLE, [DRAFT_NODES]: JSON.stringify(nodes) } },
    spec: { nodes: [NO_NODE], suspend: true },
  };
}

/** Whether `kubectl cslb` has created the draft. A draft that a user has written is kept. */
export function isDisposableDraft({
  metadata,
}: {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
}): boolean {
  return metadata.annotations?.[DRAFT] === DISPOSABLE;
}

/** Returns a maintenance from the API server with the nodes to preview in `spec.nodes`, if it is a draft. */
export function withDraftNodes(maintenance: Fields): Fields {
  const annotations = fieldsOf(fieldsOf(maintenance.metadata).annotations);
  const nodes = annotations[DRAFT] === undefined ? [] : parseNodes(annotations[DRAFT_NODES]);
  return nodes.length === 0
    ? maintenance
    : { ...maintenance, spec: { ...fieldsOf(maintenance.spec), nodes } };
}

/** The API server does not validate an annotation, so anything but a short list of names selects no node. */
function parseNodes(annotation: unknown): readonly unknown[] {
  try {
    const nodes = listOf(JSON.parse(String(annotation)));
    const isName = (node: unknown) => typeof node === 'string' && /^.{1,63}$/.test(node);
    return nodes.length <= MAX_NODES && nodes.every(isName) ? nodes : [];
  } catch {
    return [];
  }
}
