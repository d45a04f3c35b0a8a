import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { invalidInput } from '../../lib/errors.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { ClusterCertificates, NodeCertificate } from '../../proxmox/access/node-certificates.ts';
import { endpointOf, hostOf } from '../connection/connection.ts';

/** The maximum length of a PveCluster's `spec.endpoints`. */
export const MAX_ENDPOINTS = 10;

export interface DiscoveryInput extends ClusterCertificates {
  /**
   * The endpoint that init logged in to, and whether the default CAs trust its certificate. Undefined for the
   * ssh and local backends.
   */
  readonly login?: { readonly endpoint: string; readonly isTrusted: boolean } | undefined;
  /** The value of `--endpoint`. */
  readonly endpoints?: readonly string[] | undefined;
  /** The content of `--ca-file`. */
  readonly ca?: string | undefined;
}

/**
 * Chooses the endpoints and the CA to store. If the returned `ca` is undefined, the public CAs are trusted.
 * Fingerprints are never stored, because they change whenever a certificate is renewed.
 * @throws OperatorError `InvalidInput` if no endpoint can be verified through a CA
 */
export function discoverEndpoints(input: DiscoveryInput) {
  const { rootCa, presented, nodes, login, endpoints: given } = input;
  const isFromCluster = (certificate: X509Certificate) =>
    certificate.checkIssued(rootCa) && certificate.verify(rootCa.publicKey);
  const certificates = [presented, ...nodes.flatMap(({ certificate }) => certificate ?? [])];
  const [preferred] = given ?? [];
  const reference = certificates.find((each) => preferred && covers(each, hostOf(preferred))) ?? presented;
  const usesClusterCa = isFromCluster(reference);
  const ca = usesClusterCa ? rootCa.toString() : input.ca;
  if (ca === undefined && login?.isTrusted === false) {
    const [name = 'another name'] = dnsNamesOf(reference);
    throw invalidInput(
      `The node has an ACME or custom certificate for ${name}, whose fingerprint changes with each renewal: use that name as HOST, and add --ca-file unless its CA is public.`,
    );
  }
  if (given) return { endpoints: given, ca, warnings: [] };

  const addresses = nodes.map((node) =>
    node.certificate && isFromCluster(node.certificate) === usesClusterCa
      ? addressOf(node, input)
      : undefined,
  );
  const found = present([
    login && covers(presented, hostOf(login.endpoint)) && login.endpoint,
    ...addresses.map((address) => address && endpointOf(address)),
  ]);
  if (found.length === 0) {
    throw invalidInput("No node's certificate contains a usable address: name the nodes with --endpoint.");
  }
  const skipped = nodes.filter((_, index) => addresses[index] === undefined).map(({ name }) => name);
  return {
    endpoints: [...new Set(found)].slice(0, MAX_ENDPOINTS),
    ca,
    warnings: present([
      skipped.length > 0 &&
        `found no endpoint for ${abbreviateList(skipped)} (offline, or no name of its own in a usable certificate); all nodes are still balanced`,
    ]),
  };
}

/**
 * Returns an address that belongs to the node, and for which its certificate is valid. The IP address is
 * preferred, because it needs no DNS. A certificate may also list a bare domain or other hosts.
 */
function addressOf(node: NodeCertificate, { nodes, login }: DiscoveryInput): string | undefined {
  const { name, ip, certificate } = node;
  if (!certificate) return undefined;
  if (ip !== undefined && covers(certificate, ip)) return ip;
  const names = dnsNamesOf(certificate);
  const [label, ...domain] = login ? hostOf(login.endpoint).split('.') : [];
  const followsHost = domain.length > 0 && nodes.some((each) => each.name.toLowerCase() === label);
  const candidates = followsHost ? [...names, [name, ...domain].join('.')] : names;
  const own = candidates.find(
    (each) => each.toLowerCase().startsWith(`${name.toLowerCase()}.`) && covers(certificate, each),
  );
  if (own !== undefined || names.some((each) => each.startsWith('*'))) return own;
  const exclusive = names.filter((each) =>
    nodes.every((other) => other === node || !other.certificate || !covers(other.certificate, each)),
  );
  return exclusive.length === 1 ? exclusive[0] : undefined;
}

/** Returns the fully qualified names in a certificate. */
function dnsNamesOf({ subjectAltName = '' }: X509Certificate): readonly string[] {
  return subjectAltName
    .split(', ')
    .flatMap((entry) => /^DNS:([a-z\d*-]+\.[a-z\d.-]+)$/i.exec(entry)?.[1] ?? []);
}

function covers(certificate: X509Certificate, host: string): boolean {
  return (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
}
