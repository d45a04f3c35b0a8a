import { expect } from 'chai';
import { createBalanceWorld } from '../../../../../support/commands/balance-world.ts';
import {
  conditionOf,
  expectConsistentRecord,
  isBalanced,
  messageOf,
  outcomes,
} from '../../../../../support/policies/policy-assertions.ts';
import { policySpec } from '../../../../../support/policies/policy-spec.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const APPROVE = 'pve-cslb.io/approve';
/** The guests whose migrations balance the cluster, in the plan's order. */
const WHOLE_JOB = [100, 200, 101, 201, 102];

async function begin(spec: object = {}): Promise<PolicyWorld> {
  const world = createPolicyWorld();
  world.apply('lab', { spec: { mode: 'Approve', interval: '1m', ...spec } });
  await world.run(2 * MINUTE);
  return world;
}

function lock(world: PolicyWorld, vmid: number): void {
  Object.assign(world.proxmox.guests.get(vmid) ?? {}, { lock: 'backup' });
}

function planOf(world: PolicyWorld): string {
  return world.policy().status?.plan?.id ?? 'none';
}

function approve(world: PolicyWorld, plan: string, spec?: object): void {
  world.apply('lab', {
    annotations: { [APPROVE]: plan },
    ...(spec && { spec: { mode: 'Approve', interval: '1m', ...spec } }),
  });
}

