// @extended: It is slow.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { guestsOn, type HarmWorld, harmWorlds } from '../../support/maintenance/harm-world.ts';
import { HA, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { pveRequest } from '../../support/simulator/pve-request.ts';
import { userWithToken } from '../../support/simulator/scenarios.ts';

const TOFU = { id: 'tofu@pve!ci', secret: '33333333-2222-3333-4444-555555555555' };
const GUESTS = guestsOn(vm, [8, 2, 2], { ...HA, uptime: '200h' });

describe('a policy whose HA guests are moved by others', () => {
  const open = harmWorlds();

  /** Lets the operator balance twelve HA VMs, eight of which start on pve1. */
  async function balanced(changes: Partial<ScenarioDocument> = {}): Promise<HarmWorld> {
    const scenario = ordinaryCluster(GUESTS, changes);
    const tofu = userWithToken(TOFU, [{ path: '/', privileges: ['VM.Audit', 'VM.Migrate', 'Sys.Console'] }]);
    const world = await open({ ...scenario, users: [...(scenario.users ?? []), tofu] }, { suspend: true });
    world.removeMaintenance();
    world.balance();
    await world.minutes(30);
    expect(awayFromHome(world), 'the guests that the policy has moved').to.have.length.above(0);
    return world;
  }

  const awayFromHome = (world: HarmWorld) =>
    GUESTS.filter(({ vmid, node }) => world.guest(vmid)?.node !== node);
  const ownMigrations = (world: HarmWorld) =>
    world.simulator.cluster.tasks().filter(({ type, user }) => type === 'hamigrate' && user !== TOFU.id);

  /** Does what Terraform's provider does for a running HA VM, which leaves no task of its user. */
  async function takeBack(world: HarmWorld): Promise<void> {
    for (const { vmid, node } of awayFromHome(world)) {
      const request = { method: 'POST', token: TOFU, form: { node } };
      const { status } = await pveRequest(
        world.simulator,
        `/cluster/ha/resources/vm:${vmid}/migrate`,
        request,
      );
      expect(status).to.equal(200);
    }
  }

  it("leaves a guest alone for its cooldown after a move back through HA's API, and counts that move", async () => {
    const world = await balanced();
    await world.minutes(45);
    const moved = awayFromHome(world).map(({ vmid }) => vmid);
    const before = ownMigrations(world).length;

    await takeBack(world);
    await world.minutes(30);

    const again = ownMigrations(world).slice(before);
    expect(again.filter(({ vmid = 0 }) => moved.includes(vmid))).to.deep.equal([]);
    expect(world.policy().cooldowns?.map(({ vmid }) => vmid)).to.include.members(moved);
    expect(world.policy().movedBack?.map(({ vmid }) => vmid)).to.have.members(moved);
  });

  it("gives way to an hourly move back through HA's API, and says so @search", async () => {
    const world = await balanced();
    const counts: number[] = [];

    for (let hour = 0; hour < 10; hour += 1) {
      await takeBack(world);
      await world.minutes(60);
      counts.push(ownMigrations(world).length);
    }

    expect(counts.at(-1), counts.join()).to.be.at.most(16).and.equal(counts[4]);
    expect(world.events('GuestMovedBack')).to.have.length.above(0);
    expect(world.policyReady()?.message).to.include(
      'root@pam, or a tool that asks HA directly, keeps moving',
    );
  });

  it("counts nothing for the operator's own migrations of guests that HA keeps together", async () => {
    const rules = [100, 102, 104, 106].map((vmid) => ({
      ...({ name: `pair-${vmid}`, type: 'resource-affinity', affinity: 'positive' } as const),
      resources: [`vm:${vmid}`, `vm:${vmid + 1}`],
    }));

    const world = await balanced({ ha: { rules } });

    expect(world.migrations().length).to.be.above(ownMigrations(world).length);
    expect(world.policy().movedBack).to.equal(undefined);
  });

  for (const [event, options, emptyNode] of [
    ['maintenance mode', {}, (world: HarmWorld) => world.control.setMaintenance('pve2', true)],
    ['reboot', { ha: { shutdown_policy: 'migrate' } }, (world: HarmWorld) => world.control.reboot('pve2')],
  ] as const) {
    it(`counts no move back when HA empties a node for its ${event}`, async () => {
      // With two nodes for guests, HA has to take the moved guests to the policy's source.
      const resources = GUESTS.filter(({ node }) => node !== 'pve3').map(({ vmid }) => `vm:${vmid}`);
      const rule = { name: 'two', type: 'node-affinity', strict: true, resources } as const;
      const world = await balanced({ options, ha: { rules: [{ ...rule, nodes: ['pve1', 'pve2'] }] } });

      emptyNode(world);
      expect(
        await world.minutes(10, () => awayFromHome(world).every(({ node }) => node === 'pve2')),
      ).to.equal(true);
      await world.minutes(15);
      world.control.setMaintenance('pve2', false);
      await world.minutes(20);

      expect(world.policy().movedBack).to.equal(undefined);
    });
  }
});
