import type { RebootIntent } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS as LIMITS } from '../../api/generated/status-limits.ts';
import { lackingFlags } from '../../balancing/constraints/cpu-compatibility.ts';
import { type Cluster, onlineNodes } from '../../balancing/model/cluster.ts';
import { descending } from '../../lib/collections.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { sendsHeartbeats } from '../../migrations/watch/look-at-guest.ts';
import { toReading } from '../../proxmox/responses/reader.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';

/**
 * Records what works on a node before its reboot, and compares the node with that record afterwards. What a new
 * kernel breaks on one node, it would break on all of them.
 */

type Baseline = Pick<
  RebootIntent,
  'storages' | 'interfaces' | 'bridges' | 'zones' | 'cephDaemons' | 'cpuFlags' | 'heartbeats'
>;

/** How many guests are read for the names of their bridges. */
const MAX_GUESTS = 256;

/** Reads what has to work again after the node's reboot. Throws if a part of that cannot be read. */
export async function readBaseline(
  context: MaintenanceContext,
  node: string,
  cluster: Cluster,
): Promise<Baseline> {
  const { proxmox, signal } = context;
  const [physical, activeBridges, sdn, ceph, heartbeats] = await Promise.all([
    proxmox.readInterfaces(node, signal),
    bridgeNames(context, node, cluster).then((names) => proxmox.readActiveBridges(node, names, signal)),
    proxmox.readZoneStates(node, signal),
    proxmox.readCephDaemons(node, nodeNames(cluster), signal),
    readHeartbeats(context, node, cluster),
  ]);
  const interfaces = fitting(physical.present, 'interfaces');
  const bridges = fitting(activeBridges, 'bridges');
  const zones = fitting(sdn.up, 'zones');
  const cephDaemons = fitting(ceph?.up ?? [], 'cephDaemons');
  const cpuFlags = cpuFlagsOf(node, cluster).join(' ');
  return {
    storages: cluster.storages
      .filter(({ nodes }) => nodes.includes(node))
      .map(({ name }) => name)
      .slice(0, LIMITS['reboot.storages']),
    ...(interfaces.length > 0 && { interfaces }),
    ...(bridges.length > 0 && { bridges }),
    ...(zones.length > 0 && { zones }),
    ...(cephDaemons.length > 0 && { cephDaemons }),
    ...(cpuFlags !== '' && cpuFlags.length <= LIMITS['reboot.cpuFlags'] && { cpuFlags }),
    ...(heartbeats.length > 0 && { heartbeats }),
  };
}

/** Returns the VMIDs of the node's VMs whose balloon drivers report. A VM that hangs in its boot reads `running` too. */
async function readHeartbeats(
  { proxmox, signal }: MaintenanceContext,
  node: string,
  { guests }: Cluster,
): Promise<readonly number[]> {
  const vms = guests
    .filter((guest) => guest.node === node && guest.type === 'qemu' && guest.status === 'running')
    .slice(0, LIMITS['reboot.guests']);
  const results = await Promise.all(
    vms.map(async (vm) => {
      const reading = await proxmox.readGuest(vm, signal);
      return reading.kind === 'Present' && sendsHeartbeats(reading) ? [vm.vmid] : [];
    }),
  );
  return results.flat();
}

/** Copies the baseline out of a record that has more fields. */
export function baselineOf({
  storages,
  interfaces,
  bridges,
  zones,
  cephDaemons,
  cpuFlags,
  heartbeats,
}: Baseline): Baseline {
  return {
    storages,
    ...(interfaces && { interfaces }),
    ...(bridges && { bridges }),
    ...(zones && { zones }),
    ...(cephDaemons && { cephDaemons }),
    ...(cpuFlags !== undefined && { cpuFlags }),
    ...(heartbeats && { heartbeats }),
  };
}

function fitting(
  names: readonly string[],
  field: Exclude<keyof Baseline, 'storages' | 'cpuFlags' | 'heartbeats'>,
): readonly string[] {
  return names
    .filter(({ length }) => length <= LIMITS[`reboot.${field}[]`])
    .slice(0, LIMITS[`reboot.${field}`]);
}

