import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { API_VERSION } from '../../../src/api/resource.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { createFakeApiClient } from '../kubernetes/fake-api-client.ts';
import { policySpec } from '../policies/policy-spec.ts';
import { startSiteOperator } from '../soak/sites/site-operator.ts';
import { startSocketlessCluster } from '../soak/sites/socketless-cluster.ts';
import { NAMESPACE, putConnection } from '../soak/soak-objects.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import { type TrueNode, trueNodes } from './true-loads.ts';

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
/** How long the cluster has run when the operator starts, so that Proxmox has a history of its loads. */
export const HISTORY_MS = 4 * HOUR_MS;
const START = Date.UTC(2026, 0, 5);
const LOOK_MS = 10_000;

/** A plan whose migrations have ended, with the true loads around it. */
export interface FinishedPlan {
  readonly id: string;
  /** By how much the status said that the imbalance would fall, from 0 to 1. */
  readonly predictedGain: number;
  readonly before: readonly TrueNode[];
  readonly after: readonly TrueNode[];
}

export type BalancedCluster = Awaited<ReturnType<typeof startBalancedCluster>>;

/** Starts the whole operator with one automatic `Optimize` policy on a simulated cluster, in virtual time. */
export async function startBalancedCluster(scenario: ScenarioDocument, spec: object = {}) {
  const clock = createVirtualClock(START - HISTORY_MS);
  const proxmox = await startSocketlessCluster(scenario, clock);
  await clock.advance(HISTORY_MS);
  proxmox.settle();
  const api = createFakeApiClient();
  const creationTimestamp = formatTime(START);
  const endpoint = { url: proxmox.urls[0] ?? '', caCertificate: proxmox.caCertificate };
  putConnection(api, endpoint, creationTimestamp, '1m');
  const fullSpec = (own: object) => policySpec({ clusterRef: { name: 'soak' }, strategy: 'Optimize', ...own });
  const metadata = { name: 'lab', namespace: NAMESPACE, generation: 1, creationTimestamp };
  api.put({ apiVersion: API_VERSION, kind: 'BalancePolicy', metadata, ...{ spec: fullSpec(spec) } });
  const operator = startSiteOperator(api, proxmox, clock, createRandom(1));

  const policy = () => api.all<StoredPolicy>('BalancePolicy')[0] as StoredPolicy;
  const status = () => policy().status ?? {};
  const plans: FinishedPlan[] = [];
  let nodes = trueNodes(proxmox.cluster);
  let running: Omit<FinishedPlan, 'after'> | undefined;
  let fullestMemory = 0;

  function look(): void {
    proxmox.settle();
    const before = nodes;
    nodes = trueNodes(proxmox.cluster);
    fullestMemory = Math.max(fullestMemory, ...nodes.map(({ memory }) => memory));
    const { activity, plan, imbalance } = status();
    if (running && activity !== 'Migrating') plans.push({ ...running, after: nodes });
    if (activity !== 'Migrating' || plan === undefined) running = undefined;
    else {
      const points = Number.parseFloat(imbalance?.value ?? '') - Number.parseFloat(plan.predictedImbalance ?? '');
      running ??= { id: plan.id, predictedGain: points / 100, before };
    }
    api.calls.length = 0;
  }

  return {
    ...{ clock, proxmox, api, operator, policy, status, plans },
    nodes: () => nodes,
    /** The highest memory use that any node has had so far. */
    fullestMemory: () => fullestMemory,
    condition: (type: 'Ready' | 'Balanced' | 'Stalled') => findCondition(status().conditions, type),
    /** The migration tasks that Proxmox has run, oldest first. */
    migrations: () =>
      proxmox.cluster.tasks.all().flatMap(({ id, migration, startedAt, endedAt, exitStatus }) =>
        migration ? [{ vmid: Number(id), ...migration, startedAt, endedAt, exitStatus }] : [],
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
  return async (scenario, spec) => {
    const world = await startBalancedCluster(scenario, spec);
    started.push(world);
    return world;
  };
}
