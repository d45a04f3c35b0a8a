import { meaningOf } from '../api/block-reasons.ts';
import type { ExplainedNode } from '../balancing/diagnostics/explained-guests.ts';
import { guestLabel } from '../balancing/model/guest-name.ts';
import { present } from '../lib/text/listing.ts';
import { asSentence } from '../lib/text/sentence.ts';
import { describeProgress } from '../migrations/record/downtime.ts';
import type { ClusterView, GuestFate, GuestWork, PastMigration } from './cluster-view.ts';
import { adviseOnBackoff, type BackoffAdvice, describeHarmFor } from './guest-holds.ts';
import { isInFlight, movesGuest } from './guest-migrations.ts';
import {
  concernsGuest,
  type ExplainedGuest,
  explainGuest,
  type GuestExplanation,
  type ReportedGuests,
  remedyFor,
} from './guest-reasons.ts';
import { findIdentityChange, isReportedSince } from './guest-since-migration.ts';
import { relativeTime } from './relative-time.ts';
import type { StrategyAdviceView } from './strategy-advice.ts';

/**
 * Tells what happens to one guest, for `kubectl cslb why` and for the web UI's search and node panel. A GuestReport
 * has only the policy's last evaluation, so a migration and a maintenance go before it.
 */

/** What is known about a cluster's guests. */
export type GuestSources = Pick<
  ClusterView,
  'guestWork' | 'history' | 'plan' | 'evaluated' | 'blocked' | 'strategyAdvice'
> &
  ReportedGuests;

/** One statement about a guest. `kubectl cslb why` prints its kind as JSON. */
export interface GuestFact {
  readonly kind:
    | GuestFate['kind']
    | 'Migrating'
    | 'Planned'
    | 'Resting'
    | 'Stays'
    | 'Migrated'
    | 'GuestChanged';
  readonly message: string;
}

export interface GuestStory {
  /** The guest and its present node, such as `db (201) on pve2`. Undefined if the guest has no report. */
  readonly title: string | undefined;
  /** Set while a harmed guest keeps every guest from migrating. */
  readonly harm: string | undefined;
  /** What the guest does or waits for, most important first. */
  readonly facts: readonly GuestFact[];
  /** The policy's view of the guest's rules and targets. Undefined unless the guest's report still applies. */
  readonly explanation: GuestExplanation | undefined;
  /** When the policy made its report, because somebody may have moved the guest since. Set only if a fact rests on that report. */
  readonly lastSeen: string | undefined;
  /** The guest's last migration. */
  readonly past: readonly GuestFact[];
  /** Set if the strategy is why the guest stays, or why it keeps moving. */
  readonly strategyAdvice: StrategyAdviceView | undefined;
  readonly backoff: BackoffAdvice | undefined;
  /** Whether anything says that the guest exists at present. */
  readonly isKnown: boolean;
}

/** Returns the node of a reported guest, which a migration may have changed since its report. */
export function presentNode({ vmid, node }: ExplainedGuest, sources: GuestSources): string {
  return unreportedArrival(vmid, sources)?.target ?? node;
}

function unreportedArrival(vmid: number, sources: GuestSources): PastMigration | undefined {
  const arrival = sources.history?.entries.find(
    (each) => each.outcome === 'Succeeded' && movesGuest(vmid, each),
  );
  return arrival && !isReportedSince(vmid, arrival, sources) ? arrival : undefined;
}

/**
 * @param guest The guest's report, or only its VMID if it has none.
 * @param maxNamed The maximum number of nodes to name per obstacle.
 */
