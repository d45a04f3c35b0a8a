import { describeWait } from '../../api/wait.ts';
import { toolTiesOf } from '../../balancing/constraints/node-ties.ts';
import { type BoundGuest, findBoundGuests } from '../../balancing/diagnostics/bound-guests.ts';
import { type ExplainedGuests, explainGuests } from '../../balancing/diagnostics/explained-guests.ts';
import { assessMovability, type Movability } from '../../balancing/diagnostics/movability.ts';
import { type PermissionRemedy, remedyFor } from '../../balancing/diagnostics/remedy.ts';
import { withExaminations } from '../../balancing/model/cluster.ts';
import { describeEstimate, describeRemainingWork, wholeJob } from '../../balancing/model/forecast.ts';
import { withNodesInMode } from '../../balancing/model/maintenance-mode.ts';
import type { PlacementProblem, Plan } from '../../balancing/model/plan.ts';
import { describeLoadFindings } from '../../balancing/model/plan-findings.ts';
import { lacksData } from '../../balancing/model/plan-result.ts';
import { adviseOnTools } from '../../balancing/model/tool-ties.ts';
import { sumBy } from '../../lib/collections.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';
import { describeGuestsInMode } from '../../maintenance/state/maintenance-mode.ts';
import { bulkShutdownWait } from '../../migrations/bulk-shutdown.ts';
import { NO_OTHER_MIGRATIONS } from '../../migrations/migration-context.ts';
import { examineIfFew } from '../../migrations/plan/examine-guests.ts';
import { forecastRounds } from '../../migrations/plan/forecast-rounds.ts';
import type { LivePlan, Planning } from '../../migrations/plan/plan-migrations.ts';
import { findEmptying } from '../../migrations/record/emptied-nodes.ts';
import { unavailableTargetsFor } from '../../policy/evaluation/awaited-targets.ts';
import { oftenOffQuery, oftenOffTargets } from '../../policy/evaluation/often-off-targets.ts';
import { type PolicyRequest, planPolicy, withEndedMigrations } from '../../policy/evaluation/plan-policy.ts';
import { describeExemptPlan } from '../../policy/status/daily-limit-notes.ts';
import { type DataProblem, dataProblem } from '../../policy/status/data-problem.ts';
import { describeImpasse } from '../../policy/status/empty-plan.ts';
import { describeUnmet, fieldOf, problemsBesideImpasse } from '../../policy/status/placement-messages.ts';
import { describePlanningTimeout } from '../../policy/status/policy-conditions.ts';
import { summarizeMovability } from '../../presentation/movability-summary.ts';
import { type Examinations, type LoadedCluster, settingsOf } from '../connection/loaded-cluster.ts';
import { withOwnContainers } from '../maintenance/own-guest.ts';
import { cslbCommand } from '../state/place-options.ts';
import { planningFor } from './loaded-planning.ts';
import { drainsIn, type MaintenancePreview, withoutDrainedNodes } from './maintenance-preview.ts';
import { cannotFinish, describeMaintenance } from './maintenance-text.ts';

const MAX_NOTES_PER_KIND = 5;
const MAX_COMPARED_MIGRATIONS = 100;
const NO_QUORUM = 'The cluster has no quorum: nothing may be migrated.';

/** What a command has found out about a plan. The table, Markdown, JSON and the web UI all render this. */
export interface PlanPreview {
  /** The cluster as its policy sees it while the maintenances hold their nodes. */
  readonly cluster: LoadedCluster;
  /** The plan, whose later rounds are in its forecast. Programs read this. */
  readonly plan: Plan;
  /** The plan together with its later rounds. People are shown this. */
  readonly job: Plan;
  readonly maintenances: readonly MaintenancePreview[];
  readonly guests: ExplainedGuests;
  readonly movability: Movability;
  readonly boundGuests: readonly BoundGuest[];
  /** How to let the guests move that another tool manages, if there are any. An impasse has its own advice. */
  readonly toolAdvice: string | undefined;
  readonly remedy: PermissionRemedy | undefined;
  /** The cause and the remedy of an exhausted plan. */
  readonly impasse: string | undefined;
  /** Everything else that limits the plan. */
  readonly notes: readonly string[];
  /** The notes that neither the plan's summary nor its conditions repeat. */
  readonly notesBesideStatus: readonly string[];
  /** Why the plan may differ from the one for a quorate cluster that was read in full. */
  readonly doubts: readonly string[];
  /** What the operator's condition `DataComplete` would report. */
  readonly dataProblem: DataProblem | undefined;
  /** Set if the state file of `cslb balance` has a relief that waits for a window. */
  readonly hasKeptRelief?: true;
}

/** How far `--compare` follows the rounds of Cslb: up to `maxMigrations`, or beyond it. */
export type ComparedExtent = 'OnePlan' | 'WholeJob';

/**
 * Makes the plan of a policy that has no status yet.
 *
 * @param earlier The guests that were already examined. Planning reads only some guests, so these explain why
 *   the others stay. With `ReadIfFew`, the others are read after planning, unless there are many.
 * @param compared Set for `--compare`, which plans as if the job started at once.
 */
