// @extended: It is slow.
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { guestsOn, openScheduledSite } from '../../support/commands/scheduled-site.ts';

const POOL = { name: 'pool', type: 'lvmthin', content: 'images', size: '800Gi', used: '400Gi' } as const;
const DISK = { storage: 'pool', size: '32Gi' } as const;
const REMEDY = /no size for its unused0, which may fill [^:]+: check its size and migrate the guest yourself/;

describe('a VM whose unused disk may fill the pools of the other nodes', () => {
  const labs = liveLabs();

  async function printed(line: string): Promise<string> {
    const guests = [
      ...guestsOn('pve1', 101, [12, 12], { disks: [DISK, { ...DISK, size: '4Gi', kind: 'unused' }] }),
      ...guestsOn('pve2', 201, [2], { disks: [DISK] }),
    ];
    const site = await openScheduledSite(labs, { guests, storages: [POOL] });
    if (line.startsWith('why')) site.addToSpec('migration: {localDisks: true}');
    return (await site.run(line.split(' '))).stdout.replaceAll(/\s+/g, ' ');
  }

  for (const line of [
    'why 101',
    'reboot pve1 --dry-run --copy-local-disks',
    'reboot --dry-run --copy-local-disks',
  ]) {
    it(`is named with that disk and its remedy by cslb ${line}`, async () => {
      expect(await printed(line))
        .to.match(REMEDY)
        .and.not.match(/(?<!no longer need its data, )remove that disk/)
        .and.not.include('only copied with');
    });
  }
});