function cpuFlagsOf(name: string, cluster: Cluster): readonly string[] {
  return onlineNodes(cluster).find((node) => node.name === name)?.stats.cpuFlags ?? [];
}

/**
 * Whether VMs see fewer CPU flags on the node than before its reboot. Kernels and microcode withdraw flags on
 * purpose, so this is no fault, but VMs that use such a flag can no longer migrate there.
 */
export function hasLostCpuFlags({ node, cpuFlags }: RebootIntent, cluster: Cluster): boolean {
  const presentFlags = cpuFlagsOf(node, cluster);
  return (
    cpuFlags !== undefined &&
    presentFlags.length > 0 &&
    lackingFlags(cpuFlags.split(' '), presentFlags).length > 0
  );
}

function nodeNames({ nodes }: Cluster): readonly string[] {
  return nodes.map(({ name }) => name);
}

/** The names are read once per drain, because a node may wait many reconciles for its time slot. */
async function bridgeNames(
  { proxmox, signal, scratch, record }: MaintenanceContext,
  node: string,
  { guests }: Cluster,
): Promise<readonly string[]> {
  if (scratch.bridgeNames?.node === node) return scratch.bridgeNames.names;
  const departures = (record.status.history ?? [])
    .filter(({ source }) => source === node)
    .map(({ vmid }) => vmid);
  const sample = guests
    .filter(({ status }) => status !== 'stopped' && status !== 'unknown')
    .sort(descending((guest) => Number(guest.node === node || departures.includes(guest.vmid))))
    .slice(0, MAX_GUESTS);
  const names = await proxmox.readBridgeNames(node, sample, signal);
  scratch.bridgeNames = { node, names };
  return names;
}

/** Returns a message for each part of the baseline, apart from storages, that is not known to work again. */
export async function readLosses(
  { proxmox, signal }: MaintenanceContext,
  { node, interfaces = [], bridges = [], zones = [], cephDaemons = [] }: RebootIntent,
  cluster: Cluster,
): Promise<readonly string[]> {
  const checks: readonly LossCheck[] = [
    {
      subject: 'network interfaces',
      before: interfaces,
      readDown: async () => (await proxmox.readInterfaces(node, signal)).missing,
      describe: (lost) =>
        `${node} has no network interface ${lost} any more. Its new kernel may have renamed it: compare \`ip link\` with /etc/network/interfaces.`,
    },
    {
      subject: 'bridges',
      before: bridges,
      async readDown() {
        const activeBridges = await proxmox.readActiveBridges(node, bridges, signal);
        return bridges.filter((name) => !activeBridges.includes(name));
      },
      describe: (lost) => `Bridges are not active on ${node}: ${lost}. Run \`ifreload -a\` there.`,
    },
    {
      subject: 'SDN zones',
      before: zones,
      readDown: async () => (await proxmox.readZoneStates(node, signal)).down,
      describe: (lost) => `SDN zones are not available on ${node}: ${lost}. Run \`ifreload -a\` there.`,
    },
    {
      subject: 'Ceph daemons',
      before: cephDaemons,
      readDown: async () =>
        (await proxmox.readCephDaemons(node, nodeNames(cluster), signal))?.down ?? cephDaemons,
      describe: (lost) =>
        `Ceph daemons do not run on ${node} any more: ${lost}. See \`ceph health detail\` and \`journalctl -b -u 'ceph*'\` there.`,
    },
  ];
  return present(await Promise.all(checks.map((check) => readLoss(node, check))));
}

interface LossCheck {
  readonly subject: string;
  /** The names that worked before the reboot. */
  readonly before: readonly string[];
  readDown(): Promise<readonly string[]>;
  describe(lost: string): string;
}

async function readLoss(node: string, { subject, before, readDown, describe }: LossCheck) {
  if (before.length === 0) return undefined;
  const downReading = await toReading(readDown());
  if (downReading.kind === 'Unreadable')
    return `The ${subject} of ${node} could not be read: ${downReading.detail}.`;
  const lostNames = before.filter((name) => downReading.value.includes(name));
  return lostNames.length > 0 && describe(abbreviateList(lostNames));
}
