import { hash, X509Certificate } from 'node:crypto';
import { unique } from '../../lib/collections.ts';
import { manualUrl } from '../../lib/manual.ts';
import type { Corosync } from '../responses/cluster.ts';
import { type BoundReader, type ProxmoxResponse, unlessError } from '../responses/reader.ts';
import { list, partial, text } from '../responses/schema.ts';

/** Says which physical cluster an endpoint leads to (docs/development/decisions/cluster-identity.md). */

/** GET /nodes/{node}/certificates/info. */
export const certificates = list(partial({ filename: text(), pem: text() }));

const MAX_PEM_LENGTH = 16 * 1024;
/** 128 bits resist a forged key, and keep the commands that name two identities short. */
const KEY_DIGITS = 32;

/** A cluster that was restored from another one's /etc/pve has its identity. */
export const ADVICE_FOR_A_COPY = `If one is a restored copy of the other, give the copy a new CA, as \`pvecm ca rotate\` on one of its nodes does: see ${manualUrl('docs/guides/proxmox.md#a-restored-copy')}.`;

export interface ClusterIdentity {
  /**
   * Identifies the physical Proxmox cluster, whichever endpoint or PveCluster is used to reach it. The value is the
   * cluster's name and a digest of its root CA's public key, which a renewal of the CA keeps. If Proxmox does not
   * report the CA, it is the name alone.
   */
  readonly identity: string;
  /**
   * Whether the root CA signed the certificate of every endpoint that responded. Any server can claim an
   * identity, because cluster names and CA certificates are public. This check is independent of which
   * certificates the PveCluster trusts.
   */
  readonly identityProven: boolean;
  /**
   * The identities that the cluster may have had as a single node, those with the fingerprint of a certificate of its
   * CA, and one that a user has confirmed. None is proven.
   */
  readonly formerIdentities?: readonly string[] | undefined;
}

/** What decides whether a stored record is about a cluster. */
export interface KnownCluster extends Pick<ClusterIdentity, 'identity' | 'formerIdentities'> {
  /** Whether the program runs on a node of the cluster, where no record can be about another cluster of that name. */
  readonly isOwnNode?: boolean | undefined;
}

/**
 * Reads the cluster's identity. Throws if the request fails, because a fallback identity would make a network
 * error look like a different cluster.
 *
 * @param responses The probe's other responses. The identity is proven only if all of them came from this
 *   cluster.
 */
export async function readIdentity(
  reader: BoundReader,
  { name, nodes }: Pick<Corosync, 'name' | 'nodes'>,
  responses: readonly Pick<ProxmoxResponse, 'certificate'>[],
): Promise<ClusterIdentity> {
  const response = await unlessError(
    reader.read(certificates, '/nodes/localhost/certificates/info'),
    'NotImplemented',
    'Forbidden',
  );
  const authority = parseAuthority(
    response?.data.find(({ filename }) => filename === 'pve-root-ca.pem')?.pem,
  );
  if (response === undefined || authority === undefined) return { identity: name, identityProven: false };
  const key = keyOfAuthority(authority);
  const presented = new Set([...responses, response].map(({ certificate }) => certificate));
  // A single node goes by its own name, and `pvecm create` keeps its CA. Proxmox lists the nodes in any order.
  const formerIdentities = nodes.map((node) => `${node.name}/${key}`).toSorted();
  const identityProven = [...presented].every((certificate) => isSignedBy(authority, certificate));
  return withCertificates({ identity: `${name}/${key}`, identityProven, formerIdentities }, [authority]);
}

/**
 * Whether a record with this identity is about the cluster. An identity that names no CA matches by its name. Never use
 * this across namespaces, where only equal and proven identities count.
 */
export function isIdentityOf(stored: string | undefined, cluster: KnownCluster): boolean {
  if (stored === undefined) return false;
  const identities = identitiesOf(cluster);
  const mustBeKnown = keyIn(stored) !== undefined || (hasFingerprint(stored) && !cluster.isOwnNode);
  return mustBeKnown ? identities.includes(stored) : identities.map(nameIn).includes(nameIn(stored));
}

