import { REBOOT } from '../../api/resource.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { REBOOT_POOL } from '../../proxmox/nodes/reboot-lock.ts';
import type { ProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';
import { isAllowedOffline } from '../state/candidates.ts';
import { unlockCommands } from '../state/foreign-lock.ts';
import type { BaseMaintenanceContext } from '../state/maintenance-context.ts';
import type { WaitReason } from '../state/obstacles.ts';
import { ownLockId } from '../state/reboot-lock.ts';
import { withoutCordons } from './cordon-record.ts';
import { releaseKubernetesNodes } from './kubernetes-drain.ts';

/**
 * Releases what a maintenance holds while it works on a node: the Proxmox cluster's reboot lock, and the
 * cordons of Kubernetes nodes.
 */

/** How long a release may keep failing before it sets `Stalled`. */
const RELEASE_TIMEOUT_MS = 10 * 60_000;

export interface ReleaseFailure extends WaitReason {
  /** Whether all cordons are released, and only the lock is left. */
  readonly isLockOnly: boolean;
}

/**
 * Releases the cordons and the reboot lock, then removes `status.hold` and the finalizer. If something cannot
 * be released, returns the reason and the commands for a manual release.
 *
 * @param proxmox Undefined if there is no connection to the cluster.
 * @param inventory Used to find a lock that the status does not record.
 */
export async function releaseHold(
  context: BaseMaintenanceContext,
  proxmox: ProxmoxCluster | undefined,
  inventory?: Inventory,
): Promise<ReleaseFailure | undefined> {
  const { record, signal } = context;
  const { hold } = record.status;
  const isHostOff = hold && inventory && isAllowedOffline(record.object.spec, hold.node, inventory);
  const cordons = await releaseKubernetesNodes(context, record.object, signal, isHostOff);
  if (!cordons && hold?.cordoned) await record.store(withoutCordons);
  const failures = [cordons, await releaseLock(context, proxmox, inventory)].filter(
    (why) => why !== undefined,
  );
  const [first] = failures;
  if (first) {
    const stalled = isReleaseOverdue(context) || failures.some((why) => why.stalled);
    const message = failures.map((why) => why.message).join(' ');
    return { reason: first.reason, message, stalled, isLockOnly: !cordons };
  }
  context.memory.releasingSince = undefined;
  await record.store(({ hold: _, ...status }) => status);
  if (record.object.metadata.deletionTimestamp === undefined) await record.setFinalizer(REBOOT, false);
  return undefined;
}

/** Whether the release has kept failing for too long. The first call starts the timeout. */
export function isReleaseOverdue({
  memory,
  clock,
}: Pick<BaseMaintenanceContext, 'memory' | 'clock'>): boolean {
  memory.releasingSince ??= clock.monotonic();
  return clock.monotonic() - memory.releasingSince >= RELEASE_TIMEOUT_MS;
}

/** Removes the lock if this maintenance holds it. Returns the reason if that fails. */
async function releaseLock(
  context: BaseMaintenanceContext,
  proxmox: ProxmoxCluster | undefined,
  inventory?: Inventory,
): Promise<WaitReason | undefined> {
  const { record, signal } = context;
  if (!record.status.hold && !inventory?.pools.includes(REBOOT_POOL)) return undefined;
  const failed = (cause: string): WaitReason => ({
    reason: 'ClusterHeld',
    message: `${howToUnlock(inventory)} ${asSentence(cause)}`,
  });
  if (!proxmox) return failed('The operator has no connection to the cluster');
  try {
    const id = ownLockId(context, (await proxmox.readRebootLock(signal)) ?? '');
    if (id === undefined || (await proxmox.releaseRebootLock(id, signal))) return undefined;
    return failed('Proxmox did not let the operator delete it');
  } catch (error) {
    if (!isOperatorError(error)) throw error;
    return failed(error.message);
  }
}

export function howToUnlock(inventory?: Inventory): string {
  return `The pool ${REBOOT_POOL} may still lock the cluster. If its comment names this maintenance, remove it: ${unlockCommands(inventory?.cluster ?? { guests: [] })}.`;
}
