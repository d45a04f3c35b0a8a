import { expect } from 'chai';
import type { BalancePolicyStatus } from '../../../src/api/generated/balance-policy.ts';
import { VERSION } from '../../../src/api/version.ts';
import type { ClusterView } from '../../../src/presentation/cluster-view.ts';
import { viewClusters } from '../../../src/presentation/view-cluster.ts';
import type { StoredCluster } from '../../../src/resources/kinds.ts';
import { demoMaintenance, demoPolicy, endedEntry, runningEntry } from '../../support/policies/demo-policy.ts';

const TIME = '2026-01-01T00:00:00Z';
const NOW = Date.parse(TIME);

function condition(type: string, status: 'True' | 'False' | 'Unknown', message = 'Found.') {
  return { type, status, reason: 'Found', message, lastTransitionTime: TIME };
}

function view(status: BalancePolicyStatus, spec = {}, others = {}): ClusterView {
  const policy = demoPolicy({ lastEvaluationTime: TIME, ...status });
  const policies = [{ ...policy, spec: { ...policy.spec, ...spec } }];
  const [found] = viewClusters({ policies, clusters: [], maintenances: [], ...others }, NOW);
  if (!found) throw new Error('There is no view.');
  return found;
}

function pveCluster(name: string, conditions: readonly ReturnType<typeof condition>[]): StoredCluster {
  const metadata = { namespace: 'proxmox', name, uid: name, resourceVersion: '1' };
  // The object only has the fields that the view reads.
  return {
    kind: 'PveCluster',
    metadata,
    status: { conditions, operatorVersion: VERSION },
  } as unknown as StoredCluster;
}

const BALANCED = [condition('Ready', 'True'), condition('Balanced', 'True')];
const UNEVEN = [condition('Ready', 'True'), condition('Balanced', 'False')];
const PLANNED = {
  vmid: 101,
  type: 'qemu',
  name: 'web',
  source: 'pve1',
  target: 'pve2',
  memory: '8Gi',
} as const;
const plan = {
  id: '1-a',
  time: TIME,
  strategy: 'Optimize',
  migrationCount: 2,
  migrations: [
    { ...PLANNED, reason: 'evens out the load' },
    { ...PLANNED, vmid: 102, memory: '24Gi', reason: 'evens out the load' },
  ],
} as const;

