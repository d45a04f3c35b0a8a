import { invalidInput, type OperatorError } from '../../lib/errors.ts';
import { present } from '../../lib/text/listing.ts';
import {
  isIdentityOf,
  type KnownCluster,
  keyIn,
  keyOfAuthority,
  nameIn,
  parseAuthorities,
} from '../../proxmox/access/identity.ts';

/**
 * The placeholder that is stored as the token's secret until the token has been created. Omitting the secret
 * would be ambiguous, because it could also mean that the user moved the secret elsewhere. See
 * docs/development/decisions/init.md.
 */
export const PENDING_SECRET = 'pending-run-init-again';

/** Everything that the operator or `cslb` needs to connect to a cluster. */
export interface ClusterAccess {
  readonly tokenId: string;
  readonly tokenSecret: string;
  readonly endpoints: readonly string[];
  /** The CA certificate in PEM format. If undefined, the public CAs are trusted. */
  readonly ca: string | undefined;
}

/** Whether no earlier run has got as far as storing a token. */
export function lacksToken(stored: ClusterAccess | undefined): boolean {
  return stored === undefined || stored.tokenSecret === PENDING_SECRET;
}

export interface ClusterName extends KnownCluster {
  readonly name: string;
  /** The endpoints of the command line. Empty if init has logged in through pvesh, without `--endpoint`. */
  readonly givenEndpoints: readonly string[];
}

/** What an earlier set-up connects to today, as far as it says so. */
export interface KnownConnection {
  readonly ca?: string | undefined;
  /** Where `ca` is stored, for messages. */
  readonly caPlace?: string | undefined;
  readonly endpoints?: readonly string[] | undefined;
  /** The PveCluster's `status.identity`. */
  readonly identity?: string | undefined;
}

/**
 * Whether init created a file or an object for the cluster, now or when it was a single node. The present connection
 * outranks the recorded identity, which a new CA outdates.
 */
export function isCreatedFor(
  recorded: string | undefined,
  cluster: ClusterName,
  known: KnownConnection,
): boolean {
  if (recorded === undefined) return false;
  const name = nameIn(recorded);
  const storedKeys = keysOfProxmoxCas(known.ca ?? '');
  const keys = storedKeys.length > 0 ? storedKeys : present([keyIn(known.identity ?? '')]);
  if (keys.length > 0) return keys.some((key) => isIdentityOf(`${name}/${key}`, cluster));
  // A set-up with ACME or custom certificates stores no cluster's CA, so its endpoints tell two clusters apart.
  const { givenEndpoints, formerIdentities = [] } = cluster;
  if (givenEndpoints.some((endpoint) => known.endpoints?.includes(endpoint)))
    return isIdentityOf(name, cluster);
  if (keyIn(recorded) !== undefined || formerIdentities.includes(recorded))
    return isIdentityOf(recorded, cluster);
  // An unknown fingerprint may be from before a renewal, and init has no way to confirm that.
  const isElsewhere = givenEndpoints.length > 0 && Boolean(known.endpoints?.length);
  return isIdentityOf(name, cluster) && !isElsewhere;
}

/**
 * Returns the error for a file or an object that fails `isCreatedFor`. If it records this cluster's name, the cluster may
 * only have got a new CA, and a second set-up would be wrong.
 * @param elsewhere The advice for a set-up beside this one.
 */
export function foreignDestination(
  { name, elsewhere }: { readonly name: string; readonly elsewhere: string },
  recorded: string | undefined,
  cluster: ClusterName,
  known: KnownConnection,
): OperatorError {
  const cause = `${name} was not created by init for this cluster`;
  if (recorded === undefined || !isIdentityOf(nameIn(recorded), cluster))
    return invalidInput(`${cause}: ${elsewhere}.`);
  return invalidInput(
    `${cause}, or the cluster has got a new CA. If it has, ${howToAcceptNewCa(known)}. For another cluster, ${elsewhere}.`,
  );
}

function howToAcceptNewCa({ ca = '', caPlace, identity }: KnownConnection): string {
  if (keysOfProxmoxCas(ca).length > 0)
    return `put its /etc/pve/pve-root-ca.pem into ${caPlace}, and run the command again`;
  return identity === undefined
    ? 'run the command again with one of the stored endpoints as HOST'
    : "confirm that as the PveCluster's condition Ready says, and run the command again";
}

/** Returns the keys of a bundle's cluster CAs. A company's CA is left out, because it may serve many clusters. */
function keysOfProxmoxCas(bundle: string): readonly string[] {
  return parseAuthorities(bundle)
    .filter(({ subject }) => subject.startsWith('CN=Proxmox Virtual Environment'))
    .map(keyOfAuthority);
}

/** The place where init stores its result: Kubernetes, exported manifests or a configuration file. */
export interface Destination {
  /** The object or file that holds the token, such as `Secret proxmox/lab-pve`. */
  readonly name: string;
  /** The connection settings that an earlier run of init stored, if any. */
  readonly stored: ClusterAccess | undefined;
  /** Whether they were stored for a single node, which has since become this cluster. */
  readonly wasSingleNode: boolean;
  /**
   * The endpoints of the PveCluster, if it already exists. A new Secret must list them in its `endpoints`
   * key.
   */
  readonly endpointsInUse?: readonly string[] | undefined;
  /** Describes the changes besides the stored token. Throws if they would be invalid. */
  otherChanges?(access: ClusterAccess): readonly string[];
  /** Stores the token atomically. */
  save(access: ClusterAccess): Promise<void>;
  /** Stores when the token expires, if its reader cannot cheaply ask Proxmox. Undefined means never. */
  saveExpiry?(expiresAt: number | undefined): Promise<void>;
  /** Completes the set-up, and prints the result. */
  finish(access: ClusterAccess): Promise<void>;
  /** Names the next command as the last line of the output, unless `finish` has named it. */
  printNextStep?(): void;
  /** The shell command that removes what this run adds. Undefined if it adds no file and no object. */
  readonly undo: string | undefined;
}

/**
 * Opens a destination without changing it. Throws if the target file or objects exist but were not created by
 * init.
 */
export type OpenDestination = (cluster: ClusterName) => Promise<Destination>;
