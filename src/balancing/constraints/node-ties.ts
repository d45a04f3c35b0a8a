import { unique } from '../../lib/collections.ts';
import type { GuestBlock } from '../model/block.ts';
import { type Cluster, examined, type Guest } from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import type { NodeTie, TieKind } from '../model/guest-examination.ts';
import { guestLabel } from '../model/guest-name.ts';
import { areWaitsWaived } from '../model/impasse.ts';
import { type BalanceSettings, type Plan, type PlannedMigration, targetsOf } from '../model/plan.ts';
import { ignoreTiesTerm, type TieTerms } from '../model/setting-terms.ts';
import { isToolTie } from '../model/tool-ties.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { forbidsNode, vouchesForNode } from '../rules/rule-types.ts';
import { withNotes } from './migration-notes.ts';
import { hasMixedPlatforms, platformTies, returnNeedsUpdate } from './platform-ties.ts';

type TieBlock = Extract<GuestBlock, { kind: 'TiedToNode' }>;

/**
 * Returns why a node tie forbids the guest's migration to the target, if one does. A node tie is a dependency
 * of a guest on its node, such as a local network or a backup job.
 *
 * Load balancing respects all ties except those in `migration.ignoreTies`. A drain or a Pin rule may break some
 * of them (docs/development/decisions/node-ties.md).
 */
export function tieBlock(guest: Guest, target: string, index: ClusterIndex): TieBlock | undefined {
  const { settings } = index;
  // `keepTies` sets `onlyTargets`. On any other target, not even a drain or a Pin rule may break a tie.
  const isOffLimits = guest.onlyTargets?.includes(target) === false;
  if (isOffLimits && isOneWayTarget(guest, target, index.cluster)) {
    const detail = `it could not return until ${guest.homeNode ?? guest.node} is updated`;
    return blockOfTies([{ kind: 'OlderRelease', harm: 'Possible', detail, nodes: [target] }], settings);
  }
  const ties = (isOffLimits ? tiesToAvoid : tiesAgainst)(guest, target, index).filter(
    ({ harm }) => harm !== 'Unread' || !areWaitsWaived(guest, settings),
  );
  const missesHome = guest.homeNode !== undefined && guest.homeNode !== target;
  if (ties.length === 0 && !isOffLimits && !missesHome) return undefined;
  const request = isOffLimits ? undefined : requestFor(guest, target, index);
  if (request === undefined && guest.homeNode !== undefined) {
    const detail = `it may only return to ${guest.homeNode}, to which it is tied${missesHome ? '' : ', with the other guests of its private network'}`;
    return { kind: 'TiedToNode', detail, setting: ignoreTiesTerm(settings, ...(guest.homeTies ?? [])) };
  }
  const holdingTies = request === undefined ? ties : unbreakableTies(guest, ties, request);
  const [tie] = holdingTies;
  if (tie === undefined) return undefined;
  const isUnread = tie.harm === 'Unread' && (tie.kind === 'LocalNetwork' || request !== undefined);
  return {
    ...blockOfTies(holdingTies, settings),
    ...(tie.isUncertain && { isUncertain: true }),
    ...(isUnread && { isUnread: true }),
  };
}

/** Names the first tie of each kind, and the one setting that lifts them all. */
export function blockOfTies(ties: readonly NodeTie[], settings: TieTerms): TieBlock {
  const kinds = unique(ties.map(({ kind }) => kind));
  return {
    kind: 'TiedToNode',
    detail: kinds.map((kind) => ties.find((tie) => tie.kind === kind)?.detail).join(', and '),
    setting: ignoreTiesTerm(settings, ...kinds),
    ...(kinds.some(isToolTie) && { isOfTool: true }),
  };
}

/** Returns the kinds of the ties by which other tools hold these guests. */
export function toolTiesOf(guests: readonly Guest[], { ignoredTies }: TieTerms): readonly TieKind[] {
  const kinds = guests.flatMap((guest) => examined(guest)?.ties ?? []).map(({ kind }) => kind);
  return unique(kinds).filter((kind) => isToolTie(kind) && !ignoredTies?.includes(kind));
}

/**
 * A move that a drain or a Pin rule asks for. After a `OneWay` move, the guest stays on its target. A `RoundTrip` is
 * either leg of the way from the guest's home and back.
 */
type MoveRequest = 'OneWay' | 'RoundTrip';

/** The requests that may break each kind of tie without the user's consent. */
const BREAKABLE_BY: Readonly<Record<TieKind, readonly MoveRequest[]>> = {
  Snippet: ['OneWay', 'RoundTrip'],
  LocalNetwork: ['OneWay', 'RoundTrip'],
  HostResource: ['OneWay', 'RoundTrip'],
  // These harm only a guest that stays away.
  BackupJob: ['RoundTrip'],
  OtherTool: ['RoundTrip'],
  NodeBoundTool: ['RoundTrip'],
  // The migration itself does the harm.
  OlderRelease: [],
  CpuVendor: [],
};

/** Whether a drain breaks this kind of tie only with the user's consent. */
export function needsConsent(kind: TieKind): boolean {
  return !BREAKABLE_BY[kind].includes('OneWay');
}

/** Whether this kind of tie harms only a guest that stays away from its node. */
export function harmsWhileAway(kind: TieKind): boolean {
  return needsConsent(kind) && BREAKABLE_BY[kind].includes('RoundTrip');
}

