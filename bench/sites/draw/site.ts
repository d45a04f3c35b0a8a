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
  /** Under `rising` load, the emptiest node gets busy. Under `shifting` load, the second node takes over from the first. */
  readonly load: 'steady' | 'wavering' | 'rising' | 'shifting';
  readonly backups: 'no' | 'nightly' | 'hourly' | 'half-hourly';
  /** The end of an optional API path that a proxy in front of Proxmox refuses. */
  readonly refusedPath: string | undefined;
  /** A daily window that opens at `workTime`. */
  readonly windowHours: number | undefined;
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
  | { readonly kind: 'Automatic' }
  | { readonly kind: 'Approve'; readonly approvalMinutes: number };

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

export function nodeNames({ nodeCount }: Hardware): readonly string[] {
  return Array.from({ length: nodeCount }, (_, position) => `pve${position + 1}`);
}
