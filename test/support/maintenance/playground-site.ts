import { expect } from 'chai';
import { readScenario } from '../../../scripts/demo/simulated-cluster.ts';
import { APPROVE } from '../../../src/api/resource.ts';
import { policySpec } from '../policies/policy-spec.ts';
import { withViews } from './drain-of-three.ts';
import { maintainedSites } from './maintained-site.ts';

const { guests = [], nodes, storages = [] } = readScenario('playground.yaml');
const { exclusions } = policySpec({
  exclusions: { vmids: [100], names: ['db-*'], duringMaintenance: 'Migrate' },
});

/** Returns a function that starts the playground's cluster with the README's exclusions, and a plan that awaits approval. */
export function playgroundSites() {
  const openSite = maintainedSites();
  return async (spec: object = {}) => {
    const site = withViews(await openSite(guests, { nodes, storages }));
    site.operate({ mode: 'Approve', exclusions, ...spec });
    await site.pass(20);
    const plan = () => site.status().plan ?? expect.fail('There is no plan.');
    const firstMove = () => plan().migrations[0] ?? expect.fail('The plan is empty.');
    async function approve(minutes = 3): Promise<void> {
      site.annotate({ [APPROVE]: plan().id });
      await site.pass(minutes);
    }
    const fail = (vmid: number, error = 'No bridge vmbr7') =>
      site.proxmox.control.failNextMigration(vmid, 'migration aborted', error);
    return {
      ...site,
      plan,
      firstMove,
      approve,
      fail,
      /** Runs the plan, and moves its guests back by hand. The same plan then runs again, and its first migration fails. */
      async failAfterMoveBack() {
        const { migrations } = plan();
        const move = firstMove();
        await approve();
        for (const { vmid, source } of migrations) site.proxmox.control.moveGuest(vmid, source);
        await site.pass(70);
        expect(firstMove()).to.include({ vmid: move.vmid, target: move.target });
        fail(move.vmid);
        await approve(0);
        await site.until(() => site.status().history?.some(({ outcome }) => outcome === 'Failed') ?? false);
        return move;
      },
    };
  };
}
