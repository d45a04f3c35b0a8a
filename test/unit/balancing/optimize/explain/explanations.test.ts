import { expect } from 'chai';
import type { Plan } from '../../../../../src/balancing/model/plan.ts';
import { planOptimize } from '../../../../../src/balancing/optimize/optimize.ts';
import { silentLogger } from '../../../../../src/lib/logger.ts';
import { storedReason } from '../../../../../src/migrations/record/migration-record.ts';
import { createPolicyAnnouncer } from '../../../../../src/policy/policy-announcer.ts';
import { haService } from '../../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../../support/balancing/loaded-cluster.ts';
import { optimize, rule } from '../../../../support/balancing/placement-settings.ts';

const TWO = ['pve1', 'pve2'];
const THREE = [...TWO, 'pve3'];
const locked = { lock: 'backup' };

function reasonsOf({ migrations }: Plan): string[] {
  return migrations.map(({ vmid, reason }) => `${vmid} ${reason.split(':')[0]}`);
}

function leftOf({ skipped }: Plan): string[] {
  return skipped.filter(({ block }) => block !== 'Locked').map(({ vmid, reason }) => `${vmid} ${reason}`);
}

describe("Optimize's reason for a migration", () => {
  it('is that it makes room, if that is all it does', () => {
    const rules = [rule('Pin', [101], { name: 'p', nodes: ['pve2'] })];
    const guests = [vm(101, 'pve1', 60), vm(102, 'pve2', 50), vm(103, 'pve3', 20, 0, locked)];
    const plan = planOptimize(loaded(THREE, guests), optimize({ tolerance: 1, placement: { rules } }));

    expect(reasonsOf(plan)).to.deep.equal([
      '102 makes room on pve2 for another guest',
      "101 rule 'p' requires the guest to leave pve1",
    ]);
  });

  it("is not announced as the plan's aim if the migration only makes room", () => {
    const rules = [rule('Pin', [101], { name: 'p', nodes: ['pve2'] })];
    const guests = [vm(101, 'pve1', 60), vm(102, 'pve2', 50), vm(103, 'pve3', 20, 0, locked)];
    const plan = planOptimize(loaded(THREE, guests), optimize({ tolerance: 1, placement: { rules } }));
    const messages: string[] = [];
    createPolicyAnnouncer(({ message }) => messages.push(message), silentLogger).planned(plan, '1-a');

    expect(messages[0])
      .to.include("Rule 'p' requires the guest to leave pve1.")
      .and.not.include('Makes room');
  });

  it('has no figure if the load of the source stays the same', () => {
    const guests = [vm(101, 'pve1', 0, 0, { status: 'stopped' })];
    const plan = planOptimize(loaded(THREE, guests), optimize({ placement: { drainNodes: ['pve1'] } }));

    expect(plan.migrations.map(({ evidence }) => evidence)).to.deep.equal([null]);
    expect(plan.migrations.map(storedReason)).to.deep.equal(['pve1 is being drained.']);
  });

  it('names a rule of HA as such', () => {
    const ha = haService();
    const model = loaded(TWO, [vm(101, 'pve1', 1, 0, { ha }), vm(102, 'pve1', 1, 0, { ha })], {
      ha: {
        hold: undefined,
        nativeRebalancing: false,
        rules: [{ kind: 'ResourceAffinity', name: 'db', vmids: [101, 102], affinity: 'Negative' }],
        services: [],
      },
    });
    const plan = planOptimize(model, optimize());

    expect(plan.migrations.map(({ reason }) => reason.split(':')[0])).to.deep.equal([
      "HA rule 'db' does not allow two of its guests on pve1",
    ]);
  });

  it('names no rule that a migration has nothing to do with', () => {
    // 102 and 103 hold their rule's guests apart for good; 101 goes for the sake of balance.
    const guests = [
      vm(101, 'pve1', 20),
      vm(102, 'pve1', 20, 0, locked),
      vm(103, 'pve2', 1, 0, locked),
      vm(104, 'pve3', 20),
    ];
    const rules = [
      rule('Affinity', [101, 102, 103], { name: 'web' }),
      rule('Pin', [101, 104], { nodes: ['*'] }),
    ];
    const plan = planOptimize(loaded(THREE, guests), optimize({ tolerance: 0.2, placement: { rules } }));

    for (const { vmid, target, reason } of plan.migrations) {
      if (vmid === 101 && target === 'pve2') expect(reason).to.not.match(/^rule/);
    }
  });
});

