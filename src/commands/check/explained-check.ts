import { assessFailover, type FailoverLimits } from '../../balancing/capacity/failover.ts';
import {
  describeBooting,
  describeCpuShortage,
  describeOvercommitment,
  summarizeFailover,
} from '../../balancing/capacity/failover-summary.ts';
import { buildFailoverModel } from '../../balancing/capacity/model/failover-model.ts';
import { type Loss, policyLosses, wholeDomains } from '../../balancing/capacity/model/loss.ts';
import { type NewNode, withNode } from '../../balancing/capacity/model/what-if.ts';
import { failoverReplicaNotes } from '../../balancing/constraints/replica-notes.ts';
import { findUnmatchedExclusions } from '../../balancing/diagnostics/unmatched-exclusions.ts';
import { doubtZfsCache } from '../../balancing/diagnostics/unstated-cache.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { unique } from '../../lib/collections.ts';
import { invalidInput } from '../../lib/errors.ts';
import { present } from '../../lib/text/listing.ts';
import { cpuTimeLimit } from '../../plan-worker/planning-time.ts';

import { examineRunning, type LoadedCluster, settingsOf } from '../connection/loaded-cluster.ts';

/**
 * The failure scenario to check. An empty scenario checks the same failures as a BalancePolicy's
 * `SurvivesNodeLoss` condition.
 */
interface CheckScenario {
  /** The nodes that are assumed to fail at the same time. */
  readonly without?: readonly string[] | undefined;
  /** Whether to check only outages of whole failure domains (`placement.domains`). */
  readonly domains?: boolean | undefined;
  readonly newNodes?: readonly NewNode[] | undefined;
  /** The memory growth of every guest, as a fraction: 0.2 for 20 %. */
  readonly growth?: number | undefined;
  /** Whether all guests are counted at their configured memory. */
  readonly isConfigured?: boolean | undefined;
}

export type ExplainedCheck = Awaited<ReturnType<typeof explainCheck>>;

/**
 * The CPU time limits for simulating one failure and for the whole check. Most simulations take a few
 * milliseconds.
 */
const LOSS_CPU_MS = 2_000;
const TOTAL_CPU_MS = 120_000;

/**
 * Checks whether the guests can restart after a node failure. The result includes notes about the check's
 * assumptions and limitations.
 */
export async function explainCheck(
  loaded: LoadedCluster,
  scenario: CheckScenario,
  { cpuMs = TOTAL_CPU_MS, onProgress }: Pick<FailoverLimits, 'onProgress'> & { readonly cpuMs?: number } = {},
) {
  const settings = settingsOf(loaded);
  const { newNodes = [], growth = 0, isConfigured } = scenario;
  const [examined, { facts, assumption }] = await Promise.all([
    examineRunning(loaded),
    loaded.failoverFacts(),
  ]);
  const cluster = newNodes.reduce(addNode, { ...examined, failoverFacts: facts });
  const losses = lossesOf(cluster, settings, scenario);
  const model = buildFailoverModel(cluster, settings, {
    growth,
    configured: isConfigured ? 'All' : 'Booting',
  });
  const failover = assessFailover(model, losses, {
    shouldStop: cpuTimeLimit(cpuMs),
    startSearch: () => cpuTimeLimit(LOSS_CPU_MS),
    onProgress,
  });
  const overcommitment =
    failover.answer === 'Yes' && !isConfigured && describeOvercommitment(model, failover);
  const absent = cluster.nodes.flatMap((node) =>
    node.availability === 'Online' ? [] : [`${node.name} takes no guests: ${node.detail}.`],
  );
  const notes = present([
    ...failoverReplicaNotes(examined),
    ...loaded.unseen(),
    loaded.assumed(),
    ...describeUnmatchedExclusions(cluster, settings),
    ...absent.slice(0, 5),
    ...(failover.answer === 'Yes' ? [] : (doubtZfsCache(examined, settings)?.advice ?? [])),
    describeCpuShortage(model, failover),
    !isConfigured && growth === 0 && describeBooting(model.resized),
    overcommitment && `${overcommitment} --configured-memory counts all of it.`,
  ]);
  return {
    ...failover,
    message: present([summarizeFailover(failover), assumption]).join(' '),
    assumption,
    notes,
  };
}

function addNode(cluster: Cluster, node: NewNode): Cluster {
  const larger = withNode(cluster, node);
  if (larger === undefined)
    throw invalidInput('--with-node: there is no online node to model the new one on.');
  return larger;
}

function lossesOf(
  cluster: Cluster,
  { placement }: BalanceSettings,
  { without, domains }: CheckScenario,
): readonly Loss[] {
  if (without !== undefined) {
    const unknown = without.find((name) => cluster.nodes.every((node) => node.name !== name));
    if (unknown !== undefined) throw invalidInput(`--without ${unknown}: the cluster has no such node.`);
    if (without.length === 0) throw invalidInput('--without: name at least one node.');
    const nodes = unique(without);
    return [{ name: nodes.join(' and '), nodes }];
  }
  if (!domains) return policyLosses(cluster, placement);
  const losses = wholeDomains(cluster, placement);
  if (losses.length === 0) throw invalidInput('--domains: the policy has no placement.domains with nodes.');
  return losses;
}

export function describeUnmatchedExclusions(cluster: Cluster, settings: BalanceSettings): readonly string[] {
  const { exclusions, addPolicy } = termsOf(settings);
  return findUnmatchedExclusions(cluster, settings.exclusions).map(({ subject, reason }) =>
    addPolicy === undefined
      ? `spec.exclusions.${subject} ${reason}.`
      : `In ${exclusions}, ${subject} ${reason}.`,
  );
}
