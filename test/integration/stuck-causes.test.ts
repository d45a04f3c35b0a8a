// @extended: It is slow.
import { expect } from 'chai';
import { liveLabs } from '../support/commands/live-lab.ts';
import { HA } from '../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../support/properties/searches.ts';
import { BALANCERS } from '../support/stuck/balance-site.ts';
import { OBSTACLES, type Site, siteOf, withField, withHaRule, withPin } from '../support/stuck/stuck-site.ts';

const UNEVEN = [[2, 8, 8, 4, 4], [8], [4]];
const ON_PVE1 = [100, 101, 102, 103, 104];
/** No guest of pve1 fits on pve2. */
const TWO_FULL = [
  [8, 8, 8, 8],
  [14, 14],
];
const BUSY = [14, {}, 3.5] as const;

const LOCAL_CONTAINER = { ...OBSTACLES.containers, ...OBSTACLES['local disks'] };
/** Only pve3 has room for the guests of the other nodes. */
const ONE_WITH_ROOM = [...TWO_FULL, [2]];
const WITHOUT_ROOM = [100, 101, 102, 103, 200, 201];
/** The first guest of pve1 would relieve that node, and is the only one that fits elsewhere. */
const ONE_FITS = (traits = {}) =>
  siteOf([
    [[4, traits], 14, 14],
    [12, 12],
    [12, 12],
  ]);

const withNode = (site: Site, name: string, change: object): Site => ({
  ...site,
  nodes: site.nodes.map((node) => (node.name === name ? { ...node, ...change } : node)),
});
const withSpec = (spec: Site['spec']) => (site: Site) => ({ ...site, spec });
const withMore = (more: NonNullable<Site['more']>) => (site: Site) => ({ ...site, more });

interface Case {
  readonly site: Site;
  readonly says: RegExp;
  readonly follow: (site: Site) => Site;
}

