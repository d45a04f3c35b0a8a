import { expect } from 'chai';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { BalanceSettings } from '../../../../src/balancing/model/plan.ts';
import { examined, gib, volume } from '../../../support/balancing/cluster-model.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

const onPve1 = (count: number, memoryGib: number, traits: Partial<Guest> = {}) =>
  Array.from({ length: count }, (_, at) => vm(100 + at, memoryGib, 0, traits));
const EMPTY_NODES = [ballast(200, 10), ballast(300, 10)];
const CROWDED = steadyNodes([...onPve1(8, 10), ...EMPTY_NODES]);

const waiting = (cluster: Cluster, spec: object = {}, more: Partial<BalanceSettings> = {}) =>
  planWith(cluster, spec, { repeatsRounds: true, ...more });

describe('a waiting plan of Cslb', () => {
  it('goes on until the cluster is balanced, where a plan that starts at once has one round', () => {
    expect(planWith(CROWDED).moves).to.deep.equal(['100 pve2']);
    const { plan, moves } = waiting(CROWDED);
    expect(moves).to.deep.equal(['100 pve2', '101 pve3', '102 pve2']);
    expect(plan.leavesWork).to.equal(undefined);
  });

  it('predicts the loads and the imbalance that the next plan measures', () => {
    const { plan } = waiting(CROWDED);
    const targets = new Map(plan.migrations.map(({ vmid, target }) => [vmid, target]));
    const moved = CROWDED.guests.map((guest) => ({ ...guest, node: targets.get(guest.vmid) ?? guest.node }));
    const next = planWith(steadyNodes(moved)).plan;
    expect(plan.predicted).to.deep.equal(next.imbalance);
    expect(plan.nodes.map(({ planned }) => planned)).to.deep.equal(
      next.nodes.map(({ weight, cpuUsedShare, memoryUsedShare }) => ({
        weight,
        cpuUsedShare,
        memoryUsedShare,
      })),
    );
    expect(plan.nodes.map(({ role }) => role)).to.deep.equal(['Source', 'Target', 'Target']);
  });

  it('marks the figures of later rounds as predictions', () => {
    const [first, second] = waiting(CROWDED).plan.migrations;
    expect(first?.purpose).to.equal('pve1 is busier than the rest.');
    expect(second?.purpose).to.equal('At this step, pve1 is busier than the rest.');
    expect(second?.reason).to.match(/^at this step, pve1 has a load score/);
  });

  it('follows the CPU use and the load averages from round to round', () => {
    const busy = Array.from({ length: 10 }, (_, at) => vm(100 + at, 1, 2.8));
    const { plan } = waiting(steadyNodes([...busy, ballast(200, 10, 1), ballast(300, 10, 1)]));
    expect(plan.migrations.length).to.be.within(2, 4);
    expect(plan.predicted.value).to.be.below(0.2);
  });

  for (const [maxMigrations, leavesWork] of [
    [2, true],
    [3, undefined],
  ] as const) {
    it(`says that it leaves ${leavesWork ? '' : 'no '}work if maxMigrations is ${maxMigrations}`, () => {
      const { plan } = waiting(CROWDED, { maxMigrations });
      expect([plan.migrations.length, plan.leavesWork]).to.deep.equal([maxMigrations, leavesWork]);
    });
  }

  it('restarts each container at most once, and only after the live migrations', () => {
    const containers = [101, 102, 103, 104, 105, 106, 107].map((vmid) => vm(vmid, 10, 0, { type: 'lxc' }));
    const cluster = steadyNodes([vm(100, 10), ...containers, ...EMPTY_NODES]);
    const { plan } = waiting(cluster, { migration: { containers: 'Restart' } });
    expect(plan.migrations.map(({ vmid }) => vmid)).to.deep.equal([100, 101, 102]);
  });

  it('keeps a rule between guests of different rounds', () => {
    const rules = [{ name: 'apart', type: 'AntiAffinity', guests: { vmids: [100, 101, 102] } }];
    const { plan } = waiting(steadyNodes([...onPve1(8, 10), ballast(200, 10)]), { placement: { rules } });
    expect(plan.migrations.map(({ vmid }) => vmid)).to.deep.equal([100, 103, 104]);
  });

  it("keeps a target's overcommit limit", () => {
    const thin = steadyNodes([
      ...onPve1(8, 10),
      vm(200, 10, 0, { memoryMaxBytes: gib(75), tags: ['pve-cslb-ignore'] }),
    ]);
    const { plan, moves } = waiting(thin);
    expect(moves).to.deep.equal(['100 pve2', '101 pve2']);
    expect(plan.leavesWork).to.equal(undefined);
  });

  it("keeps a tenth of a target's local storage free", () => {
    const examination = examined({ volumes: [volume({ storage: 'lvm', local: true, bytes: gib(40) })] });
    const fills = [{ node: 'pve2', totalBytes: gib(100), usedBytes: 0 }];
    const storages = [{ name: 'lvm', shared: false, nodes: ['pve1', 'pve2'], fills }];
    const cluster = steadyNodes([...onPve1(8, 10, { examination }), ballast(200, 10)], { storages });
    expect(waiting(cluster, { migration: { localDisks: true } }).moves).to.deep.equal([
      '100 pve2',
      '101 pve2',
    ]);
  });

  it('keeps the daily limit, and says that it leaves work', () => {
    const { plan } = waiting(CROWDED, {}, { remainingDailyMigrations: 2 });
    expect(plan).to.include({ countsTowardsDailyLimit: true, leavesWork: true });
    expect([plan.migrations.length, plan.postponed?.length]).to.deep.equal([2, 1]);
  });

  it('adds no balancing to a relief that is exempt from the daily limit', () => {
    const full = steadyNodes([...onPve1(10, 9.5), ...EMPTY_NODES]);
    const { plan } = waiting(full, {}, { remainingDailyMigrations: 5 });
    expect(plan).to.include({ countsTowardsDailyLimit: false, leavesWork: true });
    expect(plan.migrations).to.have.lengthOf(1);
  });
});
