import { type Cluster, type Guest, withStats } from '../../../src/balancing/model/cluster.ts';
import type { BalanceSettings, Plan } from '../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { balanceSettings } from '../../../src/policy/settings.ts';
import { policySpec } from '../policies/policy-spec.ts';
import { gib, guest } from './cluster-model.ts';
import { loaded } from './loaded-cluster.ts';

/** A VM on the node that the first digit of its VMID names. */
export function vm(vmid: number, memoryGib: number, busyCpus = 0, traits: Partial<Guest> = {}): Guest {
  const size = { memoryBytes: gib(memoryGib), memoryMaxBytes: gib(memoryGib), cpuCount: 32 };
  return guest(vmid, `pve${String(vmid)[0]}`, { ...size, cpuUsedShare: busyCpus / 32, ...traits });
}

/** A VM that never moves. */
export function ballast(vmid: number, memoryGib: number, busyCpus = 0): Guest {
  return vm(vmid, memoryGib, busyCpus, { tags: ['pve-cslb-ignore'] });
}

/** The guests' nodes, of 100 GiB and 32 CPUs, whose load averages confirm the guests' load. */
export function steadyNodes(guests: readonly Guest[], traits: Partial<Cluster> = {}): Cluster {
  return withStats(loaded([...new Set(guests.map(({ node }) => node))], guests, traits), ({ stats }) => {
    const load = stats.cpuUsedShare * stats.cpuThreads;
    return { loadAverage: [load, load, load] };
  });
}

/** Plans with a policy's defaults. `moves` are strings such as `101 pve2`. */
export function planWith(cluster: Cluster, spec: object = {}, more: Partial<BalanceSettings> = {}) {
  const settings = { ...balanceSettings(policySpec(spec)), ...more };
  const plan: Plan = makePlan(cluster, settings);
  return { cluster, settings, plan, moves: plan.migrations.map(({ vmid, target }) => `${vmid} ${target}`) };
}
