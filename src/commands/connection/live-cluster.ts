import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { NEVER_ABORTED } from '../../lib/abort.ts';
import { systemClock } from '../../lib/clock.ts';
import { invalidInput, isOperatorError, OperatorError } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { MISSING_HISTORY, type MissingHistory } from '../../migrations/plan/history-source.ts';
import { type KnownCluster, nameIn, withFingerprints } from '../../proxmox/access/identity.ts';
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
import { loggerFor } from '../terminal/terminal-logger.ts';
import { type HttpsConnection, hostOf, readConnection, sshDestinations } from './connection.ts';
import { backendOf, type ConnectionSettings } from './connection-options.ts';

/** A reachable cluster on which the credentials have all privileges that the command needs. */
export interface LiveCluster {
  readonly name: string;
  readonly client: ProxmoxClient;
  /** The cluster's state at the time of connecting. */
  readonly probe: ClusterProbe & KnownCluster;
  /** Set if the guests' history costs too much to read. */
  readonly missingHistory?: MissingHistory | undefined;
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
  use: (cluster: LiveCluster) => Promise<T>,
  { purpose = 'Look', isQuiet = false }: LiveOptions = {},
): Promise<T> {
  const connection = backendOf(settings) === 'https' ? await readConnection(settings, io) : undefined;
  const connected = connection ? openHttpsClient(connection, io) : openPveshClient(settings, io);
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
  try {
    const probed = await probe(client, NEVER_ABORTED);
    const missing = probed.missingPrivileges.filter(
      (name) => purpose === 'Migrate' || !name.startsWith('VM.Migrate '),
    );
    if (missing.length > 0) throw new MissingPrivilegesError(missing);
    const name = nameIn(probed.identity);
    const missingHistory = connection ? undefined : MISSING_HISTORY.pvesh;
    const isOwnNode = backendOf(settings) === 'local';
    const known = { ...withFingerprints(probed, connection?.caCertificates), isOwnNode };
    return await use({ name, client, probe: known, missingHistory, endProgress: progress.end });
  } catch (error) {
    // Add no advice if a proxy is used, because `withAdvice` needs to resolve and contact the nodes directly.
    throw connection && connection.proxy === undefined ? await withAdvice(error, connection) : error;
  } finally {
    progress.end();
    await client.close();
  }
}

/** Opens a client for the `local` or the `ssh` backend. */
export function openPveshClient(settings: ConnectionSettings, io: CommandIo): ProxmoxClient {
  const [endpoints, shell] =
    backendOf(settings) === 'local'
      ? [['localhost'], createLocalShell(io.env)]
      : [sshDestinations(settings), createSshShell(io.env, settings['proxmox-ssh-key-file'])];
  return createPveshClient({ endpoints, shell, clock: systemClock, logger: loggerFor(io) });
}

export function openHttpsClient(
  connection: HttpsConnection & Pick<ProxmoxClientOptions, 'secondFactor'>,
  io: CommandIo,
): ProxmoxClient {
  const logger = loggerFor(io);
  const { openProxmox = createProxmoxClient } = io;
  return openProxmox({ ...connection, requestTimeoutMs: REQUEST_TIMEOUT_MS, clock: systemClock, logger });
}

/** Adds command-line advice to a connection error. */
async function withAdvice(
  error: unknown,
  { endpoints, caCertificates, fingerprints = [], settingNames }: HttpsConnection,
): Promise<unknown> {
  if (isOperatorError(error, 'CertificateUntrusted') && fingerprints.length === 0) {
    const shown = await Promise.all(endpoints.map(fetchFingerprint));
    const pins = [...new Set(shown)].flatMap((fingerprint) =>
      fingerprint ? [`--fingerprint ${fingerprint}`] : [],
    );
    if (pins.length === 0) return error;
    // A certificate must pass both checks, so a pin helps only without the CA.
    const pinIt =
      caCertificates === undefined ? 'pin it' : `remove ${settingNames.caCertificates} and pin it`;
    const advice = `Or ${pinIt}, if \`pvenode cert info\` on the node shows the same: ${pins.join(' ')}`;
    return new OperatorError(error.code, `${error.message} ${advice}`, { cause: error });
  }
  if (
    isOperatorError(error, 'Unreachable') &&
    (await Promise.all(endpoints.map(isUnknownHost))).every(Boolean)
  ) {
    return invalidInput(`${error.message} Correct ${settingNames.endpoints}.`, error);
  }
  return error;
}

/** Whether DNS reports that the endpoint's host does not exist. False if the name server does not respond. */
async function isUnknownHost(endpoint: string): Promise<boolean> {
  const host = hostOf(endpoint);
  if (isIP(host) !== 0) return false;
  try {
    await lookup(host);
    return false;
  } catch (error) {
    return fieldsOf(error).code === 'ENOTFOUND';
  }
}
