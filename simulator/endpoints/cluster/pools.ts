import type { PoolSpecification } from '../../scenario/document.ts';
import { parameterError, permissionError, serverError } from '../common/api-error.ts';
import { guestEntry, visibleGuests } from '../common/guest-entry.ts';
import { TEXT } from '../common/parameters.ts';
import { type Call, get, post, put, type Route, remove } from '../common/route.ts';
import { storageEntry } from './resources.ts';

/**
 * GET /pools: lists all pools. With `poolid`, returns that pool and its members
 * (docs/development/proxmox-api.md §4.13).
 */
function list(call: Call) {
  const poolid = call.parameters.text('poolid');
  if (poolid !== undefined) {
    const pool = poolOf(call, poolid);
    return [{ ...describe(pool), members: members(call, pool) }];
  }
  const visible = [...call.cluster.pools.values()].filter((pool) =>
    call.hasPrivilege(`/pool/${pool.name}`, 'Pool.Audit'),
  );
  return call.shuffle(visible.map(describe));
}

/** GET /pools/{poolid}: the older form, which does not support nested pools. */
function read(call: Call) {
  const pool = poolOf(call, call.parameters.text('poolid') ?? '');
  return { comment: pool.comment, members: members(call, pool) };
}

function poolOf(call: Call, poolid: string): PoolSpecification {
  if (!/^[A-Za-z0-9._-]+(\/[A-Za-z0-9._-]+){0,2}$/.test(poolid)) {
    throw parameterError({ poolid: 'invalid format - illegal pool name\n' });
  }
  if (!call.hasPrivilege(`/pool/${poolid}`, 'Pool.Audit'))
    throw permissionError(`/pool/${poolid}`, ['Pool.Audit']);
  const pool = call.cluster.pools.get(poolid);
  if (!pool) throw serverError(`pool '${poolid}' does not exist`);
  return pool;
}

function describe(pool: PoolSpecification) {
  return { poolid: pool.name, comment: pool.comment };
}

function members(call: Call, pool: PoolSpecification) {
  const { cluster } = call;
  const type = call.parameters.text('type');
  const guests = visibleGuests(call)
    .filter((guest) => guest.pool === pool.name)
    .map((guest) => guestEntry(call, guest));
  const storages = [...cluster.nodes.values()].flatMap((node) =>
    cluster
      .storagesOn(node.name)
      .filter((storage) => pool.storages.includes(storage.name))
      .map((storage) => storageEntry(call.cluster, node, storage)),
  );
  return [...guests, ...storages].filter((entry) => type === undefined || entry.type === type);
}

/** POST /pools: fails if the pool exists, so only one of two concurrent callers succeeds. */
function create({ parameters, cluster: { pools } }: Call) {
  const name = parameters.text('poolid') ?? '';
  if (pools.has(name)) throw serverError(`create pool failed: pool '${name}' already exists`);
  if (!/^[A-Za-z]/.test(name)) throw serverError('create pool failed: pool name must start with a letter');
  pools.set(name, { name, comment: parameters.text('comment'), storages: [] });
  return null;
}

/** PUT /pools: only the comment can be changed here. */
function update({ parameters, cluster: { pools } }: Call) {
  const name = parameters.text('poolid') ?? '';
  const pool = pools.get(name);
  if (!pool) throw serverError(`update pools failed: pool '${name}' does not exist`);
  pools.set(name, { ...pool, comment: parameters.text('comment') ?? pool.comment });
  return null;
}

/** DELETE /pools: removes an empty pool and the ACL of its path. */
function removePool({ parameters, permissions, cluster: { pools, guests } }: Call) {
  const name = parameters.text('poolid') ?? '';
  const pool = pools.get(name);
  if (!pool) throw serverError(`delete pool failed: pool '${name}' does not exist`);
  const member = [...guests.values()].find((guest) => guest.pool === name);
  if (member)
    throw serverError(`delete pool failed: pool '${name}' is not empty (contains VM ${member.vmid})`);
  pools.delete(name);
  permissions.removeAcl(`/pool/${name}`);
  return null;
}

const TYPE = { type: 'string', values: ['qemu', 'lxc', 'storage'], optional: true } as const;

/**
 * Wraps a handler with a check for the `Pool.Allocate` privilege. `poolid` may come from the URL path, the
 * query string or the request body.
 */
function requirePoolAllocate(handle: Route['handle']): Route['handle'] {
  return (call) => {
    const path = `/pool/${call.parameters.text('poolid')}`;
    if (!call.hasPrivilege(path, 'Pool.Allocate')) throw permissionError(path, ['Pool.Allocate']);
    return handle(call);
  };
}

export const poolRoutes: readonly Route[] = [
  get('/pools', list, { parameters: { poolid: TEXT, type: { ...TYPE, requires: 'poolid' } } }),
  get('/pools/{poolid}', read, {
    parameters: { type: TYPE },
    permission: { path: '/pool/{poolid}', anyOf: ['Pool.Audit'] },
  }),
  post('/pools', requirePoolAllocate(create), { parameters: { poolid: { type: 'string' }, comment: TEXT } }),
  put('/pools', requirePoolAllocate(update), { parameters: { poolid: { type: 'string' }, comment: TEXT } }),
  put('/pools/{poolid}', requirePoolAllocate(update), { parameters: { comment: TEXT } }),
  remove('/pools', requirePoolAllocate(removePool), { parameters: { poolid: { type: 'string' } } }),
  remove('/pools/{poolid}', requirePoolAllocate(removePool)),
];
