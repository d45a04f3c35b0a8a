import { DRAFT, RESUMED, STOPPED, STOPPED_BY } from './resource.ts';

/** A BalancePolicy or NodeMaintenance. A policy from a file may have no metadata. */
export interface Suspendable {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> } | undefined;
  readonly spec: { readonly suspend: boolean };
  readonly status?:
    | { readonly suspension?: { readonly inheritedFrom?: string; readonly stoppedBy?: StoppedBy } }
    | undefined;
}

/** The values of the annotation `STOPPED_BY`: a suspension alone, and a suspension during a stop. */
const STOPPED_BY_VALUES = ['suspend', 'suspend,stop'] as const;
export type StoppedBy = (typeof STOPPED_BY_VALUES)[number];

/** Whether a stop or a suspension outside the spec holds the object, even one that it has inherited. */
export function isStopped(object: Omit<Suspendable, 'spec'>): boolean {
  return hasStopAnnotation(object) || hasInheritedStop(object) || stoppedBy(object) !== undefined;
}

/** Whether an emergency stop holds the object, and not only a suspension that has the form of a stop. */
export function hasEmergencyStop(object: Omit<Suspendable, 'spec'>): boolean {
  return isStopped(object) && stoppedBy(object) !== 'suspend';
}

/** Any value of the annotation counts, so a typo still stops. */
export function hasStopAnnotation({ metadata }: Pick<Suspendable, 'metadata'>): boolean {
  return metadata?.annotations?.[STOPPED] !== undefined;
}

export function hasInheritedStop({ metadata, status }: Omit<Suspendable, 'spec'>): boolean {
  return status?.suspension?.inheritedFrom !== undefined && metadata?.annotations?.[RESUMED] === undefined;
}

/** Returns the mark that `kubectl cslb suspend` has left on the object or on its deleted predecessor, if any. */
export function stoppedBy(object: Omit<Suspendable, 'spec'>): StoppedBy | undefined {
  const mark = STOPPED_BY_VALUES.find((value) => value === object.metadata?.annotations?.[STOPPED_BY]);
  if (mark && hasStopAnnotation(object)) return mark;
  // Plain kubectl ends a stop by removing its annotation, which must not end a suspension too.
  if (mark) return 'suspend';
  return hasInheritedStop(object) ? object.status?.suspension?.stoppedBy : undefined;
}

/** Returns the UIDs of the deleted objects whose stops `resume --all` has ended on this PveCluster. */
export function resumedUids({ metadata }: Pick<Suspendable, 'metadata'>): readonly string[] {
  return metadata?.annotations?.[RESUMED]?.split(',') ?? [];
}

export function isDraft({ metadata }: Pick<Suspendable, 'metadata'>): boolean {
  return metadata?.annotations?.[DRAFT] !== undefined;
}

/** Whether the object may start no migration and no reboot: it is stopped, a draft, or has `spec.suspend`. */
export function isSuspended(object: Suspendable): boolean {
  return object.spec.suspend || isStopped(object) || isDraft(object);
}

/** Whether the object has a stop or a suspension that a user can end. A draft never starts. */
export function isResumable(object: Suspendable): boolean {
  return isSuspended(object) && !isDraft(object);
}

/** Returns when the object was stopped, in epoch milliseconds, if its annotation has a UTC time. */
export function stopTime({ metadata }: Pick<Suspendable, 'metadata'>): number | undefined {
  const value = metadata?.annotations?.[STOPPED] ?? '';
  const time = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/.test(value) ? Date.parse(value) : Number.NaN;
  return Number.isNaN(time) ? undefined : time;
}

/** Returns the spec for code that knows no annotations: in it, a stop counts as `suspend`. */
export function specInForce<T extends Suspendable>(object: T): T['spec'] {
  return isSuspended(object) ? { ...object.spec, suspend: true } : object.spec;
}

/** Returns what the user has done. The suspension of a tool's object has the cause `Stop` too. */
export function decisionOf({
  cause,
  stoppedBy,
}: {
  readonly cause: 'Stop' | 'Spec';
  readonly stoppedBy?: StoppedBy;
}): 'Stopped' | 'Suspended' {
  return cause === 'Stop' && stoppedBy !== 'suspend' ? 'Stopped' : 'Suspended';
}
