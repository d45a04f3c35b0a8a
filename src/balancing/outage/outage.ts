/** The types that all parts of the outage assessment share. */

/** A set of nodes that go down together. */
export interface Outage {
  /** The names of Proxmox nodes. */
  readonly nodes: readonly string[];
  /**
   * - `Planned`: a shutdown, which can wait until the cluster is healthy;
   * - `Failure`: a crash, for which the only question is whether the rest keeps working.
   */
  readonly kind: 'Planned' | 'Failure';
  /** The Ceph health checks that the user has chosen to ignore. */
  readonly ignoredCephWarnings?: readonly string[];
}

/** A fact, or why it could not be read. An unreadable fact is never treated as an absent one. */
export type Reading<T> =
  | { readonly kind: 'Read'; readonly value: T }
  | { readonly kind: 'Unreadable'; readonly detail: string; readonly isPermanent?: boolean };

export type OutageVerdict = 'Safe' | 'Unsafe' | 'Unknown';

/** The cluster-wide services that a node outage can break. */
export type OutageSubject = 'Quorum' | 'Ceph' | 'Kubernetes';

/** One result of an assessment. A `Safe` finding is only a note. */
export interface OutageFinding {
  readonly subject: OutageSubject;
  readonly verdict: OutageVerdict;
  /** The description of the finding, without a final period. */
  readonly message: string;
  /** The cheapest known fix, as an imperative in lower case without a period. */
  readonly remedy?: string;
  /** Whether the finding follows from the configuration, so that waiting does not help. */
  readonly isPermanent?: boolean;
  /** The only part of Ceph that stops, such as `pool rbd`. Absent if all of Ceph stops. */
  readonly affectedPart?: string;
  /** The name of the Ceph health check. Listing it in `ignoredCephWarnings` makes the finding `Safe`. */
  readonly check?: string;
}

/** Formats a finding and its remedy as one sentence. */
export function describeFinding({ message, remedy }: Pick<OutageFinding, 'message' | 'remedy'>): string {
  return remedy === undefined ? `${message}.` : `${message}: ${remedy}.`;
}

export function unreadableFinding(subject: OutageSubject, what: string, detail: string): OutageFinding {
  return { subject, verdict: 'Unknown', message: `${what} could not be read: ${detail}` };
}