export async function previewPlan(
  loaded: LoadedCluster,
  maintenances: readonly MaintenancePreview[],
  earlier: Examinations | 'ReadIfFew',
  compared?: ComparedExtent,
): Promise<PlanPreview> {
  const cluster = withoutDrainedNodes(loaded, maintenances);
  const examinations = new Map(earlier === 'ReadIfFew' ? [] : earlier);
  const planning = planningFor(cluster, (vmid, examination) => examinations.set(vmid, examination));
  let others: Promise<Examinations> | undefined;
  // These examinations are kept apart, because they have no bearing on the plan or on `--strict`.
  const examineOthers = () => {
    const unread = cluster.inventory.cluster.guests.filter(
      (each) => !examinations.has(each.vmid) && cluster.hasExamination(each),
    );
    others ??=
      earlier === 'ReadIfFew' ? examineIfFew(unread, cluster.examine) : Promise.resolve(examinations);
    return others;
  };
  const { livePlan, inventory, unavailableTargets } = await planLoadedCluster(
    cluster,
    { ...planning, examineOthers },
    { status: {}, ignoresWaits: compared !== undefined },
  );
  const { settings, clusterWithCooldowns } = livePlan;
  // The doubts come first, because what is read from here on has no bearing on the plan.
  const doubts = doubtsAbout(cluster, examinations);
  const plan = inventory.quorate
    ? await forecastRounds(
        planning,
        { inventory, isRequested: false },
        compared === 'WholeJob' ? asWholeJob(livePlan, examinations) : livePlan,
      )
    : neverBalanced(livePlan.plan);
  const job = wholeJob(plan);
  const problems = problemsBesideImpasse(plan);
  const besideStatus = problems.filter(({ kind }) => kind !== 'Conflict' || lacksData(plan.result));
  const targetNotes = shortened(
    unavailableTargets
      .filter(({ node }) => node !== plan.impasse?.awaitedTarget)
      .map(({ node, reason }) => `${node} ${reason}.`),
    'more nodes receive no guests.',
  );
  // The notes on the input must not depend on the other guests, which are read next.
  const remarks = {
    notes: [...notesOnInput(job, cluster, problems), ...targetNotes],
    notesBesideStatus: [
      ...notesOnInput(job, cluster, besideStatus),
      ...targetNotes,
      ...present([describeEstimate(plan)]),
    ],
    doubts,
  };
  const known = withExaminations(
    clusterWithCooldowns,
    new Map([...examinations, ...(await examineOthers())]),
  );
  const options = { hasVmPreconditions: cluster.unseen().length === 0 };
  const movability = assessMovability(known, settings, options);
  const boundGuests = findBoundGuests(known, settings, options);
  const running = known.guests.filter(({ status }) => status === 'running');
  return {
    cluster,
    plan,
    job,
    maintenances,
    guests: explainGuests(known, job, settings),
    movability,
    boundGuests,
    remedy: remedyFor(boundGuests, settings),
    toolAdvice: adviseOnTools(running, toolTiesOf(running, settings), settings),
    ...remarks,
    notes: [
      ...remarks.notes,
      ...notesOnResult(plan, boundGuests.length > 0 && boundGuests.length === movability.guests),
    ],
    impasse: describeImpasse(plan),
    dataProblem: dataProblem(livePlan.cluster, livePlan.plan.skipped),
  };
}

/** Makes the policy's next plan. It also returns the inventory and the unavailable targets that went into it. */
export async function planLoadedCluster(
  { policy: { spec }, user, terms, historySource, ...cluster }: LoadedCluster,
  planning: Planning,
  request: Pick<PolicyRequest, 'status' | 'ignoresWaits' | 'skipsAdvice'>,
) {
  const inventory = {
    ...cluster.inventory,
    cluster: await withOwnContainers(cluster.inventory.cluster, spec, cluster.findOwnGuests),
  };
  const now = inventory.proxmoxTime;
  const others = NO_OTHER_MIGRATIONS;
  const status = withEndedMigrations({ spec, status: request.status, inventory }, undefined, now);
  const unavailableTargets = [
    ...unavailableTargetsFor(spec, findEmptying(inventory, { user, status: request.status, others, now })),
    ...oftenOffTargets(await cluster.oftenOffNodes(oftenOffQuery(spec, inventory))),
  ];
  const livePlan = await planPolicy(
    { ...planning, terms, historySource },
    { ...request, inventory, spec, status, others, unavailableTargets, isRequested: false },
    {},
  );
  return { livePlan, inventory, unavailableTargets };
}

/** Prepares a forecast over many plans. It gets all examinations at once, because each surprise repeats every round. */
function asWholeJob(livePlan: LivePlan, examinations: Examinations): LivePlan {
  const maxJobMigrations = Math.max(MAX_COMPARED_MIGRATIONS, livePlan.settings.maxMigrations);
  return {
    ...livePlan,
    cluster: withExaminations(livePlan.cluster, examinations),
    settings: { ...livePlan.settings, maxJobMigrations },
  };
}

