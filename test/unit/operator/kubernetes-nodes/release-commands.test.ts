// @extended: It is slow.
import { expect } from 'chai';
import { apiError } from '../../../support/kubernetes/fake-api-client.ts';
import {
  addBoundGuest,
  addKubernetesNode,
  addMachine,
  addOtherCluster,
  addPod,
  cordonedNodes,
} from '../../../support/policies/kubernetes-nodes.ts';
import { stateOf } from '../../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';
import {
  MINUTE,
  messageOf,
  REBOOT_PVE3,
  runUntil,
  worldWithGuest,
} from '../../../support/policies/worker-reboot.ts';

const SKIP = 'cluster.x-k8s.io/skip-remediation';
const MANY = Array.from({ length: 12 }, (_, at) => `production-workers-md-0-7c9f8-x${at}`);

/**
 * Runs until the Nodes of the cluster `blue` are cordoned, and a budget keeps a pod there.
 *
 * @param machine The annotations of each Node's Machine in `blue`. Undefined means no Cluster API.
 */
async function cordoned(names: readonly string[], machine?: object) {
  const world = worldWithGuest();
  const { client } = addOtherCluster(world);
  for (const [at, name] of names.entries()) {
    addBoundGuest(world, 900 + at, 'pve3');
    const annotations = machine ? addMachine(client, name, 900 + at, machine) : {};
    addKubernetesNode(client, name, 900 + at, { annotations });
  }
  addPod(client, 'web', names[0] ?? '');
  client.protectedPods.add('shop/web');
  await runUntil(world, () => cordonedNodes(client).length === names.length);
  await world.run(MINUTE);
  return { world, client };
}

async function stalledAfterSuspending(world: PolicyWorld): Promise<string | undefined> {
  world.maintain({ ...REBOOT_PVE3, suspend: true });
  await world.run(2 * MINUTE);
  return messageOf(world, 'Stalled');
}

function loseAccess(world: PolicyWorld): void {
  world.api.put({ ...(world.api.read('PveCluster', 'lab/lab') ?? expect.fail()), spec: {} });
  world.restart();
}

describe('the commands that Stalled gives for releasing Kubernetes Nodes', () => {
  it("remove skip-remediation from a Machine in the Node's cluster", async () => {
    const { world, client } = await cordoned(['blue-0'], {});
    client.failKind('patch', 'Machine', apiError(403));
    expect(await stalledAfterSuspending(world)).to.include(
      `\`kubectl annotate -n capi machines.cluster.x-k8s.io blue-0 ${SKIP}-; ` +
        'kubectl uncordon blue-0 && kubectl annotate node blue-0 pve-cslb.io/drained-`',
    );
  });

  it('leave a skip-remediation annotation that a user has set', async () => {
    const { world, client } = await cordoned(['blue-0'], { [SKIP]: '' });
    client.failKind('patch', 'Node', apiError(403));
    expect(await stalledAfterSuspending(world))
      .to.include('kubectl uncordon blue-0')
      .and.not.include(SKIP);
  });

  it('remove skip-remediation if the operator set it after a user removed theirs during the drain', async () => {
    const { world, client } = await cordoned(['blue-0'], { [SKIP]: '' });
    addMachine(client, 'blue-0', 900);
    await world.run(MINUTE);
    client.failKind('patch', 'Machine', apiError(403));
    expect(await stalledAfterSuspending(world)).to.include(`blue-0 ${SKIP}-`);
  });

  it("name the Machines' annotation if the operator has lost access to their cluster", async () => {
    const { world } = await cordoned(['blue-0'], {});
    loseAccess(world);
    expect(await stalledAfterSuspending(world)).to.include(`${SKIP}=pve-cslb-operator:lab/kernel`);
  });

  it('name every cordoned Node if the Nodes cannot be listed', async () => {
    const { world, client } = await cordoned(['blue-0', 'blue-1']);
    client.failKind('list', 'Node', apiError(403));
    expect(await stalledAfterSuspending(world)).to.include(
      '`kubectl uncordon blue-0 blue-1 && kubectl annotate node blue-0 blue-1 pve-cslb.io/drained-`',
    );
  });

  it('do not uncordon a Node that a user had cordoned', async () => {
    const world = worldWithGuest();
    addBoundGuest(world, 901, 'pve3');
    addKubernetesNode(world.api, 'worker-1', 900, { spec: { unschedulable: true } });
    addKubernetesNode(world.api, 'worker-2', 901);
    await runUntil(world, () => stateOf(world, 'pve3') === 'Rebooting');
    world.api.failKind('list', 'Node', apiError(403));
    await runUntil(world, () => messageOf(world, 'Stalled') !== undefined);
    expect(messageOf(world, 'Stalled')).to.include(
      '`kubectl uncordon worker-2 && kubectl annotate node worker-1 worker-2 pve-cslb.io/drained-`',
    );
  });

  for (const cause of ['list', 'patch', 'access'] as const) {
    it(`are never cut off, and say that more Nodes remain, if the operator is denied ${cause}`, async () => {
      const { world, client } = await cordoned(MANY, {});
      if (cause === 'access') loseAccess(world);
      else client.failKind(cause, 'Node', apiError(403));
      const suspended = await stalledAfterSuspending(world);
      world.removeMaintenance();
      await world.run(2 * MINUTE);
      for (const message of [suspended, messageOf(world, 'Stalled')]) {
        expect(message).to.include(`kubectl uncordon ${MANY[0]} `).and.include('More nodes remain');
        expect(message).to.not.include('…');
      }
    });
  }
});
