import { expect } from 'chai';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { timerStart, withReturnTime } from '../../../../src/maintenance/state/drain-timer.ts';
import { interruptedReturn } from '../../../../src/maintenance/state/node-entries.ts';
import { showOtherPolicy } from '../../../support/guards/balancers.ts';
import { changeGuest, showNode } from '../../../support/guards/small-cluster.ts';
import { returnWorld, withOffline } from '../../../support/maintenance/return-world.ts';
import { showCluster } from '../../../support/proxmox-cluster/other-responses.ts';

const IN_BACKUP = { backup: 'Running', lock: 'backup' } as const;
/** The worlds start at midnight. This window is long enough for a drain and a reboot, and closes at 00:10. */
const WINDOW = { windows: [{ schedule: '0 23 * * *', duration: '70m' }] };

describe("the timer of a reboot's return", () => {
  it('stands still during a backup job, and the message says what ends that wait', async () => {
    const site = returnWorld('Reboot');
    site.shown.set(100, IN_BACKUP);
    await site.pass(30);
    expect(site.ready())
      .to.include('after the backup job. If the job hangs')
      .and.include('100 vm-100: locked (backup)');
    site.shown.clear();
    await site.finishTurn();
    expect(site.atHome()).to.deep.equal([100]);
  });

  it('stands still for a job that is due for a stopped guest, and names it', async () => {
    const site = returnWorld('Reboot');
    changeGuest(site.proxmox, 100, { status: 'stopped' });
    const startTimes = [1, 1_441].map((minutes) => site.proxmox.now() + minutes * 60_000);
    const job = {
      id: 'nightly',
      startTimes,
      knownUntil: Number.POSITIVE_INFINITY,
      selects: () => true,
      includes: () => true,
    };
    site.proxmox.readBackupSchedule = async () => ({
      jobs: [job],
      lastBackupMs: new Map(),
      proxmoxTime: site.proxmox.now(),
    });
    await site.pass(1);
    expect(site.ready())
      .to.include("backup job 'nightly', scheduled for")
      .and.not.include('If the job hangs');
  });

  it('runs while other guests return beside a backup job', async () => {
    const site = returnWorld('Reboot', { status: { homes: [{ node: 'pve1', guests: [100, 101] }] } });
    site.proxmox.addGuest(101, 'pve3');
    site.shown.set(100, IN_BACKUP);
    await site.world.run(60_000, () => site.proxmox.requests.length > 0);
    expect(site.entry()).to.include({ state: 'Returning' }).and.not.have.property('reason');
  });

  it("is not a drain's, and changes no entry while it runs", () => {
    const [since, drainTime] = [formatTime(60_000), formatTime(0)];
    expect(timerStart({ name: 'pve1', state: 'Draining', since, drainTime })).to.equal(0);
    expect(timerStart({ name: 'pve1', state: 'Draining', since })).to.equal(undefined);
    const running = { name: 'pve1', state: 'Returning', since } as const;
    expect(withReturnTime(running, false, 0)).to.deep.equal(running);
  });

  it("does not count from the drain's start during a pause", () => {
    const times = { since: formatTime(60_000), drainTime: formatTime(0) };
    expect(timerStart({ name: 'pve1', state: 'Returning', reason: 'NodeBusy', ...times })).to.equal(
      undefined,
    );
  });

  it('counts the time before a backup job', async () => {
    const site = returnWorld('Reboot');
    for (const [traits, minutes] of [
      [{ lock: 'snapshot' }, 12],
      [IN_BACKUP, 10],
      [{ lock: 'snapshot' }, 0],
    ] as const) {
      site.shown.set(100, traits);
      await site.pass(minutes);
    }
    expect(await site.finishTurn()).to.be.within(7, 11);
  });

  it('stands still while another guest is harmed, even if a policy waits to relieve a node', async () => {
    const site = returnWorld('Reboot');
    showOtherPolicy(
      site.world,
      { activity: 'NodeMaintenance', plan: { migrations: [{ source: 'pve3' }] } as never },
      {},
    );
    showNode(site.proxmox, 'pve3', { memoryUsedBytes: 97 * 2 ** 30 });
    const repair = site.harm();
    await site.pass(30);
    expect([site.atHome(), site.entry()?.reason]).to.deep.equal([[], 'GuestHarmed']);
    repair();
    await site.finishTurn();
    expect(site.atHome()).to.deep.equal([100]);
  });

  /** Lets a return wait for a backup beyond its timeout, while a policy waits to relieve pve3. */
  async function awaitBackupBesideRelief(action: 'Reboot' | 'Return', usedGib: number) {
    const site = returnWorld(action);
    showOtherPolicy(
      site.world,
      { activity: 'NodeMaintenance', plan: { migrations: [{ source: 'pve3' }] } as never },
      {},
    );
    showNode(site.proxmox, 'pve3', { memoryUsedBytes: usedGib * 2 ** 30 });
    site.shown.set(100, IN_BACKUP);
    await site.pass(15);
    expect(site.entry()?.state).to.equal('Returning');
    await site.pass(10);
    return site;
  }

  it('goes on with a long wait for a backup if the node that a policy waits to relieve has memory left', async () => {
    const site = await awaitBackupBesideRelief('Reboot', 50);
    expect(site.entry()?.state).to.equal('Returning');
  });

  it('leaves the cluster to policies for 15 minutes if a long wait for a backup holds up a relief of memory', async () => {
    const site = await awaitBackupBesideRelief('Reboot', 97);
    site.shown.clear();
    await site.pass(5);
    expect(site.ready()).to.match(/^NodeBusy: .*relieve a full node\. The return goes on at 20/);
    expect(site.world.maintenance().status).to.not.have.property('node');
    await site.complete();
    expect(site.atHome()).to.deep.equal([100]);
  });

  it("ends a drain's return if a long wait for a backup holds up a relief of memory", async () => {
    const site = await awaitBackupBesideRelief('Return', 97);
    expect(site.result()).to.include('outlasted timeouts.drain, and pve3 needs a relief of memory');
  });

  it('starts anew when a guest has come home', async () => {
    const site = returnWorld('Reboot', { status: { homes: [{ node: 'pve1', guests: [100, 101] }] } });
    site.proxmox.addGuest(101, 'pve3');
    site.proxmox.course(101, { milliseconds: 15 * 60_000 });
    site.shown.set(100, { lock: 'snapshot' });
    expect(await site.finishTurn()).to.be.within(35, 38);
  });

  it('starts anew after the operator was down for longer than timeouts.drain', async () => {
    const site = returnWorld('Reboot', { entry: { since: formatTime(0) } });
    await site.finishTurn();
    expect(site.atHome()).to.deep.equal([100]);
  });
});