describe('what the web UI reports about a cluster', () => {
  const situations: readonly (readonly [ClusterView['indicator'], string, BalancePolicyStatus, object?])[] = [
    ['Good', 'lab is balanced.', { conditions: BALANCED }],
    ['Paused', 'lab is balanced, and its policy is suspended.', { conditions: BALANCED }, { suspend: true }],
    ['Paused', 'lab is not balanced.', { conditions: UNEVEN, activity: 'OutsideWindow' }],
    [
      'Paused',
      'lab is not balanced, and no migration is planned.',
      { conditions: UNEVEN, evaluation: { result: 'Exhausted' } },
      { strategy: 'Optimize' },
    ],
    [
      'Paused',
      'lab is not balanced, and no migration is planned.',
      { conditions: UNEVEN, evaluation: { result: 'Exhausted' } },
    ],
    [
      'Working',
      "lab is being balanced. 1 of the plan's 2 guests is on its way.",
      { conditions: UNEVEN, plan, migrations: [runningEntry(101)] },
    ],
    [
      'Working',
      'lab is suspended, and starts no further migration. 1 guest is on its way.',
      { conditions: UNEVEN, migrations: [runningEntry(101)] },
      { suspend: true },
    ],
    [
      'Working',
      'lab is suspended, and starts no further migration.',
      { conditions: UNEVEN, activity: 'Settling' },
      { suspend: true },
    ],
    [
      'Asking',
      'lab has a plan for you to approve: 2 migrations.',
      { conditions: UNEVEN, plan, activity: 'AwaitingApproval' },
    ],
    [
      'Unknown',
      'lab is not known to be balanced.',
      { conditions: [condition('Ready', 'True'), condition('Balanced', 'Unknown')] },
    ],
    [
      'Unknown',
      'lab has not been evaluated since its policy changed.',
      { conditions: BALANCED, observedGeneration: 0 },
    ],
  ];
  for (const [indicator, headline, status, spec] of situations) {
    it(`${headline} (${indicator})`, () => {
      expect(view(status, spec)).to.include({ indicator, headline, why: 'Found.' });
    });
  }

  it('that it cannot be reached, whatever the policy says', () => {
    const clusters = [pveCluster('lab', [{ ...condition('Ready', 'False'), reason: 'Unreachable' }])];
    const away = { indicator: 'Wrong', headline: 'lab: Proxmox VE is unreachable.', why: '' };
    expect(view({ conditions: BALANCED }, {}, { clusters })).to.include(away);
  });

  it('that a node is in maintenance, and at which step', () => {
    const maintenance = demoMaintenance({
      node: 'pve2',
      conditions: [condition('Ready', 'True', 'pve2 reboots.')],
      nodes: [
        { name: 'pve0', state: 'Done', since: TIME },
        { name: 'pve1', state: 'Done', since: TIME, doneTime: TIME },
        { name: 'pve2', state: 'Rebooting', since: TIME },
        { name: 'pve3', state: 'Waiting', since: TIME },
      ],
    });
    const found = view({ conditions: BALANCED }, {}, { maintenances: [maintenance] });
    expect(found).to.include({
      indicator: 'Working',
      headline: 'pve2 of lab is in maintenance (node 2 of 3).',
    });
    const steps = found.maintenances[0]?.nodes.map(({ name, state, done }) => `${name} ${state}: ${done}`);
    expect(steps).to.deep.equal([
      'pve0 needs no reboot: 0',
      'pve1 was rebooted: 4',
      'pve2 is rebooting: 1',
      'pve3 is waiting: 0',
    ]);
  });

  it("a running maintenance's message once, and none of the policy's advice", () => {
    const advising: BalancePolicyStatus = {
      conditions: BALANCED,
      observedGeneration: demoPolicy({}).metadata.generation ?? 0,
      movability: { guests: 13, movable: 0, others: [] },
      evaluation: { result: 'Exhausted', strategyFault: { kind: 'Stuck', message: 'It is stuck.' } },
    };
    const idle = view(advising);
    expect(idle.headline).to.include('None of 13 running guests can move');
    expect(idle.strategyAdvice).to.include({ kind: 'Stuck' });
    const maintenance = demoMaintenance({
      node: 'pve2',
      conditions: [condition('Ready', 'True', 'pve2 reboots.')],
      nodes: [{ name: 'pve2', state: 'Rebooting', since: TIME }],
    });
    const found = view(advising, {}, { maintenances: [maintenance] });
    expect(found).to.include({ movability: undefined, strategyAdvice: undefined, why: '' });
    expect(found.maintenances[0]?.message).to.equal('pve2 reboots.');
  });

  it('that no operator has reconciled a maintenance yet', () => {
    const { maintenances } = view({ conditions: BALANCED }, {}, { maintenances: [demoMaintenance({})] });
    expect(maintenances[0]?.message).to.match(/^No operator has looked at this maintenance yet\. /);
  });

  it('that a maintenance needs the user, whatever the balance, and also without a policy', () => {
    const maintenance = demoMaintenance({
      conditions: [condition('Ready', 'False', 'pve2 did not return.'), condition('Stalled', 'True')],
    });
    const needed = { indicator: 'Wrong', headline: 'lab: Maintenance kernel is stalled.' };
    expect(view({ conditions: BALANCED }, {}, { maintenances: [maintenance] })).to.include(needed);
    const clusters = [pveCluster('lab', [condition('Ready', 'True')])];
    const [alone] = viewClusters({ policies: [], clusters, maintenances: [maintenance] }, NOW);
    expect(alone).to.include(needed);
    expect(alone?.problems[0]?.message).to.equal('pve2 did not return.');
  });

  it('that nothing balances it, and distinguishes clusters of the same name', () => {
    const clusters = [pveCluster('other', [condition('Ready', 'True')])];
    const [lab, other] = viewClusters({ policies: [demoPolicy({})], clusters, maintenances: [] }, NOW);
    expect(lab).to.include({ name: 'lab', headline: 'lab: No operator responds.' });
    expect(other).to.include({ name: 'other', headline: 'Nothing balances other.' });
    const twin = { ...demoPolicy({}), metadata: { ...demoPolicy({}).metadata, namespace: 'b' } };
    const twins = viewClusters({ policies: [demoPolicy({}), twin], clusters: [], maintenances: [] }, NOW);
    expect(twins.map(({ name }) => name)).to.deep.equal(['lab (b/lab)', 'lab (proxmox/lab)']);
    expect(twins[0]?.headline).to.include('b/lab');
  });
});

