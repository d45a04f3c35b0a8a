import type { ConditionUpdate } from '../../api/condition-updates.ts';
import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { tiesAgainst } from '../../balancing/constraints/node-ties.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { NodeTie } from '../../balancing/model/guest-examination.ts';
import { type BalanceSettings, targetsOf } from '../../balancing/model/plan.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { stillDisplaced } from '../../migrations/record/displaced.ts';
import type { Displacement } from '../../migrations/record/migration-record.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { activeNode } from './node-entries.ts';

/** Keeps `status.displaced`, the guests that a drain moves despite a tie. This module does no I/O. */

const HARMS: Readonly<Record<NodeTie['kind'], string>> = {
  BackupJob: 'may get no backups',
  Snippet: 'may not start for lack of a snippet',
  LocalNetwork: 'may be cut off from a network',
  HostResource: 'may not start for lack of a host resource',
};

/**
 * Adds the guests whose ties a drain's plan breaks. They are stored before they migrate, so that no crash
 * loses their home. A guest that is displaced already keeps its first home.
 */
export function withPlannedGuests(
  entries: readonly Displacement[],
  { plan, cluster, settings }: Pick<LivePlan, 'plan' | 'cluster' | 'settings'>,
): readonly Displacement[] {
  const targets = targetsOf(plan.migrations);
  const moving = cluster.guests.filter(({ vmid }) => targets.has(vmid));
  const kept = entries.filter(
    ({ vmid, home }) => !moving.some((guest) => guest.vmid === vmid && guest.node === home),
  );
  const added = moving.flatMap((guest): readonly Displacement[] => {
    const { vmid, node, homeNode } = guest;
    const broken = tiesAgainst(guest, targets.get(vmid) ?? node, settings.ignoredTies);
    if (broken.length === 0 || kept.some((each) => each.vmid === vmid)) return [];
    return [{ vmid, home: homeNode ?? node, ties: [...new Set(broken.map(({ kind }) => kind))] }];
  });
  return [...kept, ...added];
}

export function withDisplacedGuests(
  { displaced: _, ...status }: NodeMaintenanceStatus,
  entries: readonly Displacement[],
): NodeMaintenanceStatus {
  return entries.length === 0
    ? status
    : { ...status, displaced: entries.slice(0, MAINTENANCE_LIMITS.displaced) };
}

/**
 * Compares the record with the cluster. It forgets the guests that are gone, or at home and not about to
 * leave. The condition names the others, except those that return after the reboot that is under way.
 */
export function assessDisplacedGuests(
  { spec, status = {} }: StoredMaintenance,
  cluster: Cluster,
  ignoredTies: BalanceSettings['ignoredTies'],
): { readonly entries: readonly Displacement[]; readonly condition: ConditionUpdate } {
  const { displaced = [] } = status;
  const active = activeNode(status);
  const away = stillDisplaced(displaced, cluster, ignoredTies);
  const isLeaving = ({ home }: Displacement) => active?.name === home && active.state === 'Draining';
  const staying = away.filter(({ home }) => !rebootsNodes(spec.action) || home !== active?.name);
  return {
    entries: displaced.filter((entry) => away.includes(entry) || isLeaving(entry)),
    condition:
      staying.length === 0
        ? { type: 'GuestsDisplaced', status: 'Absent' }
        : {
            type: 'GuestsDisplaced',
            status: 'True',
            reason: 'TieBroken',
            message: describe(staying, cluster),
          },
  };
}

/** The advice comes first, because a long message loses its end. */
function describe(staying: readonly Displacement[], { guests }: Cluster): string {
  const harmOf = ({ home, ties }: Displacement) =>
    `${ties.map((kind) => HARMS[kind]).join(' and ')} while away from ${home}`;
  const harms = [...Map.groupBy(staying, harmOf)].map(([harm, entries]) => {
    const names = entries.map(
      ({ vmid }) => `${guests.find((each) => each.vmid === vmid)?.name ?? 'guest'} (${vmid})`,
    );
    return `${abbreviateList(names, 10)} ${harm}`;
  });
  const kinds = [...new Set(staying.flatMap(({ ties }) => ties))].join(', ');
  return `Migrate the guests in status.displaced home, or accept the harm with \`migration.ignoreTies: [${kinds}]\`: ${harms.join('; ')}.`;
}
