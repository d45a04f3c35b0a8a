import type {
  MaintainedNode,
  NodeMaintenanceStatus,
  RebootIntent,
} from '../../api/generated/node-maintenance.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { partition } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { readIsDeleted } from '../../migrations/deleted-guest.ts';
import { sendOnce } from '../../migrations/send-once.ts';
import { isOwnerHalted } from '../../policy/stop-reason.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { Restart } from '../../proxmox/nodes/restart.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';
import type { SettlingFacts } from '../state/after-reboot.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { hasJustBooted } from './reboot-progress.ts';
import { REQUEST_TIMEOUT_MS } from './request-reboot.ts';

/** Restarts the guests that a reboot shut down, unless Proxmox starts them on boot. */

/**
 * A request to start guests counts as lost if Proxmox shows no task for it after this time. The task normally
 * appears immediately.
 */
const REQUEST_LOST_AFTER_MS = 120_000;

/**
 * How long after a request a failed start is repeated. In a node's first five minutes, the cluster may list its storages
 * as they were before the boot, so an early failure is never final (docs/development/decisions/late-starts.md).
 */
const REPEAT_AFTER_MS = { early: 60_000, late: 300_000 } as const;

/** The last request to start guests. */
interface StartRequest {
  readonly ageMs: number;
  /** Whether it was sent in the node's first five minutes. */
  readonly wasEarly: boolean;
}

type Restarts = Pick<SettlingFacts, 'unfinished' | 'toStart'>;

/**
 * Returns which guests still have to start, and which are stopped although no further start is due (`started`).
 * Call it only once the node can run guests.
 */
export async function readStopped(
  { proxmox, signal, record, migrations }: MaintenanceContext,
  { node, guests = [], intentTime, startTime }: RebootIntent,
  inventory: Inventory,
): Promise<Restarts & { readonly started: readonly number[] }> {
  const { cluster, proxmoxTime } = inventory;
  const unreadable: number[] = [];
  for (const vmid of guests.filter((each) => !cluster.guests.some((guest) => guest.vmid === each)))
    if (!(await readIsDeleted({ proxmox, signal }, inventory, vmid))) unreadable.push(vmid);
  if (unreadable.length > 0)
    return { unfinished: describeGuests('could not be read', unreadable), toStart: [], started: [] };
  const stoppedGuests = cluster.guests.filter(
    (guest) => guests.includes(guest.vmid) && guest.node === node && guest.status === 'stopped',
  );
  const haGuests = awaitedFromHa(stoppedGuests);
  const ownGuests = stoppedGuests.filter(({ ha }) => ha === undefined);
  const inError = stoppedGuests.flatMap(({ vmid, ha }) => (ha?.state === 'error' ? [vmid] : []));
  if (ownGuests.length === 0) return { unfinished: haGuests, toStart: [], started: inError };
  const since = Date.parse(intentTime) - MAX_NODE_CLOCK_SKEW_MS;
  const mayAwaitOnboot = hasJustBooted(node, cluster);
  const restarts = await proxmox.readRestarts({ node, guests: ownGuests, since, mayAwaitOnboot }, signal);
  const ageMs = startTime === undefined ? undefined : proxmoxTime - Date.parse(startTime);
  const request = ageMs === undefined ? undefined : { ageMs, wasEarly: hasJustBooted(node, cluster, ageMs) };
  // A user who has stopped or ended the work, or has accepted that a guest is down, may be repairing that guest.
  const { harmedGuests = [] } = migrations.guestWatch.lists();
  const isLeftToUser = (vmid: number) =>
    isOwnerHalted(record.object) || harmedGuests.some((guest) => guest.vmid === vmid && guest.acceptedTime);
  const { unfinished, toStart } = evaluateRestarts(restarts, request, isLeftToUser);
  const hasLateRequest = request !== undefined && !request.wasEarly && request.ageMs > REPEAT_AFTER_MS.early;
  const isFinal = (vmid: number) => hasLateRequest || (isLeftToUser(vmid) && !hasJustBooted(node, cluster));
  const started = [...restarts].flatMap(([vmid, { kind }]) =>
    kind === 'LeftAlone' || (kind === 'Failed' && isFinal(vmid)) ? [vmid] : [],
  );
  return { unfinished: [...unfinished, ...haGuests], toStart, started: [...started, ...inError] };
}

