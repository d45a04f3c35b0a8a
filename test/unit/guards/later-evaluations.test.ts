import { expect } from 'chai';
import { APPROVE, RETRY_NODES } from '../../../src/api/resource.ts';
import type { PlannedMigration } from '../../../src/balancing/model/plan.ts';
import { MAX_PLANNED_COMPANIONS } from '../../../src/migrations/record/companions.ts';
import { gib } from '../../support/balancing/cluster-model.ts';
import { byOperator, type OperatorBalancer } from '../../support/guards/balancers.ts';
import { cooldown, failures, migratedByRoot, operatorTime } from '../../support/guards/earlier-work.ts';
import {
  BOTH,
  changeGuest,
  FIRST,
  FIRST_BY_PREFERENCE,
  ONLY_FIRST,
  showNode,
  using,
} from '../../support/guards/small-cluster.ts';
import { planned } from '../../support/migrations/migration-owner.ts';
import { cachingPlanner } from '../../support/policies/remembering-planner.ts';

/** What one evaluation hands to the next: a round of balancing, an exchange, or a plan that awaits approval. */

function planAlways({ world }: OperatorBalancer, migrations: readonly PlannedMigration[]): void {
  world.planner = {
    compute: async (...wanted) => ({ ...(await cachingPlanner.compute(...wanted)), migrations }),
  };
}

describe('a policy with a stabilization.window', () => {
  const STABILIZING = { interval: '10s', stabilization: { window: '10m' } };

  it('keeps waiting in its next evaluation, although its plan would balance only in part', async () => {
    const { run } = byOperator({ ...STABILIZING, strategy: 'Optimize', maxMigrations: 1 });
    expect(await run(12)).to.deep.equal([]);
  });

  for (const [obstacle, verb, requests] of [
    ['cooldown', 'goes on with its balancing', [FIRST]],
    ['lock', 'waits for a new window', []],
  ] as const) {
    it(`${verb} after a guest's ${obstacle} has left it without a plan`, async () => {
      const { proxmox, remember, run } = byOperator({ ...ONLY_FIRST, ...STABILIZING });
      const cooldowns = [{ ...cooldown(proxmox, 101), until: operatorTime(proxmox, 5) }];
      remember({
        balancingSince: operatorTime(proxmox, -600),
        ...(obstacle === 'cooldown' && { cooldowns }),
      });
      if (obstacle === 'lock') changeGuest(proxmox, 101, { lock: 'backup' });
      expect(await run(1)).to.deep.equal([]);
      changeGuest(proxmox, 101, { lock: undefined });
      expect(await run(11)).to.deep.equal(requests);
    });
  }
});

describe('a policy', () => {
  for (const [resource, requests] of [
    ['cpu', [FIRST]],
    ['memory', []],
  ] as const) {
    it(`has ${requests.length} requests for a CPU spread within the tolerance, if it has begun to balance ${resource}`, async () => {
      const { proxmox, remember, run } = byOperator({ ...ONLY_FIRST, tolerance: '70%' });
      changeGuest(proxmox, 101, { memoryBytes: gib(1) });
      showNode(proxmox, 'pve4', using(42));
      remember({ balancingSince: operatorTime(proxmox, -600), balancingResources: [resource] });
      expect(await run(1)).to.deep.equal(requests);
    });
  }

  it('ends its pause after three failed migrations once a user asks for a retry', async () => {
    const { world, proxmox, remember, run } = byOperator();
    remember({ history: failures(proxmox) });
    expect(await run(1)).to.deep.equal([]);
    world.apply('lab', { annotations: { [RETRY_NODES]: 'now' } });
    expect(await run(1)).to.deep.equal(BOTH);
  });

  it("may move a guest that the task list shows as just migrated by the operator's own user", async () => {
    const { proxmox, run } = byOperator();
    Object.assign(proxmox, { user: 'root@pam' });
    migratedByRoot(proxmox, 600);
    expect(await run(1)).to.deep.equal(BOTH);
  });

  for (const [mode, halfwayGuests] of [
    ['Automatic', [{ vmid: 101, node: 'pve2' }]],
    ['DryRun', undefined],
  ] as const) {
    it(`lists ${halfwayGuests ? 'the' : 'no'} guest that overfills its target in an exchange, in the mode ${mode}`, async () => {
      const balancer = byOperator({ ...ONLY_FIRST, exclusions: { vmids: [102, 103, 104] }, mode });
      showNode(balancer.proxmox, 'pve2', using(83));
      planAlways(balancer, [planned('101 pve1 pve2', 10), planned('203 pve2 pve1', 12)]);
      expect(await balancer.run(1)).to.deep.equal(halfwayGuests ? ['101 pve1 pve2'] : []);
      expect(balancer.status().halfwayGuests).to.deep.equal(halfwayGuests);
    });
  }

  for (const [mode, migrationCount] of [
    ['Approve', 4],
    ['DryRun', 5],
  ] as const) {
    it(`proposes ${migrationCount} of 5 migrations in the mode ${mode}, if the status can list the HA companions of 4`, async () => {
      const balancer = byOperator({ mode });
      const companions = Array.from({ length: MAX_PLANNED_COMPANIONS / 4 }, (_, at) => 1_000 + at).join(' ');
      const vmids = [101, 102, 103, 104, 105];
      balancer.proxmox.addGuest(105, 'pve1');
      planAlways(
        balancer,
        vmids.map((vmid) => planned(`${vmid} pve1 pve4 ${companions}`)),
      );
      await balancer.run(1);
      expect(balancer.status().plan?.migrationCount).to.equal(migrationCount);
    });
  }
});

describe('an approval', () => {
  it('starts a plan that only repairs a preferred rule in a balanced cluster', async () => {
    const { world, run, status } = byOperator({ ...FIRST_BY_PREFERENCE, mode: 'Approve' });
    expect(await run(1)).to.deep.equal([]);
    world.apply('lab', { annotations: { [APPROVE]: status().plan?.id ?? '' } });
    expect(await run(1)).to.deep.equal([FIRST]);
  });

  it('starts its plan after an evaluation that lacked the statistics of most nodes', async () => {
    const { world, proxmox, run, status } = byOperator({ mode: 'Approve', interval: '10s' });
    await run(1);
    for (const node of ['pve1', 'pve4', 'pve5', 'pve6']) proxmox.unknownNodes.add(node);
    world.apply('lab', { annotations: { [APPROVE]: status().plan?.id ?? '' } });
    expect(await run(1)).to.deep.equal([]);
    proxmox.unknownNodes.clear();
    expect(await run(11)).to.deep.equal(BOTH);
  });

  it('starts a plan whose unchanged spec had another digest in an older operator', async () => {
    const { world, run, status } = byOperator({ mode: 'Approve' });
    await run(1);
    const plan = status().plan ?? expect.fail('There is no plan.');
    world.editStatus('lab', (stored) => ({ ...stored, plan: { ...plan, specDigest: 'older' } }));
    world.apply('lab', { annotations: { [APPROVE]: plan.id } });
    expect(await run(1)).to.deep.equal(BOTH);
  });
});
