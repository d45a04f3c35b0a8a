import type { BalancePolicySpec } from '../../../src/api/generated/balance-policy.ts';

/** A small cluster, its routines, and the work that the product does there. */
export interface DrawnSite {
  readonly seed: number;
  readonly work: Work;
  readonly strategy: BalancePolicySpec['strategy'];
  readonly hardware: Hardware;
  /** The share of the guests that are containers. */
  readonly containerShare: number;
  readonly restartsContainers: boolean;
  readonly copiesDisks: boolean;
  /** What the first node is short of at the start. */
  readonly shortage: 'cpu' | 'memory' | 'none';
  /** Set for the sites that are about a saturated first node. */
  readonly saturation?: SiteSaturation;
  /** Set if all nodes use this share of their CPUs, and the same share of their memory. No migration is needed then. */
  readonly evenCpuShare?: number;
  /** Set if Proxmox HA manages some of the guests. */
  readonly ha?: SiteHa;
  /** Set if the nodes have a ZFS cache, which is still small when the product starts. */
  readonly cache?: SiteCache;
  readonly quirks: Quirks;
  /** How much each guest's CPU demand wavers every ten seconds, as a fraction of it. */
  readonly cpuNoise: number;
  readonly loadPerBusyCpu: number;
  /** Under `rising` load, the emptiest node gets busy. Under `shifting` load, the second node takes over from the first. */
  readonly load: 'steady' | 'wavering' | 'rising' | 'shifting';
  readonly backups: 'no' | 'nightly' | 'hourly' | 'half-hourly';
  /** The end of an optional API path that a proxy in front of Proxmox refuses. */
  readonly refusedPath: string | undefined;
  /** A daily window that opens at `workTime`. */
  readonly windowHours: number | undefined;
  /** Whether the site runs until after the next day's window. The guests of its last node are busy by day. */
  readonly hasSecondDay: boolean;
  /** When the product starts, in milliseconds since the epoch. */
  readonly startTime: number;
  /** When the first guest may move, after the wait for a window or an approval. */
  readonly workTime: number;
  /** When the scoring ends at the latest. */
  readonly endTime: number;
}

/**
 * Under `heavy` saturation, the first node's guests want 140 to 250% of its CPUs. In the other kinds they want 96 to
 * 105%, and each kind is a way in which the load average suggests far more.
 */
export type SiteSaturation = 'heavy' | 'unlimited CTs' | 'I/O wait' | 'wide guest';

/** How a site uses Proxmox HA. It manages two guests in three, and gives each of them its own node as a home. */
export interface SiteHa {
  /** Version 8.4 has groups, and version 9.2 has rules. */
  readonly version: '8.4' | '9.2';
  /** A `home` rule lists only the home. The others also list the next node, and a `strict` rule allows no third. */
  readonly rules: 'home' | 'ranked' | 'strict';
  readonly hasFailback: boolean;
  readonly shutdownPolicy: 'conditional' | 'freeze' | 'failover' | 'migrate';
  /** Whether a reboot may shut HA guests down. */
  readonly shutsGuestsDown: boolean;
  /** Whether the nodes are so full that HA's guests fit on their targets only if the other guests are well placed. */
  readonly isTight?: boolean;
}

export interface SiteCache {
  /** Only version 9.2 reports the cache's size. */
  readonly version: '8.4' | '9.2';
  /** Whether the installer has capped the cache. */
  readonly isCapped: boolean;
  /** Whether the policy states the cache's largest size in `load.zfsCache`. */
  readonly isStated: boolean;
}

/** The irregularities that many planner rules exist for. */
export interface Quirks {
  /** Whether each node also runs many small, idle guests. */
  readonly hasTinyGuests: boolean;
  /** Whether every second guest has an unused disk, for which Proxmox reports no size. */
  readonly hasUnsizedDisks: boolean;
  /** Set if two guests in three are replicated to the other nodes. With `failing`, the jobs of half of those fail. */
  readonly replicas: 'working' | 'failing' | undefined;
  /** Which guests of the first node have started shortly before the product. */
  readonly startedGuests: 'one' | 'all' | undefined;
  /** How often the migration of the guest that is tried first fails. */
  readonly failingMigration: 'once' | 'always' | undefined;
}

export interface Hardware {
  readonly nodeCount: number;
  readonly cpus: number;
  readonly memoryGiB: number;
  /** The largest local disk, which is on the first node. Undefined if all storage is shared. */
  readonly largestDiskGiB: number | undefined;
  readonly linkGbit: 1 | 10;
  /** The datacenter's `bwlimit` for migrations, in MiB/s. */
  readonly limitMiB: number | undefined;
}

export type Work = PolicyWork | TimerWork | MaintenanceWork;

/** The operator with one policy. An approver reads a plan, and approves its ID after `approvalMinutes`. */
export type PolicyWork =
  { readonly kind: 'Automatic' } | { readonly kind: 'Approve'; readonly approvalMinutes: number };

/** `cslb balance --quiet`, which a timer or cron starts. */
export interface TimerWork {
  readonly kind: 'Timer';
  readonly periodMinutes: number;
  /** Where the user has chosen the strategy. A choice in the configuration file overrides the policy's. */
  readonly strategyIn: 'policy' | 'config';
}

export interface MaintenanceWork {
  readonly kind: 'Drain' | 'Reboot';
  readonly runner: 'operator' | 'command';
  readonly nodes: readonly string[];
  readonly returnsGuests: boolean;
}

/** The time of the nightly backup. The frequent jobs start then too. */
export const BACKUP_TIME = Date.UTC(2026, 0, 7, 1);

export const BACKUP_SCHEDULES: Readonly<Record<DrawnSite['backups'], string | undefined>> = {
  no: undefined,
  nightly: '01:00',
  hourly: 'hourly',
  'half-hourly': '*/30',
};

/** What a migration gets from each link, in MiB/s. */
export const LINK_MIB: Readonly<Record<Hardware['linkGbit'], number>> = { 1: 112, 10: 1_024 };

export function isMaintenance(work: Work): work is MaintenanceWork {
  return work.kind === 'Drain' || work.kind === 'Reboot';
}

/** Returns the cache's largest size. The installer allows a tenth of the memory, and ZFS itself half, or on 9.2 all but 1 GiB. */
export function largestCache({ version, isCapped }: SiteCache, { memoryGiB }: Hardware): string {
  const uncappedGiB = version === '8.4' ? memoryGiB / 2 : memoryGiB - 1;
  return `${Math.round(1_024 * (isCapped ? memoryGiB / 10 : uncappedGiB))}Mi`;
}

export function nodeNames({ nodeCount }: Hardware): readonly string[] {
  return Array.from({ length: nodeCount }, (_, position) => `pve${position + 1}`);
}
