import type {
  NodeMaintenanceSpec,
  PreviewedGuest,
  PreviewStatus,
} from '../../api/generated/node-maintenance.ts';
import { rebootsNodes, returnsAllGuests } from '../../api/maintenance-actions.ts';
import type { Wait } from '../../api/wait.ts';
import { needsConsent, tiesAgainst, toolTiesOf } from '../../balancing/constraints/node-ties.ts';
import { migrationReplicaNotes } from '../../balancing/constraints/replica-notes.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { afterBackupJobs } from '../../balancing/model/guest-activity.ts';
import type { NodeTie } from '../../balancing/model/guest-examination.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { isReturnedByHa } from '../../balancing/model/high-availability.ts';
import { afterMaintenanceMode } from '../../balancing/model/maintenance-mode.ts';
import { type PlannedMigration, targetsOf } from '../../balancing/model/plan.ts';
import { describeToolRisks } from '../../balancing/model/tool-ties.ts';
import type { Reading } from '../../balancing/outage/outage.ts';
import { predictAfterRun } from '../../balancing/prediction/predicted-cluster.ts';
import { ascending, descending, indexBy, unique } from '../../lib/collections.ts';
import { formatPercent } from '../../lib/percent.ts';
import { type LivePlan, type Planning, planAroundBackups } from '../../migrations/plan/plan-migrations.ts';
import { NO_HISTORY, type PlanSettings } from '../../migrations/plan/planning-input.ts';
import { earliestOpenTime, windowProblem } from '../../policy/windows.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { NodeSurvey } from '../checks/obstacles.ts';
import { whyBackupIsAtRisk } from '../drain/backup-risk.ts';
import { decideDrain } from '../drain/decide-drain.ts';
import type { HaEvacuation } from '../drain/ha-evacuation.ts';
import type { TurnQuestion } from '../drain/turn-time.ts';
import { timeTurn } from '../drain/turn-window.ts';
import { colocatedVms } from '../homes/colocated-vms.ts';
import { dueGuests, type Homes, tiedGuests, withoutPromises } from '../homes/guest-homes.ts';
import { movesOf, withColocatedVms, withLeavers, withPlannedMoves } from '../homes/note-homes.ts';
import { drainSettings, type PolicySpec, withTermsOf } from '../moves/inherited-settings.ts';
import { type MigrationPace, UNKNOWN_PACE } from '../moves/migration-pace.ts';
import { priorityGroups } from '../return/plan-return.ts';
import { returnSettings } from '../return/return-settings.ts';
import { inTurnOrder } from '../select/candidates.ts';
import { adviseAgainstShutdown } from '../state/ha-advice.ts';
import type { KubernetesShutdown } from '../state/kubernetes-shutdown.ts';
import type { MaintenanceTerms } from '../state/maintenance.ts';
import type { LeavingGuest } from '../state/stuck-guests.ts';
import { controlPlaneNotes } from './control-plane-notes.ts';
import { explainOtherMoves } from './move-purposes.ts';
import { previewMove, previewMoves, previewShutdown } from './previewed-guests.ts';
import { guestsAwaitingUpdate, returnNotes, updateNotes } from './return-notes.ts';
import { isBlockedForGood, withLeaversExamined } from './saved-plans.ts';

export interface PreviewQuestion {
  readonly spec: NodeMaintenanceSpec;
  /** The inherited settings, with the maintenance's own. */
  readonly policy: PolicySpec;
  /** How messages name those settings. */
  readonly terms?: MaintenanceTerms['settings'];
  readonly inventory: Inventory;
  /** The homes of the guests that this maintenance has moved already, and of those that another one has displaced. */
  readonly homes?: Homes;
  readonly pace?: MigrationPace;
  /** The order of the nodes that the user has seen, if any. */
  readonly announcedOrder?: readonly string[];
  /** The nodes that need the maintenance, by name. */
  readonly surveys: ReadonlyMap<string, Reading<NodeSurvey>>;
}

export interface PreviewSource {
  /** Its examinations must be those of the guests where the inventory has them, and must not change. */
  readonly planning: Planning;
  /** Says which of a node's bound guests Kubernetes lets go down. */
  checkShutdown(node: string, bound: readonly number[]): Promise<KubernetesShutdown>;
}

