import type { MaintainedNode, PreviewedGuest } from '../api/generated/node-maintenance.ts';
import { endsDrain, rebootsNodes } from '../api/maintenance-actions.ts';
import { isBeforeReboot, isInMaintenance } from '../api/node-states.ts';
import { isDraft, isSuspended } from '../api/suspension.ts';
import { asPhrase } from '../lib/text/sentence.ts';
import { guestsDueToReturn, type Homes } from '../maintenance/homes/guest-homes.ts';
import { areAllNodesDone } from '../maintenance/homes/last-round.ts';
import { activeNode } from '../maintenance/state/node-entries.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';
import type { GuestFate } from './cluster-view.ts';
import { movesGuest } from './guest-migrations.ts';
import { activityOf } from './maintenance-activity.ts';
import { shutDownVmids } from './maintenance-progress.ts';
import { describePause } from './readiness.ts';
import { isRunning } from './view-maintenance.ts';

/** Returns what a maintenance does with guests. The first fate that matches a guest is the most exact one. */
export function guestFates(maintenance: StoredMaintenance, now: number): readonly GuestFate[] {
  if (isDraft(maintenance)) return [];
  const { kind } = activityOf(maintenance);
  return [...failures(maintenance, now), ...intentions(maintenance)].map((fate) => ({
    ...fate,
    isDated: kind === 'Paused' || (kind === 'Waiting' && fate.from !== undefined),
  }));
}

/** Names the failure that delays a guest, on either way. The maintenance itself lists only its consequence, such as a cooldown. */
function failures(maintenance: StoredMaintenance, now: number): readonly GuestFate[] {
  const { status = {} } = maintenance;
  return (status.cooldowns ?? []).flatMap(({ vmid, until, failures: count }) => {
    if (areAllNodesDone(status) || count === 0 || Date.parse(until) <= now) return [];
    const from = status.history?.find((entry) => movesGuest(vmid, entry))?.source;
    const phrase = `has failed to migrate for ${nameOf(maintenance)}. It is not tried again before ${until}`;
    return { kind: 'Blocked', vmids: [vmid], ...(from && { from }), phrase, overrulesPolicy: true };
  });
}

function intentions(maintenance: StoredMaintenance): readonly GuestFate[] {
  const { metadata, spec, status = {} } = maintenance;
  const nodes = status.nodes ?? [];
  if (endsDrain(spec.action)) return nodes.flatMap((node) => requestedReturns(maintenance, node));
  const vmids = shutDownVmids(maintenance);
  const phrase = `is shut down for the reboot of ${status.reboot?.node} by the maintenance ${metadata.name}`;
  return [
    ...(vmids.length > 0 ? [{ kind: 'ShutDown', vmids, phrase, overrulesPolicy: true } as const] : []),
    ...nodes
      .filter((node) => awaitsDrain(node, maintenance))
      .flatMap((node) => departures(maintenance, node)),
    ...(areAllNodesDone(status) ? [] : returns(maintenance, activeNode(status))),
  ];
}

/** A drain that has failed still wants its node empty, whereas a reboot may have failed after its drain. */
function awaitsDrain(node: MaintainedNode, { spec }: StoredMaintenance): boolean {
  if (node.state === 'Failed') return !rebootsNodes(spec.action);
  return node.state === 'Waiting' || isBeforeReboot(node);
}

/** Names the maintenance at the end of a sentence. */
function nameOf(maintenance: StoredMaintenance): string {
  return `the maintenance ${maintenance.metadata.name}${isSuspended(maintenance) ? `, which is ${describePause(maintenance)}` : ''}`;
}

function departures(maintenance: StoredMaintenance, node: MaintainedNode): readonly GuestFate[] {
  const { spec, status } = maintenance;
  const { name: from, state, guests = [] } = node;
  const owner = nameOf(maintenance);
  const isReboot = rebootsNodes(spec.action);
  // A policy goes on balancing the nodes of a reboot that has not begun.
  const place = { from, overrulesPolicy: !isReboot || isRunning(maintenance) };
  const isImminent = state === 'Draining' && activityOf(maintenance).kind === 'Working';
  const verb = isImminent ? 'is about to leave' : 'has to leave';
  const leaving = { ...place, kind: 'Leaving', phrase: `${verb} ${from} for ${owner}` } as const;
  const blocked = (reason: string | undefined): GuestFate => ({
    ...place,
    kind: 'Blocked',
    phrase: `has to leave ${from} for ${owner}, but cannot${reason === undefined ? '' : `: ${asPhrase(reason)}`}`,
  });
  const previewed = ({ outcome, reason }: PreviewedGuest): GuestFate => {
    if (outcome !== 'Shutdown') return outcome === 'Blocked' ? blocked(reason) : leaving;
    return { ...place, kind: 'ShutDown', phrase: `is to be shut down for the reboot of ${from} by ${owner}` };
  };
  const listed = [
    ...guests.map(({ vmid, reason }) => ({
      ...(reason === undefined ? leaving : blocked(reason)),
      vmids: [vmid],
    })),
    ...(status?.preview?.guests ?? [])
      .filter((guest) => guest.node === from && state !== 'Drained')
      .map((guest) => ({ ...previewed(guest), vmids: [guest.vmid] })),
  ];
  // The status names only the first guests. A drain takes all others too, whereas a reboot leaves some in place.
  if (!isReboot) return state === 'Drained' ? [] : [...listed, leaving];
  const phrase = `is on ${from}, which is about to be rebooted by ${owner}`;
  return isInMaintenance(node) ? [...listed, { ...place, kind: 'Maintenance', phrase }] : listed;
}

function returns(maintenance: StoredMaintenance, turn: MaintainedNode | undefined): readonly GuestFate[] {
  const isImminent = turn?.state === 'Returning' && activityOf(maintenance).kind === 'Working';
  const verb = isImminent ? 'is about to return' : 'is waiting to return';
  return byHome(guestsDueToReturn(maintenance)).map(({ to, vmids }) => ({
    kind: 'Returning',
    vmids,
    to,
    phrase: `${verb} to ${to} for ${nameOf(maintenance)}`,
    overrulesPolicy: isRunning(maintenance),
  }));
}

function requestedReturns(maintenance: StoredMaintenance, node: MaintainedNode): readonly GuestFate[] {
  if (node.state !== 'Done') return returns(maintenance, node);
  return byHome(guestsDueToReturn(maintenance)).flatMap(({ to, vmids }) =>
    vmids.map((vmid): GuestFate => {
      const reason = node.guests?.find((guest) => guest.vmid === vmid)?.reason;
      const phrase = `was not brought back to ${to} by the maintenance ${maintenance.metadata.name}`;
      return {
        kind: 'Maintenance',
        vmids: [vmid],
        to,
        phrase: reason === undefined ? phrase : `${phrase}: ${asPhrase(reason)}`,
        overrulesPolicy: false,
      };
    }),
  );
}

function byHome(homes: Homes) {
  return [...Map.groupBy(homes.values(), ({ home }) => home)].map(([to, guests]) => ({
    to,
    vmids: guests.map(({ vmid }) => vmid),
  }));
}
