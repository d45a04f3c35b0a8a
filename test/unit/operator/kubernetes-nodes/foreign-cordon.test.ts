// @extended: It is slow.
import { expect } from 'chai';
import {
  addBoundGuest,
  addKubernetesNode,
  addOtherCluster,
} from '../../../support/policies/kubernetes-nodes.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';
import { expectUntouched, messageOf, REBOOT_PVE3 } from '../../../support/policies/worker-reboot.ts';

const CORDONED = { spec: { unschedulable: true } };
const CONTROL_PLANE = { roles: ['control-plane'] };

/** Returns a world in which pve3 is to reboot. Its guest 900 can migrate. */
function worldWithMovableGuest() {
  const world = createPolicyWorld(4, 1);
  world.evictsPodsFor = ['lab'];
  world.proxmox.addGuest(900, 'pve3');
  world.lookForNodes();
  world.maintain(REBOOT_PVE3);
  return world;
}

describe('a wait for a Node that somebody else has cordoned', () => {
  it('names kubectl uncordon if the VM of that Node has to leave', async () => {
    const world = worldWithMovableGuest();
    addKubernetesNode(world.api, 'worker-1', 900, CORDONED);
    await expectUntouched(world, 'if not, run `kubectl uncordon worker-1`)');
  });

  it('names the cordoned Node if another control-plane VM has to leave', async () => {
    const world = worldWithMovableGuest();
    world.proxmox.addGuest(901, 'pve1');
    addKubernetesNode(world.api, 'server-0', 900, CONTROL_PLANE);
    addKubernetesNode(world.api, 'server-1', 901, { ...CONTROL_PLANE, ...CORDONED });
    await expectUntouched(world, '`kubectl uncordon server-1`');
  });

  it('names the cordoned Node if a shutdown would leave etcd without a majority', async () => {
    const world = worldWithMovableGuest();
    for (const [at, host] of ['pve3', 'pve1', 'pve2'].entries()) {
      addBoundGuest(world, 910 + at, host);
      addKubernetesNode(world.api, `server-${at}`, 910 + at, { ...CONTROL_PLANE, ...(at === 1 && CORDONED) });
    }
    await expectUntouched(world, '`kubectl uncordon server-1`');
  });

  it("names the cluster of a Node that is not in the operator's own", async () => {
    const world = worldWithMovableGuest();
    addKubernetesNode(addOtherCluster(world).client, 'blue-1', 900, CORDONED);
    await expectUntouched(world, "`kubectl uncordon blue-1` in the cluster 'blue'");
  });

  it('has no such advice for a Node that is only not Ready', async () => {
    const world = worldWithMovableGuest();
    addKubernetesNode(world.api, 'worker-1', 900, { isReady: false });
    await expectUntouched(world, 'worker-1 is not Ready');
    expect(messageOf(world)).to.not.include('uncordon');
  });
});
