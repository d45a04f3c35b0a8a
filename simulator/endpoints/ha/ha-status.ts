import { type HaGuest, haGuests, usesHa } from '../../ha/service.ts';
import type { Cluster } from '../../world/cluster.ts';
import { serviceId } from '../../world/guest.ts';
import type { Node } from '../../world/node.ts';
import { clockOf } from '../../world/node.ts';
import { digestOf } from '../common/digest.ts';
import { AUDIT, type Call, get, type Route } from '../common/route.ts';
import { settingsOf } from './ha-resources.ts';

// How old the simulated HA heartbeat timestamps are. Real HA daemons write a timestamp every few seconds.
const REPORT_AGE_SECONDS = 3;

function reportTime(cluster: Cluster, node: Node): number {
  return (
    Math.floor(clockOf(node, node.online ? cluster.now() : node.offlineSince) / 1000) - REPORT_AGE_SECONDS
  );
}

function masterOf(cluster: Cluster): Node | undefined {
  return cluster.ha.master === undefined ? undefined : cluster.node(cluster.ha.master);
}

/**
 * GET /cluster/ha/status/manager_status: the raw state of the HA manager (CRM) and of each node's HA agent
 * (LRM) (docs/development/proxmox-api.md §4.11, §4.12).
 */
function managerStatus(call: Call) {
  const { cluster } = call;
  const quorum = { node: call.localNode.name, quorate: cluster.quorate ? '1' : '' };
  const master = masterOf(cluster);
  if (!usesHa(cluster) || !master) return { manager_status: {}, quorum };
  const nodes = [...cluster.nodes.values()];
  const requested = nodes.filter((node) => node.maintenanceMode);
  return {
    manager_status: {
      master_node: master.name,
      timestamp: reportTime(cluster, master),
      node_status: Object.fromEntries(nodes.map((node) => [node.name, node.haState])),
      service_status: Object.fromEntries(
        haGuests(cluster)
          .filter((guest) => isProcessed(guest))
          .map((guest) => [serviceId(guest), serviceStatus(guest)]),
      ),
      node_request:
        requested.length === 0
          ? undefined
          : Object.fromEntries(requested.map((node) => [node.name, { maintenance: 1 }])),
      disarm: cluster.ha.disarmed && { mode: cluster.ha.disarmed, state: 'disarmed' },
    },
    quorum,
    lrm_status: Object.fromEntries(nodes.map((node) => [node.name, agentStatus(cluster, node)])),
  };
}

// Whether the HA manager tracks the guest. It does not track resources in the `ignored` state.
function isProcessed(guest: HaGuest): boolean {
  return guest.service.resource.state !== 'ignored';
}

function serviceStatus(guest: HaGuest) {
  const { service } = guest;
  return {
    node: service.node,
    state: service.state,
    uid: digestOf(`${serviceId(guest)} ${service.state}`).slice(0, 22),
    running: guest.status === 'running' ? 1 : undefined,
    target: service.target,
    cmd: service.request && [service.request.command, service.request.target],
    maintenance_node: service.maintenanceNode,
  };
}

function agentStatus(cluster: Cluster, node: Node) {
  const inMaintenance = node.haState === 'maintenance';
  const disarmed = cluster.ha.disarmed !== undefined;
  return {
    mode: inMaintenance ? 'maintenance' : disarmed ? 'disarm' : node.agentMode,
    state: inMaintenance ? 'maintenance' : isActive(cluster, node) ? 'active' : 'wait_for_agent_lock',
    timestamp: reportTime(cluster, node),
    results: {},
  };
}

function isActive(cluster: Cluster, node: Node): boolean {
  return (
    node.online &&
    cluster.ha.disarmed === undefined &&
    haGuests(cluster).some((guest) => guest.service.node === node.name && isProcessed(guest))
  );
}

/** GET /cluster/ha/status/current: the HA status in human-readable form. */
function statusCurrent(call: Call) {
  const { cluster } = call;
  const quorum = {
    id: 'quorum',
    type: 'quorum',
    node: call.localNode.name,
    status: cluster.quorate ? 'OK' : 'No quorum on node!',
    quorate: cluster.quorate ? 1 : 0,
  };
  const master = masterOf(cluster);
  if (!usesHa(cluster) || !master) return [quorum];
  const time = reportTime(cluster, master);
  return [
    quorum,
    {
      id: 'master',
      type: 'master',
      node: master.name,
      status: `${master.name} (${master.online ? 'active' : 'old timestamp - dead?'}, ${formatCtime(time)})`,
      timestamp: time,
    },
    ...(call.profile.features.has('haAutoRebalance') ? [fencing(cluster, master)] : []),
    ...[...cluster.nodes.values()].map((node) => ({
      id: `lrm:${node.name}`,
      type: 'lrm',
      node: node.name,
      status: `${node.name} (${agentText(cluster, node)}, ${formatCtime(reportTime(cluster, node))})`,
      timestamp: reportTime(cluster, node),
    })),
    ...haGuests(cluster).map((guest) => service(call, guest)),
  ];
}

function fencing(cluster: Cluster, master: Node) {
  const { disarmed } = cluster.ha;
  return {
    id: 'fencing',
    type: 'fencing',
    node: master.name,
    status: disarmed === undefined ? 'armed (CRM watchdog active)' : `disarmed, resource mode: ${disarmed}`,
    'armed-state': disarmed === undefined ? 'armed' : 'disarmed',
    resource_mode: disarmed,
  };
}

function service(call: Call, guest: HaGuest) {
  const sid = serviceId(guest);
  const { node, resource } = guest.service;
  const state = isProcessed(guest) ? guest.service.state : 'ignored';
  const settings = settingsOf(call, resource);
  return {
    id: `service:${sid}`,
    type: 'service',
    sid,
    node,
    state,
    crm_state: isProcessed(guest) ? state : undefined,
    request_state: resource.state ?? 'started',
    status: `${sid} (${node}, ${state})`,
    max_restart: resource.maxRestart ?? 1,
    max_relocate: resource.maxRelocate ?? 1,
    failback: call.profile.features.has('haRules') ? Number(resource.failback ?? true) : undefined,
    group: settings.group,
    'auto-rebalance': settings['auto-rebalance'],
    comment: settings.comment,
  };
}

function agentText(cluster: Cluster, node: Node): string {
  if (!node.online) return 'old timestamp - dead?';
  if (node.haState === 'maintenance') return 'maintenance mode';
  return isActive(cluster, node) ? 'active' : 'idle';
}

/** Formats a time like `Sat Nov 22 12:00:00 2025`. */
function formatCtime(seconds: number): string {
  const [weekday = '', day = '', month = '', year = '', time = ''] = new Date(seconds * 1000)
    .toUTCString()
    .split(' ');
  return `${weekday.replace(',', '')} ${month} ${day.replace(/^0/, ' ')} ${time} ${year}`;
}

export const haStatusRoutes: readonly Route[] = [
  get('/cluster/ha/status/manager_status', managerStatus, { permission: AUDIT }),
  get('/cluster/ha/status/current', statusCurrent, { permission: AUDIT }),
];
