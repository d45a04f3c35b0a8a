// @extended: It is slow.
import { expect } from 'chai';
import type { GuestDocument } from '../../simulator/scenario/guest-document.ts';
import { type AdviceWorld, NAMESPACE } from '../support/advice/advice-world.ts';
import { readerOf } from '../support/advice/reader.ts';
import { liveLabs } from '../support/commands/live-lab.ts';
import { MINUTE_MS } from '../support/maintenance/host-world.ts';
import { searchUnless } from '../support/properties/searches.ts';
import { hasMigrated, readyMessageOf, runOnSite, withOperator } from '../support/stuck/balance-site.ts';
import { OBSTACLES, type Site, siteOf } from '../support/stuck/stuck-site.ts';

const SHORTEST = { tolerance: '15%', weights: { cpu: 1, memory: 1 }, exclusions: { vmids: [100] } };

/** Returns a site with the shortest policy. Its first guest is an excluded router. */
function routerSite(
  sizes: readonly number[][],
  traits: Partial<GuestDocument> = {},
  spec: Site['spec'] = {},
) {
  return siteOf(sizes, traits, { spec: { ...SHORTEST, ...spec } });
}

const UNEVEN = [[2, 8, 8, 4, 4], [8], [4]];
/** Only the router would fit on another node. */
const FULL = [
  [1, 8, 8, 8, 7],
  [13, 14],
  [13, 14],
];

async function outputOf(world: AdviceWorld, command: string): Promise<string> {
  return (await world.kubectlCslb([command, 'lab', '--namespace', NAMESPACE])).stdout;
}

