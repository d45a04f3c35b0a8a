import { IGNORE_TAG, STAY_TAG } from '../../balancing/model/exclusions.ts';
import type { scheduledStarts } from '../guests/backup-schedule.ts';
import type { machineTypes } from '../guests/start-requirements.ts';
import type { BackupJob } from '../guests/ties/backup-jobs.ts';
import type { haGroup, haResource, haRule } from '../inventory/ha-rules.ts';
import type { HaManagerStatus } from '../inventory/ha-state.ts';
import type { vmList } from '../inventory/host-memory.ts';
import type { usageRows } from '../loads/last-run.ts';
import type { NodeMinute } from '../loads/node-history.ts';
import { hostKeys } from '../nodes/storage-servers.ts';
import { migrationLimitKib } from '../responses/bandwidth-limit.ts';
import type { clusterStatus, DatacenterOptions, replicationJobs, TaskEntry } from '../responses/cluster.ts';
import type {
  GuestResource,
  loadedNodeResource,
  NodeResource,
  storageResource,
} from '../responses/cluster-resources.ts';
import type { NodeStatus } from '../responses/node-status.ts';
import { type Infer, matches } from '../responses/schema.ts';
import { mayAuditStorage, type storageConfigs, storagePermissions } from '../responses/storage-responses.ts';
import { formatUpid, HA_USER, parseUpid, parseVmid } from '../responses/upid.ts';
import { nodesNamedIn, type taskLog } from '../tasks/task-log.ts';
import { succeeded } from '../tasks/tasks.ts';
import { FAILOVER_SCRUBBERS } from './failover-scrubbers.ts';
import { GUEST_SCRUBBERS, hostPath } from './guest-scrubbers.ts';
import { NETWORK_SCRUBBERS } from './network-scrubbers.ts';
import {
  byFixedKey,
  byName,
  dropped,
  hostAddress,
  keep,
  listOf,
  nameOf,
  numbers,
  numeric,
  presence,
  type Rename,
  record,
  type Scrubber,
  text,
  verbatim,
} from './scrubber.ts';

const node = nameOf('node');

const tags = text((value, rename) =>
  value.replace(/[^;,\s]+/g, (tag) =>
    [IGNORE_TAG, STAY_TAG].includes(tag.toLowerCase()) ? tag : rename('tag', tag),
  ),
);

type Resource =
  GuestResource | NodeResource | Infer<typeof loadedNodeResource> | Infer<typeof storageResource>;

const resource = record<Resource>({
  ...keep('type', 'status', 'hastate', 'lock', 'content', 'plugintype', 'network-type'),
  ...numeric('vmid', 'template', 'uptime', 'cpu', 'maxcpu', 'mem', 'memhost', 'maxmem'),
  ...numeric('shared', 'disk', 'maxdisk'),
  sdn: nameOf('zone'),
  network: nameOf('zone'),
  node,
  name: nameOf('guest'),
  tags,
  pool: nameOf('pool'),
  storage: nameOf('storage'),
});

type StatusEntry<Type> = Extract<Infer<typeof clusterStatus>[number], { readonly type: Type }>;

const member = record<StatusEntry<'node'>>({
  ...keep('type'),
  ...numeric('nodeid', 'online', 'local'),
  name: node,
  ip: hostAddress,
});
const clusterEntry = record<StatusEntry<'cluster'>>({
  ...keep('type'),
  ...numeric('quorate', 'version'),
  name: nameOf('cluster'),
});

const task = record<TaskEntry>({
  ...keep('type'),
  ...numeric('starttime', 'endtime'),
  upid: text(anonymousUpid),
  node,
  id: text((id) => (parseVmid(id) === undefined ? '' : id)),
  status: text((exitStatus) => (exitStatus === 'RUNNING' || succeeded(exitStatus) ? exitStatus : 'failed')),
});

/** Replaces the node and the user in a UPID. */
export function anonymousUpid(value: string, rename: Rename): string {
  const parsed = parseUpid(value);
  if (!parsed) return 'unreadable';
  const id = parseVmid(parsed.id) === undefined ? '' : parsed.id;
  return formatUpid({
    ...parsed,
    node: rename('node', parsed.node),
    id,
    user: anonymousUser(parsed.user, rename),
  });
}

/** Keeps users apart, and keeps root, because a plan depends on who has migrated a guest. */
export function anonymousUser(user: string, rename: Rename): string {
  return user === HA_USER ? user : rename('user', user);
}

/** Reduces a log line to the target nodes that it names. */
const logLine = text((line, rename) =>
  nodesNamedIn(line)
    .map((name) => `to node '${rename('node', name)}'`)
    .join(', '),
);

const agent = record({ ...keep('mode', 'state'), ...numeric('timestamp') });

const haManager = record<HaManagerStatus>({
  manager_status: record<HaManagerStatus['manager_status']>({
    ...numeric('timestamp'),
    node_status: byName('node', verbatim),
    node_request: byName('node', record(numeric('maintenance'))),
    service_status: byFixedKey(record({ ...keep('state'), node, target: node, maintenance_node: node })),
    disarm: agent,
    master_node: node,
  }),
  lrm_status: byName('node', agent),
});

/** Renames the nodes in a list such as `pve1:2,pve3`. */
const nodesWithPriorities = text((value, rename) =>
  value.replace(/[^,;\s]+/g, (entry) => {
    const [name = '', ...priority] = entry.split(':');
    return [rename('node', name), ...priority].join(':');
  }),
);

