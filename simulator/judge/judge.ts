import type { JudgeSpecification } from '../scenario/document.ts';
import type { Cluster } from '../world/cluster.ts';
import { type Guest, hostMemoryBytes } from '../world/guest.ts';
import { nodeLoad } from '../world/load.ts';
import type { Node } from '../world/node.ts';
import type { GuestMove } from '../world/tasks/task.ts';
import { countViolations } from './rule-violations.ts';

/**
 * Starts the test oracle, which is configured by the scenario's `judge` field. The oracle checks invariants
 * after every change to the cluster and records violations. It shares no code with the operator's migration
 * planner, so it cannot share the planner's bugs.
 */
export function startJudge(cluster: Cluster, { rules, drained, memoryReserve }: JudgeSpecification): void {
  // Track each rule's lowest violation count. A rule may start out violated, but the count must never rise.
  const minViolations = new Map(rules.map((rule) => [rule.name, Number.POSITIVE_INFINITY]));
  const check = () => {
    const inFlight = runningMoves(cluster);
    const nodeOf = (vmid: number) => cluster.guests.get(vmid)?.node;
    for (const rule of rules) {
      const before = minViolations.get(rule.name) ?? 0;
      const now = countViolations(rule, nodeOf, inFlight);
      if (now > before) cluster.recordViolation(`rule '${rule.name}' was broken, or got worse`);
      minViolations.set(rule.name, Math.min(before, now));
    }
    for (const { vmid, target } of inFlight) {
      if (drained.includes(target))
        cluster.recordViolation(`guest ${vmid} was sent to ${target}, which is drained`);
    }
    for (const target of new Set(inFlight.map((move) => move.target))) {
      checkMemory(cluster, cluster.node(target), inFlight, memoryReserve);
    }
  };
  check();
  cluster.timeline.observe(check);
}

/**
 * Returns the running migrations. Excludes `hamigrate` tasks, which only ask HA to start a migration later.
 */
function runningMoves(cluster: Cluster): readonly GuestMove[] {
  return cluster.tasks
    .running()
    .flatMap(({ type, migration }) => (migration && type !== 'hamigrate' ? [migration] : []));
}

/**
 * Checks that a migration target has enough memory. Only targets are checked, because a shortage on any other
 * node is not caused by a migration.
 */
function checkMemory(cluster: Cluster, node: Node, inFlight: readonly GuestMove[], reserve: number): void {
  const arriving = inFlight
    .filter(({ target }) => target === node.name)
    .flatMap(({ vmid }) => cluster.guests.get(vmid) ?? [])
    .filter((guest) => guest.node !== node.name);
  const bytes = (guests: readonly Guest[]) =>
    guests.reduce((sum, guest) => sum + hostMemoryBytes(guest, cluster.elapsedMs()), 0);
  // Stopped guests need no memory, so they may go to a node that is already too full.
  if (bytes(arriving) === 0) return;
  // KSM saves memory among the guests that are there. An arriving VM brings separate pages.
  const present = bytes([...cluster.guestsOn(node.name)]) - nodeLoad(cluster, node).ksmSharedBytes;
  const need = node.base.memoryBytes + present + bytes(arriving);
  const capacityBytes = node.memoryBytes * (1 - reserve);
  if (need > capacityBytes) {
    const vmids = arriving.map(({ vmid }) => vmid).join(', ');
    cluster.recordViolation(`node ${node.name} has no room for what is on its way to it (${vmids})`);
  }
}
