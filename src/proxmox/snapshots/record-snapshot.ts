import { possibleSources } from '../../balancing/model/maintenance-mode.ts';
import { isOperatorError, type OperatorError } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { aclEntries, mayHideGuests } from '../access/guest-visibility.ts';
import { createExaminer } from '../access/read-only-user.ts';
import { ProxmoxError } from '../client/proxmox-error.ts';
import { createBackupSchedule } from '../guests/backup-schedule.ts';
import { layoutOf } from '../guests/departure.ts';
import { readGuests } from '../guests/read-guests.ts';
import { createDormancyCache } from '../loads/dormant-guests.ts';
import { usageRows } from '../loads/last-run.ts';
import { readInventoryOnce } from '../loads/node-history.ts';
import { readFailoverFacts } from '../nodes/failover-facts.ts';
import { readFitness } from '../nodes/node-fitness.ts';
import { createOftenOffReader } from '../nodes/often-off-nodes.ts';
import { haOnRebootOf } from '../nodes/shutdown-impact.ts';
import { reduceReport } from '../nodes/system-report.ts';
import { guestPath } from '../responses/guest-responses.ts';
import { bind, ifReadable, type ProxmoxReader, type Query, toReading } from '../responses/reader.ts';
import { matches } from '../responses/schema.ts';
import { scrubSnapshot } from './scrub-snapshot.ts';
import {
  INTERFACE_LIST,
  joinInterfaces,
  type RecordedError,
  recordedPath,
  type Snapshot,
} from './snapshot.ts';

/**
 * Records what a plan, the failover check and a maintenance's preview may need of the API's responses, and
 * nothing else. Throws if the cluster cannot be read well enough to plan at all.
 */
export async function recordSnapshot(reader: ProxmoxReader, signal: AbortSignal): Promise<Snapshot> {
  const responses: Record<string, unknown> = {};
  const errors: Record<string, RecordedError> = {};
  const changes: Record<string, readonly string[]> = {};
  const times: Record<string, string> = {};
  const recorder: ProxmoxReader = {
    async get(requested, query, requestSignal) {
      const path = recordedPath(requested, query);
      // Departures and the nodes' fitness ask for the guests' configurations again.
      if (requested.endsWith('/config') && path in responses)
        return { data: responses[path], proxmoxTime: Date.parse(times[path] ?? '') };
      try {
        const response = await reader.get(requested, query, requestSignal);
        // Keep the first response, because the inventory was built from it.
        responses[path] ??= reduced(requested, query, response.data);
        if (INTERFACE_LIST.test(path)) responses[path] = joinInterfaces(responses[path], response.data);
        if (response.changes) changes[path] ??= response.changes;
        times[path] ??= new Date(response.proxmoxTime).toISOString();
        return response;
      } catch (error) {
        if (isOperatorError(error)) errors[path] = toRecordedError(error);
        throw error;
      }
    },
  };
  const inventory = await readInventoryOnce(recorder, signal);
  const sources = possibleSources(inventory.cluster);
  const guests = inventory.cluster.guests.filter(({ node, template }) => !template && sources.includes(node));
  const { examine, examineLocked } = createExaminer(recorder, inventory.cluster, signal);
  await readGuests(guests, examine);
  // A departure needs the configurations of all guests on its node, including templates.
  const neighbours = layoutOf(inventory.cluster).guests.filter(({ node }) => sources.includes(node));
  await readGuests(neighbours, async (guest) => {
    const path = guestPath(guest, 'config');
    await toReading(recorder.get(path, { current: 1 }, signal));
    if (guest.type === 'lxc') await toReading(recorder.get(path, {}, signal));
  });
  // The failover check examines locked guests again.
  await Promise.all(guests.filter(({ lock }) => lock !== undefined).map(examineLocked));
  await readFailoverFacts(bind(recorder, signal), inventory);
  // The preview of a reboot reads these facts. It fails in the same way if they are unreadable.
  const question = {
    inventory,
    haOnReboot: haOnRebootOf(fieldsOf(responses['/cluster/options'])),
    scope: 'All',
  } as const;
  await Promise.all(
    inventory.cluster.nodes.map(({ name: node }) =>
      ifReadable(readFitness(bind(recorder, signal), { ...question, node }), signal),
    ),
  );
  await ifReadable(createBackupSchedule()(bind(recorder, signal)), signal);
  await createOftenOffReader()({ ...inventory, takesPart: () => true }, bind(recorder, signal));
  // A VM's timeframes share one path. The last one that is read decides, so it replaces the others.
  const overwriting: ProxmoxReader = {
    get(path, query, requestSignal) {
      delete responses[recordedPath(path, query)];
      return recorder.get(path, query, requestSignal);
    },
  };
  await createDormancyCache().read(inventory.cluster, inventory.proxmoxTime, bind(overwriting, signal));
  return scrubSnapshot({ times, responses, errors, ...(Object.keys(changes).length > 0 && { changes }) });
}

/** Leaves out the bulk of a response that no plan needs, and the users in the ACL. */
function reduced(path: string, { cf }: Query = {}, data: unknown): unknown {
  if (path.endsWith('/report')) return reduceReport(data);
  if (path === '/access/acl' && matches(aclEntries, data))
    return data.filter(mayHideGuests).map(({ path, roleid, propagate }) => ({ path, roleid, propagate }));
  if (cf !== 'MAX' || !matches(usageRows, data)) return data;
  return data.map(({ time, mem, maxmem }) => ({ time, mem, maxmem }));
}

function toRecordedError(error: OperatorError): RecordedError {
  const { code, message } = error;
  const { status, text, fields } =
    error instanceof ProxmoxError ? error : { status: 0, text: '', fields: {} };
  return { code, message, status, text, fields };
}
