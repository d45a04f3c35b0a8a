import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { APPROVE, STOPPED } from '../../../src/api/resource.ts';
import { byOperator } from '../../support/guards/balancers.ts';
import { BOTH, changeGuest, FIRST, showGuest, showNode } from '../../support/guards/small-cluster.ts';
import { createMaintenanceObjects } from '../../support/policies/maintenance-objects.ts';
import type { PolicyWorld } from '../../support/policies/policy-world.ts';
import type { FakeProxmoxCluster } from '../../support/proxmox-cluster/fake-proxmox-cluster.ts';

type Change = (proxmox: FakeProxmoxCluster, isOn: boolean) => void;

/** Returns a policy whose approved plan has requested the first of its two migrations. The second moves guest 201. */
async function afterFirstRequest(firstTakesMs = 10_000) {
  const migration = { concurrency: { total: 1 } };
  const balancer = byOperator({ mode: 'Approve', interval: '1h', maxMigrations: 2, migration });
  const { world, proxmox, run, status } = balancer;
  proxmox.course(101, { milliseconds: firstTakesMs });
  await run(1);
  world.apply('lab', { annotations: { [APPROVE]: status().plan?.id ?? '' } });
  expect(await run(1)).to.deep.equal([FIRST]);
  return {
    ...balancer,
    ready: () => findCondition(status().conditions, 'Ready')?.message,
    dropped: () =>
      world.events.filter(({ reason }) => reason === 'MigrationsDropped').map(({ message }) => message),
  };
}

function loseCluster(world: PolicyWorld): void {
  const { uid, generation } = world.readyCluster();
  world.setCluster({
    kind: 'NotReady',
    uid,
    generation,
    reason: 'Unreachable',
    message: 'No endpoint answers.',
  });
}

const loseQuorum: Change = (proxmox, isOn) => Object.assign(proxmox, { quorate: !isOn });

const loseStatistics: Change = ({ unknownNodes }, isOn) => {
  for (const node of ['pve1', 'pve4', 'pve5', 'pve6']) unknownNodes[isOn ? 'add' : 'delete'](node);
};

/** The obstacles that may pass, each with a part of the message that names it. */
const TRANSIENT: Readonly<Record<string, readonly [Change, string]>> = {
  'a lost quorum': [loseQuorum, 'no quorum'],
  'a lock': [(proxmox, isOn) => changeGuest(proxmox, 201, { lock: isOn ? 'snapshot' : undefined }), 'locked'],
  'missing statistics': [loseStatistics, 'The load is known for only 2 of 6'],
};

/** Changes a guest when its preflight check begins, so that the inventory does not show the change. */
function unlisted(traits: Parameters<typeof changeGuest>[2]): Change {
  return (proxmox) => {
    const { readGuest } = proxmox;
    proxmox.readGuest = (place, signal) => {
      if (place.vmid === 201) changeGuest(proxmox, 201, traits);
      return readGuest(place, signal);
    };
  };
}

const FINAL: Readonly<Record<string, Change>> = {
  'is deleted': (proxmox) => proxmox.removeGuest(201),
  'has just been started': (proxmox) => showGuest(proxmox, 201, { uptimeSeconds: 30 }),
  'is listed on another node': (proxmox) => showGuest(proxmox, 201, { node: 'pve6' }),
  'has left its node since the inventory': unlisted({ node: 'pve6' }),
  'has been replaced since the inventory': unlisted({ name: 'other' }),
};

describe('a plan that meets an obstacle when it is approved', () => {
  async function approvedAfter(change: Change) {
    const balancer = byOperator({ mode: 'Approve', maxMigrations: 1 });
    await balancer.run(1);
    const id = balancer.status().plan?.id ?? '';
    change(balancer.proxmox, true);
    balancer.world.apply('lab', { annotations: { [APPROVE]: id } });
    await balancer.run(10);
    return balancer;
  }

  it('is replaced at once if its only guest is deleted', async () => {
    const { world } = await approvedAfter((proxmox) => proxmox.removeGuest(101));
    expect(world.events.map(({ reason }) => reason)).to.include('ApprovalDiscarded');
  });

  it('keeps its approval while statistics are missing for more than five minutes', async () => {
    const { proxmox, run } = await approvedAfter(loseStatistics);
    expect(await run(420)).to.deep.equal([]);
    loseStatistics(proxmox, false);
    expect(await run(340)).to.deep.equal([FIRST]);
  });
});

