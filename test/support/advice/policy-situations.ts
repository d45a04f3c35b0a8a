import { formatTime } from '../../../src/lib/timestamp.ts';
import { MAX_COOLDOWNS } from '../../../src/migrations/record/cooldowns.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredPolicy,
} from '../../../src/resources/kinds.ts';
import { apiError } from '../kubernetes/fake-api-client.ts';
import { MAINTAINER_TOKEN } from '../lab/balance-scenario.ts';
import { stateOf } from '../lab/lab-objects.ts';
import { MINUTE_MS } from '../maintenance/host-world.ts';
import { type AdviceWorld, NAMESPACE } from './advice-world.ts';
import { atStart, CONTAINER, ONLY_CONTAINERS, outdated, PAUSING, TWO_HOT_NODES } from './clusters.ts';
import { type OperatorWay, operatorSituation } from './operator-situation.ts';

const GIB = 2 ** 30;
const ONE_AT_A_TIME = { concurrency: { total: 1 } } as const;
const DRAINING = { strategy: 'Optimize', tolerance: '100%' } as const;

export const AT_THE_TIME: Readonly<Record<string, OperatorWay>> = {
  'at the time that it names': (user) => user.waitsUntilTheTime(),
};

const hasNoTask = ({ simulator }: AdviceWorld) =>
  simulator()
    .cluster.tasks()
    .every(({ endTime }) => endTime !== undefined);

const untilBalanced = (world: AdviceWorld) =>
  world.pass(5 * MINUTE_MS, () => {
    const policy = world.read(BALANCE_POLICIES, 'lab');
    return policy !== undefined && stateOf(policy, 'Balanced') === 'True Balanced';
  });

const failing = (path: string) =>
  atStart({ fault: { path, times: 1_000, effect: 'answer', reason: 'broken' } });

export const suspended = operatorSituation(
  'a policy with spec.suspend',
  { policy: { suspend: true } },
  { 'after the printed command': (user) => user.runs('kubectl patch') },
);

export const stopped = operatorSituation(
  'a policy after an emergency stop',
  {
    policy: { stabilization: { window: '2m' } },
    async provoke(world) {
      await world.pass(1_000);
      await world.kubectlCslb(['stop', '--all']);
    },
    withinMinutes: 4,
  },
  { 'after the printed command': (user) => user.runs('kubectl annotate') },
);

export const dryRun = operatorSituation(
  'a dry run',
  { policy: { mode: 'DryRun' } },
  { 'with the mode that it names': (user) => user.sets('spec.mode', user.reads(/spec\.mode to (\w+)/)) },
);

export const awaitingApproval = operatorSituation(
  'a plan that needs approval',
  { policy: { mode: 'Approve' } },
  { 'after the printed command': (user) => user.runs('approve') },
);

export const outsideWindow = operatorSituation(
  'a policy outside its window',
  {
    policy: { interval: '1h', windows: [{ schedule: '5 12 * * *', duration: '1h', timeZone: 'UTC' }] },
    passes: true,
  },
  AT_THE_TIME,
);

export const stabilizing = operatorSituation(
  'a policy whose imbalance is new',
  { policy: { interval: '10m', stabilization: { window: '3m' } }, passes: true },
  AT_THE_TIME,
);

export const betweenEvaluations = operatorSituation(
  'a policy that has a new plan between two evaluations',
  {
    proxmox: atStart({ failNextMigration: { vmid: 101, exitStatus: 'migration aborted' } }),
    policy: { interval: '5m' },
    passes: true,
  },
  AT_THE_TIME,
);

export const settling = operatorSituation(
  'a policy whose last plan was too short',
  { proxmox: TWO_HOT_NODES, policy: { maxMigrations: 1 }, passes: true },
  { 'once the statistics are current': (user) => user.reads(/once Proxmox has updated its statistics/) },
);

export const dailyLimit = operatorSituation(
  'a policy that has used up its daily limit',
  {
    proxmox: TWO_HOT_NODES,
    policy: { interval: '7h', maxMigrationsPerDay: 1 },
    // Probes would take most of the time that the day of waiting costs.
    prepare: (world) => world.patch(PVE_CLUSTERS, 'lab', { spec: { probeInterval: '50m' } }),
    passes: true,
  },
  AT_THE_TIME,
);

export const coolingDown = operatorSituation(
  'a policy whose useful guest has just migrated',
  {
    proxmox: { guests: { 201: { memory: '16Gi' } } },
    policy: { stabilization: { guestCooldown: '12m' }, placement: { overcommit: { memory: '101%' } } },
    async provoke(world, control) {
      await untilBalanced(world);
      control.setDemand(201, { cpu: 3, memory: 14 * GIB });
    },
    passes: true,
  },
  AT_THE_TIME,
);

