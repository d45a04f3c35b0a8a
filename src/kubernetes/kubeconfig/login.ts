import { type Fields, fieldsOf, listOf, textOf } from '../../lib/fields.ts';
import { readLimitedFileSync, SMALL_FILE } from '../../lib/limited-file.ts';
import { type KubeCredentials, runCredentialPlugin } from './credential-plugin.ts';
import type { KubeConnectionSettings, KubeUser } from './kubeconfig.ts';
import { isValidToken, renewToken } from './oidc-token.ts';
import type { PreparedRequest } from './pooled-kube-config.ts';

interface Source<T> {
  /** Returns the value for the next request. Token files are read each time, because they are rotated. */
  get(): Promise<T>;
  /** Discards the cached value after the API server has rejected it. */
  forget(): void;
}

/**
 * Creates a source of credentials that behaves like kubectl. client-node handles the static tokens, passwords
 * and certificates of the kubeconfig.
 * @throws Error if the user has an auth-provider that Kubernetes has removed
 */
export function createLogin(settings: KubeConnectionSettings): Source<KubeCredentials> {
  const { user } = settings;
  const source = (get: () => Promise<KubeCredentials>) => ({ get, forget: () => undefined });
  const provider = fieldsOf(user.authProvider);
  let config = fieldsOf(provider.config);
  const tokenFile = textOf(config.tokenFile);
  if (tokenFile !== undefined)
    return source(async () => ({ token: readLimitedFileSync(tokenFile, SMALL_FILE).trim() }));
  // As in kubectl, static credentials take precedence over a plugin.
  if (user.token || user.username || user.certData || user.certFile) return source(async () => ({}));
  if (user.exec) {
    return cached(
      () => runCredentialPlugin(fieldsOf(user.exec), settings),
      ({ expiresAt }) => Date.now() < expiresAt,
    );
  }
  if (!user.authProvider) return source(async () => ({}));
  if (provider.name !== 'oidc') {
    throw new Error(
      `the auth-provider '${provider.name}' of user '${user.name}' no longer exists: use a credential plugin`,
    );
  }
  const isValid = (known: Fields) => isValidToken(known['id-token']);
  const renewed = cached(async () => {
    if (!isValid(config)) config = await renewToken(config, settings);
    return config;
  }, isValid);
  return source(async () => ({ token: textOf((await renewed.get())['id-token']) }));
}

/**
 * Returns the headers that impersonate a UID, groups and extra fields. They are built here because
 * client-node omits such headers or joins their values into one string.
 * @throws Error if the kubeconfig sets `as-uid`, `as-groups` or `as-user-extra` without `as`
 */
export function impersonationOf({ impersonateUser, written = {} }: KubeUser): PreparedRequest['headers'] {
  const uid = textOf(written['as-uid']);
  const groups = listOf(written['as-groups']).map(String);
  const extra = Object.entries(fieldsOf(written['as-user-extra']));
  if (!impersonateUser && (uid !== undefined || groups.length > 0 || extra.length > 0)) {
    throw new Error('`as-uid`, `as-groups` and `as-user-extra` need `as`');
  }
  return {
    ...(uid === undefined ? {} : { 'impersonate-uid': uid }),
    ...(groups.length === 0 ? {} : { 'impersonate-group': groups }),
    ...Object.fromEntries(
      extra.map(([key, values]) => [`impersonate-extra-${headerName(key)}`, listOf(values).map(String)]),
    ),
  };
}

/** Percent-encodes the characters that are not allowed in a header name. */
function headerName(key: string): string {
  return key.replace(/[^!#$&'*+.^_`|~\w-]/gu, (character) =>
    Buffer.from(character).toString('hex').replace(/../g, '%$&'),
  );
}

/** Caches the result of `get` while that result is valid. Concurrent requests share one call. */
function cached<T>(get: () => Promise<T>, isFresh: (value: T) => boolean): Source<T> {
  let known: Promise<T> | undefined;
  return {
    async get() {
      const previous = known;
      const value = await previous?.catch(() => undefined);
      if (value !== undefined && isFresh(value)) return value;
      // If another request has started a refresh in the meantime, reuse that refresh.
      const next = known === undefined || known === previous ? get() : known;
      known = next;
      return next;
    },
    forget() {
      known = undefined;
    },
  };
}
