import { NEVER_ABORTED } from '../../lib/abort.ts';
import { isOperatorError, OperatorError, usageError } from '../../lib/errors.ts';
import { readPermissions } from '../../proxmox/access/missing-privileges.ts';
import { ProxmoxError } from '../../proxmox/client/proxmox-error.ts';
import { inspectCertificate } from '../../proxmox/client/tls-agent.ts';
import { bind } from '../../proxmox/responses/reader.ts';
import type { CommandIo } from '../command.ts';
import { endpointOf, portOf, readConnection } from '../connection/connection.ts';
import { backendOf } from '../connection/connection-options.ts';
import { openHttpsClient, openPveshClient } from '../connection/live-cluster.ts';
import type { InitOptions } from './init-options.ts';
import { confirm, printSection, report } from './progress.ts';

/** The privileges that identify an admin's token. A token with any of them is never stored. */
const ADMIN_PRIVILEGES = ['Permissions.Modify', 'User.Modify'];

export type Session = Awaited<ReturnType<typeof logIn>>;

/** Verifies the host and logs in. The caller closes the session's client. */
export async function logIn(options: InitOptions, io: CommandIo) {
  const https = backendOf(options.login) === 'https' ? await prepareHttps(options, io) : undefined;
  const totp = createTotpResponder(options.totp, io);
  const client = https
    ? openHttpsClient({ ...https.connection, secondFactor: totp.respond }, io)
    : openPveshClient(options.login, io);
  const reader = bind(client, NEVER_ABORTED);
  const credentials = https?.connection.credentials;
  try {
    const granted = await readPermissions(reader);
    const isAdmin = Object.values(granted).some((held) => ADMIN_PRIVILEGES.some((name) => name in held));
    report(io, 'done', `logged in to ${options.host} as ${client.user}`);
    return {
      client,
      reader,
      https,
      existingToken: credentials?.kind === 'Token' && !isAdmin ? credentials : undefined,
    };
  } catch (error) {
    await client.close();
    const isRejected = error instanceof ProxmoxError && isOperatorError(error, 'Unauthorized');
    if (!isRejected || credentials?.kind !== 'Password') throw error;
    throw new OperatorError(
      'Unauthorized',
      totp.wasUsed()
        ? `Proxmox VE rejected the TOTP code of ${client.user}: wait for the next code and run the command again (eight wrong codes lock TOTP).`
        : `Proxmox VE rejected the login of ${client.user}: check the password, the realm in --proxmox-user, and that the node has quorum.`,
    );
  }
}

/** Establishes trust in the host's certificate, and only then asks for credentials. */
async function prepareHttps({ host, login }: InitOptions, io: CommandIo) {
  const endpoint = endpointOf(host, portOf(login), 'HOST');
  const certificate = await inspectCertificate(endpoint);
  if (!certificate) {
    throw new OperatorError(
      'Unreachable',
      `${endpoint} cannot be reached: check HOST, the port (Proxmox VE listens on 8006) and the firewall.`,
    );
  }
  const { fingerprint, isTrusted } = certificate;
  const needsConfirmation = !isTrusted && login['ca-file'] === undefined && !login.fingerprint?.length;
  if (needsConfirmation) {
    printSection(io, `The certificate of ${endpoint} has this SHA-256 fingerprint:`, [fingerprint]);
    await confirm(
      io,
      'Does `pvenode cert info` on that node show the same?',
      `The certificate is not trusted: if \`pvenode cert info\` on the node shows the same fingerprint, add --fingerprint ${fingerprint}`,
    );
  }
  const connection = await readConnection(
    { ...login, 'proxmox-node': [endpoint], ...(needsConfirmation && { fingerprint: [fingerprint] }) },
    io,
  );
  const settingNames = { ...connection.settingNames, endpoints: 'HOST' };
  return { endpoint, isTrusted, connection: { ...connection, settingNames } };
}

/**
 * Creates the responder for the TOTP challenge. It sends at most one code, and throws if the client repeats
 * the login after a network error.
 */
function createTotpResponder(given: string | undefined, io: CommandIo) {
  let wasUsed = false;
  return {
    wasUsed: () => wasUsed,
    async respond(challenge: string): Promise<string> {
      if (wasUsed) {
        throw usageError(
          'The login was interrupted, and a TOTP code is never sent twice: run the command again with the next code.',
        );
      }
      // The challenge ticket lists the user's factors as URL-encoded JSON.
      if (!/totp(?:"|%22)(?::|%3A)true/i.test(challenge)) {
        throw usageError(
          "This user's second factor is not TOTP, or TOTP is locked: use --proxmox-backend ssh, an admin's --token-id, or the commands that --dry-run prints.",
        );
      }
      const code = (given ?? (await io.prompt('TOTP code: ')) ?? '').replaceAll(' ', '');
      if (!/^\d{6,8}$/.test(code))
        throw usageError(
          'The login needs a TOTP code of 6 to 8 digits: type it at the prompt, or pass --totp.',
        );
      wasUsed = true;
      return `totp:${code}`;
    },
  };
}
