import { takeOver } from '../guests/start.ts';
import type { Cluster } from '../world/cluster.ts';
import type { Guest } from '../world/guest.ts';
import type { Node } from '../world/node.ts';
import type { Service } from '../world/service.ts';
import { isEvacuating } from './agent-shutdown.ts';
import { updateNodeStates } from './node-states.ts';
import { availableNodes, selectNode } from './placement.ts';
import { rebalance } from './rebalance.ts';
import { commandFor, queueMove } from './requests.ts';
import { enterState, haGuests, hasExhaustedRestarts, serviceOf } from './service.ts';

/** PVE's default for `max_relocate`. */
const DEFAULT_MAX_RELOCATE = 1;

/**
 * Runs one iteration of the HA manager (CRM). The manager updates the node states, handles move requests, and
 * decides the next step for every service (docs/development/proxmox-api.md §6.4, §10). A service is an
 * HA-managed guest. Without quorum, the manager does nothing.
 */
export function managerRound(cluster: Cluster): void {
  const { ha } = cluster;
  const guests = haGuests(cluster);
  const unavailable = [...cluster.nodes.values()].some((node) => node.haState !== 'online');
  if (guests.length === 0 && !unavailable && ![...cluster.nodes.values()].some(needsAttention)) return;
  if (!cluster.quorate) return;
  if (ha.master === undefined || !cluster.node(ha.master).online) {
    ha.master = [...cluster.nodes.values()].find((node) => node.online)?.name;
  }
  updateNodeStates(cluster);
  for (const { guest, target } of ha.requests.splice(0)) queueMove(cluster, guest, target);
  if (ha.disarmed === undefined) rebalance(cluster);
  // Repeat until no state changes, because one decision may affect services that were already processed.
  while (guests.map((guest) => stepService(cluster, guest)).includes(true));
}

function stepService(cluster: Cluster, guest: Guest): boolean {
  const service = serviceOf(cluster, guest);
  if (!service) return false;
  const { state } = service;
  decide(cluster, guest, service);
  return service.state !== state;
}

function needsAttention(node: Node): boolean {
  return !node.online || isEvacuating(node);
}

function decide(cluster: Cluster, guest: Guest, service: Service): void {
  if (cluster.ha.disarmed === 'freeze') {
    if (service.state === 'started' || service.state === 'stopped') enterState(cluster, service, 'freeze');
    return;
  }
  const { agentMode } = cluster.node(service.node);
  if (agentMode === 'restart' && ['started', 'stopped', 'request_stop'].includes(service.state)) {
    enterState(cluster, service, 'freeze');
    return;
  }
  readQueuedStop(service);
  switch (service.state) {
    case 'error':
      if (service.resource.state !== 'disabled') break;
      service.failedNodes = [];
      enterState(cluster, service, 'request_stop');
      break;
    case 'freeze':
      if (agentMode === 'active')
        enterState(cluster, service, wantsToRun(service) ? 'started' : 'request_stop');
      break;
    case 'request_start':
      if (guest.status !== 'stopped') enterState(cluster, service, 'started');
      break;
    case 'request_stop':
      if (guest.status === 'stopped') enterState(cluster, service, 'stopped');
      break;
    case 'stopped':
      if (!startMove(cluster, service) && wantsToRun(service)) enterState(cluster, service, 'request_start');
      break;
    case 'started':
      decideStarted(cluster, guest, service);
      break;
    case 'migrate':
    case 'relocate':
      settleMove(cluster, guest, service);
      break;
    case 'recovery':
      recover(cluster, guest, service);
      break;
  }
}

/** A queued stop changes the requested state of a started service, and is dropped for a stopped one. It waits in other states. */
function readQueuedStop(service: Service): void {
  if (!service.isStopQueued || !['started', 'request_start', 'stopped'].includes(service.state)) return;
  service.isStopQueued = false;
  if (service.state !== 'stopped') service.resource = { ...service.resource, state: 'stopped' };
}

function wantsToRun(service: Service): boolean {
  const { state } = service.resource;
  return state === undefined || state === 'started' || state === 'enabled';
}

function decideStarted(cluster: Cluster, guest: Guest, service: Service): void {
  // Update the recorded node, in case the guest was moved outside of HA.
  if (guest.node !== service.node) service.node = guest.node;
  if (!wantsToRun(service)) {
    enterState(cluster, service, 'request_stop');
    return;
  }
  if (!cluster.node(service.node).online) return;
  if (service.request) {
    startMove(cluster, service);
    return;
  }
  const isOutOfRestarts = hasExhaustedRestarts(service);
  if (isOutOfRestarts) {
    service.failedStarts = 0;
    service.failedNodes = [...service.failedNodes, service.node];
    if (service.failedNodes.length > (service.resource.maxRelocate ?? DEFAULT_MAX_RELOCATE)) {
      enterState(cluster, service, 'error');
      return;
    }
  }
  const node = selectNode(cluster, guest, isOutOfRestarts ? service.failedNodes : []);
  if (node === service.maintenanceNode) service.maintenanceNode = undefined;
  if (node === undefined || node === service.node) return;
  // HA forgets the node that a guest has left for a maintenance once it moves that guest on by its own choice.
  service.maintenanceNode = cluster.node(service.node).haState === 'maintenance' ? service.node : undefined;
  enterState(cluster, service, commandFor(guest), { target: node });
}

/**
 * Starts a requested move, unless the target is unavailable or the guest is already there. Returns whether it
 * started.
 */
function startMove(cluster: Cluster, service: Service): boolean {
  const { request, node } = service;
  service.request = undefined;
  if (!request || request.target === node || !availableNodes(cluster).includes(request.target)) return false;
  enterState(cluster, service, request.command, { target: request.target });
  return true;
}

function settleMove(cluster: Cluster, guest: Guest, service: Service): void {
  const { worker, node, target } = service;
  const next = wantsToRun(service) ? 'started' : 'request_stop';
  if (!worker) {
    // The agent has not started the move yet. Cancel it if the target has gone offline.
    if (target !== undefined && !cluster.node(target).online) enterState(cluster, service, next);
    return;
  }
  if (worker.exitStatus === undefined) return;
  const expected = guest.node === node || guest.node === target;
  enterState(cluster, service, expected ? next : 'error', { node: guest.node });
}

/** Recovers a service from a fenced node by assigning it to another node. */
function recover(cluster: Cluster, guest: Guest, service: Service): void {
  const node = selectNode(cluster, guest);
  if (node === undefined) return;
  takeOver(cluster, guest, node);
  enterState(cluster, service, wantsToRun(service) ? 'started' : 'request_stop', { node });
}
