import type { ConditionUpdate } from '../../api/condition-updates.ts';
import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import { describeWait } from '../../api/wait.ts';
import { unmatched } from '../../balancing/diagnostics/unmatched-exclusions.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { isBoundByLists, isDrained } from '../../balancing/model/exclusions.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { ascending, descending, indexBy } from '../../lib/collections.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import type { Policy } from '../policy.ts';
import { type Activity, waitDuring } from './activity.ts';

/**
 * Builds the `Drained` condition. Admins check it before they reboot or remove the nodes in `drainNodes`, so
 * the condition is True only if those nodes are known to be empty.
 */

interface DrainInput {
  readonly spec: Pick<BalancePolicySpec, 'exclusions' | 'placement' | 'strategy'>;
  /** The cluster, with all in-flight migrations listed in `incoming`. */
  readonly cluster: Cluster;
  /** Whether the credentials can see every guest in the cluster. */
  readonly seesAllGuests: boolean;
  readonly plan: Pick<Plan, 'skipped' | 'result'>;
  readonly activity: Activity;
}

/** Returns the `Drained` condition after an evaluation. An offline node is drained if it has no guests. */
export function drainedCondition(input: DrainInput): ConditionUpdate {
  const { spec, cluster, plan } = input;
  const { drainNodes } = spec.placement;
  if (drainNodes.length === 0) return ABSENT;
  const nodes = cluster.nodes.filter(({ name }) => matchesAnyGlob(drainNodes, name));
  const names = nodes.map(({ name }) => name);
  const allNames = cluster.nodes.map(({ name }) => name);
  const missingNodes = unmatched(drainNodes, allNames);
  const guestsLeft = remainingGuests(cluster, names, plan);
  const unknowns = present([
    ...nodes.map((node) => node.availability === 'Unknown' && `node ${node.name} (${node.detail})`),
    ...cluster.unreadable.map(({ vmid, node, detail }) => !node && `where guest ${vmid} is (${detail})`),
    !input.seesAllGuests &&
      'guests that the credentials may not see (they lack VM.Audit on /vms or have the role NoAccess, or their privileges could not be read)',
  ]);
  const messages = present([
    missingNodes.length > 0 && `The cluster has no node ${abbreviateList(missingNodes)}.`,
    guestsLeft.length > 0 &&
      `${describeRemaining(guestsLeft)} ${describeBlockers(guestsLeft, input)}`.trimEnd(),
    unknowns.length > 0 && `Not known: ${shorten(abbreviateList(unknowns), MAX_REASON_LENGTH)}.`,
  ]);
  const finding =
    messages.length === 0 ? `No guest is left on ${abbreviateList(names)}.` : messages.join(' ');
  const templates = cluster.guests
    .filter(({ template, node }) => template && names.includes(node))
    .map(({ vmid, node }) => `${vmid} on ${node}`);
  const message =
    templates.length === 0 ? finding : `${finding} Templates do not count: ${abbreviateList(templates)}.`;
  if (missingNodes.length > 0) return { type: 'Drained', status: 'False', reason: 'NodeNotFound', message };
  if (guestsLeft.length > 0) return { type: 'Drained', status: 'False', reason: 'GuestsLeft', message };
  if (unknowns.length > 0) return { type: 'Drained', status: 'Unknown', reason: 'DataIncomplete', message };
  return { type: 'Drained', status: 'True', reason: 'Drained', message };
}

/**
 * Adds `Drained` to a set of condition updates that is written between two evaluations. The reason is copied
 * from the `Balanced` condition. `Drained` is False if the last evaluation found the nodes not drained and
 * that result is still current. Otherwise it is Unknown.
 */
export function withDrained(
  updates: readonly ConditionUpdate[],
  { spec, status, generation }: Policy,
): readonly ConditionUpdate[] {
  if (spec.placement.drainNodes.length === 0) return [...updates, ABSENT];
  const balance = updates.find(({ type }) => type === 'Balanced');
  if (balance === undefined || balance.status === 'Absent') return updates;
  const isCurrent = status.observedGeneration === generation && balance.status !== 'Unknown';
  const lastFinding = isCurrent ? status.evaluation?.notDrained : undefined;
  if (lastFinding === undefined) return [...updates, { ...balance, type: 'Drained', status: 'Unknown' }];
  const message = `${balance.message} As of the last evaluation: ${lastFinding}`;
  return [...updates, { ...balance, type: 'Drained', status: 'False', message }];
}

