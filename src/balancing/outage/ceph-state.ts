import { unique } from '../../lib/collections.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import type { Reading } from './outage.ts';

/** The Ceph cluster that runs on the Proxmox nodes (docs/development/proxmox-api.md §14.5). */
export interface CephState {
  readonly monitors: readonly CephDaemon[];
  readonly metadataServers: readonly MetadataServer[];
  /** The OSDs. An OSD under several CRUSH roots is listed once per root. */
  readonly osds: readonly Osd[];
  readonly pools: readonly CephPool[];
  readonly health: readonly CephHealthIssue[];
  /** The flags with which guests hang, whether their health check is muted or not. Absent if none is set. */
  readonly hangingFlags?: readonly HangingFlag[];
  /**
   * The results of Ceph's `ok-to-stop` check, by daemon name. They are read only for the daemons that a
   * planned outage would stop.
   */
  readonly stopChecks: Readonly<Record<string, Reading<StopCheck>>>;
  /**
   * The running Proxmox tasks that stop or restart Ceph daemons, from all nodes. They are read only for a
   * planned outage.
   */
  readonly restartTasks: readonly string[];
}

export interface CephDaemon {
  /** The daemon's name, such as `mon.a` or `osd.3`. */
  readonly name: string;
  /** The daemon's host, which need not be a Proxmox node. Undefined if unknown. */
  readonly host: string | undefined;
  readonly isUp: boolean;
}

interface MetadataServer extends CephDaemon {
  /** Whether the server is active for a file system, as opposed to a standby. */
  readonly isActive: boolean;
}

export interface Osd extends CephDaemon {
  /** Whether CRUSH assigns data to the OSD. */
  readonly isIn: boolean;
  /** Whether `host` is a node of the Proxmox cluster. */
  readonly isOnNode: boolean;
  readonly deviceClass: string | undefined;
  /** The CRUSH buckets that contain the OSD. */
  readonly buckets: readonly { readonly type: string; readonly name: string }[];
}

export interface CephPool {
  readonly name: string;
  readonly size: number;
  readonly minSize: number;
  /** The pool's CRUSH rule. Undefined if unknown. */
  readonly rule: readonly CrushSelection[] | undefined;
}

/** The steps of a CRUSH rule from `take` to `emit`. */
export interface CrushSelection {
  readonly root: string;
  readonly deviceClass: string | undefined;
  /** The selection steps. A `count` of 0 or less is relative to the pool's size. */
  readonly steps: readonly { readonly count: number; readonly type: string }[];
}

export interface CephHealthIssue {
  /**
   * How the issue affects a node shutdown:
   *
   * - `Unsafe`: the shutdown must wait, because replicas are missing;
   * - `Doubtful`: the shutdown must wait, unless the check is listed in `ignoredCephWarnings`;
   * - `Harmless`: the shutdown may proceed.
   */
  readonly weight: 'Unsafe' | 'Doubtful' | 'Harmless';
  /** The health check, such as `SLOW_OPS`. */
  readonly check?: string;
  /** The description of the issue, without a final period. */
  readonly message: string;
  /** The fix for an issue that does not pass by itself, as an imperative in lower case without a period. */
  readonly remedy?: string;
}

/**
 * With `pause`, Ceph serves nothing. With `nodown`, it waits for a lost OSD instead of using the other replicas. With
 * `noup`, an OSD cannot rejoin after a reboot.
 */
export interface HangingFlag {
  readonly name: 'pause' | 'nodown' | 'noup';
  /** The OSD, CRUSH bucket or device class that has the flag. Absent if the whole cluster has it. */
  readonly group?: string;
}

/** Returns the advice to unset flags, as an imperative in lower case without a period. */
export function adviseUnsetting(
  flags: readonly { readonly name: string; readonly group?: string }[],
): string {
  const commands = flags.map(({ name, group }) =>
    group === undefined ? `ceph osd unset ${name}` : `ceph osd unset-group ${name} ${shellQuote(group)}`,
  );
  return `run \`${unique(commands).join(' && ')}\` on a node`;
}

export interface StopCheck {
  readonly isSafe: boolean;
  /** Ceph's explanation; may be empty. */
  readonly detail: string;
}

/** Returns the names of the running daemons that would stop if these nodes went down. */
export function daemonsOn(ceph: CephState, nodes: readonly string[]): readonly string[] {
  const daemons = [...ceph.monitors, ...ceph.osds, ...ceph.metadataServers];
  const stopping = daemons.filter(({ host, isUp }) => isUp && host !== undefined && nodes.includes(host));
  return [...new Set(stopping.map(({ name }) => name))];
}
