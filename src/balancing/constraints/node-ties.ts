import { unique } from '../../lib/collections.ts';
import type { GuestBlock } from '../model/block.ts';
import { type Cluster, examined, type Guest } from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import type { NodeTie } from '../model/guest-examination.ts';
import { guestLabel } from '../model/guest-name.ts';
import { areWaitsWaived } from '../model/impasse.ts';
import { type BalanceSettings, type Plan, type PlannedMigration, targetsOf } from '../model/plan.ts';
import { ignoreTiesTerm } from '../model/setting-terms.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { forbidsNode, vouchesForNode } from '../rules/rule-types.ts';
import { withNotes } from './migration-notes.ts';
import { hasMixedPlatforms, isPlatformTie, platformTies } from './platform-ties.ts';

type TieBlock = Extract<GuestBlock, { kind: 'TiedToNode' }>;

/**
 * Returns why a node tie forbids the guest's migration to the target, if one does. A node tie is a dependency
 * of a guest on its node, such as a local network or a backup job.
 *
 * Load balancing respects all ties except those in `migration.ignoreTies`. A drain or a Pin rule may break a
 * tie, unless that would cause an outage or the network is unread (docs/development/decisions/node-ties.md).
 */
export function tieBlock(guest: Guest, target: string, index: ClusterIndex): TieBlock | undefined {
  const { settings } = index;
  const ties = tiesAgainst(guest, target, index).filter(
    ({ harm }) => harm !== 'Unread' || !areWaitsWaived(guest, settings),
  );
  const isLimited = guest.onlyTargets?.includes(target) === false;
  const isAstray = guest.homeNode !== undefined && guest.homeNode !== target;
  if (ties.length === 0 && !isLimited && !isAstray) return undefined;
  const mandate = isLimited ? undefined : mandateFor(guest, target, index);
  if (mandate === undefined && guest.homeNode !== undefined) {
    const detail = `it may only return to ${guest.homeNode}, to which it is tied${isAstray ? '' : ', with the other guests of its private network'}`;
    return { kind: 'TiedToNode', detail, setting: ignoreTiesTerm(settings, ...(guest.homeTies ?? [])) };
  }
  const tie = mandate === undefined ? ties[0] : unbreakableTie(guest, ties, mandate);
  if (tie === undefined) return undefined;
  return {
    kind: 'TiedToNode',
    detail: tie.detail,
    setting: ignoreTiesTerm(settings, tie.kind),
    ...(tie.isUncertain && { isUncertain: true }),
    ...(isUnreadNetwork(tie) && { isUnread: true }),
  };
}

/** Returns a tie that holds although a drain or a Pin rule asks for the move. */
function unbreakableTie({ status }: Guest, ties: readonly NodeTie[], mandate: Mandate): NodeTie | undefined {
  return (
    ties.find(({ harm }) => harm === 'Outage' && status !== 'stopped') ??
    ties.find(({ kind }) => mandate === 'Preferred' && isPlatformTie(kind)) ??
    ties.find(isUnreadNetwork)
  );
}

function isUnreadNetwork({ kind, harm }: NodeTie): boolean {
  return kind === 'LocalNetwork' && harm === 'Unread';
}

/**
 * If the guest's node ties rule out every other online node, returns the reason for one such node. An unread
 * network comes first, because that reason may pass.
 */
export function tieBlockEverywhere(guest: Guest, index: ClusterIndex) {
  if (!mayBeTied(guest, index.cluster)) return undefined;
  const blocks: TieBlock[] = [];
  for (const { name, availability } of index.nodes) {
    if (name === guest.node || availability !== 'Online') continue;
    const block = tieBlock(guest, name, index);
    if (block === undefined) return undefined;
    blocks.push(block);
  }
  return blocks.find(({ isUnread }) => isUnread) ?? blocks[0];
}

/** Whether some migration of the guest may break a tie, or the guest is away from the node that it is tied to. */
export function mayBeTied(guest: Guest, cluster: Pick<Cluster, 'nodes'>): boolean {
  return hasOwnTies(guest) || hasMixedPlatforms(cluster);
}

/** Whether the guest has a tie other than those that follow from the nodes' platforms. */
export function hasOwnTies(guest: Guest): boolean {
  return guest.homeNode !== undefined || examined(guest)?.ties !== undefined;
}

/**
 * Returns the node ties that matter if a guest restarts elsewhere after a node failure. They are all marked
 * as `Outage`, so that a drain or a Pin rule cannot override them.
 */
