// @extended
import { expect } from 'chai';
import { backupSites, NAMED, vmsOn } from '../../support/closed-loop/backup-site.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

/** Returns a job for each node. The job of pve1 is the one that `NAMED` names. */
function staggered(pve2: string, pve3: string) {
  return [
    { id: 'nightly', node: 'pve1', schedule: '01:00' },
    { id: 'second', node: 'pve2', schedule: pve2 },
    { id: 'third', node: 'pve3', schedule: pve3 },
  ];
}

/** Takes pve1 with seven VMs to 94% of its memory. With eight VMs, it uses 98%. */
const FILLER = vm(107, 'pve1', 7);

describe('backup jobs of single nodes', () => {
  const sites = backupSites();
  const VMIDS = [100, 101, 102, 103, 104, 105, 106];

  it('keep guests on the node with the nightly job, although a weekly job covers all nodes', async () => {
    const backupJobs = [
      { id: 'nightly', node: 'pve1', schedule: '22:00' },
      { id: 'weekly', schedule: 'sat 04:00' },
    ];
    const site = await sites(vmsOn([7, 1, 1]), { minutesBefore: 0, backupJobs });
    site.operate();
    await site.pass(10);
    expect(site.migrations).to.deep.equal([]);
    expect(site.ready()).to.include("it would get fewer backups, because job 'nightly' is limited to pve1");
  });

  it('let guests move if each node saves them from Sunday to Thursday', async () => {
    const backupJobs = staggered('23:30', '00:30').map((job) => ({
      ...job,
      schedule: `sun..thu ${job.schedule}`,
    }));
    const site = await sites(vmsOn([7, 1, 1]), { minutesBefore: 600, backupJobs });
    site.operate();
    await site.pass(5);
    expect(site.migrations).not.to.be.empty;
  });

  it("hold balancing from a target's earlier job until the guests' own job has ended", async () => {
    const night = { minutesBefore: 25, savingMinutes: 1, backupJobs: staggered('23:30', '00:00') };
    const site = await sites(vmsOn([7, 1, 1]), night);
    site.operate();
    await site.pass(5);
    expect(site.ready()).to.include(NAMED).and.include("is pending after another node's job");
    await site.pass(45);
    expect(VMIDS.filter((vmid) => !site.isSaved(vmid))).to.deep.equal([]);
    expect(site.migrations).not.to.be.empty;
    expect(site.warnings()).to.deep.equal([]);
  });

  for (const [situation, minutesBefore, backupJobs] of [
    ['by day', 600, staggered('23:30', '00:00')],
    ['if the jobs of the targets come later', 25, staggered('02:00', '03:00')],
  ] as const) {
    it(`let a policy balance at once ${situation}`, async () => {
      const site = await sites(vmsOn([7, 1, 1]), { minutesBefore, backupJobs: [...backupJobs] });
      site.operate();
      await site.pass(0.5);
      expect(site.migrations).to.have.length(1);
    });
  }

  for (const strategy of ['Cslb', 'Optimize']) {
    const night = (pve3: string) => ({
      minutesBefore: 25,
      savingMinutes: 1,
      backupJobs: staggered('23:30', pve3),
    });

    it(`hold the relief of a node above relieveAbove until its job has ended, under ${strategy}${searchUnless(strategy === 'Cslb')}`, async () => {
      const site = await sites([...vmsOn([7, 1, 1]), FILLER], night('00:00'));
      site.operate({ strategy });
      await site.pass(5);
      expect(site.ready()).to.include(NAMED);
      await site.pass(45);
      expect([...VMIDS, 107].filter((vmid) => !site.isSaved(vmid))).to.deep.equal([]);
      expect(site.memory()[0]).to.be.below(92);
    });

    for (const [state, guests] of [
      ['above relieveAbove', [...vmsOn([7, 1, 4]), FILLER]],
      ['out of memory', vmsOn([8, 1, 4])],
    ] as const) {
      it(`send the guests of a node that is ${state} to the target whose job is still to come, under ${strategy}${searchUnless((strategy === 'Cslb') === (state === 'out of memory'))}`, async () => {
        const site = await sites(guests, night('02:00'));
        site.operate({ strategy });
        await site.pass(10);
        expect(site.migrations.filter(({ target }) => target === 'pve2')).to.deep.equal([]);
        expect(site.memory()[0]).to.be.below(92);
      });
    }

    it(`do not hold the relief of a node that is out of memory, under ${strategy}${searchUnless(strategy === 'Optimize')}`, async () => {
      const site = await sites(vmsOn([8, 1, 1]), night('00:00'));
      site.operate({ strategy });
      await site.pass(5);
      expect(site.memory()[0]).to.be.below(92);
    });
  }

  it('do not hold the relief of a node above relieveAbove if they all start at the same time', async () => {
    const night = { minutesBefore: 2, backupJobs: staggered('01:00', '01:00') };
    const site = await sites([...vmsOn([7, 1, 1]), FILLER], night);
    site.operate();
    await site.pass(1);
    expect(site.migrations).to.have.length(1);
  });

  it('let a node that is out of memory be relieved by the guest that no job saves', async () => {
    const backupJobs = staggered('23:30', '00:00').map((job) => ({ ...job, exclude: [107] }));
    const site = await sites(vmsOn([8, 1, 1]), { minutesBefore: 25, backupJobs });
    site.operate();
    await site.pass(10);
    expect(site.migrations.map(({ vmid }) => vmid)).to.deep.equal([107]);
  });

  it('make a drain wait for the round, and say until when and how to go on', async () => {
    const night = { minutesBefore: 25, savingMinutes: 1, backupJobs: staggered('23:30', '00:00') };
    const site = await sites(vmsOn([2, 1, 1]), night);
    site.maintain({ action: 'Drain', nodes: ['pve1'], timeouts: { drain: '10m' } });
    await site.pass(15);
    expect(site.condition('Ready')?.reason).to.equal('NodeBusy');
    expect(site.condition('Ready')?.message)
      .to.include(NAMED)
      .and.include('The maintenance goes on after the job')
      .and.include('To go on at once, disable the job');
    await site.pass(25);
    expect([site.isSaved(100), site.isSaved(101)]).to.deep.equal([true, true]);
    expect(site.condition('Complete')?.status).to.equal('True');
    expect(site.warnings()).to.deep.equal([]);
  });

  it('let a waiting drain go on once the job that it names is disabled', async () => {
    const site = await sites(vmsOn([2, 1, 1]), {
      minutesBefore: 90,
      backupJobs: staggered('22:00', '23:00'),
    });
    site.maintain({ action: 'Drain', nodes: ['pve1'] });
    await site.pass(2);
    expect(site.condition('Ready')?.message).to.include(NAMED);
    Object.assign(site.proxmox.cluster.scenario.backupJobs[0] ?? {}, { enabled: false });
    await site.pass(10);
    expect(site.condition('Complete')?.status).to.equal('True');
  });

  it("keep a rebooted node's guests away until the job of their present node has saved them", async () => {
    const backupJobs = [
      { id: 'first', node: 'pve1', schedule: '00:20' },
      { id: 'second', node: 'pve2', schedule: '01:00' },
      { id: 'third', node: 'pve3', schedule: '01:00' },
    ];
    const site = await sites(vmsOn([2, 1, 1]), { minutesBefore: 44, savingMinutes: 1, backupJobs });
    site.maintain({ action: 'Reboot', nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Return' });
    await site.pass(70);
    expect([site.isSaved(100), site.isSaved(101)]).to.deep.equal([true, true]);
    expect([site.nodeOf(100), site.nodeOf(101)]).to.deep.equal(['pve1', 'pve1']);
  });
});