describe('the message of a cluster in which nothing moves', () => {
  const labs = liveLabs();
  const evaluated = (site: Site, check: (world: AdviceWorld) => Promise<unknown>) =>
    withOperator(site, async (world) => {
      await world.pass(MINUTE_MS);
      await check(world);
    });
  const dryRun = async (site: Site) => (await runOnSite(site, labs.folder, ['balance', '--dry-run'])).stdout;

  it('blames the local disks, and neither the excluded router nor another mode @core', async () => {
    const site = routerSite(UNEVEN, OBSTACLES['local disks'], { mode: 'DryRun' });
    const expected =
      /^Several guests cannot leave pve1, such as vm-10\d \(10\d\): it has disks on local storage\. To let 6 guests move, set `migration.localDisks: true` \(each move copies the disks\)\. The imbalance of [\d.]+% exceeds the tolerance of 15.0%\. This is a dry run\.\n?$/;

    expect(await dryRun(site)).to.match(expected);
    await evaluated(site, async (world) => {
      expect(readyMessageOf(world)).to.match(expected);
      expect(await outputOf(world, 'plan')).to.match(
        /Several guests cannot leave.*1 is excluded.*Guest 101 \(LocalDisk\)/s,
      );
    });
  });

  for (const [guests, traits] of [
    ['may move', {}],
    ['are containers', OBSTACLES.containers],
  ] as const) {
    it(`asks for memory and for no setting if the nodes are full and their guests ${guests}`, async () => {
      const site = routerSite(FULL, traits);

      for (const command of ['plan', 'balance']) {
        expect((await runOnSite(site, labs.folder, [command])).stdout.replaceAll('\n', ' '))
          .to.include('Add memory to pve2')
          .and.not.match(/raise the tolerance|To let|To allow the move, remove that exclusion/);
      }
    });
  }

  for (const [setting, spec, remedy] of [
    ['a reserve', { placement: { reserve: { memory: '80%' } } }, 'lower placement.reserve'],
    [
      'a low threshold',
      { strategy: 'Optimize', relieveAbove: { memory: '20%' } },
      'raise relieveAbove.memory',
    ],
    [
      'an exclusion of all VMs',
      { exclusions: { types: ['qemu'] } },
      'To allow the move, remove that exclusion',
    ],
    [
      'a Pin',
      {
        placement: {
          rules: [{ name: 'home', type: 'Pin', nodes: ['pve1'], guests: { vmids: [101, 102, 103, 104] } }],
        },
      },
      'Add nodes to the rule',
    ],
  ] as const) {
    it(`names ${setting} that keeps the guests from other nodes`, async () => {
      expect(await dryRun(routerSite(UNEVEN, {}, spec))).to.include(remedy);
    });
  }

  it("names HA's own balancer, and how to turn it off", async () => {
    const site = { ...routerSite(UNEVEN, OBSTACLES["HA's balancer"]), hasHaBalancer: true };

    expect(await dryRun(site)).to.match(/^5 guests cannot leave pve1.* Turn off `ha-auto-rebalance`/);
  });

  it('prints the command that removes a leftover lock, after which the operator migrates the guest @search', () =>
    evaluated(routerSite(UNEVEN, OBSTACLES.locks, { strategy: 'Optimize' }), async (world) => {
      await readerOf(readyMessageOf(world), world).runsOnNode('qm unlock');

      expect(await world.pass(20 * MINUTE_MS, () => hasMigrated(world))).to.equal(true);
    }));

  for (const strategy of ['Cslb', 'Optimize'] as const) {
    for (const [node, sizes] of [
      ['a full node', [9, 9, 9]],
      ['the busiest node', [7, 7, 7]],
    ] as const) {
      const runsInCi = (strategy === 'Cslb') === (node === 'a full node');

      it(`names the lock of the only guest that could relieve ${node} with ${strategy}, and not the others' devices${searchUnless(runsInCi)}`, async () => {
        const guests = [[...sizes, [4, OBSTACLES.locks]], [[4, {}]], [[4, {}]]] as const;
        const site = siteOf(guests, OBSTACLES.devices, { spec: { strategy } });

        expect(await dryRun(site))
          .to.include('`qm unlock 103`')
          .and.not.include('Remove the device');
        await evaluated(site, async (world) => {
          await readerOf(readyMessageOf(world), world).runsOnNode('qm unlock');
          expect(await world.pass(20 * MINUTE_MS, () => hasMigrated(world))).to.equal(true);
        });
      });
    }
  }

  it('advises waiting, and never unlocking, while a backup job runs on the node', () =>
    evaluated(routerSite(UNEVEN, OBSTACLES.locks), async (world) => {
      const job = { node: 'pve1', type: 'vzdump', id: '', user: 'root@pam', durationMs: 60 * MINUTE_MS };
      world.simulator().control.runTask(job);
      await world.pass(6 * MINUTE_MS);

      expect(readyMessageOf(world))
        .to.include('Wait until the task or backup is over.')
        .and.not.include('unlock');
    }));

  it('names the next cause at the next evaluation once the devices are removed', () =>
    evaluated(routerSite(UNEVEN, { ...OBSTACLES.devices, ...OBSTACLES['local disks'] }), async (world) => {
      expect(readyMessageOf(world)).to.include('Remove the device');

      for (const vmid of [101, 102, 103, 104])
        world.simulator().control.configureGuest(vmid, { hostpci0: undefined });
      await world.pass(6 * MINUTE_MS);

      expect(readyMessageOf(world)).to.include('set `migration.localDisks: true`');
    }));

  it('names the next cause at the next evaluation once memory is free', () =>
    evaluated(routerSite(FULL, OBSTACLES.containers), async (world) => {
      expect(readyMessageOf(world)).to.include('Add memory to pve2, or stop guests there');

      world.simulator().control.setGuestStatus(201, 'stopped');
      await world.pass(6 * MINUTE_MS);

      expect(readyMessageOf(world)).to.include('set `migration.containers: Restart`');
      expect(hasMigrated(world), 'a migration of a trial plan').to.equal(false);
    }));
});

describe('a mistyped exclusion', () => {
  const labs = liveLabs();

  function expectOneWarning(output: string): void {
    expect(output).to.match(
      /^Warning: In [\w. ]*exclusions, `names` has an entry that matches no guest:\svm_\*\.$/m,
    );
    expect(output.split('vm_*'), output).to.have.lengthOf(2);
  }

  for (const [plan, traits] of [
    ['has migrations', {}],
    ['is empty', OBSTACLES.containers],
  ] as const) {
    const site = routerSite(UNEVEN, traits, { mode: 'DryRun', exclusions: { names: ['vm_*'] } });

    it(`is one warning on its own line in cslb if the plan ${plan}`, async () => {
      for (const command of ['plan', 'balance']) {
        const { stdout, stderr } = await runOnSite(site, labs.folder, [command]);
        expectOneWarning(stdout + stderr);
      }
    });

    it(`is one warning on its own line in kubectl cslb, and stays in Ready, if the plan ${plan}`, () =>
      withOperator(site, async (world) => {
        await world.pass(MINUTE_MS);

        for (const command of ['plan', 'status']) expectOneWarning(await outputOf(world, command));
        expect(readyMessageOf(world)).to.include('Warning: In spec.exclusions');
      }));
  }
});