export function tellGuestStory(
  guest: ExplainedGuest | Pick<ExplainedGuest, 'vmid'>,
  sources: GuestSources,
  now: number,
  maxNamed?: number,
): GuestStory {
  const { vmid } = guest;
  const { guestWork: work, history, strategyAdvice: advice } = sources;
  const report = 'node' in guest ? guest : undefined;
  const last = history?.entries.find((entry) => movesGuest(vmid, entry));
  const node = unreportedArrival(vmid, sources)?.target ?? report?.node;
  const isDone = last !== undefined && hasEndedInPlan(vmid, sources);
  const hasMoved = node !== report?.node;
  const migrating = migratingFacts(vmid, work);
  const fate = migrating.length > 0 || report?.reason === 'Template' ? undefined : findFate(vmid, node, work);
  const isOverruled = fate?.overrulesPolicy === true;
  const planned = isDone || hasMoved || isOverruled ? [] : plannedFacts(vmid, work);
  const isOutdated = isDone || hasMoved || isOverruled || migrating.length + planned.length > 0;
  // The policy would say that a guest stays or rests, although it is on its way or waits to return.
  const isTaken = isOverruled || migrating.length > 0 || fate?.kind === 'Returning';
  const explanation =
    report && !isOutdated && !isTaken ? explainReport(report, sources, now, maxNamed) : undefined;
  const policyFacts = [...planned, ...(isTaken ? [] : stayingFacts(vmid, report, explanation, work))];
  const facts = [
    ...(fate ? [fateFact(vmid, fate, policyFacts.length > 0)] : []),
    ...migrating,
    ...policyFacts,
    ...(report || isOutdated ? [] : blockedFacts(vmid, sources)),
  ];
  const isDated =
    report && !hasMoved && (fate?.isDated || policyFacts.length > 0) && work.reportTime !== undefined;
  const isKnown = facts.length > 0 || isDone || hasMoved;
  return {
    title: report && `${guestLabel(report)} on ${node}`,
    harm: describeHarmFor(vmid, work),
    facts,
    explanation,
    lastSeen: isDated ? `The policy last saw it on ${node} at ${work.reportTime}.` : undefined,
    past: last ? pastFacts(vmid, last, sources, { isOpening: isKnown && facts.length === 0, now }) : [],
    strategyAdvice: report && concernsGuest(advice, report) ? advice : undefined,
    backoff: adviseOnBackoff(vmid, work),
    isKnown,
  };
}

/**
 * Explains a report beside the nodes' present states. A reason that later facts have ended is left out: a wait that is
 * over, a plan that a maintenance has outdated, or a reason from before the guest's node went off or came back.
 */
function explainReport(
  report: ExplainedGuest,
  { nodes: reportedNodes, guestWork: work, strategyAdvice }: GuestSources,
  now: number,
  maxNamed: number | undefined,
): GuestExplanation {
  const nodes = reportedNodes.map(
    (node) => work.unavailableNodes.find(({ name }) => name === node.name) ?? node,
  );
  const isOfflineHome = ({ name, offline }: ExplainedNode) => name === report.node && offline;
  const { detail: _, advice: __, ...lasting } = report;
  const hasExpired =
    hasWaitEnded(report, now) ||
    (report.reason === 'Planned' && work.planned === undefined) ||
    reportedNodes.some(isOfflineHome) !== nodes.some(isOfflineHome);
  return explainGuest(
    hasExpired ? { ...lasting, reason: 'Expired' } : report,
    nodes,
    strategyAdvice,
    maxNamed,
  );
}

/** Whether a guest's reported reason is a wait that has ended by `time`, in epoch milliseconds. */
export function hasWaitEnded({ until = '' }: ExplainedGuest, time: number): boolean {
  return Date.parse(until) <= time;
}

/** @param isShared Whether the policy still balances the guest, as it does before the turn of a reboot. */
function fateFact(vmid: number, { kind, phrase }: GuestFate, isShared: boolean): GuestFact {
  const handover = isShared && kind !== 'Maintenance' && 'Until then, the policy decides about it.';
  return { kind, message: present([asSentence(`Guest ${vmid} ${phrase}`), handover]).join(' ') };
}

/** Whether the policy's present plan has migrated the guest, or has tried to. Its report still announces that. */
function hasEndedInPlan(vmid: number, { plan }: GuestSources): boolean {
  const own = plan?.maintenance === undefined ? (plan?.migrations ?? []) : [];
  return own.some((each) => movesGuest(vmid, each) && each.state !== 'Waiting' && !isInFlight(each));
}

/** @param node The guest's node, if that is known. */
function findFate(vmid: number, node: string | undefined, { fates }: GuestWork): GuestFate | undefined {
  const matching = fates.filter(({ vmids, from, to }) => {
    if (vmids === undefined) return from === node;
    return vmids.includes(vmid) && (node === undefined || (node === (from ?? node) && node !== to));
  });
  return matching.find(({ overrulesPolicy }) => overrulesPolicy) ?? matching[0];
}

