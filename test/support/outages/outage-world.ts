import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { type Simulator, startSimulator } from '../../../simulator/simulator.ts';
import type { BalancePolicyStatus } from '../../../src/api/generated/balance-policy.ts';
import { API_VERSION } from '../../../src/api/resource.ts';
import { createRandom } from '../../../src/lib/random.ts';
import type { StoredCluster, StoredPolicy } from '../../../src/resources/kinds.ts';
import { createFakeApiClient, type FakeApiClient } from '../kubernetes/fake-api-client.ts';
import { OPERATOR_TOKEN, skewedCluster } from '../lab/balance-scenario.ts';
import { authority, CREDENTIALS_TYPE, stateOf } from '../lab/lab-objects.ts';
import { policySpec } from '../policies/policy-spec.ts';
import { startDirectSimulator } from '../simulator/direct-reads.ts';
import type { OperatorRun } from '../virtual-time/operator-run.ts';
import { openOperatorWorld } from '../virtual-time/operator-world.ts';

export type OutageWorld = Awaited<ReturnType<typeof openOutageWorld>>;

export interface OutageWorldOptions {
  readonly seed?: number;
  readonly scenario?: ScenarioDocument;
  readonly cluster?: Partial<StoredCluster['spec']>;
  readonly policy?: object;
  /** Whether the operator looks for guests that are Kubernetes nodes. */
  readonly looksForNodes?: boolean;
  /** Whether reads skip the socket, which suits a test that is not about connections. */
  readonly readsDirectly?: boolean;
  /** The Secret's data. Defaults to an API token. */
  readonly credentials?: Readonly<Record<string, string>>;
}

const NAMESPACE = 'lab';
const KEY = `${NAMESPACE}/lab`;
const TOKEN = { tokenId: OPERATOR_TOKEN.id, tokenSecret: OPERATOR_TOKEN.secret };

/**
 * Starts an operator with one PveCluster and one policy, both called `lab`, in simulated time. The API server is in
 * memory. The Proxmox cluster is simulated behind HTTPS, where requests can go wrong.
 */
export async function openOutageWorld(options: OutageWorldOptions = {}) {
  const { seed = 1, scenario = skewedCluster('lab', { migrationBandwidth: '50Mi' }) } = options;
  const api = createFakeApiClient();
  const simulate = options.readsDirectly ? startDirectSimulator : startSimulator;
  const world = await openOperatorWorld({ scenario, simulate });
  const { simulator, clock, traffic } = world;
  putObjects(api, simulator, options);

  function startOperator(): OperatorRun {
    const { looksForNodes = false } = options;
    return world.addOperator({
      client: api,
      namespace: NAMESPACE,
      random: createRandom(seed),
      looksForNodes,
    });
  }

  function read<T extends StoredCluster | StoredPolicy>(kind: T['kind']): T {
    const found = api.read<T>(kind, KEY);
    if (!found) throw new Error(`there is no ${kind}`);
    return found;
  }

  let operator = startOperator();
  let unmask: (() => Promise<void>) | undefined;
  return {
    ...world,
    api,
    /** Returns a condition's status and reason, such as `True Succeeded`, or '' if it is absent. */
    cluster: (type: string) => stateOf(read<StoredCluster>('PveCluster'), type),
    policy: (type: string) => stateOf(read<StoredPolicy>('BalancePolicy'), type),
    status: (): BalancePolicyStatus => read<StoredPolicy>('BalancePolicy').status ?? {},
    restartOperator() {
      operator.kill();
      operator = startOperator();
    },
    /** Serves another cluster with an untrusted certificate on the same port, until the returned function is called. */
    async impersonate() {
      const { port } = simulator;
      await simulator.setReachable(false);
      const impostor = await startSimulator({ scenario, port, clock: traffic.serverClock(clock) });
      unmask = async () => {
        unmask = undefined;
        await impostor.stop();
        await simulator.setReachable(true);
      };
      return unmask;
    },
    async close() {
      await unmask?.();
      await world.close();
    },
  };
}

function putObjects(api: FakeApiClient, simulator: Simulator, options: OutageWorldOptions): void {
  const named = { name: 'lab', namespace: NAMESPACE };
  const metadata = { ...named, generation: 1, creationTimestamp: '2026-01-01T00:00:00Z' };
  putCredentials(api, options.credentials ?? TOKEN);
  api.put(authority(named, simulator.caCertificate));
  const cluster = {
    endpoints: [simulator.url],
    credentialsSecretRef: { name: 'lab' },
    tls: { caRef: { kind: 'ConfigMap', name: 'lab', key: 'ca.crt' } },
    requestTimeout: '35s',
    probeInterval: '60s',
    ...options.cluster,
  };
  api.put({ apiVersion: API_VERSION, kind: 'PveCluster', metadata, spec: cluster });
  api.put({ apiVersion: API_VERSION, kind: 'BalancePolicy', metadata, spec: policySpec(options.policy) });
}

export function putCredentials(api: FakeApiClient, values: Readonly<Record<string, string>>): void {
  const data = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
  );
  const metadata = { name: 'lab', namespace: NAMESPACE };
  api.put({ apiVersion: 'v1', kind: 'Secret', metadata, type: CREDENTIALS_TYPE, data });
}
