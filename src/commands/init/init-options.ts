import { randomBytes } from 'node:crypto';
import { usageError } from '../../lib/errors.ts';
import { warnOfMisspelledVariables } from '../balance/balance-options.ts';
import type { CommandIo } from '../command.ts';
import { endpointOf } from '../connection/connection.ts';
import { backendOf, CONNECTION_OPTIONS, connectionSettings } from '../connection/connection-options.ts';
import { type OptionValues, oneOf, patternFormat, variablesOfTable } from '../option-table.ts';
import { MAX_ENDPOINTS } from './discovery.ts';
import { STRATEGIES } from './strategy.ts';

const ACCOUNT = patternFormat(
  "a name of letters, digits and dashes that does not start with 'pve'",
  /^(?!pve)[a-z][a-z\d-]{0,39}$/i,
);

/** The options that `cslb init` and `kubectl cslb init` share. */
export const INIT_OPTIONS = {
  yes: {
    short: 'y',
    help: 'do not ask for confirmation; an untrusted certificate still needs --fingerprint or --ca-file',
  },
  'dry-run': { help: 'print the `pveum` commands instead; connects to nothing' },
  maintenance: {
    help: 'also grant the privileges for drains and reboots: to mark a drained node, reboot nodes, take the reboot lock and start guests again',
  },
  strategy: {
    value: 'NAME',
    ...oneOf(...STRATEGIES),
    help: 'the strategy of a new policy: Cslb (the default), or Optimize to repair placement rules or drain nodes',
  },
  endpoint: { value: 'HOST', many: true, help: 'store these endpoints instead of the discovered ones' },
  account: {
    value: 'NAME',
    form: ACCOUNT,
    help: 'the Proxmox user to create, and the prefix of its roles; default cslb',
  },
  'token-days': {
    value: 'DAYS',
    form: patternFormat('a number of days from 1 to 9999', /^[1-9]\d{0,3}$/),
    help: 'let a new token expire; default: never, or within a year if the datacenter requires it or the old token expires',
  },
  'replace-token': { help: 'store a new token with the same roles; the old one stays valid' },
  totp: { value: 'CODE', help: "the admin's current TOTP code; default: prompt if needed" },
} as const;

/**
 * The connection options that `init` accepts for its login. They omit `--insecure` and `--trust-on-first-use`, so that an
 * admin's credentials are never sent to an unverified server.
 */
export const LOGIN_OPTIONS = {
  'proxmox-backend': CONNECTION_OPTIONS['proxmox-backend'],
  'proxmox-port': CONNECTION_OPTIONS['proxmox-port'],
  'proxmox-ssh-key-file': CONNECTION_OPTIONS['proxmox-ssh-key-file'],
  'token-id': CONNECTION_OPTIONS['token-id'],
  'token-secret-file': CONNECTION_OPTIONS['token-secret-file'],
  'token-secret': CONNECTION_OPTIONS['token-secret'],
  'proxmox-user': CONNECTION_OPTIONS['proxmox-user'],
  'password-file': CONNECTION_OPTIONS['password-file'],
  'proxmox-pass': CONNECTION_OPTIONS['proxmox-pass'],
  'ca-file': CONNECTION_OPTIONS['ca-file'],
  fingerprint: CONNECTION_OPTIONS.fingerprint,
} as const;

const DEFAULT_LOGIN = { 'proxmox-user': 'root@pam' };

export const LOGIN_HELP =
  'The login is root@pam by default. A token that can manage users or permissions is used like an ' +
  "admin's password, and is not stored. Any other token is stored as it is, and nothing is created " +
  'in Proxmox VE.';

export type InitOptions = ReturnType<typeof readInitOptions>;

/**
 * Validates the shared options and the HOST argument.
 * @throws OperatorError `Usage`
 */
export function readInitOptions(
  values: OptionValues<typeof INIT_OPTIONS & typeof LOGIN_OPTIONS>,
  positionals: readonly string[],
  io: CommandIo,
) {
  const hosts = positionals.map((text) => parseAddress(text, 'HOST'));
  warnOfMisspelledVariables(io);
  const env = Object.fromEntries(variablesOfTable(LOGIN_OPTIONS).map((name) => [name, io.env[name]]));
  // Accept `--ca-file` even with the ssh and local backends, because the CA is stored for later HTTPS
  // connections.
  const { 'ca-file': caFile, ...others } = values;
  const settings = connectionSettings({ ...others, 'proxmox-node': hosts }, { ...io, env }, DEFAULT_LOGIN);
  const login = { ...settings, 'ca-file': caFile ?? settings['ca-file'] };
  const [host = 'localhost'] = hosts;
  if (hosts.length > 1 || (hosts.length === 0 && backendOf(login) !== 'local')) {
    throw usageError('init needs one HOST: the name or address of any node of the cluster.');
  }
  const endpoints = values.endpoint && [...new Set(values.endpoint.map(parseEndpointOption))];
  if (endpoints && (endpoints.length === 0 || endpoints.length > MAX_ENDPOINTS)) {
    throw usageError(`--endpoint takes 1 to ${MAX_ENDPOINTS} endpoints.`);
  }
  return {
    host,
    login,
    endpoints,
    account: values.account,
    strategy: STRATEGIES.find((name) => name.toLowerCase() === values.strategy?.toLowerCase()),
    /** The name for a new token. It is random, so that each installation has its own token. */
    tokenName: `init-${randomBytes(4).toString('hex')}`,
    tokenDays: values['token-days'] === undefined ? undefined : Number(values['token-days']),
    replacesToken: values['replace-token'] === true,
    totp: values.totp,
    maintenance: values.maintenance === true,
    isConfirmed: values.yes === true,
  };
}

/** Removes the query and fragment of a URL that was copied from the Proxmox web UI. */
function parseAddress(text: string, source: string): string {
  // Do not quote the address in the error message, because the address may contain a password.
  if (text.includes('@')) {
    throw usageError(`${source} must not contain a user or password: name the user with --proxmox-user.`);
  }
  return text.replace(/[?#].*/s, '');
}

function parseEndpointOption(text: string): string {
  const endpoint = endpointOf(parseAddress(text, '--endpoint'), undefined, '--endpoint');
  if (new URL(endpoint).origin === endpoint) return endpoint;
  throw usageError(`--endpoint '${text}' has a path: give only the host and port.`);
}
