import { readFileSync } from 'node:fs';

interface Shapes {
  readonly endpoints: Readonly<Record<string, Shape>>;
}
interface Shape {
  readonly properties: { readonly data: { readonly items?: object; readonly properties?: object } };
}

const { endpoints } = JSON.parse(
  readFileSync(new URL('../../fixtures/proxmox/wire-shapes.json', import.meta.url), 'utf8'),
) as Shapes;

function data(schema: object): object {
  return { type: 'object', required: ['data'], additionalProperties: false, properties: { data: schema } };
}

function record(properties: Readonly<Record<string, object>>, required: readonly string[]): object {
  return { type: 'object', required, additionalProperties: false, properties };
}

function itemsOf(endpoint: string): object {
  return endpoints[endpoint]?.properties.data.items ?? {};
}

const TEXT = { type: 'string' };
const INTEGER = { type: 'integer' };

const CERTIFICATE = record(
  {
    filename: TEXT,
    fingerprint: { type: 'string', pattern: '^([0-9A-F]{2}:){31}[0-9A-F]{2}$' },
    issuer: TEXT,
    subject: TEXT,
    notbefore: INTEGER,
    notafter: INTEGER,
    pem: { type: 'string', pattern: '^-----BEGIN CERTIFICATE-----' },
    'public-key-bits': INTEGER,
    'public-key-type': TEXT,
    san: { type: 'array', items: TEXT },
  },
  ['filename', 'fingerprint', 'pem'],
);

const ROLE = record({ roleid: TEXT, privs: TEXT, special: INTEGER }, ['roleid']);
const USER = record({ userid: TEXT, enable: INTEGER, expire: INTEGER, comment: TEXT, 'realm-type': TEXT }, [
  'userid',
]);
const ACL_ENTRY = record({ path: TEXT, type: TEXT, ugid: TEXT, roleid: TEXT, propagate: INTEGER }, [
  'path',
  'type',
  'ugid',
  'roleid',
]);

const METRIC = record(
  {
    id: { type: 'string', pattern: '^(node/|qemu/|lxc/|storage/)' },
    metric: TEXT,
    value: { type: 'number' },
    timestamp: INTEGER,
    type: { enum: ['gauge', 'counter', 'derive'] },
  },
  ['id', 'metric', 'value', 'timestamp', 'type'],
);

const REPLICATION_JOB = record(
  {
    id: { type: 'string', pattern: '^[1-9][0-9]{2,8}-[0-9]{1,9}$' },
    guest: INTEGER,
    jobnum: INTEGER,
    type: { const: 'local' },
    vmtype: { enum: ['qemu', 'lxc'] },
    source: TEXT,
    target: TEXT,
    schedule: TEXT,
    last_sync: INTEGER,
    last_try: INTEGER,
    next_sync: INTEGER,
    duration: { type: 'number' },
    fail_count: INTEGER,
    error: TEXT,
    pid: INTEGER,
    disable: INTEGER,
    remove_job: TEXT,
  },
  ['id', 'guest', 'type', 'target'],
);

const NOT_BACKED_UP = record({ vmid: INTEGER, name: TEXT, type: { enum: ['qemu', 'lxc'] } }, [
  'vmid',
  'type',
]);

const SUBSCRIPTION = record(
  { status: { const: 'notfound' }, message: TEXT, serverid: TEXT, url: TEXT, checktime: INTEGER },
  ['status'],
);

const INTERFACE = {
  type: TEXT,
  active: { enum: [1, '1'] },
  autostart: INTEGER,
  bridge_fd: TEXT,
  bridge_ports: TEXT,
  bridge_stp: TEXT,
  families: { type: 'array', items: { enum: ['inet', 'inet6'] } },
  method: TEXT,
  method6: TEXT,
  priority: INTEGER,
  ipam: INTEGER,
  vlanaware: INTEGER,
};

const MACHINE = record(
  {
    id: TEXT,
    type: { enum: ['q35', 'i440fx'] },
    version: { type: 'string', pattern: '^\\d+\\.\\d+(\\+pve\\d+)?$' },
  },
  ['id', 'type', 'version'],
);

