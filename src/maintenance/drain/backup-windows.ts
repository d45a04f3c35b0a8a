import type {
  MaintainedNode,
  NodeMaintenanceSpec,
  NodeMaintenanceStatus,
} from '../../api/generated/node-maintenance.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { isHeldByBackup } from '../../balancing/model/guest-activity.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { DueBackup } from '../../migrations/due-backups.ts';
import { nextGap } from '../../policy/windows.ts';
import { hasBackupDelay, type NodeStep, type PreRebootFacts } from '../state/before-reboot.ts';
import type { BackupDelay } from '../state/maintenance-scratch.ts';

/** Says when the wait for a backup job takes a maintenance's whole window. */

/** Schedules usually repeat every week, so the windows of a week stand for all. */
const LOOK_AHEAD_MS = 7 * DAY_MS;

/**
 * Adds that the window ends during the wait, if it does. The wait needs a person if every window does.
 * `neededMs` is how much of a window the node needs after the job.
 *
 * @param dueAt Returns the jobs that the node would wait for at a time.
 */
export function withWindowOutlook(
  wait: Wait,
  {
    spec,
    time,
    neededMs,
  }: { readonly spec: NodeMaintenanceSpec; readonly time: number; readonly neededMs: number },
  dueAt: (time: number) => readonly DueBackup[],
): Wait {
  for (let start = time; ;) {
    const gap = nextGap(spec.windows, start);
    if (!gap || !dueAt(start).some(({ endTime }) => endTime + neededMs > gap.closes)) {
      const until = untilEvent(
        'This window leaves no time after the job, so the maintenance goes on in a later one.',
      );
      return start === time ? wait : { ...wait, until };
    }
    if (start - time >= LOOK_AHEAD_MS) break;
    start = gap.opens;
  }
  return {
    reason: wait.reason,
    cause: `${wait.cause} Every window meets a backup job, and leaves no time after it.`,
    advice: 'Move or extend the window, or move or disable the job.',
    stalled: true,
  };
}

/** Returns the delay that a restart has forgotten: the node was busy when it was last read, and a backup runs on it. */
export function recoverBackupDelay({ name, reason }: MaintainedNode, { guests }: Cluster): BackupDelay {
  const isBackedUp = guests.some((guest) => guest.node === name && isHeldByBackup(guest));
  return { nodes: reason === 'NodeBusy' && isBackedUp ? [name] : [] };
}

/** What was decided for a node, from the cluster as it was at `readTime` on the Proxmox clock. */
interface DecidedNode {
  readonly name: string;
  readonly step: NodeStep;
  readonly facts: PreRebootFacts;
  readonly readTime: number;
}

/**
 * Follows which nodes a job has delayed in this window. A delay lasts through the drain after the job, for which too
 * little time may be left. It ends once a node reboots, or the maintenance waits for something else.
 */
export function nextBackupDelay(
  delay: BackupDelay,
  { name, step, facts, readTime }: DecidedNode,
): BackupDelay {
  if (facts.pause?.reason === 'OutsideWindow') return { ...delay, hasWindowEnded: true };
  const earlierNodes = delay.hasWindowEnded ? [] : delay.nodes;
  const otherNodes = delay.readTime === readTime ? earlierNodes : [];
  if (hasBackupDelay(facts)) return { nodes: [...otherNodes, name], readTime };
  const isDraining = step.kind === 'Claim' || step.kind === 'Drain' || step.kind === 'Drained';
  return isDraining ? { nodes: earlierNodes } : { nodes: otherNodes, readTime };
}

/** Says that the window was lost to a job, if the job has delayed a node that is still not done. */
export function describeLostWindow(
  delay: BackupDelay | undefined,
  { nodes = [] }: NodeMaintenanceStatus,
): string | undefined {
  const names = nodes
    .filter(({ name, state }) => state !== 'Done' && delay?.nodes.includes(name))
    .map(({ name }) => name);
  if (names.length === 0) return undefined;
  return `The window ran out while ${abbreviateList(names)} waited for a backup job. If every window meets that job, move the window or the job.`;
}

/** Adds the result of `describeLostWindow` to the wait for the next window. */
export function withLostWindow(pause: Wait | undefined, lost: string | undefined): Wait | undefined {
  if (pause?.reason !== 'OutsideWindow' || lost === undefined) return pause;
  return { ...pause, details: present([pause.details, lost]).join(' ') };
}
