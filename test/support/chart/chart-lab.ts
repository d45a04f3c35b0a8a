import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { type ControlPlane, startControlPlane } from '../control-plane/control-plane.ts';
import { connectAsAdmin } from '../crds/widget-crd.ts';
import { type LabCluster, startLabCluster } from '../lab/lab-cluster.ts';
import { createObjectReader, type ObjectReader } from '../lab/object-reader.ts';
import { type DeployedOperator, reportReady, runDeployment, untilReady } from '../pods/deployed-operator.ts';
import { freePort } from '../processes/free-port.ts';
import { createReaper, type Reaper } from '../processes/reaper.ts';
import type { CommandResult } from '../processes/run-command.ts';
import { helmOnCluster } from './helm-on-cluster.ts';

/** The environment for chart installation tests: helm and a dedicated, empty control plane. */
export interface ChartLab {
  readonly controlPlane: ControlPlane;
  readonly directory: string;
  readonly reaper: Reaper;
  /** Runs helm and returns its stdout. Throws on failure. */
  helm(args: readonly string[], values?: object): Promise<string>;
  /** Runs kubectl as the administrator and returns its stdout. Throws on failure. */
  kubectl(args: readonly string[], input?: string): Promise<string>;
  /** Runs kubectl as a ServiceAccount, whatever its exit code. */
  kubectlAs(
    account: { readonly namespace: string; readonly name: string },
    args: readonly string[],
  ): Promise<CommandResult>;
  objects(namespace: string): ObjectReader;
  simulate(scenario: ScenarioDocument): Promise<LabCluster>;
  /** Runs an installed Deployment of the operator; resolves when it is ready. */
  startOperator(namespace: string, deployment: string): Promise<DeployedOperator>;
  close(): Promise<void>;
}

export async function openChartLab(): Promise<ChartLab> {
  const controlPlane = await startControlPlane();
  const directory = await mkdtemp(join(tmpdir(), 'pve-cslb-chart-'));
  const reaper = createReaper(directory);
  const { client, kubeConfig } = connectAsAdmin(controlPlane);
  const kubeconfigs = new Map<string, Promise<string>>();
  const operators: DeployedOperator[] = [];
  const clusters: LabCluster[] = [];
  const explain = () => operators.map(({ process }) => process.output()).join('');

  return {
    controlPlane,
    directory,
    reaper,
    helm(args, values) {
      const withValues = values ? [...args, '--values=-'] : args;
      return helmOnCluster(controlPlane.adminKubeconfig, withValues, values ? JSON.stringify(values) : '');
    },
    async kubectl(args, input) {
      const { code, stdout, stderr } = await controlPlane.kubectl(args, input);
      if (code !== 0) throw new Error(`kubectl ${args.join(' ')} failed: ${stderr}`);
      return stdout;
    },
    async kubectlAs(account, args) {
      const key = `${account.namespace}/${account.name}`;
      const kubeconfig = kubeconfigs.get(key) ?? controlPlane.kubeconfigFor({ serviceAccount: account });
      kubeconfigs.set(key, kubeconfig);
      return controlPlane.kubectl([`--kubeconfig=${await kubeconfig}`, ...args]);
    },
    objects: (namespace) => createObjectReader(client, namespace, explain),
    async simulate(scenario) {
      const cluster = await startLabCluster(scenario, explain, () =>
        operators.some((each) => each.process.isBusy()),
      );
      clusters.push(cluster);
      return cluster;
    },
    async startOperator(namespace, name) {
      const operator = await runDeployment({ controlPlane, namespace, name, directory, reaper });
      operators.push(operator);
      await untilReady(operator);
      await reportReady(controlPlane, namespace, name);
      return operator;
    },
    async close() {
      await Promise.all(operators.map(({ process }) => process.kill()));
      await Promise.all(clusters.map((cluster) => cluster.stop()));
      await kubeConfig.close();
      const lines = operators.flatMap(({ process }) => process.output().split('\n'));
      await reaper.reap();
      await controlPlane.stop();
      // The operator logs a stack, in the field `err`, only for a bug.
      const bugs = lines.filter((line) => line.includes('"err":'));
      if (bugs.length > 0) throw new Error(`The operator met a bug:\n${bugs.join('\n')}`);
    },
  };
}

/** Returns chart values with free ports, so that several operators can run on one host. */
export async function portValues(): Promise<object> {
  const metrics = await freePort();
  return { health: { port: await freePort() }, metrics: { port: metrics, service: { port: metrics } } };
}
