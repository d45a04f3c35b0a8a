import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { createRandom } from '../../../src/lib/random.ts';
import type { StoredMaintenance, StoredPolicy } from '../../../src/resources/kinds.ts';
import { createFakeApiClient } from '../kubernetes/fake-api-client.ts';
import { manifestOf } from '../policies/maintenance-objects.ts';
import { policySpec } from '../policies/policy-spec.ts';
import { putSiteObjects, startSiteOperator } from '../soak/sites/site-operator.ts';
import { startSocketlessCluster } from '../soak/sites/socketless-cluster.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import { MINUTE_MS } from './balanced-cluster.ts';
import { trueNodes } from './true-loads.ts';

export type SiteWithPast = Awaited<ReturnType<typeof startSite>>;

/** Starts a simulated cluster in virtual time. A test gives it a past, and then starts the whole operator with `operate`. */
export async function startSite(
  { judge: _, ...scenario }: ScenarioDocument,
  startTime = Date.UTC(2026, 0, 4),
) {
  const clock = createVirtualClock(startTime);
  const proxmox = await startSocketlessCluster(scenario, clock);
  const api = createFakeApiClient();
  const operators: ReturnType<typeof startSiteOperator>[] = [];
  const policy = () => api.all<StoredPolicy>('BalancePolicy')[0] as StoredPolicy;
  const migrations: { vmid: number; source: string; target: string; time: number }[] = [];
  proxmox.cluster.tasks.onStart(({ migration, startedAt }) => {
    if (migration) migrations.push({ ...migration, time: startedAt });
  });
  const requests: string[] = [];
  /** The paths whose requests get a server error. A query parameter `path` is appended, as in `?path=/storage/nas`. A pattern that ends in `?current` selects the reads of a current configuration. */
  const failingPaths: RegExp[] = [];
  const { send } = proxmox.transport;
  proxmox.transport.send = async (request, signal) => {
    requests.push(request.path);
    const result = await send(request, signal);
    const asked = request.path + (request.query?.path === undefined ? '' : `?path=${request.query.path}`);
    const forms = request.query?.current === undefined ? [asked] : [asked, `${asked}?current`];
    const fails = failingPaths.some((path) => forms.some((form) => path.test(form)));
    if (result.kind !== 'Answered' || !fails) return result;
    return {
      ...result,
      response: { ...result.response, status: 500, reason: 'broken', body: '{"data":null}' },
    };
  };

  /** Starts the operator, after killing the previous one. */
  function restart(): void {
    operators.at(-1)?.kill();
    operators.push(startSiteOperator(api, proxmox, clock, createRandom(1)));
  }

  /** Adds a NodeMaintenance beside the policy, and returns a function that reads its Ready message. */
  function addMaintenance(spec: object): () => string | undefined {
    const metadata = { ...policy().metadata, uid: 'maintenance' };
    api.put({ ...manifestOf('soak', { clusterRef: policy().spec.clusterRef, ...spec }), metadata });
    return () =>
      findCondition(api.all<StoredMaintenance>('NodeMaintenance')[0]?.status?.conditions, 'Ready')?.message;
  }
  return {
    clock,
    proxmox,
    api,
    operators,
    migrations,
    requests,
    failingPaths,
    restart,
    status: () => policy().status ?? {},
    ready: () => findCondition(policy().status?.conditions, 'Ready')?.message,
    /** The memory that each node needs, in percent. */
    memory: () => trueNodes(proxmox.cluster).map(({ memory }) => Math.round(100 * memory)),
    /** Creates an automatic policy, by default with Cslb. */
    operate(spec: object = {}): void {
      putSiteObjects(api, proxmox, policySpec(spec), clock.now());
      restart();
    },
    /** Creates a NodeMaintenance, and starts the operator. Returns a function that reads its `Ready` message. */
    maintain(spec: object, balancing: object = { mode: 'DryRun' }): () => string | undefined {
      putSiteObjects(api, proxmox, policySpec(balancing), clock.now());
      const ready = addMaintenance(spec);
      restart();
      return ready;
    },
    addMaintenance,
    /** Changes fields of the policy's spec, while the operator goes on running. */
    edit(fields: object): void {
      const { metadata, spec } = policy();
      const generation = (metadata.generation ?? 0) + 1;
      api.put({ ...policy(), metadata: { ...metadata, generation }, ...{ spec: { ...spec, ...fields } } });
    },
    annotate(annotations: Record<string, string>): void {
      api.put({ ...policy(), metadata: { ...policy().metadata, annotations } });
    },
    async pass(minutes: number): Promise<void> {
      await clock.advance(minutes * MINUTE_MS);
      proxmox.settle();
    },
  };
}

/** Returns a function that starts such sites, whose operators are stopped after the test. */
export function sitesWithPast(): typeof startSite {
  const started: SiteWithPast[] = [];
  afterEach(() => {
    const operators = started.splice(0).flatMap((site) => site.operators);
    for (const operator of operators) operator.kill();
    const errors = operators.flatMap((operator) => operator.errors);
    if (errors.length > 0) throw new Error(`The operator logged errors: ${errors.join('\n')}`);
  });
  return async (scenario, startTime) => {
    const site = await startSite(scenario, startTime);
    started.push(site);
    return site;
  };
}
