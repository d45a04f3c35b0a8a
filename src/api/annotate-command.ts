import { present } from '../lib/text/listing.ts';
import { RETRY_NODES } from './resource.ts';

/** Objects of one kind. */
interface AnnotatedObjects {
  /** The kind as kubectl names it, such as `bpol`. */
  readonly resource: string;
  readonly names: readonly string[];
  /** Absent for a kind without namespaces. */
  readonly namespace?: string;
}

/** A `value` is printed as it is, so it must be one word for a shell. */
type AnnotationChange = { readonly set: string; readonly value: string } | { readonly remove: string };

/**
 * Returns the `kubectl annotate` command for a message. A command that sets an annotation names a field manager,
 * because each sync of Flux removes the fields of all managers whose name starts with `kubectl`.
 */
export function annotateCommand(
  { resource, names, namespace }: AnnotatedObjects,
  change: AnnotationChange,
): string {
  return present([
    'kubectl annotate',
    'set' in change && '--overwrite --field-manager cslb',
    namespace && `-n ${namespace}`,
    resource,
    ...names,
    'set' in change ? `${change.set}=${change.value}` : `${change.remove}-`,
  ]).join(' ');
}

/** Returns the command with which a user has a policy or a maintenance try its failed nodes and guests again. */
export function retryCommand(
  resource: 'bpol' | 'nmaint',
  { namespace, name }: { readonly namespace: string; readonly name: string },
): string {
  return annotateCommand({ resource, namespace, names: [name] }, { set: RETRY_NODES, value: '"$(date)"' });
}
