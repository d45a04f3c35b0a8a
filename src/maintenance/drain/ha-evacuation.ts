import { addUsage, createHaScheduler, toHaNode } from '../../balancing/capacity/model/ha-scheduler.ts';
import { haCandidates } from '../../balancing/capacity/recovery/ha-recovery.ts';
import { withoutHaRefusals } from '../../balancing/constraints/mobility.ts';
import {
  availableMemoryBytes,
  hiddenMemoryBlock,
  ownTargetBlock,
} from '../../balancing/constraints/target-block.ts';
import { memoryDemandBytes } from '../../balancing/load/load.ts';
import { describeTargetBlock, traitsOfTargetBlock } from '../../balancing/model/block.ts';
import { type Guest, isUp, requiredMemoryBytes } from '../../balancing/model/cluster.ts';
import { byName } from '../../balancing/model/order.ts';
import { NO_PLACEMENT } from '../../balancing/model/placement.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import { formatBytes } from '../../lib/bytes.ts';
import { getOrCreate, sumBy } from '../../lib/collections.ts';
import type { Stay } from './guest-fate.ts';

/**
 * Predicts how HA empties a node that shuts down with `shutdown_policy=migrate`. HA takes any node of the highest
 * priority, whatever its memory, networks or CPUs. After a failure it takes the same node again, and the shutdown
 * never ends (docs/development/proxmox-api.md §14.2).
 *
 * Returns a function that says why a guest must not be left to HA. Each node that HA may choose must be able to take the guest, and the
 * node that HA's scheduler prefers must also have room beside the guests that were checked before.
 */
export function checkHaEvacuation(source: string, index: ClusterIndex): (guest: Guest) => Stay | undefined {
  const { scheduler = 'basic' } = index.ha;
  const nodes = index.nodes
    .filter((node) => node.name !== source && isUp(node))
    .sort(byName)
    .map((node) =>
      toHaNode(
        node,
        index.cluster.guests.filter((guest) => guest.node === node.name),
        scheduler,
        'Services',
      ),
    );
  const online = new Set(nodes.map(({ name }) => name));
  const choose = createHaScheduler(scheduler, nodes);
  const places = new Map<number, string>();
  const arrivals = new Map<string, Guest[]>();
  const placeOf = (vmid: number) => places.get(vmid) ?? index.guest(vmid)?.node;

  function refusalOn(guest: Guest, name: string, isPreferred: boolean): Stay | undefined {
    const node = index.node(name);
    if (node?.availability !== 'Online')
      return {
        reason: 'GuestsLeft',
        phrase: `HA may move it to ${name}, which could not be read`,
        remedies: ['Wait'],
      };
    if (node.closedReason !== undefined)
      return {
        reason: 'GuestsLeft',
        phrase: `HA may move it to ${name}, which ${node.closedReason}`,
        remedies: ['Wait'],
      };
    const block = ownTargetBlock(withoutHaRefusals(guest), node, index);
    if (block) {
      const phrase = `HA may move it to ${name}, but ${describeTargetBlock(block, name)}: give ${name} a lower priority in its HA rule`;
      return {
        reason: 'GuestsLeft',
        phrase,
        remedies: [traitsOfTargetBlock(block).nature === 'Passing' ? 'Wait' : 'ActOnGuests'],
      };
    }
    const earlier = isPreferred ? (arrivals.get(name) ?? []) : [];
    const freeBytes = availableMemoryBytes(node, index, NO_PLACEMENT) - sumBy(earlier, memoryDemandBytes);
    const noRoom = (why: string): Stay => ({
      reason: 'NoRoom',
      phrase: `HA may move it to ${name}, ${why}`,
      remedies: ['FreeCapacity'],
    });
    if (freeBytes < requiredMemoryBytes(guest))
      return noRoom(`which has no room for its memory of ${formatBytes(requiredMemoryBytes(guest))}`);
    const hiddenBlock = hiddenMemoryBlock([...earlier, guest], node, index);
    return hiddenBlock && noRoom(`but ${describeTargetBlock(hiddenBlock, name)}`);
  }

  return (guest) => {
    const candidates = haCandidates(guest.vmid, online, placeOf, index);
    const preferred = choose(guest, new Set(candidates));
    if (preferred === undefined)
      return {
        reason: 'GuestsLeft',
        phrase: "HA's rules leave it no node of the highest priority",
        remedies: ['ActOnGuests'],
      };
    const [refusal] = candidates.flatMap((name) => refusalOn(guest, name, name === preferred.name) ?? []);
    if (refusal) return refusal;
    addUsage(preferred, guest, 1);
    getOrCreate(arrivals, preferred.name, () => []).push(guest);
    places.set(guest.vmid, preferred.name);
    return undefined;
  };
}
