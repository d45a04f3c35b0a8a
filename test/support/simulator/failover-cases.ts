import type { Control } from '../../../simulator/control.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { diskOn, equipped, nodesOf, ON_VMBR1, vm, WITH_GPU } from './failover-scenarios.ts';
import { OPERATOR_TOKEN, userWithToken } from './scenarios.ts';

/** By default there are three nodes of 64 GiB, one small HA guest, and a policy with `failures: 1`. */
export interface FailoverCase extends Partial<ScenarioDocument> {
  readonly placement?: object;
  readonly args?: readonly string[];
  readonly arrange?: (control: Control) => void;
  /** The first line of `cslb check`. */
  readonly says: RegExp;
  /** Text expected later in the output. */
  readonly adds?: string;
}

const ha = {};
const TWO = ['pve1', 'pve2'];
const THREE = [...TWO, 'pve3'];
const FIVE_NODES = nodesOf(64, 64, 64, 64, 64);
const tank = diskOn('tank');
const using = (memory: string, cpu = 0.2) => ({ demand: { cpu, memory } });
const onEach = (nodes: number, count: number, gibs: number, traits: Partial<GuestDocument> = {}) =>
  Array.from({ length: nodes * count }, (_, each) =>
    vm(100 * (1 + (each % nodes)) + Math.floor(each / nodes), gibs, traits),
  );
const failing = (path: RegExp) => (control: Control) =>
  control.addFault({ matches: { path }, times: 1_000, effect: { kind: 'nullData' } });
const node = (memory: string) => ['--with-node', `cpus=32,memory=${memory}`];