/** Returns the ties that hold although a drain or a Pin rule asks for the move. Known ties hide unread ones. */
function unbreakableTies(
  { status }: Guest,
  ties: readonly NodeTie[],
  request: MoveRequest,
): readonly NodeTie[] {
  const holdingTies = ties.filter(
    ({ kind, harm }) =>
      !BREAKABLE_BY[kind].includes(request) ||
      (harm === 'Outage' && status !== 'stopped') ||
      (harm === 'Unread' && kind === 'LocalNetwork'),
  );
  const knownTies = holdingTies.filter(({ harm }) => harm !== 'Unread');
  return knownTies.length > 0 ? knownTies : holdingTies;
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
  return guest.homeNode !== undefined || examined(guest)?.ties !== undefined || hasMixedPlatforms(cluster);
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
  const { ties, ...bareEntry } = examination;
  const keptTies = ties.filter((tie) => !matches(tie));
  return { ...guest, examination: keptTies.length === 0 ? bareEntry : { ...bareEntry, ties: keptTies } };
}

/** What decides about a guest's ties, apart from the guest. */
interface TieScope {
  readonly cluster: Pick<Cluster, 'nodes'>;
  readonly settings: Pick<BalanceSettings, 'ignoredTies'> & Partial<Pick<BalanceSettings, 'placement'>>;
}

/** Returns the ties that a guest's move to the target breaks. */
export function tiesAgainst(
  guest: Guest,
  target: string,
  { cluster, settings }: TieScope,
): readonly NodeTie[] {
  if (!mayBeTied(guest, cluster)) return [];
  const counts = ({ kind }: NodeTie) => !settings.ignoredTies?.includes(kind);
  const ties = [...(examined(guest)?.ties ?? []), ...platformTies(guest, guest.node, target, cluster)]
    .filter(({ nodes }) => nodes.includes(target))
    .filter(counts);
  // A displaced guest's ties were found on the node that it is on now, so they must not keep it from going home.
  if (target === guest.homeNode) return ties.filter(holdsOnWayHome);
  const comesHome = returnsAfterReboot(guest.vmid, settings) && ties.some(({ harm }) => harm !== 'Unread');
  if (!comesHome) return ties;
  const returnTies = platformTies(guest, target, guest.node, cluster).filter(holdsOnWayHome).filter(counts);
  return [...ties, ...returnTies.map((tie) => ({ ...tie, detail: `on its way home, ${tie.detail}` }))];
}

function returnsAfterReboot(vmid: number, { placement }: TieScope['settings']): boolean {
  return placement?.roundTrips !== undefined && !placement.roundTrips.except.includes(vmid);
}

/**
 * Whether a tie also forbids the return home. A move to a newer release needs no consent, so nobody has accepted the
 * risk of the move back.
 */
function holdsOnWayHome({ kind }: NodeTie): boolean {
  return kind === 'OlderRelease';
}

/**
 * Returns the ties for which a drain prefers another target. A tie that needs consent counts even if it is ignored,
 * because the user may have accepted it for the sake of another guest.
 */
function tiesToAvoid(guest: Guest, target: string, { cluster, settings }: TieScope): readonly NodeTie[] {
  const ignoredTies = settings.ignoredTies?.filter((kind) => !needsConsent(kind));
  return tiesAgainst(guest, target, { cluster, settings: { ignoredTies } });
}

/** Counts the ties that are broken once the guest is on the target, including one that is broken already. */
export function countBrokenTies(guest: Guest, target: string, scope: TieScope): number {
  return tiesToAvoid(guest, target, scope).length + Number((guest.homeNode ?? target) !== target);
}

/** Whether the guest could not return from the target until its own node is updated too. */
export function isOneWayTarget(guest: Guest, target: string, cluster: TieScope['cluster']): boolean {
  const home = guest.homeNode ?? guest.node;
  return (
    returnNeedsUpdate(home, target, cluster) ||
    platformTies(guest, target, home, cluster).some(holdsOnWayHome)
  );
}

/** Returns the guest's networks that reach only the guests on the same node. */
export function privateNetworksOf(guest: Guest, ignored: BalanceSettings['ignoredTies']): readonly string[] {
  const ties = examined(guest)?.ties?.filter(({ kind }) => !ignored?.includes(kind)) ?? [];
  return ties.flatMap(({ privateNetwork }) => privateNetwork ?? []);
}

/** Returns how a drain or a Pin rule asks for this move, if one does. A return home is such a rule too. */
function requestFor({ vmid, node }: Guest, target: string, index: ClusterIndex): MoveRequest | undefined {
  const { placement } = index.settings;
  const pins = index.placementRules.filter(
    (rule) => vouchesForNode(rule, target) && forbidsNode(rule, node) && rule.vmids.includes(vmid),
  );
  const leavesDrainedNode = isDrained(node, placement);
  if (
    pins.some(({ isReturn }) => isReturn) ||
    (leavesDrainedNode && returnsAfterReboot(vmid, index.settings))
  )
    return 'RoundTrip';
  return leavesDrainedNode || pins.length > 0 ? 'OneWay' : undefined;
}

/** Returns a warning for each guest whose node ties the migration breaks. */
export function tieWarnings(
  { vmid, companions, target }: PlannedMigration,
  cluster: Pick<Cluster, 'guests' | 'nodes'>,
  settings: BalanceSettings,
): readonly string[] {
  return cluster.guests
    .filter((guest) => guest.vmid === vmid || companions.some((each) => each.vmid === guest.vmid))
    .flatMap((guest) => {
      const details = tiesAgainst(guest, target, { cluster, settings }).map(({ detail }) => detail);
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
  const guests = cluster.guests.filter((guest) => targets.has(guest.vmid) && mayBeTied(guest, cluster));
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
