import type { BalancePolicySpec } from '../../src/api/generated/balance-policy.ts';
import { validatePolicy } from '../../src/api/validation/validate-manifest.ts';
import { makePlan } from '../../src/balancing/planner.ts';
import { type BalanceRun, standaloneContext } from '../../src/commands/balance/run-balance.ts';
import { createRunRecord } from '../../src/commands/state/run-record.ts';
import { type Clock, systemClock } from '../../src/lib/clock.ts';
import { invalidInput } from '../../src/lib/errors.ts';
import { silentLogger } from '../../src/lib/logger.ts';
import { recordEnd } from '../../src/migrations/outcome/record-outcome.ts';
import { operatorPlanning } from '../../src/migrations/plan/plan-migrations.ts';
import { requestMigration } from '../../src/migrations/run/request-migration.ts';
import type { Planner } from '../../src/plan-worker/planner.ts';
import { evaluatePolicy } from '../../src/policy/evaluation/evaluate-policy.ts';
import type { EvaluationContext } from '../../src/policy/evaluation/evaluation-context.ts';
import { createPolicyAnnouncer } from '../../src/policy/policy-announcer.ts';
import { createLoadStore } from '../../src/proxmox/loads/load-store.ts';
import type { ProxmoxReader } from '../../src/proxmox/responses/reader.ts';
import { examined } from '../../test/support/balancing/cluster-model.ts';
import { createFakeProxmoxCluster } from '../../test/support/proxmox-cluster/fake-proxmox-cluster.ts';
import { createVirtualClock } from '../../test/support/virtual-time/virtual-clock.ts';
import { STEP_MINUTES } from './load-profile.ts';
import type { BalancerFactory } from './replay.ts';
import { type ReplayedCluster, timeOf } from './replayed-cluster.ts';

/**
 * Returns the spec of an `Automatic` policy with `Optimize` and these fields, with all defaults filled in.
 */
export function specOf(fields: object): BalancePolicySpec {
  const validation = validatePolicy({
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata: { name: 'bench' },
    spec: { clusterRef: { name: 'bench' }, mode: 'Automatic', strategy: 'Optimize', ...fields },
  });
  if (validation.kind !== 'Valid') throw invalidInput(JSON.stringify(validation.problems));
  return validation.object.spec;
}

/**
 * Balances with the operator's own code: its load sampling, its evaluation, and its record of migrations.
 * Only the cluster is replaced. Plans have no timeout, so that every machine gets the same result.
 *
 * @param restartSteps The steps between operator restarts, which only the policy's status survives.
 */
export function policyBalancer(fields: object, restartSteps = Number.POSITIVE_INFINITY): BalancerFactory {
  return async (cluster) => {
    let minute = 0;
    let steps = 0;
    const clock: Clock = { ...systemClock, now: () => timeOf(minute), monotonic: () => timeOf(minute) };
    const store = { name: 'replay', read: async () => undefined, write: async () => undefined };
    const record = await createRunRecord({ store, spec: specOf(fields), identity: 'replay' });
    let operator: Operator | undefined;
    return async (now) => {
      if (operator === undefined || steps % restartSteps === 0) {
        operator = await startOperator(cluster, () => minute, { record, clock });
      }
      steps += 1;
      for (let before = STEP_MINUTES - 1; before >= 0; before -= 1) {
        minute = now - before;
        await operator.probe();
      }
      await evaluatePolicy(operator.cycle);
      return { status: record.status, moves: await completeRun(operator.cycle) };
    };
  };
}

interface Operator {
  readonly cycle: EvaluationContext;
  probe(): Promise<void>;
}

async function startOperator(
  cluster: ReplayedCluster,
  minute: () => number,
  { record, clock }: Pick<BalanceRun, 'record' | 'clock'>,
): Promise<Operator> {
  const { signal } = new AbortController();
  const reader: ProxmoxReader = {
    async get(path) {
      if (path === '/cluster/tasks') return { data: cluster.tasks(), proxmoxTime: clock.now() };
      const [, , node = '', , vmid] = path.split('/');
      // Only the first probe takes loads from the nodes' history, which is slow to compute.
      const isNeeded = vmid !== undefined || loads.samples().length === 0;
      const data = isNeeded ? cluster.historyAt(minute(), node, vmid ? Number(vmid) : undefined) : [];
      return { data, proxmoxTime: clock.now() };
    },
  };
  const loads = createLoadStore(reader);
  const empty = createFakeProxmoxCluster(createVirtualClock(), []);
  const inventory = await empty.readInventory(signal);
  const context = standaloneContext({
    record,
    clock,
    signal,
    identity: 'replay',
    logger: silentLogger,
    announce: createPolicyAnnouncer(() => undefined, silentLogger),
    proxmox: {
      ...empty,
      readInventory: async () => ({
        ...inventory,
        cluster: cluster.clusterAt(minute()),
        proxmoxTime: clock.now(),
      }),
      loadHistory: loads.samples,
      readCpuHistory: (read) => loads.readCpuHistory(read.cluster, clock.now(), signal),
      examineGuest: async () => examined(),
      examineDeparture: async ({ examination }) => examination,
      startMigration: async () => ({ kind: 'Accepted', upid: 'UPID:replay', proxmoxTime: clock.now() }),
    },
  });
  const planner: Planner = { compute: async (given, settings) => makePlan(given, settings) };
  return {
    cycle: { ...context, planning: operatorPlanning(context, planner, 'bench') },
    probe: () => loads.observe(cluster.loadsAt(minute()), clock.now(), signal),
  };
}

/** Records each migration of the run as requested and as successful, and returns them. */
async function completeRun(context: EvaluationContext) {
  const { scratch, record, clock } = context;
  const { planId = '', remaining = [] } = scratch.run ?? {};
  for (const migration of remaining) {
    const before = { tasks: [], proxmoxTime: clock.now() };
    await requestMigration(context, planId, migration, {
      kind: 'Clear',
      before,
      withLocalDisks: false,
      diskBytesToCopy: 0,
      hasHeartbeat: false,
      warnings: [],
    });
    for (const entry of record.status.migrations ?? []) {
      await recordEnd(context, entry, { outcome: 'Succeeded', message: '', endTime: clock.now() });
    }
  }
  scratch.run = undefined;
  // No replayed guest comes to harm, so none needs to be watched.
  await context.guestWatch.store(() => ({}));
  return remaining;
}
