import { serviceOf } from '../../ha/service.ts';
import { configFileOf, type Guest, isQemuSilent } from '../../world/guest.ts';
import { guestCpuPressure, nodeLoad } from '../../world/load.ts';
import { liveStatistics } from '../../world/statistics.ts';
import { serverError } from '../common/api-error.ts';
import { diskBytes, lockAndTags, usedDiskBytes } from '../common/guest-entry.ts';
import { FLAG } from '../common/parameters.ts';
import { AUDIT_GUEST, type Call, get, type Route } from '../common/route.ts';
import { qemuDetails } from './qemu-details.ts';

export type GuestType = Guest['type'];
export const GUEST_TYPES: readonly GuestType[] = ['qemu', 'lxc'];

/**
 * Returns the guest named by the URL's `{vmid}`. Like PVE, throws a 500 if the guest is not on the node named
 * by `{node}` (docs/development/proxmox-api.md §4.7).
 */
export function guestOf(call: Call, type: GuestType): Guest {
  const vmid = call.parameters.number('vmid') ?? 0;
  const guest = call.cluster.guests.get(vmid);
  if (guest && guest.type === type && guest.node === call.node.name) return guest;
  throw serverError(`Configuration file '${configFileOf({ type, vmid }, call.node.name)}' does not exist`);
}

function list(call: Call, type: GuestType) {
  const full = type === 'qemu' && call.parameters.flag('full');
  const guests = [...call.cluster.guestsOn(call.node.name)].filter(
    (guest) => guest.type === type && call.hasPrivilege(`/vms/${guest.vmid}`, 'VM.Audit'),
  );
  const entries = call.shuffle(guests.map((guest) => describe(call, guest, full)));
  return full ? afterAskingQemu(guests, entries) : entries;
}

function current(call: Call, type: GuestType) {
  const guest = guestOf(call, type);
  const service = serviceOf(call.cluster, guest);
  const ha = service === undefined ? { managed: 0 } : { managed: 1, state: service.state };
  return afterAskingQemu([guest], {
    ...describe(call, guest, true),
    ha,
    agent: type === 'qemu' && guest.status !== 'stopped' ? 1 : undefined,
  });
}

const QEMU_TIMEOUT_MS = 3_000;

/** Delays a response if it has to wait for a QEMU that does not answer. */
function afterAskingQemu(guests: readonly Guest[], data: unknown): unknown {
  return guests.some(isQemuSilent) ? { data, delayMs: QEMU_TIMEOUT_MS } : data;
}

/** Returns the guest's live statistics. `full` adds the details that QEMU reports. */
function describe(call: Call, guest: Guest, full: boolean) {
  const load = nodeLoad(call.cluster, call.node);
  const statistics = liveStatistics(call.cluster, guest, load);
  const running = guest.status !== 'stopped';
  const { netin, netout, diskread, diskwrite } = statistics.counters;
  const common = {
    vmid: guest.vmid,
    name: guest.name,
    status: running ? 'running' : 'stopped',
    cpus: guest.cpus,
    cpu: statistics.cpu,
    maxmem: guest.memoryBytes,
    disk: usedDiskBytes(guest),
    maxdisk: diskBytes(guest),
    uptime: statistics.uptimeSeconds,
    netin,
    netout,
    pid: running ? guest.pid : undefined,
    ...configured(guest),
    template: guest.template ? 1 : undefined,
    ...lockAndTags(guest),
  };
  const pressures = pressuresOf(guestCpuPressure(guest, load, call.cluster.elapsedMs()), load.memoryPressure);
  const reportsPressure = call.profile.features.has('pressure');
  if (guest.type === 'lxc') {
    return {
      ...common,
      // A fractional CPU count comes from `cpulimit`, which PVE reports as a string before 9.3.
      cpus:
        Number.isInteger(guest.cpus) || call.profile.features.has('numericCpus')
          ? guest.cpus
          : String(guest.cpus),
      type: 'lxc',
      mem: statistics.memoryBytes,
      swap: 0,
      maxswap: SWAP_BYTES,
      diskread,
      diskwrite,
      ...(running && reportsPressure ? mapValues(pressures, (value) => value.toFixed(2)) : {}),
    };
  }
  return {
    ...common,
    mem: full ? statistics.memoryBytes : statistics.hostMemoryBytes,
    memhost: reportsPressure ? statistics.hostMemoryBytes : undefined,
    ...(running && reportsPressure ? pressures : {}),
    ...(full ? qemuDetails(call, guest, statistics) : {}),
  };
}

/** Returns the VM options that PVE includes in guest lists, if they are set. */
function configured(guest: Guest) {
  const { balloon, shares, serial0 } = guest.config;
  return {
    ...(balloon === undefined || Number(balloon) === 0
      ? {}
      : { balloon_min: Number(balloon) * 1024 ** 2, shares: Number(shares ?? 1000) }),
    serial: serial0 === undefined ? undefined : 1,
  };
}

const SWAP_BYTES = 512 * 1024 ** 2;

/** Converts fractions of stalled time to PVE's pressure fields, in percent. */
export function pressuresOf(cpu: number, memory: number) {
  const percent = (fraction: number) => Math.round(fraction * 10_000) / 100;
  return {
    pressurecpusome: percent(cpu),
    pressurecpufull: percent(0.9 * cpu),
    pressureiosome: 0,
    pressureiofull: 0,
    pressurememorysome: percent(memory),
    pressurememoryfull: percent(0.9 * memory),
  };
}

function mapValues<T>(
  values: Readonly<Record<string, number>>,
  map: (value: number) => T,
): Record<string, T> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, map(value)]));
}

export const guestRoutes: readonly Route[] = GUEST_TYPES.flatMap((type) => [
  get(`/nodes/{node}/${type}`, (call) => list(call, type), {
    parameters: type === 'qemu' ? { full: FLAG } : {},
  }),
  get(`/nodes/{node}/${type}/{vmid}/status/current`, (call) => current(call, type), {
    permission: AUDIT_GUEST,
  }),
]);
