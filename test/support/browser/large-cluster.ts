import type { NodeEntry } from '../../../src/api/generated/balance-policy.ts';
import type { ReportContents } from '../../../src/presentation/guest-reasons.ts';
import type { UiState } from '../../../src/presentation/ui-data.ts';
import { viewClusters } from '../../../src/presentation/view-cluster.ts';
import { demoPolicy } from '../policies/demo-policy.ts';

const TIME = '2026-01-01T00:00:00Z';
const percent = (share: number) => `${share.toFixed(1)}%`;

/**
 * Returns the web UI's state for 100 nodes, of which the first five are overloaded. The operator has since
 * stopped.
 */
export function largeState(): UiState {
  const nodes = Array.from({ length: 100 }, (_, index): NodeEntry => {
    const name = `pve${String(index + 1).padStart(3, '0')}`;
    const wave = Math.sin(index * 1.7) * 6;
    if (index === 41) return { name, guests: 0, role: 'Offline' };
    const [cpu, memory] = index < 5 ? [52 + index, 84 + wave / 2] : [28 + wave / 2, 58 + wave];
    const planned = index < 5 ? { plannedCpu: percent(cpu - 20), plannedMemory: percent(memory - 20) } : {};
    const role = index < 5 ? 'Source' : 'Neutral';
    return { name, cpu: percent(cpu), memory: percent(memory), ...planned, guests: 100, role };
  });
  const policy = demoPolicy({
    lastEvaluationTime: TIME,
    nextEvaluationTime: TIME,
    nodes,
    imbalance: {
      value: '38.0%',
      tolerance: '20.0%',
      resources: [
        { name: 'cpu', spread: '30.0%' },
        { name: 'memory', spread: '38.0%' },
      ],
    },
  });
  const clusters = viewClusters({ policies: [policy], clusters: [], maintenances: [] }, Date.parse(TIME));
  return { source: 'A test', clusters, outage: undefined, denials: undefined };
}

/** Ten reports of 1,000 guests each. */
export function largeReports(): readonly ReportContents[] {
  return Array.from({ length: 10 }, (_, report) => ({
    policy: 'lab',
    count: 1_000,
    nodes: Array.from({ length: 100 }, (_, index) => ({ name: `pve${String(index + 1).padStart(3, '0')}` })),
    guests: Array.from({ length: 1_000 }, (_, index) => {
      const vmid = 100 + report * 1_000 + index;
      const node = `pve${String(1 + (vmid % 100)).padStart(3, '0')}`;
      return { vmid, type: 'qemu' as const, name: `web-${vmid}`, node, tags: ['prod'], reason: 'NotNeeded' };
    }),
  }));
}
