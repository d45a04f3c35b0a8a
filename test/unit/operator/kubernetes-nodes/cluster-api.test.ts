// @extended: It is slow.
import { expect } from 'chai';
import { nodesStatus } from '../../../../src/operator/kubernetes-nodes/discovery/nodes-status.ts';
import { apiError, type FakeApiClient } from '../../../support/kubernetes/fake-api-client.ts';
import {
  addKubernetesNode,
  addMachine,
  addOtherCluster,
} from '../../../support/policies/kubernetes-nodes.ts';
import { rebooted } from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';
import {
  expectUntouched,
  finish,
  MINUTE,
  messageOf,
  REBOOT_PVE3,
  runUntil,
  worldWithGuest,
} from '../../../support/policies/worker-reboot.ts';

const SKIP = 'cluster.x-k8s.io/skip-remediation';
const skipIn = (api: FakeApiClient) => api.read('Machine', 'capi/blue-1')?.metadata.annotations?.[SKIP];

describe('a guest that is a Machine of Cluster API', () => {
  for (const [nodeIn, machineIn] of [
    ['own', 'own'],
    ['other', 'own'],
    ['other', 'other'],
  ] as const) {
    it(`has skip-remediation set during its host's reboot, with its Node in the ${nodeIn} cluster and its Machine in the ${machineIn} cluster`, async () => {
      const world = worldWithGuest();
      const apis = { own: world.api, other: addOtherCluster(world).client };
      addKubernetesNode(apis[nodeIn], 'blue-1', 900, {
        annotations: addMachine(apis[machineIn], 'blue-1', 900),
      });
      await runUntil(world, () => rebooted(world).length > 0);
      expect(skipIn(apis[machineIn])).to.equal('pve-cslb-operator:lab/kernel');
      world.restart();
      await finish(world, apis[nodeIn]);
      expect(skipIn(apis[machineIn])).to.equal(undefined);
    });
  }

  it('keeps a skip-remediation annotation that a user has set', async () => {
    const world = worldWithGuest();
    const annotations = addMachine(world.api, 'blue-1', 900, { [SKIP]: '' });
    addKubernetesNode(world.api, 'blue-1', 900, { annotations });
    await finish(world);
    expect(skipIn(world.api)).to.equal('');
  });

  it('is not shut down while its Node cannot be reached', async () => {
    const world = worldWithGuest();
    addMachine(world.api, 'blue-1', 900);
    await expectUntouched(world, "blue-1 of 'capi/blue', which the operator cannot reach");
  });

  it('is not shut down while its Machine cannot be annotated', async () => {
    const world = worldWithGuest();
    addKubernetesNode(world.api, 'blue-1', 900, { annotations: addMachine(world.api, 'blue-1', 900) });
    world.api.failKind('patch', 'Machine', apiError(403));
    await world.run(10 * MINUTE);
    expect(rebooted(world)).to.deep.equal([]);
    expect(messageOf(world, 'Stalled')).to.include('may not patch machines');
  });

  it('is shut down only with unreachableMachines: Shutdown if its Machine is in an unknown cluster', async () => {
    const world = worldWithGuest();
    const annotations = addMachine(createPolicyWorld(1, 1).api, 'blue-1', 900);
    addKubernetesNode(world.api, 'blue-1', 900, { annotations });
    await expectUntouched(world, 'cannot reach the Machine of blue-1');
    expect(messageOf(world, 'Stalled')).to.include('spec.unreachableMachines: Shutdown');
    world.maintain({ ...REBOOT_PVE3, unreachableMachines: 'Shutdown' });
    await finish(world);
    expect(world.events.map(({ message }) => message).join()).to.include(
      'cannot reach the Machine of blue-1',
    );
  });

  /** @param failures The HTTP status with which each version of Machines fails. */
  async function statusWith(failures: Readonly<Record<string, number>>, isInstalled = true) {
    const world = worldWithGuest();
    addMachine(world.api, 'blue-1', 900);
    const { list } = world.api;
    world.api.list = (kind, ...rest) => {
      const status = failures[kind.apiVersion.replace('cluster.x-k8s.io/', '')];
      return status === undefined ? list(kind, ...rest) : Promise.reject(apiError(status));
    };
    world.api.getDocument = async () => (isInstalled ? {} : undefined);
    world.restart();
    await world.run(0);
    return nodesStatus(world.kubernetesNodes, 'lab/lab');
  }

  it('is found through the API version v1beta2, or through v1beta1 if v1beta2 is not served', async () => {
    const found = { nodes: [{ name: 'blue-1', cluster: 'capi/blue', vmid: 900 }] };
    for (const failures of [{ v1beta1: 404 }, { v1beta1: 500 }, { v1beta2: 404 }])
      expect(await statusWith(failures)).to.deep.equal(found);
  });

  it('is reported as a problem while Machines cannot be listed, unless Cluster API is not installed', async () => {
    expect((await statusWith({ v1beta2: 500 }))?.problem).to.include('could not list machines');
    expect((await statusWith({ v1beta2: 403 }))?.problem).to.include('may not list machines');
    expect(await statusWith({ v1beta2: 403 }, false)).to.equal(undefined);
  });
});
