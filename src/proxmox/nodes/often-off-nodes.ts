import { type Cluster, type OnlineNode, onlineNodes } from '../../balancing/model/cluster.ts';
import { ascending, sumBy } from '../../lib/collections.ts';
import { DAY_MS, HOUR_MS } from '../../lib/duration.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import type { TaskEntry } from '../responses/cluster.ts';
import { type BoundReader, ifReadable, ifRecorded, orError } from '../responses/reader.ts';
import { isShutdownTask } from '../tasks/power-tasks.ts';
import { readWeekOfTasks } from '../tasks/week-of-tasks.ts';

/**
 * Finds the nodes that are regularly switched off while others run
 * (docs/development/decisions/other-actors.md#nodes-that-are-often-powered-off). Times use the Proxmox clock.
 */

/** A reboot takes less than this, even with a firmware update. */
const MIN_OFF_MS = 2 * HOUR_MS;
/** A repair may well take two days. */
const MIN_DAYS = 3;
/** Shutdowns that are this far apart are on different days, in whichever time zone the cluster is. */
const DAYS_APART_MS = 16 * HOUR_MS;

export type OftenOffNode = { readonly node: string; readonly bootTime: number } & (
  | { readonly kind: 'OftenOff'; readonly days: number }
  /** The node has booted within a day, and its tasks could not be read. `failure` is a phrase. */
  | { readonly kind: 'Unread'; readonly failure: string }
);

/** The time from a node's shutdown to its next boot. */
interface OffPeriod {
  readonly from: number;
  readonly until: number;
}

export interface OftenOffQuery {
  readonly cluster: Cluster;
  readonly proxmoxTime: number;
  /** Whether a node takes part in balancing. A quorum node that always runs does not make the others count as often powered off. */
  takesPart(node: string): boolean;
}

/** Returns a reader that makes one call for each boot of a node, and none for nodes that have run for a day. */
export function createOftenOffReader() {
  const known = new Map<string, { readonly time: number; readonly periods: readonly OffPeriod[] }>();

  return async function readOftenOffNodes(
    { cluster, proxmoxTime, takesPart }: OftenOffQuery,
    reader: BoundReader,
  ): Promise<readonly OftenOffNode[]> {
    const bootTimeOf = ({ uptimeSeconds }: OnlineNode) => proxmoxTime - 1_000 * uptimeSeconds;
    const nodes = onlineNodes(cluster).filter(({ name }) => takesPart(name));

    async function periodsOf(node: OnlineNode): Promise<readonly OffPeriod[]> {
      const cached = known.get(node.name);
      if (cached && cached.time > bootTimeOf(node)) return cached.periods;
      const tasks = await ifRecorded(readWeekOfTasks(node.name, proxmoxTime, reader));
      const periods = offPeriodsIn(tasks ?? [], bootTimeOf(node));
      known.set(node.name, { time: proxmoxTime, periods });
      return periods;
    }

    async function readOftenOff(node: OnlineNode): Promise<OftenOffNode | readonly []> {
      const subject = { node: node.name, bootTime: bootTimeOf(node) };
      const own = await orError(periodsOf(node), reader.signal);
      if (isOperatorError(own)) return { ...subject, kind: 'Unread', failure: asPhrase(own.message) };
      if (countOffDays(own, [[]], proxmoxTime) < MIN_DAYS) return [];
      const hosts = nodes.filter(
        (other) => other !== node && cluster.guests.some((guest) => guest.node === other.name),
      );
      // A node whose tasks are unreadable may have run.
      const others = hosts.map(async (other) =>
        own.every(({ from }) => bootTimeOf(other) < from)
          ? []
          : ((await ifReadable(periodsOf(other), reader.signal)) ?? []),
      );
      const days = countOffDays(own, await Promise.all(others), proxmoxTime);
      return days < MIN_DAYS ? [] : { ...subject, kind: 'OftenOff', days };
    }

    const booted = nodes.filter(({ uptimeSeconds }) => 1_000 * uptimeSeconds < DAY_MS);
    return (await Promise.all(booted.map(readOftenOff))).flat();
  };
}

/** Returns the periods oldest first. A shutdown runs `stopall` and a boot `startall`, even on a node without guests. */
function offPeriodsIn(tasks: readonly TaskEntry[], bootTime: number): readonly OffPeriod[] {
  const listed = tasks
    .filter((task) => isShutdownTask(task) || task.type === 'startall')
    .map(({ type, starttime }) => ({ isUp: type === 'startall', time: 1_000 * starttime }));
  // The last boot's own task may still be waiting for its delay.
  const changes = [...listed, { isUp: true, time: bootTime }].sort(ascending(({ time }) => time));
  return changes.flatMap(({ isUp, time }, at) => {
    const next = changes[at + 1];
    return !isUp && next?.isUp ? [{ from: time, until: next.time }] : [];
  });
}

/**
 * Counts the days on which a node was off for hours while another one ran for most of that time. Returns 0 if that has not
 * happened within the last day.
 *
 * @param others The periods of each other node.
 */
function countOffDays(
  own: readonly OffPeriod[],
  others: readonly (readonly OffPeriod[])[],
  now: number,
): number {
  const longPeriods = own.filter(({ from, until }) => {
    const sharedMs = (other: OffPeriod) =>
      Math.max(0, Math.min(until, other.until) - Math.max(from, other.from));
    const lengthMs = until - from;
    return lengthMs >= MIN_OFF_MS && others.some((periods) => 2 * sumBy(periods, sharedMs) < lengthMs);
  });
  if (!longPeriods.some(({ until }) => now - until < DAY_MS)) return 0;
  const starts: number[] = [];
  for (const { from } of longPeriods) {
    if (from - (starts.at(-1) ?? Number.NEGATIVE_INFINITY) >= DAYS_APART_MS) starts.push(from);
  }
  return starts.length;
}
