import { expect } from 'chai';
import { OperatorError } from '../../../../../../src/lib/errors.ts';
import { conditionOf, isBalanced, messageOf } from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';
import { cachingPlanner } from '../../../../../support/policies/remembering-planner.ts';

const HOUR = 3_600_000;

function createWorld(): PolicyWorld {
  const world = createPolicyWorld();
  world.apply('lab', { spec: { strategy: 'Optimize' } });
  return world;
}

describe('a policy whose planning is delegated', () => {
  it('reports that no plan could be made, and tries again @extended', async () => {
    const world = createWorld();
    world.planner = {
      compute: async () => {
        throw new OperatorError('PlanningFailed', 'The plan takes too much memory.');
      },
    };
    await world.run(HOUR, () => conditionOf(world, 'Ready') === 'False ProgressingWithRetry');
    expect(messageOf(world, 'Ready')).to.equal(
      'The plan takes too much memory. The work resumes by itself once this clears.',
    );
    world.planner = cachingPlanner;
    expect(await world.run(HOUR, () => isBalanced(world))).to.equal(true);
  });

  it('reports that the time for planning ran out @extended', async () => {
    const world = createWorld();
    world.planner = {
      compute: async (...wanted) => ({ ...(await cachingPlanner.compute(...wanted)), cutShort: true }),
    };
    world.apply('lab', { spec: { strategy: 'Optimize', mode: 'DryRun' } });
    await world.run(HOUR);
    expect(messageOf(world, 'Balanced')).to.match(
      /migrations? planned.* Planning timed out, so there may be a better plan\.$/,
    );
  });

  it('takes turns with other namespaces for planning, and its responses count as used memory @extended', async () => {
    const world = createWorld();
    const { proxmox } = world;
    const read = proxmox.readInventory;
    let ended: AbortSignal | undefined;
    proxmox.readInventory = (signal, until) => {
      ended = until;
      return read.call(proxmox, signal, until);
    };
    const seen: object[] = [];
    world.planner = {
      compute(cluster, settings, request) {
        seen.push({ tenant: request.tenant, isNeeded: ended?.aborted === false });
        return cachingPlanner.compute(cluster, settings, request);
      },
    };
    await world.run(HOUR, () => isBalanced(world));
    expect(seen).to.not.have.length(0);
    for (const each of seen) expect(each).to.deep.equal({ tenant: 'lab', isNeeded: true });
    expect(ended?.aborted).to.equal(true);
  });
});
