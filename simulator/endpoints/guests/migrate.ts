import { unsupportedIdentity } from '../../guests/identity.ts';
import { storageError } from '../../guests/volumes.ts';
import { startMigration } from '../../ha/start-migration.ts';
import { type Guest, kindOf } from '../../world/guest.ts';
import type { Node } from '../../world/node.ts';
import { parameterError, permissionError, serverError } from '../common/api-error.ts';
import { seesQuorum } from '../common/node-entry.ts';
import { COUNT, FLAG, NODE, type ParameterDeclarations, TEXT } from '../common/parameters.ts';
import { type Call, post, type Route } from '../common/route.ts';
import { GUEST_TYPES, type GuestType, guestOf } from './guests.ts';

const ROOT_ONLY = ['force', 'migration_type', 'migration_network'];
const KIB = 1024;

const PARAMETERS: Readonly<Record<GuestType, ParameterDeclarations>> = {
  qemu: {
    target: NODE,
    online: FLAG,
    'with-local-disks': FLAG,
    'with-conntrack-state': { ...FLAG, feature: 'conntrackState' },
    targetstorage: TEXT,
    bwlimit: COUNT,
    force: FLAG,
    migration_type: { type: 'string', values: ['secure', 'insecure'], optional: true },
    migration_network: { type: 'string', format: 'cidr', optional: true },
  },
  lxc: {
    target: NODE,
    online: FLAG,
    restart: FLAG,
    timeout: { type: 'integer', optional: true },
    'target-storage': TEXT,
    bwlimit: { type: 'number', minimum: 0, optional: true },
  },
};

/**
 * POST .../migrate: runs the same checks as PVE, in PVE's order, and then starts the migration task
 * (docs/development/proxmox-api.md §6.2, §6.3).
 */
function migrate(call: Call, type: GuestType): string {
  const { cluster, parameters } = call;
  const targetName = parameters.text('target') ?? '';
  if (targetName === call.node.name) throw parameterError({ target: 'target is local node.' });
  checkQuorum(call);
  const target = cluster.nodes.get(targetName);
  if (!target) throw serverError(`no such cluster node '${targetName}'`);
  if (type === 'qemu') checkRootOnly(call);
  const storage = checkTargetStorage(call, type === 'qemu' ? 'targetstorage' : 'target-storage');
  const guest = guestOf(call, type);
  checkIdentity(guest, call.node, target);
  if (type === 'qemu') checkVm(call, guest, target, storage);
  else checkContainer(call, guest);
  const options = {
    withLocalDisks: type === 'qemu' && parameters.flag('with-local-disks'),
    targetStorage: storage,
    bandwidthLimit: bandwidthLimit(call, guest),
    restart: type === 'lxc' && parameters.flag('restart'),
    shutdownTimeoutMs: ((type === 'lxc' ? parameters.number('timeout') : undefined) ?? 180) * 1000,
    force: type === 'qemu' && parameters.flag('force'),
    withConntrackState: type === 'qemu' && parameters.flag('with-conntrack-state'),
  };
  return startMigration({ cluster, guest, target, options }, call.caller.id).upid;
}

export function checkQuorum(call: Call): void {
  if (!seesQuorum(call)) throw serverError('cluster not ready - no quorum?');
}

export function checkLock(guest: Guest): void {
  if (guest.lock !== undefined) throw serverError(`${kindOf(guest)} is locked (${guest.lock})`);
}

function checkIdentity(guest: Guest, source: Node, target: Node): void {
  const versions = unsupportedIdentity(guest, source, target);
  if (versions === undefined) return;
  throw serverError(
    `node '${target.name}' runs Proxmox VE ${versions.version}, keeping the guest identity requires ${versions['required-version']} or newer - upgrade the node first`,
  );
}

// Rejects the `ROOT_ONLY` options unless the caller has logged in as root@pam. An API token of root@pam is
// not enough (§2.2).
function checkRootOnly(call: Call): void {
  if (call.caller.id === 'root@pam') return;
  const { parameters } = call;
  const used = ROOT_ONLY.find((name) =>
    name === 'force' ? parameters.flag(name) : parameters.text(name) !== undefined,
  );
  if (used !== undefined) throw parameterError({ [used]: 'Only root may use this option.' });
}

/**
 * Returns the requested target storage after checking that the caller may use it. Returns undefined if each
 * disk is to use the storage of the same name on the target node.
 */
function checkTargetStorage(call: Call, name: string): string | undefined {
  const storage = call.parameters.text(name);
  if (storage === undefined || storage === '1') return undefined;
  const path = `/vms/${call.parameters.number('vmid')}`;
  if (!call.hasPrivilege(path, 'VM.Config.Disk')) throw permissionError(path, ['VM.Config.Disk']);
  for (const pair of storage.split(',')) {
    const target = `/storage/${pair.split(':').at(-1)}`;
    if (!call.hasPrivilege(target, 'Datastore.AllocateSpace')) {
      throw permissionError(target, ['Datastore.AllocateSpace']);
    }
  }
  return storage;
}

function checkVm(call: Call, guest: Guest, target: Node, storage: string | undefined): void {
  const { cluster, parameters } = call;
  checkLock(guest);
  if (guest.status !== 'stopped') {
    if (!parameters.flag('online')) throw serverError("can't migrate running VM without --online");
    const targets = cluster.replication.targetsOf(guest.vmid);
    if (targets.length > 0 && !targets.includes(target.name) && !parameters.flag('force')) {
      throw serverError(
        `Cannot live-migrate replicated VM to node '${target.name}' - not a replication target. Use 'force' to override.`,
      );
    }
  }
  if (storage !== undefined) return;
  const attached = guest.disks.filter(({ kind }) => kind !== 'unused');
  const error = storageError(cluster, attached, [guest.node, target.name]);
  if (error !== undefined) throw serverError(error);
}

function checkContainer(call: Call, guest: Guest): void {
  if (guest.status === 'stopped' || call.parameters.flag('online') || call.parameters.flag('restart')) return;
  throw serverError("can't migrate running container without --online or --restart");
}

/**
 * Returns the requested bandwidth limit, capped at the datacenter's limit unless the caller is privileged to
 * exceed it (§6.2).
 */
function bandwidthLimit(call: Call, guest: Guest): number {
  const configured = call.cluster.options.migrationLimit();
  const requested = call.parameters.number('bwlimit');
  if (requested === undefined || configured === 0)
    return requested === undefined ? configured : requested * KIB;
  const mayExceed =
    call.hasPrivilege('/', 'Sys.Modify') ||
    guest.disks.every((disk) => call.hasPrivilege(`/storage/${disk.storage}`, 'Datastore.Allocate'));
  if (mayExceed) return requested * KIB;
  return requested === 0 ? configured : Math.min(configured, requested * KIB);
}

export const migrateRoutes: readonly Route[] = GUEST_TYPES.map((type) =>
  post(`/nodes/{node}/${type}/{vmid}/migrate`, (call) => migrate(call, type), {
    parameters: PARAMETERS[type],
    permission: { path: '/vms/{vmid}', anyOf: ['VM.Migrate'] },
  }),
);