describe('what the web UI draws', () => {
  const nodes = [
    { name: 'pve1', memory: '70.0%', plannedMemory: '50.0%', guests: 9, role: 'Source' },
    { name: 'pve2', memory: '30.0%', plannedMemory: '48.0%', guests: 3, role: 'Target' },
    { name: 'pve3', memory: '45.0%', guests: 5, role: 'Neutral' },
    { name: 'pve4', guests: 0, role: 'Offline' },
  ] as const;
  const imbalance = {
    value: '40.0%',
    tolerance: '20.0%',
    resources: [{ name: 'memory', spread: '40.0%' }],
  } as const;
  const status = {
    conditions: UNEVEN,
    plan,
    nodes,
    imbalance: { ...imbalance, resources: [...imbalance.resources] },
  };
  const memoryOf = ({ nodes: drawn }: ClusterView) => drawn.map(({ loads }) => loads.memory);

  it('is the tolerance as a band around most nodes, and who is outside', () => {
    const found = view(status);
    const band = found.scales.find(({ name }) => name === 'memory')?.band?.map((edge) => edge.toFixed(3));
    expect(band).to.deep.equal(['0.275', '0.475']);
    expect(memoryOf(found).map((load) => load?.isOut)).to.deep.equal([true, false, false, undefined]);
    expect(found.nodes[3]).to.deep.include({ state: 'Offline', guests: undefined, loads: {} });
  });

  it('is a band around the nodes that share the load, while another one is being drained', () => {
    const others = ['pve1', 'pve2', 'pve3'].map((name, index) => ({
      ...{ name, guests: 5, role: 'Target' as const },
      ...{ memory: `${41 + index}.0%`, plannedMemory: `${56 + index}.0%` },
    }));
    const drained = {
      name: 'pve6',
      memory: '45.0%',
      plannedMemory: '2.0%',
      guests: 9,
      role: 'Source',
    } as const;
    const { placement } = demoPolicy({}).spec;
    const spec = { placement: { ...placement, drainNodes: ['pve6'] } };
    const found = view({ ...status, nodes: [...others, drained] }, spec);
    expect(memoryOf(found).map((load) => load?.isOut)).to.deep.equal([false, false, false, false]);
  });

  it('has no forecast for a node whose migration failed', () => {
    const history = [endedEntry(101, { id: '1-a-101-x', outcome: 'Failed' })];
    expect(memoryOf(view({ ...status, history }))[0]).to.include({ now: 0.7, after: undefined });
  });

  it('follows the migrations that have ended since the evaluation, by their memory', () => {
    const [first] = memoryOf(view({ ...status, history: [endedEntry(101, { id: '1-a-101-x' })] }));
    expect(first?.now).to.be.closeTo(0.65, 1e-9);
    const both = [101, 102].map((vmid) => endedEntry(vmid, { id: `1-a-${vmid}-x` }));
    const [arrived] = memoryOf(view({ ...status, history: both }));
    expect(arrived).to.deep.equal({ now: 0.5, after: undefined, isOut: false });
  });

  it('is each migration of the plan with what became of it, and the way back for the last of each guest', () => {
    const history = [
      endedEntry(101, { id: '1-a-101-x', outcome: 'Failed' }),
      endedEntry(103, { id: 'new' }),
      endedEntry(103, { id: 'old' }),
    ];
    const migrations = [runningEntry(102, { progress: '63%' })];
    const totals = { succeeded: 9, failed: 1 };
    const found = view({ ...status, history, migrations, totals });
    expect(found.plan?.migrations.map(({ vmid, state, progress }) => [vmid, state, progress])).to.deep.equal([
      [101, 'Failed', undefined],
      [102, 'Running', '63%'],
    ]);
    expect(found.history?.droppedCount).to.equal(7);
    expect(found.history?.entries.map(({ undo }) => undo)).to.deep.equal([
      undefined,
      'qm migrate 103 pve1 --online --with-local-disks',
      undefined,
    ]);
  });
});
