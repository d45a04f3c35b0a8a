import { IGNORE_TAG, STAY_TAG } from '../../balancing/model/exclusions.ts';
import { type Dependency, hasDependency } from '../guests/ties/guest-options.ts';
import { formatUpid, parseUpid, parseVmid } from '../responses/upid.ts';
import { nodesNamedIn } from '../tasks/task-log.ts';
import { succeeded } from '../tasks/tasks.ts';
import { FAILOVER_SCRUBBERS } from './failover-scrubbers.ts';
import { NETWORK_SCRUBBERS, networkCard } from './network-scrubbers.ts';
import {
  byFixedKey,
  byName,
  hostAddress,
  keep,
  listOf,
  nameOf,
  numberOrFlag,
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

const resource = record({
  ...keep('type', 'status', 'hastate', 'lock', 'content', 'plugintype', 'maxcpu', 'network-type'),
  sdn: nameOf('zone'),
  network: nameOf('zone'),
  node,
  name: nameOf('guest'),
  tags,
  pool: nameOf('pool'),
  storage: nameOf('storage'),
});

const member = record({ ...keep('type'), name: node, ip: hostAddress });
const clusterEntry = record({ ...keep('type'), name: nameOf('cluster') });

const task = record({
  ...keep('type'),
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
  return formatUpid({ ...parsed, node: rename('node', parsed.node), id, user: 'user@pve' });
}

/** Reduces a log line to the target nodes that it names. */
const logLine = text((line, rename) =>
  nodesNamedIn(line)
    .map((name) => `to node '${rename('node', name)}'`)
    .join(', '),
);

const agent = record(keep('mode', 'state'));

const haManager = record({
  manager_status: record({
    node_status: byName('node', verbatim),
    node_request: byName('node', record({})),
    service_status: byFixedKey(record({ ...keep('state'), node })),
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

const storageConfig = record({
  ...keep('type', 'content'),
  storage: nameOf('storage'),
  nodes: nodesWithPriorities,
  server: hostAddress,
  server2: hostAddress,
  portal: hostAddress,
  base: text((volume, rename) => rename('storage', volume.split(':')[0] ?? '')),
});

/** Scrubs an HA rule (PVE 9) or an HA group (PVE 8). */
const haRule = record({
  ...keep('type', 'affinity', 'resources'),
  rule: nameOf('rule'),
  group: nameOf('rule'),
  nodes: nodesWithPriorities,
  // Only the presence of errors matters, not their text.
  errors: byFixedKey(() => 1),
});

const datacenterOptions = record({
  ...keep('crs'),
  'tag-style': record(keep('case-sensitive')),
  ha: record(keep('shutdown_policy')),
});

const nodeStatus = record({
  ...keep('pveversion'),
  cpuinfo: record(keep('model', 'flags', 'mhz', 'vendor')),
  'current-kernel': record(keep('machine')),
  ksm: record({}),
  loadavg: listOf(verbatim),
  memory: record({}),
  swap: record({}),
});

/** The volume options that affect a migration. */
const VOLUME_OPTION = /^(?:size|media|replicate|shared|keepattrs|idmap)=/;

/** Scrubs values such as `ceph:vm-100-disk-0,size=8G`, `file=local:iso/x.iso` and `/srv/data,mp=/data`. */
const volumeValue = text((value, rename) => {
  const [first = '', ...options] = value.split(',');
  const [, key = '', volume = ''] = /^((?:volume|file)=)?(.*)$/s.exec(first) ?? [];
  const kept = options.filter((option) => VOLUME_OPTION.test(option));
  return [`${key}${volumeId(volume, rename)}`, ...kept].join(',');
});

function volumeId(volume: string, rename: Rename): string {
  if (volume === 'none' || volume === 'cdrom') return volume;
  const colon = volume.indexOf(':');
  if (volume.startsWith('/') || colon <= 0) return `/${rename('volume', volume)}`;
  const path = volume.slice(colon + 1).split('/');
  return `${rename('storage', volume.slice(0, colon))}:${path.map((part) => volumePart(part, rename)).join('/')}`;
}

/**
 * Anonymises one segment of a volume's path. Keeps text that only shows the owning VMID and the volume type,
 * such as `100`, `vm-100-disk-0.qcow2` or `base-900-disk-0`.
 */
function volumePart(part: string, rename: Rename): string {
  if (/^(?:\d+|iso|(?:vm|base|subvol|basevol)-\d+-(?:disk-\d+|cloudinit)(?:\.[a-z0-9]+)?)$/.test(part))
    return part;
  const [owner = ''] = /^(?:vm|base|subvol|basevol)-\d+-/.exec(part) ?? [];
  return owner + rename('volume', part.slice(owner.length));
}

/**
 * Scrubs values such as `local:snippets/start.sh` and
 * `user=local:snippets/a.yaml,meta=local:snippets/b.yaml`.
 */
const snippets = text((value, rename) =>
  value.replace(/[^,]+/g, (part) => volumeId(part.replace(/^\w+=/, ''), rename)),
);

/** Reduces a VM's `args` to two facts: whether they set the CPU, and whether they name a host file. */
const qemuArguments = text((args) => {
  const cpu = /(?:^|\s)-cpu\b/.test(args) ? '-cpu' : '';
  return `${cpu}${hasDependency('qemu', 'args', args, 'HostResource') ? ' /path' : ''}` || undefined;
});

/**
 * Keeps the raw LXC options that make a container depend on its node. Their values may contain paths, so they
 * are replaced with placeholders. Only `lxc.idmap` keeps its value.
 */
const rawOptions: Scrubber = (pairs) =>
  [pairs].flat().flatMap((pair) => {
    const [key = '', value = ''] = [pair].flat().map(String);
    const has = (dependency: Dependency) => hasDependency('rawLxc', key, value, dependency);
    if (has('Device') || has('DeviceAccess')) return [[key, '']];
    if (has('HostResource')) return [[key, key === 'lxc.idmap' ? value : '/path']];
    return has('DeviceHook') ? [[key, 'command']] : [];
  });

const backupJob = record({
  ...keep('vmid', 'exclude', 'all', 'enabled'),
  id: nameOf('backup'),
  node,
  pool: nameOf('pool'),
  storage: nameOf('storage'),
});

/** Replaces the name of a custom CPU model. Built-in types are kept. */
export function anonymousCpuType(type: string, rename: Rename): string {
  return type.replace(/custom-.*/, (name) => `custom-${rename('model', name)}`);
}

/** Keeps the type and the flags of a value such as `x86-64-v2,hidden=1,flags=+aes`. */
const cpu = text((value, rename) => {
  const [type = '', ...options] = value.split(',');
  const flags = options.filter((option) => option.startsWith('flags='));
  return [anonymousCpuType(type, rename), ...flags].join(',');
});

const guestConfig = record(
  {
    ...keep('affinity', 'hotplug', 'hugepages', 'lock', 'machine', 'memory', 'rng0', 'vga'),
    hookscript: snippets,
    cicustom: snippets,
    args: qemuArguments,
    cpu,
    // Only their presence matters, which shows that the container needs a newer release.
    entrypoint: () => 'command',
    env: () => 'NAME=value',
    lxc: rawOptions,
    parent: nameOf('backup'),
  },
  [
    [/^numa\d*$/, verbatim],
    [/^net\d+$/, networkCard],
    [/^dev\d+$/, text((value) => (hasDependency('lxc', 'dev0', value, 'Device') ? 'device' : undefined))],
    [/^(?:ide|sata|scsi|virtio|efidisk|tpmstate|unused|mp)\d+$|^rootfs$/, volumeValue],
  ],
);

const obstacles = listOf((item, rename) =>
  typeof item === 'string' ? rename('mapping', item) : record(keep('sid', 'cause'))(item, rename),
);

const refusals = byName(
  'node',
  record({
    unavailable_storages: listOf(nameOf('storage')),
    'unavailable-resources': obstacles,
    'blocking-ha-resources': obstacles,
  }),
);

const precondition = record({
  allowed_nodes: listOf(node),
  'allowed-nodes': listOf(node),
  not_allowed_nodes: refusals,
  'not-allowed-nodes': refusals,
  local_disks: listOf(record({ volid: volumeValue, referenced_in_snapshot: byName('backup', numberOrFlag) })),
  local_resources: listOf(verbatim),
  'mapped-resource-info': byFixedKey(record({ name: nameOf('mapping') })),
  'dependent-ha-resources': listOf(verbatim),
});

/** The scrubber for each response that a plan needs, by path. */
const SCRUBBERS: readonly (readonly [RegExp, Scrubber])[] = [
  ...FAILOVER_SCRUBBERS,
  ...NETWORK_SCRUBBERS,
  [/^\/version$/, record(keep('version', 'release'))],
  [/^\/storage$/, listOf(storageConfig)],
  [/^\/cluster\/resources$/, listOf(resource)],
  [
    /^\/cluster\/status$/,
    listOf((entry, rename) => (Object(entry).type === 'cluster' ? clusterEntry : member)(entry, rename)),
  ],
  [/^\/cluster\/tasks$/, listOf(task)],
  [/^\/cluster\/options$/, datacenterOptions],
  [
    /^\/cluster\/replication$/,
    listOf(record({ ...keep('remove_job', 'disable'), target: node, source: node })),
  ],
  [/^\/cluster\/qemu\/custom-cpu-models\/[^/]+$/, record(keep('reported-model', 'flags'))],
  [/^\/cluster\/backup$/, listOf(backupJob)],
  [/^\/cluster\/ha\/status\/manager_status$/, haManager],
  [/^\/cluster\/ha\/resources$/, listOf(record({ ...keep('sid', 'type', 'state'), group: nameOf('rule') }))],
  [/^\/cluster\/ha\/(rules|groups)$/, listOf(haRule)],
  [/^\/nodes\/[^/]+\/status$/, nodeStatus],
  [/^\/nodes\/[^/]+\/rrddata$/, listOf(record({}))],
  [/^\/nodes\/[^/]+\/storage\/[^/]+\/content$/, listOf(record({ volid: snippets }))],
  [/^\/nodes\/[^/]+\/qemu$/, listOf(record(keep('vmid')))],
  [/^\/nodes\/[^/]+\/capabilities\/qemu\/machines$/, listOf(record(keep('id', 'type', 'version')))],
  [/^\/nodes\/[^/]+\/tasks\/[^/]+\/log$/, listOf(record({ t: logLine }))],
  [/^\/nodes\/[^/]+\/(qemu|lxc)\/\d+\/config$/, guestConfig],
  [/^\/nodes\/[^/]+\/(qemu|lxc)\/\d+\/migrate$/, precondition],
  [
    /^\/nodes\/[^/]+\/(qemu|lxc)\/\d+\/status\/current$/,
    record(keep('running-machine', 'status', 'qmpstatus')),
  ],
];

/** Returns the scrubber for a path, or undefined if no plan needs its response. */
export function scrubberFor(path: string): Scrubber | undefined {
  return SCRUBBERS.find(([pattern]) => pattern.test(path))?.[1];
}
