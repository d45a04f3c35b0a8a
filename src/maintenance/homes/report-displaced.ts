import { findCondition } from '../../api/condition-updates.ts';
import { SPEC_TERMS } from '../../balancing/model/setting-terms.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { tiesIgnoredForGood } from '../moves/maintenance-migrations.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import {
  assessDisplacedGuests,
  lastingColocations,
  withControlPlanes,
  withDisplacedGuests,
} from './displaced-guests.ts';
import { describeColocatedVms } from './guests-left-behind.ts';

/** Brings `status.displaced` and its condition up to date. The condition also names the colocated control-plane VMs. */
export async function reportDisplacedGuests(
  context: MaintenanceContext,
  { cluster }: Inventory,
): Promise<void> {
  const { record, announce } = context;
  const before = findCondition(record.status.conditions, 'GuestsDisplaced');
  const colocated = describeColocatedVms(lastingColocations(record.object, cluster), cluster);
  if (!record.status.displaced && !before && colocated === undefined) return;
  const { entries, condition } = assessDisplacedGuests(record.object, cluster, tiesIgnoredForGood(context), {
    ...SPEC_TERMS,
    ...context.host.terms.settings,
  });
  await record.storeConditions([withControlPlanes(condition, colocated)], (status) =>
    withDisplacedGuests(status, entries),
  );
  if (before?.reason !== 'TieBroken' && condition.status === 'True') announce.displaced(condition.message);
  const after = findCondition(record.status.conditions, 'GuestsDisplaced');
  if (colocated !== undefined && after?.message !== before?.message) announce.colocatedVms(colocated);
}
