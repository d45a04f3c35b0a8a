import { expect } from 'chai';
import { drawCluster } from '../../../../bench/sites/draw/draw-cluster.ts';
import { drawSite, SITE_SEEDS } from '../../../../bench/sites/draw/draw-site.ts';
import { BACKUP_TIME, type DrawnSite, isMaintenance } from '../../../../bench/sites/draw/site.ts';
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
          const cluster = startCluster(createScenario(drawCluster(site)), site.startTime);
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

  it('drain and reboot with a command too', () => {
    const commands = sites.filter(({ work }) => isMaintenance(work) && work.runner === 'command');
    expect(kindsOf(commands)).to.have.members(['Drain', 'Reboot']);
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
