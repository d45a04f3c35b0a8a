import type { Cluster } from '../../../simulator/world/cluster.ts';
import { demandedCores } from '../../../simulator/world/guest.ts';
import { updateLoadAverage } from '../../../simulator/world/load.ts';
import { sumBy } from '../../../src/lib/collections.ts';
import { type SocketlessCluster, startSocketlessCluster } from '../soak/sites/socketless-cluster.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import { type BalancedCluster, HISTORY_MS, MINUTE_MS } from './balanced-cluster.ts';
import { DAY_MINUTES, type DayEvent, type DrawnDay } from './drawn-day.ts';
import { trueNodes } from './true-loads.ts';

/** Plays a drawn day, and judges it by the simulator's true state. */

/** Proxmox's statistics do not show a job that is younger than this. */
const STATISTICS_LAG_MS = 20_000;
const FULL_MEMORY = 0.92;
const OUT_OF_CPU = 0.9;

/** Returns the nodes that run out of memory if nothing balances the cluster. */
export async function playWithoutPolicy(day: DrawnDay): Promise<readonly string[]> {
  const clock = createVirtualClock(Date.UTC(2026, 0, 5));
  const proxmox = await startSocketlessCluster(day.scenario, clock);
  await clock.advance(HISTORY_MS);
  return await play(day, proxmox, () => clock.advance(MINUTE_MS));
}

/**
 * Lets the operator balance the day, and approves each plan after the user's delay. `excused` has the nodes whose room
 * a relief was allowed to use.
 */
export async function playWithPolicy(day: DrawnDay, world: BalancedCluster) {
  const { cluster } = world.proxmox;
  const excused = new Set<string>();
  const ontoSaturated: string[] = [];
  let waiting = { id: '', since: 0, needs: needsOf(cluster) };
  cluster.tasks.onStart(({ migration }) => {
    if (migration === undefined) return;
    const { vmid, source, target } = migration;
    const needs = [needsOf(cluster), ...(waiting.id === world.status().plan?.id ? [waiting.needs] : [])];
    const relievesMemory = needs.some(({ memory }) => memory.includes(source));
    const relievesCpu = needs.some(({ cpu }) => cpu.includes(source) || cpu.includes(target));
    if (relievesMemory || (relievesCpu && sparesStoppedGuests(cluster, vmid, target))) excused.add(target);
    const isExchanged = world
      .status()
      .plan?.migrations.some((step) => leavesBusyHost(cluster, step.vmid, target));
    if (isSaturated(cluster, target) && !relievesMemory && !isExchanged)
      ontoSaturated.push(`${vmid} to ${target}`);
  });
  const outOfMemory = await play(day, world.proxmox, async (minute) => {
    await world.pass(MINUTE_MS);
    const { plan, activity } = world.status();
    if (plan === undefined) return;
    if (plan.id !== waiting.id) waiting = { id: plan.id, since: minute, needs: needsOf(cluster) };
    if (activity === 'AwaitingApproval' && minute - waiting.since >= day.approvalMinutes)
      world.edit({ annotations: { 'pve-cslb.io/approve': plan.id } });
  });
  return { outOfMemory, excused: [...excused], ontoSaturated };
}

/** Returns the nodes that need relief. Moving idle guests does not relieve a node that one guest or the host saturates. */
function needsOf(cluster: Cluster) {
  const nodes = trueNodes(cluster);
  const lacksCpu = nodes.filter(
    ({ name, cpu, cpus }) =>
      cpu > OUT_OF_CPU && cluster.node(name).base.cpu <= OUT_OF_CPU * cpus && !isSaturated(cluster, name),
  );
  return {
    memory: nodes.filter(({ memory }) => memory > FULL_MEMORY).map(({ name }) => name),
    cpu: lacksCpu.map(({ name }) => name),
  };
}

function sparesStoppedGuests(cluster: Cluster, vmid: number, target: string): boolean {
  const guests = [...cluster.guests.values()].filter((guest) => guest.node === target || guest.vmid === vmid);
  return (
    guests.every(({ status }) => status !== 'stopped') ||
    sumBy(guests, ({ memoryBytes }) => memoryBytes) <= cluster.node(target).memoryBytes
  );
}

/** Whether one guest wants all CPUs of the node. Beside a second job, it is one of several busy guests instead. */
function isSaturated(cluster: Cluster, node: string): boolean {
  const { cpus } = cluster.node(node);
  return [cluster.elapsedMs(), cluster.elapsedMs() - STATISTICS_LAG_MS].every((time) => {
    const jobs = [...cluster.guestsOn(node)]
      .map((guest) => demandedCores(guest, time))
      .filter((cores) => cores >= cpus / 2);
    return jobs.length === 1 && jobs[0] === cpus;
  });
}

/** Whether a guest that is about to move wants all CPUs of this node, and gets at most half because the host has a job too. */
function leavesBusyHost(cluster: Cluster, vmid: number, node: string): boolean {
  const { cpus, base } = cluster.node(node);
  const guest = cluster.guests.get(vmid);
  return guest?.node === node && demandedCores(guest, cluster.elapsedMs()) === cpus && base.cpu >= cpus / 2;
}

/** Returns the nodes that have run out of memory. Users wait for the end of a migration or a reboot before they act. */
async function play(
  { events }: DrawnDay,
  proxmox: SocketlessCluster,
  passMinute: (minute: number) => Promise<unknown>,
): Promise<readonly string[]> {
  const { cluster } = proxmox;
  const pending = events.toSorted((left, right) => left.minute - right.minute);
  const outOfMemory = new Set<string>();
  for (let minute = 0; minute < DAY_MINUTES; minute += 1) {
    proxmox.settle();
    const isCalm =
      [...cluster.tasks.running()].length === 0 &&
      [...cluster.nodes.values()].every(({ online, powerCycle }) => online && !powerCycle);
    if (isCalm && pending[0] && pending[0].minute <= minute) apply(pending.shift() as DayEvent, proxmox);
    for (const { name, memory } of trueNodes(cluster)) if (memory > 1) outOfMemory.add(name);
    await passMinute(minute);
  }
  return [...outOfMemory];
}

function apply(event: DayEvent, { cluster, control }: SocketlessCluster): void {
  switch (event.kind) {
    case 'Stop':
    case 'Start':
      control.setGuestStatus(event.vmid, event.kind === 'Stop' ? 'stopped' : 'running');
      return;
    case 'Reboot':
      control.reboot(event.node);
      return;
    case 'HostLoad': {
      const node = cluster.node(event.node);
      updateLoadAverage(cluster, node);
      Object.assign(node, { base: { ...node.base, cpu: event.cpus } });
    }
  }
}
