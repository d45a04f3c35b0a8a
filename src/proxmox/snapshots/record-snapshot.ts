import { onlineNodes } from '../../balancing/model/cluster.ts';
import { isOperatorError, type OperatorError } from '../../lib/errors.ts';
import { createReadOnlyUser } from '../access/read-only-user.ts';
import { ProxmoxError } from '../client/proxmox-error.ts';
import { examineGuest } from '../guests/examine-guest.ts';
import { createTargetChecks } from '../guests/target-checks.ts';
import { readInventoryOnce } from '../loads/node-history.ts';
import { readFailoverFacts } from '../nodes/failover-facts.ts';
import { reduceReport } from '../nodes/system-report.ts';
import { bind, type ProxmoxReader } from '../responses/reader.ts';
import type { RecordedError, Snapshot } from './snapshot.ts';

/**
 * Records every API response that a migration plan may need, including each guest's configuration and
 * migration preconditions. Throws if the cluster cannot be read well enough to plan at all.
 */
export async function recordSnapshot(reader: ProxmoxReader, signal: AbortSignal): Promise<Snapshot> {
  const responses: Record<string, unknown> = {};
  const errors: Record<string, RecordedError> = {};
  const times: Record<string, string> = {};
  const recorder: ProxmoxReader = {
    async get(path, query, requestSignal) {
      try {
        const response = await reader.get(path, query, requestSignal);
        // Keep the first response, because the inventory was built from it.
        responses[path] ??= path.endsWith('/report') ? reduceReport(response.data) : response.data;
        times[path] ??= new Date(response.proxmoxTime).toISOString();
        return response;
      } catch (error) {
        if (isOperatorError(error)) errors[path] = toRecordedError(error);
        throw error;
      }
    },
  };
  const inventory = await readInventoryOnce(recorder, signal);
  const online = onlineNodes(inventory.cluster).map(({ name }) => name);
  const targetChecks = createTargetChecks(recorder);
  targetChecks.setCluster(inventory.cluster);
  const guests = inventory.cluster.guests.filter(({ node, template }) => !template && online.includes(node));
  const user = createReadOnlyUser(recorder);
  await Promise.all(guests.map((guest) => examineGuest(user.reader, guest, signal, targetChecks)));
  // Examine locked guests again, using only their configuration, as the failover check does. Proxmox rejects
  // the precondition request for a locked guest.
  const locked = guests.filter(({ lock }) => lock !== undefined);
  await Promise.all(locked.map((guest) => examineGuest(user.configReader, guest, signal, targetChecks)));
  await readFailoverFacts(bind(recorder, signal), inventory);
  return { times, responses, errors };
}

function toRecordedError(error: OperatorError): RecordedError {
  const { code, message } = error;
  const { status, text, fields } =
    error instanceof ProxmoxError ? error : { status: 0, text: '', fields: {} };
  return { code, message, status, text, fields };
}
