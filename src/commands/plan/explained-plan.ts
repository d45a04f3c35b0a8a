import { explainGuests } from '../../balancing/diagnostics/explained-guests.ts';
import { assessMovability } from '../../balancing/diagnostics/movability.ts';
import { withExaminations } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import type { PlacementProblem, Plan } from '../../balancing/model/plan.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';
import { NO_OTHER_MIGRATIONS } from '../../migrations/migration-context.ts';
import { planPolicy, withEndedMigrations } from '../../policy/evaluation/plan-policy.ts';
import { describeUnmet, fieldOf } from '../../policy/status/placement-messages.ts';
import { dataProblem, describePlanningTimeout } from '../../policy/status/policy-conditions.ts';
import { summarizeMovability } from '../../presentation/movability-summary.ts';
import { strategyOf } from '../balance/balance-spec.ts';
import type { CommandIo } from '../command.ts';
import { readPolicyFile } from '../files/policy-file.ts';
import type { OptionValues } from '../option-table.ts';
import {
  chosenPolicy,
  type LoadedCluster,
  PLAN_TERMS,
  type PLANNED_CLUSTER_OPTIONS,
  type PlanOptions,
} from './cluster-source.ts';
import { planningFor } from './loaded-planning.ts';

const MAX_NOTES_PER_KIND = 5;
/** Each examination takes two or three requests. */
const MAX_OTHER_EXAMINATIONS = 100;
const NO_QUORUM = 'The cluster has no quorum: nothing may be migrated.';

export type ExplainedPlan = Awaited<ReturnType<typeof explainPlan>>;

/**
 * Reads `--policy` and `--strategy`. For an omitted option, `explainPlan` uses the snapshot's policy if there
 * is one, and otherwise the default policy.
 * @throws OperatorError `Usage` or `InvalidInput`
 */
export async function readPlanOptions(
  { policy, strategy, 'proxlb-tags': proxlbTags }: OptionValues<typeof PLANNED_CLUSTER_OPTIONS>,
  io: CommandIo,
): Promise<PlanOptions> {
  return {
    proxlbTags,
    strategy: strategy === undefined ? undefined : strategyOf(strategy),
    policy: policy === undefined ? undefined : await readPolicyFile(policy, io),
  };
}

/**
 * Returns the plan of a policy that has no status yet, with notes about everything that limits the plan.
 *
 * @param earlier Guest configurations and migration preconditions that were already read, by VMID. Planning
 *   reads only some guests, so this data is used to explain why the other guests stay on their nodes. With
 *   `ReadIfFew`, the other guests are read after planning, unless there are many.
 */
export async function explainPlan(
  cluster: LoadedCluster,
  options: PlanOptions,
  signal: AbortSignal,
  earlier: ReadonlyMap<number, GuestExamination> | 'ReadIfFew' = 'ReadIfFew',
) {
  const { inventory } = cluster;
  const policy = chosenPolicy(cluster, options);
  const { spec } = policy;
  const examinations = new Map(earlier === 'ReadIfFew' ? [] : earlier);
  const status = withEndedMigrations({ spec, status: {}, inventory }, undefined, inventory.proxmoxTime);
  const {
    plan: made,
    settings,
    clusterWithCooldowns,
  } = await planPolicy(
    planningFor(cluster, signal, (vmid, examination) => examinations.set(vmid, examination)),
    { inventory, spec, status, others: NO_OTHER_MIGRATIONS, isRequested: false, terms: PLAN_TERMS },
    {},
  );
  const remarks = {
    notes: [...notesOnInput(made, cluster, made.problems), ...notesOnResult(made)],
    /** The notes that neither the plan's summary nor its conditions repeat. */
    notesBesideStatus: notesOnInput(
      made,
      cluster,
      made.problems.filter(({ kind }) => kind !== 'Conflict' || made.result.kind === 'Undecided'),
    ),
    /** Why the plan may differ from the one for a quorate cluster that was read in full. */
    doubts: doubtsAbout(cluster, examinations),
  };
  // The remarks come first, because what is read from here on has no bearing on the plan.
  const others = earlier === 'ReadIfFew' ? await examineOthers(cluster, examinations) : [];
  const known = withExaminations(clusterWithCooldowns, new Map([...examinations, ...others]));
  const movability = assessMovability(known, settings, { hasVmPreconditions: cluster.unseen().length === 0 });
  return {
    /** The cluster's name. */
    name: cluster.name,
    made,
    ...remarks,
    movability,
    movabilitySummary: summarizeMovability(movability, cluster.allowanceTerms),
    policy,
    /** When the cluster was read. */
    time: inventory.proxmoxTime,
    guests: explainGuests(known, made, settings),
  };
}

/** Examines the running guests that planning has not read, if that takes only a moment. */
async function examineOthers(
  { inventory, hasExamination, examine }: LoadedCluster,
  examinations: ReadonlyMap<number, GuestExamination>,
) {
  const { guests } = inventory.cluster;
  const others = guests.filter(
    (each) => each.status === 'running' && !examinations.has(each.vmid) && hasExamination(each),
  );
  if (others.length > MAX_OTHER_EXAMINATIONS) return [];
  return await Promise.all(others.map(async (guest) => [guest.vmid, await examine(guest)] as const));
}

function doubtsAbout(
  { inventory, hasExamination }: LoadedCluster,
  examinations: ReadonlyMap<number, GuestExamination>,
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
    dataProblem(inventory.cluster)?.message,
    unread.length > 0 &&
      `${countOf(unread.length, 'guest')} could not be read: ${abbreviateList(unread, 3)}.`,
  ]);
}

function notesOnInput(
  plan: Plan,
  { inventory, unseen, assumed, hasExamination }: LoadedCluster,
  listed: Plan['problems'],
): readonly string[] {
  const { cluster, quorate } = inventory;
  const absent = cluster.nodes.flatMap((node) =>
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
    ...shortened(absent, 'more nodes take no part.'),
    ...shortened(unreadable, 'more guests are left alone because they could not be read.'),
    assumed(),
    unexamined.length > 0 &&
      (unexamined.length === plan.migrations.length
        ? "Each guest's own configuration and preconditions were not examined and are assumed to be harmless."
        : `The configuration or preconditions of ${abbreviateList(unexamined)} are assumed to be harmless.`),
    ...shortened(problems, 'more parts of the policy cannot be satisfied.'),
    quorate &&
      plan.postponed &&
      `maxMigrationsPerDay leaves ${countOf(plan.postponed.length, 'more guest')} for a later day.`,
  ]);
}

export function describeProblem({ kind, subject, reason }: PlacementProblem): string {
  return `In ${fieldOf(kind)}, ${subject} ${reason}.`;
}

function notesOnResult(plan: Plan): readonly string[] {
  return present([
    plan.result.kind === 'Undecided' && `${plan.result.reason}.`,
    describeUnmet(plan),
    ...describePlanningTimeout(plan),
    plan.result.kind === 'Exhausted' && `${plan.result.reason}.`,
    plan.advice?.message,
  ]);
}

function shortened(messages: readonly string[], more: string): readonly string[] {
  if (messages.length <= MAX_NOTES_PER_KIND) return messages;
  return [...messages.slice(0, MAX_NOTES_PER_KIND), `${messages.length - MAX_NOTES_PER_KIND} ${more}`];
}
