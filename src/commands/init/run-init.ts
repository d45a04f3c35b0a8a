import { isDeepStrictEqual } from 'node:util';
import { invalidInput, isOperatorError, OperatorError, usageError } from '../../lib/errors.ts';
import { SMALL_FILE } from '../../lib/limited-file.ts';
import { present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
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
  readPermissions,
} from '../../proxmox/access/missing-privileges.ts';
import { readClusterCertificates } from '../../proxmox/access/node-certificates.ts';
import { readTokenExpiry, readTokenPolicy } from '../../proxmox/access/token-expiry.ts';
import { checkCaCertificates } from '../../proxmox/client/settings.ts';
import { inspectCertificate } from '../../proxmox/client/tls-agent.ts';
import { type ClusterMember, readClusterStatus } from '../../proxmox/responses/cluster.ts';
import { type BoundReader, bind, orError } from '../../proxmox/responses/reader.ts';
import type { CommandIo } from '../command.ts';
import { openHttpsClient } from '../connection/live-cluster.ts';
import { readText } from '../files/manifest-file.ts';
import { type AccountUndo, accountWarnings, undoCommands } from './account-advice.ts';
import { type AccountPlan, featuresOf, planAccount } from './account-plan.ts';
import {
  type ClusterAccess,
  type Destination,
  lacksToken,
  type OpenDestination,
  PENDING_SECRET,
} from './destination.ts';
import { discoverEndpoints, MAX_ENDPOINTS } from './discovery.ts';
import type { InitOptions } from './init-options.ts';
import { logIn, type Session } from './login.ts';
import { confirm, printList, printSection, report } from './progress.ts';

interface InitContext extends Session {
  readonly options: InitOptions;
  readonly io: CommandIo;
  readonly destination: Destination;
}

/** Logs in, plans the missing steps and executes them. Nothing changes before the user confirms. */
export async function runInit(options: InitOptions, io: CommandIo, open: OpenDestination): Promise<void> {
  const session = await logIn(options, io);
  try {
    const { nodes, ...cluster } = await readCluster(session.reader);
    const givenEndpoints = present([session.https?.endpoint, ...(options.endpoints ?? [])]);
    const destination = await open({ ...cluster, givenEndpoints });
    const context = { ...session, options, io, destination };
    const { changes, undo, replaced, ...token } = await planCredentials(context);
    const planned = { ...token, ...(await chooseEndpoints(context, nodes)) };
    if (options.endpoints) await verifyNewEndpoints(context, planned);
    report(io, 'done', `cluster ${cluster.name}: ${planned.endpoints.join(', ')}`);
    const hasChanges = await confirmChanges(context, changes, planned);
    const access = await (replaced === undefined ? setUpToken : replaceToken)(context, changes, planned);
    await reportExpiry(context, access);
    await destination.finish(access);
    if (replaced !== undefined) {
      const command = pveumCommand({ kind: 'DeleteToken', tokenId: replaced });
      printSection(io, 'Once nothing uses the old token, remove it on a node:', [command]);
    } else if (hasChanges) {
      const { commands = [], account } = undo ?? {};
      const heading = lacksToken(destination.stored)
        ? 'To undo the set-up:'
        : 'To undo what this run has added:';
      printSection(io, heading, present([destination.undo, ...commands]));
      if (account)
        printSection(io, `Then, only if \`${account.listTokens}\` shows no other token:`, account.commands);
    }
    destination.printNextStep?.();
  } finally {
    await session.client.close();
  }
}

async function readCluster(reader: BoundReader) {
  const { corosync, quorate } = await readClusterStatus(reader);
  const { name, nodes } = corosync;
  if (!quorate) {
    throw new OperatorError(
      'NotQuorate',
      `The cluster ${name} has no quorum: bring its nodes back (see \`pvecm status\`), and run the command again.`,
    );
  }
  return { ...(await readIdentity(reader, corosync, [])), name, nodes };
}

