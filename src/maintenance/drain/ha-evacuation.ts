import { createHaChoice, haCountingModes, inHaOrder } from '../../balancing/capacity/model/ha-choice.ts';
import { type HaCounting, toHaNode } from '../../balancing/capacity/model/ha-scheduler.ts';
import { withoutHaRefusals } from '../../balancing/constraints/mobility.ts';
import {
  availableMemoryBytes,
  hiddenMemoryBlock,
  ownTargetBlock,
} from '../../balancing/constraints/target-block.ts';
import { comparedLoad, memoryDemandBytes } from '../../balancing/load/load.ts';
import type { ExpectedLoad } from '../../balancing/model/attempt-settings.ts';
import { describeTargetBlock, traitsOfTargetBlock } from '../../balancing/model/block.ts';
import {
  type Guest,
  isUp,
  type OnlineNode,
  onlineNodes,
  requiredMemoryBytes,
} from '../../balancing/model/cluster.ts';
import { byName } from '../../balancing/model/order.ts';
import { NO_PLACEMENT } from '../../balancing/model/placement.ts';
import { cpuSpeedOf } from '../../balancing/optimize/problem/resource-load.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import { getOrCreate, sumBy, unique } from '../../lib/collections.ts';
import { formatPercent } from '../../lib/percent.ts';
import type { Stay } from './guest-fate.ts';

/**
 * Predicts how HA empties a node that shuts down with `shutdown_policy=migrate`. HA takes any node of the highest
 * priority, whatever its memory, networks or CPUs. After a failure it takes the same node again, and the shutdown
 * never ends (docs/development/proxmox-api.md §14.2). This module does no I/O.
 */

export interface HaEvacuation {
  /** Why a guest must not be left to HA, by VMID. */
  readonly refusals: ReadonlyMap<number, Stay>;
  /** Where HA sends the guests. There are two forecasts if the nodes' versions leave open how HA counts guests. */
  readonly forecasts: readonly HaForecast[];
}

export interface HaForecast {
  /** Each guest's target, by VMID. */
  readonly targets: ReadonlyMap<number, string>;
  /** The share of its memory that each target then uses, by node name. */
  readonly memoryShares: ReadonlyMap<string, number>;
  /** What a plan has to leave to HA on each node that HA may choose. */
  readonly loads: readonly ExpectedLoad[];
}

export const NO_EVACUATION: HaEvacuation = { refusals: new Map(), forecasts: [] };

export interface EvacuationQuestion {
  readonly node: string;
  readonly guests: readonly Guest[];
  /** The cluster once the node's other guests have left. */
  readonly index: ClusterIndex;
  /** Returns the share of its memory that a target may use. Without it, a target only needs enough free memory. */
  readonly memoryLimit: ((node: string) => number) | undefined;
}

/**
 * Each node that HA's rules allow must be able to take a guest. The node that HA's scheduler chooses must also have
 * room for it beside the guests that HA sends there earlier.
 */
export function predictHaEvacuation(question: EvacuationQuestion): HaEvacuation {
  if (question.guests.length === 0) return NO_EVACUATION;
  // The node that shuts down may run HA's manager itself, so its version counts too.
  const modes = haCountingModes(onlineNodes(question.index));
  const runs = modes.map((counting) => evacuate(question, counting, modes.length === 1 ? 'would' : 'may'));
  const refusals = runs.flatMap((run) => [...run.refusals]);
  return { refusals: new Map(refusals), forecasts: runs.map(({ forecast }) => forecast) };
}

/** How a message words HA's choice of a target: as certain, or as one of two forecasts. */
type Certainty = 'would' | 'may';

