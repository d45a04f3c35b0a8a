// @extended: It runs a whole operator for each case.
import { expect } from 'chai';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import { PVE_CLUSTERS, type StoredCluster } from '../../../src/resources/kinds.ts';
import {
  FROM_GIT,
  POLICY_WORK,
  REBOOT_WORK,
  type StopWorld,
  stopWorlds,
} from '../../support/maintenance/stop-world.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const JULY = [{ schedule: '0 1 1 7 *', duration: '5h' }];

describe('a new reboot with the name of one that was pruned during a stop', function () {
  this.timeout(120_000);
  const open = stopWorlds();

  async function pruned(...commands: readonly string[]): Promise<StopWorld> {
    const world = await open();
    await world.create(REBOOT_WORK, { windows: JULY }, FROM_GIT);
    await world.passMinutes(0.5);
    for (const words of commands) await world.type(words);
    await world.remove(REBOOT_WORK);
    await world.passMinutes(0.5);
    return world;
  }

  async function runsAfterCommit(world: StopWorld): Promise<boolean> {
    await world.create(REBOOT_WORK, {}, FROM_GIT);
    return await world.startsWork();
  }

  function restart(world: StopWorld): void {
    world.killOperator();
    world.startOperator();
  }

  /** Lets 25 hours pass. The operator probes rarely meanwhile, because probes would take most of the test's time. */
  async function passOverADay(world: StopWorld): Promise<void> {
    await world.patch(PVE_CLUSTERS, 'lab', { spec: { probeInterval: '15m' } });
    await world.passMinutes(25 * 60);
  }

  const removePolicy = ({ client, namespace }: StopWorld) =>
    client.delete(POLICY_WORK.kind, { namespace, name: 'lab' }, NEVER_ABORTED);

  async function recreateCluster({ client, namespace, passMinutes }: StopWorld): Promise<void> {
    const metadata = { namespace, name: 'lab' };
    const { apiVersion, kind, spec } =
      (await client.get<StoredCluster>(PVE_CLUSTERS, namespace, 'lab', NEVER_ABORTED)) ??
      expect.fail('The PveCluster is gone.');
    const manifest = { apiVersion, kind, metadata, spec };
    await client.delete(PVE_CLUSTERS, metadata, NEVER_ABORTED);
    await passMinutes(0.5);
    await client.create(PVE_CLUSTERS, manifest, NEVER_ABORTED);
    await passMinutes(1);
  }

  it('runs right after resume --all, which names the deleted object once @core', async () => {
    const world = await pruned('stop --all');
    expect(await world.type('resume --all')).to.include(
      `The deleted NodeMaintenance ${world.namespace}/work is no longer stopped.`,
    );
    expect(await world.type('resume --all')).to.equal('Nothing is suspended.\n');
    expect(await runsAfterCommit(world)).to.equal(true);
  });

  it('runs after a resume --all that has found no other object and no operator', async () => {
    const world = await pruned('stop --all');
    await removePolicy(world);
    world.killOperator();
    await world.type('resume --all');
    await world.create(REBOOT_WORK, {}, FROM_GIT);
    world.startOperator();
    expect(await world.startsWork()).to.equal(true);
  });

  it('runs after the command that the stop has printed', async () => {
    const world = await pruned();
    await world.create(REBOOT_WORK, { windows: JULY }, FROM_GIT);
    const [, words = ''] = /^ {2}kubectl cslb (.*?) --namespace/m.exec(await world.type('stop --all')) ?? [];
    await world.remove(REBOOT_WORK);
    await world.type(words);
    expect(await runsAfterCommit(world)).to.equal(true);
  });

  it('runs after resume --all if the PveCluster was created again during the stop', async () => {
    const world = await pruned('stop --all');
    await recreateCluster(world);
    await world.type('resume --all');
    expect(await runsAfterCommit(world)).to.equal(true);
  });

  it('inherits the stop after a restart if the PveCluster was created again during the stop', async () => {
    const world = await pruned('stop --all');
    await recreateCluster(world);
    restart(world);
    expect(await runsAfterCommit(world)).to.equal(false);
  });

  it('is not stopped again if a new PveCluster lacks the annotation of resume --all', async () => {
    const world = await pruned('stop --all');
    world.killOperator();
    await world.create(REBOOT_WORK, { windows: JULY }, FROM_GIT);
    await world.type('resume --all');
    world.startOperator();
    await world.passMinutes(1);
    await recreateCluster(world);
    expect((await world.read(REBOOT_WORK)).status).to.not.have.property('suspension');
  });

  it('inherits a later stop, although resume --all has ended the first one', async () => {
    const world = await pruned('stop --all');
    await world.type('resume --all');
    await world.createStopped(REBOOT_WORK, FROM_GIT);
    await world.remove(REBOOT_WORK);
    expect(await runsAfterCommit(world)).to.equal(false);
  });

  it('inherits the stop if only the policy was resumed a moment ago', async () => {
    const world = await pruned('stop --all');
    await world.type('resume lab');
    await world.passMinutes(5);
    expect(await runsAfterCommit(world)).to.equal(false);
  });

  it('inherits a suspension that resume --all has kept, but not the stop', async () => {
    const world = await pruned('suspend --maintenance work', 'stop --all');
    await world.type('resume --all');
    expect(await runsAfterCommit(world)).to.equal(false);
    expect((await world.read(REBOOT_WORK)).status?.suspension).to.include({ stoppedBy: 'suspend' });
  });

  for (const [how, command, end] of [
    ['the policy was resumed by its name', 'stop --all', ['resume lab']],
    ['it was only suspended', 'suspend --maintenance work', []],
  ] as const) {
    it(`runs a day later, even just after a restart, if ${how}${searchUnless(command === 'stop --all')}`, async () => {
      const world = await pruned(command);
      for (const words of end) await world.type(words);
      await passOverADay(world);
      restart(world);
      expect(await runsAfterCommit(world)).to.equal(true);
    });
  }

  it('inherits the stop a day later if the policy is still stopped @search', async () => {
    const world = await pruned('stop --all');
    await passOverADay(world);
    expect(await runsAfterCommit(world)).to.equal(false);
  });

  it('inherits the stop a day later if only one of two policies was resumed', async () => {
    const world = await pruned('stop --all');
    const { client, namespace } = world;
    const spec = { mode: 'DryRun', interval: '1h' };
    await client.create(
      POLICY_WORK.kind,
      POLICY_WORK.manifest({ namespace, name: 'trial' }, spec),
      NEVER_ABORTED,
    );
    await world.passMinutes(1);
    await world.type('stop --all');
    await world.type('resume trial');
    await passOverADay(world);
    expect(await runsAfterCommit(world)).to.equal(false);
  });

  it('inherits the stop a day later if every other object was pruned too', async () => {
    const world = await pruned('stop --all');
    await removePolicy(world);
    await passOverADay(world);
    expect(await runsAfterCommit(world)).to.equal(false);
  });
});
