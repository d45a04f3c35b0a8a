import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { changeGuest, showNode } from '../../../support/guards/small-cluster.ts';
import {
  type Change,
  HARD_TO_MIGRATE,
  returnWorld,
  TIED,
  withOffline,
} from '../../../support/maintenance/return-world.ts';
import { showCluster } from '../../../support/proxmox-cluster/other-responses.ts';

const show =
  (traits: Partial<Guest>): Change =>
  ({ shown }) =>
    shown.set(100, traits);
const member = (more: object = {}) =>
  ({ kubernetesNode: { name: 'cp', cluster: 'own', isControlPlane: true, ...more } }) as Partial<Guest>;
const NOT_READY = member({ unfit: 'is not Ready' });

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
      expect(site.entry()?.message)
        .to.include('100 vm-100 could not return in this turn')
        .and.include(reason);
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

  it('names a failed migration as the reason to stay @extended', async () => {
    const site = returnWorld('Reboot');
    site.proxmox.course(100, { exitStatus: 'migration aborted' });
    await site.finishTurn();
    expect(site.entry()?.message).to.include('its migration has failed');
  });

  const DISPLACED = { status: { displaced: [{ vmid: 100, home: 'pve1', ties: ['BackupJob'] }] } };
  const OTHER_DISPLACED = { status: { displaced: [{ vmid: 101, home: 'pve1', ties: ['BackupJob'] }] } };

  for (const [action, subject, options] of [
    ['Reboot', 'a tied guest', DISPLACED],
    ['Reboot', 'a guest without a tie', OTHER_DISPLACED],
    ['Return', "a drain's tied guest", DISPLACED],
  ] as const) {
    it(`makes two attempts for ${subject} whose migrations fail @extended`, async () => {
      const site = returnWorld(action, options);
      site.proxmox.addGuest(101, 'pve3', { lock: 'suspended' });
      site.proxmox.course(100, { exitStatus: 'migration aborted' });
      await site.finishTurn();
      expect(site.world.maintenance().status?.history).to.have.lengthOf(2);
    });
  }

  for (const [newcomer, traits, homes, atHome] of [
    ['a newcomer', {}, [], [100]],
    ['no newcomer with the tag pve-cslb-stay', { tags: ['pve-cslb-stay'] }, [], [200]],
    ['no guest that is at home', {}, [{ node: 'pve1', guests: [200] }], [200]],
  ] as const) {
    it(`evicts ${newcomer} to make room for a tied guest`, async () => {
      const site = returnWorld('Reboot', { status: { ...DISPLACED.status, homes } });
      site.proxmox.addGuest(200, 'pve1');
      for (const vmid of [100, 200]) changeGuest(site.proxmox, vmid, { memoryBytes: 60 * 2 ** 30 });
      site.shown.set(200, traits);
      await site.finishTurn();
      expect(site.atHome()).to.deep.equal(atHome);
    });
  }

  for (const [situation, node, ownGib, traits, tiedGuestsNode] of [
    ['fits beside it', 'pve1', 10, {}, 'pve1'],
    ['cannot return anyway', 'pve1', 60, { lock: 'suspended' }, 'pve2'],
    ['needs room on another node', 'pve3', 60, {}, 'pve1'],
  ] as const) {
    it(`leaves a guest that breaks a rule in place if the tied guest ${situation}`, async () => {
      const site = returnWorld('Reboot', DISPLACED);
      const rule = { name: 'licence', type: 'Pin' as const, guests: { vmids: [201] }, nodes: ['pve2'] };
      site.world.apply('lab', { spec: { mode: 'DryRun', placement: { rules: [rule] } } });
      site.proxmox.addGuest(200, 'pve1', { memoryBytes: 60 * 2 ** 30 });
      site.proxmox.addGuest(201, node);
      changeGuest(site.proxmox, 100, { memoryBytes: ownGib * 2 ** 30, ...traits });
      await site.finishTurn();
      const nodeOf = (vmid: number) => site.proxmox.guests.get(vmid)?.node;
      expect([100, 201].map(nodeOf)).to.deep.equal([tiedGuestsNode, node]);
    });
  }

  it('says that all guests are home while it waits for the statistics to show that', async () => {
    const site = returnWorld('Reboot');
    const saysSo = () => /All guests are home.*statistics show the last migration/.test(site.ready());
    expect(await site.world.run(300_000, saysSo), site.ready()).to.equal(true);
  });

  for (const [status, title, order] of [
    ['stopped', 'sends a VM ahead of a container to a home on which nothing runs', [102, 101]],
    ['running', 'keeps the planned order for a home on which a guest runs', [101, 102]],
  ] as const) {
    it(title, async () => {
      const site = returnWorld('Reboot', {
        spec: { migration: { containers: 'Restart' } },
        status: { homes: [{ node: 'pve1', guests: [101, 102] }] },
      });
      site.proxmox.addGuest(101, 'pve2', { type: 'lxc' });
      site.proxmox.addGuest(102, 'pve3');
      site.proxmox.addGuest(103, 'pve1', { status });
      await site.finishTurn();
      expect(site.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal(order);
    });
  }

  for (const [type, title, firstVmid] of [
    ['lxc', 'sends the VM that copies least ahead of a container', 101],
    ['qemu', 'keeps the planned order for VMs that return without a container', 100],
  ] as const) {
    it(title, async () => {
      const site = returnWorld('Reboot', {
        spec: { migration: { containers: 'Restart', localDisks: true } },
        status: { homes: [{ node: 'pve1', guests: [100, 101, 102] }] },
      });
      site.proxmox.withLocalDisks.add(100);
      site.proxmox.addGuest(101, 'pve3');
      site.proxmox.addGuest(102, 'pve2', { type });
      await site.finishTurn();
      expect(site.proxmox.requests[0]?.vmid).to.equal(firstVmid);
    });
  }

  it('says why a planned return does not start', async () => {
    const site = returnWorld('Reboot');
    site.proxmox.bulkShutdown = { action: 'Bulk Shutdown', node: 'pve3' } as never;
    await site.pass(1);
    expect(site.ready()).to.include('Bulk Shutdown');
    expect(site.proxmox.calls.filter((call) => call === 'readInventory')).to.have.length.below(5);
  });

  it('brings a tied guest home that is stopped', async () => {
    const site = returnWorld('Reboot', TIED);
    changeGuest(site.proxmox, 100, { status: 'stopped' });
    await site.finishTurn();
    expect(site.atHome()).to.deep.equal([100]);
  });

  it('is interrupted, and not given up, while its home is offline', async () => {
    const site = returnWorld('Reboot');
    showCluster(site.proxmox, withOffline('pve1'));
    await site.pass(10);
    expect(site.entry()).to.include({ state: 'Done', reason: 'NodeUnavailable' });
    expect(site.ready()).to.match(/^NodeUnavailable: pve1 is not available.*Bring it back/);
  });

  it("names a home that is offline as the reason why an earlier turn's guest stays", async () => {
    const site = returnWorld('Reboot', { status: { homes: [{ node: 'pve3', guests: [100] }] } });
    showCluster(site.proxmox, withOffline('pve3'));
    await site.finishTurn();
    expect(site.entry()?.message).to.include('pve3 is not available');
  });

  it('brings home no guest without a tie with `afterwards: Stay`', async () => {
    const site = returnWorld('Reboot', { spec: { afterwards: 'Stay' } });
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
