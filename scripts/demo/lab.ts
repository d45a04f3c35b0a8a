import { symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import { type ApiClient, createApiClient } from '../../src/kubernetes/client/api-client.ts';
import { loadKubeConfig } from '../../src/kubernetes/kubeconfig/load-kubeconfig.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { silentLogger } from '../../src/lib/logger.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../src/resources/kinds.ts';
import { chartFolder } from '../../test/support/chart/helm.ts';
import { helmOnCluster } from '../../test/support/chart/helm-on-cluster.ts';
import { type ControlPlane, startControlPlane } from '../../test/support/control-plane/control-plane.ts';
import { freePort } from '../../test/support/processes/free-port.ts';
import { type CleanUp, createCleanUp } from './clean-up.ts';
import { type ObjectWatch, watchObject } from './object-watch.ts';
import type { Step } from './output/step.ts';
import { type RunningOperator, startOperator } from './running-operator.ts';
import { type SimulatedCluster, startSimulatedCluster } from './simulated-cluster.ts';
import {
  type ChartName,
  LAB,
  MAINTENANCE,
  NAMESPACE,
  OPERATOR,
  OPERATOR_NAMESPACE,
  operatorValues,
  policiesValues,
} from './values.ts';

/**
 * A Kubernetes API server, a simulated Proxmox VE cluster, and an operator that is not connected to it yet.
 */
export interface Lab {
  readonly simulated: SimulatedCluster;
  readonly operator: RunningOperator;
  readonly adminKubeconfig: string;
  readonly cluster: ObjectWatch<StoredCluster>;
  readonly policy: ObjectWatch<StoredPolicy>;
  readonly maintenance: ObjectWatch<StoredMaintenance>;
  /** Runs kubectl as the administrator and returns its standard output. Throws when kubectl fails. */
  kubectl(args: readonly string[], input?: string): Promise<string>;
  /** Installs the chart that declares the cluster and its policy. */
  installPolicies(...helmFlags: string[]): Promise<void>;
  stop(): Promise<void>;
}

const API_TIMEOUT_MS = 15_000;
/** Runs `cslb` from this checkout, or `kubectl cslb` through a link named `kubectl-cslb`. */
export const CSLB_SCRIPT = fileURLToPath(new URL('../cslb.mjs', import.meta.url));

export async function startLab(step: Step, signal: AbortSignal, scenario?: ScenarioDocument): Promise<Lab> {
  const cleanUp = createCleanUp();
  try {
    return await startWith(cleanUp, step, signal, scenario);
  } catch (error) {
    await cleanUp.run();
    throw error;
  }
}

async function startWith(
  cleanUp: CleanUp,
  step: Step,
  signal: AbortSignal,
  scenario?: ScenarioDocument,
): Promise<Lab> {
  const next: Step = (...work) => {
    signal.throwIfAborted();
    return step(...work);
  };
  const controlPlane = await next('Starting etcd and kube-apiserver', () => startControlPlane({ signal }));
  cleanUp.add(() => controlPlane.stop());
  // Provide `kubectl cslb` to the user. The control plane removes this directory when it stops.
  await symlink(CSLB_SCRIPT, join(dirname(controlPlane.adminKubeconfig), 'kubectl-cslb'));
  const simulated = await next(
    'Simulating a Proxmox VE cluster',
    () => startSimulatedCluster(systemClock, scenario),
    ({ description }) => description,
  );
  cleanUp.add(() => simulated.simulator.stop());

  const kubectl = (args: readonly string[], input?: string) => runKubectl(controlPlane, args, input);
  const install = (
    release: string,
    chart: ChartName,
    namespace: string,
    values: string,
    flags: string[] = [],
  ) => {
    const args = ['install', release, chartFolder(chart), `--namespace=${namespace}`, '--create-namespace'];
    return helmOnCluster(controlPlane.adminKubeconfig, [...args, '--values=-', ...flags], values);
  };
  await next(`helm install ${OPERATOR}: kinds, rights, Deployment`, async () => {
    // The chart puts a Role into this namespace, so the namespace must exist first.
    await kubectl(['create', 'namespace', NAMESPACE]);
    const ports = { health: await freePort(), metrics: await freePort() };
    await install(OPERATOR, 'pve-cslb-operator', OPERATOR_NAMESPACE, operatorValues(ports));
  });
  const operator = await next('No kubelet is here: starting the operator just as its Deployment says', () =>
    startOperator(controlPlane, { namespace: OPERATOR_NAMESPACE, name: OPERATOR }),
  );
  cleanUp.add(() => operator.stop());

  const client = openClient(controlPlane.adminKubeconfig, cleanUp);
  const watching = new AbortController();
  cleanUp.add(() => watching.abort());
  const lab = { namespace: NAMESPACE, name: LAB };
  return {
    simulated,
    operator,
    adminKubeconfig: controlPlane.adminKubeconfig,
    cluster: watchObject(client, PVE_CLUSTERS, lab, watching.signal),
    policy: watchObject(client, BALANCE_POLICIES, lab, watching.signal),
    maintenance: watchObject(client, NODE_MAINTENANCES, { ...lab, name: MAINTENANCE }, watching.signal),
    kubectl,
    async installPolicies(...helmFlags) {
      await install(LAB, 'pve-cslb-policies', NAMESPACE, policiesValues(simulated.connection), helmFlags);
    },
    stop: () => cleanUp.run(),
  };
}

function openClient(kubeconfig: string, cleanUp: CleanUp): ApiClient {
  const kubeConfig = loadKubeConfig({ kubeconfig });
  cleanUp.add(() => kubeConfig.close());
  return createApiClient({
    kubeConfig,
    userAgent: 'pve-cslb-demo',
    requestTimeoutMs: API_TIMEOUT_MS,
    clock: systemClock,
    logger: silentLogger,
  });
}

async function runKubectl(
  controlPlane: ControlPlane,
  args: readonly string[],
  input: string | undefined,
): Promise<string> {
  const { code, stdout, stderr } = await controlPlane.kubectl(args, input);
  if (code !== 0) throw new Error(`kubectl ${args.join(' ')} failed: ${stderr.trim()}`);
  return stdout;
}
