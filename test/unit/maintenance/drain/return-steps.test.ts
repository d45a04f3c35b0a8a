import { expect } from 'chai';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { timerStart, withReturnTime } from '../../../../src/maintenance/state/drain-timer.ts';
import { interruptedReturn } from '../../../../src/maintenance/state/node-entries.ts';
import { absentNode } from '../../../support/balancing/cluster-model.ts';
import { showOtherPolicy } from '../../../support/guards/balancers.ts';
import { holdByCommand, inFlight } from '../../../support/guards/earlier-work.ts';
import { changeGuest, showNode } from '../../../support/guards/small-cluster.ts';
import { killableReboot } from '../../../support/maintenance/killable-command.ts';
import { type ReturnWorld, returnWorld } from '../../../support/maintenance/return-world.ts';
import { showCluster } from '../../../support/proxmox-cluster/other-responses.ts';

type Change = (site: ReturnWorld) => void;

const show =
  (traits: Partial<Guest>): Change =>
  ({ shown }) =>
    shown.set(100, traits);
const withOffline = (name: string) => (cluster: Cluster) => ({
  ...cluster,
  nodes: [...cluster.nodes.filter((node) => node.name !== name), absentNode(name, 'Offline')],
});
const IN_BACKUP = { backup: 'Running', lock: 'backup' } as const;
const member = (more: object = {}) =>
  ({ kubernetesNode: { name: 'cp', cluster: 'own', isControlPlane: true, ...more } }) as Partial<Guest>;
const NOT_READY = member({ unfit: 'is not Ready' });
const HARD_TO_MIGRATE = { vmid: 100, until: formatTime(Date.UTC(2026, 0, 2)) };
const TIED = {
  spec: { afterwards: undefined },
  status: { homes: [], away: [100], awayFrom: 'pve1' },
};
/** The worlds start at midnight. This window is long enough for a drain and a reboot, and closes at 00:10. */
const WINDOW = { windows: [{ schedule: '0 23 * * *', duration: '70m' }] };

