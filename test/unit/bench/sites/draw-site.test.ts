// @extended: It tests a tool, and not the product.
import { expect } from 'chai';
import { drawCluster } from '../../../../bench/sites/draw/draw-cluster.ts';
import { drawSite, SITE_SEEDS } from '../../../../bench/sites/draw/draw-site.ts';
import {
  BACKUP_TIME,
  type DrawnSite,
  isMaintenance,
  type SiteHa,
} from '../../../../bench/sites/draw/site.ts';
import { createScenario } from '../../../../simulator/scenario/read-document.ts';
import { startCluster } from '../../../../simulator/start-cluster.ts';
import { nodeLoad } from '../../../../simulator/world/load.ts';

type Features = Readonly<Record<string, (site: DrawnSite) => boolean>>;

const WORK: Features = {
  'an automatic policy': ({ work }) => work.kind === 'Automatic',
  'a policy that awaits approval': ({ work }) => work.kind === 'Approve',
  'cslb balance on a timer': ({ work }) => work.kind === 'Timer',
  'a drain': ({ work }) => work.kind === 'Drain',
  'a reboot with its way home': ({ work }) => work.kind === 'Reboot' && work.returnsGuests,
};

const SURROUNDINGS: Features = {
  Cslb: ({ strategy }) => strategy === 'Cslb',
  Optimize: ({ strategy }) => strategy === 'Optimize',
  'no backup job': ({ backups }) => backups === 'no',
  'a nightly job': ({ backups }) => backups === 'nightly',
  'a frequent job': ({ backups }) => backups === 'hourly' || backups === 'half-hourly',
  containers: ({ containerShare, restartsContainers }) => containerShare > 0 && restartsContainers,
  'a disk of 1000 GiB': ({ hardware, copiesDisks }) => hardware.largestDiskGiB === 1_000 && copiesDisks,
  '1 GbE': ({ hardware }) => hardware.linkGbit === 1,
  '10 GbE': ({ hardware }) => hardware.linkGbit === 10,
  bwlimit: ({ hardware }) => hardware.limitMiB !== undefined,
  'steady load': ({ load }) => load === 'steady',
  'wavering load': ({ load }) => load === 'wavering',
  'rising load': ({ load }) => load === 'rising',
};

