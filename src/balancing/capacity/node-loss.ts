import { indexBy } from '../../lib/collections.ts';
import { present } from '../../lib/text/listing.ts';
import { failoverReplicaNotes } from '../constraints/replica-notes.ts';
import type { Cluster } from '../model/cluster.ts';
import type { NodeLoss, NodeVerdict } from '../model/failover-verdict.ts';
import { onlyRepairs } from '../model/goals.ts';
import type { BalanceSettings } from '../model/plan.ts';
import type { TimeCheck } from '../optimize/state/deadlines.ts';
import { assessFailover, type Failover } from './failover.ts';
import {
  describeBooting,
  describeCpuShortage,
  describeEffect,
  summarizeFailover,
  summarizeLoss,
} from './failover-summary.ts';
import { buildFailoverModel } from './model/failover-model.ts';
import { isDomain, isPair, type Loss, policyLosses } from './model/loss.ts';
import type { Sizing } from './model/sizing.ts';
import type { LossPlacement, UnplacedGuest } from './model/verdict.ts';
import { placeAfterLoss } from './recovery/place-after-loss.ts';

/** The failover capacity that a cluster has, and that a change should not use up. */
export interface FailoverCapacity {
  readonly sizing: Sizing;
  /**
   * Where guests would restart after each loss (a scenario in which some nodes fail). Losses that leave too
   * little memory are omitted.
   */
  readonly placements: readonly LossPlacement[];
}

/**
 * Runs the failover check for a policy. The returned `capacity` is defined if enough memory remains after
 * every node loss. Plans should preserve that capacity even if the check fails for another reason, such as
 * quorum.
 */
export function evaluateNodeLoss(
  cluster: Cluster,
  settings: BalanceSettings,
  shouldStop: TimeCheck = () => false,
): { readonly nodeLoss: NodeLoss; readonly capacity: FailoverCapacity | undefined } {
  const model = buildFailoverModel(cluster, settings);
  const losses = policyLosses(cluster, settings.placement);
  const failover = assessFailover(model, losses, { shouldStop });
  const { answer, verdicts, worst, unchecked, isCutShort } = failover;
  const note = answer === 'Yes' ? describeCpuShortage(model, failover) : describeBooting(model.resized);
  const nodeLoss: NodeLoss = {
    survives: answer,
    cause: worst?.problems[0]?.cause ?? (unchecked > 0 ? 'Search' : undefined),
    message: present([summarizeFailover(failover), ...failoverReplicaNotes(cluster), note]).join(' '),
    ...(worst?.problems[0] && { effect: describeEffect(worst.loss, worst.problems[0]) }),
    isCutShort,
    nodes: nodeVerdicts(failover),
  };
  // If the check timed out, ignore the losses of node pairs. Plans then still preserve the capacity to lose a
  // single node or a failure domain.
  const kept = unchecked > 0 ? losses.filter((loss) => !isPair(loss)) : losses;
  const checked = unchecked > 0 ? verdicts.filter(({ loss }) => !isPair(loss)) : verdicts;
  if (checked.length < kept.length) return { nodeLoss, capacity: undefined };
  const capacity = capacityOf(checked, {});
  // A maintenance restarts containers itself. Counted at their limits, they could not return to their empty home.
  const countsBooting = capacity !== undefined && !onlyRepairs(settings);
  if (countsBooting || model.resized.length === 0) return { nodeLoss, capacity };
  // Booting guests were counted at their configured memory, so retry with their actual usage. Otherwise a
  // single guest reboot could leave `capacity` undefined, and plans would stop preserving it.
  const sizing = { configured: 'None' } as const;
  const current = buildFailoverModel(cluster, settings, sizing);
  const placements = kept.flatMap((loss) =>
    shouldStop() ? [] : [placeAfterLoss(current, loss, shouldStop)],
  );
  return {
    nodeLoss,
    capacity: placements.length < kept.length ? undefined : capacityOf(placements, sizing),
  };
}

function capacityOf(all: readonly LossPlacement[], sizing: Sizing): FailoverCapacity | undefined {
  const hasMemory = ({ unplaced }: LossPlacement) => unplaced.every(({ obstacle }) => obstacle);
  return all.every((each) => hasMemory(each) || isDomain(each.loss))
    ? { sizing, placements: all.filter(hasMemory) }
    : undefined;
}

/**
 * Returns the first loss for which the `changed` cluster may be unable to restart a guest that could restart
 * before the change.
 */
export function findLostCapacity(
  changed: Cluster,
  settings: BalanceSettings,
  { sizing, placements }: FailoverCapacity,
  shouldStop: TimeCheck,
): Loss | undefined {
  const model = buildFailoverModel(changed, settings, sizing);
  const before = indexBy(
    placements.flatMap(({ unplaced }) => unplaced),
    ({ guest }) => guest.vmid,
  );
  // A guest whose obstacle is uncertain may well start, so it must keep its memory too.
  const isWorseOff = ({ guest, obstacle }: UnplacedGuest) =>
    !before.has(guest.vmid) || (before.get(guest.vmid)?.obstacle?.isUncertain && obstacle === undefined);
  return placements.find(
    ({ loss }) => shouldStop() || placeAfterLoss(model, loss, shouldStop).unplaced.some(isWorseOff),
  )?.loss;
}

/** Returns the verdicts for the losses of single nodes, leaving out node pairs and failure domains. */
export function nodeVerdicts({ verdicts }: Pick<Failover, 'verdicts'>): readonly NodeVerdict[] {
  return verdicts
    .filter(({ loss }) => !isPair(loss) && !isDomain(loss))
    .map((verdict) => {
      const { loss, answer, problems, guests, restarts } = verdict;
      const restartedByHa = restarts.filter(({ by }) => by === 'HA').length;
      return {
        name: loss.name,
        answer,
        cause: problems[0]?.cause,
        guests,
        restartedByHa,
        startedByHand: restarts.length - restartedByHa,
        message: summarizeLoss(verdict),
      };
    });
}
