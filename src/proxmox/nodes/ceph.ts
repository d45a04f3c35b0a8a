import { type CephState, daemonsOn, type Osd, type StopCheck } from '../../balancing/outage/ceph-state.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { ProxmoxError } from '../client/proxmox-error.ts';
import { isRunning, taskList } from '../responses/cluster.ts';
import { isSet } from '../responses/lenient.ts';
import { apiPath, type BoundReader, toReading } from '../responses/reader.ts';
import {
  DECIMAL,
  FLAG,
  integer,
  list,
  object,
  partial,
  schema,
  text,
  textOrNull,
  unexpectedResponse,
} from '../responses/schema.ts';
import {
  type CephStatus,
  cephStatus,
  hangingFlags,
  healthIssues,
  lacksManager,
  START_MANAGER,
} from './ceph-health.ts';
import { parseCrushRules } from './crush-rules.ts';

/**
 * Reads the Ceph cluster of the Proxmox nodes. The responses are described in docs/development/proxmox-api.md
 * §14.5.
 */

const TEXT = text({ maxLength: 10_000 });
const REPLICAS = integer(0, 1_000);

/** GET /nodes/{node}/ceph/pool */
export const cephPools = list(
  object({ pool_name: TEXT, size: REPLICAS, min_size: REPLICAS, crush_rule: DECIMAL }),
);
/** GET /nodes/{node}/ceph/mon and /nodes/{node}/ceph/mds */
export const cephServices = list(object({ name: TEXT }, { host: textOrNull(), state: TEXT, service: FLAG }));
/** GET /cluster/ceph/metadata */
export const cephMetadata = object({ osd: list(object({ id: DECIMAL }, { hostname: TEXT })) });
/** GET /nodes/{node}/ceph/cmd-safety */
const commandSafety = object({ safe: FLAG }, { status: textOrNull() });
/** GET /nodes/{node}/ceph/crush */
const crushMap = text();

/** A CRUSH bucket or an OSD. */
export interface OsdTree {
  readonly type?: string;
  readonly name?: string;
  readonly status?: string;
  readonly in?: number | string;
  readonly crush_weight?: number | string;
  readonly device_class?: string;
  readonly children?: readonly OsdTree[];
}

const BUCKET = schema<OsdTree>({ $ref: '#/$defs/bucket' });

/** GET /nodes/{node}/ceph/osd */
const osdTree = schema<{ readonly root: OsdTree }>({
  $defs: {
    bucket: partial({
      type: TEXT,
      name: TEXT,
      status: TEXT,
      in: DECIMAL,
      device_class: TEXT,
      children: list(BUCKET),
    }),
  },
  ...object({ root: BUCKET }),
});

/**
 * Matches the errors of a node without Ceph. The `rados_connect` error means that the node has neither
 * monitors nor a Ceph key configured.
 */
const WITHOUT_CEPH =
  /^binary not installed|not initialized|^rados_connect failed - No such file or directory/;
/** Matches the errors that occur if no Ceph monitor responds, or if the monitors reject the node's key. */
const UNREACHABLE = /^rados_|timeout|timed out/;

/**
 * Reads Ceph's daemons, pools and health through one node. Returns undefined if that node has no Ceph.
 *
 * @param nodes The names of all nodes of the Proxmox cluster.
 */
