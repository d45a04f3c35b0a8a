import type { V1Deployment, V1DeploymentList, V1PodTemplateSpec } from '@kubernetes/client-node';
import type { TextSink } from '../../src/commands/command.ts';
import { OPERATOR_SELECTOR } from '../../src/commands/init/kubernetes/preflight.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { messageOf } from '../../src/lib/errors.ts';
import { shellQuote } from '../../src/lib/text/shell-quote.ts';
import type { ControlPlane } from '../../test/support/control-plane/control-plane.ts';
import { reportReady } from '../../test/support/pods/deployed-operator.ts';
import { freePort } from '../../test/support/processes/free-port.ts';
import { type RunningOperator, startOperator } from './running-operator.ts';

const CHECK_MS = 500;
const OPERATORS = `/apis/apps/v1/deployments?labelSelector=${encodeURIComponent(OPERATOR_SELECTOR)}`;

/**
 * Stands in for the kubelet until `signal` aborts: it runs the operator from this checkout while the chart's Deployment
 * exists, and restarts it when that Deployment changes.
 */
export async function runInstalledOperator(
  controlPlane: ControlPlane,
  output: TextSink,
  signal: AbortSignal,
): Promise<void> {
  let operator: RunningOperator | undefined;
  let revision: string | undefined;
  let starts = 0;
  try {
    while (!signal.aborted) {
      const { items } = await controlPlane.api.call<V1DeploymentList>({ method: 'GET', path: OPERATORS });
      const deployment = items.find(({ spec }) => spec?.replicas !== 0);
      const wanted = deployment && `${deployment.metadata?.uid}/${deployment.metadata?.generation}`;
      if (wanted !== revision) {
        revision = wanted;
        await operator?.stop();
        starts += 1;
        operator = deployment && (await start(controlPlane, deployment, starts, output));
      }
      if (operator?.ended.aborted) throw new Error(`the operator ended:\n${operator.logTail().join('\n')}`);
      await systemClock.sleep(CHECK_MS);
    }
  } finally {
    await operator?.stop();
  }
}

/** Returns undefined if the operator does not start, so that the user can correct the chart's values. */
async function start(
  controlPlane: ControlPlane,
  { metadata }: V1Deployment,
  instance: number,
  output: TextSink,
): Promise<RunningOperator | undefined> {
  const { namespace = '', name = '' } = metadata ?? {};
  const ports = { health: await freePort(), metrics: await freePort() };
  try {
    const adapt = (template: V1PodTemplateSpec) => onLoopback(template, ports);
    const operator = await startOperator(controlPlane, { namespace, name, adapt }, instance);
    await reportReady(controlPlane, namespace, name);
    output.write(`\nThe operator of Deployment ${namespace}/${name} runs, as a process of this machine.\n`);
    output.write(`To follow its log: tail -f ${shellQuote(operator.logPath)}\n`);
    return operator;
  } catch (error) {
    output.write(`\nDeployment ${namespace}/${name} does not start: ${messageOf(error)}\n`);
    return undefined;
  }
}

/** Moves the operator's servers to free loopback ports, because its process has no network of its own. */
function onLoopback(template: V1PodTemplateSpec, ports: Readonly<Record<string, number>>): V1PodTemplateSpec {
  const containers = (template.spec?.containers ?? []).map((container) => ({
    ...container,
    args: [
      ...(container.args ?? []).filter((arg) => !/^--(health|metrics)-address=/.test(arg)),
      ...Object.entries(ports).map(([name, port]) => `--${name}-address=127.0.0.1:${port}`),
    ],
    ports: Object.entries(ports).map(([name, containerPort]) => ({ name, containerPort })),
  }));
  return { ...template, spec: { ...template.spec, containers } };
}
