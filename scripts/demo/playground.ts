import { readFileSync } from 'node:fs';
import { mkdir, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fingerprintOf } from '../../simulator/access/certificates.ts';
import { parseScenario } from '../../simulator/scenario/read-document.ts';
import { type Simulator, startSimulator } from '../../simulator/simulator.ts';
import type { TextSink } from '../../src/commands/command.ts';
import { messageOf } from '../../src/lib/errors.ts';
import { shellQuote } from '../../src/lib/text/shell-quote.ts';
import { chartTool } from '../../test/support/chart/helm.ts';
import { startControlPlane } from '../../test/support/control-plane/control-plane.ts';
import { schemalessCrd } from '../../test/support/crds/schemaless-crd.ts';
import { ensureControlPlane } from '../tools/control-plane.mjs';
import { createCleanUp } from './clean-up.ts';
import { runInstalledOperator } from './installed-operator.ts';
import { CSLB_SCRIPT } from './lab.ts';
import type { Step } from './output/step.ts';

const SCENARIO = parseScenario(readFileSync(new URL('playground.yaml', import.meta.url), 'utf8'));
/** `init` expects every node that it discovers on this port. */
const PROXMOX_PORT = 8006;
/** The addresses to try. Linux has them all, so several playgrounds can run at once. macOS has only the last. */
const ADDRESSES = ['127.80.6.1', '127.80.6.2', '127.80.6.3', '127.80.6.4', '127.0.0.1'];

/**
 * Serves an empty Kubernetes cluster and a simulated Proxmox VE cluster, on which the user installs and connects the
 * operator as on real clusters. Returns once `signal` aborts.
 */
export async function runPlayground(step: Step, output: TextSink, signal: AbortSignal): Promise<void> {
  const cleanUp = createCleanUp();
  try {
    const controlPlane = await step('Starting etcd and kube-apiserver', () => startControlPlane({ signal }));
    cleanUp.add(() => controlPlane.stop());
    // The tutorial turns the alerts on, which needs these kinds of the Prometheus Operator.
    for (const kind of ['ServiceMonitor', 'PrometheusRule'])
      await controlPlane.api.create(schemalessCrd('monitoring.coreos.com', 'v1', kind));
    const simulator = await step('Simulating a Proxmox VE cluster', startProxmox);
    cleanUp.add(() => simulator.stop());
    // The control plane removes this directory when it stops.
    const programs = join(dirname(controlPlane.adminKubeconfig), 'playground-bin');
    await linkPrograms(programs);
    output.write(instructions(programs, controlPlane.adminKubeconfig, simulator));
    await runInstalledOperator(controlPlane, output, signal);
  } finally {
    await cleanUp.run();
  }
}

async function startProxmox(): Promise<Simulator> {
  const failures: unknown[] = [];
  for (const host of ADDRESSES) {
    const scenario = { ...SCENARIO, nodes: SCENARIO.nodes.map((node) => ({ ...node, ip: host })) };
    try {
      return await startSimulator({ scenario, host, port: PROXMOX_PORT });
    } catch (error) {
      failures.push(error);
    }
  }
  throw new Error(`the simulator needs port ${PROXMOX_PORT}: free it (${messageOf(failures.at(-1))}).`);
}

async function linkPrograms(directory: string): Promise<void> {
  const programs = {
    kubectl: join(await ensureControlPlane(process.env), 'kubectl'),
    helm: await chartTool('helm'),
    cslb: CSLB_SCRIPT,
    'kubectl-cslb': CSLB_SCRIPT,
  };
  await mkdir(directory);
  for (const [name, target] of Object.entries(programs)) await symlink(target, join(directory, name));
}

function instructions(programs: string, kubeconfig: string, { host, identity }: Simulator): string {
  const [admin] = SCENARIO.users;
  const [node] = Object.values(identity.nodes);
  return `
The playground is ready. Open another terminal in this directory, and paste:

  export PATH=${shellQuote(programs)}:"$PATH"
  export KUBECONFIG=${shellQuote(kubeconfig)}
  export PVE_NODE=${host}

That terminal then has helm, kubectl and cslb. Go on there with step 1 of README.md or docs/getting-started.md.

The playground has no kubelet, so the operator's pod stays Pending, and kubectl logs shows nothing. Once you
have installed the chart, the playground itself runs the operator, and prints here where its log is.

The password of ${admin?.name} is: ${admin?.password}
The node's certificate has this fingerprint:
${fingerprintOf(node?.certificate ?? '')}

Ctrl-C here ends the playground, and removes both clusters.
`;
}
