import { availableNodes, checkMove } from '../../ha/placement.ts';
import { requestMove } from '../../ha/requests.ts';
import { guestOf } from '../../ha/rules.ts';
import { type HaGuest, haGuests, isHaResource } from '../../ha/service.ts';
import type { HaResource } from '../../scenario/ha-document.ts';
import { serviceId } from '../../world/guest.ts';
import { serverError } from '../common/api-error.ts';
import { digestOf } from '../common/digest.ts';
import { NODE } from '../common/parameters.ts';
import { AUDIT, type Call, get, post, type Route } from '../common/route.ts';

/**
 * Returns an HA resource's settings, omitting those that the node's PVE release does not support
 * (docs/development/proxmox-api.md §4.11).
 */
export function settingsOf({ profile: { features }, cluster: { ha } }: Call, resource: HaResource) {
  return {
    state: resource.state,
    group: ha.groupsMigrated ? undefined : resource.group,
    failback: features.has('haRules') ? asNumber(resource.failback) : undefined,
    'auto-rebalance': features.has('haAutoRebalance') ? asNumber(resource.autoRebalance) : undefined,
    max_restart: resource.maxRestart,
    max_relocate: resource.maxRelocate,
    comment: resource.comment,
  };
}

function asNumber(flag: boolean | undefined): number | undefined {
  return flag === undefined ? undefined : Number(flag);
}

function entry(call: Call, guest: HaGuest) {
  return {
    sid: serviceId(guest),
    type: guest.type === 'qemu' ? 'vm' : 'ct',
    ...settingsOf(call, guest.service.resource),
    digest: digestOf('ha-resources'),
  };
}

function list(call: Call) {
  const type = call.parameters.text('type');
  const entries = haGuests(call.cluster).map((guest) => entry(call, guest));
  return call.shuffle(entries.filter((each) => type === undefined || each.type === type));
}

/** Returns the HA resource named by the URL's `{sid}`, which has the form `vm:100` or `100`. */
function resourceOf(call: Call): HaGuest {
  const sid = call.parameters.text('sid') ?? '';
  const bare = call.cluster.guests.get(Number(sid));
  const guest = bare ?? guestOf(call.cluster, sid);
  if (guest && isHaResource(guest)) return guest;
  throw serverError(`no such resource '${bare ? serviceId(bare) : sid}'`);
}

/** Queues a move without starting a task, like `ha-manager migrate` and `relocate` (§6.4). */
function move(call: Call) {
  const { cluster } = call;
  if (!cluster.quorate) throw serverError('cluster not ready - no quorum?');
  const guest = resourceOf(call);
  const target = call.parameters.text('node') ?? '';
  if (!cluster.nodes.has(target)) throw serverError(`no such cluster node '${target}'`);
  if (!call.profile.features.has('haRules')) {
    requestMove(cluster, guest, target);
    return null;
  }
  const { comigrated, blocking } = checkMove(cluster, guest, target);
  if (guest.service.state === 'error') {
    throw serverError(`service '${serviceId(guest)}' in error state, must be disabled and fixed first`);
  }
  if (!availableNodes(cluster).includes(target)) {
    throw serverError(`node '${target}' is not online`);
  }
  if (blocking.length === 0) requestMove(cluster, guest, target);
  return {
    sid: serviceId(guest),
    'requested-node': target,
    'comigrated-resources': comigrated.length === 0 ? undefined : comigrated.map(serviceId),
    'blocking-resources': blocking.length === 0 ? undefined : blocking,
  };
}

const MOVE = { parameters: { node: NODE }, permission: { path: '/', anyOf: ['Sys.Console'] } };

export const haResourceRoutes: readonly Route[] = [
  get('/cluster/ha/resources', list, {
    parameters: { type: { type: 'string', values: ['ct', 'vm'], optional: true } },
    permission: AUDIT,
  }),
  get('/cluster/ha/resources/{sid}', (call) => entry(call, resourceOf(call)), { permission: AUDIT }),
  post('/cluster/ha/resources/{sid}/migrate', move, MOVE),
  post('/cluster/ha/resources/{sid}/relocate', move, MOVE),
];
