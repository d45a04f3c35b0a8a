// @extended: It is slow.
import { expect } from 'chai';
import { describePlanState } from '../../../src/presentation/relative-time.ts';
import { viewClusters } from '../../../src/presentation/view-cluster.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { runKubectlCslb } from '../../support/commands/run-kubectl-cslb.ts';
import { startPolicyServer } from '../../support/kubernetes/policy-server.ts';
import { demoMaintenance } from '../../support/policies/demo-policy.ts';
import { createPolicyWorld } from '../../support/policies/policy-world.ts';

const HOUR = 3_600_000;

async function evaluated(spec: object) {
  const world = createPolicyWorld();
  world.apply('lab', { spec });
  await world.run(60_000);
  const now = world.clock.now();
  const view = (time = now, maintenances: readonly StoredMaintenance[] = []) =>
    viewClusters({ policies: [world.policy()], clusters: [], maintenances }, time)[0] ??
    expect.fail('There is no view.');
  return { world, now, view };
}

describe("the opening of a cluster's page", () => {
  for (const [what, spec] of [
    ['awaits approval', { mode: 'Approve' }],
    ['is a dry run', { mode: 'DryRun' }],
    ['waits for a window', { windows: [{ schedule: '0 6 * * *', duration: '1h' }] }],
  ] as const) {
    it(`has the heading of kubectl cslb plan for a plan that ${what}, and does not repeat it`, async () => {
      const { world, now, view } = await evaluated(spec);
      const server = await startPolicyServer();
      server.put(world.policy());
      const args = ['plan', '--namespace', 'lab'];
      const { stdout } = await runKubectlCslb(server, args, { clock: { ...world.clock } }).finally(() =>
        server.close(),
      );
      const { planHeading = expect.fail('There is no heading.'), why } = view();

      expect(stdout.split('\n', 2)).to.deep.equal([describePlanState(planHeading, now), planHeading.effect]);
      expect(why).to.not.match(/imbalance|approval/);
    });
  }

  it('names the migrations of a short plan, and the first three of a long plan', async () => {
    const short = await evaluated({ mode: 'DryRun', maxMigrations: 1 });
    const long = await evaluated({ mode: 'DryRun', strategy: 'Optimize', tolerance: '1%' });

    expect(short.view().nextMigrations).to.match(/^Move \S+ \(100\) from pve1 to pve\d\.$/);
    expect(long.view().nextMigrations).to.match(
      /^Move (\S+ \(\d+\) from pve\d to pve\d,? ){3}and \d+ more\.$/,
    );
  });

  it('counts the expiry down without a new status', async () => {
    const { now, view } = await evaluated({ mode: 'Approve' });
    const heading = view().planHeading ?? expect.fail('There is no heading.');

    expect(describePlanState(heading, now + 5 * HOUR)).to.include('(made 5h ago, expires in 19h).');
    expect(describePlanState(heading, now + 25 * HOUR)).to.include('(made 25h ago, expired).');
  });

  it("announces no migration from a stale status, or during a node's maintenance", async () => {
    const { world, now, view } = await evaluated({ mode: 'Approve' });
    const { metadata, spec, ...rest } = demoMaintenance({ node: 'pve2' });
    const { clusterRef } = world.policy().spec;
    const maintenance = {
      ...rest,
      metadata: { ...metadata, namespace: 'lab' },
      spec: { ...spec, clusterRef },
    };

    for (const each of [view(now + 5 * HOUR), view(now, [maintenance])])
      expect([each.nextMigrations, each.planHeading]).to.deep.equal([undefined, undefined]);
  });
});
