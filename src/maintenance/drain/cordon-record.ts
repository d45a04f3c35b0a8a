import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { NodeSource } from '../../kubernetes-nodes/access/node-access.ts';
import type { DrainTarget, DrainWait } from '../../kubernetes-nodes/drain/drain-node.ts';
import { describeWithin, nodeCommands } from '../../kubernetes-nodes/drain/release-advice.ts';
import { describeNode, isObjectName, ownsCordon } from '../../kubernetes-nodes/model/kubernetes-node.ts';
import { SKIP_REMEDIATION, skipRemediationFor } from '../../kubernetes-nodes/model/machine.ts';
import { present } from '../../lib/text/listing.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { retryCommand } from '../status/maintenance-conditions.ts';

/**
 * Records in `status.hold.cordoned` which Nodes a maintenance has cordoned in other Kubernetes clusters. A
 * restarted operator may have no credentials for such a cluster. The record lets it still report the cordons.
 */

/**
 * The maximum length of the message about nodes that are not released. The rest of a condition's message is
 * left for the lock, a failed host and the command to delete the maintenance.
 */
export const MAX_RELEASE_MESSAGE_LENGTH = 560;

export function withCordons(
  status: NodeMaintenanceStatus,
  targets: readonly DrainTarget[],
): NodeMaintenanceStatus {
  const { hold } = status;
  const known = hold?.cordoned ?? [];
  const added = targets
    .map(({ node }) => ({ cluster: node.cluster, name: node.name, uncordon: ownsCordon(node) }))
    .filter(
      (node) => node.cluster !== '' && !known.some((each) => describeNode(each) === describeNode(node)),
    );
  if (!hold || added.length === 0) return status;
  return {
    ...status,
    hold: { ...hold, cordoned: [...known, ...added].slice(0, MAINTENANCE_LIMITS['hold.cordoned']) },
  };
}

export function withoutCordons(status: NodeMaintenanceStatus): NodeMaintenanceStatus {
  if (!status.hold) return status;
  const { cordoned: _, ...hold } = status.hold;
  return { ...status, hold };
}

/** Reports the recorded Nodes that the operator can no longer access, with the commands to uncordon them. */
export function unreachableCordons(
  { status, metadata }: StoredMaintenance,
  sources: readonly NodeSource[],
): readonly DrainWait[] {
  const reachable = sources.flatMap((source) => (source.kind === 'Other' ? source.cluster : []));
  const lost = (status?.hold?.cordoned ?? []).filter(
    ({ cluster, name }) => !reachable.includes(cluster) && isObjectName(name),
  );
  if (lost.length === 0) return [];
  const confirm = metadata.deletionTimestamp === undefined && `Then confirm: \`${retryCommand(metadata)}\`.`;
  // The record does not name Machines, so the message can only say how to recognize them.
  const machines = `Also remove the annotation ${SKIP_REMEDIATION}=${skipRemediationFor(objectKey({ metadata }))} from any Machine there.`;
  const commands = describeWithin(MAX_RELEASE_MESSAGE_LENGTH - machines.length, lost, (some) =>
    [...Map.groupBy(some, ({ cluster }) => cluster)]
      .map(
        ([cluster, nodes]) =>
          `The operator has lost its access to the Kubernetes cluster '${cluster}', so release its nodes there: \`${nodeCommands(nodes)}\`.`,
      )
      .join(' '),
  );
  return [{ message: present([commands, machines, confirm]).join(' '), stalled: true }];
}
