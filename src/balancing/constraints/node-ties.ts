import { unique } from '../../lib/collections.ts';
import type { GuestBlock } from '../model/block.ts';
import { type Cluster, examined, type Guest, onlineNodes } from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import type { NodeTie } from '../model/guest-examination.ts';
import type { BalanceSettings, Plan, PlannedMigration } from '../model/plan.ts';
import { ignoreTiesTerm } from '../model/setting-terms.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { forbidsNode, vouchesForNode } from '../rules/rule-types.ts';

type TieBlock = Extract<GuestBlock, { kind: 'TiedToNode' }>;

/**
 * Returns why a node tie forbids the guest's migration to the target, if one does. A node tie is a dependency
 * of a guest on its node, such as a local network or a backup job.
 *
 * Load balancing respects all ties except those in `migration.ignoreTies`. A drain or a Pin rule may break a
 * tie, unless that would cause an outage (docs/development/decisions/node-ties.md).
 */
export function tieBlock(guest: Guest, target: string, index: ClusterIndex): TieBlock | undefined {
  const { settings } = index;
  const ties = tiesAgainst(guest, target, settings.ignoredTies);
  const isLimited = guest.onlyTargets?.includes(target) === false;
  const isAstray = guest.homeNode !== undefined && guest.homeNode !== target;
  if (ties.length === 0 && !isLimited && !isAstray) return undefined;
  const mayBreak = !isLimited && isMandated(guest, target, index);
  if (!mayBreak && guest.homeNode !== undefined) {
    const detail = `it may only return to ${guest.homeNode}, to which it is tied${isAstray ? '' : ', with the other guests of its private network'}`;
    return { kind: 'TiedToNode', detail, setting: ignoreTiesTerm(settings, ...(guest.homeTies ?? [])) };
  }
  const tie = mayBreak ? ties.find(({ harm }) => harm === 'Outage' && guest.status !== 'stopped') : ties[0];
  if (tie === undefined) return undefined;
  const setting = ignoreTiesTerm(settings, tie.kind);
  return { kind: 'TiedToNode', detail: tie.detail, setting, ...(tie.isUncertain && { isUncertain: true }) };
}

/** If the guest's node ties rule out every other online node, returns the reason for the first such node. */
export function tieBlockEverywhere(guest: Guest, index: ClusterIndex) {
  if (examined(guest)?.ties === undefined && guest.homeNode === undefined) return undefined;
  const blocks = onlineNodes(index)
    .filter(({ name }) => name !== guest.node)
    .map(({ name }) => tieBlock(guest, name, index));
  return blocks.includes(undefined) ? undefined : blocks[0];
}

/**
 * Returns the node ties that matter if a guest restarts elsewhere after a node failure. They are all marked
 * as `Outage`, so that a drain or a Pin rule cannot override them.
 */
export function tiesAtRestart(ties: readonly NodeTie[] = []): readonly NodeTie[] {
  return ties
    .filter(({ kind }) => kind !== 'BackupJob')
    .map((tie) => ({
      isUncertain: tie.harm === 'Possible' || tie.harm === 'Unread',
      ...tie,
      harm: 'Outage',
    }));
}

/** Returns the ties that a guest's move to the target breaks. */
export function tiesAgainst(
  guest: Guest,
  target: string,
  ignored: BalanceSettings['ignoredTies'],
): readonly NodeTie[] {
  // A displaced guest's ties are to the node that it is on by mistake.
  const ties = target === guest.homeNode ? [] : (examined(guest)?.ties ?? []);
  return ties.filter(({ kind, nodes }) => nodes.includes(target) && !ignored?.includes(kind));
}

/** Counts the ties that are broken once the guest is on the target, including one that is broken already. */
export function countBrokenTies(
  guest: Guest,
  target: string,
  ignored: BalanceSettings['ignoredTies'],
): number {
  return tiesAgainst(guest, target, ignored).length + Number((guest.homeNode ?? target) !== target);
}

/** Returns the guest's networks that reach only the guests on the same node. */
export function privateNetworksOf(guest: Guest, ignored: BalanceSettings['ignoredTies']): readonly string[] {
  const ties = examined(guest)?.ties?.filter(({ kind }) => !ignored?.includes(kind)) ?? [];
  return ties.flatMap(({ privateNetwork }) => privateNetwork ?? []);
}

/**
 * Whether a drain or a Pin rule requires this move. This includes moving guests back after a reboot, because
 * a NodeMaintenance uses a Pin rule for that.
 */
function isMandated({ vmid, node }: Guest, target: string, index: ClusterIndex): boolean {
  return (
    isDrained(node, index.settings.placement) ||
    index.placementRules.some(
      (rule) => vouchesForNode(rule, target) && forbidsNode(rule, node) && rule.vmids.includes(vmid),
    )
  );
}

/** Returns a phrase for each of the guest's networks that the credentials cannot see. */
export function hiddenNetworkDetails(
  guest: Guest,
  ignored: BalanceSettings['ignoredTies'],
): readonly string[] {
  if (ignored?.includes('LocalNetwork')) return [];
  return (examined(guest)?.hiddenNetworks ?? []).map(
    (name) =>
      `it is unknown whether its network ${name} works there, because seeing a VNet needs SDN.Audit on /sdn/zones`,
  );
}

/** Returns a warning for each guest whose node ties the migration breaks, or whose network is unknown. */
export function tieWarnings(
  { vmid, companions, target }: PlannedMigration,
  { guests }: Pick<Cluster, 'guests'>,
  { ignoredTies }: BalanceSettings,
): readonly string[] {
  return guests
    .filter((guest) => guest.vmid === vmid || companions.some((each) => each.vmid === guest.vmid))
    .flatMap((guest) => {
      const details = [
        ...tiesAgainst(guest, target, ignoredTies).map(({ detail }) => detail),
        ...hiddenNetworkDetails(guest, ignoredTies),
      ];
      if (details.length === 0) return [];
      return `Check ${guest.name} (${guest.vmid}) after it moves to ${target}: ${unique(details).join('; ')}.`;
    });
}

/**
 * Prepends the node tie warnings to each migration's `purpose` and `reason`, so that users see the warnings before they
 * approve the plan.
 */
export function withTieWarnings(plan: Plan, cluster: Cluster, settings: BalanceSettings): Plan {
  const guests = cluster.guests.filter((guest) => examined(guest)?.ties ?? examined(guest)?.hiddenNetworks);
  if (guests.length === 0) return plan;
  const migrations = plan.migrations.map((migration) => {
    const warnings = tieWarnings(migration, { guests }, settings);
    const { purpose, reason } = migration;
    return {
      ...migration,
      ...(purpose && { purpose: [...warnings, purpose].join(' ') }),
      reason: [...warnings, reason].join(' '),
    };
  });
  return { ...plan, migrations };
}
