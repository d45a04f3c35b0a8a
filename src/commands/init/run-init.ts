import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { invalidInput, isOperatorError, OperatorError } from '../../lib/errors.ts';
import { SMALL_FILE } from '../../lib/limited-file.ts';
import { present } from '../../lib/text/listing.ts';
import {
  type AccountChange,
  applyChange,
  describeChange,
  missingAdminPrivileges,
  pveumCommand,
  readAccounts,
} from '../../proxmox/access/account.ts';
import { readIdentity } from '../../proxmox/access/identity.ts';
import {
  MissingPrivilegesError,
  missingPrivileges,
  PRIVILEGES_BY_FEATURE,
  permissions,
} from '../../proxmox/access/missing-privileges.ts';
import { readClusterCertificates } from '../../proxmox/access/node-certificates.ts';
import { checkCaCertificates } from '../../proxmox/client/settings.ts';
import { commandLine } from '../../proxmox/pvesh/node-shell.ts';
import { type ClusterStatusEntry, isQuorate, readClusterStatus } from '../../proxmox/responses/cluster.ts';
import { type BoundReader, bind } from '../../proxmox/responses/reader.ts';
import type { CommandIo } from '../command.ts';
import { backendOf } from '../connection/connection-options.ts';
import { openHttpsClient } from '../connection/live-cluster.ts';
import { readText } from '../files/manifest-file.ts';
import { accountWarnings, undoCommands } from './account-advice.ts';
import { type Feature, planAccount } from './account-plan.ts';
import { type ClusterAccess, type Destination, type OpenDestination, PENDING_SECRET } from './destination.ts';
import { discoverEndpoints } from './discovery.ts';
import type { InitOptions } from './init-options.ts';
import { logIn, type Session } from './login.ts';
import { confirm, printSection, report } from './progress.ts';
import { verifyNewEndpoints } from './verify-endpoints.ts';

interface InitContext extends Session {
  readonly options: InitOptions;
  readonly io: CommandIo;
  readonly destination: Destination;
}

/** Logs in, plans the missing steps and executes them. Nothing changes before the user confirms. */
export async function runInit(options: InitOptions, io: CommandIo, open: OpenDestination): Promise<void> {
  const session = await logIn(options, io);
  try {
    const { status, ...cluster } = await readCluster(session.reader);
    const destination = await open(cluster);
    const context = { ...session, options, io, destination };
    const { changes, undo, ...token } = await planCredentials(context);
    const planned = { ...token, ...(await chooseEndpoints(context, status)) };
    if (options.endpoints) await verifyNewEndpoints(planned, destination, io);
    report(io, 'done', `cluster ${cluster.name}: ${planned.endpoints.join(', ')}`);
    const hasChanges = await confirmChanges(context, changes, planned);
    const access = await applyChanges(context, changes, planned);
    await verifyToken(context, access);
    await destination.finish(access);
    if (!hasChanges) return;
    printSection(io, 'To undo the set-up:', present([destination.undo, undo?.token]));
    if (undo) printSection(io, `Then, only if \`${undo.listTokens}\` shows no other token:`, undo.account);
  } finally {
    await session.client.close();
  }
}

/**
 * Prints the set-up commands as a shell script. The script assumes that the Proxmox user and roles do not
 * exist yet.
 * @param program `cslb` or `kubectl cslb`
 * @param flags The options that select where the token is stored. The script's final `init` command repeats
 *   them.
 */
