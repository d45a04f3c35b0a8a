import { activeManager, blockedPools, type Ceph, hasMonitorQuorum, OSDS_PER_NODE } from '../../world/ceph.ts';
import { serverError } from '../common/api-error.ts';
import { AUDIT, type Call, get, type Route } from '../common/route.ts';

export const AUDIT_CEPH = { permission: { path: '/', anyOf: ['Sys.Audit', 'Datastore.Audit'] } };

/**
 * Returns Ceph's state. Throws PVE's error if the node has no Ceph (docs/development/proxmox-api.md §14.5).
 */
export function cephOf({ cluster: { ceph }, node }: Call): Ceph {
  if (ceph?.nodes.includes(node)) return ceph;
  throw serverError('binary not installed: /usr/bin/ceph-mon');
}

/** Like `cephOf`, for a command that Ceph's active manager answers. Without a manager, the command times out. */
export function cephWithManager(call: Call): Ceph {
  const ceph = cephOf(call);
  if (activeManager(ceph)) return ceph;
  throw serverError('got timeout');
}

function monitors(call: Call) {
  const ceph = cephOf(call);
  return ceph.monitors.map((node, rank) => ({
    name: ceph.nameOf(node),
    host: node.name,
    rank,
    ...(node.online ? { state: 'running', quorum: 1 } : { state: 'stopped' }),
  }));
}

/** Lists the metadata servers. The first one that is up is active. */
function metadataServers(call: Call) {
  const ceph = cephOf(call);
  const active = ceph.metadataServers.find(({ online }) => online);
  return ceph.metadataServers.map((node) => ({
    name: ceph.nameOf(node),
    host: node.name,
    state: node === active ? 'up:active' : node.online ? 'up:standby' : 'stopped',
  }));
}

function managers(call: Call) {
  const ceph = cephOf(call);
  const active = activeManager(ceph);
  return ceph.managers.map((node) => ({
    name: ceph.nameOf(node),
    host: node.name,
    state: node === active ? 'active' : active && node.online ? 'standby' : 'stopped',
  }));
}

function metadata(call: Call) {
  const byId = (daemons: readonly { name: string; host: string }[]) =>
    Object.fromEntries(daemons.map(({ name, host }) => [`${name}@${host}`, { name, hostname: host }]));
  const osd = cephOf(call).nodes.flatMap(({ name }, index) =>
    Array.from({ length: OSDS_PER_NODE }, (_, disk) => ({
      id: index * OSDS_PER_NODE + disk,
      hostname: name,
    })),
  );
  return { node: {}, mgr: {}, mon: byId(monitors(call)), mds: byId(metadataServers(call)), osd };
}

/** Reports whether one Ceph daemon can be stopped safely, like Ceph's `ok-to-stop` commands. */
function commandSafety(call: Call) {
  const ceph = cephOf(call);
  const id = call.parameters.text('id');
  const others = (nodes: Ceph['nodes']) =>
    nodes.filter((node) => node.online && ceph.nameOf(node) !== id).length;
  const respond = (safe: boolean, objection: string) => ({ safe, status: safe ? 'safe to stop' : objection });
  switch (call.parameters.text('service')) {
    case 'mon':
      return respond(hasMonitorQuorum(ceph, others(ceph.monitors)), 'too few monitors would be left');
    case 'mds':
      return respond(others(ceph.metadataServers) > 0, 'no standby is left');
    default: {
      const missing = Math.max(ceph.down().length, Number(ceph.isDegraded()));
      const safe = blockedPools(cephWithManager(call), missing + 1).length === 0;
      return safe ? { safe } : { safe, status: 'PGs would become inactive' };
    }
  }
}

export const cephDaemonRoutes: readonly Route[] = [
  get('/cluster/ceph/metadata', metadata, AUDIT_CEPH),
  get('/nodes/{node}/ceph/mon', monitors, AUDIT_CEPH),
  get('/nodes/{node}/ceph/mgr', managers, AUDIT_CEPH),
  get('/nodes/{node}/ceph/mds', metadataServers, AUDIT_CEPH),
  get('/nodes/{node}/ceph/cmd-safety', commandSafety, {
    permission: AUDIT,
    parameters: {
      action: { type: 'string', values: ['stop'] },
      service: { type: 'string', values: ['osd', 'mon', 'mds'] },
      id: { type: 'string' },
    },
  }),
];
