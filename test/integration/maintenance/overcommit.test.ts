// @extended: It is slow.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { balancePolicy } from '../../support/lab/lab-objects.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const using = (memory: string) => ({ uptime: '900h', demand: { cpu: 0.05, memory } });
const hosts = (memory: string) => ({
  nodes: nodes(3, 4, memory).map((node) => ({ ...node, base: { cpu: 0.1, memory: '1300Mi' } })),
});

/** On nodes of 8 GiB, the limits of 100 and of either node's guests add up to 10 GiB. They use 2 GiB. */
const generousLimits = (guest: typeof vm) => [
  guest(100, 'pve1', 4, using('1Gi')),
  ...[200, 201, 202, 300, 301, 302].map((vmid) =>
    guest(vmid, `pve${Math.floor(vmid / 100)}`, 2, using('300Mi')),
  ),
];

describe('placement.overcommit in cslb drain and cslb reboot', function () {
  this.timeout(120_000);
  const labs = liveLabs();
  const openLab = patchNightLabs();

  async function run(words: string, guests: readonly GuestDocument[], memory: string, spec?: object) {
    const { cslb, nodeOf } = await openLab(ordinaryCluster(guests, hosts(memory)));
    const policy = spec && JSON.stringify(balancePolicy({ name: 'lab', namespace: 'lab' }, spec));
    const flags = policy ? ` --policy ${labs.save('policy.yaml', policy)}` : '';
    const { code, text } = await cslb(`${words} --restart-containers --yes${flags}`);
    expect(code, text).to.equal(0);
    const away = guests.filter(({ vmid, node }) => nodeOf(vmid) !== node).map(({ vmid }) => vmid);
    return { text, away, nodeOf };
  }

  it('restarts no container of another node for the default limit', async () => {
    const { text, away } = await run('drain pve1', generousLimits(container), '8Gi');
    expect(away).to.deep.equal([100]);
    expect(text).not.to.include('rule');
  });

  /** On nodes of 32 GiB, the use of 100 fits beside the idle VM 200, but its size fits only if a guest leaves pve3. */
  const besideIdleVm = (traits: Partial<GuestDocument>, ...smallGuests: readonly GuestDocument[]) => [
    vm(100, 'pve1', 16, using('15000Mi')),
    vm(200, 'pve2', 20, { ...using('8000Mi'), ...traits }),
    vm(300, 'pve3', 10, { ...using('9500Mi'), ...traits }),
    ...smallGuests,
  ];
  const localDisk = (size: string) => ({ disks: [{ storage: 'zfs', size }] });

  for (const [disks, traits] of [
    ['shared disks', {}],
    ['a small local disk', localDisk('16Gi')],
  ] as const) {
    it(`moves another node's VM with ${disks} if an idle VM would otherwise lose the room to grow`, async () => {
      const guests = besideIdleVm(traits, vm(301, 'pve3', 8, { ...using('7500Mi'), ...traits }));
      const { text, away, nodeOf } = await run('drain pve1 --copy-local-disks', guests, '32Gi');
      expect(nodeOf(100)).not.to.equal(nodeOf(200));
      expect(away).to.have.lengthOf(2);
      expect(text).to.include('moves to make room there for another guest').and.not.include('rule');
    });
  }

  for (const [neighbour, small] of [
    ['another such VM', vm(301, 'pve3', 8, { ...using('7500Mi'), ...localDisk('250Gi') })],
    ['a container that is spared', container(301, 'pve3', 8, using('7500Mi'))],
  ] as const) {
    it(`copies no large VM of another node for the default limit, beside ${neighbour}`, async () => {
      const guests = besideIdleVm(localDisk('250Gi'), small);
      expect((await run('drain pve1 --copy-local-disks', guests, '32Gi')).away).to.deep.equal([100]);
    });
  }

  for (const [kind, guest] of [
    ['containers', container],
    ['VMs', vm],
  ] as const) {
    it(`returns all ${kind} whose use fits, although their limits exceed their home${searchUnless(kind === 'containers')}`, async () => {
      const guests = [100, 101, 102, 103, 104, 105].map((vmid) => guest(vmid, 'pve1', 4, using('800Mi')));
      const { text, away } = await run('reboot pve1 --return', guests, '16Gi');
      expect(away).to.deep.equal([]);
      expect(text).not.to.include('not return');
    });
  }

  it('moves a container of another node for a chosen limit, and names that limit instead of a rule', async () => {
    const spec = { placement: { overcommit: { memory: '101%' } } };
    const { text, away } = await run('drain pve1', generousLimits(container), '8Gi', spec);
    expect(away).to.have.lengthOf(2);
    expect(text).to.include('moves to make room there within placement.overcommit').and.not.include('rule');
  });

  it('blames a rule for the move of a guest that this rule wants elsewhere', async () => {
    const rules = [{ name: 'there', type: 'Pin', guests: { vmids: [200] }, nodes: ['pve3'] }];
    const guests = [vm(100, 'pve1', 1), vm(200, 'pve2', 1), vm(201, 'pve2', 4)];
    const { text, away } = await run('drain pve1', guests, '16Gi', {
      strategy: 'Optimize',
      placement: { rules },
    });
    expect(away).to.deep.equal([100, 200]);
    expect(text).to.include('it is on pve2, and moves because of a placement rule');
  });

  it('still moves a guest of another node if memory in use requires it', async () => {
    const guests = [
      vm(100, 'pve1', 9, using('8Gi')),
      ...[200, 201, 300, 301].map((vmid) => container(vmid, `pve${Math.floor(vmid / 100)}`, 8, using('3Gi'))),
    ];
    const { text, away } = await run('drain pve1', guests, '16Gi');
    expect(away).to.have.lengthOf(2);
    expect(text).to.include('moves to make room there for another guest').and.not.include('overcommit');
  });

  it('sends an idle VM to the node that can hold its whole size, although that node uses more', async () => {
    const guests = [
      vm(100, 'pve1', 8, using('1Gi')),
      vm(200, 'pve2', 12, using('1Gi')),
      vm(300, 'pve3', 6, using('5Gi')),
    ];
    const { nodeOf, away } = await run('drain pve1', guests, '16Gi');
    expect([away, nodeOf(100)]).to.deep.equal([[100], 'pve3']);
  });
});

