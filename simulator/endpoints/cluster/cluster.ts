import { uidFrom } from '../../world/guest-identity.ts';
import { knownNodes, seesQuorum } from '../common/node-entry.ts';
import { AUDIT, AUDIT_NODE, type Call, get, type Route } from '../common/route.ts';

function status(call: Call) {
  const { cluster } = call;
  const nodes = knownNodes(call);
  // Without quorum, the responding node reports all other nodes as offline.
  const isOnline = (name: string) =>
    cluster.node(name).online && (seesQuorum(call) || name === call.localNode.name);
  const entries = nodes.map((node) => ({
    type: 'node',
    id: `node/${node.name}`,
    name: node.name,
    // A standalone node has the node ID 0.
    nodeid: nodes.length === 1 ? 0 : node.number,
    ip: node.ip,
    online: isOnline(node.name) ? 1 : 0,
    local: node === call.localNode ? 1 : 0,
    level: '',
  }));
  if (nodes.length === 1) return entries.map((entry) => ({ ...entry, ...clusterId(call) }));
  return call.shuffle([
    {
      type: 'cluster',
      id: 'cluster',
      name: cluster.scenario.cluster.name,
      version: cluster.corosync.version,
      nodes: nodes.length,
      quorate: seesQuorum(call) ? 1 : 0,
      ...clusterId(call),
    },
    ...entries,
  ]);
}

/** The online node with the lowest ID creates the cluster's ID, and only an updated node reports it (§4.2). */
function clusterId({ cluster, profile }: Call) {
  const leader = [...cluster.nodes.values()].find(({ online }) => online);
  if (cluster.quorate && leader?.profile.features.has('clusterId')) cluster.corosync.hasClusterId = true;
  if (!cluster.corosync.hasClusterId || !profile.features.has('clusterId')) return {};
  return { 'cluster-id': uidFrom(`${cluster.scenario.cluster.name} ${cluster.scenario.seed}`) };
}

/** GET /cluster/config/nodes: the nodes in corosync.conf. All values are strings. */
function members({ cluster, localNode }: Call) {
  // A standalone host has no corosync.conf.
  if (cluster.nodes.size === 1 || localNode.isolation === 'separated') return [];
  return [...cluster.nodes.values()].map(({ name, number, ip }) => ({
    node: name,
    name,
    nodeid: String(number),
    quorum_votes: '1',
    ring0_addr: ip,
  }));
}

function runsQDevice({ corosync }: Call['cluster'], node: string): boolean {
  return corosync.qdevice === 'running' && !corosync.stoppedOn?.includes(node);
}

/** GET /cluster/config/qdevice: empty unless a QDevice is running (docs/development/proxmox-api.md §14.6). */
function qdevice({ cluster, localNode }: Call) {
  if (!runsQDevice(cluster, localNode.name)) return {};
  return {
    Model: 'Net',
    Algorithm: cluster.nodes.size % 2 === 0 ? 'Fifty-Fifty split' : 'LMS',
    State: 'Connected',
    'QNetd host': '192.0.2.250:5403',
    'Tie-breaker': 'Node with lowest node ID',
  };
}

/**
 * GET /nodes/{node}/report. Only three parts are simulated: the host name, the member list from `pvecm
 * status`, and corosync.conf's quorum section.
 */
function report({ cluster, node }: Call): string {
  const algorithm = cluster.nodes.size % 2 === 0 ? 'ffsplit' : 'lms';
  const device = `  device {\n    model: net\n    net {\n      algorithm: ${algorithm}\n    }\n  }\n`;
  const quorum = `quorum {\n${cluster.corosync.qdevice === 'none' ? '' : device}  provider: corosync_votequorum\n}`;
  const rows = [...cluster.nodes.values()]
    .filter(({ online }) => online)
    .map(({ name, number, ip }) => {
      const flags = runsQDevice(cluster, name) ? 'A,V,NMW' : 'NR';
      return `0x${number.toString(16).padStart(8, '0')}          1 ${flags.padStart(10)} ${ip}\n`;
    });
  return `\n# hostname\n${node.name}\n\n# pvecm status\n${rows.join('')}\n# cat /etc/pve/corosync.conf 2>/dev/null\n${quorum}\n\n# ha-manager status\n`;
}

export const clusterRoutes: readonly Route[] = [
  get('/nodes/{node}/report', report, { permission: AUDIT_NODE }),
  get('/cluster/config/nodes', members, { permission: AUDIT }),
  get('/cluster/config/qdevice', qdevice, { permission: AUDIT }),
  get('/cluster/status', status, { permission: AUDIT }),
];
