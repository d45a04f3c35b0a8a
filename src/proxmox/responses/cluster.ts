import { isOperatorError, OperatorError } from '../../lib/errors.ts';
import { fieldsOf, listOf } from '../../lib/fields.ts';
import { type BoundReader, ifReadable } from './reader.ts';
import {
  ANYTHING,
  byType,
  FLAG,
  type Infer,
  list,
  NODE_NAME,
  object,
  partial,
  schema,
  TIME,
  text,
  unexpectedResponse,
  VMID,
  validateResponse,
} from './schema.ts';

/** The largest supported cluster. Proxmox VE is designed for dozens of nodes, and each adds planning time. */
export const MAX_NODES = 250;

/** GET /cluster/status (docs/development/proxmox-api.md §4.2). A standalone host has no `cluster` entry. */
export const clusterStatus = list(
  byType({
    cluster: object({ name: text({ maxLength: 1_000 }), quorate: FLAG }),
    // `ip` is missing until it is known. `local` marks the responding node.
    node: object({ name: NODE_NAME, online: FLAG }, { ip: text({ maxLength: 100 }), local: FLAG }),
  }),
  { minItems: 1, maxItems: MAX_NODES + 1 },
);

/** The cluster and its members, as GET /cluster/status reports them. */
export interface Corosync {
  /** The name of the cluster, or of a standalone host. */
  readonly name: string;
  /** The version of corosync.conf. */
  readonly version: number | undefined;
  readonly nodes: readonly ClusterMember[];
}

export interface ClusterMember {
  readonly name: string;
  readonly id: number | undefined;
  readonly ip: string | undefined;
  readonly isOnline: boolean;
  /** Whether this node has sent the response. */
  readonly isLocal: boolean;
}

export interface ClusterStatus {
  readonly corosync: Corosync;
  /** A standalone host needs no quorum, and counts as quorate. */
  readonly quorate: boolean;
  readonly proxmoxTime: number;
}

/**
 * Reads /cluster/status. If the cluster has more than `MAX_NODES` nodes, throws an error that explains this
 * limit, instead of a schema validation error.
 */
export async function readClusterStatus(reader: BoundReader) {
  const { data, ...response } = await reader.get('/cluster/status');
  const nodes = listOf(data).length - 1;
  if (nodes > MAX_NODES) {
    const message = `The cluster has ${nodes} nodes, which is too large to be balanced: cslb supports at most ${MAX_NODES}.`;
    throw new OperatorError('UnexpectedAnswer', message);
  }
  const status = validateResponse(clusterStatus, data, '/cluster/status');
  const cluster = status.find((entry) => entry.type === 'cluster');
  if (!cluster && status.length > 1) {
    throw unexpectedResponse('/cluster/status', 'it has several nodes and no entry of type `cluster`');
  }
  return { ...response, corosync: corosyncOf(status), quorate: !cluster || Boolean(cluster.quorate) };
}

export function corosyncOf(status: Infer<typeof clusterStatus>): Corosync {
  const wholeNumber = (value: unknown) =>
    Number.isSafeInteger(value) && Number(value) >= 0 ? Number(value) : undefined;
  const cluster = status.find((entry) => entry.type === 'cluster');
  const nodes = status.filter((entry) => entry.type === 'node');
  return {
    name: (cluster ?? nodes[0])?.name ?? '',
    version: wholeNumber(fieldsOf(cluster).version),
    nodes: nodes.map((node) => ({
      name: node.name,
      id: wholeNumber(fieldsOf(node).nodeid),
      ip: node.ip,
      isOnline: Boolean(node.online),
      isLocal: Boolean(node.local),
    })),
  };
}

export type DatacenterOptions = Infer<typeof datacenterOptions>;

/**
 * GET /cluster/options (docs/development/proxmox-api.md §4.13): the cluster resource scheduler, how tags are
 * shown and compared, what HA does with its guests when a node shuts down, and the bandwidth limits.
 */
export const datacenterOptions = partial({
  crs: ANYTHING,
  'tag-style': ANYTHING,
  ha: ANYTHING,
  bwlimit: ANYTHING,
});

/**
 * GET /cluster/replication. A job without a guest invalidates the response. A non-string target is ignored.
 */
export const replicationJobs = list(
  object({ guest: VMID }, { target: ANYTHING, remove_job: ANYTHING, disable: ANYTHING }),
);

/**
 * Checks whether a call failed with `error` because its node was removed from the cluster. If so, returns the
 * Proxmox time of the check. Returns undefined if the node is still a member or its membership is unknown. A
 * removed node's tasks are gone, so callers must stop waiting for them.
 */
export async function timeIfNodeRemoved(
  reader: BoundReader,
  node: string,
  error: unknown,
): Promise<number | undefined> {
  // A request for a removed node fails with one of these errors, because the node's name no longer resolves
  // or its address does not respond.
  if (!isOperatorError(error, 'ServerError', 'NodeUnreachable')) return undefined;
  const status = await ifReadable(readClusterStatus(reader), reader.signal);
  const isRemoved = status?.quorate && !status.corosync.nodes.some(({ name }) => name === node);
  return isRemoved ? status.proxmoxTime : undefined;
}

export type TaskEntry = Infer<typeof taskList>[number];

/** GET /cluster/tasks and GET /nodes/{node}/tasks (docs/development/proxmox-api.md §4.13, §7.4). */
export const taskList = list(
  object(
    { upid: text({ maxLength: 512 }), node: NODE_NAME, type: text(), id: text(), starttime: TIME },
    { endtime: schema<number>({ type: 'number' }), status: text() },
  ),
);

/** Whether a task is running: it has no end time, and its status is absent or `RUNNING`. */
export function isRunning(task: TaskEntry): boolean {
  return task.endtime === undefined && (task.status === undefined || task.status === 'RUNNING');
}
