import { expect } from 'chai';
import { APPROVE } from '../../../../../../src/api/resource.ts';
import { apiError } from '../../../../../support/kubernetes/fake-api-client.ts';
import { messageOf } from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const MINUTE = 60_000;

async function begin(spec: object = {}): Promise<PolicyWorld> {
  const world = createPolicyWorld();
  world.apply('lab', { spec: { mode: 'Approve', interval: '1m', ...spec } });
  await world.run(2 * MINUTE);
  return world;
}

const planOf = (world: PolicyWorld) => world.policy().status?.plan?.id ?? 'none';
const approve = (world: PolicyWorld, id: string) => world.apply('lab', { annotations: { [APPROVE]: id } });

describe('a policy whose approval starts no migration', () => {
  for (const [situation, spec] of [
    ['under Cslb', {}],
    ['under Optimize', { strategy: 'Optimize' }],
    ['outside its window', { windows: [{ schedule: '0 3 1 6 *', duration: '1h' }] }],
  ] as const)
    it(`answers a wrong approval and its removal at once ${situation}, and keeps its plan and schedule @extended`, async () => {
      const world = await begin({ interval: '1h', ...spec });
      const schedule = () => [planOf(world), world.policy().status?.nextEvaluationTime];
      const before = schedule();
      for (const value of ['true', '1-abc']) {
        approve(world, value);
        await world.run(1_000);
        expect(messageOf(world, 'Ready')).to.include(
          `The last approval is ignored, because '${value}' is not this plan's ID.`,
        );
      }
      const { length: calls } = world.proxmox.calls;
      world.enqueue();
      await world.run(MINUTE);
      expect(world.proxmox.calls).to.have.length(calls);
      expect(
        world.events.filter(({ reason }) => reason === 'ApprovalDiscarded').map(({ message }) => message),
      ).to.deep.equal(
        ['true', '1-abc'].map(
          (value) => `The approval is discarded, because '${value}' is not the current plan's ID.`,
        ),
      );

      world.api.put({ ...world.policy(), metadata: { ...world.policy().metadata, annotations: {} } });
      world.enqueue();
      await world.run(1_000);
      expect(messageOf(world, 'Ready')).not.to.include('another plan');
      expect(schedule()).to.deep.equal(before);
      expect(world.proxmox.requests).to.deep.equal([]);
    });

  it('reports a plan as interrupted, and claims no restart, if the write that starts it gets no response', async () => {
    const world = await begin();
    const id = planOf(world);
    world.api.failNth('applyStatus', 1, apiError(undefined), { after: true });
    approve(world, id);
    await world.run(MINUTE);
    const dropped = world.events.filter(({ reason }) => reason === 'MigrationsDropped');
    expect(dropped.map(({ message }) => message).join())
      .to.include(`plan ${id} was interrupted`)
      .and.not.include('restart');
  });
});
