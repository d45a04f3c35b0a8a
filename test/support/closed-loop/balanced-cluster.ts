import { systemUuid } from '../../../simulator/endpoints/guests/guest-config.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { createRandom } from '../../../src/lib/random.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { createFakeApiClient } from '../kubernetes/fake-api-client.ts';
import { addKubernetesNode } from '../policies/kubernetes-nodes.ts';
import { policySpec } from '../policies/policy-spec.ts';
import { untimedPlanner } from '../policies/untimed-planner.ts';
import { putSiteObjects, startSiteOperator } from '../soak/sites/site-operator.ts';
import { startSocketlessCluster } from '../soak/sites/socketless-cluster.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import { type TrueNode, trueNodes } from './true-loads.ts';

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
/** How long the cluster has run when the operator starts, so that Proxmox has a history of its loads. */
export const HISTORY_MS = 4 * HOUR_MS;
/** A VM with this tag is a control-plane Node of the operator's own Kubernetes cluster. */
export const CONTROL_PLANE_TAG = 'control-plane';
const START = Date.UTC(2026, 0, 5);
const LOOK_MS = 10_000;
const AVERAGED_MS = 15 * MINUTE_MS;

/** A plan whose migrations have ended, with the true loads around it. */
export interface FinishedPlan {
  readonly id: string;
  /** By how much the status said that the imbalance would fall, from 0 to 1. */
  readonly predictedGain: number;
  /** By how much the guests of a node have wanted more CPU than it has, at most, in the period that the plan averaged. */
  readonly hiddenCpu: number;
  readonly before: readonly TrueNode[];
  readonly after: readonly TrueNode[];
}

/** A migration with the true loads of its two nodes when it started. */
export interface StartedMigration {
  readonly vmid: number;
  readonly source: TrueNode;
  readonly target: TrueNode;
  /** The highest use of CPU or memory on any node when the migration's plan began. */
  readonly highestUse: number;
}

export type BalancedCluster = Awaited<ReturnType<typeof startBalancedCluster>>;

/** Starts the whole operator with one automatic policy, by default `Optimize`, on a simulated cluster in virtual time. */
export async function startBalancedCluster(
  scenario: ScenarioDocument,
  spec: object = {},
  planner = untimedPlanner,
) {
  const clock = createVirtualClock(START - HISTORY_MS);
  const proxmox = await startSocketlessCluster(scenario, clock);
  await clock.advance(HISTORY_MS);
  proxmox.settle();
  const api = createFakeApiClient();
  const fullSpec = (own: object) =>
    policySpec({ clusterRef: { name: 'soak' }, strategy: 'Optimize', ...own });
  putSiteObjects(api, proxmox, fullSpec(spec), START);
  for (const { vmid, tags } of scenario.guests ?? []) {
    const traits = { roles: [CONTROL_PLANE_TAG], systemUuid: systemUuid(vmid) };
    if (tags?.includes(CONTROL_PLANE_TAG)) addKubernetesNode(api, `cp-${vmid}`, vmid, traits);
  }
  let fruitlessSearches = 0;
  const operator = startSiteOperator(api, proxmox, clock, createRandom(1), {
    async compute(...request) {
      const plan = await planner.compute(...request);
      if (plan.cpuSearch === 'Fruitless') fruitlessSearches += 1;
      return plan;
    },
  });

  const policy = () => api.all<StoredPolicy>('BalancePolicy')[0] as StoredPolicy;
  const status = () => policy().status ?? {};
  const plans: FinishedPlan[] = [];
  let nodes = trueNodes(proxmox.cluster);
  let running: Omit<FinishedPlan, 'after'> | undefined;
  let fullestMemory = 0;
  const hiddenCpuOf = () => Math.max(0, ...nodes.map(({ cpu }) => cpu - 1));
  let hiddenCpus = [hiddenCpuOf()];

  proxmox.cluster.tasks.onStart(({ migration }) => {
    const { plan, imbalance } = status();
    if (migration === undefined || plan === undefined) return;
    const points =
      Number.parseFloat(imbalance?.value ?? '') - Number.parseFloat(plan.predictedImbalance ?? '');
    running ??= {
      id: plan.id,
      predictedGain: points / 100,
      hiddenCpu: Math.max(...hiddenCpus),
      before: trueNodes(proxmox.cluster),
    };
  });

  const startedMigrations: StartedMigration[] = [];
  proxmox.cluster.tasks.onStart(({ type, migration }) => {
    if (migration === undefined || type === 'hamigrate') return;
    const now = trueNodes(proxmox.cluster);
    const [source, target] = [migration.source, migration.target].map((node) =>
      now.find(({ name }) => name === node),
    );
    if (source === undefined || target === undefined)
      throw new Error(`${migration.vmid} has an unknown node`);
    const highestUse = Math.max(...(running?.before ?? now).flatMap(({ cpu, memory }) => [cpu, memory]));
    startedMigrations.push({ vmid: migration.vmid, source, target, highestUse });
  });

  function look(): void {
    proxmox.settle();
    nodes = trueNodes(proxmox.cluster);
    fullestMemory = Math.max(fullestMemory, ...nodes.map(({ memory }) => memory));
    hiddenCpus = [...hiddenCpus.slice(-AVERAGED_MS / LOOK_MS), hiddenCpuOf()];
    api.calls.length = 0;
    if (running === undefined || status().activity === 'Migrating') return;
    plans.push({ ...running, after: nodes });
    running = undefined;
  }

  return {
    ...{ clock, proxmox, api, operator, policy, status, plans, startedMigrations },
    nodes: () => nodes,
    /** How often the planner has searched in vain for a more even CPU load. */
    fruitlessSearches: () => fruitlessSearches,
    /** The highest memory use that any node has had so far. */
    fullestMemory: () => fullestMemory,
    condition: (type: 'Ready' | 'Balanced' | 'Stalled') => findCondition(status().conditions, type),
    /** The migration tasks that Proxmox has run, oldest first. */
    migrations: () =>
      proxmox.cluster.tasks
        .all()
        .flatMap(({ type, migration, startedAt, endedAt, exitStatus }) =>
          migration && type !== 'hamigrate' ? [{ ...migration, startedAt, endedAt, exitStatus }] : [],
        ),
    /** Changes the policy's annotations and spec, as a user would. */
    edit({ annotations, spec: own }: { annotations?: Record<string, string>; spec?: object }): void {
      const stored = policy();
      const generation = (stored.metadata.generation ?? 0) + Number(own !== undefined);
      const changed = { ...stored.metadata, generation, ...(annotations && { annotations }) };
      api.put({ ...stored, metadata: changed, ...(own && { spec: fullSpec(own) }) });
    },
    /** Lets time pass, but only until `isDone`. Returns whether that has happened. */
    async pass(milliseconds: number, isDone = () => false): Promise<boolean> {
      const end = clock.now() + milliseconds;
      while (clock.now() < end && !isDone()) {
        await clock.advance(LOOK_MS);
        look();
      }
      return isDone();
    },
  };
}

/** Returns a function that starts such clusters, whose operators are stopped after the test. */
export function balancedClusters(): typeof startBalancedCluster {
  const started: BalancedCluster[] = [];
  afterEach(() => {
    const errors = started.splice(0).flatMap(({ operator }) => {
      operator.kill();
      return operator.errors;
    });
    if (errors.length > 0) throw new Error(`The operator logged errors: ${errors.join('\n')}`);
  });
  return async (scenario, spec, planner) => {
    const world = await startBalancedCluster(scenario, spec, planner);
    started.push(world);
    return world;
  };
}
