import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import type { Wait } from '../../api/wait.ts';
import { doubtZfsCache } from '../../balancing/diagnostics/unstated-cache.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { ascending, unique } from '../../lib/collections.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { assessObstacles, type NodeSurvey } from '../checks/obstacles.ts';
import { adviseRemedy } from '../state/advice.ts';
import type { PreRebootFacts } from '../state/before-reboot.ts';
import type { HomeWays } from '../state/ha-advice.ts';
import type { KubernetesShutdown } from '../state/kubernetes-shutdown.ts';
import { namesNodeAlone } from '../state/maintenance-mode.ts';
import type { LeavingGuest } from '../state/stuck-guests.ts';
import { withGuessAdvice } from './guessed-disks.ts';
import { waysAroundShutdown, withWaysFromHome } from './ha-ways-out.ts';
import type { ShutdownCandidate } from './leaving-guests.ts';
import { findOneWayGuests } from './one-way-ties.ts';
import { describeOwnGuests, ownContainers, withOwnReason, withoutOwnShutdown } from './own-guests.ts';
import { leavingInPlace, type PlannedGuests, type PlanSource, planGuests } from './plan-guests.ts';
import type { RoomQuestion } from './room-shortage.ts';
import { withCopyLimit } from './shutdown-consent.ts';

/** Where a decision gets its facts from: the cluster as it is, or as a preview predicts it. */
export interface DrainSource extends PlanSource {
  /** Says which guests Kubernetes lets go down with the node, given those that cannot move. */
  checkShutdown(bound: readonly Guest[], cluster: Cluster): Promise<KubernetesShutdown>;
}

export interface DrainDecision
  extends Pick<PreRebootFacts, 'guests' | 'shutDown' | 'notes' | 'cacheAdvice'>,
    Pick<PlannedGuests, 'leftToHa' | 'evacuation' | 'proposed'> {
  /** Why each guest of `shutDown` does not move, as a phrase. */
  readonly shutDownReasons: ReadonlyMap<number, string>;
  /** Set if guests that go down could stay up without HA's failback. */
  readonly waysAroundShutdown: HomeWays | undefined;
  /** The plan without the guests that are shut down. */
  readonly drain: LivePlan;
  /** Drains the Kubernetes nodes before the reboot. */
  readonly evictPods: KubernetesShutdown['evictPods'];
  /** Every reason against taking the node down now, the most severe first. */
  readonly obstacles: readonly Wait[];
}

const MAX_SHUT_DOWN = MAINTENANCE_LIMITS['reboot.guests'];
/** How often a decision may choose the guests that go down to make room. Each choice takes plans. */
const MAX_CHOICES = 3;
/** Why a guest goes down although it could move (see `HostGuests.unbound`). */
const ALREADY_DRAINED = 'its Kubernetes node is already drained for the shutdown';