export function printDryRun(
  options: InitOptions,
  io: CommandIo,
  program: string,
  flags: readonly string[],
): void {
  if (options.login['token-id'] !== undefined) {
    report(
      io,
      'warning',
      "these commands apply only if --token-id is an admin's token; any other token is stored as it is",
    );
  }
  const { changes, tokenId } = planAccount(
    { roles: [], users: [], acl: [] },
    {
      account: options.account,
      features: grantedFeatures(options),
      stored: undefined,
      tokenName: newTokenName(),
      tokenComment: `For ${program}`,
    },
  );
  const { login, endpoints } = options;
  const isHttps = backendOf(login) === 'https';
  const repeated = Object.entries({
    '--proxmox-port': isHttps && login['proxmox-port'],
    '--ca-file': login['ca-file'],
    '--fingerprint': login.fingerprint?.join(','),
    '--endpoint': endpoints?.join(','),
  }).flatMap(([flag, value]) => (value ? [flag, value] : []));
  const lines = [
    '# Run these commands as root on any node. `token add` prints the secret once.',
    ...changes.map(pveumCommand),
    '# Then store the token:',
    `# ${program} ${commandLine('init', options.host, '--token-id', tokenId, ...repeated, ...flags)}`,
  ];
  io.stdout.write(`${lines.join('\n')}\n`);
}

function featuresOf({ maintenance }: InitOptions): readonly Feature[] {
  return maintenance ? ['balance', 'maintenance'] : ['balance'];
}

/** A token of `init` can also see VNets and start guests, which only some clusters need. A supplied one need not. */
function grantedFeatures(options: InitOptions): readonly Feature[] {
  return [...featuresOf(options), 'sdn', ...(options.maintenance ? (['shutdown'] as const) : [])];
}

function newTokenName(): string {
  return `init-${randomBytes(4).toString('hex')}`;
}

async function readCluster(reader: BoundReader) {
  const { data: status } = await readClusterStatus(reader);
  const { name = '' } = status.find(({ type }) => type === 'cluster') ?? status[0] ?? {};
  if (!isQuorate(status)) {
    throw new OperatorError(
      'NotQuorate',
      `The cluster ${name} has no quorum: bring its nodes back (see \`pvecm status\`), and run the command again.`,
    );
  }
  const { identity } = await readIdentity(reader, name, []);
  return { name, identity, status };
}

async function planCredentials({ client, reader, existingToken, options, destination, io }: InitContext) {
  if (existingToken) {
    await requirePrivileges(reader, options);
    return { tokenId: existingToken.id, tokenSecret: existingToken.secret, changes: [], undo: undefined };
  }
  const accounts = await readAccounts(reader);
  const plan = planAccount(accounts, {
    account: options.account,
    features: grantedFeatures(options),
    stored: destination.stored,
    tokenName: newTokenName(),
    tokenComment: `Stored in ${destination.name}`,
  });
  const missing = await missingAdminPrivileges(reader, plan.changes);
  for (const warning of accountWarnings(accounts, plan)) report(io, 'warning', warning);
  if (missing.length === 0) return { ...plan, undo: undoCommands(accounts, plan) };
  throw new OperatorError(
    'Forbidden',
    `${client.user} lacks ${missing.join(', ')}: log in with the Administrator role, or have an admin run the commands that --dry-run prints.`,
  );
}

/**
 * Returns the endpoints and the CA to store. Values from an earlier run are kept, because the user may have
 * edited them. `--endpoint` replaces those values.
 */
async function chooseEndpoints(
  { reader, https, options, io, destination: { stored, endpointsInUse } }: InitContext,
  status: readonly ClusterStatusEntry[],
) {
  const caFile = options.login['ca-file'];
  const givenCa = https?.connection.caCertificates ?? (caFile && (await readText(caFile, io, SMALL_FILE)));
  if (givenCa !== undefined) checkCaCertificates(givenCa, '--ca-file');
  if (stored?.endpoints.length && !options.endpoints) {
    if (givenCa !== undefined && givenCa.trim() !== stored.ca) {
      report(io, 'warning', '--ca-file differs from the stored CA, which is replaced only with --endpoint');
    }
    return { endpoints: stored.endpoints, ca: stored.ca };
  }
  const certificates = await readClusterCertificates(reader, status);
  const { endpoints, ca, warnings } = discoverEndpoints({
    ...certificates,
    login: https,
    endpoints: options.endpoints ?? endpointsInUse,
    ca: givenCa,
  });
  for (const warning of warnings) report(io, 'warning', warning);
  return { endpoints, ca: ca?.trim() };
}

