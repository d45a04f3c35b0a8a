// @extended: It is slow.
import { expect } from 'chai';
import { liveLabs } from '../support/commands/live-lab.ts';
import { MINUTE_MS } from '../support/maintenance/host-world.ts';
import { HA } from '../support/maintenance/ordinary-clusters.ts';
import { BALANCERS, readyMessageOf, withOperator } from '../support/stuck/balance-site.ts';
import { followRemedy } from '../support/stuck/follow-remedy.ts';
import { BONDS, withHiddenCache, withNewNode } from '../support/stuck/one-cause.ts';
import { isRelief } from '../support/stuck/relief.ts';
import { OBSTACLES, type Site, type Size, siteOf, withField } from '../support/stuck/stuck-site.ts';

/** Optimize would move a guest from pve2 to pve3. */
const QUIET = [[6, 2, 1], [2]];
const BUSY = [8, 6, 6, 4, 3];
const UNEVEN = siteOf([BUSY, ...QUIET]);
const BESIDE_CACHE = [BUSY, [6, 4, 1], [6, 4]];
const FULL = siteOf([
  [8, 8, 8, 8],
  [14, 14],
  [14, 14],
]);
const HOT = [4, {}, 2.7] as const;
const LOCAL_HOT = [4, OBSTACLES['local disks'], 3.65] as const;
const TEN_SMALL = Array.from({ length: 10 }, () => [2, {}, 0.05] as const);
const RESTARTS = { migration: { containers: 'Restart' } };

const idleContainers = (count: number, cpu = 0.03) =>
  Array.from({ length: count }, () => [1, OBSTACLES.containers, cpu] as const);

/** Returns a site whose pve1 has other guests, containers by default, and two VMs of one size that HA keeps together. Only Optimize moves those VMs. */
function withHaPair(gib: number, others: readonly Size[], quiet = [[4], [2]]): Site {
  const rules = [
    { name: 'pair', type: 'resource-affinity', affinity: 'positive', resources: ['vm:100', 'vm:101'] },
  ] as const;
  return siteOf([[[gib, HA], [gib, HA], ...others], ...quiet], OBSTACLES.containers, {
    more: { ha: { rules } },
  });
}

const CACHE_ADVICE = /^[^.]*\. Proxmox VE 8 counts a ZFS cache as used memory, (?!.*ZFS cache)/;

const CASES: Readonly<Record<string, readonly [Site, RegExp]>> = {
  'the CPU type that binds the busy node': [
    BONDS['CPU types'](UNEVEN),
    /^5 guests cannot leave pve1.*Choose a CPU type/,
  ],
  'the storage that a third node lacks': [
    withNewNode(siteOf([BUSY, [8, 8, 8]])),
    /pve3.* Enable the storage/,
  ],
  'the storage that a fourth node lacks': [
    withNewNode(
      siteOf([
        [8, 8, 2, 2, 2],
        [8, 8, 2],
        [8, 8, 2],
      ]),
    ),
    /pve4.* Enable the storage/,
  ],
  'the containers that cause most of the load': [
    withHaPair(2, [6, 6, 6, 6]),
    /^Several guests cannot leave pve1.*To let 6 guests move.*Restart/,
  ],
  'shared=1 for bind mounts': [
    BONDS['bind mounts'](UNEVEN),
    /If every node has the same files at that path, add `shared=1`.* Then set `migration.containers: Restart`/,
  ],
  'the CPU type and the local disks that both bind the same VMs': [
    BONDS['CPU types'](BONDS['local disks'](UNEVEN)),
    /Choose a CPU type.* Then set `migration.localDisks: true`/,
  ],
  'the local disks of the VMs that nearly saturate a node with twelve idle containers': [
    siteOf([[LOCAL_HOT, LOCAL_HOT, ...idleContainers(12)], TEN_SMALL, TEN_SMALL], {}, { spec: RESTARTS }),
    /^Several guests cannot leave pve1.*To let 2 guests move.*localDisks/,
  ],
  'a ZFS cache that fills the targets': [withHiddenCache(siteOf(BESIDE_CACHE), '16Gi'), CACHE_ADVICE],
  'a ZFS cache beside a node that is out of CPU': [
    withHiddenCache(
      siteOf([
        [HOT, HOT, HOT],
        [8, 4],
        [8, 4],
      ]),
      '16Gi',
    ),
    CACHE_ADVICE,
  ],
  'a ZFS cache of a tenth of the memory': [
    withHiddenCache(
      siteOf([
        [HOT, HOT, HOT, 11],
        [11, 11],
        [11, 11],
      ]),
      '3277Mi',
    ),
    CACHE_ADVICE,
  ],
};

