import { ACTIONS, type MaintenanceAction, rebootsNodes } from '../../api/maintenance-actions.ts';
import { availableMemoryBytes } from '../../balancing/constraints/target-block.ts';
import type { BlockKind } from '../../balancing/model/block.ts';
import { type Cluster, type Guest, requiredMemoryBytes } from '../../balancing/model/cluster.ts';
import { NO_PLACEMENT } from '../../balancing/model/placement.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { formatBytes } from '../../lib/bytes.ts';
import { present } from '../../lib/text/listing.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import type { ShutdownImpact } from '../../proxmox/nodes/node-power.ts';
import type { LeavingGuest } from '../state/next-step.ts';
import { haErrorCommands, type WaitReason } from '../state/obstacles.ts';

/**
 * The migration blockers that only a user can remove. They set `Stalled` immediately, while other blockers
 * set it only after a timeout.
 */
const PERMANENT_BLOCKS: readonly BlockKind[] = [
  'Excluded',
  'NodeExcluded',
  'ContainerNeedsRestart',
  'LocalDisk',
  'Passthrough',
  'LocalImage',
  'FixedDisk',
  'LocalSnapshot',
  'PinnedElsewhere',
  'NoRoom',
];

interface DrainFacts {
  readonly node: string;
  readonly action: MaintenanceAction;
  /** The plan that drains the node. */
  readonly plan: Plan;
  readonly cluster: Cluster;
  /** Undefined if the node was not read, as in a preview. */
  readonly impact: Pick<ShutdownImpact, 'haMovesGuests' | 'tasks'> | undefined;
}

/**
 * Returns the guests that have to leave the node, sorted by VMID. This includes guests that are currently
 * migrating to the node. Templates always stay. For a reboot, stopped guests stay too, as do the guests that
 * Proxmox HA evacuates itself (see `guestsLeftToHa`).
 */
export function leavingGuests(leaving: DrainFacts): readonly LeavingGuest[] {
  const { node, cluster, action, plan, impact } = leaving;
  const planned = new Set(plan.migrations.flatMap(movedGuests).map(({ vmid }) => vmid));
  const skipped = new Map(plan.skipped.map((guest) => [guest.vmid, guest]));
  const onNode = cluster.guests.filter(
    (guest) =>
      guest.node === node &&
      !guest.template &&
      (ACTIONS[action].movesStoppedGuests || guest.status !== 'stopped'),
  );
  const onlyHa = onNode.every((guest) => guest.ha !== undefined);
  const leftToHa = new Set(guestsLeftToHa(onNode, skipped, leaving));
  const whyNot = ({ vmid }: Pick<Guest, 'vmid'>): WaitReason | undefined => {
    if (planned.has(vmid)) return undefined;
    const found = skipped.get(vmid);
    if (found?.block === 'HaNodeAffinity') return describeHaFailback(node, found.reason, onlyHa);
    const message = found?.reason ?? plan.undecided ?? plan.exhausted ?? 'no other node may take it';
    const stalled = found !== undefined && PERMANENT_BLOCKS.includes(found.block);
    return { reason: found?.block === 'NoRoom' ? 'NoRoom' : 'GuestsLeft', message, stalled };
  };
  const known = onNode
    .filter(({ vmid }) => !leftToHa.has(vmid))
    .map((guest) => {
      const { vmid, name } = guest;
      const why = whyNot(guest);
      if (!why) return { vmid, name, why };
      const needs = why.reason === 'NoRoom' ? ` of ${formatBytes(requiredMemoryBytes(guest))}` : '';
      const advice = impact && unblockAdvice(guest, impact.tasks);
      const message = present([why.message + needs, advice]).join('; ');
      return { vmid, name, why: { ...why, message, ...(advice !== undefined && { stalled: true }) } };
    });
  const unreadable = cluster.unreadable
    .filter((guest) => guest.node === node || guest.node === '')
    .map(({ vmid, detail }): LeavingGuest => {
      const message = `it could not be read: ${detail}`;
      return { vmid, name: '', why: { reason: 'DataIncomplete', message } };
    });
  const arriving = cluster.incoming
    .filter((guest) => guest.node === node && !onNode.some(({ vmid }) => vmid === guest.vmid))
    .map(({ vmid }) => ({
      vmid,
      name: cluster.guests.find((guest) => guest.vmid === vmid)?.name ?? '',
      why: undefined,
    }));
  return [...known, ...unreadable, ...arriving].sort((one, other) => one.vmid - other.vmid);
}

