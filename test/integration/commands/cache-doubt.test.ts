// @extended
import { expect } from 'chai';
import type { NodeDocument } from '../../../simulator/scenario/document.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { labOf } from '../../support/closed-loop/zfs-lab.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { policyArguments } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

const SENTENCE =
  /Proxmox VE 8 counts a ZFS cache as used memory, so [\w, ]+ may look too full; set load\.zfsCache in a policy to the largest `c_max` in \/proc\/spl\/kstat\/zfs\/arcstats \(with Ceph, the smallest `size`\), in Gi or Mi, or to 1Mi without ZFS\./g;

const UNCAPPED = { zfsCache: '32Gi' } as const;
/** The host takes 2 GiB, and Ceph's daemons 9. Beside five VMs, the cache has 14 GiB left. */
const BESIDE_CEPH = { ...UNCAPPED, base: { memory: '11Gi' } } as const;
const REBOOT = { nodes: ['pve1'], action: 'Reboot', onlyIf: 'Always' };
const MAY_SHUT_DOWN = { guestsThatMayShutDown: [100, 101, 102, 103, 104] };

function labOn8(count: number, traits: Partial<NodeDocument>) {
  return labOf([count, count, count], () => traits, '8.4');
}

function expectAdviceOnce(text: string | undefined): void {
  expect(text?.match(SENTENCE), text).to.have.length(1);
  expect(text?.match(/zfsCache/g), text).to.have.length(1);
}

describe('the doubt about a ZFS cache on Proxmox VE 8', () => {
  const startSite = sitesWithPast();

  async function siteOf(count: number, traits: Partial<NodeDocument>) {
    const site = await startSite(labOn8(count, traits));
    await site.pass(20);
    return site;
  }

  async function readyOf(count: number, traits: Partial<NodeDocument>, spec: object) {
    const site = await siteOf(count, traits);
    site.operate(spec);
    await site.pass(8);
    return site.ready();
  }

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`is one sentence without a size in Ready under ${strategy}, for an uncapped cache beside Ceph`, async () => {
      const ready = await readyOf(5, BESIDE_CEPH, { strategy });
      expectAdviceOnce(ready);
      expect(ready).not.to.match(/\dGi/);
    });
  }

  it('is in Ready for a cache that the installer has capped at a tenth of the memory', async () => {
    expectAdviceOnce(await readyOf(4, { zfsCache: '6554Mi' }, {}));
  });

  it('is absent from Ready once the size is stated, although Ceph uses more', async () => {
    const ready = await readyOf(4, { ...BESIDE_CEPH, zfsCache: '6Gi' }, { load: { zfsCache: '6Gi' } });
    expect(ready).to.include('within the tolerance').and.not.include('zfsCache');
  });

  it('is absent from Ready if the nodes use little more than their guests', async () => {
    expect(await readyOf(6, {}, {}))
      .to.include('within the tolerance')
      .and.not.include('zfsCache');
  });

  it('leaves in Ready the nodes that may be nearly full', async () => {
    const ready = await readyOf(7, { base: { memory: '5500Mi' } }, { strategy: 'Optimize' });
    expectAdviceOnce(ready);
    expect(ready).to.include('The memory of pve1, pve2, pve3 may be nearly full');
  });

  it('leads to a size with which a reboot overfills no node beside Ceph', async () => {
    const site = await siteOf(5, BESIDE_CEPH);
    site.maintain({ ...REBOOT, ...MAY_SHUT_DOWN }, { mode: 'DryRun', load: { zfsCache: '14Gi' } });
    let mostPercent = 0;
    for (let step = 0; step < 40; step += 1) {
      await site.pass(0.5);
      mostPercent = Math.max(mostPercent, ...site.memory());
    }
    expect(site.proxmox.cluster.node('pve1').boots).to.equal(1);
    expect(mostPercent).to.be.at.most(94);
  });

  async function previewOf(traits: Partial<NodeDocument>, spec: object) {
    const site = await siteOf(3, traits);
    site.maintain({ ...REBOOT, ...spec, suspend: true });
    await site.pass(3);
    return site.api.all<StoredMaintenance>('NodeMaintenance')[0]?.status?.preview;
  }

  it('is in a preview that shuts guests down for lack of memory', async () => {
    const preview = await previewOf(UNCAPPED, MAY_SHUT_DOWN);
    expect(preview?.guests?.map(({ outcome }) => outcome)).to.include('Shutdown');
    expectAdviceOnce(JSON.stringify(preview));
  });

  it('is in a preview that proposes such a shutdown', async () => {
    const preview = await previewOf(UNCAPPED, {});
    expect(preview?.blockers?.[0]?.message).to.include('shutting down');
    expectAdviceOnce(JSON.stringify(preview));
  });

  it('is absent from a preview in which all guests fit', async () => {
    const preview = await previewOf({ zfsCache: '6Gi' }, MAY_SHUT_DOWN);
    expect(preview?.guests?.map(({ outcome }) => outcome)).to.deep.equal(['Live', 'Live', 'Live']);
    expect(JSON.stringify(preview)).not.to.include('zfsCache');
  });

  it('is in Ready of a maintenance that stalls for lack of memory', async () => {
    const site = await siteOf(3, UNCAPPED);
    const ready = site.maintain(REBOOT);
    await site.pass(3);
    expectAdviceOnce(ready());
  });

  describe('in a command', () => {
    const labs = liveLabs();

    async function outputOf(words: string) {
      const { users: _, ...lab } = labOn8(3, UNCAPPED);
      const { env } = await labs.start(lab);
      const { stdout, stderr } = await runCslb([...words.split(' '), ...policyArguments(labs)], { env });
      return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ');
    }

    for (const words of ['plan', 'check --configured-memory', 'place --memory 16Gi --cpus 2'])
      it(`is the same sentence in cslb ${words}`, async () => expectAdviceOnce(await outputOf(words)));

    it('is absent from cslb place if the guest fits', async () => {
      expect(await outputOf('place --memory 512Mi --cpus 1'))
        .to.include('pve')
        .and.not.include('cslb:')
        .and.not.include('zfsCache');
    });
  });
});