export function tiesAtRestart(ties: readonly NodeTie[] = []): readonly NodeTie[] {
  return ties
    .filter(({ kind }) => kind !== 'BackupJob')
    .map((tie) => ({ isUncertain: mayBeHarmless(tie), ...tie, harm: 'Outage' }));
}

/** Whether it is unknown if breaking the tie harms the guest. */
export function mayBeHarmless({ harm }: NodeTie): boolean {
  return harm === 'Possible' || harm === 'Unread';
}

/** Returns the guest without the ties that match. */
export function withoutTies(guest: Guest, matches: (tie: NodeTie) => boolean): Guest {
  const examination = examined(guest);
  if (!examination?.ties?.some(matches)) return guest;
  const { ties, ...untied } = examination;
  const kept = ties.filter((tie) => !matches(tie));
  return { ...guest, examination: kept.length === 0 ? untied : { ...untied, ties: kept } };
}

/** What decides about a guest's ties, apart from the guest. */
interface TieScope {
  readonly cluster: Pick<Cluster, 'nodes'>;
  readonly settings: Pick<BalanceSettings, 'ignoredTies'>;
}

/** Returns the ties that a guest's move to the target breaks. */
export function tiesAgainst(
  guest: Guest,
  target: string,
  { cluster, settings }: TieScope,
): readonly NodeTie[] {
  // A displaced guest's ties are to the node that it is on by mistake.
  if (target === guest.homeNode || !mayBeTied(guest, cluster)) return [];
  return [...(examined(guest)?.ties ?? []), ...platformTies(guest, guest.node, target, cluster)].filter(
    ({ kind, nodes }) => nodes.includes(target) && !settings.ignoredTies?.includes(kind),
  );
}

/** Counts the ties that are broken once the guest is on the target, including one that is broken already. */
export function countBrokenTies(guest: Guest, target: string, scope: TieScope): number {
  return tiesAgainst(guest, target, scope).length + Number((guest.homeNode ?? target) !== target);
}

/** Returns the guest's networks that reach only the guests on the same node. */
export function privateNetworksOf(guest: Guest, ignored: BalanceSettings['ignoredTies']): readonly string[] {
  const ties = examined(guest)?.ties?.filter(({ kind }) => !ignored?.includes(kind)) ?? [];
  return ties.flatMap(({ privateNetwork }) => privateNetwork ?? []);
}

/** How firmly a move is asked for. A drain requires it. */
type Mandate = 'Required' | 'Preferred';

/**
 * Returns whether a drain or a Pin rule asks for this move. This includes moving guests back after a reboot,
 * because a NodeMaintenance uses a preferred Pin rule for that.
 */
function mandateFor({ vmid, node }: Guest, target: string, index: ClusterIndex): Mandate | undefined {
  if (isDrained(node, index.settings.placement)) return 'Required';
  const pins = index.placementRules.filter(
    (rule) => vouchesForNode(rule, target) && forbidsNode(rule, node) && rule.vmids.includes(vmid),
  );
  if (pins.length === 0) return undefined;
  return pins.some(({ enforcement }) => enforcement === 'Required') ? 'Required' : 'Preferred';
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
  cluster: Pick<Cluster, 'guests' | 'nodes'>,
  settings: BalanceSettings,
): readonly string[] {
  return cluster.guests
    .filter((guest) => guest.vmid === vmid || companions.some((each) => each.vmid === guest.vmid))
    .flatMap((guest) => {
      const details = [
        ...tiesAgainst(guest, target, { cluster, settings }).map(({ detail }) => detail),
        ...hiddenNetworkDetails(guest, settings.ignoredTies),
      ];
      if (details.length === 0) return [];
      return `Check ${guestLabel(guest)} after it moves to ${target}: ${unique(details).join('; ')}.`;
    });
}

/**
 * Adds the node tie warnings to each migration. They open its `purpose`, so that users see them before they approve the
 * plan, even if a stored text is cut off.
 */
export function withTieWarnings(plan: Plan, cluster: Cluster, settings: BalanceSettings): Plan {
  const targets = targetsOf(plan.migrations);
  const guests = cluster.guests.filter(
    (guest) => targets.has(guest.vmid) && (mayBeTied(guest, cluster) || examined(guest)?.hiddenNetworks),
  );
  if (guests.length === 0) return plan;
  const migrations = plan.migrations.map((migration) => {
    const warnings = tieWarnings(migration, { guests, nodes: cluster.nodes }, settings);
    const { purpose } = migration;
    return {
      ...withNotes(migration, warnings),
      ...(purpose && { purpose: [...warnings, purpose].join(' ') }),
    };
  });
  return { ...plan, migrations };
}
