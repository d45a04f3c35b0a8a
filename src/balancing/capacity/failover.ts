import { formatBytes } from '../../lib/bytes.ts';
import { descending, partition, sumBy } from '../../lib/collections.ts';
import { abbreviateList, countOf } from '../../lib/text/listing.ts';
import { requiredMemoryBytes } from '../model/cluster.ts';
import type { FailoverAnswer, FailoverProblem } from '../model/failover-verdict.ts';
import { vmidAndName } from '../model/guest-name.ts';
import type { TimeCheck } from '../optimize/state/deadlines.ts';
import { assessOutage, type ClusterServices } from '../outage/assess-outage.ts';
import { findUnknowns } from './doubts.ts';
import { withLostStorage } from './lost-storage.ts';
import { type FailoverModel, runningOn } from './model/failover-model.ts';
import { isPair, type Loss } from './model/loss.ts';
import { type LossPlacement, type LossVerdict, type UnplacedGuest, worstAnswer } from './model/verdict.ts';
import { placeAfterLoss } from './recovery/place-after-loss.ts';
import { localDependency } from './recovery/restart.ts';
import { describeShortage, findRemedy } from './remedy.ts';

/**
 * The result of checking a cluster against a list of losses. A loss is a scenario in which one node, a pair
 * of nodes or a failure domain fails.
 */
export interface Failover {
  readonly answer: FailoverAnswer;
  /** The verdict for each checked loss, in the order given. */
  readonly verdicts: readonly LossVerdict[];
  /** The worst verdict, which determines `answer`. Undefined if the cluster survives every checked loss. */
  readonly worst: LossVerdict | undefined;
  /** The number of losses that were not checked. */
  readonly unchecked: number;
  /** The number of guests on offline nodes, which the verdicts leave out. */
  readonly offlineGuests: number;
  /** Whether the check timed out. */
  readonly isCutShort: boolean;
}

export interface FailoverLimits {
  /** The timeout for the whole check. */
  readonly shouldStop?: TimeCheck;
  /**
   * Starts a separate timeout for one loss, which limits the search for nodes on which its guests can
   * restart.
   */
  readonly startSearch?: () => TimeCheck;
  /** Called before each evaluation of a loss. `decided` is the number of losses that have a final verdict. */
  readonly onProgress?: ((decided: number, total: number) => void) | undefined;
}

/**
 * Decides whether the guests of lost nodes could restart elsewhere, based on quorum, Ceph, Proxmox HA and the
 * remaining capacity. The CLI, the condition `SurvivesNodeLoss` and the web UI all report this result.
 */
export function assessFailover(
  model: FailoverModel,
  losses: readonly Loss[],
  { shouldStop = () => false, startSearch = () => shouldStop, onProgress }: FailoverLimits = {},
): Failover {
  const hasMobileGuest = model.cluster.guests.some(
    (guest) => guest.status === 'running' && !localDependency(guest, model.index),
  );
  let decided = 0;
  function evaluate(loss: Loss, isOver: TimeCheck): LossVerdict {
    onProgress?.(decided, losses.length);
    const verdict = lossVerdict(model, placeAfterLoss(model, loss, isOver), hasMobileGuest, isOver);
    if (!verdict.isCutShort) decided += 1;
    return verdict;
  }
  // First check every loss with a quick greedy placement only. Otherwise one slow search could use up the
  // timeout before an obvious failure is found.
  const quick = new Map<Loss, LossVerdict>();
  for (const loss of byPriority(losses, model)) {
    if (shouldStop()) break;
    const verdict = evaluate(loss, () => true);
    quick.set(loss, verdict);
  }
  const verdicts = losses.flatMap((loss) => {
    const verdict = quick.get(loss);
    if (!verdict?.isCutShort || shouldStop()) return verdict ?? [];
    const isSearchOver = startSearch();
    return evaluate(loss, (fraction) => isSearchOver(fraction) || shouldStop(fraction));
  });
  const worst = worstOf(verdicts);
  const unchecked = losses.length - verdicts.length;
  return {
    answer: worst?.answer ?? (unchecked > 0 ? 'Unknown' : 'Yes'),
    verdicts,
    worst,
    unchecked,
    offlineGuests: model.offlineGuests.length,
    isCutShort: unchecked > 0 || verdicts.some(({ isCutShort }) => isCutShort),
  };
}

/**
 * Sorts losses by importance, in case the check times out. Single nodes and failure domains come first. Pairs
 * of nodes follow in descending order of used memory.
 */
function byPriority(losses: readonly Loss[], { online }: FailoverModel): readonly Loss[] {
  const used = new Map(online.map(({ name, stats }) => [name, stats.memoryUsedBytes]));
  const [pairs, others] = partition(losses, isPair);
  const sized = pairs.map((loss) => ({ loss, bytes: sumBy(loss.nodes, (name) => used.get(name) ?? 0) }));
  return [...others, ...sized.sort(descending(({ bytes }) => bytes)).map(({ loss }) => loss)];
}

/** Whether the loss stops the whole cluster or its storage, which makes placement irrelevant. */
export function stopsCluster({ problems }: Pick<LossVerdict, 'problems'>): boolean {
  return problems.some(
    ({ answer, cause, affectedPart }) =>
      answer === 'No' && affectedPart === undefined && (cause === 'Quorum' || cause === 'Ceph'),
  );
}

/**
 * Returns the worst verdict. A loss that stops the cluster ranks worst, followed by one that takes a
 * storage with it, and then by the loss whose unplaced guests need the most memory.
 */
