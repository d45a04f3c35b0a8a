import { setTimeout as sleep } from 'node:timers/promises';
import { NODE_MAINTENANCES } from '../../src/resources/kinds.ts';
import type { Lab } from '../../test/support/lab/lab.ts';
import { balancePolicy, nodeMaintenance, type ObjectName } from '../../test/support/lab/lab-objects.ts';
import { evenScenario, largeScenario, localDiskScenario } from './large-scenario.ts';
import { type ClusterSize, NAME, type Workload } from './measure.ts';
import { mixedScenario } from './mixed-scenario.ts';

/** One table of results. Its workloads are measured at the same sizes. */
export interface Series {
  readonly title: string;
  readonly sizes: readonly ClusterSize[];
  readonly workloads: readonly Workload[];
  readonly showsElapsedTime?: true;
}

const PLAN = { args: ['plan', '--policy', 'manifests.yaml'] };
const POLICY = {
  mode: 'DryRun',
  strategy: 'Optimize',
  tolerance: '20%',
  weights: { cpu: 0, memory: 1 },
  maxMigrations: 500,
  interval: '1h',
} as const;
/** How long the operator runs on after it has stored its plan, so that it also writes its GuestReports. */
const REPORTS_MS = 5_000;

const BALANCING: Workload = {
  scenario: largeScenario,
  manifests: (metadata) => [balancePolicy(metadata, POLICY)],
  programs: {
    plan: PLAN,
    'plan-cslb': { args: ['plan'] },
    balance: { args: ['balance', '--dry-run', '--policy', 'manifests.yaml'] },
    check: { args: ['check'] },
    place: { args: ['place', '--memory', '8Gi', '--cpus', '2'] },
    snapshot: { args: ['snapshot', 'snapshot.json'] },
    operator: { until: awaitPlan },
  },
};

async function awaitPlan(lab: Lab): Promise<void> {
  await lab.addPolicy(NAME, POLICY);
  await lab.policyWhen(NAME, 'has a plan', ({ status }) => (status?.plan?.migrationCount ?? 0) > 0);
  await sleep(REPORTS_MS);
}

/** The policies keep their defaults. `check` reads every guest once, which is the least that these plans can cost. */
const LOCAL_DISKS: Workload = {
  scenario: localDiskScenario,
  manifests: (metadata) => [balancePolicy(metadata, { strategy: 'Optimize' })],
  programs: {
    'local-check': { args: ['check'] },
    'local-plan-cslb': { args: ['plan'] },
    'local-plan-optimize': PLAN,
  },
};

const SHUTDOWN = { guestsThatCannotMove: 'Shutdown', haGuestsThatCannotMove: 'Shutdown' };
/** With their overhead, VMs then fill every node to about one point below `relieveAbove`. */
const FULL_FRACTION = 0.895;

function reboot(metadata: ObjectName, spec: object) {
  return nodeMaintenance(metadata, { clusterRef: { name: NAME }, onlyIf: 'Always', ...spec });
}

/** The policy does not balance, so that `cslb plan` spends its time on the preview. */
function rebootManifests(spec: object): Workload['manifests'] {
  return (metadata) => [
    balancePolicy(metadata, { strategy: 'Optimize', tolerance: '100%' }),
    reboot(metadata, spec),
  ];
}

const PREVIEWS: readonly Workload[] = [
  {
    scenario: mixedScenario,
    manifests: rebootManifests(SHUTDOWN),
    programs: { preview: PLAN, 'preview-operator': { until: awaitPreview } },
  },
  {
    scenario: mixedScenario,
    manifests: rebootManifests({ migration: { containers: 'Restart', localDisks: true } }),
    programs: { 'preview-blocked': PLAN },
  },
  {
    scenario: (nodes, guests) => mixedScenario(nodes, guests, FULL_FRACTION),
    manifests: rebootManifests(SHUTDOWN),
    programs: { 'preview-full': PLAN },
  },
];

const DISTANT_PREVIEW: Workload = {
  scenario: (nodes, guests) => ({
    ...evenScenario(nodes, guests),
    events: [{ at: '0s', slowNode: { node: 'pve1', delay: '50ms' } }],
  }),
  manifests: () => [],
  programs: {
    'latency-reboot': { args: ['reboot', '--dry-run'], exitCodes: [0] },
    'latency-operator': { until: awaitPreview },
  },
};

/** A large preview may take longer than one wait of the lab, so this waits several times. */
const PREVIEW_WAITS = 4;

async function awaitPreview(lab: Lab): Promise<void> {
  await lab.create(NODE_MAINTENANCES, reboot(lab.named(NAME), { ...SHUTDOWN, suspend: true }));
  const wait = () =>
    lab.maintenanceWhen(NAME, 'has a preview', ({ status }) => status?.preview !== undefined);
  let stored = wait();
  for (let waits = 1; waits < PREVIEW_WAITS; waits += 1) stored = stored.catch(wait);
  const { guests = [], blockers = [] } = (await stored).status?.preview ?? {};
  if (guests.length > 0) return;
  // On a slow machine, the largest preview exceeds the operator's time limit. The other rows are still measured.
  console.error(`The operator's preview is empty, so its figure is too low: ${blockers[0]?.message}`);
  process.exitCode = 1;
}

export const SERIES: readonly Series[] = [
  {
    title: 'Live, against the simulator',
    sizes: [
      { nodes: 10, guests: 500 },
      { nodes: 32, guests: 1_600 },
      { nodes: 100, guests: 5_000 },
    ],
    workloads: [BALANCING],
  },
  {
    title: 'On local disks, where no guest may move',
    sizes: [
      { nodes: 5, guests: 150 },
      { nodes: 10, guests: 500 },
    ],
    workloads: [LOCAL_DISKS],
  },
  {
    title: 'The preview of a rolling reboot',
    sizes: [
      { nodes: 6, guests: 300 },
      { nodes: 32, guests: 1_600 },
    ],
    workloads: PREVIEWS,
  },
  {
    title: 'The preview of a rolling reboot, at 50 ms an answer',
    sizes: [
      { nodes: 5, guests: 150 },
      { nodes: 10, guests: 500 },
    ],
    workloads: [DISTANT_PREVIEW],
    showsElapsedTime: true,
  },
];