export async function readCeph(
  reader: BoundReader,
  node: string,
  nodes: readonly string[],
): Promise<CephState | undefined> {
  const status = await readStatus(reader, node);
  if (!status) return undefined;
  const path = (name: string) => apiPath('nodes', node, 'ceph', name);
  const [tree, hostnames, monitors, metadataServers, pools, crush] = await Promise.all([
    readOsdTree(reader, node, status),
    readOsdHostnames(reader),
    reader.read(cephServices, path('mon')),
    reader.read(cephServices, path('mds')),
    reader.read(cephPools, path('pool')),
    reader.read(crushMap, path('crush')),
  ]);
  const nodeNamed = (host: string | undefined) =>
    nodes.find((name) => name.toLowerCase() === host?.split('.')[0]?.toLowerCase());
  const hostOf = (hostname: string | null | undefined) =>
    hostname ? (nodeNamed(hostname) ?? hostname) : undefined;
  const osds = listOsds(tree, []).map((osd) => {
    // Bucket names are arbitrary, so they are used only if Ceph reports no host name.
    const host = hostOf(hostnames.get(osd.name)) ?? nodeNamed(osd.buckets.at(-1)?.name);
    return { ...osd, host, isOnNode: nodeNamed(host) !== undefined };
  });
  if (osds.length === 0 && pools.data.length > 0)
    throw unexpectedResponse(path('osd'), 'there are pools and no OSDs');
  const flags = hangingFlags(status);
  const rules = parseCrushRules(crush.data);
  return {
    monitors: status.monmap.mons.map(({ name }) => ({
      name: `mon.${name}`,
      host: hostOf(monitors.data.find((monitor) => monitor.name === name)?.host),
      isUp: status.quorum_names.includes(name),
    })),
    metadataServers: metadataServers.data.map(({ name, host, state = '' }) => ({
      name: `mds.${name}`,
      host: hostOf(host),
      isUp: state.startsWith('up:'),
      isActive: /^up:(?!standby|boot)/.test(state),
    })),
    osds,
    pools: pools.data.map(({ pool_name: name, size, min_size: minSize, crush_rule: id }) => ({
      name,
      size,
      minSize,
      rule: rules.get(Number(id)),
    })),
    health: healthIssues(status),
    ...(flags.length > 0 && { hangingFlags: flags }),
    stopChecks: {},
    restartTasks: [],
  };
}

/**
 * Like `readCeph`, but for a planned shutdown of `node`. Also reads Ceph's ok-to-stop result for each daemon
 * on the node, and any running tasks that stop or restart Ceph daemons.
 */
export async function readCephForShutdown(
  reader: BoundReader,
  node: string,
  nodes: readonly string[],
): Promise<CephState | undefined> {
  const ceph = await readCeph(reader, node, nodes);
  if (!ceph) return undefined;
  const checks = daemonsOn(ceph, [node]).map(
    async (name) => [name, await toReading(readStopCheck(reader, node, name))] as const,
  );
  const [stopChecks, restartTasks] = await Promise.all([Promise.all(checks), readRestartTasks(reader)]);
  return { ...ceph, stopChecks: Object.fromEntries(stopChecks), restartTasks };
}

/**
 * Returns a fingerprint that changes whenever Ceph's daemons, pools or health change. It costs one request.
 * Returns undefined if the node has no Ceph.
 */
export async function readCephRevision(reader: BoundReader, node: string): Promise<string | undefined> {
  const status = await readStatus(reader, node);
  if (!status) return undefined;
  const epochs = ['monmap', 'osdmap', 'fsmap'].map((map) => fieldsOf(fieldsOf(status)[map]).epoch);
  const health = healthIssues(status).map(({ weight, check }) => check ?? weight);
  return JSON.stringify([epochs, status.quorum_names.toSorted(), health.sort(), hangingFlags(status)]);
}

/** Ceph's manager answers this request. Without a manager it only times out, so the error names the cause. */
async function readOsdTree(reader: BoundReader, node: string, status: CephStatus): Promise<OsdTree> {
  try {
    return (await reader.read(osdTree, apiPath('nodes', node, 'ceph', 'osd'))).data.root;
  } catch (error) {
    if (!(error instanceof ProxmoxError) || error.code !== 'ServerError' || !lacksManager(status))
      throw error;
    const message = `Ceph has no active manager (MGR_DOWN). To start one, ${START_MANAGER}.`;
    throw new ProxmoxError(error.code, message, error);
  }
}

