import { expect } from 'chai';
import type { ImbalanceStatus, NodeEntry } from '../../../src/api/generated/balance-policy.ts';
import { summarizeScale } from '../../../src/presentation/charts/node-summaries.ts';
import type { ClusterFacts } from '../../../src/presentation/cluster-facts.ts';
import { viewCluster } from '../../../src/presentation/view-cluster.ts';
import { viewNodes } from '../../../src/presentation/view-nodes.ts';
import {
  clusterWith,
  drainingMaintenance,
  minutesAgo,
  NOW,
  planFor,
  policyWith,
  threeNodes,
} from '../../support/policies/cluster-states.ts';
import { demoMaintenance, demoPolicy } from '../../support/policies/demo-policy.ts';
import { createPolicyWorld } from '../../support/policies/policy-world.ts';

const MINUTE = 60_000;

function viewOf(loads: readonly number[], scale: 'memory' | 'weight' = 'memory') {
  const entries = loads.map(
    (load, index): NodeEntry => ({
      ...{ name: `pve${index + 1}`, guests: 1, role: 'Neutral' },
      ...(scale === 'memory' ? { memory: `${load}%` } : { weight: load }),
    }),
  );
  const mean = String(loads.reduce((sum, load) => sum + load) / loads.length);
  const imbalance: ImbalanceStatus = {
    tolerance: '20.0%',
    mean,
    resources: [{ name: 'memory', spread: '' }],
  };
  return viewNodes({ name: 'lab', maintenances: [], policy: demoPolicy({ nodes: entries, imbalance }) }, 0);
}

function summaryOf(loads: readonly number[], scale: 'memory' | 'weight' = 'memory') {
  const {
    nodes,
    scales: [first],
  } = viewOf(loads, scale);
  return first && summarizeScale(first, nodes);
}

describe('the tolerance band', () => {
  const cases: readonly (readonly [readonly number[], string])[] = [
    [
      [90, 92, 91, ...Array(97).fill(30)],
      '3 of 100 nodes are well above the rest: pve2 (92%), pve3 (91%), pve1 (90%).',
    ],
    [[70, 72, 5], '1 of 3 nodes is well below the rest: pve3 (5%).'],
    [[20, 80], '1 of 2 nodes is well above the rest: pve2 (80%).'],
    [[30, 50, 40], '3 nodes from 30% to 50%.'],
    [[95, 103], '2 nodes from 95% to 103%.'],
    [[10, 35, 60, 85], '4 nodes from 10% to 85%, widely spread. The busiest is pve4 (85%).'],
    [[40], '1 node at 40%.'],
  ];
  for (const [loads, summary] of cases) {
    it(`yields "${summary}"`, () => expect(summaryOf(loads)).to.equal(summary));
  }

  for (const [loads, outliers] of [
    [
      [79, 30, 8],
      [79, 8],
    ],
    [
      [10, 12, 45, 80, 100],
      [10, 12, 80, 100],
    ],
    [
      [10, 10, 40, 90],
      [10, 10, 90],
    ],
    [[10, 10, 10, 35, 100], [100]],
  ] as const) {
    it(`makes no outlier of the node near the mean of ${loads.join(', ')}`, () => {
      const { nodes } = viewOf(loads);
      expect(loads.filter((_, index) => nodes[index]?.loads.memory?.isOut)).to.deep.equal(outliers);
    });
  }

  it('never holds all weights of a cluster that Cslb finds imbalanced', () => {
    expect(summaryOf([85, 115], 'weight')).to.equal('1 of 2 nodes is well above the rest: pve2 (115).');
    expect(summaryOf([86, 114], 'weight')).to.equal('2 nodes from 86 to 114.');
  });

  it('surrounds the majority of weights, although hot nodes pull the mean away', () => {
    expect(summaryOf([258, 260, 140, 140, 139, 139], 'weight')).to.equal(
      '2 of 6 nodes are well above the rest: pve2 (260), pve1 (258).',
    );
  });
});

