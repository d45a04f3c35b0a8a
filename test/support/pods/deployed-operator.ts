import { join } from 'node:path';
import type { V1Deployment, V1Pod, V1PodTemplateSpec, V1Probe } from '@kubernetes/client-node';
import { builtMain } from '../commands/built-program.ts';
import { checkoutProgram } from '../commands/cslb-program.ts';
import { type OperatorProcess, startCslb } from '../commands/operator-process.ts';
import type { ControlPlane } from '../control-plane/control-plane.ts';
import type { Reaper } from '../processes/reaper.ts';
import { waitFor } from '../processes/wait-for.ts';
import { containerProgram } from './container-program.ts';
import { createPod } from './pod-objects.ts';

/** An operator that runs as its Deployment specifies, but without a container. See `runDeployment`. */
export interface DeployedOperator {
  /** The pod as the API server stored it. */
  readonly pod: V1Pod;
  readonly process: OperatorProcess;
  /** The HTTP status that the kubelet would get for a probe of the container. */
  probe(name: 'livenessProbe' | 'readinessProbe' | 'startupProbe'): Promise<number>;
  /** GETs a path at a named port of the container. */
  get(portName: string, path: string): Promise<Response>;
}

export interface DeploymentRun {
  readonly controlPlane: ControlPlane;
  readonly namespace: string;
  /** The Deployment's name. */
  readonly name: string;
  readonly directory: string;
  readonly reaper: Reaper;
  /** Changes the pod before it is created, as a mutating webhook would. */
  readonly adapt?: (template: V1PodTemplateSpec) => V1PodTemplateSpec;
}

/**
 * Starts a stored Deployment's operator as the controller and the kubelet would. A pod is created from the
 * template, so admission applies. The process gets that pod's arguments, environment, volumes and bound
 * ServiceAccount token, and inherits no environment or kubeconfig.
 *
 * Differences from a cluster:
 * - The program is this checkout on the current Node, not an image.
 * - Only Node programs see the mounts (container-view.mjs).
 * - The user, read-only root, seccomp, resources and NetworkPolicies are not enforced.
 * - The process uses the host's network, so its ports must be free.
 */
export async function runDeployment(run: DeploymentRun, instance = 1): Promise<DeployedOperator> {
  const { controlPlane, namespace, name, reaper } = run;
  const deployment = await controlPlane.api.read<V1Deployment>('apps/v1', 'Deployment', namespace, name);
  const { template } = deployment.spec ?? {};
  if (!template) throw new Error(`The Deployment ${name} has no template.`);
  const pod = await createPod(
    controlPlane,
    namespace,
    `${name}-${instance}`,
    run.adapt?.(template) ?? template,
  );
  const directory = join(run.directory, `${name}-${instance}`);
  const program = await containerProgram(controlPlane, pod, directory);
  if (program.command) throw new Error('Only the entrypoint of the image, `cslb`, runs here.');
  const operator = startCslb({
    name: `${name}-${instance}`,
    program: {
      ...checkoutProgram([], program.nodeFlags, await builtMain()),
      environment: program.environment,
    },
    args: program.args,
    directory,
    reaper,
  });

  function portOf(portName: string | number | undefined): number {
    if (typeof portName === 'number') return portName;
    const port = program.container.ports?.find((candidate) => candidate.name === portName);
    if (port) return port.containerPort;
    throw new Error(`The container has no port ${portName}.`);
  }

  const get = (portName: string | number | undefined, path: string) =>
    fetch(`http://127.0.0.1:${portOf(portName)}${path}`);
  return {
    pod,
    process: operator,
    get,
    async probe(probeName) {
      const probe: V1Probe | undefined = program.container[probeName];
      if (!probe?.httpGet) throw new Error(`The container has no ${probeName} by HTTP.`);
      const { port, path = '/' } = probe.httpGet;
      const { status } = await get(port, path);
      return status;
    },
  };
}

/** Waits until the readiness probe succeeds. */
export async function untilReady({ process, probe }: DeployedOperator): Promise<void> {
  const isWaiting = async () => process.isRunning() && (await probe('readinessProbe').catch(() => 0)) !== 200;
  await waitFor('the operator is ready or has ended', isWaiting, (waits) => !waits);
  if (!process.isRunning()) throw new Error(`The operator ended:\n${process.output()}`);
}

/** Counts one ready pod in a Deployment's status, as the Deployment controller would, which does not run here. */
export async function reportReady({ api }: ControlPlane, namespace: string, name: string): Promise<void> {
  const { metadata } = await api.read<V1Deployment>('apps/v1', 'Deployment', namespace, name);
  const counts = { replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 };
  const conditions = [
    { type: 'Available', status: 'True' },
    { type: 'Progressing', status: 'True', reason: 'NewReplicaSetAvailable' },
  ];
  await api.call({
    method: 'PATCH',
    path: `${await api.pathOf('apps/v1', 'Deployment', namespace)}/${name}/status`,
    contentType: 'application/merge-patch+json',
    body: { status: { ...counts, conditions, observedGeneration: metadata?.generation } },
  });
}
