// @extended
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { container, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const DAY_MINUTES = 1_440;
const HOSTS = nodes(3, 16, '32Gi').map((node) => ({ ...node, base: { cpu: 0.05, memory: '1536Mi' } }));

/** A VMID's first digit is the guest's node. */
const nodeOf = (vmid: number) => `pve${String(vmid)[0]}`;
const series = (first: number, length: number) => Array.from({ length }, (_, at) => first + at);
const warmVms = (first: number, count: number) =>
  series(first, count).map((vmid) => vm(vmid, nodeOf(vmid), 4, { demand: { cpu: 0.1, memory: '3990Mi' } }));
const idleContainers = (first: number, count: number, traits: Partial<GuestDocument> = {}) =>
  series(first, count).map((vmid) =>
    container(vmid, nodeOf(vmid), 4, { demand: { cpu: 0.1, memory: '512Mi' }, ...traits }),
  );

/** Returns a container with a limit of 16 GiB, which uses 14 GiB for half an hour from each of these minutes. */
function withJobs(vmid: number, minutes: readonly number[]): GuestDocument {
  const jobs = minutes.flatMap((minute) => [
    { at: `${minute}m`, value: '14Gi' },
    { at: `${minute + 30}m`, value: '1536Mi' },
  ]);
  const memory = { steps: [{ at: '0m', value: '1536Mi' }, ...jobs] };
  return container(vmid, nodeOf(vmid), 16, { name: 'indexer', demand: { cpu: 0.1, memory } });
}

describe('the whole operator, beside containers', () => {
  const sites = sitesWithPast();
  const start = (guests: readonly GuestDocument[], version: '8.4' | '9.2' = '9.2') =>
    sites(ordinaryCluster(guests, { nodes: HOSTS, cluster: { name: 'lab', version } }));
  const besideJob = (minutes: readonly number[]) => [
    ...warmVms(100, 6),
    ...warmVms(200, 6),
    ...warmVms(300, 3),
    withJobs(399, minutes),
  ];
  const besideIdle = (traits = {}) => [
    ...warmVms(100, 6),
    ...[200, 300].flatMap((first) => [...warmVms(first, 1), ...idleContainers(first + 10, 6, traits)]),
  ];

  for (const [strategy, version] of [
    ['Cslb', '9.2'],
    ['Optimize', '9.2'],
    ['Cslb', '8.4'],
  ] as const) {
    it(`leaves a running container the memory for its nightly job, with ${strategy} on version ${version}${searchUnless(strategy === 'Optimize' || version === '8.4')}`, async () => {
      const site = await start(besideJob([60, DAY_MINUTES + 60]), version);
      await site.pass(DAY_MINUTES + 45);
      site.operate({ strategy });
      await site.pass(14);
      expect(site.ready()).to.include(
        'pve3 has committed its free memory to indexer (399), which has used more memory within the week',
      );
      await site.pass(2);
      expect(Math.max(...site.memory())).to.be.below(92);
    });
  }

  it("keeps that room for a job that is newer than the week's rows of version 8", async () => {
    const site = await start(besideJob([10]), '8.4');
    await site.pass(100);
    site.operate();
    await site.pass(10);
    expect(site.migrations).to.deep.equal([]);
  });

  it('uses that room once the job is more than a week old', async () => {
    const site = await start(besideJob([60]));
    await site.pass(8 * DAY_MINUTES);
    site.operate();
    await site.pass(1);
    expect(site.migrations[0]).to.include({ target: 'pve3' });
  });

  for (const [jobs, moved] of [
    [[60], []],
    [[], [199]],
  ] as const) {
    it(`moves ${moved.length === 0 ? 'no container whose nightly job' : 'a container without a job, although its limit'} would not fit on the target`, async () => {
      const site = await start([
        ...warmVms(100, 6),
        withJobs(199, jobs),
        ...warmVms(200, 5),
        ...warmVms(300, 5),
      ]);
      await site.pass(600);
      site.operate({
        exclusions: { vmids: series(100, 6) },
        migration: { containers: 'Restart' },
        tolerance: '5%',
      });
      await site.pass(1);
      expect(site.migrations.map(({ vmid }) => vmid)).to.deep.equal(moved);
    });
  }

  it('balances onto nodes whose idle containers a backup has restarted', async () => {
    const site = await start(besideIdle());
    for (const vmid of [...series(210, 6), ...series(310, 6)])
      site.proxmox.control.backup(vmid, 40_000, 'stop');
    await site.pass(600);
    site.operate();
    await site.pass(1);
    expect(site.migrations[0]).to.include({ source: 'pve1' });
  });

  it('commits memory for the limits of containers that were created within the last day', async () => {
    const site = await start(besideIdle({ uptime: '10h' }));
    site.operate();
    await site.pass(1);
    expect(site.migrations).to.deep.equal([]);
    expect(site.ready()).to.include('which are new and may grow to their limits');
  });

  it('commits memory for the limits of containers whose history cannot be read, until it can', async () => {
    const site = await start(besideIdle());
    site.failingPaths.push(/lxc.*rrddata$/);
    site.operate();
    await site.pass(2);
    expect(site.migrations).to.deep.equal([]);
    expect(site.ready()).to.match(/whose history could not be read.*Check that Proxmox shows the graphs/);
    site.failingPaths.length = 0;
    await site.pass(40);
    expect(site.migrations).not.to.be.empty;
  });

  for (const [situation, guests] of [
    [
      'in a balanced cluster',
      [100, 200, 300].flatMap((first) => [...warmVms(first, 3), ...idleContainers(first + 10, 9)]),
    ],
    [
      'if the targets have room for all limits',
      [...warmVms(100, 6), ...idleContainers(110, 6), ...idleContainers(210, 2), ...idleContainers(310, 2)],
    ],
  ] as const) {
    it(`reads no container's history ${situation}`, async () => {
      const site = await start(guests);
      site.operate({ migration: { containers: 'Never' } });
      await site.pass(12);
      expect(site.status().lastEvaluationTime).to.be.a('string');
      expect(site.requests.filter((path) => /lxc.*rrddata$/.test(path))).to.deep.equal([]);
    });
  }

  for (const [minutes, version, isUsed] of [
    [2, '9.2', true],
    [2, '8.4', true],
    [60, '8.4', false],
  ] as const) {
    it(`${isUsed ? 'uses' : 'keeps'} the room of stopped containers that ran for ${minutes} minutes three days ago, on version ${version}`, async () => {
      const site = await start(besideIdle({ status: 'stopped' }), version);
      const retired = [...series(210, 6), ...series(310, 6)];
      for (const vmid of retired) site.proxmox.control.actAsUser(vmid, 'start');
      await site.pass(minutes);
      for (const vmid of retired) site.proxmox.control.actAsUser(vmid, 'shutdown');
      await site.pass(3 * DAY_MINUTES);
      site.operate();
      await site.pass(1);
      expect(site.migrations.length > 0).to.equal(isUsed);
    });
  }
});
