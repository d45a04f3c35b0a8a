import type { Cluster } from '../world/cluster.ts';
import { delay, type Process } from '../world/engine/process.ts';
import { type Guest, kindOf } from '../world/guest.ts';
import { moveConfiguration, setStatus } from '../world/guest-changes.ts';
import { hasMemoryFor } from '../world/load.ts';
import { networkError } from '../world/network-cards.ts';
import { type Node, nextPid } from '../world/node.ts';
import { type Task, TaskFailure } from '../world/tasks/task.ts';
import { lacksBoundPath, withPendingChanges } from './container-start.ts';
import { localDevices, missingDevices } from './devices.ts';
import { harmNewProcess } from './harm.ts';
import { missingHardware, snippetError } from './missing-on-node.ts';
import { inactiveStorageError, missingVolume } from './volumes.ts';

/** The output lines of a failed guest start. The last line becomes the start task's exit status. */
export type StartFailure = readonly string[];

export const START_MS = 3_000;

/**
 * Starts a `qmstart` or `vzstart` task, which fails if the guest is running or locked
 * (docs/development/proxmox-api.md §14.3). It resumes a VM that a backup has started paused.
 */
export function requestStart(cluster: Cluster, guest: Guest, user: string): Task {
  const node = cluster.node(guest.node);
  const type = guest.type === 'qemu' ? 'qmstart' : 'vzstart';
  return cluster.tasks.start({ node, type, id: String(guest.vmid), user }, function* (task) {
    const { vmid, lock, template, status } = guest;
    if (template)
      throw new TaskFailure(`you can't start a ${guest.type === 'qemu' ? 'vm' : 'CT'} if it's a template`);
    if (lock === 'backup' && status === 'prelaunch') return setStatus(cluster, guest, 'running');
    if (lock !== undefined) throw new TaskFailure(`${kindOf(guest)} is locked (${lock})`);
    if (status !== 'stopped') throw new TaskFailure(`${kindOf(guest)} ${vmid} already running`);
    yield* runStartTask(cluster, task, guest);
  });
}

/** The body of a start task, which starts the guest on its node. */
export function* runStartTask(cluster: Cluster, task: Task, guest: Guest): Process {
  yield delay(cluster.timeline, START_MS);
  const failure = startGuest(cluster, guest);
  if (!failure) return;
  task.log.push(...failure.slice(0, -1));
  throw new TaskFailure(failure.at(-1) ?? 'start failed');
}

/** Starts the guest on its node, or returns why that fails. */
export function startGuest(cluster: Cluster, guest: Guest): StartFailure | undefined {
  const node = cluster.node(guest.node);
  if (guest.type === 'lxc') {
    const lacksPath = lacksBoundPath(cluster, guest);
    Object.assign(guest, withPendingChanges(guest), { pending: {} });
    if (lacksPath) return containerWithoutMount(guest);
  }
  const missing =
    missingVolume(cluster, guest) ??
    missingDevice(cluster, guest) ??
    // A live migration reuses the cloud-init image, so only a cold start needs the `cicustom` files.
    snippetError(cluster, guest, node.name, 'cicustom');
  const failure = missing === undefined ? startFailure(cluster, guest, node) : [missing];
  if (failure) return failure;
  guest.recoveredFrom = undefined;
  setStatus(cluster, guest, 'running');
  guest.pid = nextPid(node);
  harmNewProcess(cluster, guest, 'Boot');
  return undefined;
}

/** Each node looks at its replication jobs once a minute. */
const REPLICATION_ROUND_MS = 60_000;

/**
 * Reassigns a guest from a dead node to `node`, as HA or an admin does. Only the guest's configuration moves,
 * not its local disks.
 */
export function takeOver(cluster: Cluster, guest: Guest, node: string): void {
  guest.recoveredFrom ??= { node: guest.node, replicas: cluster.replication.targetsOf(guest.vmid) };
  guest.lock = undefined;
  cluster.replication.recover(guest.vmid, guest.node);
  moveConfiguration(cluster, guest, node);
  cluster.timeline.after(REPLICATION_ROUND_MS, () => cluster.replication.catchUp(guest.vmid, guest.node));
}

