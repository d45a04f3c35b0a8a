// @extended: It is slow.

import { expect } from 'chai';
import type { NodeMaintenanceStatus } from '../../../../src/api/generated/node-maintenance.ts';
import { upgradeStatus } from '../../../../src/api/upgrade-status.ts';
import {
  newMaintenance,
  parseMaintenance,
} from '../../../../src/commands/maintenance/local/filed-maintenance.ts';
import {
  type GuestHome,
  homesOf,
  toHomes,
  withHomes,
  withHomesForObject,
} from '../../../../src/maintenance/homes/guest-homes.ts';
import { statusProblems } from '../../../support/crds/crd-status.ts';
import { HOUR, MINUTE, outdatedWorld, runUntil } from '../../../support/maintenance/recovery-world.ts';
import { guestsOn, isComplete, rebooted, stateOf } from '../../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';

const RETURN = { nodes: ['pve1'], afterwards: 'Return' };
const MANY_HOMES = Array.from({ length: 2_000 }, (_, at) => ({
  vmid: 100 + at,
  home: `pve${1 + (at % 3)}`,
  ties: [],
}));
const nodesOf = (homes: readonly GuestHome[]) =>
  Object.fromEntries(homes.map(({ vmid, home }) => [vmid, home]));

function editStatus(
  world: PolicyWorld,
  edit: (status: NodeMaintenanceStatus) => NodeMaintenanceStatus,
): void {
  const maintenance = world.maintenance();
  // Unlike the real client, the fake one does not upgrade what it reads.
  const status = upgradeStatus(edit(maintenance.status ?? {}));
  world.api.put({ ...maintenance, ...{ status } });
  world.restart();
}

/** Reboots pve1, which a new guest then fills, so that the guest 100 has to stay away. */
async function rebootWithoutRoom(nodes: readonly string[]) {
  const world = outdatedWorld();
  world.maintain({ ...RETURN, nodes });
  await world.run(2 * HOUR, () => rebooted(world).length === 1);
  world.proxmox.addGuest(900, 'pve1', { memoryBytes: 94 * 2 ** 30 });
  await runUntil(world, 'Done');
  return world;
}

describe("the homes of a maintenance's guests", () => {
  it('are taken from `away` if an older release or CRD has stored no `homes`', async () => {
    const world = outdatedWorld();
    world.maintain(RETURN);
    await runUntil(world, 'Settling');
    expect(world.maintenance().status)
      .to.deep.include({
        homes: [{ node: 'pve1', guests: [100] }],
      })
      .and.not.have.any.keys('away', 'awayFrom');
    editStatus(world, ({ homes: _, ...status }) => ({ ...status, away: [100] }));
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expect(guestsOn(world, 'pve1')).to.deep.equal([100]);
  });

  for (const [result, situation, seesAll, homes] of [
    ['are forgotten', 'a user has deleted', true, []],
    ['are kept', 'the credentials may not see', false, [{ vmid: 100, home: 'pve1', ties: [] }]],
  ] as const) {
    it(`${result} for a guest that ${situation}`, async () => {
      const world = outdatedWorld();
      world.maintain({ nodes: ['pve1'], action: 'Drain' });
      await runUntil(world, 'Drained');
      world.proxmox.removeGuest(100);
      world.proxmox.seesAllGuests = async () => seesAll;
      await world.run(15 * MINUTE);
      expect([...homesOf(world.maintenance().status ?? {}).values()]).to.deep.equal(homes);
    });
  }

  it('make no guest leave its own node so that another can return', async () => {
    const world = await rebootWithoutRoom(['pve1']);
    expect(guestsOn(world, 'pve1')).to.deep.equal([900]);
    expect(world.maintenance().status?.nodes?.[0]?.message).to.include(
      '100 vm-100 could not return in this turn',
    );
  });

  it('bring a guest home after a later turn if it fits only then', async () => {
    const world = await rebootWithoutRoom(['pve1', 'pve2']);
    Object.assign(world.proxmox.guests.get(900) ?? {}, { status: 'stopped' });
    expect(await world.run(3 * HOUR, () => isComplete(world))).to.equal(true);
    expect([100, 101].map((vmid) => world.proxmox.guests.get(vmid)?.node)).to.deep.equal(['pve1', 'pve2']);
  });

  it('are forgotten when a new kernel begins the next round', async () => {
    const world = await rebootWithoutRoom(['pve1']);
    await world.run(HOUR, () => isComplete(world));
    Object.assign(world.proxmox.guests.get(900) ?? {}, { status: 'stopped' });
    await world.run(20 * MINUTE);
    world.proxmox.power.kernels.set('pve1', ['6.14.8-1-pve', '6.17.2-1-pve', '6.17.4-1-pve']);
    await world.run(3 * HOUR, () => rebooted(world).length === 2 && stateOf(world, 'pve1') === 'Done');
    expect(rebooted(world)).to.deep.equal(['pve1', 'pve1']);
    expect(world.proxmox.guests.get(100)?.node).not.to.equal('pve1');
  });

  it('are cut to what the CRD accepts in an object', () => {
    const status = withHomesForObject(withHomes({}, toHomes(MANY_HOMES)));
    expect(statusProblems('NodeMaintenance', status)).to.deep.equal([]);
    expect(homesOf(status).size).to.equal(512);
  });

  it('all move from the annotation of an older state file into the status, and open from there again', () => {
    const maintenance = newMaintenance(
      'night',
      { clusterRef: { name: 'lab' }, nodes: ['*'], action: 'Reboot' },
      0,
    );
    const annotations = { 'pve-cslb.io/guest-homes': JSON.stringify(nodesOf(MANY_HOMES)) };
    // The annotation knows the first node, and `away` only the last.
    const status = { away: [100], awayFrom: 'pve2' };
    const older = { ...maintenance, metadata: { ...maintenance.metadata, annotations }, status };
    const reopened = parseMaintenance(parseMaintenance(older, 'state.json'), 'state.json');
    expect(reopened?.metadata.annotations).to.deep.equal({});
    expect(nodesOf([...homesOf(reopened?.status ?? {}).values()])).to.deep.equal(nodesOf(MANY_HOMES));
  });
});
