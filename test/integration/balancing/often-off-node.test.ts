// @extended
import { expect } from 'chai';
import { RETRY_NODES } from '../../../src/api/resource.ts';
import { besideOftenOffNode } from '../../support/closed-loop/often-off-node.ts';
import { type SiteWithPast, sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { searchUnless } from '../../support/properties/searches.ts';

describe('the whole operator, beside a node that is switched off every day', () => {
  const sites = sitesWithPast();
  const targetsOf = ({ migrations }: SiteWithPast) => migrations.map(({ target }) => target);

  /** Switches the nodes off for some minutes on each day, and returns six minutes after their last boot. */
  async function afterNights(nodes = ['pve3'], days = 3, offMinutes = 600, counts?: readonly number[]) {
    const site = await sites(besideOftenOffNode(counts));
    for (let day = 0; day < days; day += 1) {
      await site.pass(1_440 - offMinutes);
      for (const node of nodes) site.proxmox.control.shutDownNode(node);
      await site.pass(offMinutes);
      for (const node of nodes) site.proxmox.control.setNodeOnline(node);
    }
    await site.pass(6);
    return site;
  }

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`sends it no guest with ${strategy}, and advises an exclusion${searchUnless(strategy === 'Cslb')}`, async () => {
      const site = await afterNights();
      site.operate({ strategy });
      await site.pass(15);
      expect(site.migrations).to.deep.equal([]);
      expect(site.ready()).to.match(
        /pve3 receives no guests .* on 3 of the last 7 days.* add it to exclusions\.nodes/,
      );
      expect(
        site.requests.filter((path) => path.endsWith('/tasks') && path.startsWith('/nodes')),
      ).to.have.length.below(4);
    });
  }

  it('reports a balanced cluster once that node is excluded', async () => {
    const site = await afterNights();
    site.operate({ exclusions: { nodes: ['pve3'] } });
    await site.pass(1);
    expect(site.ready()).to.include('within the tolerance');
  });

  it('uses the node after a retry, also after a restart, but only until its next boot', async () => {
    const site = await afterNights();
    site.operate({ mode: 'Approve' });
    await site.pass(1);
    site.annotate({ [RETRY_NODES]: 'now' });
    await site.pass(1);
    site.restart();
    await site.pass(12);
    expect(site.status().plan?.migrations[0]).to.include({ target: 'pve3' });

    site.operators.at(-1)?.kill();
    site.proxmox.control.shutDownNode('pve3');
    await site.pass(600);
    site.proxmox.control.setNodeOnline('pve3');
    await site.pass(6);
    site.restart();
    await site.pass(20);
    expect(site.ready()).to.include('pve3 receives no guests');
  });

  for (const [situation, nodes, days, offMinutes] of [
    ['was off on two days for a repair', ['pve3'], 2, 600],
    ['only reboots every night', ['pve3'], 4, 10],
    ['is off together with all other nodes', ['pve1', 'pve2', 'pve3'], 3, 600],
  ] as const) {
    it(`sends guests to a node that ${situation}`, async () => {
      const site = await afterNights([...nodes], days, offMinutes);
      await site.pass(60);
      site.operate();
      await site.pass(1);
      expect(targetsOf(site)).to.deep.equal(['pve3']);
    });
  }

  it('sends no guest to a node that has just booted while its tasks cannot be read', async () => {
    const site = await afterNights(['pve3'], 1);
    site.failingPaths.push(/pve3\/tasks$/);
    site.operate();
    await site.pass(1);
    expect(site.ready()).to.include('pve3 receives no guests until its tasks can be read');
    site.failingPaths.length = 0;
    await site.pass(7);
    expect(targetsOf(site)).to.include('pve3');
  });

  for (const [subject, begin] of [
    [
      "a policy's",
      (site: SiteWithPast) => site.operate({ strategy: 'Optimize', placement: { drainNodes: ['pve1'] } }),
    ],
    ["a maintenance's", (site: SiteWithPast) => site.maintain({ action: 'Drain', nodes: ['pve1'] })],
  ] as const) {
    it(`lets ${subject} drain use the node`, async () => {
      const site = await afterNights(['pve3'], 3, 600, [3, 6, 1]);
      begin(site);
      await site.pass(10);
      expect([...site.proxmox.cluster.guestsOn('pve1')]).to.deep.equal([]);
      expect(site.migrations.filter(({ source }) => source !== 'pve1')).to.deep.equal([]);
    });
  }
});