const PACKAGE = record(
  {
    Package: TEXT,
    Title: TEXT,
    Description: TEXT,
    Section: TEXT,
    Arch: { enum: ['amd64', 'all'] },
    Priority: TEXT,
    Origin: TEXT,
    Version: TEXT,
    OldVersion: TEXT,
    CurrentState: { enum: ['Installed', 'NotInstalled', 'ConfigFiles'] },
    RunningKernel: TEXT,
    ManagerVersion: TEXT,
  },
  ['Package', 'Title', 'Description', 'Section', 'Arch', 'Priority', 'Origin', 'Version', 'CurrentState'],
);

const CEPH_STATUS = {
  type: 'object',
  required: ['fsid', 'health', 'quorum_names', 'monmap', 'osdmap', 'pgmap'],
  properties: {
    health: record(
      {
        status: { enum: ['HEALTH_OK', 'HEALTH_WARN', 'HEALTH_ERR'] },
        checks: {
          type: 'object',
          additionalProperties: { type: 'object', required: ['severity', 'summary'] },
        },
        mutes: { type: 'array' },
      },
      ['status', 'checks', 'mutes'],
    ),
  },
};

const CEPH_POOL = record(
  {
    pool: INTEGER,
    pool_name: TEXT,
    type: { enum: ['replicated', 'erasure', 'unknown'] },
    size: INTEGER,
    min_size: INTEGER,
    pg_num: INTEGER,
    pg_autoscale_mode: TEXT,
    crush_rule: INTEGER,
    crush_rule_name: TEXT,
  },
  ['pool', 'pool_name', 'type', 'size', 'min_size', 'pg_num', 'crush_rule'],
);

const OSD_TREE = {
  type: 'object',
  required: ['root'],
  properties: { flags: TEXT, root: { type: 'object' } },
};

const CEPH_SERVICE = record({ name: TEXT, host: TEXT, state: TEXT, rank: INTEGER, quorum: INTEGER }, [
  'name',
]);

const MEMBER = record({ node: TEXT, name: TEXT, nodeid: TEXT, quorum_votes: TEXT, ring0_addr: TEXT }, [
  'node',
  'quorum_votes',
]);

function poolMembers(): object {
  const pool = itemsOf('GET /pools') as { readonly properties?: Readonly<Record<string, object>> };
  return pool.properties?.members ?? {};
}

