// @extended
import { expect } from 'chai';
import { mean, sampleDeviation } from '../../../src/balancing/load/statistics.ts';
import { type SiteWithPast, sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { container, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

/** Each node runs these guests: their type, their GiB, and their share of its CPU load. */
const GUESTS = [
  [vm, 6, 0.35],
  [vm, 4, 0.25],
  [container, 3, 0.15],
  [vm, 3, 0.12],
  [container, 2, 0.08],
  [vm, 2, 0.05],
] as const;

const cpusOf = (nodeShare: number, guestShare: number) => (8 * nodeShare - 0.2) * guestShare;

/** Three equal nodes at 60% CPU, whose guests waver by 30%, and whose load average is 1.35 for each busy CPU. */
function evenCluster(seed: number) {
  const guests = [1, 2, 3].flatMap((node) =>
    GUESTS.map(([create, gib, share], at) => {
      const demand = { cpu: cpusOf(0.6, share), memory: `${970 * gib}Mi` };
      return create(100 * node + at, `pve${node}`, gib, { cpus: 4, uptime: '900h', demand, cpuNoise: 0.3 });
    }),
  );
  const traits = { base: { cpu: 0.2 }, backlogs: true, loadPerBusyCpu: 1.35 };
  return ordinaryCluster(guests, {
    seed,
    nodes: nodes(3, 8, '32Gi').map((node) => ({ ...node, ...traits })),
  });
}

function setCpuOfPve1({ proxmox }: SiteWithPast, nodeShare: number): void {
  for (const [at, [, , share]] of GUESTS.entries())
    proxmox.control.setDemand(100 + at, { cpu: cpusOf(nodeShare, share) });
}

describe('the default policy on an even cluster whose guests waver every ten seconds', () => {
  const startSite = sitesWithPast();
  async function start(spec: object = {}, seed = 1) {
    const site = await startSite(evenCluster(seed));
    await site.pass(20);
    site.operate({ migration: { containers: 'Restart' }, ...spec });
    return site;
  }

  it('migrates no guest in four hours', async () => {
    const site = await start();
    await site.pass(240);
    expect(site.migrations).to.deep.equal([]);
  });

  it('offers no plan in two hours, although the operator restarts and guests reboot', async () => {
    const site = await start({ mode: 'Approve', interval: '1m' }, 2);
    for (let minute = 1; minute <= 120; minute += 1) {
      await site.pass(1);
      expect(site.status().plan?.migrationCount ?? 0, `minute ${minute}`).to.equal(0);
      if (minute % 20 === 0) site.restart();
      if (minute % 20 === 10) site.proxmox.control.actAsUser(105, 'reboot');
    }
  });

  it('shows the averages from which the scores and the imbalance follow', async () => {
    const site = await start({ mode: 'DryRun' });
    await site.pass(11);
    const { nodes: entries = [], imbalance } = site.status();
    const freeShare = (percent = '') => 1 - Number.parseFloat(percent) / 100;
    const scores = entries.map(({ cpu, memory }) => Math.round(40 / freeShare(cpu) + 60 / freeShare(memory)));
    for (const [at, { weight, cpu, presentCpu }] of entries.entries()) {
      expect(weight).to.be.closeTo(Number(scores[at]), 1);
      expect(presentCpu).to.be.a('string').and.not.equal(cpu);
    }
    const expected = (100 * sampleDeviation(scores)) / mean(scores);
    expect(Number.parseFloat(imbalance?.value ?? '')).to.be.closeTo(expected, 0.5);
  });

  for (const [change, nodeShare, minutes] of [
    ['a saturation at the next evaluation', 1.6, 1.5],
    ['a lasting imbalance within two evaluations', 0.88, 7],
  ] as const) {
    it(`answers ${change}`, async () => {
      const site = await start();
      await site.pass(21);
      const untilEvaluationMs = Date.parse(site.status().nextEvaluationTime ?? '') - site.clock.now();
      await site.pass(untilEvaluationMs / 60_000 - 1.25);
      setCpuOfPve1(site, nodeShare);
      await site.pass(minutes);
      expect(site.migrations[0]?.source).to.equal('pve1');
    });
  }

  it('relieves a node that stays saturated after a migration at each evaluation', async () => {
    const site = await start({ interval: '1m' });
    await site.pass(10);
    for (const vmid of [200, 201, 300, 301]) site.proxmox.control.setDemand(vmid, { cpu: 0.1 });
    for (const at of GUESTS.keys()) site.proxmox.control.setDemand(100 + at, { cpu: 2.6 });
    await site.pass(5);
    expect(site.migrations.filter(({ source }) => source === 'pve1').length).to.be.at.least(3);
  });
});
