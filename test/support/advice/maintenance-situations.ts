import { findCondition } from '../../../src/api/condition-updates.ts';
import { NODE_MAINTENANCES } from '../../../src/resources/kinds.ts';
import { OPERATOR_TOKEN } from '../lab/balance-scenario.ts';
import { MINUTE_MS } from '../maintenance/host-world.ts';
import type { ProxmoxPart } from '../scenarios/document.ts';
import {
  atStart,
  FULL_NODES,
  NEARLY_FULL_CEPH,
  outdated,
  RESETTING,
  SERVING_STORAGE,
  WITH_CONTAINER,
  WITH_GPU,
  WITH_HA_GPU,
  WITH_LOCAL_DISK,
} from './clusters.ts';
import { type OperatorSetup, type OperatorWay, operatorSituation } from './operator-situation.ts';
import { AT_THE_TIME } from './policy-situations.ts';

/** Returns a situation of a maintenance that reboots the outdated nodes. */
function reboot(
  title: string,
  proxmox: ProxmoxPart,
  ways: Readonly<Record<string, OperatorWay>>,
  setup: OperatorSetup = {},
) {
  return operatorSituation(`a reboot ${title}`, { proxmox, maintenance: {}, ...setup }, ways);
}

/** Returns a cluster that keeps its quorum while two nodes are off. */
const sixNodes = (changes: ProxmoxPart) => outdated({ hotNodes: 2, ...changes }, ['pve3', 'pve4']);

const copying = (path: string): Readonly<Record<string, OperatorWay>> => ({
  'with the printed setting': (user) => user.copies(path),
});

/** A rebooted node must be up for five minutes before the next one starts. */
const AFTER_A_BOOT = { withinMinutes: 12 };

export const suspended = reboot(
  'with spec.suspend',
  outdated(),
  { 'after the printed command': (user) => user.runs('kubectl patch') },
  { maintenance: { suspend: true } },
);

export const outsideWindow = reboot('outside its window', outdated(), AT_THE_TIME, {
  maintenance: { windows: [{ schedule: '5 12 * * *', duration: '6h', timeZone: 'UTC' }] },
  passes: true,
});

export const misspelledNode = reboot(
  'of a misspelled node',
  outdated(),
  { 'with the suggested name': (user) => user.sets('spec.nodes', [user.reads(/did you mean (\w+)/)]) },
  { maintenance: { nodes: ['PVE3'] } },
);

export const balancingToken = reboot(
  'whose token may only balance',
  outdated(),
  { 'with the named privileges': (user) => user.grantsPrivileges() },
  {
    prepare: ({ editSecret }) =>
      editSecret({ tokenId: OPERATOR_TOKEN.id, tokenSecret: OPERATOR_TOKEN.secret }),
  },
);

export const container = reboot(
  'of a node with a container',
  WITH_CONTAINER,
  copying('migration.containers'),
);
export const localDisk = reboot(
  'of a node with a local disk',
  WITH_LOCAL_DISK,
  {
    ...copying('guestsThatCannotMove'),
    'with the setting that copies the disk': (user) => user.sets('migration.localDisks', true),
  },
  { prepare: mayPowerGuests },
);
export const gpu = reboot('of a node whose VM has a GPU', WITH_GPU, copying('guestsThatCannotMove'), {
  prepare: mayPowerGuests,
});
export const haGpu = reboot(
  'of a node whose HA guest has a GPU',
  WITH_HA_GPU,
  copying('haGuestsThatCannotMove'),
  {
    prepare: mayPowerGuests,
  },
);

function mayPowerGuests({ simulator }: Parameters<OperatorWay>[1]): void {
  simulator().userConfig.updateAcls((acl) =>
    acl.map((entry) => ({ ...entry, privileges: [...entry.privileges, 'VM.PowerMgmt'] })),
  );
}

export const haError = reboot(
  'of a node whose guest is in the HA error state',
  outdated({ guests: { 301: { ha: {} } }, ...atStart({ haServiceState: { vmid: 301, state: 'error' } }) }),
  {
    async 'after the printed commands'(user) {
      await user.runsOnNode('--state disabled');
    },
  },
  { withinMinutes: 4 },
);

const RETRYING: Readonly<Record<string, OperatorWay>> = {
  ...AT_THE_TIME,
  'after the printed command': (user) => user.runs('retry-nodes'),
};