describe('the failover verdict of each node', () => {
  const spec = { mode: 'DryRun', interval: '1m', placement: { failures: 1 } } as const;
  const UNKNOWN = ['Unknown', 'Unknown', 'Unknown'];
  let world: ReturnType<typeof createPolicyWorld>;
  const verdicts = (laterMs = 0) =>
    viewNodes(
      { name: 'lab', maintenances: [], policy: world.policy() },
      world.clock.now() + laterMs,
    ).nodes.map(({ failover }) => failover);
  const answers = (laterMs = 0) => verdicts(laterMs).map((verdict) => verdict?.answer);

  beforeEach(async () => {
    world = createPolicyWorld(3);
    world.apply('lab', { spec });
    await world.run(2 * MINUTE);
    expect(answers()).to.deep.equal(['Yes', 'Yes', 'Yes']);
  });

  it('names the guest that has no place', async () => {
    world.proxmox.addGuest(900, 'pve1', { name: 'huge', memoryBytes: 500 * 2 ** 30 });
    await world.run(2 * MINUTE);
    expect(answers()[0]).to.equal('No');
    expect(verdicts()[0]?.message).to.match(/^If pve1 is lost, .* 900 huge/);
  });

  it('counts the guests that stay down although the cluster survives', async () => {
    world.proxmox.addGuest(900, 'pve2');
    world.proxmox.withLocalDisks.add(900);
    await world.run(2 * MINUTE);
    expect(verdicts()[1]).to.include({ answer: 'Yes', guestsDown: 1 });
  });

  it('is unknown only for the node with an unreadable guest', async () => {
    world.proxmox.addGuest(900, 'pve3', { lock: 'backup' });
    world.proxmox.uncached.add(900);
    await world.run(2 * MINUTE);
    expect(answers()).to.deep.equal(['Yes', 'Yes', 'Unknown']);
  });

  it('is unknown after a failed evaluation', async () => {
    world.proxmox.quorate = false;
    await world.run(2 * MINUTE);
    expect(answers()).to.deep.equal(UNKNOWN);
  });

  it('is unknown if the evaluation is overdue, or predates the spec', () => {
    expect(answers(60 * MINUTE)).to.deep.equal(UNKNOWN);
    world.apply('lab', { spec: { ...spec, interval: '2m' } });
    expect(answers()).to.deep.equal(UNKNOWN);
  });

  it('is unknown if a node has failed or started to reboot since the evaluation', () => {
    const cluster = clusterWith({ nodes: { total: 3, online: 2 } });
    const maintenances = [
      demoMaintenance({ nodes: [{ name: 'pve2', state: 'Rebooting', since: '2026-01-01T00:00:00Z' }] }),
    ];
    for (const newer of [{ cluster }, { maintenances }]) {
      const { nodes } = viewNodes(
        { name: 'lab', maintenances: [], policy: world.policy(), ...newer },
        world.clock.now(),
      );
      expect(nodes.map(({ failover }) => failover?.answer)).to.deep.equal(UNKNOWN);
    }
  });

  it('is unknown if an older CRD dropped it', () => {
    world.editStatus('lab', (status) => ({
      ...status,
      nodes: status.nodes?.map(({ failover: _, ...node }) => node),
    }));
    expect(answers()).to.deep.equal(UNKNOWN);
  });
});

describe('the state of each node', () => {
  it('marks the node that a maintenance is working on', () => {
    const { nodes } = viewNodes(
      { name: 'lab', policy: policyWith(), maintenances: [drainingMaintenance()] },
      NOW,
    );
    expect(nodes.map(({ state }) => state)).to.deep.equal(['Maintenance', 'Active', 'Active']);
  });
});

describe('a node that has changed since the policy read it', () => {
  const probed = (minutes: number, ...offline: string[]) =>
    clusterWith({
      lastProbeTime: minutesAgo(minutes),
      nodes: { total: 3, online: 3 - offline.length, offline },
    });
  const view = (facts: Partial<ClusterFacts>) =>
    viewCluster({ name: 'lab', maintenances: [], ...facts }, NOW);

  it('is named, loses its load and is no target once the probe finds it offline', () => {
    const { headline, nodes, plan } = view({
      policy: policyWith({ plan: planFor(101) }),
      cluster: probed(1, 'pve2'),
    });
    expect(headline).to.equal('lab: pve2 is offline.');
    expect(nodes[1]).to.deep.include({ state: 'Offline', loads: {}, guests: undefined });
    expect(plan?.migrations[0]?.error).to.equal('It is skipped while pve2 is offline.');
  });

  it('is no problem while a return awaits it, unless it has guests', () => {
    const problemsWith = (reason: string) => {
      const waiting = demoMaintenance({
        nodes: [{ name: 'pve2', state: 'Waiting', since: minutesAgo(3), reason }],
      });
      const maintenances = [{ ...waiting, spec: { ...waiting.spec, action: 'Return' as const } }];
      return view({ cluster: probed(1, 'pve2'), maintenances }).problems.map(({ title }) => title);
    };
    expect(problemsWith('AwaitingNode')).to.not.include('pve2 is offline');
    expect(problemsWith('NodeUnavailable')).to.include('pve2 is offline');
  });

  it('is named in a cluster without a policy', () => {
    expect(view({ cluster: probed(1, 'pve2') }).headline).to.equal('lab: pve2 is offline.');
  });

  it('keeps its load if the policy has read it after the probe', () => {
    expect(view({ policy: policyWith(), cluster: probed(5, 'pve2') }).nodes[1]?.state).to.equal('Active');
  });

  it('is no longer shown as offline once the probe finds it back', () => {
    const { nodes } = view({ policy: policyWith({ nodes: threeNodes('pve2') }), cluster: probed(1) });
    expect(nodes[1]?.state).to.equal('Unknown');
  });

  it('is in maintenance rather than offline during its reboot, and the others show no forecast', () => {
    const nodes = threeNodes('pve1').map((node) => ({ ...node, plannedMemory: '40.0%' }));
    const rebooting = demoMaintenance({
      node: 'pve1',
      nodes: [{ name: 'pve1', state: 'Rebooting', since: minutesAgo(5) }],
    });
    const [first, second] = view({ policy: policyWith({ nodes }), maintenances: [rebooting] }).nodes;
    expect(first).to.deep.include({ state: 'Maintenance', loads: {}, guests: undefined });
    expect(second?.loads.memory).to.include({ now: 0.54, after: undefined });
  });

  it('has no numbers after a step of a maintenance, until the policy has read it again', () => {
    const rowAfter = (minutes: number) => {
      const nodes = [{ name: 'pve1', state: 'Rebooting', since: minutesAgo(minutes) }] as const;
      return view({ policy: policyWith(), maintenances: [demoMaintenance({ node: 'pve1', nodes })] })
        .nodes[0];
    };
    expect(rowAfter(3)).to.deep.include({ state: 'Maintenance', loads: {}, guests: undefined });
    expect(rowAfter(5)).to.deep.include({ state: 'Maintenance', guests: 4 });
  });
});
