import type { NodeEntry } from '../../../src/api/generated/balance-policy.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import type { SavedPage } from '../../../src/presentation/ui-data.ts';
import { viewClusters } from '../../../src/presentation/view-cluster.ts';
import { demoMaintenance, demoPolicy, endedEntry, runningEntry } from '../policies/demo-policy.ts';
import { loadReading, loadSeriesOf, START_MS } from '../policies/load-readings.ts';

/** The time at which `chartPage` is viewed: one day after its first load sample. */
export const CHART_NOW_MS = START_MS + 86_400_000;

export const nodeName = (index: number) => `fra1-rack07-pve${String(index + 1).padStart(3, '0')}`;
const timeAt = (minute: number) => formatTime(START_MS + minute * 60_000);

/** A cluster whose first node is hot and cannot be lost. A guest is migrating from it to the third node. */
export function chartPage(nodeCount: number): SavedPage {
  const nodes = Array.from({ length: nodeCount }, (_, index) => nodeEntry(index));
  const reason = `evens out the load: memory ${nodeName(0)} 88.0% to 70.0%, spread 46.0% to 25.0%`;
  const condition = (type: string, status: 'True' | 'False', why: string, message: string) => ({
    type,
    status,
    reason: why,
    message,
    observedGeneration: 1,
    lastTransitionTime: timeAt(0),
  });
  const stored = demoPolicy({
    observedGeneration: 1,
    lastEvaluationTime: timeAt(1_439),
    nextEvaluationTime: timeAt(1_444),
    conditions: [
      condition('Ready', 'True', 'Migrating', '1 migration is in flight.'),
      condition('SurvivesNodeLoss', 'False', 'NoRoomForFailures', NO_PLACE),
    ],
    nodes,
    imbalance: { tolerance: '20.0%', resources: [{ name: 'memory', spread: '46.0%' }] },
    migrations: [
      runningEntry(102, {
        source: nodeName(0),
        target: nodeName(2),
        progress: '40%',
        purpose: 'Evens out the load.',
        reason,
      }),
    ],
    history: [
      endedEntry(104, { endTime: timeAt(1_100), outcome: 'Failed' }),
      endedEntry(105, { endTime: timeAt(358) }),
    ],
    totals: { succeeded: 4, failed: 1 },
    loadSeries: dayOfLoad(),
  });
  const placement = { ...stored.spec.placement, failures: 1 } as const;
  const policies = [{ ...stored, spec: { ...stored.spec, placement } }];
  const clusters = viewClusters({ policies, clusters: [], maintenances: [] }, CHART_NOW_MS);
  const guests = Array.from({ length: Math.max(12, nodeCount) }, (_, index) => guestEntry(index));
  const report = { policy: 'lab', count: guests.length, nodes: nodes.map(({ name }) => ({ name })), guests };
  return {
    state: { source: 'A test', clusters, outage: null, denials: undefined },
    guests: Object.fromEntries(clusters.map(({ id }) => [id, [report]])),
  };
}

/**
 * Three small nodes whose policy can move no guest. A maintenance reboots the third, which has no load.
 *
 * @param measured Further figures of the two other nodes.
 */
export function maintenancePage(measured: Partial<NodeEntry> = {}): SavedPage {
  const since = timeAt(1_439);
  const ready = (message: string) =>
    ({ type: 'Ready', status: 'True', reason: 'Maintaining', message, lastTransitionTime: since }) as const;
  const online = (name: string): NodeEntry => ({ ...nodeEntry(3), name, ...measured });
  const policy = demoPolicy({
    lastEvaluationTime: since,
    conditions: [ready('The cluster is in maintenance.')],
    nodes: [online('nuc1'), online('nuc2'), { name: 'nuc3', guests: 0, role: 'Maintenance' }],
    movability: { guests: 13, movable: 0, others: [] },
    imbalance: { tolerance: '20.0%', resources: [{ name: 'memory', spread: '7.0%' }] },
    loadSeries: dayOfLoad(),
  });
  const maintenance = demoMaintenance({
    node: 'nuc3',
    conditions: [ready('nuc3 reboots.')],
    nodes: [{ name: 'nuc3', state: 'Rebooting', since }],
  });
  const objects = { policies: [policy], clusters: [], maintenances: [maintenance] };
  const clusters = viewClusters(objects, CHART_NOW_MS);
  return { state: { source: 'A test', clusters, outage: null, denials: undefined }, guests: {} };
}

const NO_PLACE = `If ${nodeName(0)} is lost, 1 guest has no place: 101 vm-101 (32Gi).`;

function nodeEntry(index: number): NodeEntry {
  const name = nodeName(index);
  if (index === 41) return { name, guests: 0, role: 'Offline' };
  const wave = Math.round(Math.sin(index * 1.7) * 6);
  const special: readonly Partial<NodeEntry>[] = [
    { memory: '88.0%', plannedMemory: '70.0%', failover: { survives: 'False', message: NO_PLACE } },
    { failover: { survives: 'Unknown', message: 'Guest 200 could not be read.' } },
    { plannedMemory: '60.0%', failover: { survives: 'True', message: '2 stay down.', guestsDown: 2 } },
  ];
  const failover = { survives: 'True', message: 'HA restarts every guest.' } as const;
  return {
    name,
    cpu: `${25 + wave}.0%`,
    memory: `${44 + wave}.0%`,
    guests: 12,
    role: 'Neutral',
    failover,
    ...special[index],
  };
}

function guestEntry(index: number) {
  const special = [
    { memory: '64Gi', reason: 'Passthrough', detail: 'it uses hostpci0' },
    { memory: '32Gi' },
    { memory: '16Gi', reason: 'Planned', target: nodeName(2) },
    { unexamined: true },
    { reason: 'CoolingDown' },
    { reason: 'Stopped' },
  ];
  const vmid = 100 + index;
  return {
    vmid,
    name: `vm-${vmid}`,
    node: nodeName(0),
    memory: `${2 ** (1 + (index % 3))}Gi`,
    reason: 'NotNeeded',
    ...special[index],
  };
}

/** Four migrations even out the load at 06:00. Nothing is measured from 12:00 to 14:00. */
function dayOfLoad(): readonly string[] {
  const minutes = Array.from({ length: 144 }, (_, index) => index * 10);
  return loadSeriesOf(
    minutes
      .filter((minute) => minute <= 720 || minute >= 840)
      .map((minute) => {
        const loads = (minute < 360 ? [24, 40, 80] : [42, 48, 54]).map(
          (load) => load + 2 * Math.round(3 * Math.sin(minute / 170)),
        );
        const unreadable = minute > 950 && minute < 1_020 ? [undefined] : [];
        return loadReading(minute, [...loads, ...unreadable], { migrated: minute < 360 ? 0 : 4 });
      }),
  );
}