/** What PVE's API viewer declares for endpoints that the recorded shapes leave out. */
export const declaredShapes: Readonly<Record<string, object>> = {
  'GET /cluster/jobs/schedule-analyze': data({
    type: 'array',
    items: record({ timestamp: INTEGER, utc: TEXT }, ['timestamp', 'utc']),
  }),
  'GET /cluster/backup': data({
    type: 'array',
    items: record(
      {
        ...{ id: TEXT, type: TEXT, schedule: TEXT, enabled: INTEGER, node: TEXT, storage: TEXT },
        ...{ pool: TEXT, vmid: TEXT, all: INTEGER, exclude: TEXT, 'next-run': INTEGER },
      },
      ['id'],
    ),
  }),
  'GET /cluster/sdn/vnets': data({
    type: 'array',
    items: record({ vnet: TEXT, type: TEXT, zone: TEXT }, ['vnet']),
  }),
  'GET /cluster/sdn/vnets/{vnet}/subnets': data({
    type: 'array',
    items: record({ subnet: TEXT }, ['subnet']),
  }),
  'GET /cluster/sdn/controllers': data({
    type: 'array',
    items: record({ controller: TEXT }, ['controller']),
  }),
  'GET /cluster/sdn/fabrics/all': data(
    record({ fabrics: { type: 'array' }, nodes: { type: 'array' } }, ['fabrics', 'nodes']),
  ),
  'GET /cluster/sdn/zones': data({
    type: 'array',
    items: record({ zone: TEXT, type: TEXT }, ['zone', 'type']),
  }),
  'GET /nodes/{node}/storage/{storage}/content': data({
    type: 'array',
    items: record({ volid: TEXT, content: TEXT, format: TEXT, size: INTEGER }, ['volid', 'format', 'size']),
  }),
  'GET /nodes/{node}/network': data({
    type: 'array',
    items: record({ iface: TEXT, ...INTERFACE }, ['iface', 'type']),
  }),
  'GET /nodes/{node}/sdn/zones': data({
    type: 'array',
    items: record({ zone: TEXT, status: TEXT }, ['zone', 'status']),
  }),
  'GET /nodes/{node}/sdn/zones/{zone}/content': data({
    type: 'array',
    items: record({ vnet: TEXT, status: TEXT, statusmsg: TEXT }, ['vnet']),
  }),
  'GET /nodes/{node}/network/{iface}': data(record(INTERFACE, ['type'])),
  'GET /nodes/{node}/capabilities/qemu/machines': data({ type: 'array', minItems: 1, items: MACHINE }),
  'GET /nodes/{node}/certificates/info': data({ type: 'array', items: CERTIFICATE }),
  'GET /access/roles': data({ type: 'array', items: ROLE }),
  'GET /access/users': data({ type: 'array', items: USER }),
  'GET /access/users/{userid}': data(
    record(
      {
        enable: { enum: [0, 1] },
        expire: { type: 'integer' },
        comment: TEXT,
        groups: { type: 'array', items: TEXT },
        tokens: { type: ['object', 'null'], additionalProperties: { required: ['privsep', 'expire'] } },
      },
      ['groups'],
    ),
  ),
  'GET /access/acl': data({ type: 'array', items: ACL_ENTRY }),
  'GET /cluster/metrics/export': data(record({ data: { type: 'array', items: METRIC } }, ['data'])),
  'GET /cluster/ha/rules/{rule}': data(itemsOf('GET /cluster/ha/rules')),
  'GET /cluster/ha/groups/{group}': data(itemsOf('GET /cluster/ha/groups')),
  'GET /pools/{poolid}': data(record({ comment: TEXT, members: poolMembers() }, ['members'])),
  'GET /cluster/backup-info/not-backed-up': data({ type: 'array', items: NOT_BACKED_UP }),
  'GET /nodes/{node}/subscription': data(SUBSCRIPTION),
  'GET /nodes/{node}/replication': data({ type: 'array', items: REPLICATION_JOB }),
  'GET /nodes/{node}/replication/{id}/status': data(REPLICATION_JOB),
  'GET /cluster/config/nodes': data({ type: 'array', items: MEMBER }),
  'GET /cluster/config/qdevice': data({ type: 'object', additionalProperties: TEXT }),
  'GET /nodes/{node}/apt/versions': data({ type: 'array', items: PACKAGE }),
  'GET /cluster/ceph/status': data(CEPH_STATUS),
  'GET /nodes/{node}/ceph/status': data(CEPH_STATUS),
  'GET /nodes/{node}/ceph/pool': data({ type: 'array', items: CEPH_POOL }),
  'GET /nodes/{node}/ceph/osd': data(OSD_TREE),
  'GET /nodes/{node}/ceph/crush': data(TEXT),
  'GET /nodes/{node}/report': data(TEXT),
  'GET /nodes/{node}/ceph/mon': data({ type: 'array', items: CEPH_SERVICE }),
  'GET /nodes/{node}/ceph/mgr': data({ type: 'array', items: CEPH_SERVICE }),
  'GET /nodes/{node}/ceph/mds': data({ type: 'array', items: CEPH_SERVICE }),
  'GET /nodes/{node}/ceph/cmd-safety': data(record({ safe: { type: 'boolean' }, status: TEXT }, ['safe'])),
  'GET /cluster/ceph/metadata': data({ type: 'object', required: ['node', 'mgr', 'mon', 'mds', 'osd'] }),
  'POST /cluster/ha/resources/{sid}/relocate': endpoints['POST /cluster/ha/resources/{sid}/migrate'] ?? {},
};
