// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import { createAdditiveCluster } from '../../../bench/planner/oracle/additive-cluster.ts';
import type { Cluster, Guest } from '../../../src/balancing/model/cluster.ts';
import { continuesAfter } from '../../../src/balancing/model/continuation.ts';
import type { BalanceSettings } from '../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { havingLeft } from '../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../support/balancing/loaded-cluster.ts';
import { optimize, rule } from '../../support/balancing/placement-settings.ts';
import { sampledRuns } from '../../support/properties/searches.ts';

const NODES = ['pve1', 'pve2', 'pve3', 'pve4'];
/** The limit that detects endless oscillation. Clusters of this size need far fewer plans. */
const MAX_PLANS = 40;

const anyGuest = fc.record({
  node: fc.constantFrom(...NODES),
  memoryGib: fc.integer({ min: 1, max: 24 }),
  busyCpus: fc.integer({ min: 0, max: 4 }),
  type: fc.constantFrom('qemu' as const, 'qemu' as const, 'lxc' as const),
  tag: fc.constantFrom('web', 'db', 'app', 'pve-cslb-stay', 'other'),
});

const anyCase = fc.record({
  guests: fc.array(anyGuest, { minLength: 6, maxLength: 14 }),
  maxMigrations: fc.constantFrom(1, 3, 100),
  /** The threshold can change which goal wins. */
  memoryMark: fc.constantFrom(0.5, 0.9),
});

/** Returns settings in which rules, overload relief and balancing compete for the same guests. */
function wishes(maxMigrations: number, memoryMark: number): BalanceSettings {
  const rules = [
    rule('Spread', [], { name: 'web', tags: ['web'] }),
    rule('AntiAffinity', [], { name: 'db', tags: ['db'], enforcement: 'Preferred' }),
    rule('Affinity', [], { name: 'app', tags: ['app'], enforcement: 'Preferred' }),
    rule('Pin', [], { name: 'home', tags: ['db', 'app'], nodes: ['pve1', 'pve2'], enforcement: 'Preferred' }),
  ];
  const relieveAbove = { memory: memoryMark, cpu: 0.5 };
  return optimize({
    tolerance: 0.2,
    targetSpread: 0.1,
    minimumGain: 0.01,
    containers: 'Restart',
    maxMigrations,
    relieveAbove,
    placement: { rules },
  });
}

/** Applies plans until nothing migrates, even after cooldowns and the ban on returning have expired. */
function settle(start: Cluster, settings: BalanceSettings): Cluster {
  let cluster = start;
  let continues = false;
  let moved = new Map<number, readonly string[]>();
  const told: string[] = [];
  for (let plans = 0; plans < MAX_PLANS; plans += 1) {
    const remembering = cluster.guests.map(
      (guest): Guest => ({ ...guest, ...havingLeft(...(moved.get(guest.vmid) ?? [])) }),
    );
    const plan = makePlan({ ...cluster, guests: remembering }, { ...settings, continues });
    continues = continuesAfter(plan, continues, { acts: true, isInCooldown: false });
    if (plan.migrations.length === 0 && moved.size === 0) return cluster;
    // A day later, guests may return.
    if (plan.migrations.length === 0) moved = new Map();
    const state = createAdditiveCluster(cluster);
    for (const { vmid, source, target, reason } of plan.migrations) {
      state.move(vmid, target);
      moved.set(vmid, [...(moved.get(vmid) ?? []), source]);
      told.push(`${vmid} ${source} ${target}: ${reason}`);
    }
    cluster = state.cluster();
  }
  throw new Error(`It never comes to rest:\n${told.slice(-12).join('\n')}`);
}

describe('a cluster under steady load', () => {
  it('converges, whatever pulls its guests, and again after a node was drained and came back @sampled', () => {
    fc.assert(
      fc.property(anyCase, ({ guests, maxMigrations, memoryMark }) => {
        const settings = wishes(maxMigrations, memoryMark);
        const start = loaded(
          NODES,
          guests.map(({ node, memoryGib, busyCpus, type, tag }, index) =>
            vm(101 + index, node, memoryGib, busyCpus, { type, tags: [tag] }),
          ),
        );
        const drained = settle(start, {
          ...settings,
          placement: { ...settings.placement, drainNodes: ['pve1'] },
        });
        expect(settle(drained, settings).guests).to.have.length(guests.length);
      }),
      sampledRuns(12),
    );
  });
});
