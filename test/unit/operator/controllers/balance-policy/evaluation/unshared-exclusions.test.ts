import { expect } from 'chai';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const WHILE_MS = 420_000;
const GUEST = { exclusions: { vmids: [900] } };

/** The policy `lab` is automatic, and `careful` is a dry run. */
function worldWith(careful: object, lab: object = {}): PolicyWorld {
  const world = createPolicyWorld();
  world.proxmox.addGuest(900, 'pve1');
  world.proxmox.addGuest(901, 'pve1', { type: 'lxc' });
  world.apply('careful', { spec: { mode: 'DryRun', ...careful } });
  world.apply('lab', { spec: { mode: 'Automatic', ...lab } });
  return world;
}

const warningsOf = ({ events }: PolicyWorld) =>
  events.filter(({ reason }) => reason === 'ExclusionNotShared');
const untilMigrations = async (world: PolicyWorld, count: number) =>
  expect(await world.run(WHILE_MS, () => world.proxmox.requests.length >= count)).to.equal(true);

describe("a policy that lacks another policy's exclusions", () => {
  it('gets one Warning by its first migration, and none after a restart', async () => {
    const world = worldWith({ exclusions: { vmids: [900], nodes: ['pve3'] } });
    await untilMigrations(world, 1);
    expect(warningsOf(world)[0]).to.include({ type: 'Warning', object: 'lab/lab' });
    expect(warningsOf(world)[0]?.message).to.include(
      "'lab' may move what 'careful' excludes (node pve3, guest 900)",
    );
    world.restart();
    await world.run(WHILE_MS);
    expect(warningsOf(world)).to.have.lengthOf(1);
    expect(world.violations).to.deep.equal([]);
  });

  it('gets the Warning by its next migration if the exclusion arrives while its plan runs @extended', async () => {
    const world = worldWith({}, { strategy: 'Optimize', migration: { concurrency: { total: 1 } } });
    await untilMigrations(world, 1);
    world.apply('careful', { spec: { mode: 'DryRun', ...GUEST } });
    await untilMigrations(world, 2);
    expect(
      world.events.filter(({ object, reason }) => object === 'lab/lab' && reason === 'Planned'),
    ).to.have.lengthOf(1);
    expect(warningsOf(world)).to.have.lengthOf(1);
  });

  it('gets another Warning for each change of either spec, unless the change adds the exclusion', async () => {
    const world = worldWith(GUEST);
    const counts = [];
    for (const [name, spec] of [
      ['lab', { mode: 'Approve' }],
      ['careful', { mode: 'DryRun', exclusions: { nodes: ['pve2'] } }],
      ['lab', { mode: 'Approve', exclusions: { nodes: ['pve2'] } }],
      ['lab', { mode: 'Approve' }],
    ] as const) {
      world.apply(name, { spec });
      await world.run(WHILE_MS);
      counts.push(warningsOf(world).length);
    }
    expect(counts).to.deep.equal([1, 2, 2, 3]);
  });

  for (const [situation, careful, lab] of [
    ['it has the same exclusions', GUEST, GUEST],
    ['it excludes the guest by type', GUEST, { exclusions: { types: ['qemu'] } }],
    ["it excludes the guest's node", GUEST, { exclusions: { nodes: ['pve1'] } }],
    ['it may not restart the excluded container', { exclusions: { vmids: [901] } }, {}],
    ['the exclusion matches nothing', { exclusions: { vmids: [999] } }, {}],
    ['it is a dry run', GUEST, { mode: 'DryRun' }],
    ['it is suspended', GUEST, { suspend: true }],
  ] as const) {
    it(`gets no Warning if ${situation}`, async () => {
      const world = worldWith(careful, lab);
      await world.run(10_000);
      expect(world.policy().status).to.have.property('evaluation');
      expect(warningsOf(world)).to.deep.equal([]);
    });
  }
});

describe("a policy that lacks another policy's placement", () => {
  const rules = [{ name: 'dns', type: 'AntiAffinity', guests: { vmids: [200, 900] } }];
  const careful = { strategy: 'Optimize', placement: { rules, drainNodes: ['p*6'] } };

  it('gets a Warning with the required rule and the drained node by its first migration @extended', async () => {
    const world = worldWith(careful);
    await untilMigrations(world, 1);
    expect(warningsOf(world).map(({ message }) => message)).to.deep.equal([
      "Policy 'lab' may break the required rules of 'careful' (dns). To prevent that, repeat those rules in 'lab'. Policy 'lab' may move guests to the drainNodes of 'careful' (pve6). To prevent that, add those nodes to its exclusions.nodes.",
    ]);
  });

  for (const [situation, lab] of [
    ['follows that advice', { placement: { rules }, exclusions: { nodes: ['pve6'] } }],
    ["excludes the node and the rule's guests", { exclusions: { nodes: ['pve6'], vmids: [200, 900] } }],
  ] as const)
    it(`gets no Warning if it ${situation} @extended`, async () => {
      const world = worldWith(careful, lab);
      await untilMigrations(world, 1);
      expect(warningsOf(world)).to.deep.equal([]);
    });
});

describe('a policy that drains a node which another policy excludes', () => {
  async function warningsWith(exclusions: object) {
    const world = worldWith({ exclusions }, { strategy: 'Optimize', placement: { drainNodes: ['pve1'] } });
    await untilMigrations(world, 1);
    return warningsOf(world).map(({ message }) => message);
  }

  it('gets no Warning @extended', async () => {
    expect(await warningsWith({ nodes: ['pve1'] })).to.deep.equal([]);
  });

  it('still gets a Warning for a further node, and for an excluded guest of the drained node @extended', async () => {
    const [message] = await warningsWith({ nodes: ['pve1', 'pve2'], vmids: [900] });
    expect(message).to.include('excludes (node pve2, guest 900)');
  });
});