const CASES: Readonly<Record<string, Case>> = {
  'the exclusion of the only node with room': {
    site: siteOf(ONE_WITH_ROOM, {}, { spec: { exclusions: { nodes: ['pve3'] } } }),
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
    says: /^4 guests cannot leave pve1.*: excluded by VMID\. To allow the move, remove that exclusion/,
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
    says: /^5 guests cannot leave pve1.*its HA rule 'app' keeps 5 guests together\. Take guests out of that HA rule/,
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
    says: /^(6 guests cannot leave pve1.*To let more|Several guests cannot leave pve1.*To let 7) guests move, set `migration.containers: Restart`/,
    follow: withSpec({ migration: { containers: 'Restart' } }),
  },
  'memory rather than CPUs if the busy targets lack memory': {
    site: siteOf([
      [8, 8, 8, 8],
      [BUSY, BUSY],
      [BUSY, BUSY],
    ]),
    says: /pve2 has no room for its memory\. Add memory to pve2, or stop guests there/,
    follow: (site) => ({ ...site, guests: site.guests.filter(({ node }) => node !== 'pve2') }),
  },
  'a target that is too small, without advising to stop its guests': {
    site: siteOf([[31.5], [2], [2]]),
    says: /Add memory to pve2, which is too small for that guest even when empty\./,
    follow: (site) => withNode(site, 'pve2', { gib: 64 }),
  },
  "small containers rather than a large VM's device": {
    site: siteOf(
      [[[16, { ...OBSTACLES.devices, ...OBSTACLES['local disks'] }, 1], 2, 2, 2], [2], [2]],
      LOCAL_CONTAINER,
    ),
    says: /^Several guests cannot leave pve1.*To let 5 guests move, set `migration.containers: Restart`.* and `migration.localDisks: true`/,
    follow: withSpec({ migration: { containers: 'Restart', localDisks: true } }),
  },
  "four VMs' devices rather than one small container": {
    site: siteOf([[[2, OBSTACLES.containers], 6, 6, 6, 6], [4], [4]], OBSTACLES.devices),
    says: /^5 guests cannot leave pve1.*Remove the device/,
    follow: () => siteOf([[[2, OBSTACLES.containers], 6, 6, 6, 6], [4], [4]]),
  },
  'a Pin that rules out the only node with room': {
    site: withPin(siteOf(ONE_WITH_ROOM), WITHOUT_ROOM, ['pve1', 'pve2']),
    says: /^\d guests cannot leave.*rule 'home' of the policy does not allow pve3\. Add nodes to the rule/,
    follow: withSpec({}),
  },
  'an HA rule that rules out the only node with room': {
    site: withHaRule(siteOf(ONE_WITH_ROOM), WITHOUT_ROOM, ['pve1', 'pve2']),
    says: /^\d guests cannot leave.*its HA rule 'home' does not allow pve3\. Change the HA rule/,
    follow: withMore({}),
  },
  "the absence of a rule's other node": {
    site: withNode(withHaRule(siteOf([[2, 8, 8, 4, 4], [], [8], [4]]), ON_PVE1, ['pve1', 'pve2']), 'pve2', {
      maintenance: true,
    }),
    says: /its HA rule 'home' does not allow pve\d\. Bring pve2 back into service, which the rule allows\./,
    follow: (site) => withNode(site, 'pve2', { maintenance: false }),
  },
  'memory rather than a Pin without which the guests would fit nowhere either': {
    site: withPin(siteOf([...TWO_FULL, [14, 14]]), [100, 101, 102, 103]),
    says: /Add memory to pve1, or stop guests there/,
    follow: (site) => withNode(site, 'pve1', { gib: 36 }),
  },
  'the exclusion of one small guest that would relieve a full node': {
    site: withField(ONE_FITS(), 'exclusions.vmids', [100]),
    says: /^vm-100 \(100\) cannot leave pve1: excluded by VMID\. To allow the move, remove that exclusion/,
    follow: withSpec({}),
  },
  'the device of one small guest that would relieve a full node': {
    site: ONE_FITS(OBSTACLES.devices),
    says: /^vm-100 \(100\) cannot leave pve1.*Remove the device/,
    follow: () => ONE_FITS(),
  },
  "a Pin on the busiest node rather than another node's devices": {
    site: withPin(
      siteOf([
        [8, 8, 8, 4],
        [
          [4, OBSTACLES.devices],
          [4, OBSTACLES.devices],
          [4, OBSTACLES.devices],
        ],
        [],
      ]),
      [100, 101, 102, 103],
    ),
    says: /^4 guests cannot leave pve1.*Add nodes to the rule/,
    follow: withSpec({}),
  },
  'small containers rather than the exclusion of a large VM': {
    site: withField(
      siteOf([[[16, {}, 1], 2, 2, 2], [2], [2]], OBSTACLES.containers),
      'exclusions.vmids',
      [100],
    ),
    says: /^Several guests cannot leave pve1.*To let 5 guests move, set `migration.containers: Restart`/,
    follow: (site) => withField(site, 'migration.containers', 'Restart'),
  },
  "the memory of a VM's own node if its device keeps it there anyway": {
    site: siteOf([[[31, OBSTACLES.devices]], [8, 8], [8, 4]]),
    says: /Add memory to pve1, or stop guests there/,
    follow: (site) => withNode(site, 'pve1', { gib: 64 }),
  },
  'the architecture of the only node with room': {
    site: withNode(siteOf([[8, 8, 4, 4, 2], [14, 12], []], OBSTACLES.containers), 'pve3', {
      architecture: 'aarch64',
    }),
    says: /^Guests of pve1 cannot run on pve3, whose architecture is aarch64\. Add pve3 to the exclusions/,
    follow: withSpec({ strategy: 'Optimize', exclusions: { nodes: ['pve3'] } }),
  },
  'a minimum gain that no plan reaches': {
    site: siteOf(
      [[8, 8, 2], [8], [8]],
      {},
      { spec: { tolerance: '5%', stabilization: { minimumGain: '90%' } } },
    ),
    says: /gains [\d.]+ points, less than stabilization\.minimumGain.* lower minimumGain/,
    follow: withSpec({ tolerance: '5%' }),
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

describe('the message about a stuck cluster', () => {
  const labs = liveLabs();

  for (const [balancer, balance] of Object.entries(BALANCERS)) {
    for (const [turn, strategy] of ['Cslb', 'Optimize'].entries()) {
      const run = (site: Site) => balance({ ...site, spec: { ...site.spec, strategy } }, labs.folder);

      for (const [index, [cause, { site, says, follow }]] of Object.entries(CASES).entries()) {
        // In CI, the strategies take turns. The command has the operator's planner and costs less, so the operator gets four cases.
        const tier = searchUnless(index % 2 === turn && (balancer !== 'the operator' || index < 4));

        it(`names ${cause}, with a remedy that works for ${balancer} with ${strategy}${tier}`, async () => {
          expect((await run(site)).message).to.match(says);

          const { kind, message } = await run(follow(site));
          expect(kind, message).not.to.equal('Stuck');
        });
      }
    }
  }

  const messageOf = async (site: Site) => (await BALANCERS['cslb balance'](site, labs.folder)).message;

  it('advises both more memory and Optimize if a drain needs both', async () => {
    const site = siteOf(
      [
        [8, 8, 8],
        [14, 14],
        [14, 14],
      ],
      {},
      { spec: { placement: { drainNodes: ['pve1'] } } },
    );

    expect(await messageOf(site)).to.match(
      /\. Add memory to pve2.* The strategy Cslb moves guests only to even out the load, so switch to Optimize/,
    );
  });

  it('names placement.failures if every migration would take the room that HA needs for a large VM', async () => {
    const spec = { strategy: 'Optimize' };
    const site = siteOf([[[24, HA]], [12, 12], []], {}, { spec });

    expect(await messageOf({ ...site, spec: { ...spec, placement: { failures: 1 } } })).to.include(
      'To balance at that risk, remove placement.failures.',
    );
    expect(await messageOf(site)).to.include('migration succeeded');
  });

  it("names the guests' exclusion first, and then the node's, if excluded guests fit only on an excluded node", async () => {
    const site = withField(siteOf(ONE_WITH_ROOM), 'exclusions.nodes', ['pve3']);
    const both = withField(site, 'exclusions.vmids', WITHOUT_ROOM);

    expect(await messageOf(both)).to.match(
      /^\d guests cannot leave.*excluded by VMID\. To allow the move, remove that exclusion/,
    );
    expect(await messageOf(site)).to.include('Remove pve3 from the exclusions');
  });

  it('does not advise stopping guests if the node that lacks CPUs has no guest', async () => {
    const site = siteOf(
      [
        [
          [4, {}, 4],
          [4, {}, 4],
        ],
        [],
        [],
      ],
      {},
      { spec: { strategy: 'Optimize' } },
    );
    const small = ['pve2', 'pve3'].reduce((changed, name) => withNode(changed, name, { cpus: 4 }), site);

    expect(await messageOf(small))
      .to.match(/add CPUs to pve2/i)
      .and.not.include('stop guests');
  });

  it('advises CPUs if the busy guests lack them, although an idle guest needs mainly memory', async () => {
    const site = siteOf([
      [
        [6, {}, 4],
        [3, {}, 3.2],
      ],
      [
        [6, {}, 0.6],
        [6, {}, 0.6],
        [4, {}, 3.1],
        [4, {}, 0.3],
      ],
      [
        [6, {}, 4],
        [5, {}, 4],
        [4, {}, 0.2],
      ],
    ]);

    const { message } = await BALANCERS['the operator']({ ...site, spec: { strategy: 'Optimize' } });
    expect(message).to.include('Add CPUs to pve2');
  });

  it('is absent in both programs if an exchange of guests balances the cluster', async () => {
    const onNode = (cpus: number) => [[4, {}, cpus] as const, [4, {}, cpus] as const, 18];
    const site = siteOf([onNode(4), onNode(1.8), onNode(1.8)], {}, { spec: { strategy: 'Optimize' } });

    expect(await messageOf(site)).to.equal('2 of 2 migrations succeeded.');
    expect((await BALANCERS['the operator'](site)).kind).to.equal('Moved');
  });

  it("does not mention a guest's CPU load if the remedy is more memory", async () => {
    const site = siteOf(
      [
        [[16, {}, 3], 16],
        [16, 14],
      ],
      {},
      { spec: { strategy: 'Optimize' } },
    );

    expect(await messageOf(withPin(site, [100, 101])))
      .to.match(/Add memory to pve1/)
      .and.not.include('of the CPU');
  });

  it('advises more memory as an alternative to bringing back a node that is in maintenance', async () => {
    const site = withNode(siteOf([...TWO_FULL, [14, 14], []]), 'pve4', { maintenance: true });

    expect(await messageOf(site)).to.include('Bring pve4 back into service, or add memory to pve2');
  });

  it("names the VMs' devices, and not the HA rule that also keeps the VMs on their node", async () => {
    expect(await messageOf(withHaRule(siteOf(UNEVEN, OBSTACLES.devices), ON_PVE1)))
      .to.include('Remove the device if the guest can do without it')
      .and.not.include('HA rule');
  });

  it('advises repairing a failing replication before it advises migrating the replicated containers', async () => {
    const replication = ON_PVE1.map((guest) => ({ guest, target: 'pve2', error: 'no space' }));

    expect(await messageOf(siteOf(UNEVEN, LOCAL_CONTAINER, { more: { replication } }))).to.match(
      /The replication of vm-10\d \(10\d\) to pve2 is failing, so repair it first: `pvesr status` on pve1 shows the error\..*replicatedDisks: true/,
    );
  });

  it('advises Optimize for a drain under Cslb, and names the obstacle that Optimize would meet next', async () => {
    const spec = { placement: { drainNodes: ['pve1'] } };
    const site = siteOf(
      [
        [4, 4, 2],
        [8, 8],
        [8, 4],
      ],
      OBSTACLES.containers,
      { spec },
    );
    const followed = { ...spec, strategy: 'Optimize', migration: { containers: 'Restart' } };

    expect(await messageOf(site)).to.match(
      /The strategy Cslb moves guests only to even out the load, so switch to Optimize\. Optimize would then meet a second obstacle\. Several guests cannot leave pve1.*To let 7 guests move, set `migration.containers: Restart`/,
    );
    expect(await messageOf({ ...site, spec: followed })).to.include('migrations succeeded');
  });

  it('names the larger of two dominant guests as the cause, and the smaller guest only after the remedy', async () => {
    const site = siteOf([[[2, {}, 3]], [20]], {}, { spec: { strategy: 'Optimize' } });

    expect(await messageOf(site)).to.match(
      /^Guest 200 'vm-200' alone uses [^']* To accept the imbalance[^']* Guest 100 /,
    );
  });

  it('does not advise resuming a paused guest that has a lock, because a task may have paused it', async () => {
    expect(await messageOf(siteOf(UNEVEN, { status: 'paused', ...OBSTACLES.locks }))).not.to.include(
      'Resume',
    );
  });
});
