import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { NewKubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../src/kubernetes/client/resource-kind.ts';
import { BALANCE_POLICIES, CONFIG_MAPS, PVE_CLUSTERS, SECRETS } from '../../../src/resources/kinds.ts';
import { builtMain } from '../commands/built-program.ts';
import { type CslbProgramFor, checkoutProgram } from '../commands/cslb-program.ts';
import { type LogLine, type OperatorProcess, startOperatorProcess } from '../commands/operator-process.ts';
import type { ControlPlane } from '../control-plane/control-plane.ts';
import { createTestNamespace, sharedControlPlane } from '../control-plane/shared-control-plane.ts';
import { installCrds } from '../crds/install-crds.ts';
import { connectAsAdmin } from '../crds/widget-crd.ts';
import { createReaper } from '../processes/reaper.ts';
import { type ApiProxy, startApiProxy } from './api-proxy.ts';
import { OPERATOR_TOKEN } from './balance-scenario.ts';
import { type LabCluster, startLabCluster } from './lab-cluster.ts';
import {
  authority,
  balancePolicy,
  credentials,
  type ObjectName,
  type PolicySpec,
  pveCluster,
} from './lab-objects.ts';
import { createObjectReader, type ObjectReader } from './object-reader.ts';
import { createOperatorAccount } from './operator-account.ts';

/**
 * The environment of an end-to-end test: a namespace on the shared control plane, in-process simulated
 * clusters, and an operator process that watches only this namespace with minimal permissions.
 */
export interface Lab extends ObjectReader {
  readonly controlPlane: ControlPlane;
  readonly namespace: string;
  /** Further namespaces, which the operator sees too. */
  readonly tenants: readonly string[];
  objectsOf(tenant: string): ObjectReader;
  /** The proxy between the operator and the API server. */
  readonly proxy: ApiProxy;
  /** @param flags Extra flags. By default, leader election and all listeners are off. */
  startOperator(flags?: readonly string[]): OperatorProcess;
  /** What all runs of the operator wrote. */
  operatorOutput(): string;
  /** Starts a simulated cluster without creating Kubernetes objects for it. */
  simulate(scenario: ScenarioDocument): Promise<LabCluster>;
  /** Starts a simulated cluster and creates Secret, ConfigMap and PveCluster for it. */
  addCluster(name: string, scenario: ScenarioDocument, spec?: object): Promise<LabCluster>;
  addPolicy(name: string, spec?: PolicySpec): Promise<void>;
  create(kind: ResourceKind, object: NewKubernetesObject): Promise<void>;
  /** A merge patch. */
  patch(kind: ResourceKind, name: string, patch: object): Promise<void>;
  delete(kind: ResourceKind, name: string): Promise<void>;
  /** Requests an immediate evaluation, and returns the annotation's value. */
  requestRun(policy: string): Promise<string>;
  /** Runs kubectl in the namespace as the administrator, and returns its stdout. Throws on failure. */
  kubectl(args: readonly string[], input?: string): Promise<string>;
  /** The object's name with the namespace. */
  named(name: string): ObjectName;
  killApiServer(): Promise<void>;
  restartApiServer(): Promise<void>;
  restartEtcd(): Promise<void>;
  /** Stops everything. Throws if the operator lacked a permission or logged an error. */
  close(): Promise<void>;
}

const never = new AbortController().signal;

export interface LabOptions {
  /** The program that runs the operator. Defaults to the built checkout. */
  readonly program?: CslbProgramFor;
  /** How many namespaces there are besides the lab's own; none when absent. */
  readonly tenants?: number;
  /** Chart values that grant additional RBAC permissions. */
  readonly rbac?: object;
  /** Whether the test revokes some of the operator's permissions. */
  readonly losesRights?: boolean;
  /** The speed of the clusters' time relative to real time. */
  readonly speed?: number;
}

export async function openLab(prefix: string, options: LabOptions = {}): Promise<Lab> {
  const [controlPlane, main] = await Promise.all([sharedControlPlane(), builtMain()]);
  const { program = (files) => checkoutProgram(files, [], main) } = options;
  await installCrds(controlPlane);
  const namespace = await createTestNamespace(prefix);
  const directory = await mkdtemp(join(tmpdir(), `pve-cslb-${prefix}-`));
  const reaper = createReaper(directory);
  const tenants: string[] = [];
  while (tenants.length < (options.tenants ?? 0)) tenants.push(await createTestNamespace(`${prefix}-tenant`));
  const account = await createOperatorAccount(controlPlane, [namespace, ...tenants], options.rbac);
  const { client, kubeConfig } = connectAsAdmin(controlPlane);
  const operators: OperatorProcess[] = [];
  const output = () => operators.map((operator) => operator.output()).join('');
  const explain = () => `The operator's last lines:\n${tail(output())}`;
  const { kubeconfig, proxy } = await proxied(account, join(directory, 'kubeconfig.yaml'), explain);
  const clusters: LabCluster[] = [];
  let requests = 0;
  let restarts = options.losesRights ?? false;

  const named = (name: string) => ({ name, namespace });

  const objects = createObjectReader(client, namespace, explain);

  const lab: Lab = {
    controlPlane,
    namespace,
    tenants,
    objectsOf: (tenant) => createObjectReader(client, tenant, explain),
    proxy,
    named,
    startOperator(flags = []) {
      const name = `operator-${operators.length + 1}`;
      const operator = startOperatorProcess({
        name,
        kubeconfig,
        namespace: [namespace, ...tenants].join(','),
        directory,
        reaper,
        flags,
        program,
      });
      operators.push(operator);
      return operator;
    },
    operatorOutput: output,
    async simulate(scenario) {
      const isBusy = () => proxy.isWaiting() || operators.some((operator) => operator.isBusy());
      const cluster = await startLabCluster(scenario, explain, isBusy, options.speed);
      clusters.push(cluster);
      return cluster;
    },
    async addCluster(name, scenario, spec) {
      const cluster = await lab.simulate(scenario);
      await lab.create(SECRETS, credentials(named(`${name}-pve`), OPERATOR_TOKEN));
      await lab.create(CONFIG_MAPS, authority(named(`${name}-ca`), cluster.proxy.caCertificate));
      await lab.create(PVE_CLUSTERS, pveCluster(named(name), cluster.proxy.url, spec));
      return cluster;
    },
    addPolicy: (name, spec) => lab.create(BALANCE_POLICIES, balancePolicy(named(name), spec)),
    async create(kind, object) {
      await client.create(kind, object, never);
    },
    async patch(kind, name, patch) {
      await client.patch(kind, { namespace, name }, patch, never);
    },
    async delete(kind, name) {
      await controlPlane.api.delete(kind.apiVersion, kind.kind, namespace, name);
    },
    async requestRun(policy) {
      requests += 1;
      const value = `request ${requests}`;
      const annotations = { 'pve-cslb.io/requested-at': value };
      await lab.patch(BALANCE_POLICIES, policy, { metadata: { annotations } });
      return value;
    },
    ...objects,
    async kubectl(args, input) {
      const result = await controlPlane.kubectl(['--namespace', namespace, ...args], input);
      if (result.code !== 0) throw new Error(`kubectl ${args.join(' ')} failed: ${result.stderr}`);
      return result.stdout;
    },
    async killApiServer() {
      restarts = true;
      await controlPlane.killApiServer();
    },
    restartApiServer: () => controlPlane.restartApiServer(),
    async restartEtcd() {
      restarts = true;
      await controlPlane.restartEtcd();
    },
    async close() {
      await Promise.all(operators.map((operator) => operator.kill()));
      await Promise.all([proxy.close(), ...clusters.map((cluster) => cluster.stop())]);
      await kubeConfig.close();
      const lines = operators.flatMap((operator) => operator.logs());
      await reaper.reap();
      refuseFaults(lines, restarts);
    },
  };
  return lab;
}

/** A proxy in front of the API server of a kubeconfig, and the kubeconfig that leads there. */
async function proxied(original: string, path: string, context: () => string) {
  const document = parse(await readFile(original, 'utf8'));
  const { cluster } = document.clusters[0];
  const caCertificate = Buffer.from(cluster['certificate-authority-data'], 'base64').toString('utf8');
  const proxy = await startApiProxy({ url: cluster.server, caCertificate, keepsConnections: true }, context);
  cluster.server = proxy.url;
  cluster['certificate-authority-data'] = Buffer.from(proxy.caCertificate).toString('base64');
  await writeFile(path, stringify(document), { mode: 0o600 });
  return { kubeconfig: path, proxy };
}

/**
 * Throws on logged errors and 403s. After a restart 403s are tolerated, because the API server may not have
 * loaded RBAC yet.
 */
function refuseFaults(lines: readonly LogLine[], restarts: boolean): void {
  const forbidden = ({ msg, status }: LogLine) => msg === 'Called the Kubernetes API' && status === 403;
  const faults = lines.filter((line) => line.level === 'error' || (!restarts && forbidden(line)));
  if (faults.length === 0) return;
  throw new Error(
    `The operator met what it must not meet:\n${faults.map((line) => JSON.stringify(line)).join('\n')}`,
  );
}

function tail(output: string): string {
  const lines = output.split('\n').filter((line) => !line.includes('"level":"debug"'));
  return lines.slice(-20).join('\n');
}
