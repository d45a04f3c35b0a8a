import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { SECRETS } from '../../../src/resources/kinds.ts';
import type { ControlPlane } from '../../../test/support/control-plane/control-plane.ts';
import {
  createTestNamespace,
  sharedControlPlane,
} from '../../../test/support/control-plane/shared-control-plane.ts';
import { installCrds } from '../../../test/support/crds/install-crds.ts';
import { connectAsAdmin } from '../../../test/support/crds/widget-crd.ts';
import type { Situation } from '../../../test/support/released/release-folder.ts';
import type { ScenarioScript } from '../../../test/support/scenarios/document.ts';
import { proxmoxDocument } from '../../../test/support/scenarios/proxmox-document.ts';
import { runScript } from '../../../test/support/scenarios/run-scenario.ts';
import { openScenarioWorld } from '../../../test/support/scenarios/scenario-world.ts';

const KINDS = 'secrets,configmaps,pveclusters,balancepolicies,nodemaintenances';

/** Drives the operator into each situation, and returns the objects that it has stored. */
export async function storedSituations(
  files: Readonly<Record<string, ScenarioScript>>,
): Promise<Readonly<Record<string, Situation>>> {
  const controlPlane = await sharedControlPlane();
  await installCrds(controlPlane);
  const { client, kubeConfig } = connectAsAdmin(controlPlane);
  const situations: Record<string, Situation> = {};
  for (const [name, file] of Object.entries(files)) {
    const namespace = await createTestNamespace(name);
    const world = await openScenarioWorld(file, { controlPlane, client, namespace });
    try {
      const { url, caCertificate } = world.simulator();
      // Give the Secret the same keys as the chart does.
      await world.patch(SECRETS, 'lab-pve', { stringData: { endpoints: url, 'ca.crt': caCertificate } });
      await runScript(file, world);
      situations[name] = {
        time: new Date(world.clock.now()).toISOString(),
        cluster: presentDocument(proxmoxDocument('lab', file.proxmox), world.simulator()),
        objects: (await objectsIn(namespace, controlPlane)).map((object) => ({
          ...object,
          metadata: { ...object.metadata, namespace: name },
        })),
      };
    } finally {
      await world.close();
    }
  }
  await kubeConfig.close();
  return situations;
}

/**
 * Returns the objects as the API server stores them, so that the next operator version inherits field
 * ownership.
 */
async function objectsIn(
  namespace: string,
  controlPlane: ControlPlane,
): Promise<readonly KubernetesObject[]> {
  const options = ['--namespace', namespace, '--output=json', '--show-managed-fields'];
  const { code, stdout, stderr } = await controlPlane.kubectl(['get', KINDS, ...options]);
  if (code !== 0) throw new Error(`kubectl get ${KINDS} failed: ${stderr}`);
  return JSON.parse(stdout).items;
}

/** Returns a scenario that starts in the simulated cluster's current state. */
function presentDocument(document: ScenarioDocument, { cluster }: Simulator): ScenarioDocument {
  const guests = new Map(cluster.guests().map((guest) => [guest.vmid, guest]));
  const nodes = new Map(cluster.nodes().map((node) => [node.name, node]));
  return {
    ...document,
    nodes: document.nodes.map(({ newKernel, ...node }) => {
      const { boots = 0, uptimeSeconds = 0 } = nodes.get(node.name) ?? {};
      const uptime = `${Math.round(uptimeSeconds)}s`;
      return { ...node, uptime, ...(newKernel === undefined || boots > 0 ? {} : { newKernel }) };
    }),
    guests: (document.guests ?? []).map((guest) => {
      const present = guests.get(guest.vmid);
      if (!present) throw new Error(`guest ${guest.vmid} is gone`);
      const { node, cpu, memoryBytes } = present;
      return { ...guest, node, demand: { cpu: cpu * guest.cpus, memory: memoryBytes } };
    }),
  };
}