export const FAILOVER_CASES: Readonly<Record<string, FailoverCase>> = {
  'guests of every kind': {
    ceph: { nameSuffix: '-ssd' },
    guests: [vm(100, 8, { ha }), vm(101, 8, { ha }), vm(200, 8), vm(300, 8, tank)],
    says: /^Yes: the cluster survives the loss of any one node\. At worst \(pve3\), 1 guest would stay down \(1 with local disks\)\. Only HA guests restart by themselves\.$/,
  },
  'two nodes': { nodes: nodesOf(64, 64), says: /^No: .*loses its quorum.* add a QDevice\.$/ },
  'two nodes with a QDevice': { nodes: nodesOf(64, 64), cluster: { qdevice: true }, says: /^Yes/ },
  'two nodes whose QDevice is stopped on the node that is not the endpoint': {
    nodes: nodesOf(64, 64),
    arrange: (control) => control.setQDevice('running', ['pve2']),
    says: /^No: if pve1 is lost, .*restart corosync-qdevice on pve2/,
  },
  'two nodes whose QDevice is stopped on the endpoint': {
    nodes: nodesOf(64, 64),
    arrange: (control) => control.setQDevice('running', ['pve1']),
    says: /^No: if pve2 is lost, .*restart corosync-qdevice on pve1/,
  },
  'two nodes whose QDevice is stopped on both': {
    nodes: nodesOf(64, 64),
    arrange: (control) => control.setQDevice('stopped'),
    says: /^No: .*reconnect the QDevice/,
  },
  'two nodes whose QDevice is stopped on the endpoint, and no system report': {
    nodes: nodesOf(64, 64),
    arrange: (control) => [control.setQDevice('running', ['pve1']), failing(/report/)(control)],
    says: /^No: .*start corosync-qdevice if `pvecm status` lists a QDevice/,
  },
  'four nodes whose QDevice is stopped on the endpoint, and no system report': {
    nodes: nodesOf(64, 64, 64, 64),
    arrange: (control) => [control.setQDevice('running', ['pve1']), failing(/report/)(control)],
    says: /^Yes/,
  },
  'three nodes whose QDevice is stopped on the endpoint': {
    arrange: (control) => control.setQDevice('running', ['pve1']),
    says: /^No: .*restart corosync-qdevice on pve1/,
  },
  'two nodes with a QDevice and no system report': {
    nodes: nodesOf(64, 64),
    cluster: { qdevice: true },
    arrange: failing(/report/),
    says: /^Unknown: .*pvereport/,
  },
  'four nodes with a QDevice and no system report': {
    nodes: nodesOf(64, 64, 64, 64),
    cluster: { qdevice: true },
    arrange: failing(/report/),
    says: /^Yes/,
  },
  'three nodes with a stopped QDevice': {
    arrange: (control) => control.setQDevice('stopped'),
    says: /^No: .* 2 of the 3 votes.* reconnect the QDevice/,
  },
  'three nodes with a removed QDevice': {
    cluster: { qdevice: true },
    arrange: (control) => control.setQDevice('none'),
    says: /^Yes/,
  },
  'a Ceph that no storage uses': {
    storages: [{ name: 'san', type: 'lvm', content: 'images', shared: true }],
    guests: [vm(100, 8, diskOn('san'))],
    ceph: { nodes: ['pve2', 'pve3'] },
    says: /^No: .*Ceph stops/,
  },
  'two nodes and a new one': { nodes: nodesOf(64, 64), args: node('64G'), says: /^Yes/ },
  'one of three nodes offline': {
    arrange: (control) => control.setNodeOffline('pve3'),
    says: /^No: .*quorum.* bring pve3 back/,
  },
  'a guest on an offline node': {
    nodes: FIVE_NODES,
    guests: [vm(100, 8), vm(500, 8)],
    arrange: (control) => control.setNodeOffline('pve5'),
    says: /^Yes: .* This leaves out 1 guest on offline nodes\.$/,
  },
  'the loss of a node that is offline already': {
    guests: onEach(3, 1, 50),
    arrange: (control) => control.setNodeOffline('pve3'),
    args: ['--without', 'pve3'],
    says: /^Unknown: .*\(300\) that cannot be read on an offline node/,
  },
  'a mapped directory and a token that only audits': {
    users: [
      userWithToken(OPERATOR_TOKEN, [
        { path: '/', privileges: ['Sys.Audit', 'VM.Audit', 'Datastore.Audit', 'Pool.Audit'] },
      ]),
    ],
    arrange: (control) => control.configureGuest(100, { virtiofs0: 'media,cache=auto' }),
    args: [],
    says: /^Unknown: .*mapped devices of 100.*grant VM\.Migrate/,
  },
  'two failures of four nodes': {
    nodes: nodesOf(64, 64, 64, 64),
    placement: { failures: 2 },
    says: /^No: if pve1 and pve2 are lost, the cluster loses its quorum/,
  },
  'two failures of one node': {
    nodes: nodesOf(64),
    ...equipped(['pve1']),
    placement: { failures: 2 },
    says: /^No/,
  },
  'two failures of five full nodes': {
    nodes: FIVE_NODES,
    guests: onEach(5, 3, 14),
    placement: { failures: 2 },
    says: /^No: if pve1 and pve2 are lost, 3 guests have no place/,
  },
  'two failures of five nodes': {
    nodes: FIVE_NODES,
    placement: { failures: 2 },
    says: /^Yes: .* any two nodes/,
  },
  'a domain that is too full': {
    nodes: FIVE_NODES,
    guests: onEach(5, 3, 14),
    placement: { domains: [{ name: 'east', nodes: TWO }] },
    says: /^No: if east is lost/,
  },
  'a Ceph pool of 2/2': {
    ceph: { pools: [{ name: 'vm', size: 2, minSize: 2 }] },
    says: /^No: .*min_size.* raise its size to 3/,
  },
  'one weak Ceph pool': {
    ceph: {
      pools: [
        { name: 'vm', size: 3, minSize: 2 },
        { name: 'scratch', size: 2, minSize: 2 },
      ],
    },
    says: /^No: .* hang if they use pool scratch\. If none does: HA would restart 1 guest/,
  },
  'a single metadata server': {
    ceph: { metadataServers: ['pve1'] },
    says: /^No: if pve1 is lost, CephFS .* hang if they use CephFS\. If none does: .* add a standby MDS/,
  },
  'two of three Ceph nodes': {
    nodes: FIVE_NODES,
    ceph: { nodes: THREE },
    args: ['--without', 'pve1,pve2'],
    says: /^No: .*Ceph stops/,
  },
  'Ceph on other nodes than the endpoint': { ceph: { nodes: ['pve2', 'pve3'] }, says: /^No: .*Ceph stops/ },
  'an unreadable Ceph': {
    ceph: {},
    arrange: failing(/ceph\/pool/),
    says: /^Unknown: .*Ceph's state could not be read/,
  },
  'unreadable votes': { arrange: failing(/qdevice/), says: /^Unknown: .*votes could not be read/ },
  'a stale node': {
    guests: [vm(100, 32)],
    arrange: (control) => control.freezeStatistics('pve1', true),
    says: /^Unknown: .*pve1, which could not be read.* 1 unreadable guest is unknown/,
  },
  'an unreadable configuration': {
    arrange: failing(/100\/config/),
    says: /^Unknown: .*\(100\) whose configuration.* In total, as far as is known: HA would restart 1 guest/,
  },
  'a token that sees one pool': {
    users: [
      userWithToken(OPERATOR_TOKEN, [
        { path: '/', privileges: ['Sys.Audit', 'Datastore.Audit'] },
        { path: '/pool/prod', privileges: ['VM.Audit', 'VM.Migrate', 'Pool.Audit'] },
      ]),
    ],
    guests: [vm(100, 1, { pool: 'prod' }), vm(200, 60)],
    says: /^Unknown: .*grant VM\.Audit on \/vms/,
  },
  'a token that sees one storage': {
    users: [
      userWithToken(OPERATOR_TOKEN, [
        { path: '/', privileges: ['Sys.Audit', 'VM.Audit', 'VM.Migrate', 'Pool.Audit'] },
        { path: '/storage/tank', privileges: ['Datastore.Audit'] },
      ]),
    ],
    says: /^Unknown: .*grant Datastore\.Audit on \/storage\/ceph-vm/,
  },
  'a storage on two nodes': {
    guests: onEach(2, 1, 40, diskOn('san')),
    says: /^No: if pve1 .* free or add 19Gi on pve2\.$/,
  },
  'a bridge on one node': {
    ...equipped(['pve1']),
    guests: [vm(100, 8, { ha, ...ON_VMBR1 })],
    says: /^No: .* create vmbr1 on pve3/,
  },
  'a bridge that HA finds at its second try': {
    ...equipped(['pve1', 'pve3']),
    guests: [vm(100, 8, { ha, ...ON_VMBR1 })],
    says: /^Yes/,
  },
  'max_relocate 0': {
    ...equipped(['pve1', 'pve3']),
    guests: [vm(100, 8, { ha: { maxRelocate: 0 }, ...ON_VMBR1 })],
    says: /^No: .*pve2 lacks vmbr1.* node affinity for pve1 and pve3/,
  },
  'a replica on one of three nodes': {
    guests: [vm(100, 8, { ha, ...tank })],
    replication: [{ guest: 100, target: 'pve3' }],
    says: /^No: .* give 100 a node affinity for pve1 and pve3, or replicate 100 to pve2 too/,
  },
  'a replica with a node affinity': {
    guests: [vm(100, 8, { ha, ...tank })],
    replication: [{ guest: 100, target: 'pve3' }],
    ha: { rules: [{ name: 'near', type: 'node-affinity', resources: ['vm:100'], nodes: ['pve1', 'pve3'] }] },
    says: /^Yes/,
  },
  'an HA guest on a local disk': {
    guests: [vm(100, 8, { ha, ...tank }), vm(101, 8)],
    says: /^No: .*HA moves it to pve2, but it has disks on local storage.* 1 guest would stay down/,
  },
  'only local disks': {
    guests: onEach(3, 2, 8, tank),
    says: /^No: .*nothing restarts.* 2 guests would stay down \(2 with local disks\)/,
  },
  'a mapped device on one node': {
    ...equipped(['pve1']),
    guests: [vm(100, 8, { ha, ...WITH_GPU })],
    says: /^No: .* to the mapping gpu/,
  },
  'a mapped device on a full node': {
    guests: [vm(100, 30, { ha, ...WITH_GPU }), vm(200, 50)],
    says: /^No: .*HA starts it on pve2/,
  },
  'a mapped device on all nodes, all full': {
    ...equipped(THREE),
    guests: onEach(3, 1, 48, { ha, ...WITH_GPU }),
    says: /^No: .*free or add/,
  },
  'a mapped device that is free': {
    guests: [vm(100, 8, { ha, ...WITH_GPU })],
    says: /^Yes: .*HA would restart 1/,
  },
  'a mapped device in use': { guests: onEach(2, 1, 8, WITH_GPU), says: /^Unknown: .*that 200 may occupy/ },
  'a container that HA starts on a small node': {
    nodes: nodesOf(128, 32, 128),
    guests: [vm(100, 64, { ha, type: 'lxc', ...using('40Gi') })],
    says: /^No: .*HA starts it on pve2.* set the HA scheduler to static/,
  },
  'the same under the static scheduler': {
    nodes: nodesOf(128, 32, 128),
    options: { crs: { ha: 'static' } },
    guests: [vm(100, 64, { ha, type: 'lxc', ...using('40Gi') })],
    says: /^Yes/,
  },
  'a container that is allowed all devices': {
    guests: [vm(100, 8, { ha, type: 'lxc', config: { 'lxc.cgroup2.devices.allow': 'a' } })],
    says: /^Yes: .*HA would restart 1/,
  },
  'a container that is given a device': {
    guests: [vm(100, 8, { ha, type: 'lxc', config: { dev0: '/dev/ttyUSB0' } })],
    says: /^No: .*To fix it, remove the devices of 100, or remove it from HA/,
  },
  'a container with a generous limit': {
    nodes: nodesOf(64, 16, 16),
    guests: [vm(100, 32, { type: 'lxc', ...using('1Gi') })],
    says: /^Yes/,
  },
  'guests kept apart on their preferred nodes': {
    guests: onEach(2, 1, 8, { ha }),
    ha: {
      rules: [
        { name: 'near', type: 'node-affinity', resources: ['vm:100', 'vm:200'], nodes: TWO },
        { name: 'apart', type: 'resource-affinity', affinity: 'negative', resources: ['vm:100', 'vm:200'] },
      ],
    },
    says: /^No: .* add pve3 to the node affinity 'near'/,
  },
  'HA that is frozen': {
    arrange: (control) => control.disarmHa('freeze'),
    says: /^No: .*HA restarts nothing.*arm-ha/,
  },
  'HA that ignores its guests': {
    arrange: (control) => control.disarmHa('ignore'),
    says: /^No: .*HA restarts nothing/,
  },
  'guests that have just booted': {
    guests: onEach(3, 2, 28, { uptime: '40s', ...using('1Gi') }),
    says: /^No: .*\(28Gi\)/,
    adds: 'just started count with their configured memory',
  },
  'ballooned guests': {
    guests: onEach(3, 2, 28, { ...using('4Gi'), config: { ostype: 'win11', balloon: 2048 } }),
    says: /^Yes/,
    adds: 'configured with 168Gi, and 128Gi would be left',
  },
  'the same by their configured memory': {
    guests: onEach(3, 2, 28, using('4Gi')),
    args: ['--configured-memory'],
    says: /^No/,
  },
  'busy CPUs': {
    guests: onEach(3, 1, 8, { cpus: 16, ...using('8Gi', 14) }),
    says: /^Yes/,
    adds: '42 CPUs are busy, and 32 are left',
  },
  'capacity that needs a migration': {
    guests: [vm(100, 40), vm(200, 24), vm(300, 24)],
    says: /^Yes: .* If pve1 is lost, first migrate (200 to pve3|300 to pve2)\.$/,
    adds: 'then start 100 on pve',
  },
  'local guests that outgrow their nodes': {
    guests: onEach(3, 1, 40, tank),
    args: ['--growth', '100 %'],
    says: /^No: .*cannot even hold their own guests/,
  },
  'growth beyond one new node': {
    guests: onEach(3, 3, 10),
    args: ['--growth', '130%', ...node('80G'), '--without', 'pve1'],
    says: /^No/,
  },
  'growth that two new nodes hold': {
    guests: onEach(3, 3, 10),
    args: ['--growth', '130%', ...node('128G'), ...node('128G')],
    says: /^Yes: .*first migrate 100 to new-node/,
    adds: 'new-node-2 ',
  },
};
