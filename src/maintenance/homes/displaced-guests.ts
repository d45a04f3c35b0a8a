import { type ConditionUpdate, findCondition } from '../../api/condition-updates.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { SPEC_TERMS } from '../../balancing/model/setting-terms.ts';
import { displacedCondition, stillDisplaced, unlistedEntries } from '../../migrations/record/displaced.ts';
import type { Displacement } from '../../migrations/record/migration-record.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { tiesIgnoredForGood } from '../moves/maintenance-migrations.ts';
import type { Maintenance } from '../state/maintenance.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { activeNode } from '../state/node-entries.ts';
import { describeColocatedVms } from './colocated-vms.ts';
import { type GuestHome, type Homes, homesOf, tiedGuests, toHomes, withHomes } from './guest-homes.ts';
import { lastingColocations } from './last-round.ts';

/** Follows the ties that a maintenance has broken, and keeps the condition `GuestsDisplaced`. */

/**
 * Compares the record with the cluster. It forgets the ties of guests that are at home and not about to
 * leave. The condition names the others, except those that return after the reboot that is under way, and those whose
 * ties the maintenance itself accepts.
 *
 * @param ignoredTies The kinds that stay ignored once the maintenance is gone.
 */
export function assessDisplacedGuests(
  { spec, status = {} }: Maintenance,
  cluster: Cluster,
  ignoredTies: BalanceSettings['ignoredTies'],
  terms?: BalanceSettings['terms'],
): { readonly homes: Homes; readonly condition: ConditionUpdate } {
  const homes = homesOf(status);
  const entries = tiedGuests(homes);
  const node = activeNode(status);
  const awayGuests = stillDisplaced(entries, cluster, ignoredTies);
  const isLeaving = ({ home }: Displacement) => node?.name === home && node.state === 'Draining';
  const stayingGuests = stillDisplaced(awayGuests, cluster, spec.migration?.ignoreTies).filter(
    ({ home }) => !rebootsNodes(spec.action) || home !== node?.name,
  );
  const keptGuests = [...awayGuests, ...unlistedEntries(entries, cluster)];
  const hasTie = (guest: GuestHome) => isLeaving(guest) || keptGuests.some(({ vmid }) => vmid === guest.vmid);
  return {
    homes: toHomes([...homes.values()].map((guest) => (hasTie(guest) ? guest : { ...guest, ties: [] }))),
    condition: displacedCondition(stayingGuests, cluster, entries.length >= MAINTENANCE_LIMITS.displaced, {
      terms,
      ignoredTies: spec.migration?.ignoreTies ?? ignoredTies,
    }),
  };
}

/** Adds the message about colocated control-plane VMs, if any, to the condition about broken ties. */
function withControlPlanes(ties: ConditionUpdate, message: string | undefined): ConditionUpdate {
  if (message === undefined) return ties;
  return ties.status === 'True'
    ? { ...ties, message: `${message} ${ties.message}` }
    : { type: 'GuestsDisplaced', status: 'True', reason: 'ControlPlaneJoined', message };
}

/** Brings `status.displaced` and its condition up to date. The condition also names the colocated control-plane VMs. */
export async function reportDisplacedGuests(
  context: MaintenanceContext,
  { cluster }: Inventory,
): Promise<void> {
  const { record, announce } = context;
  const oldCondition = findCondition(record.status.conditions, 'GuestsDisplaced');
  const vmMessage = describeColocatedVms(lastingColocations(record.object, cluster), cluster);
  if (tiedGuests(homesOf(record.status)).length === 0 && !oldCondition && vmMessage === undefined) return;
  const terms = { ...SPEC_TERMS, ...context.host.terms.settings };
  const { homes, condition } = assessDisplacedGuests(
    record.object,
    cluster,
    tiesIgnoredForGood(context),
    terms,
  );
  await record.storeConditions([withControlPlanes(condition, vmMessage)], (status) =>
    withHomes(status, homes),
  );
  if (oldCondition?.reason !== 'TieBroken' && condition.status === 'True')
    announce.displaced(condition.message);
  const newCondition = findCondition(record.status.conditions, 'GuestsDisplaced');
  if (vmMessage !== undefined && newCondition?.message !== oldCondition?.message)
    announce.colocatedVms(vmMessage);
}
