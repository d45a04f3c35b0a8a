import type { Judgement } from '../scenario/document.ts';
import type { Cluster } from '../world/cluster.ts';
import { type Guest, hostMemoryBytes } from '../world/guest.ts';
import type { Node } from '../world/node.ts';
import type { GuestMove } from '../world/task.ts';
import { breaches } from './breaches.ts';

/**
 * Starts the test oracle that a scenario's `judge` field configures. It checks the cluster after every change
 * and records violations. It shares no code with the planner, so it cannot share the planner's bugs.
 */
export function startJudge(cluster: Cluster, { rules, drained, memoryReserve }: Judgement): void {
  // A rule may be broken at the start. After that it must not get worse.
  const least = new Map(rules.map((rule) => [rule.name, Number.POSITIVE_INFINITY]));
  const look = () => {
    const underWay = runningMoves(cluster);
    const nodeOf = (vmid: number) => cluster.guests.get(vmid)?.node;
    for (const rule of rules) {
      const before = least.get(rule.name) ?? 0;
      const now = breaches(rule, nodeOf, underWay);
      if (now > before) cluster.violate(`rule '${rule.name}' was broken, or got worse`);
      least.set(rule.name, Math.min(before, now));
    }
    for (const { vmid, target } of underWay) {
      if (drained.includes(target)) cluster.violate(`guest ${vmid} was sent to ${target}, which is drained`);
    }
    for (const target of new Set(underWay.map((move) => move.target))) {
      judgeMemory(cluster, cluster.node(target), underWay, memoryReserve);
    }
  };
  look();
  cluster.timeline.observe(look);
}

/** The running migrations. Leaves out requests to HA (`hamigrate`), because their migration has not started yet. */
function runningMoves(cluster: Cluster): readonly GuestMove[] {
  return cluster.tasks
    .running()
    .flatMap(({ type, migration }) => (migration && type !== 'hamigrate' ? [migration] : []));
}

/**
 * Checks the memory of a node that receives guests. Other nodes are skipped, because migrations do not cause
 * their growth.
 */
function judgeMemory(cluster: Cluster, node: Node, underWay: readonly GuestMove[], reserve: number): void {
  const arriving = underWay
    .filter(({ target }) => target === node.name)
    .flatMap(({ vmid }) => cluster.guests.get(vmid) ?? [])
    .filter((guest) => guest.node !== node.name);
  const bytes = (guests: readonly Guest[]) =>
    guests.reduce((sum, guest) => sum + hostMemoryBytes(guest, cluster.elapsedMs()), 0);
  // Stopped guests need no memory, so they may go to a node that is already too full.
  if (bytes(arriving) === 0) return;
  const need = node.base.memoryBytes + bytes([...cluster.guestsOn(node.name)]) + bytes(arriving);
  const room = node.memoryBytes * (1 - reserve);
  if (need > room) {
    const vmids = arriving.map(({ vmid }) => vmid).join(', ');
    cluster.violate(`node ${node.name} has no room for what is on its way to it (${vmids})`);
  }
}
