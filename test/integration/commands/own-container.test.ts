// @extended: It is slow.
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { guestsOn, LOCAL_CONTAINER, openScheduledSite } from '../../support/commands/scheduled-site.ts';
import { searchUnless } from '../../support/properties/searches.ts';

describe('cslb balance inside a guest of its cluster', () => {
  const labs = liveLabs();

  async function open(type: 'lxc' | 'qemu', strategy: string, neighbours = {}) {
    const site = await openScheduledSite(labs, {
      guests: [
        ...guestsOn('pve1', 100, [9], { ...LOCAL_CONTAINER, type, name: 'tools' }),
        ...guestsOn('pve1', 101, [4, 4, 4], { ...LOCAL_CONTAINER, ...neighbours }),
        ...guestsOn('pve2', 200, [2], LOCAL_CONTAINER),
        ...guestsOn('pve3', 300, [2], LOCAL_CONTAINER),
      ],
    });
    site.addToSpec('migration: {containers: Restart, localDisks: true}');
    const run = (command: string, ...args: readonly string[]) =>
      site.run([command, '--strategy', strategy, ...args], ['y']);
    return { ...site, run };
  }

  for (const strategy of ['Cslb', 'Optimize'])
    it(`moves other guests than its own container with ${strategy}, as cslb plan has shown with the reason${searchUnless(strategy === 'Cslb')}`, async () => {
      const site = await open('lxc', strategy);
      expect((await site.run('plan')).stdout).to.match(
        /tools \(100\): excluded by this command, which runs in/,
      );
      const planned = JSON.parse((await site.run('plan', '--output', 'json')).stdout).migrations;
      expect((await site.run('balance')).code).to.equal(0);
      const moved = site.simulator.cluster.guests().filter(({ vmid, node }) => vmid < 200 && node !== 'pve1');
      expect(moved.map(({ vmid }) => vmid))
        .to.have.members(planned.map(({ vmid }: { vmid: number }) => vmid))
        .and.not.include(100);
      expect(moved).to.not.deep.equal([]);
    });

  it('advises another machine if only its own container could help', async () => {
    const site = await open('lxc', 'Cslb', { tags: ['pve-cslb-ignore'] });
    expect((await site.run('balance')).stdout).to.include('Run the command on another machine');
  });

  it('migrates its own VM, which keeps running', async () => {
    const site = await open('qemu', 'Cslb');
    await site.run('balance');
    expect(site.simulator.cluster.nodeOf(100)).to.not.equal('pve1');
  });
});
