import { expect } from 'chai';
import {
  type ExplainedGuest,
  explainGuests,
} from '../../../../src/balancing/diagnostics/explained-guests.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { BalanceSettings } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import {
  absentNode,
  cluster,
  gib,
  guest,
  haService,
  node,
  settings,
} from '../../../support/balancing/cluster-model.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';

const NODES = [node('pve1'), node('pve2'), node('pve3', { cpuThreads: 2 })];

function explain(guests: readonly Guest[], wanted: BalanceSettings, traits: Partial<Cluster> = {}) {
  const model = cluster({ nodes: NODES, guests, ...traits });
  return explainGuests(model, makePlan(model, wanted), wanted);
}

function only({ guests }: { readonly guests: readonly ExplainedGuest[] }): ExplainedGuest {
  const [first, ...others] = guests;
  if (!first || others.length > 0) throw new Error('there is not exactly one guest');
  return first;
}

describe('the explanation of each guest', () => {
  it("lists a movable guest's forbidden targets, regardless of node load", () => {
    const full = { ...node('pve2', { memoryUsedGib: 99 }) };
    const explained = explain([guest(101, 'pve1', { tags: ['web'] })], settings(), {
      nodes: [node('pve1'), full, node('pve3', { cpuThreads: 2 })],
    });
    expect(only(explained)).to.deep.equal({
      vmid: 101,
      type: 'qemu',
      name: 'vm-101',
      memory: '4Gi',
      node: 'pve1',
      tags: ['web'],
      reason: 'NotNeeded',
      unexamined: true,
      rules: [],
      haRules: [],
      obstacles: [{ detail: 'it has more vCPUs than that node has CPUs', nodes: ['pve3'] }],
    });
  });

  it("uses the plan's messages and details for blocked guests", () => {
    const { guests } = explain(
      [
        guest(101, 'pve1', { lock: 'backup' }),
        guest(102, 'pve1', { tags: ['pve-cslb-ignore'] }),
        guest(103, 'pve1', { status: 'stopped' }),
        guest(104, 'pve1', { template: true, status: 'stopped' }),
      ],
      settings(),
      { unreadable: [{ vmid: 100, node: 'pve2', detail: 'it has no name' }] },
    );
    expect(guests.map(({ vmid, reason, detail }) => [vmid, reason, detail])).to.deep.equal([
      [100, 'NotExamined', 'it has no name'],
      [101, 'Locked', 'locked (backup)'],
      [102, 'Excluded', 'excluded by its tag pve-cslb-ignore'],
      [103, 'Stopped', undefined],
      [104, 'Template', 'is a template'],
    ]);
  });

  it('names the rules of the policy and of HA that hold a guest, and what they forbid', () => {
    const apart = {
      kind: 'ResourceAffinity',
      name: 'ha-apart',
      vmids: [101, 103],
      affinity: 'Negative',
    } as const;
    const explained = explain(
      [
        guest(101, 'pve1', { ha: haService(), cpuCount: 1 }),
        guest(102, 'pve2', { cpuCount: 1 }),
        guest(103, 'pve3', { ha: haService(), cpuCount: 1 }),
      ],
      settings({
        placement: {
          rules: [rule('AntiAffinity', [101, 102], { name: 'db' })],
          drainNodes: [],
          memoryReserveFraction: 0,
        },
      }),
      { ha: { hold: undefined, nativeRebalancing: false, rules: [apart], services: [] } },
    );
    const [first] = explained.guests;
    expect(first).to.deep.include({
      rules: ['db'],
      haRules: ['ha-apart'],
      obstacles: [
        {
          detail: "rule 'db' of the policy keeps it apart from guest 102 on that node",
          nodes: ['pve2'],
        },
        { detail: "its HA rule 'ha-apart' keeps it apart from guest 103 on that node", nodes: ['pve3'] },
      ],
    });
  });

  it('says of planned guests where they go, and which nodes receive none', () => {
    const drain = { placement: { drainNodes: ['pve1'] } };
    const explained = explain([guest(101, 'pve1')], optimize(drain), {
      nodes: [...NODES, absentNode('pve4', 'Offline'), node('pve5', { uptimeSeconds: 10 })],
    });
    expect(only(explained)).to.include({ reason: 'Planned', target: 'pve2' });
    expect(explained.nodes).to.deep.equal([
      { name: 'pve1', closed: 'is being drained' },
      { name: 'pve2' },
      { name: 'pve3' },
      { name: 'pve4', offline: true, closed: 'is offline' },
      { name: 'pve5', closed: 'has been up for less than 5 minutes' },
    ]);
  });

  it('is the same whether the cluster is just within the tolerance or just above, with nothing to gain', () => {
    const loaded = (memoryUsedGib: number) => {
      const nodes = [node('pve1', { memoryUsedGib }), node('pve2', { memoryUsedGib: 40 })];
      const model = cluster({ nodes, guests: [guest(101, 'pve1', { memoryBytes: gib(45) })] });
      const plan = makePlan(model, optimize());
      return {
        blocked: plan.skipped.map(({ block }) => block),
        explained: explainGuests(model, plan, optimize()),
      };
    };
    const [within, above] = [loaded(49), loaded(52)];
    expect([within.blocked, above.blocked]).to.deep.equal([[], ['NoGain']]);
    expect(above.explained).to.deep.equal(within.explained);
  });

  it('is the same for other loads, even if the plan finds another node the emptiest', () => {
    const large = { memoryBytes: gib(60), memoryMaxBytes: gib(80), cpuCount: 1 };
    const loaded = (pve2: number, pve3: number) =>
      explain(
        [guest(101, 'pve1', large), guest(102, 'pve1', { ...large, memoryBytes: gib(30) })],
        optimize(),
        {
          nodes: [
            node('pve1', { memoryUsedGib: 92 }),
            node('pve2', { memoryUsedGib: pve2 }),
            node('pve3', { memoryUsedGib: pve3 }),
          ],
        },
      );
    const before = loaded(75, 78);
    expect(before.guests.map(({ reason }) => reason)).to.deep.equal(['NoRoom', 'NoRoom']);
    expect(loaded(78, 75)).to.deep.equal(before);
  });
});
