import { blockedPools, type Ceph } from '../../world/ceph.ts';
import { type Call, get, type Route } from '../common/route.ts';
import { AUDIT_CEPH, cephDaemonRoutes, cephOf, OSDS_PER_NODE } from './ceph-daemons.ts';

const PGS_PER_POOL = 32;
const OSD_BYTES = 2 * 1024 ** 4;

interface HealthCheck {
  readonly severity: 'HEALTH_WARN' | 'HEALTH_ERR';
  readonly message: string;
}

const OLD_KEY_CHECKS: Readonly<Record<string, HealthCheck>> = {
  AUTH_INSECURE_CLIENT_KEY_TYPE: { severity: 'HEALTH_WARN', message: 'old client keys' },
  AUTH_INSECURE_KEYS_ALLOWED: { severity: 'HEALTH_WARN', message: 'old keys are allowed' },
  AUTH_INSECURE_KEYS_CREATABLE: { severity: 'HEALTH_WARN', message: 'old keys can be created' },
  AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE: { severity: 'HEALTH_WARN', message: 'old rotating keys' },
  AUTH_INSECURE_SERVICE_KEY_TYPE: { severity: 'HEALTH_ERR', message: 'old daemon keys' },
  AUTH_INSECURE_SERVICE_TICKETS: { severity: 'HEALTH_ERR', message: 'old service tickets' },
};

function healthChecks(ceph: Ceph): Readonly<Record<string, HealthCheck>> {
  const down = ceph.down().length;
  const offline = ceph.nodes.filter(({ online }) => !online).length;
  const hosts = countHosts(ceph, 'down');
  const osds = hosts * OSDS_PER_NODE;
  const severity = 'HEALTH_WARN';
  return {
    ...(ceph.warning === undefined ? {} : { [ceph.warning]: { severity, message: 'simulated warning' } }),
    ...(ceph.error === undefined
      ? {}
      : { [ceph.error]: { severity: 'HEALTH_ERR', message: 'simulated error' } }),
    ...(ceph.hasOldKeys ? OLD_KEY_CHECKS : {}),
    ...(offline === 0
      ? {}
      : { MON_DOWN: { severity, message: `${offline}/${ceph.nodes.length} mons down` } }),
    ...(ceph.flags.length === 0
      ? {}
      : { OSDMAP_FLAGS: { severity, message: `${ceph.flags.join(',')} flag(s) set` } }),
    // OSDs that are out raise no check of their own.
    ...(hosts === 0
      ? {}
      : {
          OSD_DOWN: { severity, message: `${osds} osds down` },
          OSD_HOST_DOWN: { severity, message: `${hosts} host (${osds} osds) down` },
        }),
    ...(blockedPools(ceph, down).length === 0
      ? {}
      : { PG_AVAILABILITY: { severity, message: 'Reduced data availability: pgs inactive' } }),
    ...(ceph.isDegraded() ? { PG_DEGRADED: { severity, message: 'Degraded data redundancy' } } : {}),
  };
}

function countHosts({ nodes, osdStateOf }: Ceph, state: ReturnType<Ceph['osdStateOf']>): number {
  return nodes.filter((node) => osdStateOf(node) === state).length;
}

function status(call: Call) {
  const ceph = cephOf(call);
  const checks = Object.entries(healthChecks(ceph));
  const { down, nodes, pools, muted } = ceph;
  const severities = checks.flatMap(([name, { severity }]) => (muted.has(name) ? [] : [severity]));
  const pgs = pools.length * PGS_PER_POOL;
  const blocked = blockedPools(ceph, down().length).length * PGS_PER_POOL;
  const states = {
    'active+clean': ceph.isDegraded() ? 0 : pgs,
    'active+undersized+degraded': down().length > 0 ? pgs - blocked : 0,
    'undersized+degraded+peered': blocked,
    'active+recovering+degraded': down().length === 0 && ceph.isDegraded() ? pgs : 0,
  };
  return {
    fsid: '7c6e3b1a-0f5d-4a2e-9b8c-1d2e3f4a5b6c',
    health: {
      status: severities.find((each) => each === 'HEALTH_ERR') ?? severities[0] ?? 'HEALTH_OK',
      checks: Object.fromEntries(
        checks.map(([name, { severity, message }]) => [
          name,
          { severity, summary: { message, count: 1 }, detail: [{ message }], muted: muted.has(name) },
        ]),
      ),
      mutes: [...muted].map((code) => ({ code, sticky: false })),
    },
    quorum_names: ceph.monitors.filter(({ online }) => online).map(ceph.nameOf),
    monmap: { epoch: 3, mons: ceph.monitors.map((node, rank) => ({ rank, name: ceph.nameOf(node) })) },
    osdmap: {
      epoch: 100,
      num_osds: nodes.length * OSDS_PER_NODE,
      num_up_osds: countHosts(ceph, 'up') * OSDS_PER_NODE,
      num_in_osds: (nodes.length - countHosts(ceph, 'out')) * OSDS_PER_NODE,
      num_remapped_pgs: 0,
    },
    pgmap: {
      pgs_by_state: Object.entries(states).flatMap(([state, count]) =>
        count === 0 ? [] : [{ state_name: state, count }],
      ),
      num_pgs: pgs,
      num_pools: pools.length,
    },
  };
}

function poolList(call: Call) {
  return cephOf(call).pools.map(({ name, size, minSize }, index) => ({
    pool: index + 1,
    pool_name: name,
    type: 'replicated',
    size,
    min_size: minSize,
    pg_num: PGS_PER_POOL,
    pg_autoscale_mode: 'on',
    crush_rule: 0,
    crush_rule_name: 'replicated_rule',
  }));
}

/** Returns the OSD tree in ExtJS format: a root that contains each node with its OSDs. */
function osdTree(call: Call) {
  const { nodes, nameOf, osdStateOf } = cephOf(call);
  const hosts = nodes.map((node, index) => ({
    id: String(-2 - index),
    name: nameOf(node),
    type: 'host',
    leaf: 0,
    children: Array.from({ length: OSDS_PER_NODE }, (_, disk) => {
      const id = index * OSDS_PER_NODE + disk;
      return {
        id: String(id),
        name: `osd.${id}`,
        type: 'osd',
        host: nameOf(node),
        status: osdStateOf(node) === 'up' ? 'up' : 'down',
        in: osdStateOf(node) === 'out' ? 0 : 1,
        leaf: 1,
        device_class: 'ssd',
        total_space: OSD_BYTES,
      };
    }),
  }));
  return {
    root: { leaf: 0, children: [{ id: '-1', name: 'default', type: 'root', leaf: 0, children: hosts }] },
  };
}

/** The rules of the decompiled CRUSH map. */
function crushMap(call: Call): string {
  cephOf(call);
  const lines = [
    'id 0',
    'type replicated',
    'step take default',
    'step chooseleaf firstn 0 type host',
    'step emit',
  ];
  return `# rules\nrule replicated_rule {\n\t${lines.join('\n\t')}\n}\n\n# end crush map\n`;
}

export const cephRoutes: readonly Route[] = [
  get('/cluster/ceph/status', status, AUDIT_CEPH),
  get('/nodes/{node}/ceph/status', status, AUDIT_CEPH),
  get('/nodes/{node}/ceph/pool', poolList, AUDIT_CEPH),
  get('/nodes/{node}/ceph/osd', osdTree, AUDIT_CEPH),
  get('/nodes/{node}/ceph/crush', crushMap, AUDIT_CEPH),
  ...cephDaemonRoutes,
];