function identitiesOf({ identity, formerIdentities = [] }: KnownCluster): readonly string[] {
  return [identity, ...formerIdentities];
}

/**
 * Adds the identities that have the fingerprint of a stored certificate of the cluster's CA.
 * @param bundle The certificates that the connection trusts. They usually include the CA's from before a renewal.
 */
export function withFingerprints<T extends KnownCluster>(cluster: T, bundle = ''): T {
  const isOwn = (authority: X509Certificate) => keyOfAuthority(authority) === keyIn(cluster.identity);
  return withCertificates(cluster, parseAuthorities(bundle).filter(isOwn));
}

function withCertificates<T extends KnownCluster>(cluster: T, authorities: readonly X509Certificate[]): T {
  const names = identitiesOf(cluster).map(nameIn);
  const added = authorities.flatMap(({ fingerprint256 }) => names.map((name) => `${name}/${fingerprint256}`));
  return { ...cluster, formerIdentities: unique([...(cluster.formerIdentities ?? []), ...added]) };
}

/** Returns the value with which a user confirms a change of identity. It names both, so it covers no later change. */
export function changeOfIdentity(stored: string, identity: string): string {
  return `${stored},${identity}`;
}

/** Adds the former identity of a `changeOfIdentity` that ends in the cluster's present identity. */
export function withConfirmedChange<T extends KnownCluster>(cluster: T, change: string | undefined): T {
  const ending = changeOfIdentity('', cluster.identity);
  if (!change?.endsWith(ending)) return cluster;
  const formerIdentities = [...(cluster.formerIdentities ?? []), change.slice(0, -ending.length)];
  return { ...cluster, formerIdentities };
}

/** Returns a clause that says how a cluster differs from the stored one. */
export function describeChangeOfIdentity(stored: string, identity: string): string {
  const name = nameIn(identity);
  if (name !== nameIn(stored))
    return `The cluster now reports the name '${name}' instead of '${nameIn(stored)}'`;
  if (!keyIn(identity)) return `The cluster '${name}' no longer reports its CA`;
  return `The cluster '${name}' has another ${hasFingerprint(stored) ? 'CA certificate' : 'CA'} than before`;
}

export function nameIn(identity: string): string {
  return identity.split('/')[0] ?? '';
}

export function keyIn(identity: string): string | undefined {
  return /\/(key:\w+)$/.exec(identity)?.[1];
}

function hasFingerprint(identity: string): boolean {
  return /\/([\dA-F]{2}:){31}[\dA-F]{2}$/.test(identity);
}

/** Returns the part of an identity that stands for a CA. */
export function keyOfAuthority({ publicKey }: X509Certificate): string {
  return `key:${hash('sha256', publicKey.export({ type: 'spki', format: 'der' })).slice(0, KEY_DIGITS)}`;
}

export function parseAuthorities(bundle: string): readonly X509Certificate[] {
  return bundle.split('-----END CERTIFICATE-----').flatMap((pem) => parseAuthority(pem) ?? []);
}

/** Returns undefined unless the text is a certificate, because an endpoint that is not Proxmox may send anything. */
function parseAuthority(pem: string | undefined): X509Certificate | undefined {
  try {
    const authority = pem === undefined || pem.length > MAX_PEM_LENGTH ? undefined : parsePem(pem);
    // This getter throws if the key is damaged.
    return authority?.publicKey && authority;
  } catch {
    return undefined;
  }
}

/**
 * Whether the CA signed the responding endpoint's certificate. The Proxmox CA signs node certificates directly.
 * Expiry is ignored: a pinned certificate still works after it expires, and the cluster is still the same.
 */
function isSignedBy(authority: X509Certificate, certificate: X509Certificate | undefined): boolean {
  if (!certificate) return false;
  return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
}

/**
 * Parses a certificate from a response, in which line breaks may have been replaced. Throws if it is invalid.
 */
export function parsePem(pem: string): X509Certificate {
  return new X509Certificate(Buffer.from(pem.replace(/-----[A-Z ]+-----/g, ''), 'base64'));
}
