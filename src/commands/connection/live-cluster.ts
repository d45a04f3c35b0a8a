import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { systemClock } from '../../lib/clock.ts';
import { invalidInput, isOperatorError, OperatorError } from '../../lib/errors.ts';
import { silentLogger } from '../../lib/logger.ts';
import { MissingPrivilegesError } from '../../proxmox/access/missing-privileges.ts';
import { type ClusterProbe, probe } from '../../proxmox/access/probe.ts';
import {
  createProxmoxClient,
  type ProxmoxClient,
  type ProxmoxClientOptions,
} from '../../proxmox/client/client.ts';
import { fetchFingerprint } from '../../proxmox/client/tls-agent.ts';
import { createLocalShell } from '../../proxmox/pvesh/node-shell.ts';
import { createPveshClient } from '../../proxmox/pvesh/pvesh-client.ts';
import { createSshShell } from '../../proxmox/pvesh/ssh-shell.ts';
import type { CommandIo } from '../command.ts';
import { startReadProgress } from '../terminal/progress.ts';
import { createTerminalLogger } from '../terminal/terminal-logger.ts';
import { type Connection, readConnection, sshDestinations } from './connection.ts';
import { backendOf, type ConnectionSettings } from './connection-options.ts';

/** A reachable cluster on which the credentials have all privileges that the command needs. */
export interface LiveCluster {
  readonly name: string;
  readonly client: ProxmoxClient;
  /** The cluster's state at the time of connecting. */
  readonly probe: ClusterProbe;
  /** Stops showing the progress of reading, for a command that goes on after its first result. */
  readonly endProgress: () => void;
}

export interface LiveOptions {
  /** `Look` means read-only access, which does not require the VM.Migrate privilege. */
  readonly purpose?: 'Look' | 'Migrate';
  /** Whether to show no progress, even on a terminal. */
  readonly isQuiet?: boolean;
}

/** The request timeout, which matches a PveCluster's default `requestTimeout`. */
const REQUEST_TIMEOUT_MS = 35_000;

/**
 * Connects to a cluster, calls `use`, and closes the connection. Prompts for a missing secret, and shows the
 * progress of slow reading. Error messages tell the user which option to change.
 *
 * @throws OperatorError
 */
export async function withLiveCluster<T>(
  settings: ConnectionSettings,
  io: CommandIo,
  use: (cluster: LiveCluster, signal: AbortSignal) => Promise<T>,
  { purpose = 'Look', isQuiet = false }: LiveOptions = {},
): Promise<T> {
  const { client: connected, connection } = await connect(settings, io);
  const progress = startReadProgress(connected, io);
  if (isQuiet) progress.end();
  const client: ProxmoxClient = {
    ...connected,
    get: progress.get,
    // These change with a login or a failover, and spreading would freeze them.
    get user() {
      return connected.user;
    },
    get activeEndpoint() {
      return connected.activeEndpoint;
    },
  };
  const { signal } = new AbortController();
  try {
    const probed = await probe(client, signal);
    const missing = probed.missingPrivileges.filter(
      (name) => purpose === 'Migrate' || !name.startsWith('VM.Migrate '),
    );
    if (missing.length > 0) throw new MissingPrivilegesError(missing);
    const [name = ''] = probed.identity.split('/');
    return await use({ name, client, probe: probed, endProgress: progress.end }, signal);
  } catch (error) {
    // Add no advice if a proxy is used, because `withAdvice` needs to resolve and contact the nodes directly.
    throw connection && connection.proxy === undefined ? await withAdvice(error, connection) : error;
  } finally {
    progress.end();
    await client.close();
  }
}

/** Returns the client and, for the HTTPS backend, its connection settings. */
export async function connect(settings: ConnectionSettings, io: CommandIo) {
  const backend = backendOf(settings);
  if (backend !== 'https') {
    const [endpoints, shell] =
      backend === 'local'
        ? [['localhost'], createLocalShell(io.env)]
        : [sshDestinations(settings), createSshShell(io.env, settings['proxmox-ssh-key-file'])];
    return { client: createPveshClient({ endpoints, shell, clock: systemClock, logger: loggerOf(io) }) };
  }
  const connection = await readConnection(settings, io);
  return { client: openHttpsClient(connection, io), connection };
}

export function openHttpsClient(
  connection: Connection & Pick<ProxmoxClientOptions, 'secondFactor'>,
  io: CommandIo,
): ProxmoxClient {
  return createProxmoxClient({
    ...connection,
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
    clock: systemClock,
    logger: loggerOf(io),
  });
}

function loggerOf(io: CommandIo) {
  return io.isVerbose ? createTerminalLogger(io.stderr) : silentLogger;
}

/** Adds command-line advice to a connection error. */
async function withAdvice(error: unknown, { endpoints, fingerprints = [] }: Connection): Promise<unknown> {
  if (isOperatorError(error, 'CertificateUntrusted') && fingerprints.length === 0) {
    const shown = await Promise.all(endpoints.map(fetchFingerprint));
    const pins = [...new Set(shown)].flatMap((fingerprint) =>
      fingerprint ? [`--fingerprint ${fingerprint}`] : [],
    );
    if (pins.length === 0) return error;
    const advice = `Or pin it, if \`pvenode cert info\` on the node shows the same: ${pins.join(' ')}`;
    return new OperatorError(error.code, `${error.message} ${advice}`, { cause: error });
  }
  if (
    isOperatorError(error, 'Unreachable') &&
    (await Promise.all(endpoints.map(isUnknownHost))).every(Boolean)
  ) {
    return invalidInput(`${error.message} Correct --proxmox-node.`, error);
  }
  return error;
}

/** Whether DNS reports that the endpoint's host does not exist. False if the name server does not respond. */
async function isUnknownHost(endpoint: string): Promise<boolean> {
  const host = new URL(endpoint).hostname.replace(/^\[|\]$/g, '');
  if (isIP(host) !== 0) return false;
  try {
    await lookup(host);
    return false;
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'ENOTFOUND';
  }
}
