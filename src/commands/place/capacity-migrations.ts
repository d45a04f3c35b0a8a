import { localDisks } from '../../balancing/constraints/volumes.ts';
import { memoryDemandBytes } from '../../balancing/load/load.ts';
import type { Utilization } from '../../balancing/model/plan.ts';
import type { CapacityForGuest, CapacityMigration } from '../../balancing/new-guest/capacity-for-guest.ts';
import { unitGuests } from '../../balancing/optimize/problem/unit.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import { formatBytes } from '../../lib/bytes.ts';
import { sumBy } from '../../lib/collections.ts';
import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { migrateCommand } from '../../presentation/guest-migrations.ts';
import type { Style } from '../terminal/style.ts';
import { type ItemColumn, printable, tableOf, wrapText } from '../terminal/table.ts';

export type CapacityMigrations = ReturnType<typeof withCommands>;

/** Adds a shell command to each migration that frees capacity for a new guest. */
export function withCommands(capacity: CapacityForGuest, index: ClusterIndex) {
  const migrations = capacity.migrations.map((each) => ({ ...each, command: commandFor(each, index) }));
  return { ...capacity, migrations };
}

/** Returns the migrations for `cslb place --output json`. */
export function migrationsReport({ node, migrations }: CapacityMigrations): object {
  return {
    node,
    migrations: migrations.map(({ guest: { vmid }, source, target, command }) => ({
      vmid,
      source,
      target,
      command,
    })),
  };
}

function commandFor({ guest, target }: CapacityMigration, index: ClusterIndex): string {
  const { status, examination } = guest;
  const copiesDisks = examination?.kind === 'Examined' && localDisks(examination, index).length > 0;
  return migrateCommand(guest, target, { isRunning: status !== 'stopped', copiesDisks });
}

export function formatMigrations(capacity: CapacityMigrations, style: Style): readonly string[] {
  const { node, migrations } = capacity;
  const columns: readonly ItemColumn<CapacityMigrations['migrations'][number]>[] = [
    { title: '#', align: 'right', cell: (_, position) => String(position + 1) },
    { title: 'RUN ON', cell: ({ source }) => printable(source, 63) },
    { title: 'COMMAND', cell: ({ command }) => command },
    { title: 'GUEST', cell: ({ guest }) => printable(guest.name, 20) },
    {
      title: 'MEMORY',
      align: 'right',
      cell: (each) => formatBytes(sumBy(unitGuests(each), memoryDemandBytes)),
    },
  ];
  const queued = migrations.flatMap(({ guest }) => (guest.ha ? [String(guest.vmid)] : []));
  const intro = `These migrations make room on ${printable(node, 63)}. With the guest it then uses ${describeLoads(capacity)}. Run one command after the other; nothing has been migrated.`;
  const aboutHa = `Proxmox HA executes the migration of ${abbreviateList(queued)}, and its command returns immediately. Wait until the guest has arrived.`;
  return [
    ...wrapText(intro),
    '',
    ...tableOf(migrations, columns, style),
    ...(queued.length === 0 ? [] : ['', ...wrapText(aboutHa)]),
  ];
}

/** Formats a node's CPU and memory load for use in a sentence. */
export function describeLoads({ cpuUsedShare, memoryUsedShare }: Utilization): string {
  return `${formatPercent(cpuUsedShare, '-')} CPU and ${formatPercent(memoryUsedShare, '-')} memory`;
}
