import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stringify } from 'yaml';
import { fingerprintOf } from '../../simulator/access/certificates.ts';
import { type Simulator, startSimulator } from '../../simulator/simulator.ts';
import { API_VERSION } from '../../src/api/resource.ts';
import type { TextSink } from '../../src/commands/command.ts';
import { messageOf } from '../../src/lib/errors.ts';
import { shellQuote } from '../../src/lib/text/shell-quote.ts';
import { helmPath } from '../../test/support/chart/helm.ts';
import { startControlPlane } from '../../test/support/control-plane/control-plane.ts';
import { schemalessCrd } from '../../test/support/crds/schemaless-crd.ts';
import { ensureControlPlane } from '../tools/control-plane.mjs';
import { BAD_DAY_COMMANDS, serveBadDay } from './bad-day.ts';
import { createCleanUp } from './clean-up.ts';
import { runInstalledOperator } from './installed-operator.ts';
import { CSLB_SCRIPT } from './lab.ts';
import type { Step } from './output/step.ts';
import { readScenario, tokenOf } from './simulated-cluster.ts';

const SCENARIO = readScenario('playground.yaml');
/** `init` expects every node that it discovers on this port. */
const PROXMOX_PORT = 8006;
/**
 * The ways to give each node an address, in the order to try. Linux has all these addresses, so several playgrounds can
 * run at once. macOS has only the last, on which the nodes get consecutive ports.
 */
const ADDRESSINGS: readonly ((nodeIndex: number) => string)[] = [
  ...[6, 7, 8, 9].map((subnet) => (nodeIndex: number) => `127.80.${subnet}.${nodeIndex + 1}`),
  () => '127.0.0.1',
];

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
    const directory = dirname(controlPlane.adminKubeconfig);
    const programs = join(directory, 'playground-bin');
    await linkPrograms(programs);
    cleanUp.add(await serveBadDay(simulator, join(programs, 'socket')));
    const connection = join(directory, 'connection.yaml');
    await writeFile(connection, connectionManifests(simulator));
    output.write(instructions({ programs, connection, kubeconfig: controlPlane.adminKubeconfig }, simulator));
    await runInstalledOperator(controlPlane, output, signal);
  } finally {
    await cleanUp.run();
  }
}

async function startProxmox(): Promise<Simulator> {
  const failures: unknown[] = [];
  for (const addressOf of ADDRESSINGS) {
    const nodes = SCENARIO.nodes.map((node, index) => ({ ...node, ip: addressOf(index) }));
    const nodeHosts = Object.fromEntries(nodes.map(({ name, ip }) => [name, ip]));
    try {
      const scenario = { ...SCENARIO, nodes, listen: 'perNode' } as const;
      return await startSimulator({ scenario, nodeHosts, port: PROXMOX_PORT });
    } catch (error) {
      failures.push(error);
    }
  }
  throw new Error(`the simulator needs port ${PROXMOX_PORT}: free it (${messageOf(failures.at(-1))}).`);
}

async function linkPrograms(directory: string): Promise<void> {
  const badDayScript = fileURLToPath(new URL('../playground.mjs', import.meta.url));
  const programs = {
    kubectl: join(await ensureControlPlane(process.env), 'kubectl'),
    helm: await helmPath(),
    cslb: CSLB_SCRIPT,
    'kubectl-cslb': CSLB_SCRIPT,
    playground: badDayScript,
    'ha-manager': badDayScript,
  };
  await mkdir(directory);
  for (const [name, target] of Object.entries(programs)) await symlink(target, join(directory, name));
}

/** Returns the README's Secret and PveCluster, with the simulator's addresses, token and CA. */
function connectionManifests({ urls, caCertificate }: Simulator): string {
  const { id: tokenId, secret: tokenSecret } = tokenOf(SCENARIO);
  const namespace = 'pve-cslb-system';
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'lab-pve', namespace },
    type: 'pve-cslb.io/credentials',
    stringData: { tokenId, tokenSecret, 'ca.crt': caCertificate },
  };
  const cluster = {
    apiVersion: API_VERSION,
    kind: 'PveCluster',
    metadata: { name: 'lab', namespace },
    spec: { endpoints: Object.values(urls), credentialsSecretRef: { name: secret.metadata.name } },
  };
  return `${stringify(secret)}---\n${stringify(cluster)}`;
}

interface PlaygroundPaths {
  readonly programs: string;
  readonly kubeconfig: string;
  readonly connection: string;
}

function instructions(
  { programs, kubeconfig, connection }: PlaygroundPaths,
  { host, identity }: Simulator,
): string {
  const [admin] = SCENARIO.users;
  const [node] = Object.values(identity.nodes);
  return `
The playground is ready. Open another terminal in this directory, and paste:

  export PATH=${shellQuote(programs)}:"$PATH"
  export KUBECONFIG=${shellQuote(kubeconfig)}
  export PVE_NODE=${host}
  export CONNECTION=${shellQuote(connection)}

That terminal then has helm, kubectl and cslb. Go on there with step 1 of README.md or docs/getting-started.md.
The file in CONNECTION has a Secret and a PveCluster for the simulated cluster, which the README applies.

The playground has no kubelet, so the operator's pod stays Pending, and kubectl logs shows nothing. Once you
have installed the chart, the playground itself runs the operator, and prints here where its log is.

To practise a repair, run one of these there:

${BAD_DAY_COMMANDS}

The password of ${admin?.name} is: ${admin?.password}
The node's certificate has this fingerprint:
${fingerprintOf(node?.certificate ?? '')}

Ctrl-C here ends the playground, and removes both clusters.
`;
}