function evacuate(question: EvacuationQuestion, counting: HaCounting, certainty: Certainty) {
  const { node: source, guests, index } = question;
  const { scheduler = 'basic' } = index.ha;
  const residents = Map.groupBy(index.cluster.guests, ({ node }) => node);
  const usableNodes = index.nodes
    .filter(isUp)
    .sort(byName)
    .map((node) => toHaNode(node, residents.get(node.name) ?? [], scheduler, counting));
  const { candidatesFor, assign } = createHaChoice(index, scheduler, usableNodes, [source]);
  const choices = inHaOrder(guests).map((guest) => {
    const candidates = candidatesFor(guest);
    return { guest, candidates, target: assign(guest) };
  });
  const targets = new Map(choices.flatMap(({ guest, target }) => (target ? [[guest.vmid, target]] : [])));
  const memoryShares = new Map(
    onlineNodes(index).flatMap((node) => {
      const newGuests = guests.filter(({ vmid }) => targets.get(vmid) === node.name);
      return newGuests.length === 0 ? [] : [[node.name, memoryShareWith(newGuests, node, index)]];
    }),
  );

  const arrivals = new Map<string, Guest[]>();
  const refusals = new Map<number, Stay>();
  for (const { guest, candidates, target } of choices) {
    if (target === undefined) {
      const phrase = "HA's rules leave it no node of the highest priority";
      refusals.set(guest.vmid, { reason: 'GuestsLeft', phrase, remedies: ['ActOnGuests'] });
      continue;
    }
    const earlierGuests = getOrCreate(arrivals, target, () => []);
    const refusal =
      candidates.map((name) => whyUnfit(guest, name, index)).find(Boolean) ??
      whyTooFull([...earlierGuests, guest], target, memoryShares.get(target) ?? 0, question, certainty) ??
      candidates.map((name) => whyTooLarge(guest, name, index)).find(Boolean);
    if (refusal) refusals.set(guest.vmid, refusal);
    earlierGuests.push(guest);
  }
  const loads = unique(choices.flatMap(({ candidates }) => candidates)).map((node): ExpectedLoad => {
    const newGuests = arrivals.get(node) ?? [];
    const possible = choices.flatMap(({ guest, candidates }) => (candidates.includes(node) ? guest : []));
    return {
      node,
      busyCpus:
        sumBy(newGuests, (guest) => comparedLoad(guest).busyCpus) * cpuSpeedOf(source, index.settings),
      memoryBytes: sumBy(newGuests, memoryDemandBytes),
      freeBytes: Math.max(
        ...newGuests.map((_, last) => bytesToAdmit(newGuests.slice(0, last + 1))),
        ...possible.map(requiredMemoryBytes),
      ),
    };
  });
  return { refusals, forecast: { targets, memoryShares, loads } };
}

/** Says why a node that HA may choose cannot run the guest, however much room it has. */
function whyUnfit(guest: Guest, name: string, index: ClusterIndex): Stay | undefined {
  const node = index.node(name);
  const waits = (why: string): Stay => ({
    reason: 'GuestsLeft',
    phrase: `HA may move it to ${name}, which ${why}`,
    remedies: ['Wait'],
  });
  if (node?.availability !== 'Online') return waits('could not be read');
  if (node.noGuestsReason !== undefined) return waits(node.noGuestsReason);
  const block = ownTargetBlock(withoutHaRefusals(guest), node, index);
  return (
    block && {
      reason: 'GuestsLeft',
      phrase: `HA may move it to ${name}, but ${describeTargetBlock(block, name)}: give ${name} a lower priority in its HA rule`,
      remedies: [traitsOfTargetBlock(block).nature === 'Passing' ? 'Wait' : 'ActOnGuests'],
    }
  );
}

/**
 * Says why the node that HA chooses cannot take all of `arriving`.
 *
 * @param finalShare The share of its memory that the node would use once HA has moved every guest.
 */
function whyTooFull(
  arriving: readonly Guest[],
  name: string,
  finalShare: number,
  { index, memoryLimit }: EvacuationQuestion,
  certainty: Certainty,
): Stay | undefined {
  const node = index.node(name);
  if (node?.availability !== 'Online') return undefined;
  const lack = describeLackOfMemory(arriving, node, index);
  if (lack !== undefined) return noRoom(`HA ${certainty} move it to ${name}, ${lack}`);
  if (memoryLimit === undefined || memoryShareWith(arriving, node, index) <= memoryLimit(name))
    return undefined;
  const use = `${formatPercent(finalShare)} of its memory (see relieveAbove)`;
  return noRoom(`HA ${certainty} move it to ${name}, which would then use ${use}`);
}

/** Says why a node that HA may choose has no room even for this guest alone. */
function whyTooLarge(guest: Guest, name: string, index: ClusterIndex): Stay | undefined {
  const node = index.node(name);
  const lack = node?.availability === 'Online' ? describeLackOfMemory([guest], node, index) : undefined;
  return lack === undefined ? undefined : noRoom(`HA may move it to ${name}, ${lack}`);
}

/** Returns a clause about the node, if it has no free memory for the last of the guests. */
function describeLackOfMemory(
  arriving: readonly Guest[],
  node: OnlineNode,
  index: ClusterIndex,
): string | undefined {
  if (availableMemoryBytes(node, index, NO_PLACEMENT) < bytesToAdmit(arriving))
    return 'which has no room for it';
  const block = hiddenMemoryBlock(arriving, node, index);
  return block && `but ${describeTargetBlock(block, node.name)}`;
}

/** Returns the free memory that a node needs so that the last of the guests can follow the others. */
function bytesToAdmit(arriving: readonly Guest[]): number {
  return sumBy(arriving.slice(0, -1), memoryDemandBytes) + sumBy(arriving.slice(-1), requiredMemoryBytes);
}

function noRoom(phrase: string): Stay {
  return { reason: 'NoRoom', phrase, remedies: ['FreeCapacity'] };
}

function memoryShareWith(
  arriving: readonly Guest[],
  { name, stats }: OnlineNode,
  index: ClusterIndex,
): number {
  const usedBytes = stats.memoryUsedBytes + index.incomingBytes(name) + sumBy(arriving, memoryDemandBytes);
  return usedBytes / stats.memoryTotalBytes;
}