describe("Optimize's reason for leaving a guest", () => {
  it('is why no other node takes any, if none does', () => {
    const model = loaded(TWO, [vm(101, 'pve1', 30), vm(102, 'pve1', 30)]);
    const nodes = model.nodes.map((each) => (each.name === 'pve2' ? { ...each, uptimeSeconds: 60 } : each));
    const plan = planOptimize({ ...model, nodes }, optimize());

    expect(leftOf(plan)).to.deep.equal([
      '101 pve2 has been up for less than 5 minutes',
      '102 pve2 has been up for less than 5 minutes',
    ]);
    const drained = planOptimize(model, optimize({ placement: { drainNodes: ['pve*'] } }));
    expect(leftOf(drained)).to.deep.equal(['101 pve2 is being drained', '102 pve2 is being drained']);
  });

  it('is why it cannot come to those that it belongs with', () => {
    const guests = [vm(101, 'pve1', 60), vm(102, 'pve2', 60), vm(103, 'pve3', 60, 0, locked)];
    const plan = planOptimize(
      loaded(THREE, guests),
      optimize({ placement: { rules: [rule('Affinity', [101, 102])] } }),
    );

    expect(plan.unmet.after).to.equal(1);
    expect(leftOf(plan)).to.deep.equal([
      '101 pve2 has no room for its memory',
      '102 pve1 has no room for its memory',
    ]);
  });

  it('is about the nodes that its Pin allows', () => {
    const guests = [vm(101, 'pve1', 60), vm(102, 'pve2', 60, 0, locked), vm(103, 'pve3', 1, 0, locked)];
    const plan = planOptimize(
      loaded(THREE, guests),
      optimize({ tolerance: 1, placement: { rules: [rule('Pin', [101], { nodes: ['pve2'] })] } }),
    );

    expect(leftOf(plan)).to.deep.equal(['101 pve2 has no room for its memory']);
  });

  it('counts the memory that the plan has filled, even if memory does not count', () => {
    const guests = [vm(101, 'pve1', 60, 16), vm(102, 'pve1', 40, 12), vm(103, 'pve2', 30, 0, locked)];
    const plan = planOptimize(loaded(TWO, guests), optimize({ weights: { cpu: 1, memory: 0 } }));

    expect(plan.migrations.map(({ vmid }) => vmid)).to.deep.equal([102]);
    expect(leftOf(plan)).to.deep.equal(['101 pve2 has no room for its memory']);
  });

  it('is absent for guests that it moves', () => {
    const guests = [vm(101, 'pve1', 1, 8), vm(102, 'pve1', 0, 16)];
    const plan = planOptimize(loaded(TWO, guests), optimize());

    expect(plan.migrations.map(({ vmid }) => vmid)).to.deep.equal([102]);
    expect(plan.predicted.value).to.equal(0.25);
    expect(leftOf(plan)).to.deep.equal([]);
  });
});

describe('what Optimize does if it needs more migrations than are allowed', () => {
  it('is to start, though the first one alone does not help', () => {
    const guests = [
      vm(101, 'pve1', 50),
      vm(102, 'pve2', 30),
      vm(103, 'pve1', 20, 0, locked),
      vm(104, 'pve2', 10, 0, locked),
    ];
    const model = loaded(TWO, guests);

    expect(planOptimize(model, optimize({ maxMigrations: 2 })).migrations).to.have.length(2);
    const { migrations } = planOptimize(model, optimize({ maxMigrations: 1 }));
    expect(migrations.map(({ vmid }) => vmid)).to.deep.equal([101]);
    expect(migrations[0]?.reason).to.match(/^helps together with later migrations: /);
  });
});
