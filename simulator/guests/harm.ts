import { appliesTo, type HarmEffect, type HarmRuleSpecification } from '../scenario/harm-document.ts';
import type { Cluster } from '../world/cluster.ts';
import type { Guest } from '../world/guest.ts';
import { setStatus } from '../world/guest-changes.ts';
import type { HarmRule } from '../world/harm.ts';

type Occasion = HarmRule['when'];

/**
 * Harms a guest now, without a task, and records that. Does nothing to a stopped guest.
 * - `crash` ends the guest's process.
 * - `lock` leaves the lock of a migration on the guest, which keeps running.
 * - `pause` and `io-error` halt a VM in QEMU's state of that name.
 * - `freeze` hangs a VM's kernel, and `hang` its QEMU. Both VMs still read `running`.
 * - `panic` resets the guest's node, with all its guests.
 * - `power-off` and `self-reboot` are the guest's own doing. They look like harm, but are not recorded as harm.
 */
export function harmGuest(cluster: Cluster, guest: Guest, effect: HarmEffect): void {
  if (guest.status === 'stopped') return;
  if (effect !== 'power-off' && effect !== 'self-reboot')
    cluster.harm.done.push({ vmid: guest.vmid, node: guest.node, effect, time: cluster.now() });
  switch (effect) {
    case 'panic':
      cluster.harm.panic?.(cluster.node(guest.node));
      return;
    case 'self-reboot':
      rebootFromInside(cluster, guest);
      return;
    case 'power-off':
    case 'crash':
      setStatus(cluster, guest, 'stopped');
      return;
    case 'lock':
      guest.lock = 'migrate';
      return;
    case 'pause':
      setStatus(cluster, guest, 'paused');
      return;
    case 'io-error':
      setStatus(cluster, guest, 'io-error');
      return;
    case 'freeze':
    case 'hang':
      guest.hanging = effect === 'freeze' ? 'kernel' : 'qemu';
      guest.haltedSince ??= cluster.now();
      return;
    default:
      effect satisfies never;
  }
}

/** How long a container that reboots itself is stopped. */
const CONTAINER_GAP_MS = 3_000;

/** A VM keeps its process. A container stops, and Proxmox starts it again without a task. */
function rebootFromInside(cluster: Cluster, guest: Guest): void {
  if (guest.type === 'qemu') {
    guest.bootTime = cluster.now();
    return;
  }
  const { node } = guest;
  setStatus(cluster, guest, 'stopped');
  cluster.timeline.after(CONTAINER_GAP_MS, () => {
    const isStillDown = guest.status === 'stopped' && guest.node === node && guest.lock === undefined;
    if (isStillDown && cluster.node(node).online) setStatus(cluster, guest, 'running');
  });
}

export function addHarmRule({ harm, nodes }: Cluster, rule: HarmRuleSpecification): void {
  const bootsBefore = new Map([...nodes].map(([name, { boots }]) => [name, boots]));
  harm.rules = [...harm.rules, { ...rule, bootsBefore, timesApplied: 0 }];
}

/** Applies the first matching rule to a guest that has just booted, or has arrived by a live migration. */
export function harmNewProcess(cluster: Cluster, guest: Guest, cause: 'Boot' | 'LiveMigration'): void {
  const occasions: Occasion[] = ['run'];
  if (cause === 'Boot') occasions.push('start');
  if (guest.lastRanOn !== guest.node) occasions.push('arrival');
  guest.lastRanOn = guest.node;
  const rule = takeHarmRule(cluster, guest, occasions);
  if (rule) scheduleHarm(cluster, guest, rule);
}

/** Returns the first rule that matches the guest on its node, and counts that the rule was applied. */
export function takeHarmRule(
  cluster: Cluster,
  guest: Guest,
  occasions: readonly Occasion[],
): HarmRule | undefined {
  const node = cluster.node(guest.node);
  const rule = cluster.harm.rules.find(
    (each) =>
      occasions.includes(each.when) &&
      appliesTo(guest.type, each.effect) &&
      (each.vmid ?? guest.vmid) === guest.vmid &&
      (each.node ?? node.name) === node.name &&
      (each.kernel ?? node.kernel) === node.kernel &&
      (!each.fromNextBoot || node.boots !== each.bootsBefore.get(node.name)) &&
      each.timesApplied !== each.times,
  );
  if (rule) rule.timesApplied += 1;
  return rule;
}

/** Harms the guest after the rule's delay, unless it has been restarted, moved or deleted by then. */
export function scheduleHarm(cluster: Cluster, guest: Guest, { effect, afterMs }: HarmRule): void {
  const { node, startTime } = guest;
  cluster.timeline.after(afterMs, () => {
    const isSameProcess = guest.node === node && guest.startTime === startTime;
    if (isSameProcess && cluster.guests.has(guest.vmid)) harmGuest(cluster, guest, effect);
  });
}
