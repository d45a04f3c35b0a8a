import type { PastReboot } from '../../api/generated/pve-cluster.ts';
import { descending } from '../../lib/collections.ts';
import type { NodeKernels } from '../../proxmox/nodes/reboot.ts';

/**
 * Remembers a node's reboot for a kernel beyond the command that made it, because Proxmox does not report a pinned
 * kernel (docs/development/decisions/cluster-history.md#tried-kernels). Reboots are listed newest first.
 */

function lastKernelReboot(reboots: readonly PastReboot[], node: string): PastReboot | undefined {
  return reboots.find((reboot) => reboot.node === node && reboot.kernelInstalled !== undefined);
}

/** Whether the node has a newer kernel than it runs, and its last reboot was not for that kernel. */
export function hasUntriedKernel(
  { running, newest }: NodeKernels,
  lastReboot: Pick<PastReboot, 'kernelInstalled'> | undefined,
): boolean {
  return newest !== running && newest !== lastReboot?.kernelInstalled;
}

/** Whether the node runs an older kernel, although it has been rebooted since its newest kernel was installed. */
export function hasTriedKernel(reboots: readonly PastReboot[], node: string, kernels: NodeKernels): boolean {
  return kernels.running !== kernels.newest && !hasUntriedKernel(kernels, lastKernelReboot(reboots, node));
}

/** Returns the reboots that a history keeps. A node's last reboot outlasts newer entries if it has booted an old kernel. */
export function keptReboots(reboots: readonly PastReboot[], limit: number): readonly PastReboot[] {
  const isNeeded = (reboot: PastReboot) =>
    reboot === lastKernelReboot(reboots, reboot.node) && reboot.kernel !== reboot.kernelInstalled;
  const keptEntries = reboots.toSorted(descending((reboot) => Number(isNeeded(reboot)))).slice(0, limit);
  return reboots.filter((reboot) => keptEntries.includes(reboot));
}

/**
 * Says how to make a node boot its newest kernel. A user may have pinned the old kernel because the new kernel is bad.
 *
 * @param howToReboot A clause in the imperative.
 */
export function adviseOnOldKernel(node: string, howToReboot = 'reboot that node without --only-if'): string {
  return `If you have pinned the old kernel, nothing is wrong. Otherwise, \`proxmox-boot-tool refresh\` on ${node} shows the cause. To try the new kernel, fix that cause or run \`proxmox-boot-tool kernel unpin\` there, and then ${howToReboot}.`;
}

export function describeTriedKernel(node: string, { running, newest }: NodeKernels): string {
  return `${node} runs ${running}, although it has already rebooted for ${newest}, so it is skipped until a newer kernel arrives. ${adviseOnOldKernel(node)}`;
}
