// @extended: It is slow.

import type { IncomingMessage, ServerResponse } from 'node:http';
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import { WORKERS } from '../../src/operator/controllers/shared/manager.ts';
import { type ChartLab, openChartLab, portValues } from '../support/chart/chart-lab.ts';
import { chartFolder } from '../support/chart/helm.ts';
import type { ApiObject } from '../support/control-plane/admin-api.ts';
import { OPERATOR_TOKEN, skewedCluster } from '../support/lab/balance-scenario.ts';
import {
  authority,
  balancePolicy,
  conditionOf,
  credentials,
  pveCluster,
  stateOf,
} from '../support/lab/lab-objects.ts';
import type { DeployedOperator } from '../support/pods/deployed-operator.ts';
import { waitFor } from '../support/processes/wait-for.ts';
import { type LoopbackServer, startLoopbackServer } from '../support/proxmox-api/loopback-server.ts';

const SYSTEM = 'pve-cslb-system';
const OPERATOR = 'pve-cslb-operator';
/** The heap size that Node derives from the chart's memory limit. */
const HEAP = [{ name: 'NODE_OPTIONS', value: '--max-old-space-size=256' }];

/** 32 MiB of empty lists, compressed to 48 KiB. Parsing them would exceed the operator's memory limit. */
const BOMB = gzipSync(`{"data":[${'[[]],'.repeat(6_700_000)}0]}`);

/** Enough clusters to occupy every worker twice over, if none were reserved for other tenants. */
const MANY = 2 * WORKERS;

type Handler = (request: IncomingMessage, response: ServerResponse) => void;

/** Whoever may create a PveCluster, as with the role `edit`, can point the operator at anything. */
describe('a tenant with hostile objects harms no other tenant:', () => {
  let lab: ChartLab;
  let operator: DeployedOperator;
  const servers: LoopbackServer[] = [];
  let tenants = 0;

  before(async () => {
    lab = await openChartLab();
    const values = { ...(await portValues()), extraEnv: HEAP };
    const place = ['--namespace', SYSTEM, '--create-namespace'];
    await lab.helm(['install', OPERATOR, chartFolder(OPERATOR), ...place], values);
    operator = await lab.startOperator(SYSTEM, OPERATOR);
  });

  after(async () => {
    await lab.close();
    await Promise.all(servers.map((server) => server.close()));
  });

  async function newNamespace(name: string): Promise<string> {
    tenants += 1;
    const namespace = `${name}-${tenants}`;
    await lab.controlPlane.api.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    return namespace;
  }

  async function create(objects: readonly ApiObject[]): Promise<void> {
    for (const object of objects) await lab.controlPlane.api.create(object);
  }

  /** Creates `count` PveClusters in one namespace, all with the same endpoint, Secret and CA. */
  async function addClusters(
    namespace: string,
    count: number,
    { url, caCertificate }: { readonly url: string; readonly caCertificate: string },
    spec: object = {},
  ): Promise<readonly string[]> {
    const names = Array.from({ length: count }, (_, index) => `cluster-${index + 1}`);
    const shared = {
      credentialsSecretRef: { name: 'shared-pve' },
      tls: { caRef: { kind: 'ConfigMap', name: 'shared-ca' } },
    };
    await create([
      credentials({ namespace, name: 'shared-pve' }, OPERATOR_TOKEN),
      authority({ namespace, name: 'shared-ca' }, caCertificate),
      ...names.map((name) => pveCluster({ namespace, name }, url, { ...shared, ...spec })),
    ]);
    return names;
  }

  async function serve(handler: Handler): Promise<LoopbackServer> {
    const server = await startLoopbackServer({ handler });
    servers.push(server);
    return server;
  }

  /**
   * Asserts that another tenant's new cluster soon becomes ready and balanced, without an operator restart.
   */
  async function expectNeighbourIsServed(): Promise<void> {
    const namespace = await newNamespace('neighbour');
    const { proxy } = await lab.simulate(skewedCluster(namespace));
    const [name = ''] = await addClusters(namespace, 1, proxy);
    await lab
      .objects(namespace)
      .clusterWhen(name, 'is ready', (cluster) => stateOf(cluster, 'Ready') === 'True Succeeded');
    await create([balancePolicy({ namespace, name }, { interval: '10s' })]);
    await lab
      .objects(namespace)
      .policyWhen(name, 'is evaluated', ({ status }) => status?.lastEvaluationTime !== undefined);
    expect(operator.process.isRunning()).to.equal(true);
    expect(await operator.probe('livenessProbe')).to.equal(200);
  }

  it('its responses decompress to more than the available memory', async () => {
    const server = await serve((_, response) => {
      response.writeHead(200, { 'Content-Encoding': 'gzip', 'Content-Type': 'application/json' });
      response.end(BOMB);
    });
    const namespace = await newNamespace('hostile');
    const names = await addClusters(namespace, 8, server);
    // The clusters share their namespace's memory budget, so any of them may be rejected first.
    const clusters = await waitFor(
      'one of the clusters is refused',
      () => Promise.all(names.map((name) => lab.objects(namespace).cluster(name))),
      (all) => all.some((each) => stateOf(each, 'Ready') === 'False DataIncomplete'),
    );
    const refused = clusters.find((each) => stateOf(each, 'Ready') === 'False DataIncomplete');
    expect(refused && conditionOf(refused, 'Ready')?.message).to.match(
      /was not read to its end\. It .* no Proxmox VE host/,
    );
    await expectNeighbourIsServed();
  });

  it('its endpoints accept connections and never respond', async () => {
    const server = await serve(() => undefined);
    const namespace = await newNamespace('hostile');
    await addClusters(namespace, MANY, server, { requestTimeout: '5m' });
    await waitFor(
      'the operator waits for them',
      () => server.requests.length,
      (requests) => requests >= 4,
    );
    for (let neighbours = 0; neighbours < 3; neighbours += 1) await expectNeighbourIsServed();
  });

  it('its cluster responds to the probes and nothing else', async () => {
    const namespace = await newNamespace('hostile');
    const pve = await lab.simulate(skewedCluster(namespace));
    const [name = ''] = await addClusters(namespace, 1, pve.proxy, { requestTimeout: '5m' });
    await lab
      .objects(namespace)
      .clusterWhen(name, 'is ready', (cluster) => stateOf(cluster, 'Ready') === 'True Succeeded');
    // Only the first probe reads the tasks.
    const probed = pve.simulator.requests().length;
    const path = '^/cluster/(tasks|options|replication|ha)';
    pve.simulator.control.addFault({
      matches: { path: new RegExp(path) },
      times: 10_000,
      effect: { kind: 'hang' },
    });
    const policies = Array.from({ length: MANY }, (_, index) => `policy-${index + 1}`);
    await create(policies.map((policy) => balancePolicy({ namespace, name: policy }, { cluster: name })));
    const isHeldUp = () =>
      pve.simulator
        .requests()
        .slice(probed)
        .some((request) => new RegExp(path).test(request.path));
    await waitFor('the operator waits for it', isHeldUp, (holds) => holds);
    await expectNeighbourIsServed();
  });

  it('its CA is a megabyte of repeated certificate headers', async () => {
    const server = await serve(() => undefined);
    const caCertificate = '-----BEGIN CERTIFICATE-----'.repeat(37_000);
    const namespace = await newNamespace('hostile');
    const names = await addClusters(namespace, 8, { url: server.url, caCertificate });
    for (const name of names) {
      await lab
        .objects(namespace)
        .clusterWhen(name, 'is refused', (each) => stateOf(each, 'Ready') === 'False CertificateUntrusted');
    }
    await expectNeighbourIsServed();
  });
});