describe("an interruption of a reboot's return", () => {
  for (const [obstacle, traits] of [
    ['a lock', { lock: 'snapshot' }],
    ['a backup job', IN_BACKUP],
  ] as const) {
    it(`comes for a container with the end of the window during ${obstacle}, and lasts until the next window`, async () => {
      const site = returnWorld('Reboot', { spec: { ...WINDOW, migration: { containers: 'Restart' } } });
      changeGuest(site.proxmox, 100, { type: 'lxc' });
      site.shown.set(100, traits);
      expect(await site.finishTurn()).to.be.below(12);
      expect(site.entry()?.reason).to.equal('OutsideWindow');
      site.shown.clear();
      const reads = site.proxmox.calls.filter((call) => call === 'readInventory').length;
      await site.pass(22 * 60 + 30);
      expect(site.atHome()).to.deep.equal([]);
      expect(site.proxmox.calls.filter((call) => call === 'readInventory')).to.have.length.below(reads + 200);
      await site.complete();
      expect(site.atHome()).to.deep.equal([100]);
    });
  }

  it('ends the turn at a suspension, even beside a harmed guest, and the return goes on after the resumption', async () => {
    const site = returnWorld('Reboot', { spec: { suspend: true } });
    const repair = site.harm();
    await site.pass(1);
    expect(site.entry()).to.include({ state: 'Done', reason: 'Suspended' });
    repair();
    await site.pass(30);
    expect(site.atHome()).to.deep.equal([]);
    site.edit({ suspend: false });
    await site.complete();
    expect(site.atHome()).to.deep.equal([100]);
  });

  it('is pending only for a node that is done', () => {
    const pending = (state: string) =>
      interruptedReturn({ nodes: [{ name: 'pve1', state, reason: 'Suspended' } as never] })?.name;
    expect([pending('Done'), pending('Waiting')]).to.deep.equal(['pve1', undefined]);
  });

  it('is followed by a wait with advice, which may stall, if the node is offline at the resumption', async () => {
    const site = returnWorld('Reboot', { entry: { state: 'Done', reason: 'Suspended' } });
    showCluster(site.proxmox, withOffline('pve1'));
    await site.pass(1);
    expect(site.ready()).to.match(/^NodeUnavailable: pve1 is not available.*Bring it back/);
  });

  it('keeps the return of a tied guest pending with `afterwards: Stay`', async () => {
    const displaced = [{ vmid: 100, home: 'pve1', ties: ['BackupJob'] }];
    const site = returnWorld('Reboot', {
      spec: { afterwards: 'Stay', suspend: true },
      status: { displaced },
    });
    await site.pass(5);
    expect(site.result()).to.include('They return once the maintenance goes on.');
    site.edit({ suspend: false });
    await site.complete();
    expect(site.atHome()).to.deep.equal([100]);
  });

  for (const [accepted, reason] of [
    [[], 'NodeDegraded'],
    [['pve1'], undefined],
  ] as const) {
    it(`${reason ? 'comes' : 'does not come'} with a defect of the home that is ${reason ? 'not ' : ''}accepted`, async () => {
      const spec = accepted.length > 0 ? { nodesThatMayBeDegraded: accepted } : {};
      const site = returnWorld('Reboot', {
        spec,
        entry: { defect: { kind: 'Reset', time: formatTime(Date.UTC(2026, 0, 1)) } },
      });
      await site.pass(5);
      expect(site.entry()?.reason).to.equal(reason);
    });
  }

  it('lets no guest return to a home that has a defect', async () => {
    const site = returnWorld('Reboot', {
      entry: { defect: { kind: 'Reset', time: formatTime(Date.UTC(2026, 0, 1)) } },
    });
    await site.pass(5);
    expect(site.atHome()).to.deep.equal([]);
  });

  it('takes precedence over a timeout that ends at the same time @extended', async () => {
    const site = returnWorld('Reboot');
    site.shown.set(100, { lock: 'snapshot' });
    await site.pass(19.9);
    await site.world.clock.advance(10_000);
    site.edit({ suspend: true });
    await site.pass(5);
    site.shown.clear();
    site.edit({ suspend: false });
    await site.complete();
    expect(site.atHome()).to.deep.equal([100]);
  });
});