async function planCredentials(context: InitContext): Promise<AccountPlan & { readonly undo?: AccountUndo }> {
  const { client, reader, existingToken, options, destination, io } = context;
  if (existingToken) {
    if (options.replacesToken)
      throw usageError("--replace-token needs an admin's login: omit it to store the token of --token-id.");
    await requirePrivileges(reader, options);
    return { tokenId: existingToken.id, tokenSecret: existingToken.secret, changes: [] };
  }
  const [accounts, policy] = await Promise.all([readAccounts(reader), readTokenPolicy(reader)]);
  const comment = `Stored in ${destination.name}`;
  const plan = planAccount(accounts, options, { stored: destination.stored, comment, policy });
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
 * edited them. `--endpoint` replaces those values, and a single node that became a cluster adds to them.
 */
async function chooseEndpoints(
  { reader, https, options, io, destination: { stored, endpointsInUse, wasSingleNode } }: InitContext,
  nodes: readonly ClusterMember[],
) {
  const caFile = options.login['ca-file'];
  const givenCa = https?.connection.caCertificates ?? (caFile && (await readText(caFile, io, SMALL_FILE)));
  if (givenCa !== undefined) checkCaCertificates(givenCa, '--ca-file');
  const discover = async (ca: string | undefined, endpoints?: readonly string[]) =>
    discoverEndpoints({ ...(await readClusterCertificates(reader, nodes)), login: https, endpoints, ca });
  if (!stored?.endpoints.length || options.endpoints) {
    const { endpoints, ca, warnings } = await discover(givenCa, options.endpoints ?? endpointsInUse);
    for (const warning of warnings) report(io, 'warning', warning);
    return { endpoints, ca: ca?.trim() };
  }
  if (givenCa !== undefined && givenCa.trim() !== stored.ca) {
    report(io, 'warning', '--ca-file differs from the stored CA, which is replaced only with --endpoint');
  }
  if (!wasSingleNode) return { endpoints: stored.endpoints, ca: stored.ca };
  const found = await discover(stored.ca);
  const added = found.ca?.trim() === stored.ca ? found.endpoints : [];
  const endpoints = new Set([...(endpointsInUse ?? stored.endpoints), ...added]);
  return { endpoints: [...endpoints].slice(0, MAX_ENDPOINTS), ca: stored.ca };
}

/**
 * Tests endpoints with a TLS handshake before they replace existing ones. The user may override a failure at
 * the prompt, because pods may reach addresses that this machine cannot.
 * @throws OperatorError `Usage` unless the test passes or the user overrides it
 */
async function verifyNewEndpoints(
  { destination, io }: InitContext,
  { endpoints, ca }: ClusterAccess,
): Promise<void> {
  const current = destination.endpointsInUse ?? destination.stored?.endpoints ?? [];
  if (current.length === 0 || isDeepStrictEqual(current, endpoints)) return;
  const failures = present(await Promise.all(endpoints.map((endpoint) => testEndpoint(endpoint, ca))));
  if (failures.length === 0) return;
  for (const failure of failures) report(io, 'warning', failure);
  await confirm(
    io,
    `Replace ${current.join(', ')} anyway?`,
    'Nothing was changed: correct --endpoint, or run the command in a terminal to confirm it.',
  );
}

/** Returns why the endpoint is unusable, or undefined if its certificate is valid. */
async function testEndpoint(endpoint: string, ca: string | undefined): Promise<string | undefined> {
  const certificate = await inspectCertificate(endpoint, ca);
  if (!certificate) return `${endpoint} cannot be reached from this machine`;
  return certificate.isTrusted
    ? undefined
    : `${endpoint} has a certificate for another name or from another CA, or an expired one`;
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
  printList(io, 'Planned changes:', lines);
  if (!options.isConfirmed)
    await confirm(io, 'Continue?', 'Nothing was changed: add --yes to confirm without a terminal.');
  io.stderr.write('\n');
  return true;
}

async function setUpToken(
  context: InitContext,
  changes: readonly AccountChange[],
  planned: ClusterAccess,
): Promise<ClusterAccess> {
  const { destination, io } = context;
  // Store the token's ID before creating the token. This proves that the destination is writable, and lets a
  // rerun find the token after an interruption.
  if (!isStored(destination, planned)) await destination.save(planned);
  const access = await applyChanges(context, changes, planned, destination.save);
  report(io, 'done', `${destination.name} holds the token`);
  await verifyToken(context, access);
  return access;
}

/** Stores the new token only once it works, so that the set-up is usable at every moment. */
async function replaceToken(
  context: InitContext,
  changes: readonly AccountChange[],
  planned: ClusterAccess,
): Promise<ClusterAccess> {
  const { destination, io } = context;
  // Storing the old token again proves that the destination is writable.
  if (destination.stored) await destination.save(destination.stored);
  const access = await applyChanges(context, changes, planned);
  await verifyToken(context, access);
  await destination.save(access);
  report(io, 'done', `${destination.name} holds the new token`);
  return access;
}

async function applyChanges(
  { client, io }: InitContext,
  changes: readonly AccountChange[],
  planned: ClusterAccess,
  onSecret?: (access: ClusterAccess) => Promise<void>,
): Promise<ClusterAccess> {
  let access = planned;
  for (const change of changes) {
    const tokenSecret = await applyChange(client, change);
    report(io, 'done', describeChange(change));
    if (tokenSecret === undefined) continue;
    access = { ...access, tokenSecret };
    await onSecret?.(access);
  }
  return access;
}

async function reportExpiry(
  { reader, options, destination, io }: InitContext,
  { tokenId, tokenSecret }: ClusterAccess,
) {
  const found = await orError(readTokenExpiry(reader, tokenId), reader.signal);
  const isKnown = !isOperatorError(found);
  const expiresAt = isKnown ? found : undefined;
  // If the expiry cannot be read, a stored one remains true for as long as the token is the same.
  if (isKnown || tokenSecret !== destination.stored?.tokenSecret) await destination.saveExpiry?.(expiresAt);
  const warn = (message: string) => report(io, 'warning', message);
  if (expiresAt !== undefined) {
    warn(`the token expires at ${formatTime(expiresAt)}; before then, run init with --replace-token`);
  } else if (isKnown && options.tokenDays !== undefined) {
    warn('the token never expires: --token-days applies only to a new one (--replace-token)');
  }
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
  const missing = missingPrivileges(
    await readPermissions(reader),
    featuresOf(options).flatMap((feature) => PRIVILEGES_BY_FEATURE[feature]),
  );
  if (missing.length > 0) throw new MissingPrivilegesError([...new Set(missing)]);
}
