import { type Fields, fieldsOf, listOf } from '../lib/fields.ts';
import { isLiteralGlob, matchesAnyGlob } from '../lib/text/glob.ts';
import { DRAFT, DRAFT_NODES, GATED_NODES } from './resource.ts';

/**
 * How `kubectl cslb` stores drafts, and maintenances with gates
 * (docs/development/decisions/maintenance-preview.md).
 */

/** The value of `pve-cslb.io/draft` on a draft that `kubectl cslb` needs for only one preview. */
const DISPOSABLE = 'kubectl cslb';
/** No node has this name, because a host name cannot contain an underscore. */
const NO_NODE = '_none_';
const MAX_NODES = 64;

/** How long a command waits for the preview of its draft. That is longer than the operator may take. */
export const PREVIEW_TIMEOUT_MS = 90_000;

/**
 * Returns the fields that make a maintenance a draft. Its spec selects no node, so that nothing starts even if
 * somebody removes the mark and clears `suspend`.
 */
export function draftFields(nodes: readonly string[]) {
  return {
    metadata: { annotations: { [DRAFT]: DISPOSABLE, [DRAFT_NODES]: JSON.stringify(nodes) } },
    spec: { nodes: [NO_NODE], suspend: true },
  };
}

/** Returns the annotation that marks a maintenance with gates as a command's, whose consent expires. */
export function gatedAnnotation({
  gates,
  nodes,
}: {
  readonly gates?: unknown;
  readonly nodes: readonly string[];
}) {
  return gates === undefined ? {} : { [GATED_NODES]: JSON.stringify(nodes) };
}

/** Whether `kubectl cslb` has created the draft. A draft that a user has written is kept. */
export function isDisposableDraft({
  metadata,
}: {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
}): boolean {
  return metadata.annotations?.[DRAFT] === DISPOSABLE;
}

interface Work {
  readonly metadata: { readonly namespace: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: { readonly action: string; readonly nodes: readonly string[]; readonly onlyIf?: string };
}

/**
 * Whether a stored spec has the wanted action on the wanted nodes. A round for outdated kernels stores only the nodes
 * that had one, so a stored pattern belongs to a round that also reboots the other nodes.
 */
export function isSameWork(stored: Work['spec'], wanted: Work['spec']): boolean {
  if (stored.action !== wanted.action) return false;
  return wanted.onlyIf === 'KernelOutdated'
    ? stored.nodes.every((node) => isLiteralGlob(node) && matchesAnyGlob(wanted.nodes, node))
    : stored.nodes.toSorted().join() === wanted.nodes.toSorted().join();
}

/** Whether a command's draft previews the round that would take the place of another command's maintenance. */
export function previewsNewRound(draft: Work, other: Work): boolean {
  const isGated = other.metadata.annotations?.[GATED_NODES] !== undefined;
  return (
    isDisposableDraft(draft) &&
    isGated &&
    draft.metadata.namespace === other.metadata.namespace &&
    isSameWork(other.spec, draft.spec)
  );
}

/** Returns a maintenance from the API server with the nodes of its annotation in `spec.nodes`, if they apply. */
export function withAnnotatedNodes(maintenance: Fields): Fields {
  const spec = fieldsOf(maintenance.spec);
  const nodes = annotatedNodes(fieldsOf(fieldsOf(maintenance.metadata).annotations), spec);
  return nodes.length === 0 ? maintenance : { ...maintenance, spec: { ...spec, nodes } };
}

function annotatedNodes(annotations: Fields, { gates, nodes }: Fields): readonly unknown[] {
  if (annotations[DRAFT] !== undefined) return parseNodes(annotations[DRAFT_NODES]);
  // A stored maintenance with gates may have its nodes only in the annotation. Without its gates, it must not start.
  const isGated = listOf(gates).length > 0 && listOf(nodes).includes(NO_NODE);
  return isGated ? parseNodes(annotations[GATED_NODES]) : [];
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
