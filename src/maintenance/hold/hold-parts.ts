import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { type Wait, withOthers } from '../../api/wait.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { REBOOT_POOL } from '../../proxmox/nodes/reboot-lock.ts';
import type { ProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';
import type { HoldWait, KubernetesShutdown } from '../state/kubernetes-shutdown.ts';
import type { BaseMaintenanceContext, MaintenanceContext } from '../state/maintenance-context.ts';
import { isAllowedOffline } from '../state/offline-nodes.ts';
import { asStalled } from '../state/stall.ts';
import { unlockCommands } from './foreign-lock.ts';
import { ownLockId } from './reboot-lock.ts';

/** Acquires and releases what a maintenance holds while it works on a node. */

/** How long a release may keep failing before it sets `Stalled`. */
const RELEASE_TIMEOUT_MS = 10 * 60_000;

const MAY_BE_LOCKED = `The pool ${REBOOT_POOL} may still lock the cluster.`;

/** Something that a maintenance changes for one node, and has to undo. It may keep a field in `status.hold`. */
interface HoldPart {
  readonly name: 'Lock' | 'Cordons';
  /**
   * Takes the next step towards holding the part for a reboot. It is called until it returns undefined, and again
   * in the preflight check. Absent if the part is acquired earlier.
   */
  acquire?(context: MaintenanceContext, facts: RebootNeeds): Promise<HoldWait | undefined>;
  /** Returns why the part is still held, if it is. It must be safe to call if nothing is held. */
  release(
    context: BaseMaintenanceContext,
    proxmox: ProxmoxCluster | undefined,
    inventory: Inventory | undefined,
  ): Promise<Wait | undefined>;
  /** Returns the commands that release the part by hand. Sends no request. */
  howToRelease(context: BaseMaintenanceContext): readonly string[];
}

type RebootNeeds = Pick<KubernetesShutdown, 'evictPods'>;

/** The parts in the order in which they are acquired. They are released in the opposite order. */
const HOLD_PARTS: readonly HoldPart[] = [
  // `holdLock` takes the lock before the drain, because its result decides the node's step.
  { name: 'Lock', release: releaseLock, howToRelease: () => [`${MAY_BE_LOCKED} ${howToUnlock()}`] },
  {
    name: 'Cordons',
    acquire: async (_, { evictPods }) => await evictPods?.(),
    release: releaseCordons,
    howToRelease: ({ host }) => host.cordons?.howToRelease() ?? [],
  },
];

/** Acquires the parts that a reboot needs, in their order. Returns what the first missing part waits for. */
export async function acquireHold(
  context: MaintenanceContext,
  facts: RebootNeeds,
): Promise<HoldWait | undefined> {
  for (const part of HOLD_PARTS) {
    const wait = await part.acquire?.(context, facts);
    if (wait) return wait;
  }
  return undefined;
}

export type ReleaseFailure = Wait & {
  /** Whether all other parts are released, and only the lock is left. */
  readonly isLockOnly: boolean;
};

/**
 * Releases all parts, and then removes `status.hold`. If something cannot be released, returns the reason and the
 * commands for a manual release.
 *
 * @param proxmox Undefined if there is no connection to the cluster.
 * @param inventory Used to find a lock that the status does not record.
 */
export async function releaseHold(
  context: BaseMaintenanceContext,
  proxmox: ProxmoxCluster | undefined,
  inventory?: Inventory,
): Promise<ReleaseFailure | undefined> {
  const failures: (Wait & Pick<HoldPart, 'name'>)[] = [];
  for (const { name, release } of HOLD_PARTS.toReversed()) {
    const why = await release(context, proxmox, inventory);
    if (why) failures.push({ ...why, name });
  }
  const [firstFailure, ...others] = failures;
  if (firstFailure) {
    const stalled = isReleaseOverdue(context) || failures.some((why) => why.stalled);
    const wait = withOthers(firstFailure, others);
    return {
      ...(stalled ? asStalled(wait) : wait),
      isLockOnly: failures.every(({ name }) => name === 'Lock'),
    };
  }
  context.scratch.releasingSince = undefined;
  await context.record.store(({ hold: _, ...status }) => status);
  await context.host.setHolding(false);
  return undefined;
}

/** Returns the commands that release all parts by hand. Sends no request. */
export function howToRelease(context: BaseMaintenanceContext): readonly string[] {
  return HOLD_PARTS.flatMap((part) => part.howToRelease(context));
}

/** Whether the release has kept failing for too long. The first call starts the timeout. */
export function isReleaseOverdue({ scratch, clock }: BaseMaintenanceContext): boolean {
  scratch.releasingSince ??= clock.monotonic();
  return clock.monotonic() - scratch.releasingSince >= RELEASE_TIMEOUT_MS;
}

/** Removes the lock if this maintenance holds it. Returns the reason if that fails. */
async function releaseLock(
  context: BaseMaintenanceContext,
  proxmox: ProxmoxCluster | undefined,
  inventory?: Inventory,
): Promise<Wait | undefined> {
  const { record, signal } = context;
  if (!record.status.hold && !inventory?.pools.includes(REBOOT_POOL)) return undefined;
  const failureWait = (cause: string): Wait => ({
    reason: 'ClusterHeld',
    cause: MAY_BE_LOCKED,
    advice: howToUnlock(inventory),
    details: asSentence(cause),
  });
  if (!proxmox) return failureWait('There is no connection to the cluster');
  try {
    const id = ownLockId(context, (await proxmox.readRebootLock(signal)) ?? '');
    if (id === undefined || (await proxmox.releaseRebootLock(id, signal))) return undefined;
    return failureWait('Proxmox refused to delete it');
  } catch (error) {
    if (!isOperatorError(error)) throw error;
    return failureWait(error.message);
  }
}

function howToUnlock(inventory?: Inventory): string {
  return `If its comment names this maintenance, remove it: ${unlockCommands(inventory?.cluster ?? { guests: [] })}.`;
}

export async function releaseCordons(
  { record, host, signal }: BaseMaintenanceContext,
  _: ProxmoxCluster | undefined,
  inventory: Inventory | undefined,
): Promise<Wait | undefined> {
  const { hold } = record.status;
  const isHostOff = hold && inventory && isAllowedOffline(record.object.spec, hold.node, inventory);
  const why = await host.cordons?.release(isHostOff === true, signal);
  if (!why && hold?.cordoned) await record.store(withoutCordons);
  return why;
}

export function withoutCordons(status: NodeMaintenanceStatus): NodeMaintenanceStatus {
  if (!status.hold) return status;
  const { cordoned: _, ...hold } = status.hold;
  return { ...status, hold };
}
