import { annotateCommand } from '../../api/annotate-command.ts';
import { OTHER_CLUSTER, SAME_CLUSTER } from '../../api/resource.ts';
import { OperatorError } from '../../lib/errors.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import {
  changeOfIdentity,
  describeChangeOfIdentity,
  isIdentityOf,
  type KnownCluster,
} from '../../proxmox/access/identity.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../resources/kinds.ts';

/** Decides what happens if stored records are about another cluster than the probed one. This file does no I/O. */

/**
 * Returns whether a PveCluster's records are about the probed cluster, or whether a user has given them up.
 * @param stored The identity of the records. It is undefined if there are none.
 * @throws OperatorError `ClusterChanged` if neither is the case
 */
export function fateOfRecords(
  { metadata }: StoredCluster,
  stored: string | undefined,
  probed: KnownCluster,
): 'Keep' | 'Discard' {
  if (stored === undefined || isIdentityOf(stored, probed)) return 'Keep';
  const change = changeOfIdentity(stored, probed.identity);
  if (metadata.annotations?.[OTHER_CLUSTER] === change) return 'Discard';
  throw new OperatorError(
    'ClusterChanged',
    `${describeChangeOfIdentity(stored, probed.identity)}, so nothing migrates. Do one of three things. 1. If the endpoints are wrong, correct them. ` +
      `2. If it is the same cluster, and only its name or CA has changed, run \`${answerCommand(metadata, SAME_CLUSTER, change)}\`. ` +
      "3. If it is another cluster, you can switch to it. That erases the PveCluster's history and its list of harmed guests. Policies keep their own histories. " +
      `To switch, run \`${answerCommand(metadata, OTHER_CLUSTER, change)}\`.`,
  );
}

/**
 * Rejects a migration or a maintenance that began on another cluster, because it can be followed only there.
 * @param work The work's identity, and a clause that says what is going on.
 * @throws OperatorError `ClusterChanged`
 */
export function rejectForeignWork(
  owner: StoredPolicy | StoredMaintenance,
  work: { readonly identity: string; readonly clause: string },
  cluster: KnownCluster,
): void {
  if (isIdentityOf(work.identity, cluster)) return;
  const {
    kind,
    metadata: { namespace },
    spec,
  } = owner;
  const { name } = spec.clusterRef;
  const command = answerCommand(
    { namespace, name },
    SAME_CLUSTER,
    changeOfIdentity(work.identity, cluster.identity),
  );
  throw new OperatorError(
    'ClusterChanged',
    `${describeChangeOfIdentity(work.identity, cluster.identity)}, and ${work.clause} in the former one. ` +
      `If it is the same cluster, and only its name or CA has changed, run \`${command}\`. ` +
      `If it is another cluster, point PveCluster '${name}' back, or delete this ${kind} and create it again.`,
  );
}

function answerCommand(
  { namespace, name }: { readonly namespace: string; readonly name: string },
  annotation: string,
  change: string,
): string {
  return annotateCommand(
    { resource: 'pve', namespace, names: [name] },
    { set: annotation, value: shellQuote(change) },
  );
}
