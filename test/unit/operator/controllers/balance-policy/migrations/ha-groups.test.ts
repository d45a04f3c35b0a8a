import { expect } from 'chai';
import {
  COMPANIONS,
  createGroupWorld,
  GROUP,
  guestsInCooldown,
  runToTheEnd,
} from '../../../../../support/policies/ha-worlds.ts';
import {
  expectConsistentRecord,
  history,
  inFlight,
  isBalanced,
  outcomes,
} from '../../../../../support/policies/policy-assertions.ts';
import type { PolicyWorld } from '../../../../../support/policies/policy-world.ts';
import type { FakeProxmoxCluster } from '../../../../../support/proxmox-cluster/fake-proxmox-cluster.ts';

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;

function nodesOf({ proxmox }: PolicyWorld): readonly (string | undefined)[] {
  return GROUP.map((vmid) => proxmox.guests.get(vmid)?.node);
}

function works(world: PolicyWorld): boolean {
  return world.proxmox.tasks.some((task) => task.request && world.proxmox.isRunning(task));
}

function dropped(world: PolicyWorld): readonly string[] {
  return world.events.filter(({ reason }) => reason === 'MigrationsDropped').map(({ message }) => message);
}

describe('guests that HA moves together', () => {
  it('form one migration, which lists all of the guests in the plan, the status entry and the history', async () => {
    const world = createGroupWorld();
    await world.run(10 * SECOND_MS);
    const { plan } = world.policy().status ?? {};
    expect(plan?.migrations).to.have.lengthOf(1);
    expect(plan?.migrations[0]).to.deep.include({ vmid: 100, memory: '3Gi', companions: COMPANIONS });
    expect(inFlight(world)).to.have.lengthOf(1);
    expect(inFlight(world)[0]).to.deep.include({
      vmid: 100,
      state: 'Queued',
      memory: '3Gi',
      companions: COMPANIONS,
    });
    expect(await runToTheEnd(world)).to.equal(true);
    expect(world.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal([100]);
    expect(new Set(nodesOf(world)).size).to.equal(1);
    expect(nodesOf(world)).to.not.include('pve1');
    const [entry] = history(world);
    expect(entry).to.deep.include({ vmid: 100, outcome: 'Succeeded', memory: '3Gi', companions: COMPANIONS });
    expect(entry?.message).to.equal(`Migrated by HA, together with 101, 102.`);
    expect(world.policy().status?.totals).to.deep.equal({ succeeded: 1, failed: 0 });
    expect(guestsInCooldown(world)).to.deep.equal(GROUP);
    expectConsistentRecord(world);
  });

  it('get the outcome Succeeded once the last guest has been on the target for 25 s', async () => {
    const world = createGroupWorld();
    world.proxmox.course(102, { milliseconds: 5 * MINUTE_MS });
    expect(await world.run(HOUR_MS, () => nodesOf(world)[2] !== 'pve1')).to.equal(true);
    expect(nodesOf(world)).to.not.include('pve1');
    await world.run(24 * SECOND_MS);
    expect(outcomes(world)).to.deep.equal([]);
    await world.run(5 * SECOND_MS);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
  });

  it('get the outcome Refused if no guest has moved after 60 s', async () => {
    const world = createGroupWorld();
    for (const vmid of GROUP) world.proxmox.haCourse(vmid, 'Drops');
    await world.run(59 * SECOND_MS);
    expect(outcomes(world)).to.deep.equal([]);
    await world.run(5 * SECOND_MS);
    expect(outcomes(world)).to.deep.equal(['100 Refused']);
    expect(history(world)[0]?.message).to.match(/^With 101, 102: HA dropped the request/);
    expect(guestsInCooldown(world)).to.deep.equal(GROUP);
    const failures = world.policy().status?.cooldowns?.map((each) => each.failures);
    expect(failures).to.deep.equal([1, 1, 1]);
  });

  for (const [what, course] of [
    ["enters HA's error state", 'Errs'],
    ['is moved back', 'MovesBack'],
    ['stays behind', 'Drops'],
  ] as const) {
    it(`get the outcome Failed, with a message that names the guest, if one guest ${what}`, async () => {
      const world = createGroupWorld();
      world.proxmox.haCourse(101, course);
      expect(await world.run(15 * MINUTE_MS, () => outcomes(world).length > 0)).to.equal(true);
      expect(outcomes(world)).to.deep.equal(['100 Failed']);
      expect(history(world)[0]?.message).to.contain('Guest 101: HA');
      const onTarget =
        course === 'Errs' ? '100, 101, 102, which HA keeps together, ended up on' : 'apart: 100, 102 on';
      expect(history(world)[0]?.message).to.contain(onTarget);
      expect(guestsInCooldown(world)).to.deep.equal(GROUP);
      expectConsistentRecord(world);
    });
  }

  it('count as still migrating while some have arrived and HA is moving the others', async () => {
    const world = createGroupWorld();
    world.proxmox.haCourse(101, 'Drops');
    expect(await world.run(5 * MINUTE_MS, () => nodesOf(world)[2] !== 'pve1')).to.equal(true);
    await world.run(100 * SECOND_MS);
    expect(outcomes(world)).to.deep.equal([]);
    world.proxmox.startForeign(101, inFlight(world)[0]?.target ?? '');
    expect(await runToTheEnd(world)).to.equal(true);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
    expectConsistentRecord(world);
  });

  it('each count towards the concurrency limits while any of them is migrating @extended', async () => {
    const world = createGroupWorld({
      migration: { concurrency: { total: 3, perNode: 3 } },
      exclusions: { vmids: [103, 104, 105, 200, 300, 301, 302, 303] },
      tolerance: '30%',
    });
    world.proxmox.course(102, { milliseconds: 5 * MINUTE_MS });
    await world.run(2 * MINUTE_MS, () => works(world));
    expect(inFlight(world)).to.have.lengthOf(1);
    const most = { value: 0 };
    await world.run(HOUR_MS, () => {
      const running = world.proxmox.tasks.filter(
        (task) => task.taskType !== 'hamigrate' && world.proxmox.isRunning(task),
      );
      most.value = Math.max(most.value, running.length);
      return isBalanced(world) && inFlight(world).length === 0;
    });
    expect(most.value).to.be.at.most(3);
    expectConsistentRecord(world);
  });

  it('start only when no other migration runs, if there are more of them than the concurrency limits allow', async () => {
    const world = createGroupWorld({ migration: { concurrency: { total: 2, perNode: 1 } } });
    world.proxmox.startForeign(303, 'pve5', { milliseconds: 3 * MINUTE_MS });
    await world.run(2 * MINUTE_MS);
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(await runToTheEnd(world)).to.equal(true);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
  });

  const surprises: readonly (readonly [string, (proxmox: FakeProxmoxCluster) => void, RegExp])[] = [
    [
      'has been locked',
      (proxmox) => Object.assign(proxmox.guests.get(102) ?? {}, { lock: 'backup' }),
      /guest 102, which moves along: the guest is locked \(backup\)/,
    ],
    [
      'has been replaced by a guest with another name',
      (proxmox) => Object.assign(proxmox.guests.get(102) ?? {}, { name: 'new' }),
      /guest 102, which moves along: VMID 102 is now another guest \('new'\)/,
    ],
    [
      'is no longer managed by HA',
      (proxmox) => Object.assign(proxmox.guests.get(101) ?? {}, { haManaged: false }),
      /guest 101, which moves along: the guest is not managed by Proxmox HA any more/,
    ],
    [
      'has left the affinity rule',
      (proxmox) => Object.assign(proxmox, { together: [100, 101] }),
      /Proxmox HA would move guest 101, guest 102 along with it/,
    ],
    [
      'may not be migrated',
      (proxmox) => proxmox.prevents.set(102, 'no way'),
      /Proxmox HA would move guest 101, guest 102 along with it/,
    ],
  ];
  for (const [what, surprise, why] of surprises) {
    it(`are not migrated if the preflight check finds that a companion ${what}`, async () => {
      const world = createGroupWorld();
      let looked = false;
      world.proxmox.onCall = (call) => {
        // Change the cluster after the plan was made from the inventory and the examinations.
        if (call !== 'readGuest' || looked) return;
        looked = true;
        surprise(world.proxmox);
      };
      await world.run(30 * SECOND_MS);
      expect(looked).to.equal(true);
      expect(world.proxmox.requests).to.deep.equal([]);
      expect(dropped(world)[0]).to.match(why);
    });
  }

  it('are not migrated while another client is migrating a companion', async () => {
    const world = createGroupWorld();
    let looked = false;
    world.proxmox.onCall = (call) => {
      if (call !== 'listMigrateTasks' || looked) return;
      looked = true;
      world.proxmox.startForeign(102, 'pve6', { milliseconds: SECOND_MS, moves: false });
    };
    await world.run(20 * SECOND_MS);
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(dropped(world)[0]).to.match(/guest 102, which moves along: it is being migrated/);
  });

  it('all stay on their node if one of them is locked, and the plan says why', async () => {
    const world = createGroupWorld({}, (proxmox) =>
      Object.assign(proxmox.guests.get(101) ?? {}, { lock: 'backup' }),
    );
    await world.run(MINUTE_MS);
    expect(world.proxmox.requests).to.deep.equal([]);
    const blocked = world.policy().status?.plan?.blocked ?? [];
    expect(blocked.map(({ reason, count }) => `${reason} ${count}`)).to.include.members([
      'MovesWithOthers 2',
      'Locked 1',
    ]);
  });

  it('are not migrated by the strategy Cslb', async () => {
    const world = createGroupWorld({ strategy: 'Cslb', tolerance: '20%' });
    await world.run(5 * MINUTE_MS);
    expect(world.proxmox.requests).to.deep.equal([]);
  });

  it('wait until status.cooldowns has room for all of them @extended', async () => {
    const world = createGroupWorld();
    const full = (count: number) => ({
      cooldowns: Array.from({ length: count }, (_, index) => ({
        vmid: 10_000 + index,
        type: 'qemu' as const,
        until: '2099-01-01T00:00:00Z',
        failures: 0,
      })),
    });
    world.editStatus('lab', () => full(998));
    await world.run(5 * MINUTE_MS);
    expect(world.proxmox.requests).to.deep.equal([]);
    world.editStatus('lab', (status) => ({ ...status, ...full(997) }));
    expect(await runToTheEnd(world)).to.equal(true);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
    expect(world.policy().status?.cooldowns).to.have.lengthOf(1_000);
  });

  it('are listed in a plan that awaits approval, and migrate as approved after a restart', async () => {
    const world = createGroupWorld({ mode: 'Approve' });
    await world.run(MINUTE_MS);
    const plan = world.policy().status?.plan;
    expect(plan?.migrations[0]?.companions).to.deep.equal(COMPANIONS);
    world.restart();
    await world.run(MINUTE_MS);
    expect(world.policy().status?.plan?.id).to.equal(plan?.id);
    world.apply('lab', { annotations: { 'pve-cslb.io/approve': plan?.id ?? '' } });
    expect(await runToTheEnd(world)).to.equal(true);
    expect(history(world)[0]).to.deep.include({ outcome: 'Succeeded', companions: COMPANIONS });
    expectConsistentRecord(world);
  });

  it('migrate as approved even if the plan has shortened their names', async () => {
    const world = createGroupWorld({ mode: 'Approve' }, (proxmox) => {
      for (const vmid of GROUP) {
        const { node = '' } = proxmox.guests.get(vmid) ?? {};
        proxmox.addGuest(vmid, node, { haManaged: true, name: `${vmid}-`.padEnd(100, 'x') });
      }
    });
    await world.run(MINUTE_MS);
    world.apply('lab', { annotations: { 'pve-cslb.io/approve': world.policy().status?.plan?.id ?? '' } });
    expect(await runToTheEnd(world)).to.equal(true);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
    expect(world.violations).to.deep.equal([]);
  });

  it('are tracked again as one migration if the status is wiped while their request runs', async () => {
    const world = createGroupWorld();
    await world.run(0, () => world.proxmox.tasks.length > 0);
    world.wipeStatus();
    await world.run(500);
    expect(inFlight(world)).to.have.lengthOf(1);
    expect(inFlight(world)[0]).to.deep.include({ vmid: 100, companions: COMPANIONS });
    expect(await runToTheEnd(world)).to.equal(true);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
    expectConsistentRecord(world);
  });
});