/** What a maintenance does to one node. */
export interface NodeTurn {
  readonly node: string;
  readonly migrations: readonly PlannedMigration[];
  /** Every guest that the turn concerns, sorted by VMID. */
  readonly guests: readonly PreviewedGuest[];
  readonly stuck: readonly LeavingGuest[];
  /** The stuck guests that `guestsThatMayShutDown` would have to add, so that the others fit. */
  readonly proposed: readonly number[];
  /** How full the targets get, the fullest first. */
  readonly targets: NonNullable<PreviewStatus['targets']>;
  readonly obstacles: readonly Wait[];
  /** Why the node could not be read, if so. Nothing else is known of its turn then. */
  readonly unreadDetail?: string;
  /** The ties that its migrations break, each with a phrase for the harm. */
  readonly brokenTies: readonly (Pick<Guest, 'vmid' | 'name'> & Pick<NodeTie, 'kind' | 'detail'>)[];
  /** The kinds of ties that the turn's settings ignore. */
  readonly ignoredTies?: PlanSettings['ignoredTies'];
  /** Whether all guests with a broken tie return after the reboot. */
  readonly returnsHome: boolean;
  readonly notes: readonly string[];
}

/** What is predicted between two turns. */
interface Projection {
  readonly cluster: Cluster;
  readonly homes: Homes;
  readonly followsOtherTurns: boolean;
}

/**
 * Walks through a maintenance, node by node, with the maintenance's own decisions. It changes nothing, and
 * reads nothing but what `source` gives it.
 *
 * Like the maintenance, it passes over a node whose guests cannot leave. Once only such nodes are left, it
 * describes each of them in the cluster in which the maintenance would stall.
 */
export async function previewMaintenance(
  question: PreviewQuestion,
  source: PreviewSource,
): Promise<readonly NodeTurn[]> {
  const turns: NodeTurn[] = [];
  // A running backup is an obstacle of its node, so that node becomes active after the backup.
  let state: Projection = {
    cluster: afterBackupJobs(question.inventory.cluster),
    homes: question.homes ?? new Map(),
    followsOtherTurns: false,
  };
  let waitingNodes = [...question.surveys.keys()].map((name) => ({ name }));
  // These nodes are not tried again before every turn, which would take a plan for each pair of nodes.
  const blockedForGood = new Set<string>();
  const blockedTurns = new Map<string, NodeTurn>();
  for (;;) {
    const order = inTurnOrder(waitingNodes, state.cluster, question.announcedOrder ?? []).map(
      ({ name }) => name,
    );
    const nextNode = order.find((name) => !blockedForGood.has(name) && !blockedTurns.has(name));
    if (nextNode === undefined) {
      for (const name of order)
        turns.push(blockedTurns.get(name) ?? (await previewNode(name, state, question, source)).turn);
      return turns;
    }
    const { turn, after, staysBlocked } = await previewNode(nextNode, state, question, source);
    if (staysBlocked) blockedForGood.add(nextNode);
    if (turn.stuck.some(({ why }) => why?.stalled)) {
      blockedTurns.set(nextNode, turn);
      continue;
    }
    turns.push(turn);
    state = after;
    waitingNodes = waitingNodes.filter(({ name }) => name !== nextNode);
    blockedTurns.clear();
  }
}

interface TurnOutcome {
  readonly turn: NodeTurn;
  readonly after: Projection;
  /** Whether the node would be blocked after the turns of any other nodes too. */
  readonly staysBlocked: boolean;
}

