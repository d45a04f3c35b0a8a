import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { viewCluster } from '../../../src/presentation/view-cluster.ts';
import { runKubectlCslb } from '../../support/commands/run-kubectl-cslb.ts';
import { startPolicyServer } from '../../support/kubernetes/policy-server.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const RESTART = 'need `migration.containers: Restart` (each move restarts the container).';

/** Returns three evaluated nodes with ten guests, of which the first `containers` are containers. */
async function worldWith(containers: number, prepare?: (world: PolicyWorld) => void): Promise<PolicyWorld> {
  const world = createPolicyWorld(3, 0);
  for (const vmid of [...world.proxmox.guests.keys()]) world.proxmox.removeGuest(vmid);
  for (let index = 0; index < 10; index += 1)
    world.proxmox.addGuest(100 + index, `pve${1 + (index % 3)}`, {
      type: index < containers ? 'lxc' : 'qemu',
    });
  prepare?.(world);
  world.apply('lab', { spec: { strategy: 'Optimize', mode: 'DryRun', tolerance: '100%' } });
  await world.run(MINUTE);
  return world;
}

function viewOf(world: PolicyWorld, policy = world.policy(), laterMs = 0) {
  return viewCluster({ name: 'lab', policy, maintenances: [] }, world.clock.now() + laterMs);
}

async function outputOf(world: PolicyWorld, command: string): Promise<string> {
  const server = await startPolicyServer();
  server.put(world.policy());
  const clock = { ...world.clock };
  const { stdout } = await runKubectlCslb(server, [...command.split(' '), '--namespace', 'lab'], {
    clock,
  }).finally(() => server.close());
  return stdout.replaceAll(/\s+/g, ' ');
}

describe('what can move, according to the operator', () => {
  it('is not in the headline of a balanced cluster, even if it is little', async () => {
    expect(viewOf(await worldWith(8))).to.include({
      headline: 'lab is balanced.',
      movability: `Only 2 of 10 running guests can move. 8 containers ${RESTART}`,
    });
  });

  for (const [title, crowded, headline] of [
    [
      'is in the headline if that is why nothing happens',
      [101, 102, 104, 105],
      /no migration is planned\. Only 1 of 10 running guests can move\.$/,
    ],
    [
      'is not in the headline while a plan awaits approval',
      [101, 102, 104, 105, 109],
      /^lab has a plan for you to approve: 1 migration\.$/,
    ],
  ] as const) {
    it(title, async () => {
      const world = await worldWith(9, ({ proxmox }) => {
        Object.assign(proxmox.guests.get(109) ?? {}, { node: 'pve3' });
        for (const vmid of crowded) Object.assign(proxmox.guests.get(vmid) ?? {}, { node: 'pve1' });
      });
      world.apply('lab', { spec: { mode: 'Approve', tolerance: '5%' } });
      await world.run(MINUTE);
      expect(viewOf(world).headline).to.match(headline);
    });
  }

  it('is below the headline if it is much', async () => {
    expect(viewOf(await worldWith(2))).to.include({
      headline: 'lab is balanced.',
      movability: `8 of 10 running guests can move. 2 containers ${RESTART}`,
    });
  });

  it('does not count guests that the background has not examined as movable', async () => {
    const world = await worldWith(2, ({ proxmox }) => {
      for (const vmid of [100, 101, 102, 103]) proxmox.uncached.add(vmid);
    });
    expect(viewOf(world).movability).to.match(
      /^At least 6 of 10 running guests can move\. 2 containers need at least .*; 2 have not been fully checked yet\.$/,
    );
  });

  it('holds only in principle while a lock keeps a guest in place', async () => {
    const world = await worldWith(0);
    const policy = world.policy();
    const plan = {
      id: '1-a',
      time: policy.status?.lastEvaluationTime ?? '',
      strategy: policy.spec.strategy,
      migrations: [],
      migrationCount: 0,
      blocked: [{ reason: 'Locked', count: 1 }],
    };
    expect(viewOf(world, { ...policy, status: { ...policy.status, plan } }).movability).to.equal(
      '10 of 10 running guests can move in principle.',
    );
  });

  it('names the missing target as a condition while failed migrations keep guests off the only target @extended', async () => {
    const world = await worldWith(0, ({ proxmox }) => {
      for (const guest of proxmox.guests.values()) {
        Object.assign(guest, { node: 'pve1' });
        proxmox.course(guest.vmid, { exitStatus: 'migration aborted' });
      }
    });
    expect(viewOf(world).movability).to.equal('10 of 10 running guests can move.');
    world.apply('lab', { spec: { mode: 'Automatic', exclusions: { nodes: ['pve3'] } } });
    const lacksTarget = () =>
      (viewOf(world).blocked ?? []).some(({ reason }) => reason === 'TargetUnavailable');
    expect(await world.run(180 * MINUTE, lacksTarget)).to.equal(true);
    const sentence = '10 of 10 running guests can move once a target node accepts guests again.';
    expect(viewOf(world).movability).to.equal(sentence);
    expect(await outputOf(world, 'status --verbose')).to.include(sentence);
  });

  it("is not claimed from a stale status, or from an older operator's", async () => {
    const world = await worldWith(8);
    const { movability: _, ...status } = world.policy().status ?? {};
    for (const view of [
      viewOf(world, world.policy(), 600 * MINUTE),
      viewOf(world, { ...world.policy(), status }),
    ]) {
      expect(view.movability).to.equal(undefined);
      expect(view.headline).to.not.include('can move');
    }
  });

  it('has one count and one remedy in Ready and in kubectl cslb plan, if it keeps the cluster uneven', async () => {
    const world = await worldWith(10);
    world.apply('lab', {
      spec: { strategy: 'Optimize', mode: 'DryRun', placement: { drainNodes: ['pve1'] } },
    });
    await world.run(MINUTE);
    expect(findCondition(world.policy().status?.conditions, 'Ready')?.message)
      .to.include('To let 10 guests move, set `migration.containers: Restart`')
      .and.not.include('×');
    expect(await outputOf(world, 'plan'))
      .to.include('None of 10 running guests can move.')
      .and.include('To let 10 guests move, set `migration.containers: Restart`')
      .and.match(/Guests that cannot migrate at present\s+Guest \d+ \(ContainerNeedsRestart\)/)
      .and.not.include(RESTART);
  });

  for (const command of ['status --verbose', 'plan --verbose']) {
    it(`is shown by kubectl cslb ${command}`, async () => {
      expect(await outputOf(await worldWith(8), command)).to.include(
        `Only 2 of 10 running guests can move. 8 containers ${RESTART}`,
      );
    });
  }
});
