// @extended: It is slow.

import { isDeepStrictEqual } from 'node:util';
import { expect } from 'chai';
import fc from 'fast-check';
import { planCslb } from '../../../../src/balancing/cslb/cslb.ts';
import {
  type Cluster,
  type Guest,
  type OnlineNode,
  requiredMemoryBytes,
} from '../../../../src/balancing/model/cluster.ts';
import type { BalanceSettings, Plan } from '../../../../src/balancing/model/plan.ts';
import { sumBy } from '../../../../src/lib/collections.ts';
import { matchesAnyGlob } from '../../../../src/lib/text/glob.ts';
import {
  anyCluster,
  anySettings,
  extreme,
  realistic,
} from '../../../support/balancing/cluster-arbitraries.ts';
import { whyExhausted } from '../../../support/balancing/plan-result.ts';
import { sampledRuns } from '../../../support/properties/searches.ts';

const ROUNDING = 1e-9;

interface Move {
  readonly guest: Guest;
  readonly source: OnlineNode;
  readonly target: OnlineNode;
}

/** The moves of a plan with the guests and nodes they name, which must exist. */
function movesOf(plan: Plan, cluster: Cluster): Move[] {
  const nodeOf = (name: string): OnlineNode => {
    const node = cluster.nodes.find((each) => each.name === name);
    if (node?.availability !== 'Online') throw new Error(`${name} is not an online node`);
    return node;
  };
  return plan.migrations.map((migration) => {
    const guest = cluster.guests.find(({ vmid }) => vmid === migration.vmid);
    if (!guest) throw new Error(`there is no guest ${migration.vmid}`);
    expect(migration).to.include({
      type: guest.type,
      name: guest.name,
      source: guest.node,
      memoryBytes: guest.memoryBytes,
    });
    return { guest, source: nodeOf(migration.source), target: nodeOf(migration.target) };
  });
}

function alwaysHolds(check: (plan: Plan, cluster: Cluster, settings: BalanceSettings) => void): void {
  const clusters = fc.oneof(anyCluster(realistic), anyCluster(extreme));
  fc.assert(
    fc.property(clusters, anySettings, (cluster, settings) => {
      check(planCslb(cluster, settings), cluster, settings);
    }),
    sampledRuns(300),
  );
}

/** Returns the plan that the weights alone choose: targets keep their headroom, but no node counts as full. */
function planByWeights(cluster: Cluster, settings: BalanceSettings): Plan {
  const { relieveAbove } = settings;
  return planCslb(cluster, {
    ...settings,
    relieveAbove: { ...relieveAbove, memory: 1 },
    targetMemoryLimit: relieveAbove.memory,
  });
}

