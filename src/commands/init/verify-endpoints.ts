import { isDeepStrictEqual } from 'node:util';
import { present } from '../../lib/text/listing.ts';
import { inspectCertificate } from '../../proxmox/client/tls-agent.ts';
import type { CommandIo } from '../command.ts';
import type { ClusterAccess, Destination } from './destination.ts';
import { confirm, report } from './progress.ts';

/**
 * Tests endpoints with a TLS handshake before they replace existing ones. The user may override a failure at
 * the prompt, because pods may reach addresses that this machine cannot.
 * @throws OperatorError `Usage` unless the test passes or the user overrides it
 */
export async function verifyNewEndpoints(
  { endpoints, ca }: ClusterAccess,
  { stored, endpointsInUse }: Destination,
  io: CommandIo,
): Promise<void> {
  const current = endpointsInUse ?? stored?.endpoints ?? [];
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
