// @extended: It is slow.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { openAdviceWorld } from '../../support/advice/advice-world.ts';
import {
  CLUSTER,
  MAINTENANCE,
  POLICY,
  type ChangingWorld as World,
  withViews,
} from '../../support/advice/changing-world.ts';
import { TWO_HOT_NODES } from '../../support/advice/clusters.ts';
import { MAINTAINER_TOKEN } from '../../support/lab/balance-scenario.ts';
import {
  container,
  MAINTENANCE_PRIVILEGES,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { proxmoxDocument } from '../../support/scenarios/proxmox-document.ts';

const ONE_AT_A_TIME = { migration: { concurrency: { total: 1 } } };

const migrationsOn = ({ cluster }: Simulator) => cluster.tasks().filter(({ source }) => source).length;

const writesTo = (simulator: Simulator) => simulator.requests().filter(({ method }) => method !== 'GET');

/** Returns a cluster named `lab`, with a VM and a container on each node. */
function threeNodes(vmGibibytes = 4): ScenarioDocument {
  const guests = [1, 2, 3].flatMap((at) => [
    vm(100 * at, `pve${at}`, vmGibibytes),
    container(100 * at + 1, `pve${at}`, 2, ON_ZFS),
  ]);
  const acl = [{ path: '/', privileges: MAINTENANCE_PRIVILEGES }];
  const users = [
    { name: 'balancer@pve', acl, tokens: [{ id: 'maintainer', secret: MAINTAINER_TOKEN.secret, acl }] },
  ];
  return ordinaryCluster(guests, { users });
}

/** The orders of a renewal and our own upgrade. */
const RENEWALS: Readonly<Record<string, (world: World) => Promise<unknown>>> = {
  'a renewal of the CA': ({ control }) => control.renewCa(),
  async 'a renewal of the CA and then our upgrade'(world) {
    world.storeFingerprints();
    await world.control.renewCa();
    world.startOperator();
  },
  async 'our upgrade and then a renewal of the CA'(world) {
    world.storeFingerprints();
    world.startOperator();
    await world.pass(5_000);
    await world.control.renewCa();
  },
  async 'our upgrade and then a renewal of a CA that is not stored'(world) {
    await world.forgetCa();
    world.storeFingerprints();
    world.startOperator();
    await world.pass(5_000);
    await world.control.renewCa();
  },
};

describe("a change of the cluster's CA or endpoints", () => {
  const worlds: World[] = [];
  afterEach(() => Promise.all(worlds.splice(0).map((world) => world.close())));

  async function open(scenario: ScenarioDocument): Promise<World> {
    const world = withViews(await openAdviceWorld(scenario));
    worlds.push(world);
    world.startOperator();
    return world;
  }

  async function stoppedAtHarm(): Promise<World> {
    const world = await open(proxmoxDocument('lab', TWO_HOT_NODES));
    world.control.addHarm({ when: 'arrival', effect: 'pause' });
    await world.addPolicy(ONE_AT_A_TIME);
    expect(await world.minutes(20, () => world.stalledReason(POLICY) === 'GuestHarmed')).to.equal(true);
    await world.minutes(1);
    return world;
  }

  function expectStop(world: World, records: ReturnType<World['records']>): void {
    expect(world.stalledReason(POLICY)).to.equal('GuestHarmed');
    expect(world.records()).to.deep.equal(records);
    expect(records.history).to.have.lengthOf(1);
    expect(migrationsOn(world.simulator())).to.equal(1);
  }

  /** Returns a world whose first node has just begun to reboot, with its container shut down. */
  async function inReboot(): Promise<World> {
    const world = await open(threeNodes());
    await world.addMaintenance({
      nodes: ['pve2', 'pve3'],
      onlyIf: 'Always',
      guestsThatCannotMove: 'Shutdown',
    });
    const hasBegun = () =>
      world
        .simulator()
        .cluster.tasks()
        .some(({ type }) => type === 'stopall');
    expect(await world.minutes(30, hasBegun), world.condition(MAINTENANCE, 'Ready')?.message).to.equal(true);
    return world;
  }

  async function expectCompleteReboot(world: World): Promise<void> {
    const isComplete = await world.minutes(
      60,
      () => world.condition(MAINTENANCE, 'Complete')?.status === 'True',
    );
    expect(isComplete, world.condition(MAINTENANCE, 'Ready')?.message).to.equal(true);
    const { cluster } = world.simulator();
    for (const { vmid, node, status } of cluster.guests())
      expect({ vmid, node, status }).to.deep.equal({
        vmid,
        node: `pve${String(vmid)[0]}`,
        status: 'running',
      });
    expect(cluster.tasks().filter(({ type }) => type === 'stopall')).to.have.lengthOf(2);
  }

  for (const [title, renew] of Object.entries(RENEWALS)) {
    const tier = searchUnless(title === 'a renewal of the CA and then our upgrade');

    it(`keeps a stop at harm and the history after ${title}`, async () => {
      const world = await stoppedAtHarm();
      const records = world.records();
      await renew(world);
      await world.minutes(6);
      expectStop(world, records);
    });

    it(`follows a migration in flight after ${title}${tier}`, async () => {
      const world = await open(proxmoxDocument('lab', { migrationBandwidth: '32Mi' }));
      await world.addPolicy();
      await world.minutes(5, () => migrationsOn(world.simulator()) > 0);
      await renew(world);
      await world.minutes(8);

      expect(world.records().history?.map(({ outcome }) => outcome)).to.deep.equal(['Succeeded']);
      expect(world.condition(POLICY, 'Ready')).to.include({ status: 'True' });
    });

    it(`completes a running reboot after ${title}${tier}`, async () => {
      const world = await inReboot();
      await renew(world);
      await expectCompleteReboot(world);
    });
  }

  it('stalls after a new key, and keeps the stop at harm once it is confirmed as the same cluster', async () => {
    const world = await stoppedAtHarm();
    const records = world.records();
    await world.rotateCa();
    expect([CLUSTER, POLICY].map(world.stalledReason)).to.deep.equal(['ClusterChanged', 'ClusterChanged']);
    expect(world.records()).to.deep.equal(records);

    await world.follow(CLUSTER, 'same-cluster');
    await world.minutes(3);
    expectStop(world, records);
  });

  it('migrates nothing on another cluster, and keeps the stop at harm once the endpoints are corrected', async () => {
    const world = await stoppedAtHarm();
    const records = world.records();
    const other = await world.addSimulator({ scenario: proxmoxDocument('other') });
    await world.pointAt(other);
    expect(world.stalledReason(CLUSTER)).to.equal('ClusterChanged');
    await world.pointAt(world.simulator());

    expect(other.requests().filter(({ method }) => method !== 'GET')).to.deep.equal([]);
    expectStop(world, records);
  });

  it('balances another cluster with an empty history once the user has said so, and stalls at a further change', async () => {
    const world = await stoppedAtHarm();
    const other = await world.addSimulator({ scenario: proxmoxDocument('lab') });
    await world.pointAt(other);
    await world.follow(POLICY, 'other-cluster');
    await world.minutes(3);
    expect(world.records().harmedGuests).to.equal(undefined);
    expect(world.records().history?.map(({ outcome }) => outcome)).to.deep.equal(['Succeeded']);
    expect(migrationsOn(other)).to.equal(1);

    await world.pointAt(world.simulator());
    expect(world.stalledReason(CLUSTER)).to.equal('ClusterChanged');
    expect(world.records().history).to.have.lengthOf(1);
  });

  it("starts a reboot's guests and completes it once a new key is confirmed", async () => {
    const world = await inReboot();
    await world.rotateCa();
    await world.minutes(60);
    expect(world.stalledReason(MAINTENANCE)).to.equal('ClusterChanged');
    await world.follow(MAINTENANCE, 'same-cluster');
    await expectCompleteReboot(world);
  });

  it('lets a reboot name the confirmation if its PveCluster was created again after a new key', async () => {
    const world = await inReboot();
    await world.rotateCa();
    await world.recreateCluster();
    world.startOperator();
    await world.minutes(1);
    expect([CLUSTER, MAINTENANCE].map(world.stalledReason)).to.deep.equal([undefined, 'ClusterChanged']);
    await world.follow(MAINTENANCE, 'same-cluster');
    await expectCompleteReboot(world);
  });

  it("keeps a policy's copy of the harm if the PveCluster was created again after a new key", async () => {
    const world = await stoppedAtHarm();
    const records = world.records();
    await world.rotateCa();
    await world.recreateCluster();
    world.startOperator();
    await world.minutes(3);
    expect(world.stalledReason(CLUSTER)).to.equal('ClusterChanged');
    await world.follow(CLUSTER, 'same-cluster');
    await world.minutes(3);

    expect(world.records().harmedGuests).to.deep.equal(records.harmedGuests);
    expect(migrationsOn(world.simulator())).to.equal(1);
  });

  it('keeps guests off a drained node if the PveCluster was created again after a new key', async () => {
    const world = await open(threeNodes(24));
    await world.addMaintenance({
      action: 'Drain',
      nodes: ['pve2'],
      migration: { containers: 'Restart', localDisks: true },
    });
    const isDrained = () => world.condition(MAINTENANCE, 'Ready')?.reason === 'Drained';
    expect(await world.minutes(10, isDrained)).to.equal(true);
    await world.rotateCa();
    await world.recreateCluster();
    await world.addPolicy();
    world.startOperator();
    await world.minutes(12);

    expect(world.stalledReason(MAINTENANCE)).to.equal('ClusterChanged');
    const { cluster } = world.simulator();
    expect(cluster.guests().map(({ node }) => node)).to.not.include('pve2');
  });

  it('does not go on with a reboot from before our upgrade on another cluster of the same name', async () => {
    const world = await inReboot();
    const other = await world.addSimulator({ scenario: threeNodes() });
    world.storeFingerprints();
    await world.pointAt(other);
    world.startOperator();
    await world.minutes(10);

    expect(world.stalledReason(MAINTENANCE)).to.equal('ClusterChanged');
    expect(writesTo(other)).to.deep.equal([]);
  });

  it('migrates nothing on another cluster of the same name, if the records are from before our upgrade', async () => {
    const world = await open(threeNodes());
    await world.addPolicy();
    await world.minutes(1);
    const other = await world.addSimulator({ scenario: proxmoxDocument('lab') });
    world.storeFingerprints();
    await world.pointAt(other);
    await world.forgetCa();
    world.startOperator();
    await world.minutes(5);

    expect(writesTo(other)).to.deep.equal([]);
    expect(world.stalledReason(CLUSTER)).to.equal('ClusterChanged');
  });

  it('keeps a stop at harm once it is confirmed, if a CA that is not stored was renewed before our upgrade', async () => {
    const world = await stoppedAtHarm();
    const records = world.records();
    world.storeFingerprints();
    await world.forgetCa();
    await world.control.renewCa();
    world.startOperator();
    await world.minutes(1);
    await world.follow(CLUSTER, 'same-cluster');
    await world.minutes(3);
    expectStop(world, records);
  });

  /** The ways to give the PveCluster another cluster. */
  const SWITCHES: Readonly<Record<string, (world: World, other: Simulator) => Promise<void>>> = {
    async 'is switched to another cluster'(world, other) {
      await world.pointAt(other);
      await world.follow(CLUSTER, 'other-cluster');
    },
    async 'is created again for another cluster'(world, other) {
      await world.recreateCluster();
      await world.pointAt(other);
      world.startOperator();
    },
  };

  for (const [title, switchTo] of Object.entries(SWITCHES)) {
    it(`stalls a drain until it is deleted, if its PveCluster ${title}`, async () => {
      const world = await open(threeNodes());
      await world.addMaintenance({
        action: 'Drain',
        nodes: ['pve2'],
        migration: { containers: 'Restart', localDisks: true },
      });
      expect(
        await world.minutes(10, () => migrationsOn(world.simulator()) > 0),
        world.condition(MAINTENANCE, 'Ready')?.message,
      ).to.equal(true);
      await world.minutes(3);
      const other = await world.addSimulator({ scenario: threeNodes() });
      await switchTo(world, other);
      await world.minutes(10);

      expect(writesTo(other)).to.deep.equal([]);
      expect(world.condition(MAINTENANCE, 'Stalled')?.message).to.include('delete this NodeMaintenance');
    });

    it(`sends no guest to a former guest's home, if the PveCluster ${title}`, async () => {
      const world = await open(threeNodes());
      await world.addPolicy({ strategy: 'Optimize' });
      await world.minutes(1);
      const other = await world.addSimulator({ scenario: threeNodes() });
      world.killOperator();
      const policy = world.read(...POLICY) as StoredPolicy;
      const displaced = [{ vmid: 200, home: 'pve1', ties: ['BackupJob'], maintenanceUid: 'deleted' }];
      world.api.put({ ...policy, ...{ status: { ...policy.status, displaced } } });
      await world.pointAt(other);
      world.startOperator();
      await switchTo(world, other);
      await world.minutes(10);
      if (world.stalledReason(POLICY) !== undefined) await world.follow(POLICY, 'other-cluster');
      await world.minutes(10);

      expect(writesTo(other)).to.deep.equal([]);
      expect(world.condition(POLICY, 'Ready')).to.include({ status: 'True' });
    });
  }

  it('does not let the approval of a former plan migrate on another cluster', async () => {
    const world = await open(proxmoxDocument('lab'));
    await world.addPolicy({ mode: 'Approve' });
    await world.minutes(2);
    const { id = expect.fail('There is no plan.') } =
      (world.read(...POLICY) as StoredPolicy).status?.plan ?? {};
    const other = await world.addSimulator({ scenario: proxmoxDocument('lab') });
    await world.pointAt(other);
    await world.patch(...POLICY, { metadata: { annotations: { 'pve-cslb.io/approve': id } } });
    await world.follow(CLUSTER, 'other-cluster');
    await world.minutes(10);

    expect(writesTo(other)).to.deep.equal([]);
    expect(world.condition(POLICY, 'Ready')).to.include({ reason: 'AwaitingApproval' });
  });
});
