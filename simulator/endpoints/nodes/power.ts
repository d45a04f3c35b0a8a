import { requestStart } from '../../guests/start.ts';
import { requestStop } from '../../guests/stop.ts';
import { requestHaState } from '../../ha/requests.ts';
import { serviceOf } from '../../ha/service.ts';
import { checkGuestShutdown, checkNodeShutdown } from '../../judge/power.ts';
import { startPowerCycle } from '../../nodes/power.ts';
import { requestStartAll, startupOf } from '../../nodes/startup.ts';
import { parameterError, permissionError, serverError } from '../common/api-error.ts';
import { COUNT, FLAG, TEXT } from '../common/parameters.ts';
import { type Call, post, type Route } from '../common/route.ts';
import { GUEST_TYPES, type GuestType, guestOf } from '../guests/guests.ts';
import { checkQuorum } from '../guests/migrate.ts';

const DEFAULT_TIMEOUT_SECONDS = 60;

/**
 * POST /nodes/{node}/status: reboots or shuts down the node without returning a task
 * (docs/development/proxmox-api.md §14.1).
 */
function commandNode({ cluster, node, parameters }: Call): null {
  checkNodeShutdown(cluster, node);
  startPowerCycle(cluster, node, parameters.text('command') === 'reboot' ? 'reboot' : 'shutdown');
  return null;
}

/** POST /nodes/{node}/startall. The simulator skips HA guests, whereas PVE would ask HA to start them. */
function startAll(call: Call): string {
  const { cluster, node, caller, parameters } = call;
  const vms = parameters.text('vms');
  const vmids = vms?.split(/[,; ]+/).filter((vmid) => vmid !== '');
  if (vmids?.some((vmid) => !/^[1-9]\d{2,8}$/.test(vmid))) {
    throw parameterError({ vms: 'invalid format - value does not look like a valid VM ID\n' });
  }
  if (!call.hasPrivilege('/', 'VM.PowerMgmt')) {
    if (!vmids?.length) throw permissionError('/', ['VM.PowerMgmt']);
    const refused = vmids.find((vmid) => !call.hasPrivilege(`/vms/${vmid}`, 'VM.PowerMgmt'));
    if (refused !== undefined) throw permissionError(`/vms/${refused}`, ['VM.PowerMgmt']);
  }
  const options = { user: caller.id, force: parameters.flag('force'), vmids: vmids?.map(Number) };
  return requestStartAll(cluster, node, options).upid;
}

function start(call: Call, type: GuestType): string {
  const { cluster, caller } = call;
  checkRootOnly(call);
  if (type === 'qemu') checkQuorum(call);
  const guest = guestOf(call, type);
  if (type === 'lxc') {
    if (guest.status !== 'stopped') throw serverError(`CT ${guest.vmid} already running`);
    checkQuorum(call);
  }
  if (serviceOf(cluster, guest)) return requestHaState(cluster, guest, 'start', caller.id).upid;
  return requestStart(cluster, guest, caller.id).upid;
}

function shutDown(call: Call, type: GuestType): string {
  const { cluster, caller, parameters } = call;
  if (type === 'qemu') checkRootOnly(call);
  const guest = guestOf(call, type);
  const force = parameters.flag('forceStop');
  if (guest.status === 'paused' && !force) throw serverError('VM is paused - cannot shutdown');
  if (type === 'lxc' && guest.status === 'stopped') throw serverError(`CT ${guest.vmid} not running`);
  checkGuestShutdown(cluster, guest);
  if (serviceOf(cluster, guest)) return requestHaState(cluster, guest, 'stop', caller.id).upid;
  const configured = type === 'qemu' ? startupOf(guest).down : undefined;
  const seconds = parameters.number('timeout') ?? configured ?? DEFAULT_TIMEOUT_SECONDS;
  return requestStop(cluster, guest, { timeoutMs: seconds * 1000, force }, caller.id).upid;
}

function checkRootOnly({ caller, parameters }: Call): void {
  if (parameters.flag('skiplock') && caller.id !== 'root@pam') {
    throw parameterError({ skiplock: 'Only root may use this option.' });
  }
}

function powerRoutesOf(type: GuestType): readonly Route[] {
  const [isVm, permission] = [type === 'qemu', { path: '/vms/{vmid}', anyOf: ['VM.PowerMgmt'] }];
  return [
    post(`/nodes/{node}/${type}/{vmid}/status/start`, (call) => start(call, type), {
      parameters: { skiplock: FLAG, ...(isVm ? { timeout: COUNT } : { debug: FLAG }) },
      permission,
    }),
    post(`/nodes/{node}/${type}/{vmid}/status/shutdown`, (call) => shutDown(call, type), {
      parameters: { timeout: COUNT, forceStop: FLAG, ...(isVm ? { skiplock: FLAG, keepActive: FLAG } : {}) },
      permission,
    }),
  ];
}

export const powerRoutes: readonly Route[] = [
  post('/nodes/{node}/status', commandNode, {
    parameters: { command: { type: 'string', values: ['reboot', 'shutdown'] } },
    permission: { path: '/nodes/{node}', anyOf: ['Sys.PowerMgmt'] },
  }),
  post('/nodes/{node}/startall', startAll, { parameters: { force: FLAG, vms: TEXT } }),
  ...GUEST_TYPES.flatMap(powerRoutesOf),
];