async function previewNode(
  node: string,
  before: Projection,
  question: PreviewQuestion,
  source: PreviewSource,
): Promise<TurnOutcome> {
  const { spec, policy, inventory, surveys } = question;
  const survey = surveys.get(node);
  if (survey?.kind !== 'Read')
    return { turn: unreadTurn(node, survey?.detail ?? ''), after: before, staysBlocked: false };
  const { planning } = source;
  const settings = withTermsOf(
    question.terms,
    drainSettings(policy, node, spec.action, before.cluster.nodes),
  );
  const drainQuestion = {
    node,
    spec,
    survey: survey.value,
    followsOtherTurns: before.followsOtherTurns,
    settings: { ...settings, placement: { ...settings.placement, leavesNodeInMode: 'AtOnce' as const } },
  };
  const examine = (guest: Guest) => planning.proxmox.examineGuest(guest, planning.signal);
  const cluster = await withLeaversExamined(drainQuestion, before.cluster, examine);
  const planIn = (known: Cluster, settings: PlanSettings, homes: Homes) =>
    planAroundBackups(planning, {
      inventory: { ...inventory, cluster: known },
      settings,
      history: { ...NO_HISTORY, displaced: tiedGuests(homes) },
      isRequested: false,
      followsBackups: true,
    });
  const decision = await decideDrain(drainQuestion, {
    plan: (settings) => planIn(cluster, settings, before.homes),
    examine,
    checkShutdown: (bound) =>
      source.checkShutdown(
        node,
        bound.map(({ vmid }) => vmid),
      ),
  });
  const { guests: leaving, shutDown, leftToHa, evacuation, drain, obstacles } = decision;
  const { migrations } = drain.plan;
  const targets = targetsOf(migrations);
  const drained = afterMaintenanceMode(predictAfterRun(drain.cluster, targets));
  const knownHomes = returnsAllGuests(spec) ? withLeavers(before.homes, node, leaving) : before.homes;
  const homes = withColocatedVms(withPlannedMoves(knownHomes, drainQuestion, drain), node, drained);
  const dueHomes = dueGuests(spec, homes);
  const returnPlan = await previewReturn(
    dueHomes,
    colocatedVms(homes, drained, node),
    policy,
    drained,
    (guests, known) => planIn(known, returnSettings(policy, guests, homes, known), homes),
  );
  const returns = targetsOf(returnPlan?.plan.migrations ?? []);
  const finalCluster = predictAfterRun(drained, returns);
  const stuck = leaving.filter(({ why }) => why !== undefined);
  const guests: PreviewedGuest[] = [
    ...(returnPlan ? previewMoves(node, returnPlan, () => 'to return to its home after the reboot') : []),
    ...previewMoves(node, drain, explainOtherMoves(drain)),
    ...leftToHa.map((guest) => ({ ...previewMove(node, guest), via: 'HA' as const })),
    ...cluster.guests
      .filter(({ vmid }) => shutDown.includes(vmid))
      .map((guest) => previewShutdown(node, guest, decision.shutDownReasons.get(guest.vmid))),
    ...stuck.map(({ vmid, name }) => ({ vmid, name, node, outcome: 'Blocked' as const })),
  ];
  const tieBreaks = brokenTies(drain, spec);
  const haTargets = evacuation.forecasts.map((forecast) => forecast.targets);
  const awaitingUpdate = guestsAwaitingUpdate(drain.cluster, [targets, ...haTargets]);
  const comesHome = (vmid: number) =>
    returns.get(vmid) === node && !awaitingUpdate.some((guest) => guest.vmid === vmid);
  const { pace = UNKNOWN_PACE } = question;
  const turnQuestion = { node, spec, decision, hasTurnBegun: false, homes: before.homes, pace };
  const waits = await waitsOfTurn(turnQuestion, before, inventory, planning);
  const turn: NodeTurn = {
    node,
    migrations,
    // A guest that returns is listed once.
    guests: [...indexBy(guests, ({ vmid }) => vmid).values()].sort(ascending(({ vmid }) => vmid)),
    stuck,
    proposed: decision.proposed,
    targets: filledTargets(node, drain, evacuation),
    obstacles: [...obstacles, ...waits],
    brokenTies: tieBreaks,
    ignoredTies: drainQuestion.settings.ignoredTies,
    returnsHome: tieBreaks.every(({ vmid }) => comesHome(vmid)),
    notes: [
      ...(decision.cacheAdvice ?? []),
      ...updateNotes(awaitingUpdate),
      ...controlPlaneNotes(
        { node, reboots: rebootsNodes(spec.action), targets, drained, homes, returns },
        evacuation,
      ),
      ...describeToolRisks([...tieBreaks.map(({ kind }) => kind), ...toolTiesOf(leftToHa, drain.settings)]),
      ...replicaNotes(drain, leftToHa),
      ...decision.notes,
      ...(decision.waysAroundShutdown ? [adviseAgainstShutdown(decision.waysAroundShutdown)] : []),
      ...returnNotes(returnPlan, dueHomes, finalCluster, leftToHa),
      ...leftToHa.flatMap((guest) => tiesAtRiskByHa(guest, drain)),
    ],
  };
  const after = { cluster: finalCluster, homes: withoutPromises(homes), followsOtherTurns: true };
  return { turn, after, staysBlocked: isBlockedForGood(drainQuestion, stuck, drain.cluster) };
}

