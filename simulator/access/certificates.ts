// The Reflect polyfill must load before x509, whose dependency injection needs it
// (docs/development/decisions/libraries.md).
import 'reflect-metadata';

import { createHash, X509Certificate as NodeCertificate, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';

/** A certificate and its private key, both PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

/** A cluster's certificates. Reusing them lets clients recognise the cluster after a simulator restart. */
export interface ClusterIdentity {
  readonly authority: KeyPair;
  readonly nodes: Readonly<Record<string, KeyPair>>;
  /**
   * Custom or ACME certificates (pveproxy-ssl.pem), keyed by node name. A node listed here serves this
   * certificate instead of its certificate in `nodes`.
   */
  readonly custom?: Readonly<Record<string, KeyPair>>;
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const DAY_MS = 86_400_000;

interface NamedNode {
  readonly name: string;
  readonly addresses: readonly string[];
}

interface Authority {
  readonly certificate: x509.X509Certificate;
  readonly keys: webcrypto.CryptoKeyPair;
}

/**
 * A validity period in milliseconds since the epoch. It covers both simulated and real time, because clients
 * check certificates against their own clock.
 */
interface Validity {
  readonly earliest: number;
  readonly latest: number;
}

/**
 * Creates a CA and a certificate for each node. The keys are ECDSA rather than Proxmox's RSA, which is slow
 * to generate.
 */
export async function createIdentity(
  clusterName: string,
  nodes: readonly NamedNode[],
  now: number,
): Promise<ClusterIdentity> {
  const validity = validityAt(now);
  const subject = [
    { CN: ['Proxmox Virtual Environment'] },
    { OU: [webcrypto.randomUUID()] },
    { O: [`PVE Cluster ${clusterName}`] },
  ];
  const authority = await createAuthority(subject, await generateKeys(), validity);
  const certificates: Record<string, KeyPair> = {};
  for (const node of nodes) certificates[node.name] = await createNodeCertificate(node, authority, validity);
  return { authority: await toPem(authority.certificate, authority.keys), nodes: certificates };
}

/** Returns a new certificate for the key and subject of a CA that `createIdentity` has made. */
export async function renewAuthority({ certificate, key }: KeyPair, now: number): Promise<KeyPair> {
  const { subjectName, publicKey } = new x509.X509Certificate(certificate);
  const { subtle } = webcrypto;
  const keys = {
    publicKey: await subtle.importKey('spki', publicKey.rawData, ALGORITHM, true, ['verify']),
    privateKey: await subtle.importKey('pkcs8', x509.PemConverter.decodeFirst(key), ALGORITHM, true, [
      'sign',
    ]),
  };
  const renewal = await createAuthority(subjectName, keys, validityAt(now));
  return toPem(renewal.certificate, keys);
}

function validityAt(now: number): Validity {
  return { earliest: Math.min(now, Date.now()) - DAY_MS, latest: Math.max(now, Date.now()) };
}

async function createAuthority(
  name: x509.X509CertificateCreateParamsName,
  keys: webcrypto.CryptoKeyPair,
  { earliest, latest }: Validity,
): Promise<Authority> {
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name,
    notBefore: new Date(earliest),
    notAfter: new Date(latest + 3650 * DAY_MS),
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { certificate, keys };
}

async function createNodeCertificate(
  node: NamedNode,
  authority: Authority,
  { earliest, latest }: Validity,
): Promise<KeyPair> {
  const keys = await generateKeys();
  const names = ['127.0.0.1', '::1', 'localhost', ...node.addresses, node.name, `${node.name}.example`];
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: [
      { CN: [`${node.name}.example`] },
      { OU: ['PVE Cluster Node'] },
      { O: ['Proxmox Virtual Environment'] },
    ],
    issuer: authority.certificate.subjectName,
    notBefore: new Date(earliest),
    notAfter: new Date(latest + 730 * DAY_MS),
    signingAlgorithm: ALGORITHM,
    publicKey: keys.publicKey,
    signingKey: authority.keys.privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(false),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension(
        [...new Set(names)].map((name) => ({ type: isIP(name) === 0 ? 'dns' : 'ip', value: name })),
      ),
      await x509.AuthorityKeyIdentifierExtension.create(authority.keys.publicKey),
    ],
  });
  return toPem(certificate, keys);
}

/**
 * Returns the SHA-256 fingerprint in upper-case hexadecimal with colons (docs/development/proxmox-api.md
 * §1.17).
 */
export function fingerprintOf(pem: string): string {
  const digest = createHash('sha256').update(new NodeCertificate(pem).raw).digest('hex').toUpperCase();
  return digest.replaceAll(/(..)(?=.)/g, '$1:');
}

function generateKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
}

async function toPem(certificate: x509.X509Certificate, keys: webcrypto.CryptoKeyPair): Promise<KeyPair> {
  const pkcs8 = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey);
  const key = x509.PemConverter.encode(pkcs8, x509.PemConverter.PrivateKeyTag);
  return { certificate: certificate.toString('pem'), key };
}

// The first byte keeps the serial number positive, and the random bytes make it unique.
function serialNumber(): string {
  return Buffer.from(webcrypto.getRandomValues(new Uint8Array(15)))
    .toString('hex')
    .padStart(32, '01');
}
