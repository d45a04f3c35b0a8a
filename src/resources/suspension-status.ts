import { annotateCommand } from '../api/annotate-command.ts';
import type { BalancePolicyStatus } from '../api/generated/balance-policy.ts';
import { RESUMED, STOPPED } from '../api/resource.ts';
import {
  decisionOf,
  hasInheritedStop,
  hasStopAnnotation,
  isDraft,
  isStopped,
  stoppedBy,
  stopTime,
} from '../api/suspension.ts';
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

/**
 * Returns the `status.suspension` that the object should have.
 *
 * @param before The stored suspension, or one that the object inherits now.
 */
export function suspensionOf(
  object: Suspended,
  now: number,
  before = object.status?.suspension,
): Suspension | undefined {
  const current: Suspended = before ? { ...object, status: { suspension: before } } : object;
  const cause = suspensionCause(current);
  if (cause === undefined) return undefined;
  const stoppedAt = stopTime(object);
  const specSince = (before?.cause === 'Spec' ? before.since : before?.specSince) ?? formatTime(now);
  const stopSince =
    stoppedAt === undefined && before?.cause === 'Stop' ? before.since : formatTime(stoppedAt ?? now);
  const since = cause === 'Stop' ? stopSince : specSince;
  const by = stoppedBy(current);
  const origin = { cause, ...(by && { stoppedBy: by }) };
  // A new stop replaces an inherited stop, but no inherited suspension.
  const isReplaced = hasStopAnnotation(object) && by === undefined;
  const inheritedFrom = hasInheritedStop(current) && !isReplaced && before?.inheritedFrom;
  const state = `${decisionOf(origin)} since ${since}`;
  const message = `${state}${inheritedFrom ? ', before it was created again' : ''}. ${howToResume(current)}`;
  const isAlsoInSpec = cause === 'Stop' && object.spec.suspend;
  return {
    ...origin,
    since,
    ...(isAlsoInSpec && { specSince }),
    message,
    ...(inheritedFrom && { inheritedFrom }),
  };
}

export function withSuspension<S extends { readonly suspension?: Suspension }>(
  { suspension: before, ...status }: S,
  object: Suspended,
  now: number,
): Omit<S, 'suspension'> & { readonly suspension?: Suspension } {
  const suspension = suspensionOf(object, now, before);
  return { ...status, ...(suspension && { suspension }) };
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

/** Returns the command that stops the object without the plugin. An ordinary sync does not undo it. */
export function stopCommand(object: Suspended): string {
  return annotateCommand(selectionOf(object), { set: STOPPED, value: '"$(date -u +%FT%TZ)"' });
}

export function howToResume(object: Suspended): string {
  if (isDraft(object)) return 'It is the draft of a preview, and never starts.';
  const selection = selectionOf(object);
  if (stoppedBy(object) === 'suspend') return `To resume: ${pluginCommand('resume', object)}`;
  if (stoppedBy(object) === 'suspend,stop')
    return `It is suspended too. To end only the stop: ${pluginCommand('resume --stop-only', object)}`;
  if (isStopped(object)) {
    const change = hasStopAnnotation(object) ? { remove: STOPPED } : { set: RESUMED, value: 'true' };
    const purpose = object.spec.suspend ? 'It is suspended too. To end only the stop' : 'To resume';
    return `${purpose}: ${annotateCommand(selection, change)}`;
  }
  if (isSuspendedByTool(object)) return 'To resume, set spec.suspend to false in Git.';
  const { name, namespace } = object.metadata;
  return `To resume: kubectl patch ${selection.resource} ${name} --namespace ${namespace} --type merge --patch '{"spec":{"suspend":false}}'`;
}
