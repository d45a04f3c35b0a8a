import type { Cluster, Guest, OnlineNode } from '../../../src/balancing/model/cluster.ts';
import type { ExaminedGuest } from '../../../src/balancing/model/guest-examination.ts';
import type { NodeAffinity } from '../../../src/balancing/model/high-availability.ts';
import type { BalanceSettings } from '../../../src/balancing/model/plan.ts';
import { matchesAnyGlob } from '../../../src/lib/text/glob.ts';
import { isOnline } from './additive-cluster.ts';
import { localVolumes } from './may-leave.ts';
import type { OracleRule, Places } from './placement-rules.ts';

/** The state against which one move is evaluated. */
export interface Moment {
  readonly cluster: Cluster;
  readonly settings: BalanceSettings;
  readonly rules: readonly OracleRule[];
  readonly places: Places;
}

const SETTLED_SECONDS = 300;

/**
 * Returns why a guest must not move to a node, or undefined if it may. Capacity and worsened rule violations
 * are checked elsewhere.
 */
export function whyItMustNotEnter(
  guest: Guest,
  source: string,
  target: string,
  moment: Moment,
): string | undefined {
  const { cluster, settings } = moment;
  const node = cluster.nodes.find(({ name }) => name === target);
  if (node === undefined || !isOnline(node)) return 'the target is not online';
  if (source === target) return 'it is there already';
  if (matchesAnyGlob(settings.exclusions.nodes, target)) return 'the target is excluded';
  if (matchesAnyGlob(settings.placement.drainNodes, target)) return 'the target is being drained';
  if (node.uptimeSeconds < SETTLED_SECONDS) return 'the target has just been started';
  return (
    whyRulesForbid(guest, target, moment) ??
    whyHaForbids(guest, target, cluster) ??
    whyTheGuestForbids(guest, source, node, cluster)
  );
}

function whyRulesForbid({ vmid }: Guest, target: string, { rules, places }: Moment): string | undefined {
  for (const { name, type, vmids, nodes, domainOf } of rules) {
    if (!vmids.includes(vmid)) continue;
    if (type === 'Pin' && !nodes.includes(target)) return `rule ${name} wants it on other nodes`;
    if (type !== 'AntiAffinity' && type !== 'Spread') continue;
    const domain = domainOf(target);
    if (domain === undefined) return `rule ${name} is across domains, and the target is in none`;
    const isThere = (other: number) => places(other).some((node) => domainOf(node) === domain);
    if (type === 'AntiAffinity' && !isThere(vmid) && vmids.some(isThere)) {
      return `rule ${name} keeps it apart from a guest there`;
    }
  }
  return undefined;
}

/** HA moves a guest with failback to the online nodes of the highest priority. */
function whyHaForbids({ vmid, ha }: Guest, target: string, cluster: Cluster): string | undefined {
  if (!ha?.failback) return undefined;
  const preferences = cluster.ha.rules.filter(
    (rule): rule is NodeAffinity => rule.kind === 'NodeAffinity' && rule.vmids.includes(vmid),
  );
  const online = new Set(
    cluster.nodes
      .filter(({ availability }) => availability === 'Online' || availability === 'Unknown')
      .map(({ name }) => name),
  );
  for (const { name, affinity, nodes } of preferences) {
    const listed = nodes.find((node) => node.name === target);
    const best = Math.max(...nodes.filter((node) => online.has(node.name)).map(({ priority }) => priority));
    const welcome =
      affinity === 'Negative' ? listed === undefined : (listed?.priority ?? Number.NEGATIVE_INFINITY) >= best;
    if (!welcome) return `HA rule ${name} would move it back`;
  }
  return undefined;
}

function whyTheGuestForbids(
  { replicationTargets, examination, type, cpuCount, memoryMaxBytes }: Guest,
  source: string,
  target: OnlineNode,
  cluster: Cluster,
): string | undefined {
  if (replicationTargets !== undefined && !replicationTargets.includes(target.name)) {
    return 'it is not replicated there';
  }
  if (type === 'qemu' && cpuCount > target.stats.cpuThreads) return 'the target has too few CPUs';
  if (memoryMaxBytes > target.stats.memoryTotalBytes) return 'the target has too little memory';
  const examined = examination?.kind === 'Examined' ? examination : undefined;
  if (examined?.lacks.some(({ node }) => node === target.name)) return 'the target lacks something';
  const from = cluster.nodes.find(({ name }) => name === source);
  if (from === undefined || !isOnline(from)) return 'its node is not online';
  return (
    (examined ? whyVolumesForbid(examined, type, replicationTargets, target.name, cluster) : undefined) ??
    whyMachinesDiffer(examined, from, target)
  );
}

function whyVolumesForbid(
  examined: ExaminedGuest,
  type: Guest['type'],
  replicationTargets: Guest['replicationTargets'],
  target: string,
  { storages }: Cluster,
): string | undefined {
  const { allowedNodes, refusals, volumes } = examined;
  for (const { storage: name } of volumes) {
    if (name === undefined) continue;
    const storage = storages.find((each) => each.name === name);
    const checkedByProxmox = storage === undefined && type === 'qemu' && allowedNodes !== undefined;
    if (!checkedByProxmox && !storage?.nodes.includes(target)) return `storage ${name} is not there`;
  }
  if (refusals.some(({ node, reasons }) => node === target && reasons.length > 0)) return 'Proxmox refuses';
  if (allowedNodes !== undefined && !allowedNodes.includes(target)) return 'Proxmox does not allow the node';
  const snapshot = localVolumes(examined, storages).some(
    ({ kind, inSnapshot, replicated }) =>
      kind === 'Disk' && inSnapshot && !(replicated && replicationTargets?.includes(target)),
  );
  return snapshot ? 'a local disk has snapshots' : undefined;
}

function whyMachinesDiffer(
  examined: ExaminedGuest | undefined,
  { stats: from }: OnlineNode,
  { stats: to }: OnlineNode,
): string | undefined {
  if (from.architecture !== '' && to.architecture !== '' && from.architecture !== to.architecture)
    return 'the target has another architecture';
  if (examined?.cpu === undefined || examined.cpu.kind === 'Named') return undefined;
  const known = from.cpuModel !== '' && from.cpuFlags.length > 0;
  const alike = from.cpuModel === to.cpuModel && from.cpuFlags.every((flag) => to.cpuFlags.includes(flag));
  return known && alike ? undefined : 'the CPU of the target differs';
}
