import type { MaintainedNode, NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { entryState } from '../../api/node-states.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { withNoGuestsReason } from '../../balancing/model/unavailable-targets.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { advise } from './advice.ts';
import { type Maintenance, type MaintenanceTerms, retryPhrase } from './maintenance.ts';

/** Decides what a rebooted node's defect means for the maintenance. `reboot/find-defects.ts` finds the defects. */

export type Defect = NonNullable<MaintainedNode['defect']>;

/** What is wrong with a node, as a phrase that follows the node's name. */
const DEFECT_PHRASES: Readonly<Record<Defect['kind'], string>> = {
  Reset: 'has reset itself since its reboot',
  StartsFail: 'has failed to start a guest since its reboot',
  GuestHarmed: 'has harmed a guest since its reboot',
  MigrationsFail: 'has failed to receive guests since its reboot',
};

/** Whether the user accepts that the node is worse than before its reboot. */
export function mayBeDegraded({ nodesThatMayBeDegraded = [] }: NodeMaintenanceSpec, node: string): boolean {
  return matchesAnyGlob(nodesThatMayBeDegraded, node);
}

/** Names the kernels before and after a node's reboot, so that an admin knows which one to go back to. */
export function describeKernels({ name, kernelBefore, kernelAfter }: MaintainedNode): string | undefined {
  if (kernelBefore === undefined && kernelAfter === undefined) return undefined;
  if (kernelBefore === kernelAfter) return `${name} has the kernel ${kernelAfter}, as before its reboot.`;
  return `The kernel of ${name} was ${kernelBefore ?? 'unknown'} before its reboot, and ${kernelAfter ?? 'unknown'} after it.`;
}

/**
 * Returns why no further node may start, if a rebooted node has a defect that the user has not accepted.
 *
 * @param next The node that would start. Its own defect does not count, because its reboot may bring the fix.
 */
export function whyDefective(
  { spec, status }: Pick<Maintenance, 'spec' | 'status'>,
  terms: MaintenanceTerms,
  next?: string,
): Wait | undefined {
  const [defectiveNode, ...others] = (status?.nodes ?? [])
    .filter(
      (node) =>
        node.name !== next && entryState(node) !== 'SkippedOffline' && !mayBeDegraded(spec, node.name),
    )
    .flatMap((node) => (node.defect ? [{ node, ...node.defect }] : []));
  if (!defectiveNode) return undefined;
  const { node, kind, vmid } = defectiveNode;
  const cause = present([
    `${node.name} ${DEFECT_PHRASES[kind]}${vmid === undefined ? '' : ` (guest ${vmid})`}, so no further node starts.`,
    describeKernels(node),
    others.length > 0 &&
      `Other nodes have defects too: ${abbreviateList(others.map((each) => each.node.name))}.`,
  ]).join(' ');
  const advice = present([
    `Repair ${node.name}, and then run ${retryPhrase(terms)}.`,
    advise(terms.program, 'AcceptDefect'),
  ]).join(' ');
  return { reason: 'NodeDegraded', cause, advice, stalled: true };
}

/** Returns why no further node may go down, if a rebooted node's failed starts may be hidden in tasks that are unread. */
export function whyDefectIsUnknown(
  { spec, status }: Pick<Maintenance, 'spec' | 'status'>,
  { taskReadFailures }: Pick<Inventory, 'taskReadFailures'>,
  next: string,
): Wait | undefined {
  const unreadNode = status?.nodes?.find(
    ({ name, watchTime }) =>
      name !== next && watchTime !== undefined && taskReadFailures.has(name) && !mayBeDegraded(spec, name),
  );
  if (!unreadNode) return undefined;
  const { name } = unreadNode;
  return {
    reason: 'NodeUnavailable',
    cause: `The tasks of ${name} could not be read, and may show that it fails to start guests: ${taskReadFailures.get(name)}.`,
    until: untilEvent('The maintenance waits until they can be read.'),
  };
}

/** Returns the entry with a new defect. A reset stays the defect, because a guest's start does not end it. */
export function withDefect(node: MaintainedNode, defect: Defect, watchTime = defect.time): MaintainedNode {
  return { ...node, watchTime, defect: node.defect?.kind === 'Reset' ? node.defect : defect };
}

/** Returns the cluster in which no guest is sent to a node with a defect, even an accepted one. */
export function withDefects(cluster: Cluster, entries: readonly MaintainedNode[] = []): Cluster {
  return withNoGuestsReason(cluster, 'Defect', (node) => {
    const { defect } = entries.find(({ name }) => name === node.name) ?? {};
    return defect && DEFECT_PHRASES[defect.kind];
  });
}

export function withoutDefect({ defect: _, ...node }: MaintainedNode): MaintainedNode {
  return node;
}

/** Returns the entry without what the node's last reboot has left there. */
export function withoutLastReboot(node: MaintainedNode): MaintainedNode {
  const {
    kernelBefore: _,
    kernelInstalled: __,
    kernelAfter: ___,
    missedGate: ____,
    ...entry
  } = withoutDefectCheck(withoutDefect(node));
  return entry;
}

/** Ends the check for defects once no node is left to protect. A power failure weeks later has nothing to do with the reboot. */
export function withoutDefectCheck(node: MaintainedNode): MaintainedNode {
  if (node.defect) return node;
  const { watchTime: _, isDegraded: __, ...rest } = node;
  return rest;
}