export const failedMigration = reboot(
  'whose migration has failed',
  outdated(atStart({ failNextMigration: { vmid: 301, exitStatus: 'migration aborted' } })),
  RETRYING,
);

const TARGETS = ['pve1', 'pve2', 'pve3', 'pve4'];

export const refusingTargets = reboot(
  'whose targets have refused every start',
  outdated(atStart(...TARGETS.map((node) => ({ failStarts: { node } }))), ['pve1']),
  RETRYING,
  {
    async provoke({ pass }, { allowStarts }) {
      await pass(3 * MINUTE_MS);
      for (const node of TARGETS) allowStarts(node);
    },
    withinMinutes: 5,
  },
);

export const fullNodes = reboot(
  'beside full nodes',
  FULL_NODES,
  {
    ...copying('guestsThatMayShutDown'),
    'once a policy accepts fuller nodes'(user, { addPolicy }) {
      user.reads(/`placement\.overfill: Allow` in a BalancePolicy, which may be a DryRun/);
      return addPolicy({ mode: 'DryRun', placement: { overfill: 'Allow' } });
    },
  },
  { prepare: mayPowerGuests },
);

export const haRule = reboot(
  'of a node that an HA rule prefers',
  outdated({
    guests: { 301: { ha: {} } },
    ha: {
      rules: [{ name: 'home', type: 'node-affinity', resources: ['vm:301'], nodes: ['pve3:2', 'pve2:1'] }],
    },
  }),
  { 'with the printed shutdown policy': (user) => user.runsOnNode('shutdown_policy=') },
  { withinMinutes: 4 },
);

export const lastVote = reboot(
  'that would cost the quorum',
  outdated(atStart({ nodeOffline: 'pve4' })),
  {
    'once the named node is back': (user, _, { setNodeOnline }) =>
      setNodeOnline(user.reads(/[Bb]ring (\w+) back/)),
  },
  AFTER_A_BOOT,
);

const OFFLINE_NODE = /(\w+) \(the node is offline\)/;

export const offlineNode = reboot(
  'beside an offline node',
  sixNodes(atStart({ nodeOffline: 'pve6' })),
  {
    'once that node is back'(user, _, { setNodeOnline }) {
      user.reads(/Bring it back/);
      setNodeOnline(user.reads(OFFLINE_NODE));
    },
    'with that node in the named field': (user) =>
      user.sets('spec.nodesThatMayBeOff', [user.reads(OFFLINE_NODE)]),
  },
  AFTER_A_BOOT,
);

export const returnToOfflineNode = operatorSituation(
  'a return to a node that is off',
  {
    proxmox: outdated(),
    maintenance: { action: 'Drain', nodes: ['pve3'] },
    withinMinutes: 15,
    async provoke(world, { setNodeOffline }) {
      const conditions = () => world.read(NODE_MAINTENANCES, 'kernel')?.status?.conditions;
      await world.pass(30 * MINUTE_MS, () => findCondition(conditions(), 'Complete')?.status === 'True');
      setNodeOffline('pve3');
      await world.pass(MINUTE_MS);
      await world.patch(NODE_MAINTENANCES, 'kernel', { spec: { action: 'Return' } });
    },
  },
  {
    'once that node is up': (user, _, { setNodeOnline }) =>
      setNodeOnline(user.reads(/^(\w+) is not available.* once it has been up/)),
  },
);

export const busyHa = reboot(
  'while HA recovers a guest',
  outdated({ guests: { 201: { ha: {} } }, ...atStart({ haServiceState: { vmid: 201, state: 'fence' } }) }),
  {
    'once HA is done with the named guest': (user, _, { setHaState }) =>
      setHaState(Number(user.reads(/(\d+) \(fence\).* (?:until|once|when) /)), 'started'),
  },
);

const IGNORING_CEPH: Readonly<Record<string, OperatorWay>> = {
  'with the check in the named field': (user) =>
    user.sets('spec.ignoredCephWarnings', [user.reads(/name (\w+) in spec\.ignoredCephWarnings/)]),
};

export const cephWarning = reboot('while Ceph warns', NEARLY_FULL_CEPH, IGNORING_CEPH);