describe("a reboot's return", () => {
  it('brings a running and a stopped guest home, names the stopped one, and forgets their homes', async () => {
    const site = returnWorld('Reboot', { status: { homes: [{ node: 'pve1', guests: [100, 101] }] } });
    site.proxmox.addGuest(101, 'pve3', { status: 'stopped' });
    site.proxmox.addGuest(102, 'pve1', { status: 'stopped' });
    await site.finishTurn();
    expect(site.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal([100, 101]);
    expect(site.entry()?.message).to.equal('Back, but stopped: 101 vm-101.');
    expect(site.events()).to.include('All guests have returned to pve1.');
    expect(site.world.maintenance().status?.homes ?? []).to.deep.equal([]);
  });

  for (const suspend of [false, true]) {
    it(`is done at once if no guest is away${suspend ? ', even during a suspension' : ''}`, async () => {
      const site = returnWorld('Reboot', { spec: { suspend } });
      changeGuest(site.proxmox, 100, { node: 'pve1' });
      expect(await site.finishTurn()).to.be.below(1);
      expect(site.entry()).to.not.have.any.keys('reason', 'message');
    });
  }

  it('does not call a guest stopped whose status only lags behind its return', async () => {
    const site = returnWorld('Reboot');
    site.proxmox.onStart = () => void site.shown.set(100, { status: 'stopped' });
    await site.world.run(600_000, () => site.world.maintenance().status?.history?.length === 1);
    await site.pass(0.1);
    site.shown.clear();
    await site.finishTurn();
    expect(site.atHome()).to.deep.equal([100]);
    expect(site.entry()).to.not.have.property('message');
  });

  it('does not call a stopped guest back that a user has moved home, or that the drain has left elsewhere', async () => {
    const moved = (vmid: number, target: string) => ({
      ...{ id: `${vmid}`, vmid, type: 'qemu', name: 'web', source: 'pve1', target },
      ...{ outcome: 'Succeeded', endTime: formatTime(0) },
    });
    const status = {
      homes: [{ node: 'pve1', guests: [100, 101] }],
      history: [moved(102, 'pve3'), moved(101, 'pve3')],
    };
    const site = returnWorld('Reboot', { status });
    site.proxmox.addGuest(101, 'pve1', { status: 'stopped' });
    site.proxmox.addGuest(102, 'pve3', { status: 'stopped' });
    await site.finishTurn();
    expect(site.entry()).to.not.have.property('message');
  });

  it('first brings a control-plane VM home that runs beside another one', async () => {
    const site = returnWorld('Reboot', { status: { homes: [{ node: 'pve1', guests: [100, 101] }] } });
    for (const vmid of [101, 102]) {
      site.proxmox.addGuest(vmid, 'pve2');
      site.shown.set(vmid, member({ name: `cp-${vmid}`, groups: [] }));
    }
    await site.finishTurn();
    expect(site.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal([101, 100]);
  });

  it('leaves a guest away that is hard to migrate', async () => {
    const site = returnWorld('Reboot', { status: { hardToMigrate: [HARD_TO_MIGRATE] } });
    await site.finishTurn();
    expect(site.atHome()).to.deep.equal([]);
  });

  it('leaves a running guest away that would take its home above relieveAbove', async () => {
    const site = returnWorld('Reboot');
    changeGuest(site.proxmox, 100, { memoryBytes: 10 * 2 ** 30 });
    showNode(site.proxmox, 'pve1', { memoryUsedBytes: 84 * 2 ** 30 });
    await site.finishTurn();
    expect(site.atHome()).to.deep.equal([]);
  });

  it('brings a stopped guest home although one on another node cannot return', async () => {
    const site = returnWorld('Reboot', { status: { homes: [{ node: 'pve1', guests: [100, 101] }] } });
    changeGuest(site.proxmox, 100, { status: 'stopped', lock: 'suspended' });
    site.proxmox.addGuest(101, 'pve3', { status: 'stopped' });
    await site.finishTurn();
    expect(site.atHome()).to.deep.equal([101]);
  });

  for (const [situation, change, reason, minutes] of [
    [
      'Proxmox would refuse it',
      ({ proxmox }) => proxmox.prevents.set(100, 'it has a device'),
      'it has a device',
      2,
    ],
    ['it is hibernated', show({ lock: 'suspended', status: 'stopped' }), 'locked (suspended)', 2],
    ['its backup hangs with a lock', show({ backup: 'Hung', lock: 'backup' }), 'more than a day', 2],
    ['its backup hangs with a task', show({ backup: 'Hung', activeTask: 'vzdump' }), 'more than a day', 2],
    [
      'its home is offline',
      ({ proxmox }) => showCluster(proxmox, withOffline('pve1')),
      'pve1 is not available',
      2,
    ],
    [
      'it is a worker that is not Ready',
      show(member({ isControlPlane: false, unfit: 'is not Ready' })),
      'is not Ready',
      2,
    ],
    ['it is a paused control-plane VM', show({ ...NOT_READY, status: 'paused' }), 'paused', 2],
    [
      'it is a fit control-plane VM with a device',
      (site) => {
        show(member())(site);
        site.proxmox.prevents.set(100, 'it has a device');
      },
      'it has a device',
      2,
    ],
    ['it is a control-plane VM that is not Ready', show(NOT_READY), 'is not Ready', 17],
    ['it stays locked', show({ lock: 'snapshot' }), 'timeouts.drain', 20],
    [
      'it stays locked beside a hung backup',
      show({ lock: 'snapshot', backup: 'Hung' }),
      'timeouts.drain',
      20,
    ],
    ['it stays locked for a backup without a task', show({ lock: 'backup' }), 'timeouts.drain', 20],
    ['a task holds it', show({ activeTask: 'qmclone' }), 'timeouts.drain', 20],
    [
      'the load of its home is unknown',
      ({ proxmox }) => proxmox.unknownNodes.add('pve1'),
      'timeouts.drain',
      20,
    ],
  ] as const satisfies readonly (readonly [string, Change, string, number])[]) {
    it(`gives a guest up after ${minutes} minutes if ${situation}`, async () => {
      const site = returnWorld('Reboot');
      change(site);
      expect(await site.finishTurn()).to.be.within(minutes, minutes + 2.5);
      expect(site.entry()?.message).to.include('(100) could not return in this turn').and.include(reason);
      expect(site.entry()).to.not.have.property('guests');
      expect(site.events()).to.include('pve1 is done, but').and.include('stays on pve2');
    });
  }

  it('gives up after two minutes although an unrelated node is unknown, and an unrelated guest is locked', async () => {
    const site = returnWorld('Reboot');
    site.proxmox.addGuest(101, 'pve2', { lock: 'snapshot' });
    site.proxmox.prevents.set(100, 'it has a device');
    site.proxmox.unknownNodes.add('pve3');
    expect(await site.finishTurn()).to.be.below(4);
  });

  it('brings a guest home whose obstacle passes within two minutes', async () => {
    const site = returnWorld('Reboot');
    site.shown.set(100, { status: 'paused' });
    await site.pass(1.5);
    expect(site.ready()).to.match(/^Maintaining: .*cannot return now.*awaited until/);
    site.shown.clear();
    await site.finishTurn();
    expect(site.atHome()).to.deep.equal([100]);
  });

  it('names a failed migration as the reason to stay', async () => {
    const site = returnWorld('Reboot');
    site.proxmox.course(100, { exitStatus: 'migration aborted' });
    await site.finishTurn();
    expect(site.entry()?.message).to.include('its migration has failed');
  });

  it('says why a planned return does not start', async () => {
    const site = returnWorld('Reboot');
    site.proxmox.bulkShutdown = { action: 'Bulk Shutdown', node: 'pve3' } as never;
    await site.pass(1);
    expect(site.ready()).to.include('Bulk Shutdown');
    expect(site.proxmox.calls.filter((call) => call === 'readInventory')).to.have.length.below(5);
  });

  it('leaves a stopped guest away that only a tie would bring home', async () => {
    const site = returnWorld('Reboot', TIED);
    changeGuest(site.proxmox, 100, { status: 'stopped' });
    await site.finishTurn();
    expect(site.entry()?.message).to.include('it is stopped');
  });

  it('does not blame its status if a stopped guest cannot return', async () => {
    const site = returnWorld('Reboot');
    changeGuest(site.proxmox, 100, { status: 'stopped' });
    showCluster(site.proxmox, withOffline('pve1'));
    await site.finishTurn();
    expect(site.entry()?.message).to.include('pve1 is not available');
  });

  it('does not blame a stop if a running guest with a tie cannot return', async () => {
    const site = returnWorld('Reboot', TIED);
    showNode(site.proxmox, 'pve1', { memoryUsedBytes: 99 * 2 ** 30 });
    await site.finishTurn();
    expect(site.entry()?.message).to.include('could not return').and.not.include('it is stopped');
  });

  it('brings home no guest without a tie, unless `afterwards` asks for it', async () => {
    const site = returnWorld('Reboot', { spec: { afterwards: undefined } });
    await site.finishTurn();
    expect(site.atHome()).to.deep.equal([]);
  });

  it('names only the lock of a locked guest, and nothing for an unreadable one', async () => {
    const site = returnWorld('Reboot');
    showCluster(site.proxmox, (cluster) => ({
      ...cluster,
      guests: [],
      unreadable: [100, 101].map((vmid) => ({ vmid, node: 'pve2', detail: 'no statistics' })),
    }));
    await site.pass(1);
    expect(site.ready()).to.match(
      /^NodeBusy: .* busy or unreadable: 100\. They are awaited until \S+, and then stay where they are\.$/,
    );
  });
});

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
    const job = { id: 'nightly', startTimes, knownUntil: Number.POSITIVE_INFINITY, includes: () => true };
    site.proxmox.readBackupSchedule = async () => ({
      jobs: [job],
      lastBackupMs: new Map(),
      proxmoxTime: site.proxmox.now(),
    });
    await site.pass(1);
    expect(site.ready()).to.include("backup job 'nightly' is due").and.not.include('If the job hangs');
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

  for (const [source, usedGib, state] of [
    ['pve3', 97, 'Done'],
    ['pve3', 50, 'Returning'],
  ] as const) {
    it(`${state === 'Done' ? 'ends' : 'goes on with'} a long wait for a backup if a policy waits to relieve a node that uses ${usedGib}% of its memory`, async () => {
      const site = returnWorld('Reboot');
      showOtherPolicy(
        site.world,
        { activity: 'NodeMaintenance', plan: { migrations: [{ source }] } as never },
        {},
      );
      showNode(site.proxmox, source, { memoryUsedBytes: usedGib * 2 ** 30 });
      site.shown.set(100, IN_BACKUP);
      await site.pass(15);
      expect(site.entry()?.state).to.equal('Returning');
      await site.pass(10);
      expect(site.entry()?.state).to.equal(state);
    });
  }

  for (const [traits, reason] of [
    [{ lock: 'snapshot' }, 'the window closed.'],
    [IN_BACKUP, 'the window closed during the wait for a backup job.'],
  ] as const) {
    it(`ends with the window, and says '${reason}'`, async () => {
      const site = returnWorld('Reboot', { spec: WINDOW });
      site.shown.set(100, traits);
      expect(await site.finishTurn()).to.be.below(12);
      expect(site.entry()?.message).to.include(reason);
    });
  }
});