describe('a policy with the mode Approve', () => {
  it('shows its plan and waits, saying how to approve it', async () => {
    const world = await begin();

    expect(world.proxmox.requests).to.deep.equal([]);
    expect(conditionOf(world, 'Ready')).to.equal('True AwaitingApproval');
    expect(conditionOf(world, 'Balanced')).to.equal('False Imbalanced');
    const { namespace, name } = world.policy().metadata;
    const command = `kubectl annotate --overwrite --field-manager cslb -n ${namespace} bpol ${name} ${APPROVE}=${planOf(world)}`;
    expect(messageOf(world, 'Ready').endsWith(`: ${command}`), messageOf(world, 'Ready')).to.equal(true);
  });

  it('keeps its plan from one evaluation to the next, and reports it once @extended', async () => {
    const world = await begin();
    const plan = world.policy().status?.plan;
    await world.run(30 * MINUTE);

    expect(world.policy().status?.plan).to.deep.equal(plan);
    expect(world.events.filter(({ reason }) => reason === 'Planned')).to.have.lengthOf(1);
  });

  it('keeps its plan when a tool stores the same spec in another form, also after a restart @extended', async () => {
    const windows = [{ schedule: '0 0 * * *', duration: '24h' }];
    const world = await begin({ windows });
    const plan = planOf(world);
    world.restart();
    const inOtherForm = { windows: windows.map((window) => ({ ...window, timeZone: 'UTC' })) };
    approve(world, plan, inOtherForm);
    await world.run(HOUR, () => outcomes(world).length === 2);

    expect(outcomes(world)).to.deep.equal(['100 Succeeded', '200 Succeeded']);
    expect(world.policy().status?.lastHandledApproval).to.equal(plan);
  });

  it('keeps a plan of an older operator, which stored no digest of the spec', async () => {
    const world = await begin();
    const plan = planOf(world);
    world.restart();
    world.editStatus('lab', ({ plan: stored, ...status }) => {
      const { specDigest: _, ...old } = stored ?? expect.fail('There is no plan.');
      return { ...status, plan: old };
    });
    await world.run(0);
    world.apply('lab', { spec: { mode: 'Approve', interval: '1m', weights: { cpu: 40, memory: 60 } } });
    await world.run(2 * MINUTE);

    expect(planOf(world)).to.equal(plan);
  });

  it('executes exactly the approved plan, once, and replans after it', async () => {
    const world = await begin({ maxMigrations: 2 });
    const plan = planOf(world);
    const moves = world.policy().status?.plan?.migrations.map(({ vmid }) => vmid);
    approve(world, plan);
    await world.run(HOUR, () => outcomes(world).length === moves?.length);
    await world.run(5 * MINUTE);

    expect(world.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal(moves);
    expect(world.policy().status?.lastHandledApproval).to.equal(plan);
    expect(planOf(world)).to.not.equal(plan);
    expect(conditionOf(world, 'Ready')).to.equal('True AwaitingApproval');
    expect(messageOf(world, 'Ready')).to.not.include("is not this plan's ID");
    expectConsistentRecord(world);
  });

  it('balances the cluster with one approval', async () => {
    const world = await begin();
    expect(messageOf(world, 'Ready')).to.not.include('More migrations');
    approve(world, planOf(world));
    await world.run(HOUR);

    expect(conditionOf(world, 'Ready')).to.equal('True Balanced');
  });

  it('says that more will follow if maxMigrations ends its plan, also at later evaluations', async () => {
    const world = await begin({ maxMigrations: 3 });
    await world.run(10 * MINUTE);

    expect(world.policy().status?.plan).to.include({ migrationCount: 3, leavesWork: true });
    expect(messageOf(world, 'Ready')).to.include('More migrations will follow in a further plan.');
  });

  it('balances the cluster with one approval after the other @extended', async () => {
    const world = await begin({ maxMigrations: 2 });
    for (let approvals = 0; approvals < 5 && !isBalanced(world); approvals += 1) {
      approve(world, planOf(world));
      await world.run(
        HOUR,
        () => isBalanced(world) || conditionOf(world, 'Ready') === 'True AwaitingApproval',
      );
      await world.run(2 * MINUTE);
    }
    expect(isBalanced(world)).to.equal(true);
  });

  it('ignores the approval of any other plan, and reports it @extended', async () => {
    for (const nonsense of ['1-000000000000', '', 'yes, please! '.repeat(500)]) {
      const world = await begin();
      const plan = planOf(world);
      approve(world, nonsense);
      await world.run(5 * MINUTE);

      expect(world.proxmox.requests).to.deep.equal([]);
      expect(planOf(world)).to.equal(plan);
      expect(messageOf(world, 'Ready')).to.include("is not this plan's ID");
    }
  });

  it('has another plan after a run that was cut off, which can be approved in its turn @extended', async () => {
    const world = await begin({ migration: { concurrency: { total: 1, perNode: 1 } } });
    const plan = planOf(world);
    approve(world, plan);
    await world.run(MINUTE, () => world.proxmox.requests.length > 0);
    world.restart();
    await world.run(10 * MINUTE);

    expect(world.proxmox.requests).to.have.lengthOf(1);
    expect(planOf(world)).to.not.equal(plan);
    approve(world, planOf(world));
    await world.run(10 * MINUTE);
    expect(world.proxmox.requests.length).to.be.greaterThan(1);
  });

  it('does not take an approval twice, not even after a restart @extended', async () => {
    const world = await begin();
    approve(world, planOf(world));
    await world.run(MINUTE, () => world.proxmox.requests.length > 0);
    world.restart();
    await world.run(HOUR);
    const requests = world.proxmox.requests.length;
    world.restart();
    await world.run(HOUR);

    expect(world.proxmox.requests).to.have.lengthOf(requests);
    expect(conditionOf(world, 'Ready')).to.equal('True AwaitingApproval');
  });

  it('replans when its plan has waited too long, or the spec has changed @extended', async () => {
    const world = await begin({ approvalTimeout: '30m' });
    const first = planOf(world);
    await world.run(40 * MINUTE);
    const second = planOf(world);
    approve(world, first);
    await world.run(5 * MINUTE);

    expect(second).to.not.equal(first);
    expect(world.proxmox.requests).to.deep.equal([]);

    approve(world, second, { approvalTimeout: '30m', maxMigrations: 1 });
    await world.run(5 * MINUTE);
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(world.policy().status?.plan?.migrations).to.have.lengthOf(1);
  });

  for (const [what, spec] of [
    ['its window opens', { windows: [{ schedule: '0 3 * * *', duration: '1h', timeZone: 'UTC' }] }],
    ['it is resumed', { suspend: true }],
    ['the imbalance has lasted', { stabilization: { window: '10h', guestCooldown: '1h' } }],
  ] as const) {
    it(`does not poll more often for a plan that was approved before ${what}`, async () => {
      const world = await begin({ interval: '10m', ...spec });
      approve(world, planOf(world));
      const { reconciles } = world;
      await world.run(HOUR);

      expect(world.proxmox.requests).to.deep.equal([]);
      expect(world.policy().status?.lastHandledApproval).to.equal(undefined);
      expect(world.reconciles - reconciles).to.be.within(5, 10);
    });
  }

  it('replans when it is suspended or resumed', async () => {
    const world = await begin({ suspend: true });
    const plan = planOf(world);
    approve(world, plan);
    await world.run(5 * MINUTE);
    expect(planOf(world)).to.equal(plan);
    world.apply('lab', { spec: { mode: 'Approve', interval: '1m' } });
    await world.run(5 * MINUTE);

    expect(planOf(world)).to.not.equal(plan);
    expect(conditionOf(world, 'Ready')).to.equal('True AwaitingApproval');
    expect(world.proxmox.requests).to.deep.equal([]);
  });

  it('executes what was approved before its window, once that opens @extended', async () => {
    const windows = [{ schedule: '0 3 * * *', duration: '1h', timeZone: 'UTC' }];
    const world = await begin({ interval: '10m', windows });
    const plan = planOf(world);
    approve(world, plan);
    await world.run(4 * HOUR);

    expect(world.policy().status?.lastHandledApproval).to.equal(plan);
    expect(world.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal(WHOLE_JOB);
  });

  it('gives up its plan once the cluster is balanced, or none of its moves is possible', async () => {
    const tolerant = await begin();
    tolerant.apply('lab', { spec: { mode: 'Approve', interval: '1m', tolerance: '100%' } });
    await tolerant.run(5 * MINUTE);
    expect(tolerant.policy().status?.plan).to.equal(undefined);
    expect(conditionOf(tolerant, 'Ready')).to.equal('True Balanced');

    const world = await begin();
    const first = planOf(world);
    for (const { vmid } of world.policy().status?.plan?.migrations ?? [])
      Object.assign(world.proxmox.guests.get(vmid) ?? {}, { status: 'stopped' });
    await world.run(5 * MINUTE);
    expect(planOf(world)).to.not.equal(first);
  });

  it('keeps its plan and the approval while a backup locks one guest, and executes it afterwards @extended', async () => {
    const world = await begin();
    const plan = planOf(world);
    lock(world, 100);
    await world.run(2 * MINUTE);
    expect(conditionOf(world, 'Ready')).to.equal('True AwaitingApproval');
    expect(messageOf(world, 'Ready')).to.match(/is on hold.*locked \(backup\)/);

    approve(world, plan);
    await world.run(2 * MINUTE);
    expect(conditionOf(world, 'Ready')).to.equal('True Stabilizing');

    for (const guest of world.proxmox.guests.values()) Object.assign(guest, { lock: undefined });
    await world.run(2 * MINUTE);
    expect(world.proxmox.requests.map(({ vmid }) => vmid)).to.include.members([100, 200]);
    await world.run(5 * MINUTE);
    expect(world.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal(WHOLE_JOB);
  });

  it('offers the same migrations under a new ID once the approval is used up', async () => {
    const world = await begin();
    const plan = planOf(world);
    world.editStatus('lab', (status) => ({ ...status, lastHandledApproval: plan }));
    await world.run(2 * MINUTE);
    expect(planOf(world)).to.match(/^1-/).and.not.equal(plan);
  });

  it('is the only mode that keeps a plan whose guest is locked', async () => {
    const world = await begin({ mode: 'DryRun' });
    lock(world, 100);
    await world.run(2 * MINUTE);
    expect(world.policy().status?.plan?.migrations.map(({ vmid }) => vmid)).to.deep.equal([101, 200]);
  });

  it('offers another guest at once under `cslb balance`, which cannot wait for a lock', async () => {
    const world = createBalanceWorld({ policy: policySpec({ mode: 'Approve' }) });
    const offered: (number | undefined)[] = [];
    await world.run({
      approves({ migrations }) {
        Object.assign(world.proxmox.guests.get(100) ?? {}, { lock: 'backup' });
        return offered.push(migrations[0]?.vmid) === 1;
      },
    });
    expect(offered).to.deep.equal([100, 101]);
  });

  it('says in an Event why it has discarded an approval', async () => {
    const world = await begin();
    const plan = planOf(world);
    for (const vmid of WHOLE_JOB) Object.assign(world.proxmox.guests.get(vmid) ?? {}, { status: 'stopped' });
    approve(world, plan);
    await world.run(6 * MINUTE);
    expect(JSON.stringify(world.events)).to.match(
      new RegExp(`approval of plan ${plan} is discarded: qemu/100[^"]*stopped`),
    );
  });

  it('checks a plan every minute for the first five minutes of an obstacle, whatever its interval', async () => {
    const world = await begin({ interval: '20m' });
    const minutesToNext = () => {
      const { nextEvaluationTime = '', lastEvaluationTime = '' } = world.policy().status ?? {};
      return Math.round((Date.parse(nextEvaluationTime) - Date.parse(lastEvaluationTime)) / MINUTE);
    };
    expect(minutesToNext()).to.be.above(15);
    lock(world, 100);
    expect(await world.run(25 * MINUTE, () => minutesToNext() === 1)).to.equal(true);
    await world.run(7 * MINUTE);
    expect(minutesToNext()).to.be.above(15);
  });

  it('does not execute a plan that was changed in the status by hand', async () => {
    const world = await begin();
    const plan = planOf(world);
    world.editStatus('lab', (status) => ({
      ...status,
      plan: status.plan && {
        ...status.plan,
        migrations: status.plan.migrations.map((migration) => ({ ...migration, target: 'pve6' })),
      },
    }));
    approve(world, plan);
    await world.run(5 * MINUTE);

    expect(world.proxmox.requests).to.deep.equal([]);
    expect(planOf(world)).to.not.equal(plan);
    expect(messageOf(world, 'Ready')).to.include("is not this plan's ID");
  });

  it('keeps its plan while too little of the cluster is known to evaluate it @extended', async () => {
    const world = await begin();
    const plan = planOf(world);
    for (const node of ['pve3', 'pve4', 'pve5', 'pve6']) world.proxmox.unknownNodes.add(node);
    await world.run(3 * MINUTE);
    expect(conditionOf(world, 'Ready')).to.equal('False DataIncomplete');
    expect(planOf(world)).to.equal(plan);
    approve(world, plan);
    await world.run(3 * MINUTE);
    expect(world.proxmox.requests).to.deep.equal([]);
    world.proxmox.unknownNodes.clear();
    await world.run(5 * MINUTE);

    expect(world.policy().status?.lastHandledApproval).to.equal(plan);
    expect(world.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal(WHOLE_JOB);
  });

  it('executes an approved plan immediately, whatever else there is to say of the policy @extended', async () => {
    const world = await begin({
      interval: '10h',
      placement: { rules: [{ name: 'gone', type: 'Pin', guests: { vmids: [300] }, nodes: ['pve99'] }] },
    });
    expect(conditionOf(world, 'Ready')).to.equal('False RuleConflict');
    approve(world, planOf(world));
    await world.run(5 * MINUTE);

    expect(world.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal(WHOLE_JOB);
  });

  it('drops the approved moves that are not possible any more, and executes the others @extended', async () => {
    const world = await begin();
    Object.assign(world.proxmox.guests.get(100) ?? {}, { status: 'stopped' });
    approve(world, planOf(world));
    await world.run(10 * MINUTE, () => outcomes(world).length === WHOLE_JOB.length - 1);
    await world.run(MINUTE);

    expect(world.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal([200, 101, 201, 102]);
  });
});
