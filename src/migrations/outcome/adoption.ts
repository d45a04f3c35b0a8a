import { createHash } from 'node:crypto';
import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { MAX_COMPANIONS } from '../../balancing/constraints/guest-block.ts';
import { memoryDemandBytes } from '../../balancing/load/load.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { NO_PLACEMENT } from '../../balancing/model/placement.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { formatBytes } from '../../lib/bytes.ts';
import { sumBy } from '../../lib/collections.ts';
import { OperatorError } from '../../lib/errors.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { ClusterIdentity } from '../../proxmox/access/identity.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { RunningMigration } from '../../proxmox/inventory/running-migration.ts';
import { HA_PICKUP_TIMEOUT_MS, HA_USER, isRequestToHa } from '../../proxmox/responses/upid.ts';
import type { MigrationContext } from '../migration-context.ts';
import { companionsField } from '../record/companions.ts';
import { untrackedMigrations } from '../record/in-flight.ts';
import { MAX_NAME_LENGTH, withAdopted } from '../record/migration-record.ts';

/** How long to wait for a migrate task to log its target. */
const LOG_DELAY_MS = 10_000;

/**
 * Starts tracking ("adopts") running migrations that our Proxmox user started but that no object's status
 * lists. Returns whether any were adopted. Such migrations exist if a BalancePolicy or NodeMaintenance was
 * recreated or its status was wiped, so adoption happens only before that object's first plan.
 *
 * A new task cannot be adopted until it has logged its target node. Throws `DataIncomplete` if there is such
 * a task and no other task can be adopted.
 */
export async function adoptUntrackedMigrations(
  context: MigrationContext,
  inventory: Inventory,
): Promise<boolean> {
  const { proxmox, scratch, record, announce } = context;
  if (record.status.lastEvaluationTime !== undefined) return false;
  const otherEntries = context.others().entries;
  const untrackedTasksOf = (user: string) =>
    untrackedMigrations(otherEntries, inventory.runningMigrations, user, scratch.ended);
  const requests = await readRequestsToHa(context, untrackedTasksOf(HA_USER));
  const untrackedTasks = [...untrackedTasksOf(proxmox.user), ...requests];
  const entries = untrackedTasks.flatMap((task) => adoptedEntry(context, task, inventory) ?? []);
  // The caller must retry instead of planning, because no task is adopted after the first plan.
  const taskWithoutTarget = untrackedTasks.find(
    ({ target, startTime }) => target === undefined && inventory.proxmoxTime - startTime < LOG_DELAY_MS,
  );
  if (taskWithoutTarget && entries.length === 0) {
    throw new OperatorError(
      'DataIncomplete',
      `Guest ${taskWithoutTarget.vmid} is migrating under the balancer's own Proxmox login, but the balancer has no record of starting that. It waits a few seconds for Proxmox to name the target node (task ${taskWithoutTarget.upid})`,
    );
  }
  for (const entry of entries) {
    await record.storeWithRetry((status) => withAdopted(status, entry));
    announce.adopted(entry);
  }
  return entries.length > 0;
}

/**
 * For each migration that HA is running, finds the task in which our Proxmox user asked HA for that
 * migration. Omits migrations that HA started by itself.
 */
async function readRequestsToHa(
  { proxmox, signal }: MigrationContext,
  migrations: readonly RunningMigration[],
): Promise<readonly RunningMigration[]> {
  const requests: RunningMigration[] = [];
  for (const migration of migrations) {
    const { tasks } = await proxmox.listMigrateTasks(migration, signal);
    const request = tasks.find(
      ({ upid, user, startTime }) =>
        user === proxmox.user &&
        isRequestToHa(upid) &&
        Math.abs(migration.startTime - startTime) < HA_PICKUP_TIMEOUT_MS,
    );
    if (request) requests.push({ ...migration, ...request });
  }
  return requests;
}

/** Builds the entry for an adopted task. Returns undefined if the task's target is unknown. */
export function adoptedEntry(
  { identity, identityProven }: ClusterIdentity,
  { upid, vmid, type, node, target, startTime }: RunningMigration,
  inventory: Inventory,
): MigrationEntry | undefined {
  if (target === undefined) return undefined;
  const guest = inventory.cluster.guests.find((each) => each.vmid === vmid);
  const companions = guest && isRequestToHa(upid) ? companionsLeftOnSource(guest, inventory) : [];
  const time = formatTime(startTime);
  return {
    id: `adopted-${createHash('sha256').update(upid).digest('hex').slice(0, 12)}`,
    vmid,
    type,
    name: shorten(guest?.name ?? '', MAX_NAME_LENGTH),
    source: node,
    target,
    ...(guest && { memory: formatBytes(sumBy([guest, ...companions], memoryDemandBytes)) }),
    ...companionsField(companions),
    state: 'Running',
    identity,
    identityProven,
    intentTime: time,
    upid,
    startTime: time,
  };
}

/** Returns the guests that HA moves together with `guest` and that are still on its node. */
function companionsLeftOnSource(guest: Guest, { cluster }: Inventory): readonly Guest[] {
  const index = indexCluster(cluster, { placement: NO_PLACEMENT, exclusions: { nodes: [] } });
  return index
    .movesWith(guest.vmid)
    .flatMap((vmid) => index.guest(vmid) ?? [])
    .filter(({ node, ha }) => node === guest.node && ha !== undefined)
    .slice(0, MAX_COMPANIONS);
}