const storageConfig = record<Infer<typeof storageConfigs>>({
  ...keep('type', 'content'),
  ...numeric('shared', 'disable'),
  // It shows that the storage belongs to an external Ceph cluster.
  monhost: presence,
  storage: nameOf('storage'),
  nodes: nodesWithPriorities,
  path: text(hostPath),
  mountpoint: text(hostPath),
  pool: text(hostPath),
  server: hostAddress,
  server2: hostAddress,
  portal: hostAddress,
  portals: text((addresses, rename) =>
    hostKeys(addresses)
      .map((host) => rename('host', host))
      .join(','),
  ),
  base: text((volume, rename) => rename('storage', volume.split(':')[0] ?? '')),
});

/** Scrubs an HA rule (PVE 9) or an HA group (PVE 8). */
const haRuleOrGroup = record<Infer<typeof haRule> | Infer<typeof haGroup>>({
  ...keep('type', 'affinity', 'resources'),
  ...numeric('disable', 'strict', 'restricted', 'nofailback'),
  rule: nameOf('rule'),
  group: nameOf('rule'),
  nodes: nodesWithPriorities,
  // Only the presence of errors matters, not their text.
  errors: byFixedKey(presence),
});

const haService = record<Infer<typeof haResource>>({
  ...keep('sid', 'type', 'state'),
  ...numeric('failback', 'auto-rebalance', 'max_relocate'),
  group: nameOf('rule'),
});

const replicationJob = record<Infer<typeof replicationJobs>>({
  ...keep('remove_job'),
  ...numeric('guest', 'disable'),
  target: node,
  source: node,
});

const datacenterOptions = record<DatacenterOptions>({
  ...keep('crs'),
  'tag-style': record(keep('case-sensitive')),
  ha: record(keep('shutdown_policy')),
  bwlimit(value) {
    const limit = migrationLimitKib(value);
    return limit === undefined ? undefined : `migration=${limit}`;
  },
});

const nodeStatus = record<NodeStatus>({
  ...keep('pveversion'),
  ...numeric('uptime', 'wait'),
  cpuinfo: record<NodeStatus['cpuinfo']>({
    ...keep('model', 'flags', 'vendor'),
    ...numeric('cpus', 'cores', 'sockets', 'mhz'),
  }),
  // A kernel's name may be that of the company that built it.
  kversion: dropped,
  'current-kernel': record<NodeStatus['current-kernel']>({ ...keep('machine'), release: dropped }),
  ksm: record<NodeStatus['ksm']>(numeric('shared')),
  loadavg: listOf(numbers),
  memory: record<NodeStatus['memory']>(numeric('total', 'used', 'free')),
  swap: record<NodeStatus['swap']>(numeric('total', 'used')),
});

const nodeMinute = record<NodeMinute>(
  numeric('time', 'cpu', 'iowait', 'memused', 'arcsize', 'pressurecpusome', 'pressurememorysome'),
);

const backupJob = record<BackupJob>({
  ...keep('vmid', 'exclude', 'all', 'enabled', 'schedule'),
  ...numeric('next-run'),
  id: nameOf('backup'),
  node,
  pool: nameOf('pool'),
  storage: nameOf('storage'),
});

/** The scrubber for each response that a plan needs, by path. */
const SCRUBBERS: readonly (readonly [RegExp, Scrubber])[] = [
  ...FAILOVER_SCRUBBERS,
  ...NETWORK_SCRUBBERS,
  ...GUEST_SCRUBBERS,
  [/^\/version$/, record(keep('version', 'release'))],
  [/^\/storage$/, listOf(storageConfig)],
  [/^\/cluster\/resources$/, listOf(resource)],
  [
    /^\/cluster\/status$/,
    listOf((entry, rename) => (Object(entry).type === 'cluster' ? clusterEntry : member)(entry, rename)),
  ],
  [/^\/(cluster|nodes\/[^/]+)\/tasks(\?source=all)?$/, listOf(task)],
  [/^\/cluster\/options$/, datacenterOptions],
  [/^\/cluster\/replication$/, listOf(replicationJob)],
  [/^\/cluster\/backup$/, listOf(backupJob)],
  [
    /^\/cluster\/jobs\/schedule-analyze\?/,
    listOf(record<Infer<typeof scheduledStarts>>(numeric('timestamp'))),
  ],
  [/^\/cluster\/ha\/status\/manager_status$/, haManager],
  [/^\/cluster\/ha\/resources$/, listOf(haService)],
  [/^\/cluster\/ha\/(rules|groups)$/, listOf(haRuleOrGroup)],
  [/^\/nodes\/[^/]+\/status$/, nodeStatus],
  [/^\/nodes\/[^/]+\/rrddata$/, listOf(nodeMinute)],
  [
    /^\/nodes\/[^/]+\/(qemu|lxc)\/\d+\/rrddata(\?cf=MAX&timeframe=(hour|day|week))?$/,
    listOf(record<Infer<typeof usageRows>>(numeric('time', 'mem', 'maxmem', 'netout', 'diskwrite'))),
  ],
  [
    /^\/access\/permissions\?path=\/storage\//,
    (held) =>
      matches(storagePermissions, held) && mayAuditStorage(held)
        ? { '/storage': { 'Datastore.Audit': 1 } }
        : {},
  ],
  [/^\/nodes\/[^/]+\/qemu$/, listOf(record<Infer<typeof vmList>>(numeric('vmid', 'mem', 'memhost')))],
  [
    /^\/nodes\/[^/]+\/capabilities\/qemu\/machines$/,
    listOf(record<Infer<typeof machineTypes>>(keep('id', 'type', 'version'))),
  ],
  [/^\/nodes\/[^/]+\/tasks\/[^/]+\/log$/, listOf(record<Infer<typeof taskLog>>({ n: numbers, t: logLine }))],
];

/** Returns the scrubber for a path, or undefined if no plan needs its response. */
export function scrubberFor(path: string): Scrubber | undefined {
  return SCRUBBERS.find(([pattern]) => pattern.test(path))?.[1];
}
