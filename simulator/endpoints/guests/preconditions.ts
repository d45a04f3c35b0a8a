import { localDevices, missingDevices } from '../../guests/devices.ts';
import { unsupportedIdentity } from '../../guests/identity.ts';
import { localDisks, unavailableStorages } from '../../guests/volumes.ts';
import { checkMove, dependents } from '../../ha/placement.ts';
import { isHaManaged } from '../../ha/service.ts';
import type { DiskSpecification } from '../../scenario/disks.ts';
import { type Guest, serviceId } from '../../world/guest.ts';
import { serverError } from '../common/api-error.ts';
import { NODE } from '../common/parameters.ts';
import { type Call, get, type Route } from '../common/route.ts';
import { guestOf } from './guests.ts';
import { checkLock, checkQuorum } from './migrate.ts';

/**
 * GET .../qemu/{vmid}/migrate: a VM's migration preconditions. The node lists have keys with underscores.
 * Despite its name, `not_allowed_nodes` also lists the allowed nodes, each with an empty object
 * (docs/development/proxmox-api.md §6.1).
 */
function vmPreconditions(call: Call) {
  const { cluster } = call;
  checkQuorum(call);
  const guest = guestOf(call, 'qemu');
  checkLock(guest);
  const deleted = cluster.scenario.storages.find(
    ({ name, deleted }) => deleted && guest.disks.some(({ storage }) => storage === name),
  );
  if (deleted) throw serverError(`storage '${deleted.name}' does not exist`);
  const running = guest.status !== 'stopped';
  const devices = localDevices(cluster, guest, running);
  const reasons = otherNodes(call).map((node) => {
    const storages = unavailableStorages(cluster, guest, node);
    const resources = missingDevices(devices, node);
    const reason = {
      ...(storages.length === 0 ? {} : { unavailable_storages: storages }),
      ...(resources.length === 0 ? {} : { 'unavailable-resources': resources }),
      ...blockedByHa(call, guest, node),
      ...tooOld(call, guest, node),
    };
    return [node, reason] as const;
  });
  return {
    running: running ? 1 : 0,
    allowed_nodes: reasons.filter(([, reason]) => Object.keys(reason).length === 0).map(([node]) => node),
    not_allowed_nodes: Object.fromEntries(reasons),
    local_disks: localDisks(cluster, guest).map(describe),
    local_resources: devices.blocking,
    'mapped-resources': [...devices.mapped.keys()],
    'mapped-resource-info': Object.fromEntries(
      [...devices.mapped].map(([key, { name, liveMigration }]) => [
        key,
        { name, 'live-migration': liveMigration ? 1 : undefined },
      ]),
    ),
    'has-dbus-vmstate': call.profile.features.has('conntrackState') ? 1 : undefined,
    ...dependentResources(call, guest),
  };
}

/**
 * GET .../lxc/{vmid}/migrate: a container's migration preconditions. Unlike the VM endpoint, it uses dashes
 * in all keys and does not check storage (§6.3).
 */
function containerPreconditions(call: Call) {
  checkQuorum(call);
  const guest = guestOf(call, 'lxc');
  checkLock(guest);
  const reasons = otherNodes(call).map(
    (node) => [node, { ...blockedByHa(call, guest, node), ...tooOld(call, guest, node) }] as const,
  );
  const refused = reasons.filter(([, reason]) => Object.keys(reason).length > 0);
  const refusedNodes = refused.map(([node]) => node);
  return {
    running: guest.status === 'stopped' ? 0 : 1,
    'allowed-nodes': reasons.map(([node]) => node).filter((node) => !refusedNodes.includes(node)),
    'not-allowed-nodes': Object.fromEntries(refused),
    ...dependentResources(call, guest),
  };
}

// Returns all nodes except the guest's own, including offline ones.
function otherNodes(call: Call): string[] {
  return call.shuffle([...call.cluster.nodes.keys()].filter((name) => name !== call.node.name));
}

function blockedByHa(call: Call, guest: Guest, node: string) {
  if (!call.profile.features.has('haRules') || !isHaManaged(call.cluster, guest)) return {};
  const { blocking } = checkMove(call.cluster, guest, node);
  return blocking.length === 0 ? {} : { 'blocking-ha-resources': blocking };
}

function tooOld({ cluster, node: source }: Call, guest: Guest, node: string) {
  const versions = unsupportedIdentity(guest, source, cluster.node(node));
  return versions ? { 'guest-identity-unsupported': versions } : {};
}

function dependentResources(call: Call, guest: Guest) {
  if (!call.profile.features.has('haRules') || !isHaManaged(call.cluster, guest)) return {};
  return { 'dependent-ha-resources': dependents(call.cluster, guest).map(serviceId) };
}

function describe(disk: DiskSpecification) {
  const { kind } = disk;
  const isAttached = kind !== 'unused';
  return {
    volid: disk.volumeId,
    ...(isAttached ? { size: disk.sizeBytes, drivename: disk.slot } : {}),
    cdrom: kind === 'cdrom' || kind === 'cloudinit' ? 1 : 0,
    is_unused: isAttached ? 0 : 1,
    is_attached: isAttached ? 1 : 0,
    is_cloudinit: kind === 'cloudinit' ? 1 : 0,
    is_vmstate: 0,
    is_tpmstate: kind === 'tpm' ? 1 : 0,
    replicate: disk.replicate ? 1 : 0,
    shared: 0,
    referenced_in_snapshot:
      disk.snapshots.length === 0 ? undefined : Object.fromEntries(disk.snapshots.map((name) => [name, 1])),
  };
}

const COMMON = {
  parameters: { target: { ...NODE, optional: true } },
  permission: { path: '/vms/{vmid}', anyOf: ['VM.Migrate'] },
};

export const preconditionRoutes: readonly Route[] = [
  get('/nodes/{node}/qemu/{vmid}/migrate', vmPreconditions, COMMON),
  get('/nodes/{node}/lxc/{vmid}/migrate', containerPreconditions, {
    ...COMMON,
    feature: 'containerPreconditions',
  }),
];