/**
 * Returns an error message if the guest was recovered from a dead node, and a host device that it needs is
 * missing or in use on its new node. In the simulator, a resource mapping provides one device per node.
 */
function missingDevice(cluster: Cluster, guest: Guest): string | undefined {
  if (guest.recoveredFrom === undefined || guest.recoveredFrom.node === guest.node) return undefined;
  const devices = localDevices(cluster, guest, false);
  const [key] = [
    ...missingDevices(devices, guest.node),
    ...devices.blocking.filter((each) => each.startsWith('hostpci')),
  ];
  if (key !== undefined) return `no device found for ${key}`;
  const used = [...(cluster.guestsByNode.get(guest.node) ?? [])]
    .filter(({ status }) => status !== 'stopped')
    .flatMap((other) => [...localDevices(cluster, other, true).mapped.values()]);
  const taken = [...devices.mapped.values()].find(
    (mapping) => mapping.type === 'pci' && used.includes(mapping),
  );
  return taken && `PCI device of mapping '${taken.name}' already in use`;
}

/** Why the guest cannot start on the node; undefined when it can. */
export function startFailure(cluster: Cluster, guest: Guest, node: Node): StartFailure | undefined {
  const storage = inactiveStorageError(node, guest.disks);
  if (storage !== undefined) return [storage];
  const fault = node.startFaults.find(
    ({ vmid = guest.vmid, type = guest.type }) => vmid === guest.vmid && type === guest.type,
  );
  if (fault?.reason !== undefined) return [fault.reason];
  if (fault && guest.type === 'lxc') return containerWithoutMount(guest);
  const hookscript = snippetError(cluster, guest, node.name, 'hookscript');
  if (hookscript !== undefined) return [hookscript];
  const network = fault ? "bridge 'vmbr9' does not exist" : networkError(cluster, guest, node.name);
  if (network !== undefined) {
    return guest.type === 'qemu' ? vmWithoutNetwork(guest, network) : containerWithoutNetwork(guest);
  }
  if (guest.type === 'lxc' && !knowsCardOptions(node, guest)) return containerWithoutNetwork(guest);
  const hardware = guest.type === 'qemu' ? missingHardware(cluster, guest, node) : undefined;
  if (hardware !== undefined) return hardware;
  if (hasMemoryFor(cluster, node, guest)) return undefined;
  if (guest.type === 'lxc') return [`startup for container '${guest.vmid}' failed`];
  return qemuExit("kvm: cannot set up guest memory 'pc.ram': Cannot allocate memory");
}

/** Proxmox VE 8 rejects a card with `host-managed`, which every container from an OCI image has. */
function knowsCardOptions({ profile }: Node, { config }: Guest): boolean {
  const isHostManaged = ([key, value]: readonly [string, unknown]) =>
    /^net\d+$/.test(key) && String(value).includes('host-managed=');
  return profile.features.has('applicationContainers') || !Object.entries(config).some(isHostManaged);
}

export function qemuExit(...output: readonly string[]): StartFailure {
  return [...output, 'start failed: QEMU exited with code 1'];
}

function vmWithoutNetwork({ vmid }: Guest, fault: string): StartFailure {
  const script = '/usr/libexec/qemu-server/pve-bridge';
  return qemuExit(
    fault,
    `kvm: -netdev type=tap,id=net0,ifname=tap${vmid}i0,script=${script}: network script ${script} failed with status 512`,
  );
}

/** A mount point whose path is missing fails like this. No line names the cause. */
function containerWithoutMount({ vmid }: Guest): StartFailure {
  return [
    'run_buffer: 571 Script exited with status 2',
    `lxc_init: 845 Failed to run lxc.hook.pre-start for container "${vmid}"`,
    `__lxc_start: 2039 Failed to initialize container "${vmid}"`,
    `startup for container '${vmid}' failed`,
  ];
}

function containerWithoutNetwork({ vmid }: Guest): StartFailure {
  return [
    'run_buffer: 571 Script exited with status 2',
    'lxc_create_network_priv: 3466 No such device - Failed to create network device',
    'lxc_spawn: 1840 Failed to create the network',
    `__lxc_start: 2107 Failed to spawn container "${vmid}"`,
    `startup for container '${vmid}' failed`,
  ];
}
