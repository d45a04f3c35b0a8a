import type { GuestBlock, TargetBlock } from '../model/block.ts';
import type { Guest } from '../model/cluster.ts';
import { isResourceAffinity, type NodeAffinity } from '../model/high-availability.ts';
import type { ClusterIndex } from './cluster-index.ts';

/**
 * Returns a block if an HA rule forbids the target, or would make HA move the guest away again
 * (docs/development/proxmox-api.md §10.2, §10.3). HA rules apply only to guests that HA manages.
 */
export function haTargetBlock(guest: Guest, target: string, index: ClusterIndex): TargetBlock | undefined {
  if (!guest.ha) return undefined;
  const apart = haGroupBlock(guest, target, index);
  if (apart) return apart;
  for (const rule of index.rulesOf(guest.vmid)) {
    if (rule.kind === 'NodeAffinity') {
      if (!wouldStayOn(rule, guest, target, index))
        return {
          kind: 'HaNodeAffinity',
          rule: rule.name,
          ...(isAllowedOn(rule, target) && { movesBack: true }),
        };
    } else if (rule.affinity === 'Negative') {
      const there = rule.vmids.filter((vmid) => vmid !== guest.vmid && index.isOnOrMigratingTo(vmid, target));
      if (there.length > 0) {
        return { kind: 'HaResourceAffinity', rule: rule.name, partner: Math.min(...there) };
      }
    }
  }
  return undefined;
}

/**
 * Blocks the move if HA would also pull guests from other nodes to the target, because they have a positive
 * affinity with this guest.
 */
export function haGroupBlock(guest: Guest, target: string, index: ClusterIndex): TargetBlock | undefined {
  if (!guest.ha) return undefined;
  const beside = index.movesWith(guest.vmid);
  const others = index
    .partnersOf(guest.vmid)
    .filter((vmid) => !beside.includes(vmid) && !index.isOnOrMigratingTo(vmid, target));
  return others.length === 0 ? undefined : { kind: 'MovesWithOthers', others };
}

/** Returns the node affinity that forbids the target, or that would make HA move the guest away again. */
export function haNodeBlock(guest: Guest, target: string, index: ClusterIndex): NodeAffinity | undefined {
  return (
    guest.ha &&
    index
      .rulesOf(guest.vmid)
      .find(
        (rule): rule is NodeAffinity =>
          rule.kind === 'NodeAffinity' && !wouldStayOn(rule, guest, target, index),
      )
  );
}

/**
 * Blocks a migration after which HA would move other guests onto the source node. For example, guest B
 * prefers node 1, but a negative affinity with guest A keeps B away. Once A leaves node 1, HA moves B there.
 *
 * @param moved All guests of one migration.
 */
export function followerBlock(moved: readonly Guest[], index: ClusterIndex): GuestBlock | undefined {
  const leaving = new Set(moved.map(({ vmid }) => vmid));
  const keptOff = new Set(moved.flatMap(({ vmid }) => index.apartFrom(vmid)));
  const followers = [...keptOff].filter((vmid) => {
    const guest = leaving.has(vmid) ? undefined : index.guest(vmid);
    if (guest?.ha?.state !== 'started') return false;
    if (joinsPartners(guest, moved[0]?.node, leaving, index)) return true;
    const rule = index.rulesOf(vmid).find((each) => each.kind === 'NodeAffinity') ?? anyNode(index);
    return (
      wouldStayOn(rule, guest, guest.node, index) && !wouldStayOn(rule, guest, guest.node, index, leaving)
    );
  });
  followers.sort((left, right) => left - right);
  return followers.length === 0 ? undefined : { kind: 'OthersFollow', others: followers };
}

/**
 * Whether HA would move the guest to `node` once the `leaving` guests are gone, in order to satisfy a
 * positive affinity with guests on that node.
 */
function joinsPartners(
  { vmid, node: current }: Guest,
  node: string | undefined,
  leaving: ReadonlySet<number>,
  index: ClusterIndex,
): boolean {
  if (node === undefined || node === current) return false;
  const isThere = (partner: number) => !leaving.has(partner) && index.isOnOrMigratingTo(partner, node);
  return (
    index.partnersOf(vmid).some(isThere) &&
    isKeptOff(vmid, node, index) &&
    !isKeptOff(vmid, node, index, leaving)
  );
}

/** Returns the implicit rule of a guest without node affinity: all nodes, with equal priority. */
function anyNode(index: ClusterIndex): NodeAffinity {
  const nodes = index.nodes.map(({ name }) => ({ name, priority: 0 }));
  return { kind: 'NodeAffinity', name: '', vmids: [], nodes, strict: false, affinity: 'Positive' };
}

/** Whether the rule lets its guests run on the node, even if it prefers other nodes. */
export function isAllowedOn(rule: NodeAffinity, node: string): boolean {
  return !rule.strict || isListed(rule, node) === (rule.affinity === 'Positive');
}

function isListed({ nodes }: NodeAffinity, node: string): boolean {
  return nodes.some(({ name }) => name === node);
}

const NO_GUESTS: ReadonlySet<number> = new Set();

/** Whether HA would let the guest stay on the node, ignoring the `leaving` guests. */
function wouldStayOn(
  rule: NodeAffinity,
  { vmid, ha, node: current }: Guest,
  node: string,
  index: ClusterIndex,
  leaving = NO_GUESTS,
): boolean {
  if (!ha?.failback && isAllowedOn(rule, node) && !isKeptOff(vmid, node, index, leaving)) return true;
  if (rule.affinity === 'Negative') return !isListed(rule, node);
  // HA picks a node only when it starts the guest, so a stopped guest may leave its preferred node.
  const choice =
    ha?.state === 'stopped' ? { ...rule, nodes: rule.nodes.filter(({ name }) => name !== current) } : rule;
  // HA wants the guest on an online node of the highest priority. If negative affinities rule out all such
  // nodes, HA accepts any node.
  const preferred = index.preferredNodesOf(choice);
  const isFree = (name: string) => !isKeptOff(vmid, name, index, leaving);
  return (preferred.includes(node) && isFree(node)) || !preferred.some(isFree);
}

/** Whether the node has a guest that HA keeps apart from this guest. Stopped guests do not count. */
function isKeptOff(vmid: number, node: string, index: ClusterIndex, leaving = NO_GUESTS): boolean {
  const isInTheWay = (other: number) => {
    if (other === vmid || leaving.has(other)) return false;
    const guest = index.guest(other);
    return guest === undefined || (guest.ha !== undefined && guest.ha.state !== 'stopped');
  };
  return index
    .rulesOf(vmid)
    .some((rule) => isResourceAffinity(rule, 'Negative') && index.membersOn(rule, node).some(isInTheWay));
}
