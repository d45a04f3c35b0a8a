/**
 * The placeholder for a token's secret until the token has been created (docs/development/decisions/init.md).
 * A missing secret would be ambiguous, because the user may have moved it elsewhere.
 */
export const PENDING_SECRET = 'pending-run-init-again';

/** Everything that the operator or `cslb` needs to connect to a cluster. */
export interface ClusterAccess {
  readonly tokenId: string;
  readonly tokenSecret: string;
  readonly endpoints: readonly string[];
  /** The CA as PEM. Undefined for the public CAs. */
  readonly ca: string | undefined;
}

export interface ClusterName {
  readonly name: string;
  /** The same value as a PveCluster's `status.identity`. */
  readonly identity: string;
}

/** The place where init stores its result: Kubernetes, exported manifests or a configuration file. */
export interface Destination {
  /** The object or file that holds the token, such as `Secret proxmox/lab-pve`. */
  readonly name: string;
  /** What an earlier run stored. */
  readonly stored: ClusterAccess | undefined;
  /** The endpoints of an existing PveCluster, which a new Secret must allow. */
  readonly endpointsInUse?: readonly string[] | undefined;
  /** Describes the changes that `finish` will make. Throws if they would be invalid. */
  otherChanges?(access: ClusterAccess): readonly string[];
  /** Stores the token atomically. */
  save(access: ClusterAccess): Promise<void>;
  /** Completes the set-up, and prints the result and the next step. */
  finish(access: ClusterAccess): Promise<void>;
  /** The shell command that removes what was stored. */
  readonly undo: string;
}

/** Reads a destination without changing it. Throws if it holds anything that init did not create. */
export type OpenDestination = (cluster: ClusterName) => Promise<Destination>;