export const cooldownsFull = operatorSituation(
  'a policy whose list of cooldowns is full',
  {
    policy: { suspend: true },
    // Thousands of migrations would fill the list, so the test writes it.
    async provoke(world) {
      await world.pass(1_000);
      const policy = world.api.read<StoredPolicy>(BALANCE_POLICIES.kind, `${NAMESPACE}/lab`);
      const until = formatTime(world.clock.now() + 50 * MINUTE_MS);
      const cooldowns = Array.from({ length: MAX_COOLDOWNS }, (_, at) => ({
        vmid: 10_000 + at,
        until,
        failures: 0,
      }));
      if (policy) world.api.put({ ...policy, status: { ...policy.status, cooldowns } });
      await world.patch(BALANCE_POLICIES, 'lab', { spec: { suspend: false } });
    },
    withinMinutes: 3,
  },
  { 'with a shorter time in the named field': (user) => user.sets('spec.stabilization.guestCooldown', '1m') },
);

export const onlyContainers = operatorSituation(
  'a policy that may not restart the containers of a full node',
  { proxmox: ONLY_CONTAINERS, policy: { strategy: 'Optimize' } },
  { 'with the printed setting': (user) => user.copies('migration.containers') },
);

export const smallGain = operatorSituation(
  'a policy whose best plan gains too little',
  { policy: { strategy: 'Optimize', tolerance: '30%', stabilization: { minimumGain: '50%' } } },
  { 'with a lower value in the named field': (user) => user.sets('stabilization.minimumGain', '5%') },
);

const LARGE = { memory: '32Gi' } as const;

export const overcommitted = operatorSituation(
  'a policy whose targets would be overcommitted',
  { proxmox: { guests: { 102: { memory: '8Gi' }, 201: LARGE, 301: LARGE, 401: LARGE } }, policy: {} },
  {
    'with a higher value in the named field': (user) => user.sets('placement.overcommit', { memory: '150%' }),
  },
);

const BOOTED = { uptime: '1m' };

export const targetsJustBooted = operatorSituation(
  'a policy whose targets have just booted',
  { proxmox: { nodes: { pve2: BOOTED, pve3: BOOTED, pve4: BOOTED } }, policy: {}, passes: true },
  {
    'once they have been up as long as it says': (user, { pass }) =>
      pass((Number(user.reads(/up for less than (\d+) minutes/)) - 1) * MINUTE_MS),
  },
);

export const containerOnDrainedNode = operatorSituation(
  'a policy that drains a node with a container',
  {
    proxmox: { guests: { 401: CONTAINER } },
    policy: { ...DRAINING, placement: { drainNodes: ['pve4'] } },
    condition: 'Drained',
  },
  { 'with another value in the named field': (user) => user.sets('migration.containers', 'Restart') },
);

export const misspelledDrain = operatorSituation(
  'a policy that drains a misspelled node',
  { policy: { ...DRAINING, placement: { drainNodes: ['PVE4'] } } },
  {
    'with the suggested name': (user) =>
      user.sets(user.reads(/spec\.placement/), {
        [user.reads(/drainNodes/)]: [user.reads(/did you mean (\w+)/)],
      }),
  },
);

export const impossibleWindow = operatorSituation(
  'a policy whose window never opens',
  { policy: { windows: [{ schedule: '0 22 30 2 *', duration: '1h' }] } },
  {
    'once the named field is corrected': (user) =>
      user.sets('spec.windows', [{ schedule: '0 12 * * *', duration: '1h', timeZone: 'UTC' }]),
  },
);

export const pausedGuest = operatorSituation(
  'a policy whose migration has left a guest paused',
  { proxmox: PAUSING, policy: { migration: ONE_AT_A_TIME }, withinMinutes: 12 },
  {
    'after the printed repair': (user) => user.runsOnNode('qm resume'),
    'after the command that accepts the harm': (user) => user.runs('accept-harm'),
  },
);

export const watching = operatorSituation(
  'a policy one of whose migrated guests has powered off',
  {
    proxmox: {
      ...TWO_HOT_NODES,
      ...atStart({ harm: { effect: 'power-off', when: 'arrival', after: '3m', vmid: 101 } }),
    },
    policy: { stabilization: { guestCooldown: '0s' } },
    async provoke(world, control) {
      await world.pass(3 * MINUTE_MS);
      for (const vmid of [102, 103]) control.moveGuest(vmid, 'pve2');
    },
    passes: true,
  },
  AT_THE_TIME,
);

