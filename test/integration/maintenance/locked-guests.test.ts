// @extended: It runs whole maintenances on the simulator.

import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { pasteIntoShell } from '../../support/advice/node-shell.ts';
import { type HarmWorld, harmWorlds } from '../../support/maintenance/harm-world.ts';
import { outdatedCluster } from '../../support/maintenance/host-world.ts';
import { container, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const REBOOT = { nodes: ['pve1'] };
const DRAIN = { action: 'Drain', nodes: ['pve1'] };

function stopped(make: typeof vm, lock: string): GuestDocument {
  return make(400, 'pve1', 4, { status: 'stopped', lock, config: { onboot: 1 } });
}

function commandsIn(message = ''): readonly string[] {
  return [...message.matchAll(/`((?:qm|pct) [^`]+)`/g)].map(([, line = '']) => line);
}

/** Runs another guest's task that holds the lock of guest 400 for five minutes. Returns the messages of that time. */
async function holdLock(world: HarmWorld, type: string, id: string, read: () => string | undefined) {
  world.control.runTask({ node: 'pve1', type, id, user: 'root@pam', durationMs: 300_000 });
  const messages = new Set<string>();
  await world.minutes(5, () => {
    messages.add(read() ?? '');
    return false;
  });
  world.control.unlockGuest(400);
  return [...messages].join('\n');
}

describe('a reboot of a node with a stopped and locked guest', () => {
  const open = harmWorlds();

  for (const guest of [stopped(vm, 'migrate'), stopped(container, 'create')])
    it(`completes unaided, and ${guest.name} with the lock ${guest.lock} stays off${searchUnless(guest.type === 'qemu')}`, async () => {
      const spec = { ...REBOOT, stoppedGuestsWithOnboot: 'Wait' };
      const world = await open(outdatedCluster([guest]), spec);
      await world.settle(30);
      expect(world.isComplete(), world.ready()?.message).to.equal(true);
      expect(world.guest(400)).to.include({ node: 'pve1', status: 'stopped', lock: guest.lock });
      expect(world.events('GuestHarmed')).to.deep.equal([]);
    });

  it("stalls for a backup's lock, which the boot would remove", async () => {
    const world = await open(outdatedCluster([stopped(vm, 'backup')]), REBOOT);
    await world.settle(30);
    expect(commandsIn(world.stalled()?.message)).to.deep.equal(['qm unlock 400']);
  });

  it('prints a command that clears the onboot of a hibernated VM in spite of its lock', async () => {
    const spec = { ...REBOOT, stoppedGuestsWithOnboot: 'Wait' };
    const world = await open(outdatedCluster([stopped(vm, 'suspended')]), spec);
    await world.settle(30);
    await pasteIntoShell(world, commandsIn(world.stalled()?.message)[0] ?? '', 'pve1');
    expect(await world.finish(30)).to.equal(true);
  });
});

describe("a lock that another guest's task holds", () => {
  const open = harmWorlds();
  const TASKS = [
    ['qmclone', '9000', stopped(vm, 'clone')],
    ['vzclone', '900', stopped(container, 'create')],
    ['move_volume', '900-mp0>400-mp1', stopped(container, 'disk')],
  ] as const;

  for (const [type, id, guest] of TASKS) {
    for (const [work, spec] of Object.entries({ drain: DRAIN, reboot: REBOOT }))
      it(`makes a ${work} wait for ${type}, without advice to unlock${searchUnless((work === 'drain') === (type === 'qmclone'))}`, async () => {
        const { lock = '', ...unlocked } = guest;
        const world = await open(outdatedCluster([unlocked, vm(100, 'pve1', 4)]), spec);
        await world.minutes(5, () => world.migrations().length > 0);
        world.control.lockGuest(400, lock);
        const messages = await holdLock(world, type, id, () => JSON.stringify(world.status()));
        expect(messages).to.include(`locked (${lock})`).and.not.include('unlock');
        expect([world.stalled(), ...world.rebooted()]).to.deep.equal([undefined]);
        expect(await world.finish(30)).to.equal(true);
      });

    it(`gets no advice to unlock from a policy that drains the node during ${type}${searchUnless(type === 'move_volume')}`, async () => {
      const world = await open(outdatedCluster([guest]), DRAIN);
      world.removeMaintenance();
      world.balance({ placement: { drainNodes: ['pve1'] } });
      const messages = await holdLock(world, type, id, () => JSON.stringify(world.policy().conditions));
      expect(messages).to.include('400').and.not.include('unlock');
    });
  }

  it("gets its advice to unlock from a drain only once the node's last task has ended", async () => {
    const world = await open(outdatedCluster([stopped(vm, 'create')]), DRAIN);
    world.control.runTask({ node: 'pve1', type: 'imgcopy', id: '', user: 'root@pam', durationMs: 300_000 });
    await world.minutes(4);
    expect(JSON.stringify(world.status())).to.not.include('unlock');
    await world.settle(15);
    expect(commandsIn(world.stalled()?.message)).to.deep.equal(['qm unlock 400']);
  });
});

describe('a drain of a node with a paused VM that a killed task has left locked', () => {
  const open = harmWorlds();

  it('advises the unlock before the resume, and completes after both', async () => {
    const world = await open(
      outdatedCluster([vm(400, 'pve1', 4, { status: 'paused', lock: 'snapshot' })]),
      DRAIN,
    );
    for (const expected of ['qm unlock 400', 'qm resume 400']) {
      await world.minutes(12, () => commandsIn(world.stalled()?.message)[0] === expected);
      expect(commandsIn(world.stalled()?.message)[0]).to.equal(expected);
      await pasteIntoShell(world, expected, 'pve1');
    }
    expect(await world.finish(20)).to.equal(true);
  });
});

describe('a drain of a node with a stopped guest that has the lock migrate', () => {
  const open = harmWorlds();

  for (const guest of [stopped(vm, 'migrate'), stopped(container, 'migrate')])
    it(`warns of another cluster before any unlock, and its command keeps ${guest.name} off after a boot`, async () => {
      const world = await open(outdatedCluster([guest]), DRAIN);
      await world.settle(10);
      const message = world.stalled()?.message;
      expect(message).to.match(/^[^`]*may be the original of a guest .*another cluster/);
      await pasteIntoShell(world, commandsIn(message)[0] ?? '', 'pve1');
      expect(await world.finish(10)).to.equal(true);
      world.control.reboot(world.guest(400)?.node ?? '');
      await world.minutes(6);
      expect(world.guest(400)?.status).to.equal('stopped');
    });

  it('has no such warning for another lock', async () => {
    const world = await open(outdatedCluster([stopped(vm, 'create')]), DRAIN);
    await world.settle(10);
    expect(world.stalled()?.message).to.include('`qm unlock 400`').and.not.include('another cluster');
  });

  it("has that warning under a policy's drainNodes too", async () => {
    const world = await open(outdatedCluster([stopped(vm, 'migrate')]), DRAIN);
    world.removeMaintenance();
    world.balance({ placement: { drainNodes: ['pve1'] } });
    await world.minutes(3);
    expect(JSON.stringify(world.policy().conditions)).to.match(/another cluster.*qm unlock 400/);
  });
});

describe('a policy that drains a node with a hibernated VM', () => {
  const open = harmWorlds();

  it('advises a start instead of an unlock, after which the VM leaves', async () => {
    const world = await open(outdatedCluster([stopped(vm, 'suspended')]), DRAIN);
    world.removeMaintenance();
    world.balance({ placement: { drainNodes: ['pve1'] } });
    await world.minutes(3);
    const [command = ''] = commandsIn(JSON.stringify(world.policy().conditions));
    expect(command).to.equal('qm start 400');
    await pasteIntoShell(world, command, 'pve1');
    expect(await world.minutes(30, () => world.guest(400)?.node !== 'pve1')).to.equal(true);
  });
});
