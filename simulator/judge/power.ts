import { isHaManaged } from '../ha/service.ts';
import { blockedPools } from '../world/ceph.ts';
import type { Cluster } from '../world/cluster.ts';
import { haveQuorum } from '../world/cluster.ts';
import type { Guest } from '../world/guest.ts';
import type { Node } from '../world/node.ts';

/**
 * Checks whether it is safe to shut down the node, and records an invariant violation for each problem. Does
 * nothing unless the scenario sets the `judge` field.
 */
export function checkNodeShutdown(cluster: Cluster, node: Node): void {
  const { judge } = cluster.scenario;
  if (!judge) return;
  const report = (detail: string) => cluster.recordViolation(`node ${node.name} was shut down ${detail}`);
  if (node.powerCycle) report('while it was shutting down already');
  const others = [...cluster.nodes.values()].filter((each) => each !== node);
  for (const other of others) {
    if (!other.online || other.powerCycle) report(`while ${other.name} was down`);
  }
  const left = others.filter(({ online }) => online).length;
  if (!haveQuorum(left, cluster)) report('and quorum was lost');

  const stopped = [...cluster.guestsOn(node.name)].filter(
    (guest) =>
      guest.status !== 'stopped' && !judge.mayStop.includes(guest.vmid) && !isMigratedByHa(cluster, guest),
  );
  if (stopped.length > 0) report(`with running guests (${stopped.map(({ vmid }) => vmid).join(', ')})`);
  for (const { type, id, node: runsOn, migration } of cluster.tasks.running()) {
    const concerns = runsOn === node.name || migration?.target === node.name;
    if (concerns && (type === 'vzdump' || migration)) report(`during the ${type} of ${id}`);
  }
  checkCeph(cluster, node, report);
}

function checkCeph({ ceph }: Cluster, node: Node, report: (detail: string) => void): void {
  if (!ceph) return;
  if (!ceph.nodes.includes(node)) return;
  if (ceph.isDegraded()) report('while Ceph lacked replicas');
  for (const { name } of blockedPools(ceph, ceph.down().length + 1)) {
    report(`and Ceph's pool ${name} fell below min_size`);
  }
}

/** Whether HA moves the guest away before its node goes down. */
function isMigratedByHa(cluster: Cluster, guest: Guest): boolean {
  return isHaManaged(cluster, guest) && cluster.options.part('ha', 'shutdown_policy') === 'migrate';
}

/** Reports a guest that is shut down although the scenario does not allow it. */
export function checkGuestShutdown(cluster: Cluster, { vmid }: Guest): void {
  const { judge } = cluster.scenario;
  if (judge && !judge.mayStop.includes(vmid)) cluster.recordViolation(`guest ${vmid} was shut down`);
}
