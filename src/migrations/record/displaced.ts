import type { ConditionUpdate } from '../../api/condition-updates.ts';
import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { isPlatformTie, platformTies } from '../../balancing/constraints/platform-ties.ts';
import { type Cluster, isListed, onlineNodes } from '../../balancing/model/cluster.ts';
import type { NodeTie } from '../../balancing/model/guest-examination.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { ignoreTiesTerm, type TieTerms } from '../../balancing/model/setting-terms.ts';
import { unique } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { Displacement } from './migration-record.ts';

/**
 * Reads `status.displaced`: the guests that a maintenance has moved despite a tie. Their new node shows no
 * trace of that, or even ties them to itself, so only this record knows where they belong.
 */

/** Returns one entry for each guest that is still away from home, and has a broken tie that is not ignored. */
export function stillDisplaced<D extends Displacement>(
  entries: readonly D[],
  cluster: Cluster,
  ignoredTies: BalanceSettings['ignoredTies'] = [],
): readonly D[] {
  if (entries.length === 0) return entries;
  const { guests, unreadable } = cluster;
  const nodeOf = new Map([...guests, ...unreadable].map(({ vmid, node }) => [vmid, node]));
  return entries.filter(
    ({ vmid, home, ties }, position) =>
      (nodeOf.get(vmid) ?? home) !== home &&
      ties.some((kind) => !ignoredTies.includes(kind) && !hasLapsed(kind, { vmid, home }, cluster)) &&
      entries.findIndex((each) => each.vmid === vmid) === position,
  );
}

/** Returns the entries whose guests the inventory omits. They stay until their guests are known to be deleted. */
export function unlistedEntries<D extends Displacement>(
  entries: readonly D[],
  cluster: Cluster,
): readonly D[] {
  return entries.filter(({ vmid }) => !isListed(cluster, vmid));
}

/**
 * Whether a platform tie is no longer broken, for example because the guest's node has been upgraded, or the VM has
 * been stopped. Other ties leave no trace on the guest's new node, so they never lapse.
 */
function hasLapsed(
  kind: NodeTie['kind'],
  { vmid, home }: Pick<Displacement, 'vmid' | 'home'>,
  cluster: Cluster,
) {
  const guest = isPlatformTie(kind) ? cluster.guests.find((each) => each.vmid === vmid) : undefined;
  if (guest === undefined) return false;
  const isOnline = (node: string) => onlineNodes(cluster).some(({ name }) => name === node);
  const isBroken = platformTies(guest, home, guest.node, cluster).some((tie) => tie.kind === kind);
  return isOnline(home) && isOnline(guest.node) && !isBroken;
}

/** Returns a policy's entries whose maintenance is deleted. While a maintenance exists, its own list counts. */
export function outlivingEntries(
  { displaced = [] }: BalancePolicyStatus,
  maintenanceUids: readonly string[],
) {
  return displaced.filter(({ maintenanceUid }) => !maintenanceUids.includes(maintenanceUid));
}

/** Sets `homeNode` on each displaced guest whose home is still in the cluster. */
export function markDisplaced(
  cluster: Cluster,
  entries: readonly Displacement[],
  ignoredTies: BalanceSettings['ignoredTies'],
): Cluster {
  const homes = new Map(
    stillDisplaced(entries, cluster, ignoredTies)
      .filter(({ home }) => cluster.nodes.some(({ name }) => name === home))
      .map(({ vmid, home, ties }) => [vmid, { homeNode: home, homeTies: ties }]),
  );
  if (homes.size === 0) return cluster;
  const guests = cluster.guests.map((guest) => {
    const home = homes.get(guest.vmid);
    return home ? { ...guest, ...home } : guest;
  });
  return { ...cluster, guests };
}

const HARMS: Readonly<Record<NodeTie['kind'], string>> = {
  BackupJob: 'may get no backups',
  Snippet: 'may not start for lack of a snippet',
  LocalNetwork: 'may be cut off from a network',
  HostResource: 'may lack a host resource, or share its pinned CPUs',
  OlderRelease: 'may fail on an older release',
  CpuVendor: 'may crash on another CPU vendor',
  OtherTool: 'may be destroyed by the tool that manages it',
  NodeBoundTool: 'may be lost or created again by a tool that looks only on its node',
};

/** Returns what a guest risks if ties of these kinds break, as a phrase that follows its name. */
export function describeTieRisks(kinds: readonly NodeTie['kind'][]): string {
  return kinds.map((kind) => HARMS[kind]).join(' and ');
}

/** @param isFull Whether the record has reached its limit, and so may have left guests out. */
export function displacedCondition(
  allEntries: readonly Displacement[],
  cluster: Cluster,
  isFull: boolean,
  settings: TieTerms = {},
): ConditionUpdate {
  const entries = allEntries.filter(({ vmid }) => isListed(cluster, vmid));
  if (entries.length === 0) return { type: 'GuestsDisplaced', status: 'Absent' };
  const overflow = isFull
    ? 'status.displaced is full, so check the other guests that were drained, too. '
    : '';
  return {
    type: 'GuestsDisplaced',
    status: 'True',
    reason: 'TieBroken',
    message: overflow + homeAdvice(entries, cluster, settings),
  };
}

/** Returns what a displaced guest risks, as a phrase that follows its name. */
export function describeBrokenTies({ home, ties }: Displacement): string {
  return `${describeTieRisks(ties)} while away from ${home}`;
}

/** Names displaced guests with their risks, as a phrase. */
export function describeDisplaced(
  displacements: readonly Displacement[],
  guests: readonly { readonly vmid: number; readonly name: string }[],
): string {
  const harms = [...Map.groupBy(displacements, describeBrokenTies)].map(([harm, entries]) => {
    const names = entries.map(
      ({ vmid }) => `${guests.find((each) => each.vmid === vmid)?.name ?? 'guest'} (${vmid})`,
    );
    return `${abbreviateList(names, 10)} ${harm}`;
  });
  return harms.join('; ');
}

/** The advice comes first, because a long message loses its end. */
function homeAdvice(entries: readonly Displacement[], { guests }: Cluster, settings: TieTerms): string {
  const kinds = unique(entries.flatMap(({ ties }) => ties));
  return `Migrate these guests home, or accept the harm with \`${ignoreTiesTerm(settings, ...kinds)}\`: ${describeDisplaced(entries, guests)}.`;
}