function isStored({ stored }: Destination, access: ClusterAccess): boolean {
  return access.tokenSecret !== PENDING_SECRET && isDeepStrictEqual(stored, access);
}

function describeSave({ name, stored }: Destination, access: ClusterAccess): readonly string[] {
  const { tokenId, tokenSecret, endpoints, ca } = access;
  if (!stored) return [`create ${name} with token ${tokenId}`];
  const hasNewSecret = tokenSecret === PENDING_SECRET || tokenSecret !== stored.tokenSecret;
  return present([
    tokenId === stored.tokenId
      ? hasNewSecret && `store the secret of token ${tokenId}`
      : `replace token ${stored.tokenId} with ${tokenId}; the old one is not revoked`,
    !isDeepStrictEqual(endpoints, stored.endpoints) && `replace the endpoints with ${endpoints.join(', ')}`,
    ca !== stored.ca &&
      (ca === undefined ? 'trust the public CAs instead of the stored CA' : 'replace the CA'),
  ]).map((change) => `update ${name}: ${change}`);
}

/** Lists the changes and asks for confirmation. Returns false if there are no changes. */
async function confirmChanges(
  { options, io, destination }: InitContext,
  changes: readonly AccountChange[],
  access: ClusterAccess,
): Promise<boolean> {
  const lines = [
    ...changes.map(describeChange),
    ...describeSave(destination, access),
    ...(destination.otherChanges?.(access) ?? []),
  ];
  if (lines.length === 0) {
    report(io, 'done', 'everything is already set up');
    return false;
  }
  printSection(io, 'Planned changes:', lines);
  if (!options.isConfirmed)
    await confirm(io, 'Continue?', 'Nothing was changed: add --yes to confirm without a terminal.');
  io.stderr.write('\n');
  return true;
}

async function applyChanges(
  { client, io, destination }: InitContext,
  changes: readonly AccountChange[],
  planned: ClusterAccess,
): Promise<ClusterAccess> {
  let access = planned;
  // Store the token's ID before creating the token. This proves that the destination is writable, and lets a
  // rerun find the token after an interruption.
  if (!isStored(destination, access)) await destination.save(access);
  for (const change of changes) {
    const tokenSecret = await applyChange(client, change);
    report(io, 'done', describeChange(change));
    if (tokenSecret === undefined) continue;
    access = { ...access, tokenSecret };
    await destination.save(access);
  }
  report(io, 'done', `${destination.name} holds the token`);
  return access;
}

/** Verifies the stored token. Skipped after an SSH or local login, because the API may be unreachable. */
async function verifyToken(
  { https, reader, options, io, destination }: InitContext,
  { tokenId, tokenSecret }: ClusterAccess,
): Promise<void> {
  if (!https) return;
  const client = openHttpsClient(
    { ...https.connection, credentials: { kind: 'Token', id: tokenId, secret: tokenSecret } },
    io,
  );
  try {
    await requirePrivileges(bind(client, reader.signal), options);
    report(io, 'done', 'the token has the required privileges');
  } catch (error) {
    if (!isOperatorError(error, 'Unauthorized')) throw error;
    throw invalidInput(
      `Proxmox VE rejects the token in ${destination.name}: delete it with \`${pveumCommand({ kind: 'DeleteToken', tokenId })}\`, and run the command again for a new one.`,
    );
  } finally {
    await client.close();
  }
}

async function requirePrivileges(reader: BoundReader, options: InitOptions): Promise<void> {
  const { data } = await reader.read(permissions, '/access/permissions');
  const missing = missingPrivileges(
    data,
    featuresOf(options).flatMap((feature) => PRIVILEGES_BY_FEATURE[feature]),
  );
  if (missing.length > 0) throw new MissingPrivilegesError([...new Set(missing)]);
}