function worstOf(verdicts: readonly LossVerdict[]): LossVerdict | undefined {
  const missing = ({ unplaced }: LossVerdict) => sumBy(unplaced, ({ guest }) => requiredMemoryBytes(guest));
  const losesStorage = ({ problems }: LossVerdict) => problems.some(({ cause }) => cause === 'Storage');
  const answer = worstAnswer(verdicts);
  return verdicts
    .filter((each) => answer !== 'Yes' && each.answer === answer)
    .sort(
      (one, other) =>
        Number(stopsCluster(other)) - Number(stopsCluster(one)) ||
        Number(losesStorage(other)) - Number(losesStorage(one)) ||
        missing(other) - missing(one) ||
        other.guests - one.guests,
    )[0];
}

function lossVerdict(
  model: FailoverModel,
  searched: LossPlacement,
  hasMobileGuest: boolean,
  isOver: TimeCheck,
): LossVerdict {
  const { placement, problems: storageProblems } = withLostStorage(model, searched);
  const { loss, waiting } = placement;
  const found = [
    ...outageProblems(loss, model.cluster.failoverFacts),
    ...storageProblems,
    ...overfullProblems(model, loss),
    ...findUnknowns(model, placement),
    ...placementProblems(model, placement, isOver),
    ...disarmedProblems(model, loss),
    ...(!hasMobileGuest && waiting.length > 0 ? [NOTHING_FAILS_OVER] : []),
  ];
  const problems = found.toSorted(descending(({ answer }) => Number(answer === 'No')));
  return {
    ...placement,
    answer: worstAnswer(problems),
    guests:
      placement.guests + model.cluster.unreadable.filter(({ node }) => loss.nodes.includes(node)).length,
    migrations: [...model.migrations, ...placement.migrations],
    ...(stopsCluster({ problems }) && { restarts: [], migrations: [] }),
    problems,
  };
}

const NOTHING_FAILS_OVER: FailoverProblem = {
  answer: 'No',
  cause: 'NoRestart',
  message: 'nothing restarts, because no guest of the cluster can start on another node',
  remedy: 'replicate their disks, or move them to shared storage',
};

const NOT_READ = { kind: 'Unreadable', detail: 'this run does not ask for them' } as const;
const OUTAGES = {
  Quorum: { No: 'the cluster loses its quorum', Unknown: 'the cluster may lose its quorum' },
  Ceph: { No: 'Ceph stops serving I/O', Unknown: 'Ceph may stop serving I/O' },
} as const;

function outageProblems(
  { nodes }: Loss,
  facts: ClusterServices = { quorum: NOT_READ, ceph: NOT_READ },
): readonly FailoverProblem[] {
  return assessOutage({ kind: 'Failure', nodes }, facts).objections.map(
    ({ subject, verdict, message, remedy, affectedPart }) => {
      const answer = verdict === 'Unsafe' ? 'No' : 'Unknown';
      const cause = subject === 'Quorum' ? subject : 'Ceph';
      if (affectedPart) return { answer, cause, message, remedy, affectedPart };
      return { answer, cause, message: `${OUTAGES[cause][answer]}. ${message}`, remedy };
    },
  );
}

function overfullProblems({ overfull }: FailoverModel, loss: Loss): readonly FailoverProblem[] {
  const left = overfull.filter(({ name }) => !loss.nodes.includes(name));
  if (left.length === 0) return [];
  const needs = left.map(
    ({ name, stats }) =>
      `${name} needs ${formatBytes(stats.memoryUsedBytes)} of ${formatBytes(stats.memoryTotalBytes)}`,
  );
  const message = `the other nodes cannot even hold their own guests: ${abbreviateList(needs, 3)}`;
  const shortage = describeShortage(
    left.map(({ name, stats }) => [name, stats.memoryUsedBytes - stats.memoryTotalBytes]),
  );
  return [{ answer: 'No', cause: 'Placement', message, remedy: `first ${shortage}` }];
}

function placementProblems(
  model: FailoverModel,
  placement: LossPlacement,
  isOver: TimeCheck,
): readonly FailoverProblem[] {
  const { answer, unplaced } = placement;
  if (answer === 'Yes') return [];
  const guests = countOf(unplaced.length, 'guest');
  const names = abbreviateList(
    unplaced.map(describeUnplaced),
    unplaced.some(({ obstacle }) => obstacle) ? 2 : 3,
  );
  if (answer === 'No') {
    const message = `${guests} ${unplaced.length === 1 ? 'has' : 'have'} no place to restart: ${names}`;
    return [{ answer, cause: 'Placement', message, remedy: findRemedy(model, placement, isOver) }];
  }
  const remedy = unplaced.find(({ obstacle }) => obstacle)?.obstacle?.remedy;
  const message = `${guests} may have no place to restart: ${names}`;
  return [{ answer, cause: remedy === undefined ? 'Search' : 'Data', message, remedy }];
}

function describeUnplaced({ guest, haNode, obstacle }: UnplacedGuest): string {
  const attempt = haNode === undefined ? [] : [`HA ${obstacle ? 'moves it to' : 'starts it on'} ${haNode}`];
  const why = [...attempt, ...(obstacle ? [obstacle.why] : [])].join(', but ');
  return `${vmidAndName(guest)} (${formatBytes(requiredMemoryBytes(guest))}${why === '' ? '' : `; ${why}`})`;
}

function disarmedProblems(model: FailoverModel, loss: Loss): readonly FailoverProblem[] {
  const { disarmed } = model;
  if (disarmed.size === 0 || !runningOn(model, loss.nodes).some(({ vmid }) => disarmed.has(vmid))) return [];
  const remedy = 'run `ha-manager crm-command arm-ha`';
  return [
    { answer: 'No', cause: 'NoRestart', message: 'HA restarts nothing, because HA is disarmed', remedy },
  ];
}