/** Decides what happens to each guest of a node, and what blocks it. The maintenance and its preview call this. */
export async function decideDrain(question: RoomQuestion, source: DrainSource): Promise<DrainDecision> {
  const { node, spec, survey } = question;
  const { ownGuests = [] } = survey;
  const ownVmids = ownGuests.map(({ vmid }) => vmid);
  const settings = leavingInPlace(question.settings, ownContainers(ownGuests));
  const placement = { ...settings.placement, leavesNodeInMode: 'Never' } as const;
  const roundTrip = {
    ...question,
    settings: namesNodeAlone(spec, node) ? settings : { ...settings, placement },
  };
  const roundTripPlan = await planWithKubernetes(roundTrip, source, ownVmids);
  const oneWay = findOneWayGuests(node, roundTripPlan);
  const finalQuestion = oneWay ? withOneWayTies(roundTrip, oneWay.vmids) : roundTrip;
  const guestPlan = oneWay ? await planWithKubernetes(finalQuestion, source, ownVmids) : roundTripPlan;
  const { bound, leftToHa, evacuation, drain, proposed, kubernetes } = guestPlan;
  const leavers = withWaysFromHome(finalQuestion, guestPlan);
  const ways = waysAroundShutdown(finalQuestion, guestPlan);
  const { cluster, plan } = drain;
  const mayLackMemory =
    guestPlan.lacksMemory || ways !== undefined || leavers.some(({ why }) => why?.ways?.canHaMove === false);
  const cacheAdvice = mayLackMemory ? doubtZfsCache(cluster, question.settings)?.advice : undefined;
  const shutDown = kubernetes.vmids.toSorted((one, other) => one - other).slice(0, MAX_SHUT_DOWN);
  const leaves = ({ vmid }: Pick<Guest, 'vmid'>) => !shutDown.includes(vmid);
  // A bound guest that may not go down keeps its node waiting.
  const sparedGuests = bound.map(({ guest: { vmid, name }, why, permissions }): LeavingGuest => {
    const cause = kubernetes.kept.get(vmid) ?? `a reboot shuts down at most ${MAX_SHUT_DOWN} guests`;
    const message = `${cause}, and ${why.message}`;
    return { vmid, name, why: { ...why, message, stalled: true, remedies: permissions ?? ['ActOnGuests'] } };
  });
  const reasons = new Map(
    bound.map(({ guest: { vmid, name }, why }) => [
      vmid,
      withGuessAdvice({ vmid, name, why }, drain).why?.message,
    ]),
  );
  const kubernetesAdvice = adviseMigration(
    bound.filter(({ guest }) => !leaves(guest)),
    survey.program,
  );
  const { obstacles, notes } = assessObstacles({
    ...survey,
    node,
    cluster,
    spec,
    kubernetes: kubernetes.clusters,
    kubernetesAdvice,
  });
  return {
    guests: [
      ...leavers.map((guest) => withOwnReason(withGuessAdvice(guest, drain), ownGuests)),
      ...sparedGuests,
    ]
      .filter(leaves)
      .sort(ascending(({ vmid }) => vmid)),
    shutDown,
    shutDownReasons: new Map(shutDown.map((vmid) => [vmid, reasons.get(vmid) ?? ALREADY_DRAINED])),
    waysAroundShutdown: ways,
    cacheAdvice,
    proposed,
    leftToHa,
    evacuation,
    drain: { ...drain, plan: { ...plan, migrations: plan.migrations.filter(leaves) } },
    evictPods: kubernetes.evictPods,
    obstacles: obstacles.concat(kubernetes.obstacle ?? []),
    notes: [
      ...present([oneWay && `${oneWay.reason}.`]),
      ...describeOwnGuests(ownGuests, node, cluster),
      ...kubernetes.notes,
      ...notes,
    ],
  };
}

/** Returns the question in which these tied guests leave only as they would for a drain. */
function withOneWayTies(
  { settings, ...question }: RoomQuestion,
  oneWayVmids: readonly number[],
): RoomQuestion {
  const placement = { ...settings.placement, roundTrips: { except: oneWayVmids } };
  return { ...question, settings: { ...settings, placement } };
}

/** Names the settings with which the Kubernetes nodes among these guests would migrate instead of going down. */
function adviseMigration(
  down: readonly ShutdownCandidate[],
  program: NodeSurvey['program'],
): string | undefined {
  const movableGuests = down.filter(({ guest, permissions }) => guest.kubernetesNode && permissions);
  if (movableGuests.length === 0) return undefined;
  const names = abbreviateList(movableGuests.map(({ guest }) => vmidAndName(guest)));
  const remedies = unique(movableGuests.flatMap(({ permissions = [] }) => permissions));
  return `Or let ${names} migrate: ${remedies.map((each) => adviseRemedy(program, each)).join(' ')}`;
}

/**
 * Plans the drain. If Kubernetes does not let a guest go down that was chosen to make room, it chooses others. If it
 * refuses a container whose copy takes long, that container moves after all.
 */
async function planWithKubernetes(
  question: RoomQuestion,
  source: DrainSource,
  spared: readonly number[],
  choicesLeft = MAX_CHOICES,
): Promise<PlannedGuests & { readonly kubernetes: KubernetesShutdown }> {
  const { spec, survey } = question;
  const settings = withCopyLimit(question.settings, { spec, haOnReboot: survey.impact.haOnReboot }, spared);
  const guestPlan = await planGuests({ ...question, settings }, source, spared);
  const shutdown = await source.checkShutdown(
    guestPlan.bound.map(({ guest }) => guest),
    guestPlan.drain.cluster,
  );
  const kubernetes = withoutOwnShutdown(shutdown, question.survey.ownGuests ?? []);
  const refusedVmids = guestPlan.bound
    .filter(
      ({ guest, why }) => why.reason === 'NoRoom' || (settings.containerCopyLimit && guest.type === 'lxc'),
    )
    .map(({ guest }) => guest.vmid)
    .filter((vmid) => kubernetes.kept.has(vmid) && !spared.includes(vmid));
  if (refusedVmids.length === 0 || choicesLeft === 1) return { ...guestPlan, kubernetes };
  return await planWithKubernetes(question, source, [...spared, ...refusedVmids], choicesLeft - 1);
}