/** Names the stopped guests that HA has yet to start. Only HA starts them, unless a user has stopped them. */
function awaitedFromHa(stopped: readonly Guest[]): readonly string[] {
  const haGuests = stopped
    .filter(({ ha }) => ha !== undefined && ha.state !== 'stopped')
    .map(({ vmid, ha }) => `${vmid} (${ha?.state ?? 'no state'})`);
  return haGuests.length === 0
    ? []
    : [`Proxmox HA has not started guests again: ${abbreviateList(haGuests)}.`];
}

/**
 * Decides which guests to start. A failed start is repeated, because a storage or a device may be late.
 *
 * @param request Undefined if the maintenance has sent none.
 * @param isLeftToUser Whether a guest's start is no longer repeated once it has failed.
 */
export function evaluateRestarts(
  restarts: ReadonlyMap<number, Restart>,
  request: StartRequest | undefined,
  isLeftToUser: (vmid: number) => boolean,
): Restarts {
  const [givenUp, allRestarts] = partition(
    [...restarts],
    ([vmid, { kind }]) => kind === 'Failed' && isLeftToUser(vmid),
  );
  const vmidsOf = (some: typeof allRestarts) => some.map(([vmid]) => vmid);
  const namesOf = (some: typeof allRestarts) =>
    some.map(([vmid, restart]) => (restart.kind === 'Failed' ? `${vmid} (${restart.message})` : vmid));
  const givenUpNotes = describeGuests('did not start, and are not tried again', namesOf(givenUp));
  const runningStarts = allRestarts.filter(([, { kind }]) => kind === 'Starting');
  const downGuests = allRestarts.filter(([, { kind }]) => kind === 'Down' || kind === 'Failed');
  if (request === undefined || (request.wasEarly && request.ageMs > REPEAT_AFTER_MS.early))
    return {
      unfinished: [...givenUpNotes, ...describeGuests('are starting', vmidsOf(runningStarts))],
      toStart: runningStarts.length > 0 ? [] : vmidsOf(downGuests),
    };
  const isLost = request.ageMs > REQUEST_LOST_AFTER_MS;
  const [failedStarts, openStarts] = partition(downGuests, ([, { kind }]) => kind === 'Failed' || isLost);
  const outcome = request.wasEarly ? 'did not start, and are tried again' : 'did not start again';
  const isDue = request.ageMs > REPEAT_AFTER_MS.late;
  return {
    unfinished: [
      ...givenUpNotes,
      ...describeGuests(outcome, namesOf(failedStarts)),
      ...describeGuests('are starting', vmidsOf([...runningStarts, ...openStarts])),
    ],
    toStart: vmidsOf(failedStarts.filter(([, { kind }]) => kind === 'Down' || isDue)),
  };
}

function describeGuests(what: string, guests: readonly (string | number)[]): readonly string[] {
  return guests.length === 0 ? [] : [`Guests ${what}: ${abbreviateList(guests)}.`];
}

/**
 * Records the attempt in `status.reboot.startTime`, and then sends one request to start the guests. Returns a message
 * if Proxmox rejects the request.
 */
export async function requestStart(
  context: MaintenanceContext,
  node: MaintainedNode,
  vmids: readonly number[],
): Promise<string | undefined> {
  const { record, proxmox } = context;
  const response = await sendOnce(context, {
    timeoutMs: REQUEST_TIMEOUT_MS,
    async storeIntent() {
      const startTime = formatTime(await proxmox.readTime(context.signal));
      await record.store((status) =>
        status.reboot ? { ...status, reboot: { ...status.reboot, startTime } } : status,
      );
    },
    send: (signal, maySend) => proxmox.startGuests({ node: node.name, vmids }, signal, maySend),
  });
  if (response.kind === 'Refused')
    return `Proxmox rejected the request to start guests on ${node.name} again (${abbreviateList(vmids)}): ${response.message}`;
  if (response.kind === 'Unknown')
    context.logger.warn(
      { node: node.name, detail: response.message },
      'Got no response to a request to start guests; looking for its task before repeating it',
    );
  return undefined;
}

/** Forgets a rejected request. No guest was started, so a retry must count as the first attempt. */
export function withoutStartTime(status: NodeMaintenanceStatus): NodeMaintenanceStatus {
  if (!status.reboot) return status;
  const { startTime: _, ...reboot } = status.reboot;
  return { ...status, reboot };
}
