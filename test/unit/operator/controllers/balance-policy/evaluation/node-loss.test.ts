import { expect } from 'chai';
import { quorumOf } from '../../../../../support/balancing/cluster-services.ts';
import { conditionOf, messageOf } from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld } from '../../../../../support/policies/policy-world.ts';

const MINUTE = 60_000;

function surviving(failures: 1 | 2 | undefined) {
  const placement = failures === undefined ? {} : { failures };
  return { spec: { mode: 'DryRun' as const, interval: '1m', placement } };
}

describe('a policy that wants to survive the loss of nodes', () => {
  it('reports whether there is capacity, and which guests have none', async () => {
    const world = createPolicyWorld();
    world.apply('lab', surviving(1));
    await world.run(2 * MINUTE);
    expect(conditionOf(world, 'SurvivesNodeLoss')).to.equal('True RoomForFailures');
    expect(messageOf(world, 'SurvivesNodeLoss')).to.match(
      /^The cluster survives the loss of any one node\. At worst \(\w+\), \d+ guests would fit elsewhere but must be started by hand\. Only HA guests restart by themselves\./,
    );

    world.proxmox.addGuest(900, 'pve1', { name: 'huge', memoryBytes: 500 * 2 ** 30 });
    await world.run(2 * MINUTE);
    expect(conditionOf(world, 'SurvivesNodeLoss')).to.equal('False NoRoomForFailures');
    expect(messageOf(world, 'SurvivesNodeLoss')).to.match(/^If pve1 is lost, .* 900 huge \(500Gi/);
  });

  it('is True only while everything is known and the quorum holds @extended', async () => {
    const world = createPolicyWorld(3);
    const { proxmox } = world;
    world.apply('lab', surviving(1));
    const next = async () => {
      await world.run(2 * MINUTE);
      return conditionOf(world, 'SurvivesNodeLoss');
    };
    proxmox.hidesGuests = true;
    expect(await next()).to.equal('Unknown DataIncomplete');
    proxmox.hidesGuests = false;
    proxmox.power.stake = { ceph: { kind: 'Unreadable', detail: 'Timeout.' } };
    expect(await next()).to.equal('Unknown CephUnhealthy');
    proxmox.power.stake = { quorum: quorumOf(['pve1', 'pve2', 'pve3', 'pve4'], ['pve4']) };
    expect(await next()).to.equal('False QuorumAtRisk');
    proxmox.power.stake = {};
    expect(await next()).to.equal('True RoomForFailures');
    proxmox.addGuest(900, 'pve3', { lock: 'backup' });
    proxmox.uncached.add(900);
    expect(await next()).to.equal('Unknown DataIncomplete');
  });

  it('has no such condition unless it asks for it', async () => {
    const world = createPolicyWorld();
    world.apply('lab', surviving(2));
    await world.run(2 * MINUTE);
    expect(conditionOf(world, 'SurvivesNodeLoss')).not.to.equal(undefined);
    world.apply('lab', surviving(undefined));
    await world.run(2 * MINUTE);
    expect(conditionOf(world, 'SurvivesNodeLoss')).to.equal(undefined);
  });
});
