import { blockedPools, type Ceph, countHosts, OSDS_PER_NODE } from '../../world/ceph.ts';
import { healthChecks } from '../../world/ceph-health.ts';
import { type Call, get, type Route } from '../common/route.ts';
import { AUDIT_CEPH, cephDaemonRoutes, cephOf, cephWithManager } from './ceph-daemons.ts';

const PGS_PER_POOL = 32;
const OSD_BYTES = 2 * 1024 ** 4;

/** The checks and flags that Proxmox's own rolling restart ignores (docs/development/proxmox-api.md §14.5). */
const HARMLESS_CHECKS =
  /^(?:AUTH_INSECURE_.*|MON_CLOCK_SKEW|RECENT_CRASH|TELEMETRY_CHANGED|LARGE_OMAP_OBJECTS|PG_NOT_(?:DEEP_)?SCRUBBED|BLUESTORE_(?:BLUEFS_OVERSIZED|DISK_SIZE_MISMATCH|SLOW_OP_ALERT))$/;
const HARMLESS_FLAGS = ['noout', 'noscrub', 'nodeep-scrub', 'nosnaptrim', 'noautoscale', 'notieragent'];

/** Says for each type of daemon whether a health check stops Proxmox's own rolling restart. */
function blockedRestarts({ flags, mutes }: Ceph, check: string) {
  const blocksOsds =
    check === 'OSDMAP_FLAGS'
      ? flags.some((flag) => !HARMLESS_FLAGS.includes(flag))
      : !HARMLESS_CHECKS.test(check) && !mutes.has(check);
  const others = Number(blocksOsds && check !== 'OSDMAP_FLAGS' && check !== 'MGR_DOWN');
  return { osd: Number(blocksOsds), mon: others, mgr: others, mds: others };
}

function status(call: Call) {
  const ceph = cephOf(call);
  const checks = Object.entries(healthChecks(ceph));
  const { down, nodes, pools, mutes } = ceph;
  const severities = checks.flatMap(([name, { severity }]) => (mutes.has(name) ? [] : [severity]));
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
        checks.map(([name, { severity, message, count, hasDetail = true }]) => [
          name,
          {
            severity,
            summary: { message, count },
            detail: hasDetail ? [{ message }] : [],
            muted: mutes.has(name),
            'blocks-restart': call.profile.features.has('cephRestartVerdicts')
              ? blockedRestarts(ceph, name)
              : undefined,
          },
        ]),
      ),
      mutes: [...mutes].map(([code, { isSticky, count, summary, endTime }]) => ({
        code,
        sticky: isSticky,
        count,
        summary,
        ttl: endTime === undefined ? undefined : new Date(endTime).toISOString().replace('Z', '000+0000'),
      })),
    },
    quorum_names: ceph.monitors.filter(({ online }) => online).map(ceph.nameOf),
    monmap: { epoch: 3, mons: ceph.monitors.map((node, rank) => ({ rank, name: ceph.nameOf(node) })) },
    osdmap: {
      epoch: ceph.osdMapEpoch,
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
  const { nodes, nameOf, osdStateOf } = cephWithManager(call);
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
