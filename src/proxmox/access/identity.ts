import { createHash, X509Certificate } from 'node:crypto';
import { type BoundReader, type ProxmoxResponse, unlessError } from '../responses/reader.ts';
import { list, object, partial, text } from '../responses/schema.ts';

const FINGERPRINT = text({ pattern: '^([A-Fa-f0-9]{2}:){31}[A-Fa-f0-9]{2}$' });
/** GET /nodes/{node}/certificates/info. */
export const certificates = list(partial({ filename: text(), fingerprint: FINGERPRINT, pem: text() }));
/** GET /nodes (docs/development/proxmox-api.md §4.4). */
const nodeList = list(object({ node: text() }, { ssl_fingerprint: FINGERPRINT }), { minItems: 1 });

const MAX_PEM_LENGTH = 16 * 1024;

export interface ClusterIdentity {
  /**
   * Identifies the physical Proxmox cluster, whichever endpoint or PveCluster is used to reach it. The value
   * consists of the cluster name and the root CA's fingerprint. If Proxmox does not report that fingerprint,
   * a digest of the nodes' certificate fingerprints takes its place.
   */
  readonly identity: string;
  /**
   * Whether the root CA signed the certificate of every endpoint that responded. Any server can claim an
   * identity, because cluster names and CA certificates are public. This check is independent of which
   * certificates the PveCluster trusts.
   */
  readonly identityProven: boolean;
}

/**
 * Reads the cluster's identity. Throws if a request fails, because a fallback identity would make a network
 * error look like a different cluster.
 *
 * @param responses The probe's other responses. The identity is proven only if all of them came from this
 *   cluster.
 */
export async function readIdentity(
  reader: BoundReader,
  name: string,
  responses: readonly Pick<ProxmoxResponse, 'certificate'>[],
): Promise<ClusterIdentity> {
  const response = await unlessError(
    reader.read(certificates, '/nodes/localhost/certificates/info'),
    'NotImplemented',
    'Forbidden',
  );
  const root = response?.data.find(({ filename }) => filename === 'pve-root-ca.pem');
  if (response === undefined || root?.fingerprint === undefined) {
    return { identity: `${name}/${await nodesDigest(reader)}`, identityProven: false };
  }
  const fingerprint = root.fingerprint.toUpperCase();
  const presented = new Set([...responses, response].map(({ certificate }) => certificate));
  return {
    identity: `${name}/${fingerprint}`,
    identityProven: [...presented].every((certificate) => isSignedBy(root.pem, fingerprint, certificate)),
  };
}

/**
 * Whether the CA with this fingerprint signed the responding endpoint's certificate. The Proxmox CA signs
 * node certificates directly. Expiry is ignored: a pinned certificate still works after it expires, and the
 * cluster is still the same.
 */
function isSignedBy(pem: string | undefined, fingerprint: string, certificate?: X509Certificate): boolean {
  if (!certificate || pem === undefined || pem.length > MAX_PEM_LENGTH) return false;
  try {
    const authority = parsePem(pem);
    return (
      authority.fingerprint256 === fingerprint &&
      certificate.checkIssued(authority) &&
      certificate.verify(authority.publicKey)
    );
  } catch {
    // An endpoint that is not Proxmox may send anything.
    return false;
  }
}

/**
 * Parses a certificate from a response, in which line breaks may have been replaced. Throws if it is invalid.
 */
export function parsePem(pem: string): X509Certificate {
  return new X509Certificate(Buffer.from(pem.replace(/-----[A-Z ]+-----/g, ''), 'base64'));
}

async function nodesDigest(reader: BoundReader): Promise<string> {
  const { data } = await reader.read(nodeList, '/nodes');
  const fingerprints = data.map(({ node, ssl_fingerprint }) => ssl_fingerprint?.toUpperCase() ?? node).sort();
  return `sha256:${createHash('sha256').update(fingerprints.join('\n')).digest('hex')}`;
}