describe("an interruption of a reboot's return", () => {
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

  it('is pending only for a node that is done, and only with `afterwards: Return`', () => {
    const pending = (afterwards: string | undefined, state: string) =>
      interruptedReturn({ afterwards } as never, {
        nodes: [{ name: 'pve1', state, reason: 'Suspended' } as never],
      })?.name;
    expect([
      pending('Return', 'Done'),
      pending('Return', 'Waiting'),
      pending(undefined, 'Done'),
    ]).to.deep.equal(['pve1', undefined, undefined]);
  });

  it('is followed by a wait with advice, which may stall, if the node is offline at the resumption', async () => {
    const site = returnWorld('Reboot', { entry: { state: 'Done', reason: 'Suspended' } });
    showCluster(site.proxmox, withOffline('pve1'));
    await site.pass(1);
    expect(site.ready()).to.match(/^NodeUnavailable: pve1 is not available.*Bring it back/);
  });

  it('is not resumed once an older operator has completed the reboot', async () => {
    const complete = {
      type: 'Complete',
      status: 'True',
      reason: 'Complete',
      message: '',
      lastTransitionTime: formatTime(0),
    };
    const site = returnWorld('Reboot', {
      entry: { state: 'Done', reason: 'Suspended' },
      status: { conditions: [complete] },
    });
    await site.pass(15);
    expect([site.atHome(), site.entry()?.reason]).to.deep.equal([[], undefined]);
  });

  it('ends the return of a tied guest for good at a suspension', async () => {
    const site = returnWorld('Reboot', { ...TIED, spec: { ...TIED.spec, suspend: true } });
    await site.complete();
    expect(site.entry()?.message).to.include('the maintenance was suspended');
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
});

describe('cslb reboot --end --return', () => {
  it('brings the guests home although the reboot had no --return', async () => {
    const reboot = killableReboot();
    const hasReturned = () => reboot.proxmox.guests.get(302)?.node === 'pve5';
    await reboot.run({ 'before-reboot': 'fail' });
    expect(hasReturned()).to.equal(false);
    await reboot.endWithReturn();
    expect(hasReturned(), reboot.output()).to.equal(true);
  });

  it('says why a guest stays away from a defective home, instead of promising its return', async () => {
    const reboot = killableReboot();
    await reboot.run({ 'before-reboot': 'fail', return: true });
    const state = JSON.parse((await reboot.store.read()) ?? '');
    for (const node of state.maintenance.status.nodes)
      node.defect = { kind: 'Reset', time: formatTime(reboot.clock.now()) };
    await reboot.store.write(JSON.stringify(state));
    await reboot.endWithReturn();
    expect(reboot.output().replaceAll(/\s+/g, ' ')).to.match(/\(30\d\) stays on pve\d: /);
  });
});

describe('the action Return', () => {
  it('ends the drain, brings all guests home, and says so once', async () => {
    const site = returnWorld('Return');
    await site.complete();
    expect(site.atHome()).to.deep.equal([100]);
    expect(site.result()).to.include('Every guest is back');
    expect(site.events().match(/Guests return to pve1\./g)).to.have.lengthOf(1);
  });

  it('moves a stopped guest, and one that is hard to migrate', async () => {
    const hardToMigrate = [HARD_TO_MIGRATE];
    const site = returnWorld('Return', {
      status: { hardToMigrate, homes: [{ node: 'pve1', guests: [100, 101] }] },
    });
    site.proxmox.addGuest(101, 'pve3', { status: 'stopped' });
    await site.complete();
    expect(site.atHome()).to.deep.equal([100, 101]);
    expect(site.entry()).to.not.have.property('message');
  });

  for (const [record, status] of [
    ['no homes', { homes: [] }],
    ['only the homes of an earlier object', { nodes: undefined }],
  ] as const) {
    it(`moves nothing, and says so, if its status has ${record}`, async () => {
      const site = returnWorld('Return', { status });
      await site.complete();
      expect(site.atHome()).to.deep.equal([]);
      expect(site.result()).to.include(record === 'no homes' ? 'moves nothing' : '100');
    });
  }

  it('names a guest that stays away with its reason, until a user has moved it', async () => {
    const site = returnWorld('Return');
    site.proxmox.prevents.set(100, 'it has a device');
    await site.complete();
    await site.pass(11);
    expect(site.result()).to.match(/100 vm-100 did not return: .*it has a device.*To move back: .*pve1/);
    expect(site.entry()?.message).to.include('stays on pve2');
    changeGuest(site.proxmox, 100, { node: 'pve1' });
    await site.pass(11);
    expect(site.result()).to.include('Every guest is back');
  });

  const closeHome: Change = ({ proxmox }) =>
    showNode(proxmox, 'pve1', {}, { closedReason: 'receives no guests' });
  for (const [situation, change, ready] of [
    [
      'its node is offline',
      ({ proxmox }) => showCluster(proxmox, withOffline('pve1')),
      /^AwaitingNode: pve1 is not available.*five minutes\.$/,
    ],
    [
      'its node has just booted',
      ({ proxmox }) => showNode(proxmox, 'pve1', {}, { uptimeSeconds: 60 }),
      /^AwaitingNode: pve1 has just booted/,
    ],
    ['its node is closed', closeHome, /^AwaitingNode: pve1 receives no guests/],
    [
      'it is suspended, although its node has a guest',
      ({ proxmox, edit }) => {
        proxmox.addGuest(101, 'pve1');
        edit({ suspend: true });
      },
      /^Suspended/,
    ],
    [
      'a command holds its node',
      ({ proxmox }) => holdByCommand(proxmox, 'pve1'),
      /^ClusterHeld: .* has pve1/,
    ],
    [
      'a policy still migrates',
      ({ world, proxmox }) => showOtherPolicy(world, { migrations: [inFlight(proxmox)] }),
      /^ClusterHeld: .* still migrates/,
    ],
    ['a guest is harmed', ({ harm }) => harm(), /^GuestHarmed/],
    [
      'a person holds the lock',
      ({ proxmox }) => Object.assign(proxmox.power, { lock: 'not tonight' }),
      /^ClusterHeld/,
    ],
    [
      'the lock cannot be written',
      ({ proxmox }) =>
        Object.assign(proxmox.power, { lockAnswer: { kind: 'Failed', message: 'cfs lock timeout' } }),
      /cfs lock timeout/,
    ],
  ] as const satisfies readonly (readonly [string, Change, RegExp])[]) {
    it(`waits if ${situation}`, async () => {
      const site = returnWorld('Return');
      change(site);
      await site.pass(3);
      expect(site.ready()).to.match(ready);
      expect([site.entry()?.state, site.proxmox.requests]).to.deep.equal(['Waiting', []]);
      expect(site.ready()).to.match(new RegExp(`^${site.entry()?.reason}: `));
    });
  }

  for (const [holds, template, reason] of [
    ['a guest', false, 'NodeUnavailable'],
    ['only a template', true, 'AwaitingNode'],
  ] as const) {
    it(`gives its node the reason ${reason} if that is offline and has ${holds}`, async () => {
      const site = returnWorld('Return');
      site.proxmox.addGuest(101, 'pve1', { template, status: 'stopped' });
      showCluster(site.proxmox, withOffline('pve1'));
      await site.pass(1);
      expect(site.entry()?.reason).to.equal(reason);
    });
  }

  it('does not wait for another node that has just booted, and that a command holds', async () => {
    const site = returnWorld('Return');
    holdByCommand(site.proxmox, 'pve3');
    showNode(site.proxmox, 'pve3', {}, { uptimeSeconds: 60 });
    await site.complete();
    expect(site.atHome()).to.deep.equal([100]);
  });

  for (const [wait, change, isQuick] of [
    ['a boot', ({ proxmox }) => showNode(proxmox, 'pve1', {}, { uptimeSeconds: 60 }), true],
    ['a suspension', ({ edit }) => edit({ suspend: true }), false],
  ] as const satisfies readonly (readonly [string, Change, boolean])[]) {
    it(`reads the cluster ${isQuick ? 'several times' : 'about once'} a minute during ${wait}`, async () => {
      const site = returnWorld('Return');
      change(site);
      await site.pass(1);
      expect(site.proxmox.calls.filter((call) => call === 'readInventory').length > 3).to.equal(isQuick);
    });
  }

  it('gets no more time for a locked guest from a migration that has failed', async () => {
    const site = returnWorld('Return', { status: { homes: [{ node: 'pve1', guests: [100, 101] }] } });
    site.proxmox.addGuest(101, 'pve3');
    site.proxmox.course(101, { exitStatus: 'migration aborted', milliseconds: 600_000 });
    site.shown.set(100, { lock: 'snapshot' });
    expect(await site.complete()).to.be.below(32);
  });

  it('gives up on a locked guest after timeouts.drain', async () => {
    const site = returnWorld('Return');
    site.shown.set(100, { lock: 'snapshot' });
    expect(await site.complete()).to.be.within(20, 23);
  });

  it('waits for a locked guest for timeouts.drain after the last arrival', async () => {
    const site = returnWorld('Return', { status: { homes: [{ node: 'pve1', guests: [100, 101] }] } });
    site.proxmox.addGuest(101, 'pve3');
    site.proxmox.aheadMs = 0;
    site.proxmox.course(101, { milliseconds: 600_000 });
    site.shown.set(100, { lock: 'snapshot' });
    expect(await site.complete()).to.be.within(30, 34);
    expect(site.events().match(/Guests return to pve1\./g)).to.have.lengthOf(1);
  });

  it('waits anew for a locked guest after the operator has been down', async () => {
    const site = returnWorld('Return');
    site.shown.set(100, { lock: 'snapshot' });
    await site.pass(2);
    site.world.restart();
    await site.world.clock.advance(3_600_000);
    expect(await site.complete()).to.be.within(20, 23);
  });
});
