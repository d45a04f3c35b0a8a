import { expect } from 'chai';
import fc from 'fast-check';
import type { NodeMaintenanceStatus } from '../../../src/api/generated/node-maintenance.ts';
import { isInMaintenance } from '../../../src/api/node-states.ts';
import type { FakeProxmoxCluster } from '../proxmox-cluster/fake-proxmox-cluster.ts';
import type { VirtualClock } from '../virtual-time/virtual-clock.ts';

/** A person who steps in while a maintenance is interrupted. */

const MINUTE_MS = 60_000;
export const MONTH_MS = 30 * 86_400_000;
/** A guest without `onboot` that the person creates and starts on the node in its turn. */
const STARTED = 901;
/** A guest of pve6 that the person moves to that node. It has no `onboot` either. */
const MOVED = 303;

export const meddling = fc.record({
  starts: fc.boolean(),
  moves: fc.boolean(),
  reboots: fc.constantFrom(true, true, true, false),
  /** The time until the maintenance continues. The node may still be shutting down, be off, or be back. */
  awayMs: fc.constantFrom(0, MINUTE_MS, 3 * MINUTE_MS, 20 * MINUTE_MS, MONTH_MS),
});

type Meddling = typeof meddling extends fc.Arbitrary<infer T> ? T : never;

/** Adds a guest that cannot leave its node, and that Proxmox does not start with it. */
export function addBoundGuest(proxmox: FakeProxmoxCluster, vmid: number, node: string): void {
  proxmox.addGuest(vmid, node);
  proxmox.withLocalDisks.add(vmid);
  proxmox.power.mayStop.set(vmid, 'ByHand');
}

/** Acts on the node whose turn it is, if any, and lets the time pass. Returns the node if the person has rebooted it. */
export async function meddle(
  { proxmox, clock }: { readonly proxmox: FakeProxmoxCluster; readonly clock: VirtualClock },
  { nodes = [] }: NodeMaintenanceStatus,
  { starts, moves, reboots, awayMs }: Meddling,
): Promise<string | undefined> {
  const { power } = proxmox;
  const node = nodes.find(isInMaintenance)?.name;
  const isUp = node !== undefined && !power.isDown(node) && !power.isShuttingDownGuests(node);
  if (isUp) {
    if (starts) addBoundGuest(proxmox, STARTED, node);
    const moved = proxmox.guests.get(MOVED);
    if (moves && moved) {
      moved.node = node;
      power.mayStop.set(MOVED, 'ByHand');
    }
    await clock.advance(MINUTE_MS / 4);
    if (reboots) power.rebootByHand(node);
  }
  await clock.advance(awayMs);
  return isUp && reboots ? node : undefined;
}

/** Expects that every guest runs, or else that the maintenance has not succeeded and names the guest. */
export function expectRunningOrNamed(proxmox: FakeProxmoxCluster, hasSucceeded: boolean, text: string): void {
  for (const { vmid } of [...proxmox.guests.values()].filter(({ status }) => status !== 'running')) {
    expect(hasSucceeded, `success although ${vmid} is down:\n${text}`).to.equal(false);
    expect(text).to.match(new RegExp(`\\b${vmid}\\b`));
  }
}
