import { expect } from 'chai';
import { APPROVE } from '../../../../src/api/resource.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';

const GIB = 2 ** 30;

/** Returns three evaluated nodes. The first has four VMs and a container, and the others are empty. */
async function evaluated(spec: object, annotations = {}, elapsedMs = 16_000): Promise<PolicyWorld> {
  const world = createPolicyWorld(3, 0);
  for (const vmid of [100, 101, 102, 103]) world.proxmox.addGuest(vmid, 'pve1', { memoryBytes: 14 * GIB });
  world.proxmox.addGuest(200, 'pve1', { type: 'lxc' });
  world.apply('lab', { spec: { mode: 'Approve', ...spec }, annotations });
  await world.run(elapsedMs);
  return world;
}

async function outputOf(world: PolicyWorld, command: string, policy = world.policy()): Promise<string> {
  const server = await startPolicyServer();
  server.put(policy);
  const options = { clock: { ...world.clock } };
  const { stdout } = await runKubectlCslb(server, [command, '--namespace', 'lab'], options).finally(() =>
    server.close(),
  );
  return stdout;
}

/** Returns the lines above the table, and the rest as one line. */
async function shownPlan(world: PolicyWorld, policy = world.policy()) {
  const [above = '', below = ''] = (await outputOf(world, 'plan', policy)).split('\nGUEST ');
  return { above: above.split('\n'), below: below.replaceAll(/\s+/g, ' ') };
}

describe('kubectl cslb plan', () => {
  for (const [state, spec, remark] of [
    ['awaits approval', {}, 'Approve it with: '],
    ['is a dry run', { mode: 'DryRun' }, 'To migrate guests, set '],
    ['is running', { mode: 'Automatic' }, '1 migration in flight'],
    ['is on hold: the policy is suspended', { suspend: true }, 'until it is resumed'],
    [
      'has not started yet',
      { mode: 'Automatic', stabilization: { window: '1h' } },
      'if the imbalance lasts until',
    ],
  ] as const) {
    it(`has three lines above the table of a plan that ${state}, and the rest below`, async () => {
      const { above, below } = await shownPlan(await evaluated(spec));
      expect(above).to.have.lengthOf(3);
      const age = '\\(made \\d+s ago';
      const heading = state === 'awaits approval' ? `${state} ${age}` : `${age}\\) ${state}\\.$`;
      expect(above[0]).to.match(new RegExp(`^Plan \\S+ for lab ${heading}`));
      expect(above[1]).to.match(/^Imbalance: [\d.]+% → [\d.]+% \(tolerance 20%\)$/);
      expect(below)
        .to.include(remark)
        .and.not.match(/tolerance|Plan \d|dry run/);
    });
  }

  for (const [situation, reason, state] of [
    ['a rule conflict, which stops no plan', 'RuleConflict', 'is a dry run'],
    ['a cause that is not listed as a problem', 'Progressing', 'is a dry run'],
    ['a problem that stops balancing', 'Unreachable', 'is on hold because of the problem above'],
  ] as const) {
    it(`says that a plan ${state} if the policy is not ready for ${situation}`, async () => {
      const world = await evaluated({ mode: 'DryRun' });
      const policy = world.policy();
      const conditions = (policy.status?.conditions ?? []).map((each) =>
        each.type === 'Ready' ? { ...each, status: 'False' as const, reason } : each,
      );
      const { above } = await shownPlan(world, { ...policy, status: { ...policy.status, conditions } });
      expect(above.join(' ')).to.include(` ago) ${state}.`);
    });
  }

  for (const [outcome, state] of [
    ['Succeeded', 'has been carried out'],
    ['Failed', 'has ended with a failed migration'],
    ['Superseded', 'has ended'],
  ] as const) {
    it(`says that a plan ${state} if its migration has the outcome ${outcome}`, async () => {
      const world = await evaluated({ mode: 'Automatic', maxMigrations: 1 });
      while (world.policy().status?.activity !== 'Settling') await world.run(1_000);
      const policy = world.policy();
      const history = (policy.status?.history ?? []).map((entry) => ({ ...entry, outcome }));
      const { above } = await shownPlan(world, { ...policy, status: { ...policy.status, history } });
      expect(above.join(' ')).to.include(` ago) ${state}.`);
    });
  }

  for (const mode of ['Automatic', 'DryRun']) {
    const isMigrating = mode === 'Automatic';
    it(`${isMigrating ? 'explains' : 'does not explain'} a late evaluation by migrations in the mode ${mode}`, async () => {
      const world = await evaluated({ mode });
      const policy = world.policy();
      const nextEvaluationTime = formatTime(world.clock.now() - 5_000);
      const { below } = await shownPlan(world, {
        ...policy,
        status: { ...policy.status, nextEvaluationTime },
      });
      expect(below).to.include(
        `The next evaluation ${isMigrating ? 'waits until the migrations' : 'was due'}`,
      );
    });
  }

  it("rounds a waiting plan's age and expiry, so that the heading fits one line", async () => {
    const { above } = await shownPlan(await evaluated({}, {}, 13 * 60_000));
    expect(above[0]).to.match(/\(made \d+m ago, expires in 24h\)\.$/);
  });

  it('names a missing setting once, in the list of guests that stay', async () => {
    const { below } = await shownPlan(await evaluated({}));
    expect(below).to.include(
      'ContainerNeedsRestart (guest 200): 1 container needs `migration.containers: Restart`',
    );
    expect(below.match(/migration\.containers/g)).to.have.lengthOf(1);
  });

  it('opens with the warning about an exclusion that matches nothing', async () => {
    const { above, below } = await shownPlan(await evaluated({ exclusions: { vmids: [999] } }));
    expect(above[0]).to.match(/^Warning: /);
    expect(below).to.not.include('Warning');
  });

  it('reports an approval that is for another plan', async () => {
    const { below } = await shownPlan(await evaluated({}, { [APPROVE]: '1-abc' }));
    expect(below).to.include("The last approval is ignored, because '1-abc' is not this plan's ID.");
  });

  it("shows an older operator's whole message below the table", async () => {
    const world = await evaluated({}, { [APPROVE]: '1-abc' });
    const policy = world.policy();
    const { remarks: _, ...evaluation } = policy.status?.evaluation ?? expect.fail('There is no evaluation.');
    const { above, below } = await shownPlan(world, { ...policy, status: { ...policy.status, evaluation } });
    expect(above).to.have.lengthOf(3);
    expect(below).to.include("is not this plan's ID.");
  });
});

describe('kubectl cslb approve', () => {
  it('names each guest that will move, with its source and target', async () => {
    const world = await evaluated({ strategy: 'Optimize' });
    const migrations = world.policy().status?.plan?.migrations ?? [];
    const output = (await outputOf(world, 'approve')).replaceAll(/ +/g, ' ');
    expect(migrations).to.have.lengthOf.above(1);
    for (const { vmid, name, target } of migrations)
      expect(output).to.include(`qemu/${vmid} ${name} pve1 → ${target}`);
  });
});
