import { shuffled } from '../../src/lib/random.ts';
import type { Caller } from '../access/permissions.ts';
import { ApiError, permissionError, serverError } from '../endpoints/common/api-error.ts';
import { checkParameters } from '../endpoints/common/parameters.ts';
import { type Call, isDelayed, type Route } from '../endpoints/common/route.ts';
import type { Node } from '../world/node.ts';
import { fillIn, type Match, matchRoute } from './router.ts';

/** A request from an authenticated caller. */
export interface ApiRequest {
  readonly method: string;
  /** The path below `/api2/json`. */
  readonly path: string;
  readonly parameters: Readonly<Record<string, unknown>>;
  readonly caller: Caller;
}

/** The dependencies of one node's server. Only `localNode` differs between nodes. */
export interface DispatchContext
  extends Pick<
    Call,
    'cluster' | 'accounts' | 'userConfig' | 'tickets' | 'permissions' | 'certificates' | 'localNode'
  > {
  readonly random: () => number;
}

/** An API method's result. `delayMs` is how long to delay the response, in simulated time. */
export interface Dispatched {
  readonly result: unknown;
  readonly delayMs: number;
}

/**
 * The timeout for a request that a node forwards to another node or to its local pvedaemon
 * (docs/development/proxmox-api.md §1.13).
 */
const FORWARD_TIMEOUT_MS = 30_000;

/**
 * Runs the requested API method. Like PVE, it checks in order that the method exists, the caller is
 * authorized, the handling node is reachable and the parameters are valid. Throws `ApiError`.
 */
export function dispatch(context: DispatchContext, request: ApiRequest): Dispatched {
  const { permissions, localNode } = context;
  const match = findRoute(request, localNode);
  const { route } = match;
  const pathParameters = withLocalNode(match.pathParameters, localNode);
  const hasPrivilege = (path: string, ...anyOf: readonly string[]) =>
    permissions.has(request.caller, path, anyOf);
  if (route.permission) {
    const path = fillIn(route.permission.path, pathParameters);
    if (!hasPrivilege(path, ...route.permission.anyOf)) throw permissionError(path, route.permission.anyOf);
  }
  const node = handlingNode(context, route, pathParameters.node);
  // Look up the route again, because the handling node may run an older PVE release that lacks it.
  findRoute(request, node);
  const result = route.handle({
    ...context,
    profile: node.profile,
    caller: request.caller,
    parameters: checkParameters(route.parameters, { ...request.parameters, ...pathParameters }, node.profile),
    node,
    isLocalhost: match.pathParameters.node === 'localhost',
    shuffle: (list) => shuffled(list, context.random),
    hasPrivilege,
  });
  const workMs = isDelayed(result) ? result.delayMs : 0;
  const remoteMs = node === localNode ? 0 : node.slowMs;
  if (workMs + remoteMs > FORWARD_TIMEOUT_MS) {
    throw new ApiError(596, 'Connection timed out', {
      body: 'None',
      delayMs: localNode.slowMs + FORWARD_TIMEOUT_MS,
    });
  }
  return {
    result: isDelayed(result) ? result.data : result,
    delayMs: localNode.slowMs + remoteMs + workMs,
  };
}

function findRoute(request: ApiRequest, node: Node): Match {
  const match = matchRoute(request.method, request.path);
  const feature = match?.route.feature;
  if (match && (feature === undefined || node.profile.features.has(feature))) return match;
  throw new ApiError(501, `Method '${request.method} ${request.path}' not implemented`);
}

// Replaces the node name `localhost` with the name of the node that received the request
// (docs/development/proxmox-api.md §1.12).
function withLocalNode(
  pathParameters: Readonly<Record<string, string>>,
  localNode: Node,
): Readonly<Record<string, string>> {
  return pathParameters.node === 'localhost' ? { ...pathParameters, node: localNode.name } : pathParameters;
}

function handlingNode(context: DispatchContext, route: Route, name: string | undefined): Node {
  if (!route.forwarded || name === undefined) return context.localNode;
  const node = context.cluster.nodes.get(name);
  if (!node) {
    const cause = `failed to get address info for: ${name}: Name or service not known`;
    throw serverError(`hostname lookup '${name}' failed - ${cause}`);
  }
  if (!node.online) throw new ApiError(595, 'No route to host', { body: 'None' });
  return node;
}
