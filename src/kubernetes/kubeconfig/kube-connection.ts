import { proxyFor } from './environment-proxy.ts';
import type { KubeConnectionSettings } from './kubeconfig.ts';
import { createLogin, impersonationOf } from './login.ts';
import { PooledKubeConfig, type PreparedRequest } from './pooled-kube-config.ts';

/** A connection to an API server, including the credentials. */
export type KubeConnection = ReturnType<typeof openConnection>;

/**
 * Creates a connection to an API server.
 * @throws Error if the user has an auth-provider that Kubernetes has removed
 */
export function openConnection(settings: KubeConnectionSettings) {
  const { namespace, cluster } = settings;
  const { server } = cluster;
  // A server without TLS, such as `kubectl proxy`, gets credentials only with `insecure-skip-tls-verify`. kubectl never sends it any.
  const isAnonymous = server.startsWith('http:') && !cluster.skipTLSVerify;
  const user = isAnonymous ? { name: '' } : settings.user;
  const config = new PooledKubeConfig();
  config.loadFromClusterAndUser(
    {
      ...cluster,
      proxyUrl: cluster.proxyUrl || proxyFor(server, settings),
      skipTLSVerify: isAnonymous || cluster.skipTLSVerify,
    },
    // `createLogin` handles credential plugins and auth-providers in place of client-node.
    { ...user, exec: undefined, authProvider: undefined },
  );
  const login = createLogin({ ...settings, user });
  const impersonation = impersonationOf(user);
  config.addAuthenticator({
    isAuthProvider: () => true,
    async applyAuthentication(_, options) {
      const { token, ...certificate } = await login.get();
      Object.assign(options, certificate);
      if (token !== undefined) options.headers = { ...options.headers, Authorization: `Bearer ${token}` };
    },
  });
  return {
    /** The API server's URL, without a trailing slash. */
    server,
    /** The namespace of the kubeconfig's context. */
    namespace,
    /** Returns the headers and the dispatcher for the next request. A credential plugin may prompt first. */
    async prepare(): Promise<PreparedRequest> {
      const { headers, dispatcher } = await config.prepare();
      return { headers: { ...headers, ...impersonation }, dispatcher };
    },
    /** Discards credentials that the API server rejected, so that the credential plugin runs again. */
    forgetCredentials: login.forget,
    /** Closes all connections, including those in use. */
    close: () => config.close(),
  };
}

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
    actsAsKubectl: false,
    warn: () => undefined,
  });
}