describe('whatever the cluster, planCslb @sampled', () => {
  it('plans something in a fair share of these clusters', () => {
    let migrations = 0;
    fc.assert(
      fc.property(anyCluster(realistic), anySettings, (cluster, settings) => {
        migrations += planCslb(cluster, settings).migrations.length;
      }),
      { numRuns: 300, seed: 1 },
    );
    expect(migrations).to.be.greaterThan(50);
  });

  it('never moves a guest to an overloaded node because of the weights', () => {
    alwaysHolds((_, cluster, settings) => {
      const plan = planByWeights(cluster, settings);
      const overloaded = plan.nodes.filter(({ role }) => role === 'Overloaded').map(({ name }) => name);
      for (const { target } of movesOf(plan, cluster)) {
        expect(overloaded).to.not.include(target.name);
        const { stats } = target;
        // The guests that are on their way count on their targets.
        if (cluster.incoming.length > 0) continue;
        if (settings.weights.cpu > 0) {
          const lastMinute = stats.loadAverage[0] / Math.max(1, stats.cpuThreads);
          expect(Math.min(stats.cpuUsedShare, lastMinute)).to.be.below(0.95);
        }
        if (settings.weights.memory > 0) {
          expect(stats.memoryUsedBytes).to.be.below(stats.memoryTotalBytes);
        }
      }
    });
  });

  it('moves guests only from overloaded nodes and those above the mean, to nodes below the mean', () => {
    alwaysHolds((_, cluster, settings) => {
      const { migrations, imbalance, nodes } = planByWeights(cluster, settings);
      const { mean = Number.NaN } = imbalance;
      for (const { source, target } of migrations) {
        const [from, to] = [source, target].map((name) => nodes.find((each) => each.name === name));
        if (from?.role !== 'Overloaded') expect(from?.weight).to.be.above(mean);
        expect(to?.weight).to.be.below(mean);
        expect(from?.planned?.weight).to.be.at.most(from?.weight ?? Number.NaN);
      }
    });
  });

  it('shows an imbalance within the tolerance whenever it finds balance', () => {
    alwaysHolds(({ result, imbalance: { value = 0, tolerance } }) => {
      if (result.kind === 'Balanced') expect(value).to.be.at.most(tolerance);
    });
  });

  it('departs from the weights only to take worthwhile guests off full nodes', () => {
    let reliefs = 0;
    alwaysHolds((plan, cluster, settings) => {
      const byWeights = planByWeights(cluster, settings);
      if (isDeepStrictEqual(plan.migrations, byWeights.migrations)) {
        expect(plan.predicted).to.deep.equal(byWeights.predicted);
        return;
      }
      reliefs += 1;
      expect(plan.migrations).not.to.have.lengthOf(0);
      expect(settings.relieveAbove.memory).to.be.below(1);
      expect(plan.fullNodes).not.to.have.lengthOf(0);
      for (const { guest, source } of movesOf(plan, cluster)) {
        const { memoryUsedBytes, memoryTotalBytes } = source.stats;
        expect(memoryUsedBytes / memoryTotalBytes).to.be.above(settings.relieveAbove.memory);
        if (byWeights.migrations.some(({ vmid }) => vmid === guest.vmid)) continue;
        expect(requiredMemoryBytes(guest)).to.be.above(0.01 * memoryTotalBytes);
      }
    });
    expect(reliefs, 'the plans with relief').to.be.above(0);
  });

  it('fills a target at most to the memory limit, or to what the source keeps', () => {
    alwaysHolds((plan, cluster, { relieveAbove }) => {
      for (const { guest, source, target } of movesOf(plan, cluster)) {
        const bytes = requiredMemoryBytes(guest);
        const incoming = cluster.incoming.filter(({ node }) => node === target.name);
        const filledBytes = target.stats.memoryUsedBytes + sumBy(incoming, (each) => each.bytes) + bytes;
        const keptShare = (source.stats.memoryUsedBytes - bytes) / source.stats.memoryTotalBytes;
        const limit = keptShare > relieveAbove.memory ? Math.min(1, keptShare) : relieveAbove.memory;
        expect(filledBytes).to.be.at.most((limit + ROUNDING) * target.stats.memoryTotalBytes);
      }
    });
  });

  it('never makes more than maxMigrations moves', () => {
    alwaysHolds((plan, _, settings) => expect(plan.migrations.length).to.be.at.most(settings.maxMigrations));
  });

  it('never moves a guest that is excluded, locked, busy, or else may not move', () => {
    alwaysHolds((plan, cluster, { exclusions, containers }) => {
      for (const { guest } of movesOf(plan, cluster)) {
        expect(guest).to.include({ status: 'running', template: false, settling: false });
        expect([guest.lock, guest.activeTask]).to.deep.equal([undefined, undefined]);
        const tags = guest.tags.map((tag) => (cluster.caseSensitiveTags ? tag : tag.toLowerCase()));
        expect(tags).to.not.include('pve-cslb-ignore');
        expect(exclusions.vmids).to.not.include(guest.vmid);
        expect(exclusions.types).to.not.include(guest.type);
        expect(tags.some((tag) => matchesAnyGlob(exclusions.tags, tag))).to.equal(false);
        expect(guest.pool !== undefined && matchesAnyGlob(exclusions.pools, guest.pool)).to.equal(false);
        if (containers === 'Never') expect(guest.type).to.equal('qemu');
      }
    });
  });

  it('never moves a guest that HA holds, moves along or rebalances', () => {
    alwaysHolds((plan, cluster) => {
      for (const { guest } of movesOf(plan, cluster)) {
        if (guest.ha === undefined) continue;
        expect(guest.ha).to.include({ state: 'started', fault: undefined });
        expect(cluster.ha).to.include({ hold: undefined, nativeRebalancing: false });
        const managed = cluster.guests.filter(({ ha }) => ha !== undefined);
        const others = new Set(managed.map(({ vmid }) => vmid));
        for (const rule of cluster.ha.rules) {
          if (rule.kind !== 'ResourceAffinity' || rule.affinity === 'Negative') continue;
          if (!rule.vmids.includes(guest.vmid)) continue;
          expect(rule.vmids.filter((vmid) => vmid !== guest.vmid && others.has(vmid))).to.deep.equal([]);
        }
      }
    });
  });

  it('never brings guests together that HA keeps apart, nor puts one where HA would not leave it', () => {
    alwaysHolds((plan, cluster) => {
      for (const { guest, target } of movesOf(plan, cluster)) {
        if (guest.ha === undefined) continue;
        for (const rule of cluster.ha.rules.filter(({ vmids }) => vmids.includes(guest.vmid))) {
          if (rule.kind === 'ResourceAffinity') {
            const there = cluster.guests.filter(({ node }) => node === target.name);
            expect(there.filter(({ vmid }) => rule.vmids.includes(vmid))).to.deep.equal([]);
          } else if (rule.strict) {
            const listed = rule.nodes.some(({ name }) => name === target.name);
            expect(listed).to.equal(rule.affinity === 'Positive');
          }
        }
      }
    });
  });

  it('never moves a guest off its replication, away from what it needs, or to a node that is too small', () => {
    alwaysHolds((plan, cluster, { localDisks }) => {
      for (const { guest, source, target } of movesOf(plan, cluster)) {
        expect(guest.replicationTargets ?? [target.name]).to.include(target.name);
        const architectures = new Set([source, target].map(({ stats }) => stats.architecture));
        architectures.delete('');
        expect(architectures.size).to.be.at.most(1);
        if (guest.type === 'qemu') expect(guest.cpuCount).to.be.at.most(target.stats.cpuThreads);
        // A guest that is configured with more memory than its own node has is limited by its node.
        if (guest.memoryMaxBytes <= source.stats.memoryTotalBytes)
          expect(guest.memoryMaxBytes).to.be.at.most(target.stats.memoryTotalBytes);
        if (guest.examination === undefined) continue;
        if (guest.examination.kind !== 'Examined') throw new Error(`${guest.vmid} may not be moved`);
        const { devices, dependents, volumes, allowedNodes, cpu } = guest.examination;
        expect([...devices, ...(dependents ?? [])]).to.deep.equal([]);
        expect(allowedNodes ?? [target.name]).to.include(target.name);
        if (cpu?.kind !== 'Named') expect(target.stats.cpuModel).to.equal(source.stats.cpuModel);
        for (const { local, kind } of volumes) {
          if (local && kind !== 'CloudInit') expect([localDisks, kind]).to.deep.equal([true, 'Disk']);
        }
      }
    });
  });

  it('never touches an excluded node', () => {
    alwaysHolds((plan, _, { exclusions }) => {
      for (const { source, target } of plan.migrations) {
        expect(matchesAnyGlob(exclusions.nodes, source)).to.equal(false);
        expect(matchesAnyGlob(exclusions.nodes, target)).to.equal(false);
      }
    });
  });

  it('uses each source and each target once, and no node as both', () => {
    alwaysHolds((plan) => {
      const nodes = plan.migrations.flatMap(({ source, target }) => [source, target]);
      expect(new Set(nodes).size).to.equal(nodes.length);
    });
  });

  it('only moves guests to where they have capacity', () => {
    alwaysHolds((plan, cluster) => {
      for (const { guest, target } of movesOf(plan, cluster)) {
        const { memoryTotalBytes, memoryUsedBytes } = target.stats;
        const incoming = cluster.incoming
          .filter(({ node }) => node === target.name)
          .reduce((sum, { bytes }) => sum + bytes, 0);
        const room = memoryTotalBytes - memoryUsedBytes - incoming;
        expect(room).to.be.at.least(Math.max(guest.memoryBytes, guest.memoryHostBytes));
        expect(target.uptimeSeconds).to.be.at.least(300);
      }
    });
  });

  it('moves nothing if it finds balance, or cannot evaluate, and says why if it finds nothing to move', () => {
    alwaysHolds((plan) => {
      expect(plan.migrations.length > 0).to.equal(plan.result.kind === 'Imbalanced');
      if (plan.migrations.length === 0) expect(plan.predicted).to.deep.equal(plan.imbalance);
    });
  });

  it('yields only finite numbers', () => {
    alwaysHolds((plan) => {
      for (const { value, mean, deviation } of [plan.imbalance, plan.predicted]) {
        expect([value ?? 0, mean, deviation].every(Number.isFinite)).to.equal(true);
      }
      for (const { weight } of plan.nodes) {
        if (weight !== undefined) expect(Number.isSafeInteger(weight)).to.equal(true);
      }
      for (const { usedShare } of plan.fullNodes) expect(Number.isFinite(usedShare)).to.equal(true);
      for (const { reason } of plan.migrations) expect(reason).to.not.match(/NaN|Infinity|undefined/);
      expect(whyExhausted(plan) ?? '').to.not.match(/NaN|Infinity|undefined/);
    });
  });

  it('mentions each guest that may not move once, and none that moves', () => {
    alwaysHolds((plan, cluster) => {
      const skipped = plan.skipped.map(({ vmid }) => vmid);
      expect(skipped).to.deep.equal([...new Set(skipped)].sort((left, right) => left - right));
      for (const { vmid } of plan.migrations) expect(skipped).to.not.include(vmid);
      for (const vmid of skipped) {
        const guest = cluster.guests.find((each) => each.vmid === vmid);
        expect(guest?.template || guest?.status !== 'stopped').to.equal(true);
      }
    });
  });

  it('plans the same in whatever order the lists are', () => {
    const shuffled = anyCluster(realistic).chain((cluster) =>
      fc.record({
        cluster: fc.constant(cluster),
        other: fc.record({
          nodes: shuffle(cluster.nodes),
          guests: shuffle(cluster.guests),
          unreadable: fc.constant(cluster.unreadable),
          incoming: shuffle(cluster.incoming),
          ha: fc.record({
            hold: fc.constant(cluster.ha.hold),
            nativeRebalancing: fc.constant(cluster.ha.nativeRebalancing),
            rules: shuffle(cluster.ha.rules),
            services: shuffle(cluster.ha.services),
          }),
          storages: shuffle(cluster.storages),
          caseSensitiveTags: fc.constant(cluster.caseSensitiveTags),
        }),
      }),
    );
    fc.assert(
      fc.property(shuffled, anySettings, ({ cluster, other }, settings) => {
        expect(planCslb(other, settings)).to.deep.equal(planCslb(cluster, settings));
      }),
      sampledRuns(300),
    );
  });

  it('does not mutate its input', () => {
    fc.assert(
      fc.property(anyCluster(realistic), anySettings, (cluster, settings) => {
        const before = structuredClone({ cluster, settings });
        planCslb(cluster, settings);
        expect({ cluster, settings }).to.deep.equal(before);
      }),
    );
  });
});

function shuffle<T>(items: readonly T[]): fc.Arbitrary<T[]> {
  return fc.shuffledSubarray([...items], { minLength: items.length, maxLength: items.length });
}
