import { expect } from 'chai';
import type { GuestDocument } from '../../simulator/scenario/guest-document.ts';
import { liveLabs } from '../support/commands/live-lab.ts';
import { HA } from '../support/maintenance/ordinary-clusters.ts';
import { BALANCERS } from '../support/stuck/balance-site.ts';
import { OBSTACLES, type Site, usedVm } from '../support/stuck/stuck-site.ts';

type Traits = Partial<GuestDocument>;
/** A guest's memory in GiB, with its own traits and its busy CPUs. */
type Size = number | readonly [number, Traits, number?];

/** Returns nodes of 32 GiB with these guests. The VMIDs of pve1 begin at 100, and those of pve2 at 200. */
function siteOf(sizes: readonly (readonly Size[])[], traits: Traits = {}, rest: Partial<Site> = {}): Site {
  const guests = sizes.flatMap((onNode, node) =>
    onNode.map((size, at) => {
      const [gib, own = traits, cpu] = typeof size === 'number' ? [size] : size;
      return usedVm(100 * (node + 1) + at, `pve${node + 1}`, gib, own, cpu);
    }),
  );
  return {
    nodes: sizes.map((_, at) => ({ name: `pve${at + 1}`, cpus: 8, gib: 32 })),
    guests,
    spec: {},
    ...rest,
  };
}

const UNEVEN = [[2, 8, 8, 4, 4], [8], [4]];
const ON_PVE1 = [100, 101, 102, 103, 104];
/** No guest of pve1 fits on pve2. */
const TWO_FULL = [
  [8, 8, 8, 8],
  [14, 14],
];
const BUSY = [14, {}, 3.5] as const;

const withSpec = (spec: Site['spec']) => (site: Site) => ({ ...site, spec });
const withMore = (more: NonNullable<Site['more']>) => (site: Site) => ({ ...site, more });
const largerPve2 = (site: Site) => ({
  ...site,
  nodes: site.nodes.map((node) => (node.name === 'pve2' ? { ...node, gib: 64 } : node)),
});

interface Case {
  readonly site: Site;
  readonly says: RegExp;
  readonly follow: (site: Site) => Site;
}

const CASES: Readonly<Record<string, Case>> = {
  'the exclusion of the only node with room': {
    site: siteOf([...TWO_FULL, [2]], {}, { spec: { exclusions: { nodes: ['pve3'] } } }),
    says: /^Guests of pve\d would find room on pve3, but it is excluded\. Remove pve3 from the exclusions/,
    follow: withSpec({}),
  },
  'a finished drain of the only node with room': {
    site: siteOf([...TWO_FULL, []], {}, { spec: { placement: { drainNodes: ['pve3'] } } }),
    says: /pve3 is listed in drainNodes\. Once pve3 may run guests again, remove it from placement\.drainNodes/,
    follow: withSpec({}),
  },
  'the exclusion of all guests that would fit': {
    site: siteOf([[20, 4, 4, 4], [22], [22]], {}, { spec: { exclusions: { vmids: [101, 102, 103] } } }),
    says: /^3 guests cannot leave pve1.*: excluded by VMID\. Change the exclusions/,
    follow: withSpec({}),
  },
  "HA's positive affinity of all guests of a node": {
    site: siteOf(UNEVEN, HA, {
      more: {
        ha: {
          rules: [
            {
              name: 'app',
              type: 'resource-affinity',
              affinity: 'positive',
              resources: ON_PVE1.map((vmid) => `vm:${vmid}`),
            },
          ],
        },
      },
    }),
    says: /its HA rule 'app' keeps 5 guests together.*\. Take guests out of that HA rule/,
    follow: withMore({}),
  },
  'paused guests': {
    site: siteOf(UNEVEN, { status: 'paused' }),
    says: /^5 guests cannot leave pve1.*paused\. Resume the guest/,
    follow: () => siteOf(UNEVEN),
  },
  'a backup job of one node, with a remedy that keeps the backups': {
    site: siteOf(UNEVEN, {}, { more: { backupJobs: [{ id: 'nightly', node: 'pve1', guests: ON_PVE1 }] } }),
    says: /its backups would stop.*\. Set the backup job's node to "All"/,
    follow: withMore({ backupJobs: [{ id: 'nightly', guests: ON_PVE1 }] }),
  },
  'replicated disks, without asking for copies of whole disks': {
    site: siteOf(UNEVEN, OBSTACLES['local disks'], {
      more: { replication: ON_PVE1.map((guest) => ({ guest, target: 'pve2' })) },
    }),
    says: /To let 5 guests move, set `migration.replicatedDisks: true` \([^)]*\)\./,
    follow: withSpec({ migration: { replicatedDisks: true } }),
  },
  'five containers rather than a small locked VM': {
    site: siteOf([[[1, OBSTACLES.locks], 8, 8, 8, 4, 2], [8], [8]], OBSTACLES.containers),
    says: /^5 guests cannot leave pve1.*set `migration.containers: Restart`/,
    follow: withSpec({ migration: { containers: 'Restart' } }),
  },
  'memory rather than CPUs if the busy targets lack memory': {
    site: siteOf([
      [8, 8, 8, 8],
      [BUSY, BUSY],
      [BUSY, BUSY],
    ]),
    says: /pve2 has no room for its memory\. No setting helps.*: add memory to pve2, or stop guests there/,
    follow: (site) => ({ ...site, guests: site.guests.filter(({ node }) => node !== 'pve2') }),
  },
  'a target that is too small, without advising to stop its guests': {
    site: siteOf([[31.5], [2], [2]]),
    says: /add memory to pve2, which is too small for that guest even when empty\./,
    follow: largerPve2,
  },
  'a dominant VM rather than a rule on a quiet node': {
    site: siteOf(
      [[24], [2, 2], [4]],
      {},
      {
        spec: { placement: { rules: [{ name: 'pair', type: 'Affinity', guests: { vmids: [200, 201] } }] } },
      },
    ),
    says: /^Guest 100 'vm-100' alone uses .* raise the tolerance/,
    follow: (site) => ({ ...site, spec: { ...site.spec, tolerance: '100%' } }),
  },
};

