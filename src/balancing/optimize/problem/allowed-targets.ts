import { getOrCreate } from '../../../lib/collections.ts';
import { controlPlaneBlock, controlPlaneOf } from '../../constraints/control-planes.ts';
import { hasUnsizedCopy } from '../../constraints/copy-time.ts';
import { possibleMemberBlock } from '../../constraints/placement-block.ts';
import { ownTargetBlock } from '../../constraints/target-block.ts';
import { targetProfile } from '../../constraints/target-profile.ts';
import { hasAvoidableCopy } from '../../constraints/unknown-copies.ts';
import type { Guest, OnlineNode } from '../../model/cluster.ts';
import { isWaived } from '../../model/impasse.ts';
import type { BoundRule } from '../../model/placement.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import { haGroupBlock, haNodeBlock } from '../../rules/ha-placement.ts';
import { dependsOnOtherGuests, forbidsNode } from '../../rules/rule-types.ts';
import { type Unit, unitGuests } from './unit.ts';

/**
 * The nodes to which each unit may move. The allowed nodes depend on HA
 * node affinities, required Pin rules, storages and hardware. A large cluster has a million unit-node pairs,
 * so results are computed lazily and cached.
 */
export interface AllowedTargets {
  /** Whether the unit may move from its current node to `node`. */
  allows(unit: number, node: number): boolean;
  /**
   * Whether the unit may move to `node` after first migrating to `source`. The result can differ from
   * `allows`, because CPU compatibility depends on the source node.
   */
  allowsFrom(unit: number, source: number, node: number): boolean;
  /** Whether `controlPlaneBlock` refuses the move from `source` to `node`, if the other units are where `place` has them. */
  joinsControlPlane(unit: number, source: number, node: number, place: Int16Array): boolean;
}

const ALLOWED = 1;
const FORBIDDEN = 2;

/** Creates the lookup. `mayReceive` specifies for each node whether it accepts guests. */
export function findAllowedTargets(
  units: readonly Unit[],
  nodes: readonly OnlineNode[],
  mayReceive: readonly boolean[],
  index: ClusterIndex,
): AllowedTargets {
  const createRow = rowFinder(nodes, index);
  const rows = new Array<Uint8Array | undefined>(units.length);

  function allows(unit: number, node: number): boolean {
    const moved = units[unit];
    if (moved === undefined) return false;
    rows[unit] ??= createRow(moved);
    const row = rows[unit];
    if (row[node] === 0) row[node] = isAllowedOn(moved, node) ? ALLOWED : FORBIDDEN;
    return row[node] === ALLOWED;
  }

  function isAllowedOn(moved: Unit, node: number): boolean {
    const target = nodes[node];
    if (target === undefined || mayReceive[node] !== true) return false;
    return unitGuests(moved).every((guest) => isAllowed(guest, target, index));
  }

  function allowsFrom(unit: number, from: number, node: number): boolean {
    if (!allows(unit, node)) return false;
    const [moved, source, target] = [units[unit], nodes[from], nodes[node]];
    if (moved === undefined || source === undefined || target === undefined) return false;
    if (moved.guest.node === source.name) return true;
    return placedOn(source.name, unitGuests(moved)).every(
      (guest) => ownTargetBlock(guest, target, index) === undefined,
    );
  }

  const controlPlanes = new Map(
    [...units.map(unitGuests).entries()].filter(([, guests]) =>
      guests.some((guest) => controlPlaneOf(guest) !== undefined),
    ),
  );

  const nameOf = (node = -1) => nodes[node]?.name ?? '';

  function joinsControlPlane(unit: number, source: number, node: number, place: Int16Array): boolean {
    const moved = controlPlanes.get(unit);
    if (moved === undefined) return false;
    const planned = new Map<number, string>();
    for (const [other, guests] of controlPlanes) {
      for (const { vmid } of guests) planned.set(vmid, nameOf(place[other]));
    }
    return controlPlaneBlock(placedOn(nameOf(source), moved), nameOf(node), index, planned) !== undefined;
  }

  return { allows, allowsFrom, joinsControlPlane };
}

function placedOn(node: string, guests: readonly Guest[]): readonly Guest[] {
  return guests.map((guest) => ({ ...guest, node }));
}

/**
 * Returns a function that gives a unit its cache row, with one entry for each node. Units that pass `isOrdinary` share a row
 * if they are on the same node and have the same `targetProfile`.
 */
function rowFinder(nodes: readonly OnlineNode[], index: ClusterIndex): (unit: Unit) => Uint8Array {
  const shared = new Map<string, Uint8Array>();
  const cpus = Math.min(...nodes.map(({ stats }) => stats.cpuThreads));
  const memoryBytes = Math.min(...nodes.map(({ stats }) => stats.memoryTotalBytes));
  return (unit) => {
    const { cpuCount, memoryMaxBytes } = unit.guest;
    const fitsEverywhere = cpuCount <= cpus && memoryMaxBytes <= memoryBytes;
    if (!fitsEverywhere || !isOrdinary(unit, index)) return new Uint8Array(nodes.length);
    const key = `${unit.guest.node} ${isWaived(unit.guest, index.settings) ? '' : targetProfile(unit.guest)}`;
    return getOrCreate(shared, key, () => new Uint8Array(nodes.length));
  };
}

/** Whether the unit's allowed targets depend only on its current node and its `targetProfile`. */
function isOrdinary({ guest, companions }: Unit, index: ClusterIndex): boolean {
  return (
    companions.length === 0 &&
    (guest.ha === undefined || index.rulesOf(guest.vmid).length === 0) &&
    guest.replicationTargets === undefined &&
    guest.unavailableTargets === undefined &&
    !(index.settings.unknownCopies === 'Avoid' && hasUnsizedCopy(guest, index)) &&
    !index.requiredRulesOf(guest.vmid).some(confines)
  );
}

/** Whether the rule restricts its guests to a subset of the nodes. */
function confines(rule: BoundRule): boolean {
  return !dependsOnOtherGuests(rule) || rule.acrossDomains || rule.possibleMembers.length > 0;
}

function isAllowed(guest: Guest, target: OnlineNode, index: ClusterIndex): boolean {
  if (index.settings.unknownCopies === 'Avoid' && hasAvoidableCopy(guest, target.name, index)) return false;
  return (
    index
      .requiredRulesOf(guest.vmid)
      .filter(confines)
      .every((rule) =>
        dependsOnOtherGuests(rule)
          ? rule.domainOf.has(target.name) && !possibleMemberBlock(rule, guest.node, target.name)
          : !forbidsNode(rule, target.name),
      ) &&
    haNodeBlock(guest, target.name, index) === undefined &&
    haGroupBlock(guest, target.name, index) === undefined &&
    ownTargetBlock(guest, target, index) === undefined
  );
}
