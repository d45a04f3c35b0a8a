import { ascending, descending } from '../../../lib/collections.ts';
import { memoryDemandBytes, nodesWithGuests } from '../../load/load.ts';
import {
  type Cluster,
  type ClusterNode,
  type Guest,
  onlineNodes,
  requiredMemoryBytes,
} from '../../model/cluster.ts';
import { isOpen } from '../../model/exclusions.ts';
import type { HaSchedulerName } from '../../model/high-availability.ts';
import { hasCapacity } from '../../optimize/problem/problem.ts';
import { deadlinesOf, type TimeCheck } from '../../optimize/state/deadlines.ts';
import { type FailoverModel, runningOn } from '../model/failover-model.ts';
import { haCountingModes } from '../model/ha-choice.ts';
import type { HaCounting } from '../model/ha-scheduler.ts';
import type { Loss } from '../model/loss.ts';
import {
  type GuestRestart,
  type LossPlacement,
  type UnplacedGuest,
  type WaitingGuest,
  worstAnswer,
} from '../model/verdict.ts';
import { recoverByHa } from './ha-recovery.ts';
import { openNodes, placeQuickly, staticObstacle } from './quick-placement.ts';
import { asRestarted, localDependency } from './restart.ts';
import { searchPlacement } from './search-placement.ts';
import { withoutUncertainObstacles } from './start-obstacle.ts';

/**
 * Finds where the guests of failed nodes would restart. HA-managed guests are placed first, then the guests
 * that an admin has to start. The result assumes that unreadable data hides no problem, so use
 * `assessFailover` for a reliable verdict.
 *
 * @param shouldStop The timeout for `searchPlacement`, which is only needed if the cluster is nearly full.
 */
export function placeAfterLoss(
  model: FailoverModel,
  loss: Loss,
  shouldStop: TimeCheck = () => false,
  scheduler: HaSchedulerName = model.cluster.ha.scheduler ?? 'basic',
): LossPlacement {
  const place = (assumed: FailoverModel) =>
    countingModesAfter(assumed, loss)
      .map((counting) =>
        placeOthers(assumed, loss, applyHaRecovery(assumed, loss, scheduler, counting), shouldStop),
      )
      .reduce(worsePlacement);
  const cautious = place(model);
  if (cautious.answer !== 'Unknown' || !cautious.unplaced.some(({ obstacle }) => obstacle)) return cautious;
  // An uncertain obstacle leaves the answer open only if the guests would fit without that obstacle.
  return worsePlacement(cautious, place(assumingGuestsStart(model, loss)));
}

/** Returns the placement with the worse answer, or the first if the answers are equal. */
function worsePlacement(one: LossPlacement, other: LossPlacement): LossPlacement {
  return {
    ...(worstAnswer([one, other]) === one.answer ? one : other),
    isCutShort: one.isCutShort || other.isCutShort,
  };
}

/** Returns the best case, in which no uncertain obstacle keeps a guest of the lost nodes from starting. */
function assumingGuestsStart(model: FailoverModel, { nodes }: Loss): FailoverModel {
  const guests = new Map(model.guests);
  for (const node of nodes) guests.set(node, (guests.get(node) ?? []).map(withoutUncertainObstacles));
  return { ...model, guests };
}

/** Returns the ways of counting that could give different results after this loss. */
function countingModesAfter(model: FailoverModel, loss: Loss): readonly HaCounting[] {
  if (!model.hasGuestsOutsideHa || !loss.nodes.some((node) => model.guests.get(node)?.some(({ ha }) => ha)))
    return ['Services'];
  return haCountingModes(model.online.filter(({ name }) => !loss.nodes.includes(name)));
}

/**
 * Groups the running guests of the lost nodes by the outcome of HA's recovery. The group `others` holds the
 * guests that an admin has to start manually.
 */
function applyHaRecovery(model: FailoverModel, loss: Loss, scheduler: HaSchedulerName, counting: HaCounting) {
  const running = new Set(runningOn(model, loss.nodes));
  const recoveries = recoverByHa(model, loss.nodes, scheduler, counting);
  const freeMemory = new Map(model.freeMemory);
  const restarts: GuestRestart[] = [];
  const unplaced: UnplacedGuest[] = [];
  const waiting: WaitingGuest[] = [];
  const others: Guest[] = [];
  for (const guest of running) {
    const recovery = recoveries.get(guest);
    if (recovery?.kind === 'Moved') {
      const { node, obstacle } = recovery;
      const freeBytes = freeMemory.get(node) ?? -1;
      if (obstacle || requiredMemoryBytes(guest) > freeBytes) {
        unplaced.push({ guest, haNode: node, ...(obstacle && { obstacle }) });
        continue;
      }
      freeMemory.set(node, freeBytes - memoryDemandBytes(guest));
      restarts.push({ guest, node, by: 'HA' });
      continue;
    }
    const bound = localDependency(guest, model.index);
    if (bound || recovery?.kind === 'KeptApart') waiting.push({ guest, why: bound ?? 'KeptApart' });
    else if (recovery) unplaced.push({ guest, haNode: undefined, obstacle: recovery.obstacle });
    else others.push(asRestarted(guest, model.index));
  }
  return { guests: running.size, freeMemory, restarts, unplaced, waiting, others };
}