const ABSENT = { type: 'Drained', status: 'Absent' } as const;

interface RemainingGuest {
  readonly vmid: number;
  readonly node: string;
  /** Why the guest cannot leave the node. Undefined if it can. */
  readonly reason: string | undefined;
}

/** Returns the guests that are on the named nodes or may arrive there, sorted by VMID. */
export function remainingGuests(
  { guests, unreadable, incoming }: Cluster,
  names: readonly string[],
  { skipped }: Pick<Plan, 'skipped'>,
): readonly RemainingGuest[] {
  const reasons = new Map(skipped.map(({ vmid, reason }) => [vmid, reason]));
  const guestsLeft = [
    ...incoming.map(({ vmid, node }) => ({ vmid, node, reason: 'a migration may bring it there' })),
    ...unreadable.map(({ vmid, node, detail }) => ({ vmid, node, reason: `could not be read: ${detail}` })),
    ...guests
      .filter(({ template }) => !template)
      .map(({ vmid, node }) => ({ vmid, node, reason: reasons.get(vmid) })),
  ].filter(({ node }) => names.includes(node));
  // Deduplicate by VMID. A guest that has just arrived is in both `incoming` and `guests`, and `guests` wins.
  return [...indexBy(guestsLeft, ({ vmid }) => vmid).values()].sort(ascending(({ vmid }) => vmid));
}

function describeRemaining(guestsLeft: readonly RemainingGuest[]): string {
  const counts = [...Map.groupBy(guestsLeft, ({ node }) => node)].map(
    ([node, { length }]) => `${node} still has ${countOf(length, 'guest')}`,
  );
  return `${abbreviateList(counts)}.`;
}

const UNDER_WAY = 'The drain is under way.';
const MAX_LISTED_REASONS = 3;
// Each reason is truncated so that all fit into one message.
const MAX_REASON_LENGTH = 200;

function describeBlockers(
  guestsLeft: readonly RemainingGuest[],
  { spec, cluster, plan, activity }: DrainInput,
): string {
  if (spec.strategy === 'Cslb')
    return 'The strategy Cslb does not drain nodes: set spec.strategy to Optimize.';
  const waitNote = activity.kind === 'Acting' ? undefined : describeWait(waitDuring(activity));
  const why = describeReasons(guestsLeft) ?? (plan.result.kind === 'Exhausted' && `${plan.result.reason}.`);
  const isExcluded = (guest: Guest) =>
    isDrained(guest.node, spec.placement) && isBoundByLists(guest, spec, cluster);
  const advice =
    cluster.guests.some((guest) => !guest.template && isExcluded(guest)) &&
    'To let excluded guests leave, set spec.exclusions.duringMaintenance: Migrate.';
  return present([waitNote, advice, why]).join(' ') || (plan.result.kind === 'Imbalanced' ? UNDER_WAY : '');
}

/**
 * Lists the most frequent reasons why guests cannot leave their node, with the affected VMIDs. Returns
 * undefined if every guest can leave.
 */
function describeReasons(guestsLeft: readonly RemainingGuest[]): string | undefined {
  const byReason = Map.groupBy(guestsLeft, ({ reason }) => reason);
  byReason.delete(undefined);
  if (byReason.size === 0) return undefined;
  const reasons = [...byReason]
    .sort(descending(([, guests]) => guests.length))
    .slice(0, MAX_LISTED_REASONS)
    .map(
      ([reason = '', guests]) =>
        `${abbreviateList(guests.map(({ vmid }) => String(vmid)))} (${shorten(reason, MAX_REASON_LENGTH)})`,
    );
  const suffix = byReason.size > MAX_LISTED_REASONS ? '; and others, see status.plan.blocked' : '';
  return `These cannot leave now: ${reasons.join('; ')}${suffix}.`;
}