/** Returns all migrations after a node's reboot as one plan, or undefined if no guest is to return. */
async function previewReturn(
  returning: Homes,
  colocated: Homes,
  policy: PolicySpec,
  drained: Cluster,
  plan: (guests: Homes, cluster: Cluster) => Promise<LivePlan>,
): Promise<LivePlan | undefined> {
  if (returning.size === 0) return undefined;
  const fullPlan = await plan(returning, drained);
  const groups = priorityGroups(returning, colocated, fullPlan, policy);
  if (groups.length === 0) return fullPlan;
  const migrations: PlannedMigration[] = [];
  let lastPlan = fullPlan;
  for (const guests of [...groups, returning]) {
    lastPlan = await plan(guests, predictAfterRun(fullPlan.cluster, targetsOf(migrations)));
    migrations.push(...lastPlan.plan.migrations);
  }
  return { ...lastPlan, cluster: fullPlan.cluster, plan: { ...lastPlan.plan, migrations } };
}

/**
 * Says if the turn fits no window, and names the backup job before the first turn, which is the only turn whose time is known.
 * Its plan stays the one after the job, because the user consents to what happens to each guest.
 */
async function waitsOfTurn(
  question: TurnQuestion,
  { followsOtherTurns }: Projection,
  { proxmoxTime }: Inventory,
  planning: Planning,
): Promise<readonly Wait[]> {
  const { windows } = question.spec;
  if (windowProblem(windows) !== undefined) return [];
  const time = earliestOpenTime(windows, proxmoxTime);
  const reboot = timeTurn(question, time);
  const risk = followsOtherTurns
    ? undefined
    : await whyBackupIsAtRisk(planning, { ...question, reboot, time });
  // Until the window opens, guests and jobs may change, so the preview names the conflict without failing a check.
  return [reboot?.fit.shortage, risk?.stalled ? { ...risk, stalled: false } : risk].filter(
    (why) => why !== undefined,
  );
}

function unreadTurn(node: string, detail: string): NodeTurn {
  return {
    node,
    migrations: [],
    guests: [],
    stuck: [],
    proposed: [],
    targets: [],
    obstacles: [],
    unreadDetail: detail,
    brokenTies: [],
    returnsHome: true,
    notes: [],
  };
}

/** HA moves its guests last, so its forecasts include the plan's migrations. */
function filledTargets(node: string, { plan }: LivePlan, { forecasts }: HaEvacuation): NodeTurn['targets'] {
  const names = new Set(plan.migrations.map(({ target }) => target));
  const shares = new Map([
    ...plan.nodes
      .filter(({ name }) => names.has(name))
      .map(({ name, planned }) => [name, planned?.memoryUsedShare] as const),
    // Of two forecasts for a node, the fuller one comes last and wins.
    ...forecasts.flatMap(({ memoryShares }) => [...memoryShares]).sort(ascending(([, share]) => share)),
  ]);
  return [...shares]
    .sort(descending(([, share]) => share ?? 0))
    .map(([name, share]) => ({ node, name, memory: formatPercent(share) }));
}

function replicaNotes(drain: LivePlan, leftToHa: readonly Guest[]): readonly string[] {
  const targets = targetsOf(drain.plan.migrations);
  const leavers = [...movesOf(drain).map(({ guest }) => guest), ...leftToHa];
  return migrationReplicaNotes(leavers.map((guest) => ({ guest, target: targets.get(guest.vmid) })));
}

/** HA knows no ties, and chooses the target itself. */
function tiesAtRiskByHa(guest: Guest, { cluster, settings }: LivePlan): readonly string[] {
  const ties = cluster.nodes
    .filter(({ name }) => name !== guest.node)
    .flatMap(({ name }) => tiesAgainst(guest, name, { cluster, settings }));
  const duration = isReturnedByHa(guest) ? ' until it brings it back' : ', and will not bring it back';
  return unique(ties.map(({ detail }) => detail)).map(
    (harm) => `HA may break a tie of ${vmidAndName(guest)}${duration}: ${harm}.`,
  );
}

/** A tie that the maintenance's own list accepts is named too, because a user may answer the preview with that consent. */
function brokenTies(drain: LivePlan, { migration }: NodeMaintenanceSpec): NodeTurn['brokenTies'] {
  const ignoredTies =
    migration?.ignoreTies?.filter((kind) => !needsConsent(kind)) ?? drain.settings.ignoredTies;
  return movesOf(drain, ignoredTies)
    .sort(ascending(({ guest }) => guest.vmid))
    .flatMap(({ guest: { vmid, name }, ties }) =>
      [...indexBy(ties, ({ detail }) => detail).values()].map(({ kind, detail }) => ({
        vmid,
        name,
        kind,
        detail,
      })),
    );
}