function migratingFacts(vmid: number, { migrations }: GuestWork): readonly GuestFact[] {
  return migrations
    .filter((entry) => movesGuest(vmid, entry))
    .map((entry) => {
      const { source, target, state, maintenance } = entry;
      const owner = maintenance === undefined ? '' : ` for the maintenance ${maintenance}`;
      const progress = present([state, describeProgress(entry)]).join(', ');
      const meanings: Readonly<Partial<Record<typeof state, string>>> = {
        Pending: ' Proxmox has not confirmed the request yet.',
        Queued: ' HA has the request, and starts the migration itself.',
        Overdue: ` It has exceeded its timeout: check its task on ${source}.`,
      };
      return {
        kind: 'Migrating',
        message: `Guest ${vmid} is migrating from ${source} to ${target}${owner} (${progress}).${meanings[state] ?? ''}`,
      };
    });
}

function plannedFacts(vmid: number, { planned = [], unavailableNodes }: GuestWork): readonly GuestFact[] {
  return planned
    .filter((entry) => movesGuest(vmid, entry))
    .map(({ vmid: leader, source, target, reason, isForecast }) => {
      const subject = isForecast ? 'A later plan is expected to migrate' : 'The plan migrates';
      const along = leader === vmid ? '' : `, because Proxmox HA moves it along with guest ${leader}`;
      const lostNode = unavailableNodes.find(
        ({ name, offline }) => offline && [source, target].includes(name),
      );
      const rest = lostNode ? `, but not while ${lostNode.name} is offline.` : `${along}. Reason: ${reason}`;
      return {
        kind: 'Planned',
        message: `${subject} guest ${vmid} from ${source} to ${target}${rest}`,
      };
    });
}

/** A cooldown has more detail than the report's reason, but a tie outlasts it. */
function stayingFacts(
  vmid: number,
  report: ExplainedGuest | undefined,
  explanation: GuestExplanation | undefined,
  { cooldowns }: GuestWork,
): readonly GuestFact[] {
  const cooldown = cooldowns.find((entry) => entry.vmid === vmid);
  if (!cooldown || report?.reason === 'TiedToNode')
    return explanation ? [{ kind: kindOf(explanation), message: explanation.why }] : [];
  const { until, failures } = cooldown;
  const attempts = failures === 1 ? 'migration' : `${failures} migrations`;
  const cause = failures > 0 ? `its last ${attempts} failed` : 'it was migrated recently';
  return [{ kind: 'Resting', message: `Guest ${vmid} is left alone until ${until}, because ${cause}.` }];
}

function kindOf({ reason }: GuestExplanation): GuestFact['kind'] {
  if (reason === 'Planned') return 'Planned';
  return ['NotNeeded', 'Stopped', 'Expired'].includes(reason) ? 'Stays' : 'Blocked';
}

/** Returns what the policy's status says about a guest that has no report. */
function blockedFacts(vmid: number, { blocked = [] }: GuestSources): readonly GuestFact[] {
  return blocked
    .filter(({ examples = [] }) => examples.some((guest) => guest.vmid === vmid))
    .map(({ reason }) => ({
      kind: 'Blocked',
      message: `Guest ${vmid} cannot migrate at present (${reason}): ${present([meaningOf(reason), remedyFor({ reason })]).join(' ')}`,
    }));
}

/** `isOpening` means that no sentence before these names the guest. */
function pastFacts(
  vmid: number,
  last: PastMigration,
  sources: GuestSources,
  { isOpening, now }: { readonly isOpening: boolean; readonly now: number },
): readonly GuestFact[] {
  const { source, target, endTime, outcome, message, reason, maintenance, otherPolicy } = last;
  const change = findIdentityChange(vmid, last, sources);
  const subject = change || isOpening ? `The last migration of guest ${vmid}` : 'Its last migration';
  const policy = otherPolicy === undefined ? 'this policy' : `the policy ${otherPolicy}`;
  const owner = maintenance === undefined ? policy : `the maintenance ${maintenance}`;
  const error = outcome === 'Succeeded' || message === undefined ? '' : `: ${message}`;
  const ended = relativeTime(endTime, now, 'ends', 'ended');
  const result = `${subject} by ${owner}, from ${source} to ${target}, ${ended} (${outcome})${error}`;
  return [
    {
      kind: 'Migrated',
      message: reason === undefined ? result : `${asSentence(result)} Why it was planned: ${reason}`,
    },
    ...(change ? [{ kind: 'GuestChanged', message: change.warning } as const] : []),
  ];
}
