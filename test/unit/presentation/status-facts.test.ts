// @extended: It is slow.
import { expect } from 'chai';
import { OperatorError } from '../../../src/lib/errors.ts';
import { viewCluster } from '../../../src/presentation/view-cluster.ts';
import { runKubectlCslb } from '../../support/commands/run-kubectl-cslb.ts';
import { startPolicyServer } from '../../support/kubernetes/policy-server.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';

const MINUTE = 60_000;

function viewOf(world: PolicyWorld, policy = world.policy()) {
  return viewCluster({ name: 'lab', policy, maintenances: [] }, world.clock.now());
}

/** Returns the stored policy with the fields of these names changed. Undefined removes a field. */
function withFields(world: PolicyWorld, fields: Readonly<Record<string, string | undefined>>) {
  return JSON.parse(JSON.stringify(world.policy(), (name, value) => (name in fields ? fields[name] : value)));
}

async function worldWithBrokenRule(unknownNode?: string): Promise<PolicyWorld> {
  const world = createPolicyWorld(4, 3);
  const vmids = [...world.proxmox.guests.values()]
    .filter(({ node }) => node === 'pve1')
    .map(({ vmid }) => vmid);
  const rules = [{ name: 'db', type: 'AntiAffinity', guests: { vmids: vmids.slice(0, 2) } }];
  world.apply('lab', { spec: { strategy: 'Cslb', placement: { rules } } });
  if (unknownNode) world.proxmox.unknownNodes.add(unknownNode);
  await world.run(3 * MINUTE);
  return world;
}

describe('a broken required rule under Cslb', () => {
  it('is a problem, which the text beside it does not repeat', async () => {
    const { problems, why } = viewOf(await worldWithBrokenRule());
    expect(problems.find(({ kind }) => kind === 'RuleBroken')?.message).to.include("rule 'db'");
    expect(why).to.include('imbalance').and.to.not.include("rule 'db' ");
  });

  it('is still a problem while an unrelated node has no statistics', async () => {
    const { problems } = viewOf(await worldWithBrokenRule('pve4'));
    expect(problems.map(({ kind }) => kind)).to.include('RuleBroken');
  });

  it('is still a problem beside a conflict in another part of the placement', async () => {
    const world = await worldWithBrokenRule();
    world.apply('lab', {
      spec: { ...world.policy().spec, placement: { ...world.policy().spec.placement, drainNodes: ['pve9'] } },
    });
    await world.run(MINUTE);
    expect(viewOf(world).problems.map(({ title }) => title)).to.include.members([
      'The required placement cannot be met',
      'Guests violate placement rules',
    ]);
  });

  it('is still a problem if every message is reworded', async () => {
    const world = await worldWithBrokenRule();
    const { problems } = viewOf(world, withFields(world, { message: 'Reworded.' }));
    expect(problems.map(({ kind }) => kind)).to.deep.equal(['RuleBroken']);
  });

  it("is shown in an older operator's status by its whole message", async () => {
    const world = await worldWithBrokenRule();
    const { why } = viewOf(world, withFields(world, { violations: undefined, summary: undefined }));
    expect(why).to.equal(world.policy().status?.conditions?.find(({ type }) => type === 'Ready')?.message);
    expect(why).to.include("rule 'db'");
  });
});

describe("a migration's purpose", () => {
  for (const [strategy, purpose] of [
    ['Cslb', /^pve\d is busier than the rest\.$/],
    ['Optimize', /^Evens out the load\.$/],
  ] as const) {
    it(`is stored beside a short reason under ${strategy}, from the plan to the history`, async () => {
      const world = createPolicyWorld();
      world.apply('lab', { spec: { strategy } });
      await world.run(60 * MINUTE, () => viewOf(world).history?.entries[0] !== undefined);
      const { plan, history } = viewOf(world);
      expect(plan?.migrations[0]?.purpose).to.match(purpose);
      expect(history?.entries[0]?.purpose).to.match(purpose);
      for (const reason of [plan?.migrations[0]?.reason, history?.entries[0]?.reason])
        expect(reason)
          .to.match(/\. .*\d/)
          .and.have.length.below(70);
    });

    it(`is listed by kubectl cslb history in 80 columns under ${strategy}`, async () => {
      const world = createPolicyWorld();
      world.apply('lab', { spec: { strategy } });
      await world.run(60 * MINUTE, () => viewOf(world).history?.entries[0] !== undefined);
      const server = await startPolicyServer();
      server.put(world.policy());
      const { stdout } = await runKubectlCslb(server, ['history', '--namespace', 'lab']).finally(() =>
        server.close(),
      );
      const lines = stdout.split('\n');
      expect(lines[2]?.split('Why it was planned: ')[1]).to.match(purpose);
      expect(lines.filter((line) => line.length >= 80)).to.deep.equal([]);
    });
  }
});

describe('kubectl cslb plan', () => {
  it('names the problem, and no plan, if the cluster could not be read', async () => {
    const world = createPolicyWorld();
    world.proxmox.readInventory = async () => {
      throw new OperatorError('Unreachable', 'No endpoint responds.');
    };
    world.setCluster('Ready');
    world.apply('lab');
    await world.run(MINUTE);
    const server = await startPolicyServer();
    server.put(world.policy());
    const { stdout } = await runKubectlCslb(server, ['plan', '--namespace', 'lab']).finally(() =>
      server.close(),
    );
    expect(stdout.replaceAll(/\s+/g, ' '))
      .to.match(/^Critical: .* No endpoint responds\. The work resumes by itself/)
      .and.not.include('Plan');
  });
});