describe('the cause that a stuck cluster is told', () => {
  const labs = liveLabs();

  for (const [balancer, balance] of Object.entries(BALANCERS)) {
    for (const strategy of ['Cslb', 'Optimize']) {
      const run = (site: Site) => balance({ ...site, spec: { ...site.spec, strategy } }, labs.folder);
      const tier = balancer === 'cslb balance' && strategy === 'Cslb' ? '' : ' @extended';

      for (const [cause, { site, says, follow }] of Object.entries(CASES)) {
        it(`is ${cause}, and its remedy works for ${balancer} with ${strategy}${tier}`, async () => {
          expect((await run(site)).message).to.match(says);

          const { kind, message } = await run(follow(site));
          expect(kind, message).not.to.equal('Stuck');
        });
      }
    }
  }

  const messageOf = async (site: Site) => (await BALANCERS['cslb balance'](site, labs.folder)).message;

  it('does not deny Optimize to a drain that needs both memory and Optimize', async () => {
    const site = siteOf(
      [
        [8, 8, 8],
        [14, 14],
        [14, 14],
      ],
      {},
      { spec: { placement: { drainNodes: ['pve1'] } } },
    );

    expect(await messageOf(site)).to.match(/\. Add memory to pve2.* Only Optimize repairs that/);
  });

  it('is placement.failures if every migration would take the room that HA needs for a large VM', async () => {
    const spec = { strategy: 'Optimize' };
    const site = siteOf([[[24, HA]], [12, 12], []], {}, { spec });

    expect(await messageOf({ ...site, spec: { ...spec, placement: { failures: 1 } } })).to.include(
      'To balance at that risk, remove placement.failures.',
    );
    expect(await messageOf(site)).to.include('migration succeeded');
  });

  it('includes the absent node that leaves Cslb with only two', async () => {
    const site = siteOf([...UNEVEN.slice(0, 2), []]);
    const nodes = site.nodes.map((node) => ({ ...node, maintenance: node.name === 'pve3' }));

    expect(await messageOf({ ...site, nodes })).to.match(/only two nodes.*, and pve3 is not available\./);
  });

  it('is never a pause that a task with a lock may have caused', async () => {
    expect(await messageOf(siteOf(UNEVEN, { status: 'paused', ...OBSTACLES.locks }))).not.to.include(
      'Resume',
    );
  });
});