describe('the first message of a stuck cluster with the default strategy', () => {
  const labs = liveLabs();
  const balance = (site: Site) => BALANCERS['cslb balance'](site, labs.folder);
  const messageOf = async (site: Site) => (await balance(site)).message;

  for (const [cause, [site, says]] of Object.entries(CASES)) {
    it(`names ${cause} and not Optimize, and its remedy brings relief`, async () => {
      const message = await messageOf(site);
      expect(message).to.match(says).and.not.include('Optimize');

      const after = await balance(followRemedy(site, message).site);
      expect(
        after.moves.some((move) => isRelief(site, move)),
        after.message,
      ).to.equal(true);
    });
  }

  it("advises waiting for the busy node's backup, although Optimize would move a guest between quiet nodes", () =>
    withOperator(BONDS.locks(UNEVEN), async (world) => {
      const job = { node: 'pve1', type: 'vzdump', id: '', user: 'root@pam', durationMs: 60 * MINUTE_MS };
      world.simulator().control.runTask(job);
      await world.pass(11 * MINUTE_MS);

      expect(readyMessageOf(world))
        .to.include('Wait until the task or backup is over.')
        .and.not.include('Optimize');
    }));

  for (const [gib, guests, traits] of [
    [26, 'may move', {}],
    [26, 'are containers', OBSTACLES.containers],
    [31, 'may move', {}],
  ] as const) {
    it(`names a VM of ${gib} GiB that alone fills its node, if the guests of the quiet nodes ${guests}`, async () => {
      expect(await messageOf(siteOf([[[gib, {}]], ...QUIET], traits)))
        .to.include("Guest 100 'vm-100' alone uses")
        .and.not.match(/Optimize would|Restart/);
    });
  }

  for (const [situation, site] of [
    ['takes half of the load off the busy node', withHaPair(7, [6, 6])],
    [
      'brings some relief, and the only other remedy takes a device from a VM',
      withHaPair(2, [[24, OBSTACLES.devices]]),
    ],
  ] as const) {
    it(`advises Optimize, and no restart of containers, if that strategy ${situation}`, async () => {
      const message = await messageOf(site);
      expect(message)
        .to.match(/Optimize would take .*strategy: Optimize/)
        .and.not.include('Restart');

      const { moves } = await balance(followRemedy(site, message).site);
      expect(moves.map(({ source }) => source)).to.include('pve1');
    });
  }

  it('advises no tolerance for a node that is out of CPU, because none accepts that', async () => {
    const site = siteOf(
      [[[4, { cpus: 8 }, 8]], [[4, { cpus: 8 }, 5]]],
      {},
      { spec: { weights: { cpu: 1, memory: 20 } } },
    );

    expect(await messageOf(site))
      .to.include('Add CPUs')
      .and.not.include('To accept this');
  });

  it('advises neither restarts nor memory for idle containers beside a VM that saturates their node', async () => {
    const idle = [1, OBSTACLES.containers, 0.04] as const;
    const site = siteOf([
      [[8, { cpus: 8 }, 7.9], idle, idle, idle, idle],
      [4, 4, 4],
      [4, 4, 4],
    ]);

    expect(await messageOf(site))
      .to.include('Add CPUs')
      .and.not.match(/Restart|memory|5 guests/);
  });

  it('advises restarts for many small containers that relieve a node only together', async () => {
    const device = [4, OBSTACLES.devices, 3.2] as const;
    const site = siteOf(
      [[device, device, ...idleContainers(22, 0.07)], [14, 14], [4]],
      {},
      { spec: { strategy: 'Optimize', weights: { cpu: 1, memory: 0 } } },
    );

    expect(await messageOf(site)).to.match(
      /^Several guests cannot leave pve1.*To let 22 guests move.*Restart/,
    );
  });

  it("names the full node's guests, although a modest CPU load could be evened out between the other nodes", async () => {
    const warm = [3, OBSTACLES.containers, 0.4] as const;
    const cool = [4, OBSTACLES.containers, 0.25] as const;
    const large = [15.5, OBSTACLES.containers, 0.1] as const;
    const site = siteOf([[large, large], Array(8).fill(warm), Array(6).fill(cool)]);

    expect(await messageOf(site))
      .to.include('cannot leave pve1')
      .and.not.include('cannot leave pve2');
  });

  it('names the guests that stay on a drained node before those of a full node', async () => {
    const spec = { strategy: 'Optimize', placement: { drainNodes: ['pve1'] } };
    const site = siteOf(
      [
        [14, 14],
        [10, 10, 10],
        [8, 8, 8, 7.5],
      ],
      {},
      { spec },
    );

    expect(await messageOf(site)).to.match(/^2 guests cannot leave pve1/);
  });

  it('says first how to accept nodes that are nearly even', async () => {
    const site = siteOf([
      [8, 8, 7, 6.5],
      [7, 7, 7, 6],
      [7, 7, 7, 6],
    ]);
    const message = await messageOf(site);

    expect(message).to.include(
      'To accept the imbalance, raise the tolerance above the present imbalance. Otherwise, add memory',
    );
    expect((await balance(followRemedy(site, message).site)).kind).to.equal('Accepted');
  });

  it('names a ZFS cache, and then the restart of containers, if both are needed', async () => {
    const site = withHiddenCache(siteOf(BESIDE_CACHE, OBSTACLES.containers), '16Gi');

    expect(await messageOf(site)).to.match(CACHE_ADVICE);
    expect(await messageOf(withField(site, 'load.zfsCache', '16Gi'))).to.include('containers: Restart');
  });

  it('names a ZFS cache, although Optimize would move a guest because of the false figures', async () => {
    const site = withHiddenCache(
      withHaPair(
        2,
        [
          [5, {}],
          [18, OBSTACLES.devices],
        ],
        [[23], [23]],
      ),
      '4Gi',
    );
    const message = await messageOf(site);

    expect(message).to.match(CACHE_ADVICE).and.not.include('Optimize');
    const { moves } = await balance(followRemedy(site, message).site);
    expect(moves.map(({ source }) => source)).to.include('pve1');
  });

  it('names a ZFS cache without which the cluster is balanced', async () => {
    const site = withHiddenCache(siteOf([[14], [10], [10]]), '16Gi');
    const message = await messageOf(site);

    expect(message).to.match(CACHE_ADVICE);
    expect((await balance(followRemedy(site, message).site)).kind).to.equal('Accepted');
  });

  for (const [situation, site] of [
    ['guests fill the nodes', withHiddenCache(FULL, '1Mi')],
    [
      'the policy denies a cache',
      withField(withHiddenCache(siteOf(BESIDE_CACHE), '16Gi'), 'load.zfsCache', '1Mi'),
    ],
  ] as const) {
    it(`asks for memory on Proxmox VE 8 if ${situation}`, async () => {
      expect(await messageOf(site))
        .to.include('Add memory to')
        .and.not.include('ZFS');
    });
  }

  it('advises `pct unmount` for containers that `pct mount` has locked', async () => {
    expect(await messageOf(siteOf([BUSY, ...QUIET], { type: 'lxc', lock: 'mounted' }, { spec: RESTARTS })))
      .to.match(/run `pct unmount 10\d` on pve1/)
      .and.not.include('unlock');
  });

  for (const spec of [{ load: { window: '5m' } }, { weights: { cpu: 0, memory: 100 } }]) {
    it(`does not call the operator a command if the policy sets ${Object.keys(spec)}`, async () => {
      const site = { ...FULL, spec: { ...spec, ...(spec.load && { strategy: 'Optimize' }) } };

      expect((await BALANCERS['the operator'](site)).message)
        .to.include('Add memory to pve2')
        .and.not.match(/command|No exchange of guests was tried/);
    });
  }
});
