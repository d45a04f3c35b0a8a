import { open, rm, writeFile } from 'node:fs/promises';
import { type Dispatcher, request } from 'undici';
import { isMap } from 'yaml';
import { messageOf } from '../../lib/errors.ts';
import { type Fields, fieldsOf, listOf, parseFields, textOf } from '../../lib/fields.ts';
import { readLimitedFile } from '../../lib/limited-file.ts';
import { editableYaml, YAML_FILE } from '../../lib/limited-yaml.ts';
import { trimEndOf } from '../../lib/text/trim-end.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import { proxyFor } from './environment-proxy.ts';
import type { KubeConnectionSettings, KubeUser } from './kubeconfig.ts';
import { PooledKubeConfig } from './pooled-kube-config.ts';

/** How long before its expiry a token is renewed, to allow for request latency and clock skew. */
const EXPIRY_MARGIN_MS = 10_000;

/** Whether the id-token of the `oidc` auth-provider is still valid. */
export function isValidToken(token: unknown): boolean {
  const [, payload = ''] = textOf(token)?.split('.') ?? [];
  const { exp } = parseFields(Buffer.from(payload, 'base64url').toString());
  return typeof exp === 'number' && exp * 1_000 > Date.now() + EXPIRY_MARGIN_MS;
}

/**
 * Gets a new id-token from the issuer. The issuer may also return a new refresh token. Both tokens are
 * written to the kubeconfig.
 */
export async function renewToken(config: Fields, settings: KubeConnectionSettings): Promise<Fields> {
  const server = trimEndOf(textOf(config['idp-issuer-url']) ?? '', '/');
  const caData = textOf(config['idp-certificate-authority-data']) ?? '';
  const issuer = new PooledKubeConfig();
  issuer.loadFromClusterAndUser(
    {
      name: 'issuer',
      server,
      skipTLSVerify: false,
      caData,
      caFile: caData ? '' : (textOf(config['idp-certificate-authority']) ?? ''),
      proxyUrl: proxyFor(server, settings),
    },
    { name: '' },
  );
  try {
    const renewed = await refresh(server, config, (await issuer.prepare()).dispatcher);
    await storeTokens(settings.user, renewed).catch((error: Error) =>
      settings.warn(
        `The new token could not be stored, so you may have to log in again soon: ${error.message}`,
      ),
    );
    return renewed;
  } finally {
    await issuer.close();
  }
}

async function refresh(issuer: string, config: Fields, dispatcher: Dispatcher): Promise<Fields> {
  const refreshToken = textOf(config['refresh-token']);
  if (!refreshToken) throw new Error('the id-token has expired, and there is no refresh-token: log in again');
  const { token_endpoint: endpoint } = await requestJson(`${issuer}/.well-known/openid-configuration`, {
    dispatcher,
  });
  const [id, secret] = [textOf(config['client-id']) ?? '', textOf(config['client-secret']) ?? ''];
  const form = { grant_type: 'refresh_token', refresh_token: refreshToken };
  const requestToken = (fields: Record<string, string>, headers: Record<string, string> = {}) =>
    requestJson(String(endpoint), {
      dispatcher,
      method: 'POST',
      headers: { 'content-type': 'application/x-www-form-urlencoded', ...headers },
      body: new URLSearchParams(fields).toString(),
    });
  const basic = `Basic ${Buffer.from(`${encodeURIComponent(id)}:${encodeURIComponent(secret)}`).toString('base64')}`;
  // OAuth 2.0 puts the client secret in a header, but some issuers accept it only in the body.
  const response =
    secret === ''
      ? await requestToken({ ...form, client_id: id })
      : await requestToken(form, { authorization: basic }).catch(() =>
          requestToken({ ...form, client_id: id, client_secret: secret }),
        );
  const token = textOf(response.id_token);
  if (token === undefined) throw new Error(`${issuer} gave no id_token: log in again with the scope openid`);
  return { ...config, 'id-token': token, 'refresh-token': textOf(response.refresh_token) ?? refreshToken };
}

async function requestJson(url: string, options: Parameters<typeof request>[1]): Promise<Fields> {
  const { statusCode, body } = await request(url, options);
  const text = await body.text();
  if (statusCode !== 200)
    throw new Error(`${url} answered ${statusCode}: ${withoutBackticks(text.slice(0, 200))}`);
  return fieldsOf(JSON.parse(text));
}

/**
 * Writes the new tokens to the kubeconfig while holding kubectl's lock file. The tokens must be saved because
 * some issuers accept each refresh token only once.
 * @throws Error if the kubeconfig is locked or cannot be updated
 */
async function storeTokens({ name, file = '' }: KubeUser, config: Fields): Promise<void> {
  const lock = `${file}.lock`;
  await (await open(lock, 'wx')).close();
  try {
    const document = editableYaml(await readLimitedFile(file, YAML_FILE));
    if (!document) throw new Error('is not valid YAML any more');
    const index = listOf(document.toJS().users).findIndex((user) => fieldsOf(user).name === name);
    const provider = document.getIn(['users', index, 'user', 'auth-provider', 'config']);
    if (!isMap(provider)) throw new Error(`has no auth-provider for the user '${name}' any more`);
    for (const key of ['id-token', 'refresh-token']) provider.set(key, config[key]);
    await writeFile(file, document.toString({ lineWidth: 0 }));
  } catch (error) {
    throw new Error(`${file}: ${messageOf(error)}`, { cause: error });
  } finally {
    await rm(lock, { force: true });
  }
}
