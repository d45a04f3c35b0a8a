import { commitsMemory } from '../../balancing/constraints/committed-memory.ts';
import { limitsMemoryToNodeSize } from '../../balancing/constraints/overcommitment.ts';
import { withAverageLoads } from '../../balancing/load/average-load.ts';
import { withRestartedInterval } from '../../balancing/load/saturated-samples.ts';
import {
  type Cluster,
  type Guest,
  type Load,
  onlineNodes,
  withExaminations,
} from '../../balancing/model/cluster.ts';
import { pursues } from '../../balancing/model/goals.ts';
import { isRunningContainer } from '../../balancing/model/guest-activity.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { type BalanceSettings, type Plan, withoutMigrations } from '../../balancing/model/plan.ts';
import { movesGuestOff } from '../../balancing/model/urgency.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { scarceResources } from '../../balancing/stages/shared-relief.ts';
import type { Logger } from '../../lib/logger.ts';
import type { Planner } from '../../plan-worker/planner.ts';
import type { ProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';
import { ifReadable } from '../../proxmox/responses/reader.ts';
import type { DueBackup } from '../due-backups.ts';
import type { MigrationContext } from '../migration-context.ts';
import { movedGuests } from '../record/companions.ts';
import { cooldownEndTimes } from '../record/cooldowns.ts';
import { type BackupConflict, findBackupConflict, withDueBackupsOf } from './backup-conflict.ts';
import { type ExaminationSource, planWithCache } from './cached-plan.ts';
import { commitmentsOnDemand, guestsInDoubt } from './commitments-on-demand.ts';
import { examineIfFew, MAX_EXAMINATIONS } from './examine-guests.ts';
import { type ExaminationBudget, unlimitedBudget } from './examined-plan.ts';
import { planFailedTargetsLast } from './failed-targets-last.ts';
import type { HistorySource } from './history-source.ts';
import { markCooldowns, type PlanRequest, planningInput } from './planning-input.ts';
import { markStartCooldowns, startCooldownEndTimes } from './start-cooldowns.ts';

/** What a plan is made with, besides its request. */
export interface Planning extends ExaminationSource {
  readonly proxmox: ExaminationSource['proxmox'] &
    Pick<ProxmoxCluster, 'readFailoverFacts' | 'readCommitments' | 'readBackupSchedule'>;
  /** The recorded loads. A command has recorded none, and plans with the `Current` loads. */
  readonly loads: Pick<ProxmoxCluster, 'loadHistory' | 'readCpuHistory'> | 'Current';
  /** Where a command that balances gets a CPU history, if its first plan relieves no node that is short of CPU. */
  readonly historySource?: HistorySource;
  readonly budget: ExaminationBudget;
  readonly logger: Logger;
  compute(cluster: Cluster, settings: BalanceSettings): Promise<Plan>;
  /** Examines the guests that no plan has needed, so that advice knows why they stay. It may leave some out. */
  examineOthers(guests: readonly Guest[]): Promise<ReadonlyMap<number, GuestExamination>>;
}

/**
 * Returns how a command plans. It runs once, so it must read all that it needs.
 *
 * @param tenant The namespace that the plan is for, if any. Namespaces take turns in the planner.
 */
export function commandPlanning(
  { proxmox, clock, logger, signal }: Pick<Planning, 'proxmox' | 'clock' | 'logger' | 'signal'>,
  planner: Planner,
  tenant = '',
): Planning {
  return {
    proxmox,
    clock,
    logger,
    signal,
    compute: (cluster, settings) => planner.compute(cluster, settings, { tenant, signal }),
    examineOthers: (guests) => examineIfFew(guests, (guest) => proxmox.examineGuest(guest, signal)),
    loads: 'Current',
    budget: unlimitedBudget(),
  };
}

/** Returns how the operator plans for a BalancePolicy or a NodeMaintenance in the namespace `tenant`. */
export function operatorPlanning(
  context: Pick<MigrationContext, 'proxmox' | 'scratch' | 'clock' | 'logger' | 'signal'>,
  planner: Planner,
  tenant: string,
): Planning {
  const budget = { maxGuests: MAX_EXAMINATIONS, carriedOver: context.scratch.examinations };
  // The operator examines all guests in the background.
  const examineOthers = async () => new Map();
  return { ...commandPlanning(context, planner, tenant), loads: context.proxmox, budget, examineOthers };
}

/** A plan with its input. */
export interface LivePlan {
  readonly plan: Plan;
  readonly settings: BalanceSettings;
  /** The cluster that the plan was made for, without the guests' cooldowns. */
  readonly cluster: Cluster;
  readonly clusterWithCooldowns: Cluster;
  /**
   * If guest cooldowns are all that prevents useful migrations, the time at which the first of those
   * migrations becomes possible. Otherwise undefined.
   */
  readonly coolingUntil: number | undefined;
  /** The backup job for which guests stay that would have migrated otherwise. */
  readonly awaitedBackup?: DueBackup;
}

/**
 * Makes a plan that meets no backup job, unless a node that has run out of memory has no other relief. Every plan that is
 * shown or executed comes from here. Without quorum, the plan has no migrations, because Proxmox would reject them.
 *
 * @param planExamined Decides which guests are read for the plan.
 */
export async function planAroundBackups(
  planning: Planning,
  request: PlanRequest,
  planExamined = planWithCache,
): Promise<LivePlan> {
  const firstPlan = await planWithCooldowns(planning, request, planExamined, (cluster) => cluster);
  const plans = { latest: firstPlan.plan.migrations, waiting: request.waitingMigrations ?? [] };
  if (request.followsBackups || plans.latest.length + plans.waiting.length === 0) return firstPlan;
  const { proxmox, signal } = planning;
  // The preflight check reads the jobs again, and starts no migration if that fails.
  const schedule = await ifReadable(proxmox.readBackupSchedule(signal), signal);
  const conflict = schedule && findBackupConflict(plans, firstPlan, schedule);
  if (conflict === undefined) return firstPlan;
  const secondPlan = await planWithCooldowns(planning, request, planExamined, conflict.mark);
  if (conflict.exhaustedNodes.every((node) => movesGuestOff(secondPlan.plan, node)))
    return { ...secondPlan, awaitedBackup: conflict.backup };
  return await planWithCooldowns(planning, request, planExamined, conflict.markUnlessUrgent);
}

/** @param markBackups Marks the guests that wait for a backup job, whenever further guests have been examined. */
async function planWithCooldowns(
  planning: Planning,
  request: PlanRequest,
  planExamined: typeof planWithCache,
  markBackups: BackupConflict['mark'],
): Promise<LivePlan> {
  const { loads, budget, clock } = planning;
  const { inventory, history, isRequested } = request;
  const { proxmoxTime } = inventory;
  const facts = await readFacts(planning, request);
  const now = clock.now();
  const input = planningInput(request, loads === 'Current' ? undefined : loads.loadHistory(), now);
  const { settings } = input;
  const cluster = {
    ...input.cluster,
    ...facts,
    ...(await readReliefFacts(planning, request, input.cluster)),
  };
  const cooldownEnds = cooldownEndTimes(history.cooldowns, now);
  const { startCooldownMs: cooldownMs = 0 } = request.settings;
  const starts = { guests: cluster.guests, ended: history.ended, cooldownMs, proxmoxTime };
  const startCooldownEnds = startCooldownEndTimes(starts, now);
  const clusterWithCooldowns = markStartCooldowns(markCooldowns(cluster, cooldownEnds), startCooldownEnds);
  const onDemand = commitmentsOnDemand(planning, inventory);
  const compute = (view: Cluster, ownSettings = settings) =>
    planFailedTargetsLast(markBackups(view), request, (each) =>
      onDemand.planWithCommittedMemory(each, ownSettings),
    );
  const planOptions = { cluster: clusterWithCooldowns, proxmoxTime, isRequested, compute, settings, budget };
  const { plan, examinations } = await planExamined(planning, planOptions);
  const examinedCluster = withExaminations(cluster, examinations);
  const cooldownEndOf = (vmid: number) =>
    Math.max(cooldownEnds.get(vmid) ?? 0, startCooldownEnds.get(vmid) ?? 0);
  const hasCooldowns = cluster.guests.some(({ vmid }) => cooldownEndOf(vmid) > 0);
  /** Plans as if all cooldowns had ended. Its guests are examined, because waiting frees none that is bound to its node. */
  async function planAfterCooldowns(): ReturnType<typeof planExamined> {
    const laterSettings = afterRestarts(examinedCluster, settings);
    const trial = await compute(examinedCluster, laterSettings);
    if (trial.migrations.every(({ vmid }) => examinations.has(vmid))) return { plan: trial, examinations };
    const options = { ...planOptions, cluster: examinedCluster, settings: laterSettings };
    return await planExamined(planning, { ...options, compute: (view) => compute(view, laterSettings) });
  }
  const isStuck = plan.result.kind === 'Exhausted' || plan.cpuSearch === 'Fruitless';
  const afterCooldowns = isStuck && hasCooldowns ? await planAfterCooldowns() : undefined;
  const coolingUntil = afterCooldowns && earliestCooldownEnd(afterCooldowns.plan, cooldownEndOf);
  const allowedPlan = inventory.quorate ? plan : withoutMigrations(plan);
  const vmidsInDoubt = guestsInDoubt(request.waitingMigrations ?? [], examinedCluster, settings);
  const markedCluster = markBackups(
    afterCooldowns ? withExaminations(examinedCluster, afterCooldowns.examinations) : examinedCluster,
  );
  return {
    plan: allowedPlan,
    settings,
    cluster: await onDemand.readDeferred(markedCluster, vmidsInDoubt),
    clusterWithCooldowns: await onDemand.readDeferred(withDueBackupsOf(markedCluster, clusterWithCooldowns)),
    coolingUntil,
  };
}

/** Returns settings that do not wait for the statistics of containers that failed migrations have restarted. Their backoffs last longer. */
function afterRestarts({ guests }: Cluster, settings: BalanceSettings): BalanceSettings {
  const restartedGuests = guests.filter(
    ({ vmid, settling }) => settling && settings.recentFailures?.guests.has(vmid),
  );
  if (restartedGuests.length === 0) return settings;
  return { ...settings, waiver: { endsWaitsOf: new Set(restartedGuests.map(({ vmid }) => vmid)) } };
}

/** Reads the facts that only some settings need. */
async function readFacts(
  { proxmox, loads, signal }: Planning,
  { inventory, settings, isRequested }: PlanRequest,
): Promise<Pick<Cluster, 'failoverFacts' | 'commitments' | 'cpuHistory'>> {
  const needsCpuHistory =
    settings.usesCpuHistory && (pursues(settings, 'Balance') || pursues(settings, 'Relief'));
  const countsContainerPeaks =
    limitsMemoryToNodeSize(settings.placement) && inventory.cluster.guests.some(isRunningContainer);
  return {
    ...((countsContainerPeaks || commitsMemory(indexCluster(inventory.cluster, settings))) && {
      commitments: await proxmox.readCommitments(inventory, signal, []),
    }),
    ...(settings.placement.failures !== undefined && {
      failoverFacts: await proxmox.readFailoverFacts(inventory, isRequested, signal),
    }),
    ...(needsCpuHistory &&
      loads !== 'Current' && {
        cpuHistory: withRestartedInterval(
          await loads.readCpuHistory(inventory, signal),
          inventory.cluster,
          loads.loadHistory(),
          inventory.proxmoxTime,
        ),
      }),
  };
}

/** Reads the history for the relief that Cslb shares, but only while a node may need that relief. */
async function readReliefFacts(
  { loads, signal }: Planning,
  { inventory, settings }: PlanRequest,
  cluster: Cluster,
): Promise<Pick<Cluster, 'cpuHistory' | 'reliefAverages'>> {
  if (loads === 'Current' || settings.sharedRelief === undefined) return {};
  const { usesCpuHistory, loadWindowMs: milliseconds } = settings.sharedRelief;
  if (scarceResources(cluster, settings, { hasHistory: usesCpuHistory }).length === 0) return {};
  const historyField = usesCpuHistory && { cpuHistory: await loads.readCpuHistory(inventory, signal) };
  const averages = withAverageLoads(inventory.cluster, loads.loadHistory(), {
    now: inventory.proxmoxTime,
    milliseconds,
  });
  const reliefAverages = new Map<number | string, Load | undefined>([
    ...averages.guests.map(({ vmid, average }) => [vmid, average] as const),
    ...onlineNodes(averages).map(({ name, average }) => [name, average] as const),
  ]);
  return { ...historyField, reliefAverages };
}

/** Returns when cooldowns release the first of the migrations that they block, for a plan that has ignored them. */
function earliestCooldownEnd(
  { migrations }: Plan,
  cooldownEndOf: (vmid: number) => number,
): number | undefined {
  const ends = migrations
    .map((migration) => Math.max(...movedGuests(migration).map(({ vmid }) => cooldownEndOf(vmid))))
    .filter((end) => end > 0);
  return ends.length === 0 ? undefined : Math.min(...ends);
}
