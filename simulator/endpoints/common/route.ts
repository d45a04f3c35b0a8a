import type { Accounts } from '../../access/accounts.ts';
import type { ClusterCertificates } from '../../access/cluster-certificates.ts';
import type { Caller, Permissions } from '../../access/permissions.ts';
import type { Tickets } from '../../access/tickets.ts';
import type { UserConfig } from '../../access/user-config.ts';
import type { Feature, Profile } from '../../scenario/profile.ts';
import type { Cluster } from '../../world/cluster.ts';
import type { Node } from '../../world/node.ts';
import { NODE, type Parameter, type ParameterDeclarations, type Parameters, VMID } from './parameters.ts';

/** One endpoint. */
export interface Route {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** The path below `/api2/json`, with `{name}` for path parameters. */
  readonly path: string;
  readonly parameters: ParameterDeclarations;
  /** Only releases with this feature have the endpoint. Others return 501. */
  readonly feature?: Feature;
  /**
   * The permission to check before `handle` runs. Placeholders such as `{vmid}` in the ACL path are filled in
   * from the URL. If unset, `handle` does its own checks or filtering.
   */
  readonly permission?: { readonly path: string; readonly anyOf: readonly string[] };
  /**
   * Whether the request is forwarded to the node named by the URL's `{node}`. A forwarded request fails if
   * that node is unreachable (docs/development/proxmox-api.md §1.12, §1.15).
   */
  readonly forwarded: boolean;
  /**
   * Handles the request. Returns the value for the response's `data` field, optionally wrapped in `Paged`,
   * `WithChanges` or `Delayed`. Undefined fields are omitted from the JSON. Throws `ApiError`.
   */
  handle(call: Call): unknown;
}

type RouteOptions = Partial<Pick<Route, 'parameters' | 'feature' | 'permission' | 'forwarded'>>;

/**
 * Returns a route builder for an HTTP method. Path parameters are declared automatically, and paths below
 * `/nodes/{node}` are forwarded by default.
 */
function routeBuilder(method: Route['method']) {
  return (path: string, handle: Route['handle'], { parameters, ...options }: RouteOptions = {}): Route => {
    const inPath = Array.from(path.matchAll(/\{(\w+)\}/g), ([, name = '']) => [name, kindOf(name)] as const);
    const forwarded = path.startsWith('/nodes/{node}');
    const declared = { ...Object.fromEntries(inPath), ...parameters };
    return { method, path, parameters: declared, forwarded, handle, ...options };
  };
}

function kindOf(name: string): Parameter {
  return name === 'node' ? NODE : name === 'vmid' ? VMID : { type: 'string' };
}

export const get = routeBuilder('GET');
export const post = routeBuilder('POST');
export const put = routeBuilder('PUT');
export const remove = routeBuilder('DELETE');

/** The permission to read the cluster's state. */
export const AUDIT = { path: '/', anyOf: ['Sys.Audit'] };
/** The permission to read a node's state. */
export const AUDIT_NODE = { path: '/nodes/{node}', anyOf: ['Sys.Audit'] };
/** The permission to read a guest's state. */
export const AUDIT_GUEST = { path: '/vms/{vmid}', anyOf: ['VM.Audit'] };

export interface Call {
  readonly cluster: Cluster;
  readonly permissions: Permissions;
  readonly accounts: Accounts;
  readonly userConfig: UserConfig;
  readonly tickets: Tickets;
  /** The release of the node that handles the request. */
  readonly profile: Profile;
  readonly caller: Caller;
  readonly parameters: Parameters;
  /** The node whose server received the request. */
  readonly localNode: Node;
  /** The node that handles the request: the URL's `{node}` for forwarded routes, otherwise `localNode`. */
  readonly node: Node;
  /** Whether the URL's `{node}` is `localhost`. PVE passes that literal name on to the API method. */
  readonly isLocalhost: boolean;
  readonly certificates: ClusterCertificates;
  /** Puts a list into random order, because PVE's lists have no order either. */
  shuffle<T>(list: readonly T[]): T[];
  hasPrivilege(path: string, ...anyOf: readonly string[]): boolean;
}

/** One page of a longer list. `total` is the length of the whole list. */
export interface Paged {
  readonly page: readonly unknown[];
  readonly total: number;
}

export function paged(all: readonly unknown[], start: number, limit: number): Paged {
  return { page: all.slice(start, limit > 0 ? start + limit : undefined), total: all.length };
}

export function isPaged(value: unknown): value is Paged {
  return typeof value === 'object' && value !== null && 'page' in value && 'total' in value;
}

/** A response with the difference between a configuration file and its edited copy. */
export interface WithChanges {
  readonly data: unknown;
  readonly changes: string;
}

export function hasChanges(value: unknown): value is WithChanges {
  return typeof value === 'object' && value !== null && 'changes' in value && 'data' in value;
}

/** A response that is delayed in simulated time, although the request has been executed. */
export interface Delayed {
  readonly delayMs: number;
  readonly data: unknown;
}

export function isDelayed(value: unknown): value is Delayed {
  return typeof value === 'object' && value !== null && 'delayMs' in value && 'data' in value;
}