describe('the drawn sites of bench:sites', () => {
  const sites = SITE_SEEDS.map(drawSite);
  const kindsOf = (some: readonly DrawnSite[]) => [...new Set(some.map(({ work }) => work.kind))];

  for (const [title, hasWork] of Object.entries(WORK)) {
    it(`cross ${title} with every strategy, backup schedule, link and load`, () => {
      const missing = Object.entries(SURROUNDINGS).filter(([, has]) => !sites.filter(hasWork).some(has));
      expect(missing.map(([name]) => name)).to.deep.equal([]);
    });
  }

  it("have a window beside a backup job for each kind of the operator's work", () => {
    const windowed = sites.filter(
      ({ windowHours, backups }) => windowHours !== undefined && backups !== 'no',
    );
    expect(kindsOf(windowed)).to.have.members(['Automatic', 'Approve', 'Drain', 'Reboot']);
  });

  for (const [saturation, least, most] of [
    ['heavy', 1.4, 2.5],
    ['unlimited CTs', 0.96, 1.05],
    ['I/O wait', 0.96, 1.05],
    ['wide guest', 0.96, 1.05],
  ] as const) {
    it(`have nodes that want ${least} to ${most} times their CPUs, and a higher load average (${saturation})`, () => {
      const loads = sites
        .filter((site) => site.saturation === saturation && site.load === 'steady')
        .map((site) => {
          const cluster = startCluster(createScenario(drawCluster({ ...site, cpuNoise: 0 })), site.startTime);
          const node = cluster.node('pve1');
          return {
            demand: nodeLoad(cluster, node).demandedCores / node.cpus,
            average: node.loadAverage[0] / node.cpus,
          };
        });
      for (const { demand } of loads) expect(demand).to.be.within(least, most);
      expect(loads.some(({ demand, average }) => average > 1.2 * demand)).to.equal(true);
    });
  }

  it('have ten-second noise, and a load average of 1.05 to 1.7 for each busy CPU', () => {
    const clusters = sites.filter(({ seed }) => seed % 4 === 0 && seed > 60).map(drawCluster);
    const factors = clusters.flatMap(({ nodes }) => nodes.map(({ loadPerBusyCpu = 1 }) => loadPerBusyCpu));
    expect(Math.min(...factors)).to.be.within(1.05, 1.2);
    expect(Math.max(...factors)).to.be.within(1.55, 1.7);
    expect(clusters.flatMap(({ guests = [] }) => guests).filter(({ cpuNoise }) => !cpuNoise)).to.deep.equal(
      [],
    );
  });

  it('include even clusters at 45 to 65% CPU', () => {
    const even = sites.filter(({ evenCpuShare }) => evenCpuShare !== undefined);
    expect(kindsOf(even)).to.have.members(['Automatic', 'Approve']);
    for (const site of even) {
      const cluster = startCluster(createScenario(drawCluster({ ...site, cpuNoise: 0 })), site.startTime);
      const loads = [...cluster.nodes.values()].map((node) => nodeLoad(cluster, node));
      const memoryGiB = loads.map(({ memoryUsedBytes }) => memoryUsedBytes / 2 ** 30);
      expect(site.evenCpuShare).to.be.within(0.45, 0.65);
      for (const { cpu } of loads) expect(cpu).to.be.closeTo(Number(site.evenCpuShare), 0.001);
      expect(Math.max(...memoryGiB) - Math.min(...memoryGiB)).to.be.below(1);
    }
  });

  it('give policies tiny guests, disks without a size, replicas, recent starts and failing migrations', () => {
    const policies = sites.filter(({ work }) => !isMaintenance(work));
    const clusters = policies.filter(({ seed }) => seed <= 40).map(drawCluster);
    const guests = clusters.flatMap((cluster) => cluster.guests ?? []);
    const jobs = clusters.flatMap((cluster) => cluster.replication ?? []);
    expect(guests.filter(({ demand }) => demand?.memory === '410Mi').length).to.be.above(50);
    expect(guests.some(({ disks }) => disks?.some(({ kind }) => kind === 'unused'))).to.equal(true);
    expect([...new Set(jobs.map(({ error }) => error !== undefined))]).to.have.members([true, false]);
    expect(policies.map(({ quirks }) => quirks.startedGuests)).to.include.members(['one', 'all']);
    expect(policies.map(({ quirks }) => quirks.failingMigration)).to.include.members(['once', 'always']);
  });

  it("run until after the next day's window at a few sites", () => {
    const long = sites.filter(({ workTime, endTime }) => endTime - workTime > 25 * 3_600_000);
    expect(long.filter(({ windowHours }) => windowHours !== undefined).length).to.be.within(3, 8);
  });

  it('drain and reboot with a command too', () => {
    const commands = sites.filter(({ work }) => isMaintenance(work) && work.runner === 'command');
    expect(kindsOf(commands)).to.have.members(['Drain', 'Reboot']);
  });

  it('balance, drain and reboot with HA, under each version, kind of rule and shutdown policy', () => {
    const withHa = sites.filter(({ ha }) => ha !== undefined);
    const valuesOf = (trait: keyof SiteHa) => [...new Set(withHa.map(({ ha }) => ha?.[trait]))];
    expect(kindsOf(withHa)).to.have.members(['Automatic', 'Approve', 'Timer', 'Drain', 'Reboot']);
    expect(valuesOf('version')).to.have.members(['8.4', '9.2']);
    expect(valuesOf('rules')).to.have.members(['home', 'ranked', 'strict']);
    expect(valuesOf('hasFailback')).to.have.members([true, false]);
    expect(valuesOf('shutdownPolicy')).to.have.members(['conditional', 'freeze', 'failover', 'migrate']);
    for (const site of withHa) {
      const { guests } = createScenario(drawCluster(site));
      expect(guests.filter(({ ha }) => ha).length, `seed ${site.seed}`).to.be.above(guests.length / 2);
    }
  });

  it('have a capped and an uncapped ZFS cache under each version', () => {
    const sizes = sites
      .filter(({ cache }) => cache !== undefined)
      .map((site) => {
        const [node] = createScenario(drawCluster(site)).nodes;
        return `${site.cache?.version} ${((node?.zfsCacheBytes ?? 0) / (node?.memoryBytes ?? 1)).toFixed(1)}`;
      });
    expect([...new Set(sizes)]).to.have.members(['8.4 0.1', '8.4 0.5', '9.2 0.1', '9.2 1.0']);
  });

  it('refuse an optional request only at a few sites', () => {
    expect(sites.filter(({ refusedPath }) => refusedPath !== undefined).length).to.be.within(2, 16);
  });

  it('begin their work no later than the nightly backup, and last beyond it', () => {
    for (const { seed, workTime, endTime } of sites)
      expect(BACKUP_TIME, `seed ${seed}`).to.be.within(workTime, endTime);
  });

  it('have the same guests for a seed, whatever was drawn in between', () => {
    const [first, other, again] = [7, 17, 7].map((seed) => drawCluster(drawSite(seed)).guests);
    expect(again).to.deep.equal(first);
    expect(other).not.to.deep.equal(first);
  });
});
