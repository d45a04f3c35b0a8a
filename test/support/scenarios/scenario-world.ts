import { setTimeout as sleep } from 'node:timers/promises';
import { createIdentity } from '../../../simulator/access/certificates.ts';
import { systemUuid } from '../../../simulator/endpoints/guests/guest-config.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator, SimulatorOptions } from '../../../simulator/simulator.ts';
import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { type ResourceKind, resourcePath } from '../../../src/kubernetes/client/resource-kind.ts';
import { EVENT_KIND } from '../../../src/kubernetes/events/event-object.ts';
import {
  BALANCE_POLICIES,
  CONFIG_MAPS,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  SECRETS,
  type StoredPolicy,
} from '../../../src/resources/kinds.ts';
import type { ControlPlane } from '../control-plane/control-plane.ts';
import { apiError } from '../kubernetes/fake-api-client.ts';
import { AUDITOR_TOKEN, MAINTAINER_TOKEN, OPERATOR_TOKEN } from '../lab/balance-scenario.ts';
import {
  authority,
  balancePolicy,
  credentials,
  nodeMaintenance,
  type PolicySpec,
  pveCluster,
} from '../lab/lab-objects.ts';
import { startDirectSimulator } from '../simulator/direct-reads.ts';
import { startImpostor } from '../simulator/impostor.ts';
import type { OperatorRun } from '../virtual-time/operator-run.ts';
import { MONDAY_NOON, openOperatorWorld } from '../virtual-time/operator-world.ts';
import type { Traffic } from '../virtual-time/traffic.ts';
import type { VirtualClock } from '../virtual-time/virtual-clock.ts';
import type { ScenarioScript } from './document.ts';
import { proxmoxDocument } from './proxmox-document.ts';

/** A state of an object of one of our kinds as it was stored. */
export interface StoredState {
  readonly time: number;
  readonly object: KubernetesObject;
}

/** Operator and cluster of one scenario, in this process and on one virtual clock. */
export type ScenarioWorld = Awaited<ReturnType<typeof openScenarioWorld>>;

export interface EventView extends KubernetesObject {
  readonly type: string;
  readonly reason: string;
  readonly note: string;
}

const never = new AbortController().signal;

export async function openScenarioWorld(
  file: ScenarioScript,
  {
    controlPlane,
    client: admin,
    namespace,
    document = proxmoxDocument('lab', file.proxmox),
  }: {
    /** Absent if the API server is in memory. */
    readonly controlPlane?: ControlPlane;
    readonly client: ApiClient;
    readonly namespace: string;
    /** The simulated cluster, in the place of the one that the file describes. */
    readonly document?: ScenarioDocument;
  },
) {
  const startTime = file.start === undefined ? MONDAY_NOON : Date.parse(file.start);
  const startForeign = async (options: SimulatorOptions) =>
    startImpostor(options, (await createIdentity('lab', [], startTime)).authority);
  const simulate = file.foreignCertificates ? startForeign : startDirectSimulator;
  const base = await openOperatorWorld({ scenario: document, startTime, simulate });
  const { clock, traffic } = base;
  const client = traffic.ofApi(admin);
  const observer = await observe(client, namespace, clock);
  const operators: OperatorRun[] = [];
  const refusals = new Map<string, number>();
  const named = (name: string) => ({ name, namespace });

  function adminApi(): ControlPlane['api'] {
    if (!controlPlane)
      throw new Error('This step needs a real API server: list the scenario in scenarios.test.ts.');
    return controlPlane.api;
  }

  async function addPolicy(name: string, spec: PolicySpec): Promise<void> {
    await client.create(BALANCE_POLICIES, balancePolicy(named(name), { interval: '30s', ...spec }), never);
  }

  const world = {
    ...base,
    namespace,
    client,
    operators,
    /** The HTTP status with which the operators' writes are rejected, by kind. */
    refusals,
    /** Every state that was stored, in its order. */
    states: observer.states,
    /** Returns the latest cluster, to which the PveClusters point. */
    simulator: () => base.simulators.at(-1) ?? base.simulator,
    startOperator() {
      const identity = `operator-${operators.length + 1}`;
      const election = file.leaderElection && { lease: named('pve-cslb-operator'), identity };
      operators.push(
        base.addOperator({
          client: withNodes(refusing(admin, refusals), file.kubernetesNodes),
          evictsPods: file.evictsPods === true,
          looksForNodes: file.kubernetesNodes !== undefined,
          namespace,
          ...(election ? { election } : {}),
        }),
      );
    },
    async replaceCluster(name: string) {
      const simulator = await base.addSimulator({ scenario: proxmoxDocument(name, file.proxmox) });
      await world.patch(CONFIG_MAPS, 'lab-ca', { data: { 'ca.crt': simulator.caCertificate } });
      await world.patch(PVE_CLUSTERS, 'lab', { spec: { endpoints: [simulator.url] } });
    },
    async addPolicy(name: string, spec: PolicySpec) {
      await nextSecond();
      await addPolicy(name, spec);
    },
    async addMaintenance(name: string, spec: object) {
      await client.create(NODE_MAINTENANCES, nodeMaintenance(named(name), spec), never);
    },
    async policy(name: string) {
      const policy = await client.get<StoredPolicy>(BALANCE_POLICIES, namespace, name, never);
      if (policy) return policy;
      throw new Error(`There is no policy '${name}'.`);
    },
    async patch(kind: ResourceKind, name: string, patch: object) {
      await client.patch(kind, { namespace, name }, patch, never);
    },
    async delete(kind: ResourceKind, name: string) {
      await adminApi().delete(kind.apiVersion, kind.kind, namespace, name);
      await observer.deleted(kind.kind, name);
      await traffic.quiet();
    },
    async wipeStatus(name: string) {
      await adminApi().call({
        method: 'PATCH',
        path: `${resourcePath(BALANCE_POLICIES, namespace, name)}/status`,
        contentType: 'application/json-patch+json',
        body: [{ op: 'remove', path: '/status' }],
      });
      // A watch that has seen this patch has also seen the wipe.
      const annotations = { wiped: String(clock.now()) };
      await world.patch(BALANCE_POLICIES, name, { metadata: { annotations } });
    },
    async events() {
      const { items } = await client.list<EventView>(EVENT_KIND, { namespace }, never);
      return items;
    },
    async close() {
      await base.close();
      observer.stop();
    },
  };

  await createObjects(file, base.simulator, client, named, traffic);
  for (const [index, [name, spec]] of Object.entries(file.policies ?? { lab: {} }).entries()) {
    if (index > 0) await nextSecond();
    await addPolicy(name, spec);
  }
  for (const [name, spec] of Object.entries(file.maintenances ?? {})) await world.addMaintenance(name, spec);
  return world;
}

