import { expect } from 'chai';
import { byOperator, type OperatorBalancer, storeWatch } from '../../support/guards/balancers.ts';
import { ended, harmedGuest, operatorTime } from '../../support/guards/earlier-work.ts';
import {
  FIRST,
  FIRST_BY_PREFERENCE,
  ONLY_FIRST,
  showNode,
  using,
} from '../../support/guards/small-cluster.ts';
import { conditionOf, messageOf, outcomes } from '../../support/policies/policy-assertions.ts';

/** What a policy reports between its evaluations, and while harm stalls it. */

describe('between two evaluations, a policy', () => {
  it('reads nothing from Proxmox if it is idle and reconciled again', async () => {
    const { world, proxmox, run } = byOperator({ mode: 'DryRun' });
    await run(1);
    const { length } = proxmox.calls;
    world.enqueue();
    await run(1);
    expect(proxmox.calls.slice(length)).to.deep.equal([]);
  });

  it('is Progressing, not Migrating, while it is new and waits for statistics', async () => {
    const { world, proxmox, remember, run } = byOperator();
    remember({ history: [ended(proxmox, 5)] });
    expect(await run(1)).to.deep.equal([]);
    expect(conditionOf(world, 'Ready')).to.equal('True Progressing');
  });

  it('stays Balanced, and counts its migration, while it only repairs a preferred rule', async () => {
    const { world, run } = byOperator(FIRST_BY_PREFERENCE);
    expect(await run(1)).to.deep.equal([FIRST]);
    expect(conditionOf(world, 'Balanced')).to.equal('True Balanced');
    expect(messageOf(world, 'Ready')).to.equal('1 migration in flight.');
  });

  it('does not report the rule conflict of its old spec after its last migration', async () => {
    const { world, proxmox, remember, run } = byOperator({ mode: 'DryRun' });
    const evaluation = { result: 'Balanced', ruleConflict: 'Two rules contradict each other.' } as const;
    remember({ observedGeneration: 1, activity: 'Migrating', evaluation });
    world.apply('lab', { spec: { mode: 'DryRun', maxMigrations: 1 } });
    const whileReading = new Set<string | undefined>();
    proxmox.onCall = () => whileReading.add(conditionOf(world, 'Ready'));
    await run(1);
    expect([...whileReading])
      .to.include('True Settling')
      .and.not.include('False RuleConflict');
  });

  it('is Imbalanced, not Stabilizing, if it finds an imbalance and has no stabilization.window', async () => {
    const { world, proxmox, remember, run } = byOperator();
    const nextEvaluationTime = operatorTime(proxmox, 60);
    const lastEvaluationTime = operatorTime(proxmox, -60);
    remember({ observedGeneration: 1, activity: 'Settling', lastEvaluationTime, nextEvaluationTime });
    expect(await run(1)).to.deep.equal([]);
    expect(conditionOf(world, 'Ready')).to.equal('True Imbalanced');
  });
});

describe('a policy that harm has stalled', () => {
  it('names a node that is short of memory in its first report', async () => {
    const { world, proxmox, remember, run } = byOperator(ONLY_FIRST);
    showNode(proxmox, 'pve1', using(95));
    remember({}, harmedGuest(proxmox));
    expect(await run(0.5)).to.deep.equal([]);
    expect(messageOf(world, 'Stalled')).to.include('The memory of pve1 is too full');
  });

  it('withdraws its plan even if it cannot read the loads', async () => {
    const { world, proxmox, run, status } = byOperator({ mode: 'Approve' });
    await run(1);
    proxmox.quorate = false;
    storeWatch(world, harmedGuest(proxmox));
    world.enqueue();
    await run(0.5);
    expect(status()).to.include({ activity: 'Stalled' }).and.not.have.property('plan');
  });

  it('records the end of a migration in flight within five seconds', async () => {
    const { world, proxmox, run } = byOperator({ maxMigrations: 1 });
    proxmox.course(101, { milliseconds: 20_000 });
    await run(1);
    storeWatch(world, harmedGuest(proxmox));
    await run(24);
    expect(outcomes(world)).to.deep.equal(['101 Succeeded']);
  });

  /** Replaces the PveCluster with one that has no status, and the operator with one that remembers nothing. */
  async function afterLostCluster(): Promise<OperatorBalancer> {
    const balancer = byOperator();
    const { world, proxmox, remember, run } = balancer;
    remember({}, harmedGuest(proxmox));
    await run(0.5);
    world.removeCluster();
    world.putCluster();
    world.restart();
    world.setCluster('Ready');
    storeWatch(world, {});
    return balancer;
  }

  it('requests no migration after its PveCluster was created again', async () => {
    const { world, run } = await afterLostCluster();
    expect(await run(0.5)).to.deep.equal([]);
    expect(conditionOf(world, 'Stalled')).to.equal('True GuestHarmed');
  });

  it('does not look at the harmed guest through a new PveCluster that is not ready', async () => {
    const { world, proxmox, run } = await afterLostCluster();
    const reachable = world.readyCluster();
    const { uid, generation } = reachable;
    const problem = { reason: 'Forbidden', message: 'VM.Audit is missing.' } as const;
    world.setCluster({ kind: 'NotReady', uid, generation, ...problem, reachable });
    const { length } = proxmox.calls;
    await run(0.5);
    expect(conditionOf(world, 'Ready')).to.equal('False ClusterNotReady');
    expect(proxmox.calls.slice(length)).to.deep.equal([]);
  });
});
