// @extended: It is slow.
import { expect } from 'chai';
import type { StoredCluster } from '../../../src/resources/kinds.ts';
import { guestsOn, type HarmWorld, harmWorlds } from '../../support/maintenance/harm-world.ts';
import { outdatedCluster } from '../../support/maintenance/host-world.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';

/** Deletes the PveCluster, and applies its manifest again after `meanwhile`. */
async function recreateCluster(world: HarmWorld, meanwhile: () => void = () => undefined): Promise<void> {
  const { apiVersion, kind, metadata, spec } = world.cluster();
  world.api.remove(kind, 'lab/soak');
  await world.minutes(1);
  meanwhile();
  await world.minutes(2);
  const { name, namespace } = metadata;
  world.api.put({ apiVersion, kind, metadata: { name, namespace, generation: 1 }, ...{ spec } });
}

const killOperator = ({ operators }: HarmWorld) => operators.leader()?.kill();

/** Returns how many status writes of the PveCluster have listed a harmed guest since the call with this index. */
function harmWritesSince({ api }: HarmWorld, index: number): number {
  return api.calls
    .slice(index)
    .filter(({ call, kind }) => call === 'applyStatus' && kind.kind === 'PveCluster')
    .filter(({ body }) => (body as StoredCluster).status?.harmedGuests !== undefined).length;
}

describe('a PveCluster that is deleted and created again', () => {
  const openWorld = harmWorlds();

  async function openHarmed(owner: 'Policy' | 'Drain') {
    const spec = { action: 'Drain', nodes: ['pve1'], suspend: owner === 'Policy' };
    const world = await openWorld(outdatedCluster(guestsOn(vm, [8, 8])), spec);
    if (owner === 'Policy') {
      world.removeMaintenance();
      world.balance();
    }
    world.control.addHarm({ effect: 'pause', after: '10s', times: 1 });
    await world.untilHarmed();
    await world.minutes(1);
    return world;
  }

  for (const [owner, tier] of [
    ['Policy', ''],
    ['Drain', ' @extended'],
  ] as const) {
    it(`lists the harmed guest again and keeps a ${owner.toLowerCase()} stalled, even under a new operator${tier}`, async () => {
      const world = await openHarmed(owner);
      const harmed = world.harmed();
      const migrationCount = world.migrations().length;
      await recreateCluster(world, () => killOperator(world));
      await world.minutes(6);

      expect(world.harmed()).to.deep.equal(harmed).and.have.lengthOf(1);
      expect(world.migrations()).to.have.lengthOf(migrationCount);
      expect(owner === 'Policy' ? world.policyStalled() : world.stalled()).to.include({
        reason: 'GuestHarmed',
      });
    });
  }

  it('keeps a guest that crashed once as possibly harmed, so that a second crash on that node stalls @extended', async () => {
    const world = await openWorld(outdatedCluster(guestsOn(vm, [8, 8])), { suspend: true });
    world.removeMaintenance();
    world.balance();
    world.control.addHarm({ effect: 'crash', node: 'pve3', after: '1m' });
    await world.minutes(30, () => world.cluster().status?.possiblyHarmedGuests !== undefined);
    await world.pass(1_000);
    await recreateCluster(world, () => killOperator(world));
    await world.untilHarmed(60);

    expect(world.down()).to.have.lengthOf(2);
    expect(world.harmed().map(({ vmid }) => vmid)).to.have.members(world.down().map(({ vmid }) => vmid));
  });

  it('lists the harmed guest again if the policy was deleted too @extended', async () => {
    const world = await openHarmed('Policy');
    await recreateCluster(world, () => world.api.remove('BalancePolicy', 'lab/lab'));
    await world.minutes(1);
    expect(world.harmed()).to.have.lengthOf(1);
  });

  it('never lists a guest that was repaired while the PveCluster was gone @extended', async () => {
    const world = await openHarmed('Policy');
    const vmid = world.harmed()[0]?.vmid ?? 0;
    await recreateCluster(world, () => world.control.actAsUser(vmid, 'resume'));
    const index = world.api.calls.length;

    expect(await world.minutes(10, () => world.migrations().length > 1)).to.equal(true);
    expect(harmWritesSince(world, index)).to.equal(0);
    expect(world.policy()).to.not.have.property('harmCopy');
  });

  it('never lists a guest whose harm was accepted, although it is still down @extended', async () => {
    const world = await openHarmed('Policy');
    world.accept(world.policyStalled()?.message);
    await world.minutes(1);
    await recreateCluster(world);
    const index = world.api.calls.length;
    await world.minutes(3);

    expect(world.down()).to.have.lengthOf(1);
    expect(harmWritesSince(world, index)).to.equal(0);
    expect(world.policyStalled()).to.equal(undefined);
  });
});
