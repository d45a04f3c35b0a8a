import { annotateCommand } from '../api/annotate-command.ts';
import type { BalancePolicyStatus } from '../api/generated/balance-policy.ts';
import { STOPPED } from '../api/resource.ts';
import { isDraft, isStopped, stopTime } from '../api/suspension.ts';
import { formatTime } from '../lib/timestamp.ts';
import { isSuspendedByTool } from './deployment-tools.ts';
import type { StoredMaintenance, StoredPolicy } from './kinds.ts';

/** `status.suspension`, which is the same for policies and maintenances. */
export type Suspension = NonNullable<BalancePolicyStatus['suspension']>;

type Suspended = StoredPolicy | StoredMaintenance;

/** Returns what suspends the object, if anything. A stop outranks the spec. */
export function suspensionCause(object: Suspended): Suspension['cause'] | undefined {
  if (isStopped(object)) return 'Stop';
  return object.spec.suspend ? 'Spec' : undefined;
}

export function withSuspension<S extends { readonly suspension?: Suspension }>(
  { suspension: before, ...status }: S,
  object: Suspended,
  now: number,
): Omit<S, 'suspension'> & { readonly suspension?: Suspension } {
  const cause = suspensionCause(object);
  if (cause === undefined) return status;
  const stoppedAt = stopTime(object);
  const since =
    stoppedAt === undefined && before?.cause === cause ? before.since : formatTime(stoppedAt ?? now);
  const message = `${cause === 'Stop' ? 'Stopped' : 'Suspended'} since ${since}. ${howToResume(object)}`;
  return { ...status, suspension: { cause, since, message } };
}

/** Returns a command that can be pasted, such as `kubectl cslb resume lab --namespace proxmox`. */
export function pluginCommand(subcommand: string, { kind, metadata }: Suspended): string {
  const selection = kind === 'NodeMaintenance' ? `--maintenance ${metadata.name}` : metadata.name;
  return `kubectl cslb ${subcommand} ${selection} --namespace ${metadata.namespace}`;
}

/** Names the object for plain kubectl. Other projects have kinds of the same name, but the short names are ours alone. */
function selectionOf({ kind, metadata: { name, namespace } }: Suspended) {
  return { resource: kind === 'NodeMaintenance' ? 'nmaint' : 'bpol', namespace, names: [name] };
}

/** Returns the command that stops the object without the plugin. No GitOps tool undoes it. */
export function stopCommand(object: Suspended): string {
  return annotateCommand(selectionOf(object), { set: STOPPED, value: '"$(date -u +%FT%TZ)"' });
}

export function howToResume(object: Suspended): string {
  if (isDraft(object)) return 'It is the draft of a preview, and never starts.';
  // It is the plugin that sets both the annotation and the field. Whoever has set only one may not have the plugin.
  if (isStopped(object) && object.spec.suspend) return `To resume: ${pluginCommand('resume', object)}`;
  const selection = selectionOf(object);
  if (isStopped(object)) return `To resume: ${annotateCommand(selection, { remove: STOPPED })}`;
  if (isSuspendedByTool(object)) return 'To resume, set spec.suspend to false in Git.';
  const { name, namespace } = object.metadata;
  return `To resume: kubectl patch ${selection.resource} ${name} --namespace ${namespace} --type merge --patch '{"spec":{"suspend":false}}'`;
}

/**
 * Whether a stop no longer needs `spec.suspend`, because the operator obeys the annotation. The field should then be
 * cleared, so that a commit of `suspend: true` reaches the object (docs/development/decisions/emergency-stop.md).
 */
export function mayClearSuspend(object: Suspended): boolean {
  const isConfirmed = isStopped(object) && object.status?.suspension?.cause === 'Stop';
  return isConfirmed && object.masksSuspendInGit === true && !isDraft(object);
}

/** Returns the patch that clears `spec.suspend`. It fails if the object has changed since it was read. */
export function clearSuspendPatch({ metadata: { resourceVersion } }: Suspended): object {
  return { metadata: { resourceVersion }, spec: { suspend: false } };
}
