import { assessFailover } from '../src/balancing/capacity/failover.ts';
import { buildFailoverModel } from '../src/balancing/capacity/model/failover-model.ts';
import { singleNodes } from '../src/balancing/capacity/model/loss.ts';
import { makePlan } from '../src/balancing/planner.ts';
import { defaultPolicy } from '../src/commands/files/policy-file.ts';
import { formatTable } from '../src/commands/terminal/table.ts';
import { cpuTimeLimit, PLANNING_CPU_MS } from '../src/plan-worker/planning-time.ts';
import { balanceSettings } from '../src/policy/settings.ts';
import { readInventory } from '../src/proxmox/inventory/inventory.ts';
import { createSnapshotReader } from '../src/proxmox/snapshots/snapshot.ts';
import { largeClusterResponses } from './large-cluster.ts';

/** Compares the CPU time of a plan with that of an N+1 failover check: `node bench/capacity.ts`. */
const SIZES = [
  [10, 1_000],
  [100, 10_000],
] as const;

const settings = balanceSettings({ ...defaultPolicy().spec, strategy: 'Optimize' });

function cpuMsOf(work: () => unknown): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1_000;
}

async function measure(nodes: number, guests: number): Promise<string[]> {
  const reader = createSnapshotReader({ responses: largeClusterResponses(nodes, guests) });
  const { cluster } = await readInventory(reader);
  const look = () => assessFailover(buildFailoverModel(cluster, settings), singleNodes(cluster)).verdicts;
  const lookMs = cpuMsOf(look);
  const planMs = cpuMsOf(() => makePlan(cluster, settings, cpuTimeLimit(PLANNING_CPU_MS)));
  const survived = look().filter(({ unplaced }) => unplaced.length === 0).length;
  return [nodes, guests, Math.round(planMs), Math.round(lookMs), survived].map(String);
}

const rows: string[][] = [];
for (const [nodes, guests] of SIZES) rows.push(await measure(nodes, guests));
const titles = ['NODES', 'GUESTS', 'PLAN (ms)', 'LOSSES (ms)', 'SURVIVED'];
console.log(
  formatTable(
    titles.map((title) => ({ title, align: 'right' as const })),
    rows,
  ).join('\n'),
);
