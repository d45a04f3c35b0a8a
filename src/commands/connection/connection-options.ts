import type { Environment } from '../../lib/environment.ts';
import { usageError } from '../../lib/errors.ts';
import type { CommandIo } from '../command.ts';
import {
  mergeOptions,
  type OptionTable,
  type OptionValues,
  optionsInEnvironment,
  variableOf,
} from '../option-table.ts';

/**
 * The options for connecting to a Proxmox cluster, shared by all commands. Each option has an environment
 * variable (see `variableOf`). The option names are compatible with pve-cslb, the tool that `cslb` replaces.
 */
export const CONNECTION_OPTIONS = {
  'proxmox-backend': {
    value: 'NAME',
    choices: ['https', 'local', 'ssh'],
    aliases: ['proxmox-scheme'],
    variables: ['CSLB_PROXMOX_BACKEND', 'CSLB_PROXMOX_SCHEME'],
    help:
      'https (the default); local: run `pvesh` on this node, as root and without credentials; or ssh: run it on a remote node, ' +
      'with your SSH keys',
  },
  'proxmox-node': {
    value: 'HOST',
    many: true,
    help: 'a node of the cluster: its name or address, HOST:PORT or a URL; give more of them in case one is down',
  },
  'proxmox-port': { value: 'PORT', help: "the port if HOST has none; default 8006, or ssh's own" },
  'proxmox-ssh-key-file': {
    value: 'FILE',
    variables: ['CSLB_PROXMOX_SSH_KEY_FILE', 'CSLB_SSH_KEY_FILE'],
    help: 'for --proxmox-backend ssh: your private key; default: from your SSH configuration',
  },
  'proxmox-proxy': {
    value: 'URL',
    isSecret: (url: string) => url.includes('@'),
    help: 'an HTTP proxy on the way to the nodes, such as http://proxy.example:3128; HTTPS_PROXY has no effect',
  },
  'token-id': {
    value: 'ID',
    excludes: ['proxmox-user'],
    help: 'an API token, such as cslb@pve!operator',
  },
  'token-secret-file': {
    value: 'FILE',
    excludes: ['token-secret'],
    help: 'a file with the token secret; default: prompt',
  },
  'token-secret': {
    value: 'SECRET',
    isSecret: () => true,
    help: 'the secret itself; prefer the environment variable, because other users can see the command line',
  },
  'proxmox-user': { value: 'USER', help: 'a user with realm, such as root@pam, in place of a token' },
  'password-file': {
    value: 'FILE',
    excludes: ['proxmox-pass'],
    help: 'a file with the password; default: prompt',
  },
  'proxmox-pass': {
    value: 'PASSWORD',
    isSecret: () => true,
    keepsQuotes: true,
    help: 'the password itself; prefer the environment variable, because other users can see the command line',
  },
  'ca-file': {
    value: 'FILE',
    help: "the CA that signed the nodes' certificates: /etc/pve/pve-root-ca.pem of any node",
  },
  fingerprint: {
    value: 'SHA256',
    many: true,
    help: 'accept the certificate with this fingerprint, as `pvenode cert info` shows it',
  },
  'trust-on-first-use': {
    excludes: ['ca-file', 'fingerprint', 'insecure', 'proxmox-proxy'],
    help: 'for a home lab: accept the certificate that a node shows the first time, and no other from then on',
  },
  insecure: {
    aliases: ['proxmox-no-verify-ssl'],
    variables: ['CSLB_INSECURE', 'CSLB_NO_VERIFY_SSL', 'CSLB_PROXMOX_NO_VERIFY_SSL'],
    excludes: ['ca-file', 'fingerprint'],
    help: 'accept any certificate: an attacker on the network can read the credentials',
  },
} as const;

export type ConnectionSettings = OptionValues<typeof CONNECTION_OPTIONS> & {
  /** The configuration file, and the options whose values come from it. */
  readonly configured?: { readonly file: string; readonly options: readonly string[] };
};

/** How a command reaches the cluster: over HTTPS, or by running `pvesh` locally or over SSH. */
export type Backend = (typeof CONNECTION_OPTIONS)['proxmox-backend']['choices'][number];

/** pve-cslb's names for the `ssh` backend. */
const SSH_BACKEND_ALIASES = /^(openssh|ssh_paramiko)$/;