describe('the default placement.overcommit in a NodeMaintenance', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();
  const DRAIN = { action: 'Drain', nodes: ['pve1'], migration: { containers: 'Restart' } };

  for (const [peakGib, target] of [
    [1, 'pve2'],
    [11, 'pve3'],
  ] as const)
    it(`sends a VM to ${target} if a container of pve2 with a large limit has used ${peakGib} GiB`, async () => {
      const steps = [
        { at: '0m', value: `${peakGib}Gi` },
        { at: '120m', value: '1Gi' },
      ];
      const guests = [
        vm(100, 'pve1', 8, using('4Gi')),
        container(200, 'pve2', 12, { uptime: '900h', demand: { cpu: 0.05, memory: { steps } } }),
        vm(300, 'pve3', 6, using('5Gi')),
      ];
      const site = await openSite(guests, hosts('16Gi'));
      await site.pass(300);
      site.maintain(DRAIN);
      await site.complete();
      expect(site.migrations.map((each) => [each.vmid, each.target])).to.deep.equal([[100, target]]);
    });

  it('restarts no container of another node if the histories cannot be read', async () => {
    const site = await openSite(generousLimits(container), hosts('8Gi'));
    site.failingPaths.push(/lxc\/\d+\/rrddata/);
    site.maintain(DRAIN);
    await site.complete();
    expect(site.migrations.map(({ vmid }) => vmid)).to.deep.equal([100]);
  });
});
