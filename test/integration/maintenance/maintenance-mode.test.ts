// @extended: It drains and reboots simulated nodes.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { commandsIn, homeOnly, MIGRATE, withHomes } from '../../support/maintenance/ha-lab.ts';
import { BLOCKED, using } from '../../support/maintenance/ha-sites.ts';
import { END_MODE, NEIGHBOURS, OWN_GUESTS, openModeLab } from '../../support/maintenance/mode-lab.ts';
import { container, HA, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const GUESTS = [...NEIGHBOURS, ...OWN_GUESTS];
const WITHOUT_FAILBACK = GUESTS.map((guest) =>
  guest.ha ? { ...guest, ha: { ...guest.ha, failback: false } } : guest,
);
const STOP = 'ha-manager set vm:300 --state stopped';
const ALL_BACK = /Every guest .*?is back/;
const COUNT = "pve3 is in HA's maintenance mode, and still runs 2 guests. To empty it: `cslb drain pve3";

describe("cslb drain of a node in HA's maintenance mode", () => {
  for (const version of ['8.4', '9.2'] as const)
    it(`empties the node on ${version}, and the printed steps move each guest away and back once${searchUnless(version === '9.2')}`, async () => {
      const lab = await openModeLab(GUESTS, withHomes(GUESTS, { version, nodesOf: homeOnly }));
      await lab.setMode(true);
      await lab.withStateFile(async (cslb) => {
        const drain = await cslb('drain pve3');
        expect([drain.code, lab.guestsOn('pve3')], drain.stdout).to.deep.equal([0, []]);
        expect(drain.text).to.include(`ask for the return, and then end that mode: \`${END_MODE}\``);

        const early = await cslb('drain --end --return');
        expect([early.code, commandsIn(early.text)]).to.deep.equal([BLOCKED, [END_MODE]]);
        expect(early.text).not.to.match(ALL_BACK);
        lab.paste(END_MODE);
        const late = await cslb('drain --end --return');
        expect(late.code, late.stdout).to.equal(0);
        expect(late.text).to.match(ALL_BACK);
      });
      expect(lab.displaced()).to.deep.equal([]);
      expect(lab.moves().map(({ vmid }) => vmid)).to.have.members([300, 301, 302, 300, 301, 302]);
    });

  it("asks for a container's restart right after the button, and counts HA's guest on its target", async () => {
    const large = [
      using(vm, 300, 'pve3', 14, HA),
      using(vm, 301, 'pve3', 9),
      using(container, 302, 'pve3', 1),
    ];
    const others = [using(vm, 100, 'pve1', 6), using(vm, 200, 'pve2', 10)];
    const lab = await openModeLab([...others, ...large], { migrationBandwidth: '100Mi' });
    await lab.setMode(true, 0);
    const { code, stdout } = await lab.cslb('drain pve3');
    expect([code, lab.guestsOn('pve3')], stdout).to.deep.equal([0, []]);
    expect(lab.moves()[0]).to.include({ vmid: 300, target: 'pve1' });
    expect(lab.guestsOn('pve2')).to.include(301);
    const [first, second] = lab.cluster.tasks.all().filter(({ migration }) => migration);
    expect(second?.startedAt).to.be.above(first?.endedAt ?? Number.POSITIVE_INFINITY);
  });

  it('counts a VM of Proxmox VE 8 with the memory that it uses, not with all that it may use', async () => {
    const idle = vm(301, 'pve3', 24, { demand: { cpu: 0.1, memory: '3Gi' } });
    const others = [using(vm, 100, 'pve1', 7), using(vm, 200, 'pve2', 7)];
    const lab = await openModeLab([...others, idle], { cluster: { name: 'lab', version: '8.4' } });
    await lab.setMode(true);
    const { code, stdout } = await lab.cslb('drain pve3');
    expect([code, lab.guestsOn('pve3')], stdout).to.deep.equal([0, []]);
  });

  it('moves a stopped HA guest, which HA leaves on the node', async () => {
    const guests = [...NEIGHBOURS, vm(300, 'pve3', 2, { status: 'stopped', ha: { state: 'stopped' } })];
    const lab = await openModeLab(guests);
    await lab.setMode(true);
    expect([(await lab.cslb('drain pve3')).code, lab.guestsOn('pve3')]).to.deep.equal([0, []]);
  });

  it('names an HA guest without failback after the return, with a command that brings it back', async () => {
    const lab = await openModeLab(WITHOUT_FAILBACK);
    await lab.setMode(true);
    const { text } = await lab.withStateFile(async (cslb) => {
      await cslb('drain pve3');
      await cslb('drain --end');
      await lab.setMode(false, 1);
      return await cslb('drain --end --return');
    });
    expect(lab.displaced()).to.deep.equal([300]);
    expect(text).to.include('300 vm-300 is on pve1, and was on pve3: HA returns no guest without failback.');
    expect(commandsIn(text)[0]).to.include('/nodes/pve1/qemu/300/migrate --target pve3');
    expect(text).not.to.match(ALL_BACK);
  });

  it('names an HA guest without failback that was the only guest, if the drain has ended before the mode', async () => {
    const lab = await openModeLab(WITHOUT_FAILBACK.filter(({ vmid }) => vmid <= 300));
    await lab.setMode(true);
    const { text } = await lab.withStateFile(async (cslb) => {
      await cslb('drain pve3');
      await cslb('drain pve3 --end');
      lab.paste(END_MODE);
      return await cslb('drain pve3 --end --return');
    });
    expect(text).to.include('300 vm-300 is on pve1, and was on pve3: HA returns no guest without failback.');
  });

  it('names an HA guest that was stopped while it was away, with a command that brings it back', async () => {
    const lab = await openModeLab();
    await lab.setMode(true);
    const { text } = await lab.withStateFile(async (cslb) => {
      await cslb('drain pve3');
      await cslb('drain --end');
      lab.paste(STOP);
      await lab.passMinutes(2);
      await lab.setMode(false, 1);
      return await cslb('drain --end --return');
    });
    expect(text).to.include('300 vm-300 is on pve1, and was on pve3: HA returns no stopped guest.');
    expect(commandsIn(text)).to.deep.equal(['pvesh create /nodes/pve1/qemu/300/migrate --target pve3']);
  });

  for (const commands of [['drain pve3', 'drain --end --return'], ['reboot pve3']])
    it(`does not name a guest that an earlier mode has left away, after a later ${commands[0]}`, async () => {
      const lab = await openModeLab(WITHOUT_FAILBACK);
      await lab.setMode(true);
      await lab.setMode(false);
      let text = '';
      await lab.withStateFile(async (cslb) => {
        for (const command of commands) text += (await cslb(command)).text;
      });
      expect(lab.displaced()).to.deep.equal([300]);
      expect(text).to.match(ALL_BACK).and.not.include('vm-300');
    });

  it('is blocked at once by a second node in the mode, and goes on after the printed command', async () => {
    const lab = await openModeLab();
    lab.control.setMaintenance('pve2', true);
    await lab.setMode(true);
    const startTime = lab.now();
    const { code, text } = await lab.cslb('drain pve3');
    expect([code, lab.now() - startTime < 60_000], text).to.deep.equal([BLOCKED, true]);
    expect(text).not.to.include('until this has passed');
    lab.paste(commandsIn(text).find((command) => command.endsWith('pve2')) ?? '');
    await lab.passMinutes(1);
    expect([(await lab.cslb('drain pve3')).code, lab.guestsOn('pve3')]).to.deep.equal([0, []]);
  });

  it('goes on at once after the printed stop of a guest that HA keeps failing to move', async () => {
    const own = [using(vm, 300, 'pve3', 12, HA), using(vm, 301, 'pve3', 2)];
    const lab = await openModeLab([using(vm, 100, 'pve1', 26), using(vm, 200, 'pve2', 2), ...own]);
    await lab.setMode(true, 0);
    const { code, stdout } = await lab.withStateFile(async (cslb) => {
      const blocked = await cslb('drain pve3');
      expect(commandsIn(blocked.text)).to.include(STOP);
      lab.paste(STOP);
      return await cslb('drain pve3 --retry');
    });
    expect([code, lab.guestsOn('pve3')], stdout).to.deep.equal([0, []]);
  });

  it('does not say that every guest is back while HA is still moving the only one', async () => {
    const lab = await openModeLab([...NEIGHBOURS, using(vm, 300, 'pve3', 8, HA)], {
      migrationBandwidth: '50Mi',
    });
    await lab.setMode(true);
    const { text } = await lab.withStateFile(async (cslb) => {
      await cslb('drain pve3');
      await lab.setMode(false, 1);
      return await cslb('drain --end --return');
    });
    expect(text).to.include('300 vm-300 is on pve1, and was on pve3: HA has yet').and.not.match(ALL_BACK);
  });

  it('names the guest that HA keeps failing to move to a full node, and goes on once that node has room', async () => {
    const full = using(vm, 100, 'pve1', 26);
    const lab = await openModeLab([
      full,
      using(vm, 200, 'pve2', 2),
      using(vm, 300, 'pve3', 12, HA),
      using(vm, 301, 'pve3', 2),
    ]);
    await lab.setMode(true);
    const failure = 'HA keeps failing to move 300 vm-300 to pve1.';
    const blocked = await lab.cslb('drain pve3');
    expect(blocked.code, blocked.stdout).to.equal(BLOCKED);
    expect(blocked.text, blocked.stdout).to.include(failure).and.not.include('until this has passed');
    for (const command of ['status', 'plan']) expect((await lab.cslb(command)).text).to.include(failure);

    lab.control.setDemand(100, { memory: 4 * 2 ** 30 });
    await lab.passMinutes(5);
    const { code, text } = await lab.cslb('drain pve3');
    expect([code, lab.guestsOn('pve3')], text).to.deep.equal([0, []]);
    expect(text).not.to.include('keeps failing');
  });
});

describe("cslb drain while HA's move of a guest fails for a while", () => {
  const guests = [...NEIGHBOURS, using(vm, 300, 'pve3', 4, HA)];

  function failMoves(lab: Awaited<ReturnType<typeof openModeLab>>, count: number): void {
    const failNext = () => lab.control.failNextMigration(300, 'migration aborted');
    let remaining = count - 1;
    failNext();
    lab.cluster.tasks.onStart(({ type, id }) => {
      if (type !== 'qmigrate' || id !== '300' || remaining === 0) return;
      remaining -= 1;
      lab.cluster.timeline.after(8_000, failNext);
    });
  }

  it('waits until the third attempt has emptied the node', async () => {
    const lab = await openModeLab(guests, { migrationBandwidth: '50Mi' });
    failMoves(lab, 2);
    await lab.setMode(true, 0);
    const { code, stdout } = await lab.cslb('drain pve3');
    expect([code, lab.guestsOn('pve3'), lab.moves().length], stdout).to.deep.equal([0, [], 3]);
  });

  it('names a failing move between other nodes, and waits until it has succeeded', async () => {
    const lab = await openModeLab(guests, withHomes(guests, { nodesOf: homeOnly }));
    await lab.setMode(true);
    failMoves(lab, 10);
    await lab.setMode(false, 2);
    const { code, text } = await lab.cslb('drain pve2');
    expect([code, lab.guestsOn('pve2')], text).to.deep.equal([0, []]);
    expect(text).to.include('HA keeps failing to move 300 vm-300 to pve3.');
  });
});

describe("cslb reboot of a node in HA's maintenance mode", () => {
  it('exits with 3 once the node is back, and brings the guests home when it is repeated after the mode', async () => {
    const lab = await openModeLab();
    await lab.setMode(true);
    const startTime = lab.now();
    await lab.withStateFile(async (cslb) => {
      const first = await cslb('reboot pve3');
      expect([first.code, lab.guestsOn('pve3')], first.stdout).to.deep.equal([BLOCKED, []]);
      expect(lab.now() - startTime).to.be.below(30 * 60_000);
      expect(first.text).to.match(/Stalled: .* To end that mode: `ha-manager .* disable pve3`/);
      expect(first.text).to.include('Containers are down a second time');
      expect(first.text).not.to.match(/spare capacity|not return after|up for five minutes/);
      lab.paste(END_MODE);
      const second = await cslb('reboot pve3');
      expect(second.code, second.stdout).to.equal(0);
      expect(second.text).to.match(ALL_BACK);
    });
    expect(lab.displaced()).to.deep.equal([]);
    expect(lab.cluster.node('pve3').boots).to.equal(lab.cluster.node('pve1').boots + 1);
    expect(lab.cluster.violations).to.deep.equal([]);
  });

  it('exits with 0 under --no-return', async () => {
    const lab = await openModeLab();
    await lab.setMode(true);
    const { code, stdout } = await lab.cslb('reboot pve3 --no-return');
    expect([code, lab.guestsOn('pve3')], stdout).to.deep.equal([0, []]);
  });

  it('names an HA guest without failback, and does not say that every guest is back', async () => {
    const lab = await openModeLab(WITHOUT_FAILBACK);
    await lab.setMode(true);
    const { text } = await lab.withStateFile(async (cslb) => {
      await cslb('reboot pve3');
      await lab.setMode(false, 1);
      return await cslb('reboot pve3');
    });
    expect(lab.displaced()).to.deep.equal([300]);
    expect(text).to.include('300 vm-300 is on pve1, and was on pve3').and.not.match(ALL_BACK);
    expect(text).not.to.include('All guests are home');
  });

  it('exits with 0 if HA has moved all guests, and names the guest that HA will not bring back', async () => {
    const own = [using(vm, 301, 'pve3', 2, HA), ...WITHOUT_FAILBACK.filter(({ vmid }) => vmid === 300)];
    const lab = await openModeLab([...NEIGHBOURS, ...own]);
    await lab.setMode(true);
    const { code, text } = await lab.cslb('reboot pve3');
    expect([code, commandsIn(text).at(-1)], text).to.deep.equal([0, END_MODE]);
    expect(text).to.include('Without failback, 300 vm-300 will stay away.').and.not.include('vm-301');
  });

  it('is blocked if it selects further nodes, and names the drain', async () => {
    const lab = await openModeLab();
    await lab.setMode(true);
    const { code, text } = await lab.cslb('reboot');
    expect([code, lab.guestsOn('pve3')]).to.deep.equal([BLOCKED, [301, 302]]);
    expect(text).to.match(/`cslb drain pve3 [^`…]*--proxmox-node [^`…]*`/);
  });

  it('names the whole drain in its preview, although the state file has a long path', async () => {
    const lab = await openModeLab();
    await lab.setMode(true);
    const folder = mkdtempSync(join(tmpdir(), 'a-long-path-'.repeat(14)));
    try {
      const state = join(folder, 'state.json');
      const { text } = await lab.cslb(`reboot --dry-run --state ${state}`);
      expect(text).to.match(/`cslb drain pve3 [^`…]*state\.json[^`…]*`/);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('does not shut down an HA guest that has no other node, because HA would hold up the shutdown', async () => {
    const lab = await openModeLab(GUESTS, withHomes(GUESTS, { nodesOf: homeOnly, strict: true }));
    await lab.setMode(true);
    const { code, text } = await lab.cslb('reboot pve3 --shut-down-ha-guests');
    expect([code, lab.moves()]).to.deep.equal([BLOCKED, []]);
    expect(commandsIn(text)).to.include(STOP);
  });
});

describe("the reports and the balancing of cslb beside a node in HA's maintenance mode", () => {
  for (const command of ['status', 'plan'])
    it(`${command} counts the guests that still run there and names the drain, until the node is empty`, async () => {
      const lab = await openModeLab([...GUESTS, vm(303, 'pve3', 1, { status: 'stopped' })]);
      expect((await lab.cslb(command)).text).not.to.include('cslb drain');
      await lab.setMode(true);
      const { text } = await lab.cslb(command);
      expect(text).to.include(COUNT);
      expect(text).to.match(/`cslb drain pve3 [^`]*--proxmox-node /);
      for (const vmid of [301, 302]) lab.control.moveGuest(vmid, 'pve2');
      await lab.passMinutes(1);
      expect((await lab.cslb(command)).text).not.to.include('cslb drain');
    });

  it('status counts those guests after a quiet run, which has printed nothing', async () => {
    const lab = await openModeLab();
    await lab.setMode(true);
    await lab.withStateFile(async (cslb) => {
      const policy = { mode: 'Automatic', tolerance: '50%' };
      expect(await cslb('balance --quiet', policy)).to.include({ code: 0, stdout: '', stderr: '' });
      expect((await cslb('status', policy)).text).to.include(COUNT);
    });
  });

  for (const strategy of ['Cslb', 'Optimize'])
    it(`${strategy} balances the other nodes, and moves no guest from or to that node${searchUnless(strategy === 'Cslb')}`, async () => {
      const crowd = [100, 101, 102, 103].map((vmid) => using(vm, vmid, 'pve1', 6));
      const lab = await openModeLab([...crowd, using(vm, 301, 'pve3', 1)]);
      await lab.setMode(true);
      await lab.cslb('balance', { mode: 'Automatic', strategy });
      expect(new Set(lab.moves().map(({ source, target }) => `${source} ${target}`))).to.have.all.keys(
        'pve1 pve2',
      );
    });

  const draining = { mode: 'Automatic', strategy: 'Optimize', migration: { containers: 'Restart' } };

  it('balance empties that node if drainNodes lists it', async () => {
    const lab = await openModeLab();
    await lab.setMode(true);
    const policy = { ...draining, placement: { drainNodes: ['pve3'] } };
    expect((await lab.cslb('plan', policy)).text).not.to.match(/cslb drain|takes no part/);
    const { code, stdout } = await lab.cslb('balance', policy);
    expect([code, lab.guestsOn('pve3')], stdout).to.deep.equal([0, []]);
  });

  it("a snapshot has the configurations and the containers' histories of that node's guests", async () => {
    const lab = await openModeLab();
    await lab.setMode(true);
    const paths = Object.keys(JSON.parse((await lab.cslb('snapshot')).stdout).responses).join(' ');
    expect(paths).to.include('/nodes/pve3/qemu/301/migrate').and.include('/nodes/pve3/lxc/302/rrddata');
  });

  it("drainNodes overfills HA's target only if overfill allows that", async () => {
    const own = [using(vm, 300, 'pve3', 14, HA), using(vm, 301, 'pve3', 8)];
    const lab = await openModeLab([using(vm, 100, 'pve1', 6), using(vm, 200, 'pve2', 24), ...own]);
    await lab.setMode(true);
    await lab.cslb('balance', { ...draining, placement: { drainNodes: ['pve3'], overfill: 'Never' } });
    expect(lab.guestsOn('pve3')).to.deep.equal([301]);
    await lab.cslb('balance', { ...draining, placement: { drainNodes: ['pve3'] } });
    expect(lab.guestsOn('pve3')).to.deep.equal([]);
  });

  it('drainNodes leaves a node alone that is in the mode because it shuts down', async () => {
    const pinned = withHomes(GUESTS, { nodesOf: homeOnly, strict: true });
    const lab = await openModeLab(GUESTS, { ...pinned, ...MIGRATE });
    lab.cluster.node('pve3').agentMode = 'maintenance';
    await lab.passMinutes(2);
    await lab.cslb('balance', { ...draining, placement: { drainNodes: ['pve3'] } });
    expect(lab.moves()).to.deep.equal([]);
    expect((await lab.cslb('status')).text).not.to.include('cslb drain');
  });
});