const HTTPS_ONLY_OPTIONS = [
  'proxmox-proxy',
  'token-id',
  'token-secret',
  'token-secret-file',
  'password-file',
  'ca-file',
  'fingerprint',
  'trust-on-first-use',
  'insecure',
] as const;

const LOCAL_HOSTS = ['localhost', '127.0.0.1', '::1'];

/**
 * Merges the connection settings from all sources. The command line overrides the environment, which
 * overrides a configuration file and the defaults. Warns about secrets on the command line.
 * @throws OperatorError `Usage`
 */
export function connectionSettings(
  commandLine: ConnectionSettings,
  io: Pick<CommandIo, 'env' | 'stderr'>,
  defaults: ConnectionSettings = {},
  file?: { readonly name: string; readonly settings: ConnectionSettings },
): ConnectionSettings {
  const environment = optionsInEnvironment(CONNECTION_OPTIONS, io.env);
  const settings = mergeOptions(CONNECTION_OPTIONS, defaults, file?.settings ?? {}, environment, commandLine);
  const backend = backendOf(settings);
  if (backend !== 'https') rejectUnusedOptions(commandLine, backend);
  for (const name of secretsIn(commandLine)) {
    const advice =
      backend === 'https'
        ? `use ${variableOf(name)} or a file instead`
        : `leave it out, ${backend} needs none`;
    io.stderr.write(`cslb: warning: all users of this machine can see --${name}; ${advice}.\n`);
  }
  if (!file) return settings;
  const options = Object.keys(file.settings).filter((name) => !(name in environment || name in commandLine));
  return { ...settings, configured: { file: file.name, options } };
}

/** Returns the name under which the user has given an option: its key in the configuration file, or else its flag. */
export function nameOfSetting(
  { configured }: ConnectionSettings,
  name: keyof typeof CONNECTION_OPTIONS,
): string {
  return configured?.options.includes(name)
    ? `\`${name.replaceAll('-', '_')}\` of ${configured.file}`
    : `--${name}`;
}

/** Returns the names of the options whose values are secret. */
function secretsIn(settings: ConnectionSettings): readonly string[] {
  const table: OptionTable = CONNECTION_OPTIONS;
  return Object.entries(settings)
    .filter(([name, value]) => typeof value === 'string' && table[name]?.isSecret?.(value))
    .map(([name]) => name);
}

/** Whether the command line or the environment selects a cluster. */
export function namesCluster(commandLine: ConnectionSettings, env: Environment): boolean {
  const given = mergeOptions(CONNECTION_OPTIONS, optionsInEnvironment(CONNECTION_OPTIONS, env), commandLine);
  return given['proxmox-node'] !== undefined || backendOf(given) === 'local';
}

/**
 * Returns the selected backend.
 * @throws OperatorError `Usage`
 */
export function backendOf({ 'proxmox-backend': name = 'https' }: ConnectionSettings): Backend {
  const wanted = name.toLowerCase().replace(SSH_BACKEND_ALIASES, 'ssh');
  const backend = CONNECTION_OPTIONS['proxmox-backend'].choices.find((each) => each === wanted);
  if (backend) return backend;
  throw usageError('--proxmox-backend must be https, local or ssh.');
}

/**
 * Rejects command-line options that the backend cannot use. If such options come from a file or the
 * environment, they are ignored instead. `--proxmox-port`, `--proxmox-user` and `--proxmox-pass` are accepted
 * with every backend, so that files and scripts written for pve-cslb keep working.
 * @throws OperatorError `Usage`
 */
function rejectUnusedOptions(commandLineOptions: ConnectionSettings, backend: 'local' | 'ssh'): void {
  const name = HTTPS_ONLY_OPTIONS.find(
    (each) => commandLineOptions[each] !== undefined && commandLineOptions[each] !== false,
  );
  if (name !== undefined) {
    const message = `--${name} only applies to --proxmox-backend https, and this is ${backend}: leave it out.`;
    throw usageError(message);
  }
  const other = (commandLineOptions['proxmox-node'] ?? []).find((host) => !LOCAL_HOSTS.includes(host));
  if (backend === 'local' && other !== undefined) {
    const message = `--proxmox-backend local connects to this machine, not ${other}: leave out --proxmox-node, or use ssh.`;
    throw usageError(message);
  }
}
