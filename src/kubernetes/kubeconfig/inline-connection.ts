import { type KubeConnection, openConnection } from './kube-connection.ts';

export interface InlineCredentials {
  readonly server: string;
  /** The PEM-encoded CA certificate. */
  readonly ca: string;
  readonly token: string | undefined;
  /** The PEM-encoded client certificate. `key` is its PEM-encoded private key. */
  readonly certificate: string | undefined;
  readonly key: string | undefined;
}

/** Connects with the given credentials only. No file, credential plugin or environment variable is used. */
export function connectInline({ server, ca, token, certificate, key }: InlineCredentials): KubeConnection {
  const encode = (pem: string) => Buffer.from(pem).toString('base64');
  const name = 'inline';
  return openConnection({
    cluster: { name, server, caData: encode(ca), skipTLSVerify: false },
    user: {
      name,
      ...(token !== undefined && { token }),
      ...(certificate !== undefined && { certData: encode(certificate) }),
      ...(key !== undefined && { keyData: encode(key) }),
    },
    namespace: undefined,
    env: {},
    proxyFor: () => undefined,
    warn: () => undefined,
  });
}
