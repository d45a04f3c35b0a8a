import { expect } from 'chai';
import { messageOf } from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const TAGS: Readonly<Record<number, readonly string[]>> = {
  100: ['plb_ignore'],
  101: ['plb_affinity_shop'],
  102: ['plb_affinity_shop'],
};

function taggedWorld(): PolicyWorld {
  const world = createPolicyWorld();
  const { readInventory } = world.proxmox;
  world.proxmox.readInventory = async (...request) => {
    const inventory = await readInventory(...request);
    const guests = inventory.cluster.guests.map((guest) => ({ ...guest, tags: TAGS[guest.vmid] ?? [] }));
    return { ...inventory, cluster: { ...inventory.cluster, guests } };
  };
  world.setCluster('Ready');
  return world;
}

const warningsOf = ({ events }: PolicyWorld) => events.filter(({ reason }) => reason === 'TagsNotHonoured');

describe('the operator on a cluster with the tags of ProxLB', () => {
  it('names them in Ready and in an Event', async () => {
    const world = taggedWorld();
    world.apply('lab', { spec: { mode: 'DryRun' } });
    await world.run(900_000);
    expect(messageOf(world, 'Ready')).to.match(/proxlbTags is not set.*plb_affinity_shop, plb_ignore/);
    expect(warningsOf(world)).to.have.lengthOf(1);
  });

  it('names them if a maintenance has no policy @extended', async () => {
    const world = taggedWorld();
    world.maintain({ action: 'Drain', nodes: ['pve1'] });
    await world.run(60_000);
    expect(warningsOf(world)[0]?.message).to.include('plb_ignore');
  });

  it('drains by the tags and the excluded names of a younger policy that is no dry run @extended', async () => {
    const world = taggedWorld();
    world.apply('first', { spec: { mode: 'DryRun' } });
    await world.run(2_000);
    world.apply('second', {
      spec: {
        mode: 'Automatic',
        suspend: true,
        exclusions: { names: ['*-103'] },
        placement: { proxlbTags: true },
      },
    });
    world.maintain({ action: 'Drain', nodes: ['pve1'] });
    await world.run(900_000);
    expect(world.maintenance().status?.nodes?.[0]?.guests?.map(({ vmid }) => vmid)).to.include.members([
      100, 103,
    ]);
    world.proxmox.removeGuest(100);
    world.proxmox.removeGuest(103);
    await world.run(900_000);
    const nodeOf = (vmid: number) => world.proxmox.guests.get(vmid)?.node;
    expect(nodeOf(101)).to.equal(nodeOf(102)).and.not.equal('pve1');
  });
});
