import type { X509Certificate } from 'node:crypto';
import { Agent } from 'node:https';
import { isIP } from 'node:net';
import { connect, createSecureContext, TLSSocket } from 'node:tls';

/** How to verify the certificate of an endpoint. */
export interface TlsTrust {
  /** A PEM bundle. When given, only these CAs are trusted. */
  readonly caCertificates?: string | undefined;
  /**
   * SHA-256 fingerprints in upper-case hex with colons. When given, the certificate must match one of them.
   * Its chain, name and dates are then verified only if there are `caCertificates` too.
   */
  readonly fingerprints?: readonly string[] | undefined;
  /** Accepts any certificate. Ignored if `caCertificates` or `fingerprints` is set. */
  readonly insecureSkipVerify?: boolean | undefined;
}

/**
 * Agents for requests: `kept` reuses connections, and `single` opens a new one for each.
 *
 * @param idleSocketMs When to close an unused connection.
 * @param proxy The URL of an HTTP proxy. Variables such as `HTTPS_PROXY` have no effect.
 */
export function createTlsAgents(
  { caCertificates, fingerprints = [] }: TlsTrust,
  idleSocketMs: number,
  proxy: string | undefined,
) {
  const pins = new Set(fingerprints.map((fingerprint) => fingerprint.toUpperCase()));
  const common = {
    // Disable TLS session resumption, because a resumed session has no certificate to check against the pins.
    maxCachedSessions: 0,
    // Without a shared context, Node parses the CA again and allocates 40 KiB for each connection.
    secureContext: createSecureContext({ ca: caCertificates, minVersion: 'TLSv1.2' }),
    ...(proxy === undefined ? {} : { proxyEnv: { HTTPS_PROXY: proxy } }),
  };
  return {
    // `timeout` only affects idle connections.
    kept: withPinning(new Agent({ ...common, keepAlive: true, timeout: idleSocketMs }), pins),
    single: withPinning(new Agent({ ...common, keepAlive: false }), pins),
  };
}

/** Whether chain, name and dates of certificates are verified. */
export function verifiesChain({ caCertificates, fingerprints = [], insecureSkipVerify }: TlsTrust): boolean {
  return caCertificates !== undefined || (fingerprints.length === 0 && insecureSkipVerify !== true);
}

/** Whether the text is a SHA-256 fingerprint in colon-separated hex, as `pvenode cert info` prints it. */
export function isFingerprint(text: string): boolean {
  return /^([0-9A-F]{2}:){31}[0-9A-F]{2}$/i.test(text);
}

/** Whether any certificate is accepted, so that the other side could be anyone. */
export function isUnverified(trust: TlsTrust): boolean {
  return !verifiesChain(trust) && (trust.fingerprints ?? []).length === 0;
}

/** The root cause of an HTTP error when the certificate matches no fingerprint. */
export class FingerprintError extends Error {
  /** The fingerprint of the certificate that the endpoint presented. */
  readonly fingerprint: string;

  constructor(fingerprint: string) {
    super('the certificate matches no pinned fingerprint');
    this.fingerprint = fingerprint;
  }
}

/** The peer certificate of each socket. A closed socket no longer exposes its certificate. */
const peerCertificates = new WeakMap<object, X509Certificate>();

/** Returns the peer's certificate. Even if it is untrusted, TLS proves that the peer has its private key. */
export function peerCertificate(socket: object): X509Certificate | undefined {
  return peerCertificates.get(socket);
}

// Makes the agent check pinned fingerprints. Requests are written only after `secureConnect`, so destroying
// the socket in that handler keeps the credentials from being sent.
function withPinning(agent: Agent, pins: ReadonlySet<string>): Agent {
  const createConnection = agent.createConnection.bind(agent);
  agent.createConnection = (options, callback) => {
    const socket = createConnection(options, (error, tunneled) => {
      // Through a proxy, TLS starts later, on another socket.
      const failure = error ?? (tunneled instanceof TLSSocket ? verify(tunneled) : undefined);
      if (failure) tunneled?.destroy();
      callback?.(failure ?? null, tunneled);
    });
    if (socket instanceof TLSSocket) {
      socket.once('secureConnect', () => {
        const failure = verify(socket);
        if (failure) socket.destroy(failure);
      });
    }
    return socket;
  };
  return agent;

  function verify(socket: TLSSocket): FingerprintError | undefined {
    const presented = socket.getPeerX509Certificate();
    if (presented) peerCertificates.set(socket, presented);
    if (pins.size === 0 || (presented && pins.has(presented.fingerprint256))) return undefined;
    return new FingerprintError(presented?.fingerprint256 ?? 'none');
  }
}

const TIMEOUT_MS = 10_000;

/**
 * The SHA-256 fingerprint of the certificate that an endpoint shows, in upper-case hex with colons. Nothing
 * is verified and nothing is sent. Undefined if the endpoint cannot be reached.
 */
export async function fetchFingerprint(endpoint: string): Promise<string | undefined> {
  return (await inspectCertificate(endpoint))?.fingerprint;
}

interface InspectedCertificate {
  readonly fingerprint: string;
  /**
   * Whether the certificate is valid for the endpoint's host. It is verified against the given CA, or against
   * the default CAs if none was given.
   */
  readonly isTrusted: boolean;
}

/** Performs a TLS handshake and sends no request. Returns undefined if the endpoint is unreachable. */
export function inspectCertificate(endpoint: string, ca?: string): Promise<InspectedCertificate | undefined> {
  const { hostname, port } = new URL(endpoint);
  const host = hostname.replace(/^\[|\]$/g, '');
  return new Promise((resolve) => {
    const socket = connect({
      host,
      port: Number(port || 443),
      ca,
      rejectUnauthorized: false,
      ...(isIP(host) === 0 ? { servername: host } : {}),
    });
    const end = (certificate: InspectedCertificate | undefined) => {
      socket.destroy();
      resolve(certificate);
    };
    socket.setTimeout(TIMEOUT_MS, () => end(undefined));
    socket.once('error', () => end(undefined));
    socket.once('secureConnect', () =>
      end({ fingerprint: socket.getPeerCertificate().fingerprint256, isTrusted: socket.authorized }),
    );
  });
}
