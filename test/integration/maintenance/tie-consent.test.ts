// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import { parse } from 'yaml';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { policyArguments } from '../../support/commands/memory-lab.ts';
import { openQuickCommandWorld } from '../../support/maintenance/command-world.ts';
import {
  container,
  HA,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const TERRAFORM = { tags: ['terraform'] };
const AMD = { cpuModel: 'AMD Ryzen 7 5700G' };
const NIGHTLY = { backupJobs: [{ id: 'nightly', node: 'pve1', guests: [100] }] };
const DRAIN = { action: 'Drain', nodes: ['pve1'] };

/** Returns three nodes, of which the first `count` have the traits. */
function nodesWith(traits: object, count = 1) {
  return { nodes: nodes(3, 16, '64Gi').map((node, at) => (at < count ? { ...node, ...traits } : node)) };
}

/** For each kind, a cluster in which that tie binds VM 100 to pve1, and the words for its risk. */
const TIED = {
  BackupJob: [ordinaryCluster([vm(100, 'pve1', 4)], NIGHTLY), 'backups would stop'],
  OtherTool: [ordinaryCluster([vm(100, 'pve1', 4, TERRAFORM)]), 'Terraform may destroy it'],
  NodeBoundTool: [
    ordinaryCluster([vm(100, 'pve1', 4, { tags: ['machine-request.workers'] })]),
    'loses it after a move',
  ],
  CpuVendor: [ordinaryCluster([vm(100, 'pve1', 4)], nodesWith(AMD)), 'may crash or freeze'],
  OlderRelease: [
    ordinaryCluster([vm(100, 'pve1', 4, { config: { machine: 'pc-i440fx-8.1' } })], {
      cluster: { name: 'lab', version: '8.4' },
      ...nodesWith({ version: '9.2' }),
    }),
    'may fail on an older release',
  ],
} as const;

describe('consent to a maintenance:', function () {
  this.timeout(300_000);
  const labs = liveLabs();
  const openSite = sitesWithPast();
  let running: Simulator | undefined;
  afterEach(async () => {
    await running?.stop();
    running = undefined;
  });

  async function open(scenario: ScenarioDocument) {
    const clock = createVirtualClock();
    const simulator = await startDirectSimulator({ scenario, clock });
    running = simulator;
    await clock.advance(600_000);
    const { cluster } = simulator;
    return {
      cslb: standaloneCommand(simulator, labs.folder, clock.advance),
      nodeOf: (vmid: number) => cluster.guests().find((guest) => guest.vmid === vmid)?.node,
      migrations: () => cluster.tasks().filter(({ type }) => type.endsWith('migrate')).length,
    };
  }

  async function maintain(scenario: ScenarioDocument, spec: object, migration: object = {}) {
    const site = await openSite(scenario);
    await site.pass(10);
    const ready = site.maintain(spec, { mode: 'DryRun', migration });
    await site.pass(20);
    return { ready: ready(), moves: site.migrations.map(({ vmid, target }) => `${vmid} ${target}`) };
  }

  for (const [kind, [scenario, risk]] of Object.entries(TIED)) {
    it(`a NodeMaintenance that drains breaks the tie ${kind} only with ignoreTies, which its stall names${searchUnless(kind === 'BackupJob')}`, async () => {
      const stalled = await maintain(scenario, DRAIN);
      expect(stalled.moves).to.deep.equal([]);
      expect(stalled.ready).to.include(risk).and.include(`set \`migration.ignoreTies: [${kind}]\``);
      expect(
        (await maintain(scenario, { ...DRAIN, migration: { ignoreTies: [kind] } })).moves,
      ).to.have.length(1);
    });

    it(`cslb drain --yes breaks the tie ${kind} only with --ignore-tie${searchUnless(kind === 'OtherTool')}`, async () => {
      const { cslb, nodeOf } = await open(scenario);
      const refused = await cslb('drain pve1 --yes');
      expect(refused.text).to.include(`add --ignore-tie ${kind}.`);
      expect([refused.code, nodeOf(100)]).to.deep.equal([2, 'pve1']);
      expect((await cslb(`drain pve1 --yes --ignore-tie ${kind.toLowerCase()}`)).code).to.equal(0);
      expect(nodeOf(100)).not.to.equal('pve1');
    });

    it(`cslb drain breaks the tie ${kind} after a y to a preview that names the guest and the risk`, async () => {
      const { cslb, nodeOf } = await open(scenario);
      const declined = await cslb('drain pve1', { typed: ['n'] });
      expect(declined.text).to.include('A tie breaks for 100 vm-100').and.include(risk);
      expect(declined.text).not.to.include('no setting is needed');
      expect(nodeOf(100)).to.equal('pve1');
      expect((await cslb('drain pve1', { typed: ['y'] })).code).to.equal(0);
      expect(nodeOf(100)).not.to.equal('pve1');
    });
  }

  for (const kind of ['BackupJob', 'OtherTool', 'NodeBoundTool'] as const) {
    it(`cslb reboot --yes breaks the tie ${kind}, and brings the guest home${searchUnless(kind !== 'OtherTool')}`, async () => {
      const { cslb, nodeOf, migrations } = await open(TIED[kind][0]);
      const { code, text } = await cslb('reboot pve1 --yes');
      expect([code, nodeOf(100), migrations()], text).to.deep.equal([0, 'pve1', 2]);
    });
  }

  for (const kind of ['CpuVendor', 'OlderRelease'] as const) {
    it(`cslb reboot --yes does not break the tie ${kind}, and names both ways on`, async () => {
      const { cslb, migrations } = await open(TIED[kind][0]);
      const refused = await cslb('reboot pve1 --yes');
      expect(refused.text).to.include('add --shut-down-guests').and.include(`With --ignore-tie ${kind}`);
      expect(refused.code).to.equal(2);
      expect((await cslb('reboot pve1 --yes --shut-down-guests')).code).to.equal(0);
      expect(migrations()).to.equal(0);
    });

    it(`cslb reboot --ignore-tie ${kind} migrates the guest instead of shutting it down`, async () => {
      const { cslb, migrations } = await open(TIED[kind][0]);
      const { code, text } = await cslb(`reboot pve1 --yes --ignore-tie ${kind}`);
      expect(code, text).to.equal(0);
      expect(text).not.to.include('With --ignore-tie');
      expect(migrations()).to.equal(2);
    });
  }

  /** Returns a cluster in which VM 100 is tied to pve1, and the first `count` nodes await their upgrade. */
  function halfUpgraded(count: number, tie: Partial<GuestDocument> = TERRAFORM) {
    const guests = [
      vm(100, 'pve1', 4, { ...tie, config: { ...tie.config, machine: 'pc-i440fx-8.1' } }),
      vm(200, 'pve2', 16),
    ];
    return ordinaryCluster(guests, nodesWith({ version: '8.4' }, count));
  }

  it('a reboot moves a tied guest to a node of the same release, because the guest has to come home', async () => {
    const { moves } = await maintain(halfUpgraded(2), {
      action: 'Reboot',
      nodes: ['pve1'],
      onlyIf: 'Always',
    });
    expect(moves).to.deep.equal(['100 pve2', '100 pve1']);
  });

  it('cslb reboot needs --ignore-tie OlderRelease if a tied guest would come home from a newer release', async () => {
    const { cslb, nodeOf, migrations } = await open(halfUpgraded(1));
    const refused = await cslb('reboot pve1 --yes');
    expect([refused.code, migrations()]).to.deep.equal([2, 0]);
    expect(refused.text).to.include('on its way home').and.include('With --ignore-tie OlderRelease');
    const { code, text } = await cslb('reboot pve1 --yes --ignore-tie OlderRelease');
    expect([code, nodeOf(100), migrations()], text).to.deep.equal([0, 'pve1', 2]);
  });

  it("a drain's return does not bring a tied guest home to an older release without consent", async () => {
    const { cslb, nodeOf } = await open(halfUpgraded(1, { config: { affinity: '0-1' } }));
    expect((await cslb('drain pve1 --yes')).code).to.equal(0);
    expect((await cslb('drain --end --return')).text).to.include('from version 9 to 8');
    expect(nodeOf(100)).not.to.equal('pve1');
    const policy = policyArguments(labs, { migration: { ignoreTies: ['OlderRelease'] } });
    expect((await cslb(['drain', '--end', '--return', ...policy])).code).to.equal(0);
    expect(nodeOf(100)).to.equal('pve1');
  });

  it('both commands refuse --ignore-tie with --end, which would not use it', async () => {
    const words = 'drain --end --return --ignore-tie OlderRelease';
    const { cslb } = await open(halfUpgraded(1));
    const world = await openQuickCommandWorld(halfUpgraded(1));
    try {
      for (const { code, stderr } of [await cslb(words), await world.run(words)]) {
        expect(stderr).to.include('--end and --ignore-tie exclude each other');
        expect(code).to.equal(2);
      }
    } finally {
      await world.close();
    }
  });

  it('a stall names what else binds a tied guest, if consent to the tie would not help', async () => {
    const guests = [vm(100, 'pve1', 4, { ...TERRAFORM, cpuType: 'host' })];
    const { ready } = await maintain(ordinaryCluster(guests, nodesWith(AMD)), DRAIN);
    expect(ready).to.include('its CPU type is host').and.not.include('ignoreTies');
  });

  it('a drain leaves a stopped guest of another tool in place', async () => {
    const { moves } = await maintain(
      ordinaryCluster([vm(100, 'pve1', 4, { ...TERRAFORM, status: 'stopped' })]),
      DRAIN,
    );
    expect(moves).to.deep.equal([]);
  });

  const SEVERAL = ordinaryCluster([container(100, 'pve1', 1, TERRAFORM), vm(101, 'pve1', 4)], {
    ...NIGHTLY,
    ...nodesWith(AMD),
  });

  it('a stall names every missing consent at once, in a list that keeps the inherited kinds', async () => {
    const inherited = { ignoreTies: ['Snippet'] };
    const { ready = '' } = await maintain(SEVERAL, DRAIN, inherited);
    const ignoreTies = parse(/set `migration.ignoreTies: (.*?)`/.exec(ready)?.[1] ?? '');
    expect(ignoreTies).to.have.members(['Snippet', 'BackupJob', 'NodeBoundTool', 'CpuVendor']);
    expect(ready).to.include('Set `migration.containers: Restart`');
    const migration = { ignoreTies, containers: 'Restart' };
    expect((await maintain(SEVERAL, { ...DRAIN, migration }, inherited)).moves).to.have.length(2);
  });

  it('kubectl cslb drain names every missing flag at once, except for the kinds that the policy ignores', async () => {
    const world = await openQuickCommandWorld(SEVERAL, { migration: { ignoreTies: ['NodeBoundTool'] } });
    try {
      const flags = /: add (--.*)\./.exec((await world.run('drain pve1 --yes')).stderr)?.[1];
      expect(flags).to.equal('--restart-containers --ignore-tie BackupJob --ignore-tie CpuVendor');
      expect((await world.run(`drain pve1 --yes ${flags}`)).code).to.equal(0);
    } finally {
      await world.close();
    }
  });

  it('a stall for lack of room names the tie that rules out a node with room', async () => {
    const large = { demand: { cpu: 0.1, memory: '39Gi' } };
    const scenario = ordinaryCluster(
      [vm(100, 'pve1', 40, large), vm(200, 'pve2', 40, large)],
      nodesWith(AMD, 2),
    );
    const { ready, moves } = await maintain(scenario, DRAIN);
    expect(moves).to.deep.equal([]);
    expect(ready).to.include('set `migration.ignoreTies: [CpuVendor]`');
  });

  it('a drain with consent to a tie still prefers a target that keeps the tie', async () => {
    const scenario = ordinaryCluster([vm(100, 'pve1', 4), vm(200, 'pve2', 16)], nodesWith(AMD, 2));
    const { moves } = await maintain(scenario, { ...DRAIN, migration: { ignoreTies: ['CpuVendor'] } });
    expect(moves).to.deep.equal(['100 pve2']);
  });

  it('cslb drain --end --return brings a guest of another tool home, although it is stopped', async () => {
    const { cslb, nodeOf } = await open(
      ordinaryCluster([vm(100, 'pve1', 4, { ...TERRAFORM, status: 'stopped' })]),
    );
    expect((await cslb('drain pve1 --yes --ignore-tie OtherTool')).code).to.equal(0);
    expect(nodeOf(100)).not.to.equal('pve1');
    expect((await cslb('drain --end --return')).code).to.equal(0);
    expect(nodeOf(100)).to.equal('pve1');
  });

  const COPIES = [
    ['a running container', container(100, 'pve1', 1, ON_ZFS), {}],
    [
      'a running container, although the policy allows copies',
      container(100, 'pve1', 1, ON_ZFS),
      { localDisks: true },
    ],
    ['a VM', vm(100, 'pve1', 1, ON_ZFS), {}],
  ] as const;

  for (const [what, guest, migration] of COPIES) {
    it(`cslb drain --yes needs --copy-local-disks for the disks of ${what}`, async () => {
      const { cslb, nodeOf } = await open(ordinaryCluster([guest]));
      const words = [
        'drain',
        'pve1',
        '--yes',
        '--restart-containers',
        ...policyArguments(labs, { migration }),
      ];
      const refused = await cslb(words);
      expect(refused.text).to.include('add --copy-local-disks.');
      expect([refused.code, nodeOf(100)]).to.deep.equal([2, 'pve1']);
      expect((await cslb([...words, '--copy-local-disks'])).code).to.equal(0);
    });
  }

  it("cslb drain --yes copies a VM's disks without a flag if the policy allows copies", async () => {
    const { cslb } = await open(ordinaryCluster([vm(100, 'pve1', 1, ON_ZFS)]));
    const policy = policyArguments(labs, { migration: { localDisks: true } });
    expect((await cslb(['drain', 'pve1', '--yes', ...policy])).code).to.equal(0);
  });

  for (const [what, traits, code] of [
    ['needs no --copy-local-disks if a limit shuts every large container down', {}, 0],
    ['needs --copy-local-disks for a large HA container, which the limit does not cover', HA, 2],
  ] as const) {
    it(`cslb reboot --yes --shut-down-guests ${what}`, async () => {
      const withDisk = (vmid: number, size: string, more = {}) =>
        container(vmid, 'pve1', 1, { disks: [{ storage: 'zfs', size }], ...more });
      const guests = [withDisk(100, '4Gi'), withDisk(101, '200Gi'), withDisk(102, '200Gi', traits)];
      const { cslb, nodeOf } = await open(ordinaryCluster(guests));
      const policy = policyArguments(labs, { migration: { localDisks: true, containers: 'Restart' } });
      const words = 'reboot pve1 --yes --restart-containers --shut-down-guests'.split(' ');
      const result = await cslb([...words, ...policy]);
      expect([result.code, nodeOf(102)], result.text).to.deep.equal([code, 'pve1']);
      expect(result.text.includes('add --copy-local-disks.')).to.equal(code === 2);
    });
  }

  for (const [flags, code] of [
    [['--no-return'], 0],
    [[], 2],
  ] as const) {
    const what = code === 2 ? 'needs' : '--no-return needs no';
    it(`cslb reboot --yes ${what} --copy-local-disks for an HA container whose single copy is within the limit`, async () => {
      const guests = [
        container(101, 'pve1', 1, { disks: [{ storage: 'zfs', size: '200Gi' }] }),
        container(102, 'pve1', 1, { disks: [{ storage: 'zfs', size: '12Gi' }], ...HA }),
      ];
      const { cslb } = await open(ordinaryCluster(guests));
      const policy = policyArguments(labs, { migration: { localDisks: true, containers: 'Restart' } });
      const words = 'reboot pve1 --yes --restart-containers --shut-down-guests'.split(' ');
      const result = await cslb([...words, ...flags, ...policy]);
      expect(result.code, result.text).to.equal(code);
      expect(result.text.includes('add --copy-local-disks.')).to.equal(code === 2);
    });
  }

  /** Drains pve1 of guest 100, and ends with a return in which a device keeps that guest away. */
  async function withUnfinishedReturn(scenario: ScenarioDocument, drain: string, device: string) {
    const world = await openQuickCommandWorld(scenario);
    const { control, cluster } = world.simulator();
    await world.run(drain);
    control.configureGuest(100, { [device]: '/dev/bus/usb/003/004' });
    await world.run('drain --end --return');
    control.configureGuest(100, { [device]: undefined });
    return { world, home: () => cluster.guests().find(({ vmid }) => vmid === 100)?.node };
  }

  it('kubectl cslb drain --yes needs the flags again whose settings it keeps for an unfinished return', async () => {
    const flags = '--restart-containers --copy-local-disks';
    const scenario = ordinaryCluster([container(100, 'pve1', 1, ON_ZFS)]);
    const { world, home } = await withUnfinishedReturn(scenario, `drain pve1 --yes ${flags}`, 'dev0');
    try {
      const refused = await world.run('drain pve1 --yes');
      expect(refused.stderr).to.include(`add ${flags}.`);
      expect(refused.text).to.include('migration.containers: Restart');
      expect((await world.run(`drain pve1 --yes ${flags}`)).text).not.to.include('is not used');
      expect([(await world.run('drain --end --return')).code, home()]).to.deep.equal([0, 'pve1']);
    } finally {
      await world.close();
    }
  });

  it('kubectl cslb drain keeps the use of replicas for an unfinished return, without a flag', async () => {
    const replication = [{ guest: 100, target: 'pve2' }];
    const scenario = ordinaryCluster([vm(100, 'pve1', 1, ON_ZFS)], { replication });
    const { world, home } = await withUnfinishedReturn(scenario, 'drain pve1 --yes', 'parallel0');
    try {
      expect([home(), (await world.run('drain pve1 --yes')).code]).to.deep.equal(['pve2', 0]);
      expect([(await world.run('drain --end --return')).code, home()]).to.deep.equal([0, 'pve1']);
    } finally {
      await world.close();
    }
  });
});