/** Whether nothing would be migrated, and the user should free guests before anything else. */
export function isBlockedByBoundGuests({ plan, movability }: PlanPreview): boolean {
  if (plan.migrations.length > 0 || plan.result.kind === 'Balanced') return false;
  return plan.impasse?.permissions !== undefined || summarizeMovability(movability)?.isFew === true;
}

/** Withdraws the result `Balanced`. A node without quorum cannot tell what the other nodes are running. */
function neverBalanced(plan: Plan): Plan {
  const reason = 'The load of the nodes is unknown until the cluster has quorum';
  return plan.result.kind === 'Balanced' ? { ...plan, result: { kind: 'Undecided', reason } } : plan;
}

/** Counts the migrations of the policy and of the drains. */
export function countMigrations({ job, maintenances }: PlanPreview): number {
  return sumBy([job, ...drainsIn(maintenances)], ({ migrations }) => migrations.length);
}

/** Returns the findings on which `--strict` fails. */
export function warningsOf({ plan, doubts, maintenances }: PlanPreview): readonly string[] {
  return present([
    ...doubts,
    plan.result.kind === 'Undecided' && `${plan.result.reason}.`,
    // That a node has a ZFS cache is only a guess, and no mistake in the policy.
    ...plan.problems.filter(({ kind }) => kind !== 'UnstatedCache').map(describeProblem),
    ...maintenances.filter(cannotFinish).map(describeMaintenance),
  ]);
}

function doubtsAbout(
  { inventory, hasExamination }: LoadedCluster,
  examinations: Examinations,
): readonly string[] {
  const unread = inventory.cluster.guests.flatMap((guest) => {
    const examination = examinations.get(guest.vmid);
    if (examination?.kind === 'Unread') return [`${guest.vmid} (${examination.detail})`];
    return guest.status === 'running' && !hasExamination(guest)
      ? [`${guest.vmid} (not in the snapshot)`]
      : [];
  });
  return present([
    !inventory.quorate && NO_QUORUM,
    inventory.bulkShutdown && describeWait(bulkShutdownWait(inventory.bulkShutdown)),
    dataProblem(inventory.cluster)?.message,
    unread.length > 0 &&
      `${countOf(unread.length, 'guest')} could not be read: ${abbreviateList(unread, 3)}.`,
  ]);
}

function notesOnInput(plan: Plan, loaded: LoadedCluster, listed: Plan['problems']): readonly string[] {
  const { inventory, unseen, assumed, hasExamination, placeArgs } = loaded;
  const { cluster, quorate } = inventory;
  const settings = settingsOf(loaded);
  const absent = withNodesInMode(cluster, settings).nodes.flatMap((node) =>
    node.availability === 'Online' ? [] : [`${node.name} takes no part: ${node.detail}.`],
  );
  const unreadable = cluster.unreadable.map(({ vmid, detail }) => `Guest ${vmid} is left alone: ${detail}.`);
  const problems = listed.map(describeProblem);
  const unexamined = plan.migrations
    .filter(({ vmid, type, source }) => !hasExamination({ vmid, type, node: source }))
    .map(({ vmid }) => String(vmid));
  return present([
    ...unseen(),
    !quorate && NO_QUORUM,
    inventory.bulkShutdown && describeWait(bulkShutdownWait(inventory.bulkShutdown)),
    ...shortened(absent, 'more nodes take no part.'),
    ...describeGuestsInMode({ cluster, settings }, (node) => cslbCommand(['drain', node], placeArgs)),
    ...shortened(unreadable, 'more guests are left alone because they could not be read.'),
    assumed(),
    unexamined.length > 0 &&
      (unexamined.length === plan.migrations.length
        ? "Each guest's own configuration and preconditions were not examined and are assumed to be harmless."
        : `The configuration or preconditions of ${abbreviateList(unexamined)} are assumed to be harmless.`),
    ...shortened(problems, 'more parts of the policy cannot be satisfied.'),
    describeExemptPlan(plan),
    quorate &&
      plan.postponed &&
      `maxMigrationsPerDay leaves ${countOf(plan.postponed.length, 'more guest')} for a later day.`,
  ]);
}

function describeProblem({ kind, subject, reason }: PlacementProblem): string {
  if (kind === 'UnstatedCache') return reason;
  if (kind === 'Unmatched') return `Warning: In ${fieldOf(kind)}, \`${subject}\` ${reason}.`;
  return `In ${fieldOf(kind)}, ${subject} ${reason}.`;
}

/** @param areAllBound Whether no guest can move, which explains an empty plan under any strategy. */
function notesOnResult(plan: Plan, areAllBound: boolean): readonly string[] {
  return present([
    plan.result.kind === 'Undecided' && `${plan.result.reason}.`,
    describeUnmet(plan),
    ...describePlanningTimeout(plan),
    describeEstimate(plan),
    describeRemainingWork(plan),
    ...(plan.impasse ? [] : [...describeLoadFindings(plan), !areAllBound && plan.advice?.message]),
  ]);
}

function shortened(messages: readonly string[], more: string): readonly string[] {
  if (messages.length <= MAX_NOTES_PER_KIND) return messages;
  return [...messages.slice(0, MAX_NOTES_PER_KIND), `${messages.length - MAX_NOTES_PER_KIND} ${more}`];
}