describe("an automatic policy's plan", () => {
  it('is dropped at once by an outage, and the policy no longer reports that it migrates', async () => {
    const { world, run, status } = byOperator({ migration: { concurrency: { total: 1 } } });
    expect(await run(1)).to.deep.equal([FIRST]);
    loseCluster(world);
    await run(10);
    expect(world.events.map(({ reason }) => reason)).to.include('MigrationsDropped');
    expect(status()).to.not.have.property('activity');
  });
});

describe('an approved plan with an obstacle to its second migration', () => {
  for (const [obstacle, [change, cause]] of Object.entries(TRANSIENT)) {
    it(`says that it waits for ${obstacle}, and goes on after four minutes of it`, async () => {
      const { proxmox, run, ready, dropped, status } = await afterFirstRequest();
      change(proxmox, true);
      expect(await run(240)).to.deep.equal([FIRST]);
      expect(ready()).to.include(cause).and.include('The plan waits until');
      expect(status().activity).to.equal('Migrating');
      expect(status().evaluation).to.be.an('object');

      change(proxmox, false);
      expect(await run(75)).to.deep.equal(BOTH);
      expect(ready()).to.not.include('The plan waits');
      expect(dropped()).to.deep.equal([]);
    });

    it(`is dropped after five minutes of ${obstacle}`, async () => {
      const { proxmox, run, ready, dropped } = await afterFirstRequest();
      change(proxmox, true);
      await run(340);
      expect(dropped()).to.have.lengthOf(1);
      expect(ready()).to.not.include('The plan waits');

      change(proxmox, false);
      expect(await run(75)).to.deep.equal([FIRST]);
    });
  }

  for (const [event, change] of Object.entries(FINAL)) {
    it(`is dropped at once if the guest ${event}`, async () => {
      const { proxmox, run, dropped } = await afterFirstRequest();
      change(proxmox, true);
      await run(30);
      expect(dropped()).to.have.lengthOf(1);
    });
  }

  for (const [code, count] of [
    ['Unauthorized', 0],
    ['CertificateUntrusted', 1],
  ] as const) {
    it(`is ${count === 0 ? 'kept' : 'dropped'} after one error ${code}`, async () => {
      const { proxmox, run, dropped } = await afterFirstRequest();
      proxmox.fail('readInventory', code);
      await run(60);
      expect(dropped()).to.have.lengthOf(count);
    });
  }

  it('is dropped at once if a user stops the policy while the PveCluster is not ready', async () => {
    const { world, run, dropped } = await afterFirstRequest();
    loseCluster(world);
    await run(90);
    world.apply('lab', { annotations: { [STOPPED]: 'now' } });
    await run(10);
    expect(dropped().join()).to.include('a user has stopped it');
  });

  for (const [maintenance, spec, status, count] of [
    ['a new maintenance', {}, {}, 1],
    ['a suspended one', { suspend: true }, {}, 0],
    ['one that has listed its nodes', {}, { nodes: [] }, 0],
    ['one of another cluster', { clusterRef: { name: 'other' } }, {}, 0],
  ] as const) {
    it(`is ${count === 0 ? 'kept' : 'dropped'} during an outage beside ${maintenance}`, async () => {
      const { world, run, dropped } = await afterFirstRequest();
      loseCluster(world);
      createMaintenanceObjects(world.api, world.clock, () => undefined).maintain({
        action: 'Drain',
        nodes: ['pve6'],
        ...spec,
      });
      world.api.put({ ...world.maintenance(), ...{ status } });
      await run(30);
      expect(dropped()).to.have.lengthOf(count);
    });
  }

  it('is dropped at once if its target accepts no guests, as after failed migrations', async () => {
    const { proxmox, run, dropped } = await afterFirstRequest();
    showNode(proxmox, 'pve3', {}, { noGuestsReason: 'receives no guests until later' });
    await run(30);
    expect(dropped().join()).to.include('pve3 receives no guests');
  });

  it('gives each outage five minutes of its own, during a long first migration', async () => {
    const { world, run, dropped } = await afterFirstRequest(900_000);
    for (const isLost of [true, false, true, false]) {
      if (isLost) loseCluster(world);
      else world.setCluster('Ready');
      await run(200);
    }
    expect(await run(200)).to.deep.equal(BOTH);
    expect(dropped()).to.deep.equal([]);
  });

  it('is not said to wait during an outage once its last migration has started', async () => {
    const { world, proxmox, run, ready } = await afterFirstRequest();
    proxmox.course(201, { milliseconds: 900_000 });
    expect(await run(30)).to.deep.equal(BOTH);
    loseCluster(world);
    await run(90);
    expect(ready()).to.include('No endpoint answers').and.not.include('The plan waits');
  });
});
