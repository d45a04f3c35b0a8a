import { roundUpBytes } from '../../lib/bytes.ts';
import { MIN_RELIEF } from '../load/minimum-gain.ts';
import type { Cluster } from '../model/cluster.ts';
import type { Plan, PlannedMigration } from '../model/plan.ts';
import type { MemoryEstimate, MissingMemory } from '../model/plan-findings.ts';
import type { TimeCheck } from '../optimize/state/deadlines.ts';
import type { NextStage, StageInput } from './stage.ts';

/** A trial starts only within this fraction of the planning timeout. */
const LATEST_START_FRACTION = 0.5;
/** The fraction of the planning timeout that a trial gets after that. The rest is for its check of failover capacity. */
const TRIAL_TIME_FRACTION = 0.4;
const PRINTED_STEP_BYTES = 2 ** 30 / 10;

/**
 * Replaces the plan's `memoryEstimates` with `missingMemory`. Each estimate costs one trial, which is a plan for the
 * cluster with the amounts freed as they will be printed. It is dropped unless that plan relieves its node in time.
 */
export function confirmMissingMemory({ cluster, shouldStop }: StageInput, next: NextStage): Plan {
  const { memoryEstimates = [], ...plan } = next();
  const isTrialOver: TimeCheck = (fraction = 1) =>
    shouldStop(LATEST_START_FRACTION + fraction * TRIAL_TIME_FRACTION);
  const missingMemory = memoryEstimates.flatMap((estimate): readonly MissingMemory[] => {
    if (plan.cutShort || shouldStop(LATEST_START_FRACTION)) return [];
    const { node, isExchange } = estimate;
    const lacks = estimate.lacks.map((lack) => ({
      ...lack,
      bytes: roundUpBytes(lack.bytes, PRINTED_STEP_BYTES),
    }));
    const trial = next({ cluster: withFreedMemory(cluster, lacks), shouldStop: isTrialOver });
    if (trial.cutShort || trial.nodeLoss?.isCutShort || !lowersCpuOf(trial, node)) return [];
    const leaving = listMovedGuests(trial.migrations.filter(({ source }) => source === node));
    const arriving = isExchange
      ? listMovedGuests(trial.migrations.filter(({ target }) => target === node))
      : [];
    const movedVmids = listMovedGuests(trial.migrations).map(({ vmid }) => vmid);
    return [{ node, lacks, countsPeaks: estimate.countsPeaks, leaving, arriving, movedVmids }];
  });
  return missingMemory.length === 0 ? plan : { ...plan, missingMemory };
}

function withFreedMemory(cluster: Cluster, lacks: MemoryEstimate['lacks']): Cluster {
  const nodes = cluster.nodes.map((node) => {
    const lack = lacks.find((each) => each.node === node.name);
    return lack && node.availability === 'Online' ? { ...node, assumedFreedBytes: lack.bytes } : node;
  });
  return { ...cluster, nodes };
}

function lowersCpuOf({ nodes }: Plan, node: string): boolean {
  const { cpuUsedShare: shareBefore, planned } = nodes.find(({ name }) => name === node) ?? {};
  const shareAfter = planned?.cpuUsedShare;
  return shareBefore !== undefined && shareAfter !== undefined && shareBefore - shareAfter >= MIN_RELIEF;
}

function listMovedGuests(migrations: readonly PlannedMigration[]): MissingMemory['leaving'] {
  return migrations.flatMap((each) => [each, ...each.companions]).map(({ vmid, name }) => ({ vmid, name }));
}