async function readStopCheck(reader: BoundReader, node: string, daemon: string): Promise<StopCheck> {
  const [service = '', ...id] = daemon.split('.');
  const query = { action: 'stop', service, id: id.join('.') };
  const { data } = await reader.read(commandSafety, apiPath('nodes', node, 'ceph', 'cmd-safety'), query);
  return { isSafe: Boolean(data.safe), detail: (data.status ?? '').trim().slice(0, 200) };
}

/**
 * Matches the tasks that stop Ceph daemons: `srvstop osd.3`, `srvrestart cluster-mon`, `cephdestroyosd 3`.
 */
const STOPS_DAEMONS =
  /^srv(?:restart|stop) (?:(?:ceph|mon|mgr|mds|osd)(?:\.|$)|.+-(?:mon|mgr|mds|osd)$)|^cephdestroy(?:mon|mds|osd) /;

async function readRestartTasks(reader: BoundReader): Promise<readonly string[]> {
  const { data } = await reader.read(taskList, '/cluster/tasks');
  return data
    .filter((task) => isRunning(task) && STOPS_DAEMONS.test(`${task.type} ${task.id}`))
    .map(({ type, id, node }) => `${type} ${id} on ${node}`);
}

function listOsds(entry: OsdTree, buckets: Osd['buckets']): readonly Omit<Osd, 'host' | 'isOnNode'>[] {
  const { type, name = '', children = [] } = entry;
  if (type !== 'osd') {
    const above = type === undefined ? buckets : [...buckets, { type, name }];
    return children.flatMap((child) => listOsds(child, above));
  }
  const isIn = Number(entry.in) !== 0 && Number(entry.crush_weight) !== 0;
  return [{ name, isUp: entry.status === 'up', isIn, deviceClass: entry.device_class, buckets }];
}

/**
 * Returns the host name of each OSD. Proxmox does not forward this request, so the result is empty if the
 * node that we are connected to has no Ceph.
 */
async function readOsdHostnames(reader: BoundReader): Promise<ReadonlyMap<string, string | undefined>> {
  try {
    const { data } = await reader.read(cephMetadata, '/cluster/ceph/metadata');
    return new Map(data.osd.map(({ id, hostname }) => [`osd.${id}`, hostname]));
  } catch (error) {
    if (error instanceof ProxmoxError && WITHOUT_CEPH.test(error.text)) return new Map();
    throw error;
  }
}

/** Whether the error is how a node says that it has no Ceph. */
export function saysCephIsAbsent(error: unknown): boolean {
  return error instanceof ProxmoxError && error.code === 'ServerError' && WITHOUT_CEPH.test(error.text);
}

async function readStatus(reader: BoundReader, node: string): Promise<CephStatus | undefined> {
  try {
    return (await reader.read(cephStatus, apiPath('nodes', node, 'ceph', 'status'))).data;
  } catch (error) {
    if (saysCephIsAbsent(error)) return undefined;
    if (!(error instanceof ProxmoxError) || error.code !== 'ServerError') throw error;
    // Treat an unreachable Ceph as absent if nothing uses it. An admin may have removed Ceph and left its
    // configuration behind.
    if (UNREACHABLE.test(error.text) && !(await isInUse(reader, node))) return undefined;
    throw error;
  }
}

/**
 * Whether Ceph backs a Proxmox storage or has an enabled monitor. Monitors are checked because a Ceph cluster
 * that only serves ceph-csi or S3 has no Proxmox storage.
 */
async function isInUse(reader: BoundReader, node: string): Promise<boolean> {
  if (await hasStorage(reader)) return true;
  const { data } = await reader.read(cephServices, apiPath('nodes', node, 'ceph', 'mon'));
  return data.some(({ service }) => service);
}

/** Whether a Proxmox storage uses the local Ceph. Storages in an external Ceph set `monhost`. */
async function hasStorage(reader: BoundReader): Promise<boolean> {
  const { data } = await reader.get('/storage');
  if (!Array.isArray(data)) return true;
  return data
    .map(fieldsOf)
    .some(
      ({ type, monhost, disable }) =>
        (type === 'rbd' || type === 'cephfs') && !isSet(monhost) && !isSet(disable),
    );
}
