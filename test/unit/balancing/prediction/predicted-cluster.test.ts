import { expect } from 'chai';
import { type Cluster, onlineNodes, withStats } from '../../../../src/balancing/model/cluster.ts';
import type { PlannedMigration } from '../../../../src/balancing/model/plan.ts';
import { predictAfterRun, predictDuringRun } from '../../../../src/balancing/prediction/predicted-cluster.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { examined, gib, settings, volume } from '../../../support/balancing/cluster-model.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

describe('the cluster that is predicted after a drain', () => {
  it('reverses a disabled replication job, and keeps it disabled', () => {
    const jobTo = (node: string) => ({ replicationTargets: [node], disabledReplicationTargets: [node] });
    const cluster = steadyNodes([vm(100, 4, 0, jobTo('pve2')), ballast(200, 4)]);

    expect(predictAfterRun(cluster, new Map([[100, 'pve2']])).guests[0]).to.deep.include(jobTo('pve1'));
  });

  for (const [type, arrivedByRestart, uptimeSeconds] of [
    ['lxc', true, 0],
    ['qemu', undefined, 900],
  ] as const) {
    it(`shows a moved guest of type ${type} as ${arrivedByRestart ? 'restarted' : 'still running'}`, () => {
      const cluster = steadyNodes([vm(100, 4, 0, { type, uptimeSeconds: 900 }), ballast(200, 4)]);
      const [moved] = predictAfterRun(cluster, new Map([[100, 'pve2']])).guests;

      expect([moved?.arrivedByRestart, moved?.uptimeSeconds]).to.deep.equal([
        arrivedByRestart,
        uptimeSeconds,
      ]);
    });
  }

  it('has an HA guest only on its target, so that its rule does not explain why another guest stays', () => {
    const cluster = steadyNodes([vm(100, 60), vm(200, 4), ballast(201, 50), ballast(300, 70)]);
    const ha = { ...cluster.ha, services: [{ vmid: 200, node: 'pve2' }] };
    const rules = [
      { name: 'apart', type: 'AntiAffinity', guests: { vmids: [100, 200] } },
      { name: 'pin', type: 'Pin', guests: { vmids: [200] }, nodes: ['pve3'] },
    ];
    const spec = { strategy: 'Optimize', placement: { drainNodes: ['pve1'], rules } };

    expect(planWith({ ...cluster, ha }, spec).plan.skipped[0]).to.include({ vmid: 100, block: 'NoRoom' });
  });
});

describe('the prediction for a VM of 4 GiB, 8 busy CPUs and a local disk of 10 GiB', () => {
  const examination = examined({
    allowedNodes: ['pve2', 'pve3'],
    volumes: [volume({ storage: 'zfs', bytes: gib(10), replicated: false })],
  });
  const fills = ['pve1', 'pve2', 'pve3'].map((node) => ({ node, totalBytes: gib(100), usedBytes: gib(50) }));
  const storages = [
    { name: 'ceph', shared: true },
    { name: 'zfs', shared: false, fills },
  ] as unknown as Cluster['storages'];
  const before = steadyNodes(
    [vm(100, 4, 8, { examination }), vm(200, 20, 28), vm(300, 30, 16, { examination })],
    { storages },
  );
  const index = () => indexCluster(before, settings());
  const afterMove = (vmid: number, target: string) => predictAfterRun(before, new Map([[vmid, target]]));

  /** Each list has the figures of pve1, pve2 and pve3. */
  function loadsOf(cluster: Cluster) {
    const stats = onlineNodes(cluster).map((node) => node.stats);
    return {
      memoryGib: stats.map(({ memoryUsedBytes }) => Math.round(memoryUsedBytes / gib(1))),
      busyCpus: stats.map(({ cpuUsedShare, cpuThreads }) => cpuUsedShare * cpuThreads),
      diskGib: cluster.storages[1]?.fills?.map(({ usedBytes }) => usedBytes / gib(1)),
    };
  }

  it("shows the target's overload, and the disk on both nodes, during the run", () => {
    const migration = { vmid: 100, target: 'pve2', companions: [] } as unknown as PlannedMigration;
    const during = predictDuringRun([migration], index());
    expect(loadsOf(during)).to.deep.equal({
      memoryGib: [0, 24, 30],
      busyCpus: [0, 36, 16],
      diskGib: [50, 60, 50],
    });
    expect(onlineNodes(during)[1]?.stats.loadAverage).to.deep.equal([36, 36, 36]);
  });

  it("caps the target at its 32 CPUs, and frees the source's disk, after the run", () => {
    expect(loadsOf(afterMove(100, 'pve2'))).to.deep.equal({
      memoryGib: [0, 24, 30],
      busyCpus: [0, 32, 16],
      diskGib: [40, 60, 50],
    });
  });

  it('lets the VM return to its source, and changes no other guest or storage', () => {
    const after = afterMove(100, 'pve2');
    expect(after.guests[0]?.examination).to.deep.include({ allowedNodes: ['pve1', 'pve3'] });
    expect(after.guests.slice(1)).to.deep.equal(before.guests.slice(1));
    expect(after.storages[0]).to.deep.equal(storages[0]);
  });

  it('is the same cluster if the VM stays, or an unknown guest moves', () => {
    expect(afterMove(100, 'pve1')).to.equal(before);
    expect(afterMove(999, 'pve1')).to.equal(before);
    expect(predictDuringRun([], index())).to.equal(before);
  });
});

describe('the cluster that is predicted for a later round', () => {
  it("shifts a node's latest CPU reading along with its average, and invents none", () => {
    const read = steadyNodes([vm(100, 30, 8), ballast(101, 40, 8), ballast(200, 4, 4)]);
    const cluster = withStats(read, ({ name }) => (name === 'pve2' ? { presentCpuShare: 0.5 } : {}));
    const { plan, settings: planned } = planWith(cluster);
    const predicted = onlineNodes(predictDuringRun(plan.migrations, indexCluster(cluster, planned)));

    expect(predicted.map(({ stats }) => stats.presentCpuShare)).to.deep.equal([undefined, 0.75]);
  });
});
