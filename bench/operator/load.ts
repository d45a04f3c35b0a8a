import { setTimeout as sleep } from 'node:timers/promises';
import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import type { StrategyName } from '../../src/balancing/model/plan.ts';
import type { CslbProgramFor } from '../../test/support/commands/cslb-program.ts';
import { parseSamples } from '../../test/support/commands/scrape.ts';
import { skewedCluster } from '../../test/support/lab/balance-scenario.ts';
import { openLab } from '../../test/support/lab/lab.ts';
import { cpuSeconds, memoryMiB } from './process-use.ts';

export interface LoadResult {
  readonly clusters: number;
  readonly memoryMiB: number;
  readonly peakMemoryMiB: number;
  readonly metricsBytes: number;
  /** The operator's total CPU time during the measurement, divided by the number of evaluations. */
  readonly cpuMsPerEvaluation: number;
  readonly requestsPerEvaluation: number;
  readonly evaluations: number;
}

const WINDOW_MS = 60_000;
const CLUSTERS_AT_ONCE = 10;

/**
 * Measures the operator while it watches simulated clusters, each with one policy that migrates nothing. The
 * clusters run in real time, because cached responses would otherwise expire too early.
 */
export async function measureLoad(
  program: CslbProgramFor,
  clusters: number,
  strategy: StrategyName,
): Promise<LoadResult> {
  const lab = await openLab('bench', { program, speed: 1 });
  try {
    const names = Array.from({ length: clusters }, (_, index) => `lab-${index + 1}`);
    for (let first = 0; first < clusters; first += CLUSTERS_AT_ONCE) {
      const some = names.slice(first, first + CLUSTERS_AT_ONCE);
      await Promise.all(
        some.map(async (name) => {
          await lab.addCluster(name, strategy === 'Cslb' ? skewedCluster(name) : ordinaryCluster(name), {
            probeInterval: '1h',
          });
          await lab.addPolicy(name, { mode: 'DryRun', strategy, interval: clusters === 1 ? '10s' : '30s' });
        }),
      );
    }
    const operator = lab.startOperator([
      ...['--log-level', 'info', '--health-address', '127.0.0.1:0', '--metrics-address', '127.0.0.1:0'],
    ]);
    // The operator reconciles objects in name order, so each wait is short.
    for (const name of names.toSorted()) {
      await lab.policyWhen(name, 'is evaluated', ({ status }) => status?.lastEvaluationTime !== undefined);
    }
    const scrape = async () =>
      (await fetch(`http://127.0.0.1:${operator.portOf('/metrics')}/metrics`)).text();
    const before = { cpu: cpuSeconds(operator.pid), metrics: await scrape() };
    await sleep(WINDOW_MS);
    const cpu = cpuSeconds(operator.pid) - before.cpu;
    const metrics = await scrape();
    const increase = (prefix: string) => sumOf(metrics, prefix) - sumOf(before.metrics, prefix);
    // Each reconcile of a policy that migrates nothing is one evaluation.
    const evaluations = increase('controller_runtime_reconcile_total{controller="balance');
    const memory = memoryMiB(operator.pid);
    return {
      clusters,
      memoryMiB: memory.now,
      peakMemoryMiB: memory.peak,
      metricsBytes: Buffer.byteLength(metrics),
      cpuMsPerEvaluation: (cpu * 1000) / evaluations,
      requestsPerEvaluation: increase('pve_cslb_proxmox_requests_total') / evaluations,
      evaluations,
    };
  } finally {
    await lab.close();
  }
}

/** Returns 4 nodes with 40 guests, half of them on the first node. Optimize has to search for its plan. */
function ordinaryCluster(name: string): ScenarioDocument {
  const guests = Array.from({ length: 40 }, (_, index) => ({
    vmid: 100 + index,
    type: 'qemu' as const,
    node: `pve${Math.max(1, (index % 6) - 1)}`,
    cpus: 2,
    memory: '1536Mi',
    demand: { cpu: 0.1 * (1 + (index % 7)), memory: `${600 + 20 * index}Mi` },
  }));
  return { ...skewedCluster(name), guests };
}

/** Adds up the samples whose name and labels start with `prefix`. */
function sumOf(metrics: string, prefix: string): number {
  let sum = 0;
  for (const [name, value] of parseSamples(metrics)) if (name.startsWith(prefix)) sum += value;
  return sum;
}
