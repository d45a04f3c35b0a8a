import { existsSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { isAbsolute, join } from 'node:path';
import { usageError } from '../../lib/errors.ts';
import { SMALL_FILE } from '../../lib/limited-file.ts';
import { type Credentials, isTokenId, parseEndpoint } from '../../proxmox/client/settings.ts';
import { isFingerprint, type TlsTrust } from '../../proxmox/client/tls-agent.ts';
import type { CommandIo } from '../command.ts';
import { readText } from '../files/manifest-file.ts';
import { stateDirectory } from '../files/state-directory.ts';
import { type ConnectionSettings, nameOfSetting } from './connection-options.ts';
import { knownFingerprints } from './known-certificates.ts';

/** The settings that a client needs to connect over HTTPS. */
export type HttpsConnection = Awaited<ReturnType<typeof readConnection>>;

/** The port of pveproxy on every node. */
const API_PORT = '8006';

/**
 * Resolves connection settings: reads the referenced files, prompts for a missing secret, and prints newly
 * trusted certificates.
 * @throws OperatorError
 */
export async function readConnection(settings: ConnectionSettings, io: CommandIo) {
  const port = portOf(settings);
  const endpoints = hostsOf(settings).map((host) => endpointOf(host, port));
  return {
    endpoints,
    credentials: await credentialsOf(settings, io),
    ...(await trustOf(settings, endpoints, io)),
    proxy: proxyOf(settings),
    settingNames: {
      endpoints: nameOfSetting(settings, 'proxmox-node'),
      caCertificates: nameOfSetting(settings, 'ca-file'),
      fingerprints: settings['trust-on-first-use']
        ? knownCertificatesFile(io)
        : nameOfSetting(settings, 'fingerprint'),
      token: '--token-id',
    },
  };
}

function proxyOf({ 'proxmox-proxy': proxy }: ConnectionSettings): string | undefined {
  if (proxy === undefined || (/^https?:\/\//.test(proxy) && URL.canParse(proxy))) return proxy;
  throw usageError(`--proxmox-proxy must be a URL such as http://proxy.example:3128${insteadOf(proxy)}.`);
}

/** Quotes an invalid address for a message, unless it may have a password. */
function insteadOf(address: string): string {
  return address.includes('@') ? '' : `, not '${address}'`;
}

function hostsOf({ 'proxmox-node': hosts = [] }: ConnectionSettings): readonly string[] {
  if (hosts.length > 0) return hosts;
  throw usageError('No cluster is given: name one of its nodes with --proxmox-node.');
}

export function portOf({ 'proxmox-port': port }: ConnectionSettings): string | undefined {
  if (port === undefined || (/^\d{1,5}$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535))
    return port;
  throw usageError('--proxmox-port must be a number from 1 to 65535.');
}

/**
 * Returns the nodes as SSH destinations, such as `ssh://root@pve1`. If no port is given, the user's SSH
 * configuration decides. Port 8006 is ignored, because it is the Proxmox API port, which many pve-cslb
 * configuration files set.
 * @throws OperatorError `Usage`
 */
export function sshDestinations(settings: ConnectionSettings): readonly string[] {
  const { 'proxmox-user': user = 'root@pam' } = settings;
  const [name = '', realm = 'pam'] = user.split('@');
  if (realm !== 'pam' || !/^\w[\w.-]*$/.test(name)) {
    const message = `--proxmox-user '${user}' cannot log in by SSH: use a system user, such as root@pam.`;
    throw usageError(message);
  }
  const port = portOf(settings) ?? '';
  return hostsOf(settings).map((host) => {
    const address = isIPv6(host) ? `[${host}]` : host.replace(/^\w+:\/\//, '');
    const [, hostname, hostPort = port] =
      /^(\w[\w.-]*|\[[\da-f:]+\])(?::(\d{1,5}))?\/?$/i.exec(address) ?? [];
    if (hostname !== undefined) {
      return `ssh://${name}@${hostname}${hostPort === '' || hostPort === API_PORT ? '' : `:${hostPort}`}`;
    }
    throw usageError(`--proxmox-node must be a host or HOST:PORT${insteadOf(host)}.`);
  });
}

/** Converts a host, HOST:PORT or URL to an endpoint. `source` names the argument in error messages. */
export function endpointOf(host: string, port = API_PORT, source = '--proxmox-node'): string {
  const address = isIPv6(host) ? `[${host}]` : host.replace(/\/$/, '');
  const url = host.includes('://') ? host : `https://${address}${/:\d+$/.test(address) ? '' : `:${port}`}`;
  if (URL.canParse(url)) return parseEndpoint(url);
  throw usageError(`${source} must be a host, HOST:PORT or a URL${insteadOf(host)}.`);
}

/** Returns an endpoint's host name or address, without the brackets of IPv6. */
export function hostOf(endpoint: string): string {
  return new URL(endpoint).hostname.replace(/^\[|\]$/g, '');
}

async function credentialsOf(settings: ConnectionSettings, io: CommandIo): Promise<Credentials> {
  const { 'token-id': id, 'proxmox-user': username } = settings;
  if (id !== undefined) {
    // An invalid ID is not quoted, because it is often the secret.
    if (!isTokenId(id))
      throw usageError('--token-id must be only the user, realm and name of a token, such as cslb@pve!cslb.');
    const { 'token-secret': given, 'token-secret-file': file } = settings;
    const secret = given ?? (await readSecret(file, '--token-secret-file', `Secret of ${id}`, io));
    return { kind: 'Token', id, secret: secret.trim() };
  }
  if (username !== undefined) {
    const { 'proxmox-pass': given, 'password-file': file } = settings;
    const password = given ?? (await readSecret(file, '--password-file', `Password of ${username}`, io));
    return { kind: 'Password', username, password };
  }
  throw usageError('No credentials are given: use an API token (--token-id) or a user (--proxmox-user).');
}

/** Reads a secret from `file`, or prompts for it if no file is given. */
async function readSecret(file: string | undefined, flag: string, what: string, io: CommandIo) {
  // A name that is no path may be the secret itself.
  if (file !== undefined && file !== '-' && !isAbsolute(file) && !existsSync(file))
    throw usageError(`${flag} must name a file that exists.`);
  // Strip the file's trailing newline.
  if (file !== undefined) return (await readText(file, io, SMALL_FILE)).replace(/\r?\n$/, '');
  const answer = await io.prompt(`${what}: `);
  if (answer) return answer;
  throw usageError(`${what} is missing: give it with ${flag}.`);
}

async function trustOf(
  settings: ConnectionSettings,
  endpoints: readonly string[],
  io: CommandIo,
): Promise<TlsTrust> {
  if (settings.insecure) {
    io.stderr.write(
      'cslb: warning: --insecure accepts any certificate, so the other side could be anyone.\n',
    );
    return { insecureSkipVerify: true };
  }
  if (settings['trust-on-first-use']) {
    return { fingerprints: await knownFingerprints(endpoints, knownCertificatesFile(io), io) };
  }
  const { 'ca-file': file, fingerprint: fingerprints = [] } = settings;
  for (const fingerprint of fingerprints) {
    if (isFingerprint(fingerprint)) continue;
    throw usageError(`--fingerprint must be 32 pairs of hex digits with colons, not '${fingerprint}'.`);
  }
  return {
    fingerprints,
    ...(file === undefined ? {} : { caCertificates: await readText(file, io, SMALL_FILE) }),
  };
}

function knownCertificatesFile({ env }: CommandIo): string {
  return join(stateDirectory(env), 'known-certificates');
}
