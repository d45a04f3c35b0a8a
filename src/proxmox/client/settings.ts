import { X509Certificate } from 'node:crypto';
import { OperatorError } from '../../lib/errors.ts';
import { trimEndOf } from '../../lib/text/trim-end.ts';

/**
 * Normalises an endpoint to `https://host:8006`, without a trailing slash or the API path. Throws
 * `InvalidSpec` if the text is not a valid endpoint.
 */
export function parseEndpoint(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const problem = urlProblem(url);
  if (!url || problem) {
    const shown = url ? `${url.protocol}//${url.host}` : 'The endpoint';
    const message = `${shown} cannot be used: ${problem}. Write it like https://pve1.example:8006.`;
    throw new OperatorError('InvalidSpec', message);
  }
  return trimEndOf(url.origin + trimEndOf(url.pathname, '/').replace(/\/api2(\/json)?$/, ''), '/');
}

function urlProblem(url: URL | undefined): string | undefined {
  if (!url) return 'it is not a URL';
  if (url.protocol !== 'https:') return 'only https is supported';
  const hasMore = url.username || url.password || url.search || url.hash;
  return hasMore ? 'it must not carry credentials, a query or a fragment' : undefined;
}

/**
 * Throws `CertificateUntrusted` if a PEM bundle is empty or contains an invalid certificate. The error
 * message names `setting`.
 */
export function checkCaCertificates(pem: string, setting: string): void {
  const certificates = certificatesIn(pem);
  try {
    if (certificates.length === 0) throw new Error('none');
    for (const certificate of certificates) new X509Certificate(certificate);
  } catch {
    const message = `The CA given in ${setting} is not a PEM certificate. Put the content of /etc/pve/pve-root-ca.pem there.`;
    throw new OperatorError('CertificateUntrusted', message);
  }
}

const BEGIN = '-----BEGIN CERTIFICATE-----';
const END = '-----END CERTIFICATE-----';

/**
 * Splits a PEM bundle into certificates. This must run in linear time, because the bundle may be a megabyte
 * of untrusted text from a ConfigMap.
 */
function certificatesIn(pem: string): readonly string[] {
  return pem
    .split(BEGIN)
    .slice(1)
    .flatMap((text) => {
      const end = text.indexOf(END);
      return end === -1 ? [] : [`${BEGIN}${text.slice(0, end)}${END}`];
    });
}

/** The user-facing names of the connection settings, for error messages. */
export type SettingNames = Readonly<
  Record<'endpoints' | 'caCertificates' | 'fingerprints' | 'token', string>
>;

/** The settings of a PveCluster. */
export const PVE_CLUSTER_SETTINGS: SettingNames = {
  endpoints: 'spec.endpoints',
  caCertificates: 'spec.tls.caRef',
  fingerprints: 'spec.tls.fingerprints',
  token: '`tokenId` and `tokenSecret` in the Secret',
};

/** An API token or a login (docs/development/proxmox-api.md §2). */
export type Credentials =
  | { readonly kind: 'Token'; readonly id: string; readonly secret: string }
  /** `username` has the form `user@realm`. */
  | { readonly kind: 'Password'; readonly username: string; readonly password: string };

const TOKEN_ID = /^[^\s:/]+@[A-Za-z][A-Za-z0-9.\-_]+![A-Za-z][A-Za-z0-9.\-_]+$/;
const USERNAME = /^[^\s:/]+@[A-Za-z][A-Za-z0-9.\-_]+$/;

export function isTokenId(text: string): boolean {
  return TOKEN_ID.test(text);
}

/** Returns why the credentials are invalid, if they are. The message never contains a secret. */
export function credentialsProblem(login: Credentials): string | undefined {
  if (login.kind === 'Password') {
    if (!USERNAME.test(login.username))
      return 'The user name is malformed: it must be like cslb@pve (user and realm).';
    return login.password === '' ? `The password of ${login.username} is empty.` : undefined;
  }
  if (!isTokenId(login.id))
    return 'The token id is malformed: it must be like cslb@pve!operator (user, realm, token name).';
  if (/^[\x21-\x7e]+$/.test(login.secret)) return undefined;
  return `The secret of token ${login.id} is empty or contains spaces: it must be what Proxmox VE showed when the token was made.`;
}