function placeOthers(
  model: FailoverModel,
  loss: Loss,
  ha: ReturnType<typeof applyHaRecovery>,
  shouldStop: TimeCheck,
): LossPlacement {
  const { index, cluster, settings } = model;
  const lost = new Set(loss.nodes);
  const nodes = openNodes(model, loss.nodes);
  const first = placeQuickly(ha.others, model, loss.nodes, ha.freeMemory);
  const stuck = first.unplaced.flatMap((guest): readonly UnplacedGuest[] => {
    if (nodes.some((node) => !staticObstacle(guest, node, index))) return [];
    const obstacles = nodes.flatMap((node) => staticObstacle(guest, node, index) ?? []);
    const obstacle = obstacles.find(({ isUncertain }) => isUncertain) ?? obstacles[0];
    return obstacle ? [{ guest, haNode: undefined, obstacle }] : [];
  });
  const others = ha.others.filter((guest) => !stuck.some((each) => each.guest === guest));
  const quick = stuck.length === 0 ? first : placeQuickly(others, model, loss.nodes, ha.freeMemory);
  const found =
    quick.isProven || shouldStop()
      ? quick
      : searchPlacement(afterHa(model, lost, ha.restarts, others), lost, settings, shouldStop);
  const blocked = [...ha.unplaced, ...stuck];
  const unplaced = [...blocked, ...found.unplaced.map((guest) => ({ guest, haNode: undefined }))];
  const isUndecided = found.unplaced.length > 0 && !found.isProven;
  const isCertain =
    cluster.nodes.every(({ name, availability }) => availability !== 'Unknown' || lost.has(name)) &&
    (blocked.some(({ obstacle }) => !obstacle?.isUncertain) || (found.unplaced.length > 0 && found.isProven));
  const waiting = [...ha.waiting, ...found.keptApart.map((guest) => ({ guest, why: 'KeptApart' as const }))];
  return {
    loss,
    answer: unplaced.length === 0 ? 'Yes' : isCertain ? 'No' : 'Unknown',
    guests: ha.guests,
    restarts: [...ha.restarts, ...found.restarts],
    migrations: found.migrations,
    unplaced: unplaced.sort(descending(({ guest }) => requiredMemoryBytes(guest))),
    waiting: waiting.sort(ascending(({ guest }) => guest.vmid)),
    isCutShort: isUndecided && deadlinesOf(shouldStop).isStopped(),
  };
}

/**
 * Returns the cluster after HA's recovery. Only the guests in `others` remain on the lost nodes.
 *
 * @param others The guests that an admin has to start.
 */
function afterHa(
  { cluster: { nodes, guests, ...cluster }, settings }: FailoverModel,
  lost: ReadonlySet<string>,
  restarts: readonly GuestRestart[],
  others: readonly Guest[],
): Cluster {
  const arrived = restarts.map(({ guest, node }) => ({ ...guest, node }));
  const loads = arrived.map((guest) => ({ ...guest, memoryBytes: memoryDemandBytes(guest) }));
  // If a lost node has no statistics, copy them from another node. Otherwise the planner would ignore the
  // lost node's guests.
  const isKnown = (node: ClusterNode) => node.availability === 'Online' && hasCapacity(node);
  const template = onlineNodes({ nodes }).find(hasCapacity);
  const measurable = (node: ClusterNode): ClusterNode =>
    template === undefined || isKnown(node)
      ? node
      : { ...template, name: node.name, stats: { ...template.stats, cpuModel: '', cpuFlags: [] } };
  return {
    ...cluster,
    nodes: nodesWithGuests(
      loads,
      nodes.filter(({ name }) => lost.has(name) || isOpen(name, settings)),
    ).map((node) => (lost.has(node.name) ? measurable(node) : node)),
    guests: [...guests.filter(({ node }) => !lost.has(node)), ...arrived, ...others],
  };
}
