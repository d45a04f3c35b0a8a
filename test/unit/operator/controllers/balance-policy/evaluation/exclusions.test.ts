import { expect } from 'chai';
import { OperatorError } from '../../../../../../src/lib/errors.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const WHILE_MS = 900_000;
const MISSPELLED = { mode: 'DryRun', exclusions: { nodes: ['pve02'] } } as const;

function worldWith(spec: object): PolicyWorld {
  const world = createPolicyWorld();
  world.setCluster('Ready');
  world.apply('lab', { spec });
  return world;
}

const warningsOf = ({ events }: PolicyWorld) =>
  events.filter(({ type, reason }) => type === 'Warning' && reason === 'ExclusionUnmatched');
const logged = ({ logger }: PolicyWorld, text: string) =>
  logger.lines.filter(({ message }) => message === text);

describe("a policy's exclusion that matches nothing", () => {
  for (const strategy of ['Cslb', 'Optimize']) {
    it(`gets one Event and one log line before the first migration, and ${strategy} goes on @extended`, async () => {
      const world = worldWith({ ...MISSPELLED, mode: 'Automatic', strategy });
      expect(await world.run(WHILE_MS, () => logged(world, 'Started migration').length > 0)).to.equal(true);
      expect(warningsOf(world)[0]?.message).to.include('pve02 (did you mean pve2?)');
      await world.run(WHILE_MS);
      expect(warningsOf(world)).to.have.lengthOf(1);
      expect(logged(world, 'Exclusions match nothing').map(({ level }) => level)).to.deep.equal(['warn']);
    });
  }

  it('is named for every list, also while the policy is suspended', async () => {
    const exclusions = { nodes: ['attic'], vmids: [999], names: ['lion'], tags: ['red'], pools: ['shop'] };
    const world = worldWith({ suspend: true, exclusions });
    await world.run(60_000);
    for (const entry of Object.values(exclusions).flat())
      expect(warningsOf(world)[0]?.message).to.include(String(entry));
  });

  it('gets no second Event after a restart, a failed evaluation or an unrelated edit', async () => {
    const world = worldWith(MISSPELLED);
    await world.run(60_000);
    world.restart();
    await world.run(WHILE_MS);
    const { readInventory } = world.proxmox;
    world.proxmox.readInventory = () => Promise.reject(new OperatorError('Unreachable', 'No answer.'));
    await world.run(WHILE_MS);
    world.proxmox.readInventory = readInventory;
    world.apply('lab', { spec: { ...MISSPELLED, maxMigrations: 2 } });
    await world.run(WHILE_MS);
    expect(world.policy().status?.evaluation?.unmatchedExclusions).to.include('pve02');
    expect(warningsOf(world)).to.have.lengthOf(1);
  });

  it('gets another Event if the finding changes, or returns after a correction', async () => {
    const world = worldWith(MISSPELLED);
    const counts = [];
    for (const node of ['pve02', 'pve03', 'pve3', 'pve03']) {
      world.apply('lab', { spec: { ...MISSPELLED, exclusions: { nodes: [node] } } });
      await world.run(60_000);
      counts.push(warningsOf(world).length);
    }
    expect(counts).to.deep.equal([1, 2, 2, 3]);
  });
});

describe('a node that a policy excludes in capitals', () => {
  const exclusions = { nodes: ['PVE2'] };
  const targetsOf = (history: readonly { target: string }[] = []) => history.map(({ target }) => target);

  it('gets no guest from balancing, and causes no warning @extended', async () => {
    const world = worldWith({ mode: 'Automatic', exclusions });
    await world.run(WHILE_MS);
    expect(targetsOf(world.policy().status?.history)).to.include('pve3').and.not.include('pve2');
    expect(warningsOf(world)).to.deep.equal([]);
  });

  it('gets no guest from a maintenance @extended', async () => {
    const world = worldWith({ mode: 'DryRun', exclusions });
    world.maintain({ action: 'Drain', nodes: ['pve1'] });
    await world.run(WHILE_MS);
    expect(targetsOf(world.maintenance().status?.history)).to.include('pve3').and.not.include('pve2');
  });
});