export const cephError = reboot('while Ceph reports an error', outdated({ ceph: {} }), IGNORING_CEPH, {
  prepare: (_, { setCephError }) => setCephError('MGR_MODULE_ERROR'),
});

export const backup = reboot(
  'during a backup',
  outdated(atStart({ backup: { vmid: 301, duration: '4m' } })),
  {
    'once the backup has ended': (user, { simulator }) =>
      user.waitsFor(/vzdump 301.* (?:until|once|when) /, () =>
        simulator()
          .cluster.tasks()
          .some(({ type, endTime }) => type === 'vzdump' && endTime !== undefined),
      ),
  },
  { passes: true },
);

const NEWEST_KERNEL = '6.17.10-1-pve';

export const halfInstalled = reboot(
  'of a node with half installed packages',
  {
    nodes: { pve3: { newKernel: '6.17.9-1-pve' } },
    ...atStart({ halfInstallKernel: { node: 'pve3', release: NEWEST_KERNEL } }),
  },
  {
    'after the printed command': (user, _, { installKernel }) =>
      installKernel(user.reads(/half installed on (\w+).*`dpkg --configure -a`/), NEWEST_KERNEL),
  },
);

export const servedStorage = reboot('of a node that serves a storage', SERVING_STORAGE, {
  'with the storage in the named field': (user) =>
    user.sets('spec.storagesThatMayBeOff', [user.reads(/name (\w+) in spec\.storagesThatMayBeOff/)]),
  'once the named guest is stopped': (user, _, { actAsUser }) =>
    actAsUser(Number(user.reads(/(\d+) \(guest-\d+\)\. Stop these guests/)), 'shutdown'),
});

export const resetNode = reboot(
  'after which the node has reset itself',
  RESETTING,
  {
    async 'after a repair and the printed command'(user, _, { repairNode }) {
      repairNode(user.reads(/Repair (\w+), and then run/));
      await user.runs('retry-nodes');
    },
    'with that node in the named field': (user) =>
      user.sets('spec.nodesThatMayBeDegraded', [user.reads(/(\w+) has reset itself/)]),
  },
  AFTER_A_BOOT,
);

const LOST_NODE = /(\w+) did not return/;

export const lostNode = reboot(
  'from which a node does not return',
  sixNodes(atStart({ failBoot: 'pve3' })),
  {
    'once that node has recovered'(user, _, { setNodeOnline }) {
      user.reads(/until it has recovered/);
      setNodeOnline(user.reads(LOST_NODE));
    },
    'with that node in the named field': (user) =>
      user.sets('spec.nodesThatMayBeOff', [user.reads(LOST_NODE)]),
  },
  { maintenance: { timeouts: { reboot: '5m' } }, ...AFTER_A_BOOT },
);

const atGate = (gate: string, where: string) =>
  reboot(
    `at the gate ${where}`,
    outdated(),
    { 'after the printed command': (user) => user.runs('pass-gate') },
    { maintenance: { gates: [gate] }, ...AFTER_A_BOOT },
  );

export const gateBefore = atGate('BeforeReboot', 'before it');
export const gateAfter = atGate('AfterReboot', 'after it');

export const missedGate = reboot(
  'whose gate nobody has passed in time',
  outdated(),
  {
    async 'after the printed command, and that of the gate'(user, world) {
      await user.runs('retry-nodes');
      await world.pass(MINUTE_MS);
      await user.readsAgain().runs('pass-gate');
    },
  },
  { maintenance: { gates: ['BeforeReboot'], timeouts: { gate: '3m' } } },
);

export const behindPolicy = operatorSituation(
  "a reboot during a policy's migration",
  {
    proxmox: outdated({ migrationBandwidth: '64Mi' }),
    maintenance: { suspend: true },
    async provoke(world) {
      await world.addPolicy();
      await world.pass(5_000);
      await world.patch(NODE_MAINTENANCES, 'kernel', { spec: { suspend: false } });
    },
    passes: true,
    withinMinutes: 5,
  },
  {
    'once that has ended': (user, { simulator }) =>
      user.waitsFor(/BalancePolicy 'proxmox\/lab'.* (?:until|once|when) /, () =>
        simulator()
          .cluster.tasks()
          .some(({ vmid, type, endTime }) => vmid === 101 && type !== 'qmstart' && endTime !== undefined),
      ),
  },
);
