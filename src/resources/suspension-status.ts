import type { BalancePolicyStatus } from '../api/generated/balance-policy.ts';
import { isStopped, stopTime } from '../api/suspension.ts';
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

function howToResume(object: Suspended): string {
  return isSuspendedByTool(object) && !isStopped(object)
    ? 'To resume, set spec.suspend to false in Git.'
    : `To resume: ${pluginCommand('resume', object)}`;
}