/** Matches the guest locks that a task holds while it runs. A killed task leaves its lock behind. */
const TASK_LOCKS = /^(?:backup|clone|create|disk|migrate|rollback|snapshot|snapshot-delete|suspending)$/;

/**
 * Returns the commands that let a guest migrate again, if its problem will not clear by itself.
 *
 * @param tasks The tasks running on the guest's node, such as `vzdump 101`.
 */
function unblockAdvice(guest: Guest, tasks: readonly string[]): string | undefined {
  if (guest.ha?.state === 'error') return `it is in the HA error state: ${haErrorCommands(guest)}`;
  const { lock = '', activeTask, type, vmid, status } = guest;
  if (status === 'paused') return `resume it with \`qm resume ${vmid}\`, or shut it down`;
  // Assume that any backup task on the node may hold the guest's lock. A multi-guest backup task has no VMID.
  const isBackupRunning = lock === 'backup' && tasks.some((task) => task.startsWith('vzdump'));
  if (isBackupRunning || activeTask !== undefined || !TASK_LOCKS.test(lock)) return undefined;
  return `it has no running task, so remove the lock: \`${type === 'qemu' ? 'qm' : 'pct'} unlock ${vmid}\``;
}

/**
 * Explains how to drain a guest that HA would migrate back.
 *
 * @param onlyHa Whether HA manages all guests of the node. Only HA guests can leave a node in maintenance
 *   mode.
 */
function describeHaFailback(node: string, reason: string, onlyHa: boolean): WaitReason {
  // The user has to run this command, because Proxmox has no API for HA maintenance mode.
  const command = `, or run on any node: ha-manager crm-command node-maintenance enable ${node}`;
  const message = `${reason}; set \`shutdown_policy=migrate\` for HA in the datacenter's options${onlyHa ? command : ''}`;
  return { reason: 'HaTakesBack', message, stalled: true };
}

/**
 * Returns the guests that Proxmox HA can evacuate itself when the node shuts down. Only guests with an HA
 * node affinity qualify: if the operator moved them, HA would migrate them back.
 */
function guestsLeftToHa(
  onNode: readonly Guest[],
  skipped: ReadonlyMap<number, { readonly block: BlockKind }>,
  { node, cluster, action, impact }: DrainFacts,
): readonly number[] {
  if (!rebootsNodes(action) || !impact?.haMovesGuests) return [];
  const index = indexCluster(cluster, { placement: NO_PLACEMENT, exclusions: { nodes: [] } });
  const freeMemory = new Map(
    cluster.nodes.flatMap((each) =>
      each.availability === 'Online' && each.name !== node
        ? [[each.name, availableMemoryBytes(each, index, NO_PLACEMENT)] as const]
        : [],
    ),
  );
  return onNode
    .filter((guest) => guest.ha !== undefined && skipped.get(guest.vmid)?.block === 'HaNodeAffinity')
    .filter((guest) => {
      const bytes = requiredMemoryBytes(guest);
      const target = [...freeMemory].find(
        ([name, free]) => free >= bytes && mayRunOn(guest.vmid, name, cluster),
      );
      if (!target) return false;
      freeMemory.set(target[0], target[1] - bytes);
      return true;
    })
    .map(({ vmid }) => vmid);
}

/** Whether HA's strict rules allow the guest on the node. */
function mayRunOn(vmid: number, node: string, { ha, guests }: Cluster): boolean {
  return ha.rules
    .filter((rule) => rule.vmids.includes(vmid))
    .every((rule) => {
      if (rule.kind === 'NodeAffinity') {
        const isListed = rule.nodes.some(({ name }) => name === node);
        return !rule.strict || isListed === (rule.affinity === 'Positive');
      }
      const sharesNode = guests.some(
        (guest) => guest.vmid !== vmid && guest.node === node && rule.vmids.includes(guest.vmid),
      );
      return rule.affinity === 'Positive' || !sharesNode;
    });
}
