import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { withDisplacedGuests, withPlannedGuests } from '../homes/displaced-guests.ts';
import { homesOf, returningGuests, withDeparture, withHomes, withoutAway } from '../homes/guest-homes.ts';
import { tiesIgnoredForGood } from '../moves/maintenance-migrations.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import type { NodeReading } from './node-facts.ts';

/** Notes where the guests that are about to move belong, which of them are displaced, and which return to the node. */
export function withLeavingGuests(
  context: MaintenanceContext,
  stored: NodeMaintenanceStatus,
  { name: node, state }: MaintainedNode,
  { guests, drain }: Pick<NodeReading, 'guests' | 'drain'>,
): NodeMaintenanceStatus {
  const { record, host } = context;
  const { spec } = record.object;
  const { away: earlier = [], awayFrom, displaced: known = [] } = stored;
  const isResumed = awayFrom === node;
  const homes = withDeparture(homesOf(stored), spec, {
    node,
    leaving: state === 'Draining' ? [] : guests,
    drain,
  });
  const displaced = drain ? withPlannedGuests(known, drain, tiesIgnoredForGood(context)) : known;
  const status = withHomes(withDisplacedGuests(withoutAway(stored), displaced), homes, host.maxHomes);
  const promised = isResumed ? earlier : [];
  const away = [...returningGuests(spec, { homes, displaced, away: promised })]
    .flatMap(([vmid, home]) => (home === node || promised.includes(vmid) ? [vmid] : []))
    .slice(0, MAINTENANCE_LIMITS.away);
  return away.length === 0 ? status : { ...status, away, awayFrom: node };
}