export const failingMigrations = operatorSituation(
  'a policy whose migrations keep failing',
  {
    proxmox: {
      guests: { 104: { memory: '2Gi' }, 105: { memory: '2Gi' } },
      ...atStart(
        ...[101, 102, 103, 104, 105].map((vmid) => ({
          failNextMigration: { vmid, exitStatus: 'migration aborted' },
        })),
      ),
    },
    policy: {},
    passes: true,
  },
  { ...AT_THE_TIME, 'at once after the printed retry': (user) => user.runs('retry-nodes') },
);

export const overdueMigration = operatorSituation(
  'a policy whose migration is overdue',
  {
    proxmox: { ...TWO_HOT_NODES, migrationBandwidth: '32Mi' },
    policy: { migration: { ...ONE_AT_A_TIME, timeout: '2m' } },
    passes: true,
    withinMinutes: 3,
  },
  { 'once that has ended': (user, world) => user.waitsFor(/until that task ends/, () => hasNoTask(world)) },
);

export const foreignMigration = operatorSituation(
  'a policy whose token another client migrates with',
  {
    policy: {},
    prepare: (_, { runTask }) =>
      runTask({
        node: 'pve4',
        type: 'qmigrate',
        id: '401',
        user: MAINTAINER_TOKEN.id,
        durationMs: 3 * MINUTE_MS,
      }),
    passes: true,
  },
  {
    'once that migration has ended': (user, world) => user.waitsFor(/until .* ended/, () => hasNoTask(world)),
  },
);

export const bulkShutdown = operatorSituation(
  "a policy during the datacenter's Bulk Shutdown",
  {
    policy: {},
    prepare: (_, { runTask }) =>
      runTask({ node: 'pve4', type: 'bulk-shutdown', id: '', user: 'root@pam', durationMs: 3 * MINUTE_MS }),
    passes: true,
  },
  { 'once that task has ended': (user, world) => user.waitsFor(/until .* ended/, () => hasNoTask(world)) },
);

export const unrenewedLease = operatorSituation(
  'a policy whose operator cannot renew its Lease',
  {
    policy: { suspend: true },
    hasElection: true,
    async provoke(world) {
      await world.pass(5_000);
      world.api.failKind('update', 'Lease', apiError(503));
      await world.pass(10_000);
      await world.patch(BALANCE_POLICIES, 'lab', { spec: { suspend: false } });
    },
    passes: true,
  },
  {
    'once the API server works'(user, { api }) {
      user.reads(/check the API server/i);
      api.failKind('update', 'Lease', undefined);
    },
  },
);

export const failingRead = operatorSituation(
  'a policy that cannot read the replication jobs',
  { proxmox: failing('^/cluster/replication'), policy: {}, withinMinutes: 5 },
  {
    'once the named request works'(user, _, control) {
      user.reads(/GET \/cluster\/replication/);
      control.clearFaults();
    },
  },
);

export const unreadableNodes = operatorSituation(
  'a policy that cannot read most nodes',
  { proxmox: failing('^/nodes/pve[234]/status'), policy: {} },
  {
    'once the named nodes respond'(user, _, control) {
      user.reads(/pve2, pve3, pve4/);
      control.clearFaults();
    },
  },
);

export const staleStatistics = operatorSituation(
  'a policy whose fullest node reports no statistics',
  {
    proxmox: atStart({ freezeStatistics: { node: 'pve1', on: true } }),
    policy: {},
    prepare: ({ pass }) => pass(2 * MINUTE_MS),
    condition: 'DataComplete',
  },
  {
    'once the named daemon runs': (user, _, { freezeStatistics }) =>
      freezeStatistics(user.reads(/Node (\w+) is left out .* check pvestatd/), false),
  },
);

export const behindMaintenance = operatorSituation(
  'a policy beside a reboot',
  { proxmox: outdated(), policy: {}, maintenance: {}, provoke: ({ pass }) => pass(MINUTE_MS), passes: true },
  {
    'once the node is done': (user, world) =>
      user.waitsFor(/until that is done/, () => {
        const maintenance = world.read(NODE_MAINTENANCES, 'kernel');
        return maintenance !== undefined && stateOf(maintenance, 'Complete') === 'True Complete';
      }),
  },
);

export const secondPolicy = operatorSituation(
  'a policy whose cluster an older, idle policy controls',
  {
    async provoke(world) {
      await world.addPolicy({ tolerance: '100%' }, 'older');
      await world.pass(2_000);
      await world.addPolicy();
    },
  },
  {
    'once the named policy is suspended': (user, { patch }) =>
      patch(BALANCE_POLICIES, user.reads(/BalancePolicy 'proxmox\/(\w+)'.*suspend/i), {
        spec: { suspend: true },
      }),
  },
);
