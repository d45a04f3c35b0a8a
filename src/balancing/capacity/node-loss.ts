import { present } from '../../lib/listing.ts';
import type { Cluster } from '../cluster.ts';
import type { TimeCheck } from '../optimize/search.ts';
import type { BalanceSettings, NodeLoss } from '../plan.ts';
import { assessFailover } from './failover.ts';
import { describeBooting, describeCpuShortage, summarizeFailover } from './failover-summary.ts';
import { type KnownCluster, knowCluster } from './known-cluster.ts';
import { isDomain, type Loss, policyLosses } from './loss.ts';
import type { Sizing } from './sizing.ts';
import { placeAfterLoss } from './survive-loss.ts';
import type { LossPlacement } from './verdict.ts';

/** Clusters of more than 25 nodes have more pairs than this. */
const MAX_PAIRS = 300;

/** The failover capacity that a cluster has, and that a change should not use up. */
export interface FailoverCapacity {
  readonly sizing: Sizing;
  /** The losses for which there is enough memory. */
  readonly placements: readonly LossPlacement[];
}

/**
 * Runs the failover check for a policy. `capacity` is defined if there is enough memory for every node loss.
 * That capacity is worth keeping even if the check fails for another reason.
 */
export function judgeNodeLoss(
  cluster: Cluster,
  settings: BalanceSettings,
  shouldStop: TimeCheck = () => false,
): { readonly nodeLoss: NodeLoss; readonly capacity: FailoverCapacity | undefined } {
  const known = knowCluster(cluster, settings);
  const all = policyLosses(cluster, settings.placement);
  const isPair = (loss: Loss) => loss.nodes.length > 1 && !isDomain(loss);
  const [pairs, others] = [all.filter(isPair), all.filter((loss) => !isPair(loss))];
  const losses = pairs.length > MAX_PAIRS ? [...others, ...heaviestFirst(pairs, known)] : all;
  const failover = assessFailover(known, losses, { shouldStop, maxLosses: others.length + MAX_PAIRS });
  const { answer, verdicts, worst, unchecked, isCutShort } = failover;
  const note = answer === 'Yes' ? describeCpuShortage(known, failover) : describeBooting(known.resized);
  const nodeLoss: NodeLoss = {
    survives: answer,
    cause: worst?.problems[0]?.cause ?? (unchecked > 0 ? 'Search' : undefined),
    message: present([summarizeFailover(failover), note]).join(' '),
    isCutShort,
  };
  if (unchecked > 0) return { nodeLoss, capacity: undefined };
  const capacity = capacityOf(verdicts, {});
  if (capacity || known.resized.length === 0) return { nodeLoss, capacity };
  // Retry with actual memory use, so that a rebooting guest does not allow plans to use up the capacity.
  const sizing = { configured: 'None' } as const;
  const current = knowCluster(cluster, settings, sizing);
  const placements = losses.flatMap((loss) =>
    shouldStop() ? [] : [placeAfterLoss(current, loss, shouldStop)],
  );
  return {
    nodeLoss,
    capacity: placements.length < losses.length ? undefined : capacityOf(placements, sizing),
  };
}

function capacityOf(all: readonly LossPlacement[], sizing: Sizing): FailoverCapacity | undefined {
  const hasMemory = ({ homeless }: LossPlacement) => homeless.every(({ obstacle }) => obstacle);
  return all.every((each) => hasMemory(each) || isDomain(each.loss))
    ? { sizing, placements: all.filter(hasMemory) }
    : undefined;
}

/** Returns the first loss for which a change to the cluster may leave additional guests unplaced. */
export function findLostCapacity(
  changed: Cluster,
  settings: BalanceSettings,
  { sizing, placements }: FailoverCapacity,
  shouldStop: TimeCheck,
): Loss | undefined {
  const known = knowCluster(changed, settings, sizing);
  const down = new Set(placements.flatMap(({ homeless }) => homeless.map(({ guest }) => guest.vmid)));
  return placements.find(
    ({ loss }) =>
      shouldStop() ||
      placeAfterLoss(known, loss, shouldStop).homeless.some(({ guest }) => !down.has(guest.vmid)),
  )?.loss;
}

/** Sorts losses by the memory in use on their nodes. */
function heaviestFirst(losses: readonly Loss[], { online }: KnownCluster): readonly Loss[] {
  const used = new Map(online.map(({ name, figures }) => [name, figures.memoryUsedBytes]));
  const usedBy = (loss: Loss) => loss.nodes.reduce((sum, name) => sum + (used.get(name) ?? 0), 0);
  return losses.toSorted((one, other) => usedBy(other) - usedBy(one));
}