/** Wraps a client so that it rejects writes of some kinds. */
function refusing(client: ApiClient, refusals: ReadonlyMap<string, number>): ApiClient {
  const checked = ({ kind }: ResourceKind): void => {
    const status = refusals.get(kind);
    if (status !== undefined) throw apiError(status);
  };
  return {
    ...client,
    async applyStatus(kind, ...call) {
      checked(kind);
      return await client.applyStatus(kind, ...call);
    },
    async create(kind, ...call) {
      checked(kind);
      return await client.create(kind, ...call);
    },
    async update(kind, ...call) {
      checked(kind);
      return await client.update(kind, ...call);
    },
    async patch(kind, ...call) {
      checked(kind);
      return await client.patch(kind, ...call);
    },
  };
}

/** Wraps a client with fake Nodes, because real ones would be shared by all scenarios. */
function withNodes(client: ApiClient, nodes: ScenarioScript['kubernetesNodes'] = {}): ApiClient {
  const items = Object.entries(nodes).map(([name, { vmid, ready, controlPlane }]) => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name,
      namespace: '',
      uid: name,
      resourceVersion: '1',
      labels: controlPlane ? { 'node-role.kubernetes.io/control-plane': '' } : {},
    },
    status: {
      nodeInfo: { systemUUID: systemUuid(vmid) },
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
    },
  }));
  return {
    ...client,
    async list<T extends KubernetesObject>(...call: Parameters<ApiClient['list']>) {
      if (call[0].kind !== 'Node') return await client.list<T>(...call);
      return { items: items as readonly KubernetesObject[] as readonly T[], resourceVersion: '1' };
    },
  };
}

const TOKENS = {
  operator: OPERATOR_TOKEN,
  auditor: AUDITOR_TOKEN,
  maintainer: MAINTAINER_TOKEN,
  expiring: { ...OPERATOR_TOKEN, id: OPERATOR_TOKEN.id.replace('!operator', '!expiring') },
};

type Named = (name: string) => { readonly name: string; readonly namespace: string };

async function createObjects(
  file: ScenarioScript,
  simulator: Simulator,
  client: ApiClient,
  named: Named,
  traffic: Traffic,
): Promise<void> {
  const { secret = true, type, token = 'operator', endpoints = false } = file.credentials ?? {};
  const content = credentials(named('lab-pve'), TOKENS[token], type);
  const stringData = { ...content.stringData, ...(endpoints ? { endpoints: simulator.url } : {}) };
  if (secret) await client.create(SECRETS, { ...content, stringData }, never);
  await client.create(CONFIG_MAPS, authority(named('lab-ca'), simulator.caCertificate), never);
  const references = {
    probeInterval: '1m',
    credentialsSecretRef: { name: 'lab-pve' },
    tls: { caRef: { kind: 'ConfigMap', name: 'lab-ca' } },
  };
  for (const [name, spec] of Object.entries(file.pveClusters ?? { lab: {} })) {
    if (name !== 'lab') await nextSecond();
    const object = pveCluster(named(name), simulator.url, { ...references, ...spec });
    await client.create(PVE_CLUSTERS, object, never);
  }
  await traffic.quiet();
}

/**
 * Waits for the next real second. Creation timestamps decide which object is older, and have a resolution of
 * one second.
 */
function nextSecond(): Promise<void> {
  // A timer may be early by a millisecond.
  return sleep(1_010 - (Date.now() % 1_000));
}

/** Records every state of the objects of our kinds in a namespace. */
async function observe(client: ApiClient, namespace: string, clock: VirtualClock) {
  const states: StoredState[] = [];
  const gone = new Set<string>();
  const stopping = new AbortController();
  let wake = () => {};

  async function follow(kind: ResourceKind): Promise<void> {
    const { resourceVersion } = await client.list(kind, { namespace }, never);
    const options = { namespace, resourceVersion, timeoutSeconds: 3_600 };
    const watch = client.watch<KubernetesObject>(kind, options, stopping.signal);
    const read = async () => {
      for await (const event of watch) {
        if (event.type === 'Bookmark') continue;
        const { object } = event;
        if (event.type === 'Deleted') gone.add(`${object.kind} ${object.metadata.name}`);
        else states.push({ time: clock.now(), object });
        wake();
      }
    };
    read().catch((error: unknown) => {
      if (!stopping.signal.aborted) throw error;
    });
  }

  await follow(PVE_CLUSTERS);
  await follow(BALANCE_POLICIES);
  await follow(NODE_MAINTENANCES);
  return {
    states,
    async deleted(kind: string, name: string) {
      while (!gone.has(`${kind} ${name}`)) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    },
    stop: () => stopping.abort(new Error('the scenario is over')),
  };
}
