import { type ConditionUpdate, failedConditions, findCondition } from '../../../api/condition-updates.ts';
import { outcomeOfError } from '../../../api/error-outcomes.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import { manualUrl } from '../../../lib/manual.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { notQuorate } from '../../../migrations/quorum.ts';
import {
  ADVICE_FOR_A_COPY,
  type ClusterIdentity,
  isIdentityOf,
  keyIn,
} from '../../../proxmox/access/identity.ts';
import { describeMissing } from '../../../proxmox/access/missing-privileges.ts';
import type { ClusterProbe } from '../../../proxmox/access/probe.ts';
import { expiresSoon } from '../../../proxmox/access/token-expiry.ts';
import { isInUse, type StoredCluster } from '../../../resources/kinds.ts';
import { compareAge } from '../../coordination/cluster-locks.ts';

/**
 * Builds the conditions of a PveCluster after a successful or failed probe. A failed probe changes neither
 * the `IdentityProven` condition nor `status.identity`.
 */

const UNVERIFIED =
  'WARNING: its certificate is not verified (`spec.tls.insecureSkipVerify`), so an attacker on the network can read the credentials: set `spec.tls.caRef` or `spec.tls.fingerprints` instead.';

/** The condition types of a PveCluster in addition to `Ready`, `Reconciling` and `Stalled`. */
export const CLUSTER_CONDITION_TYPES = ['Reachable', 'Authorized', 'Quorate', 'IdentityProven'] as const;

/** Why a reachable cluster cannot be used. */
interface ClusterProblem {
  readonly reason: 'Forbidden' | 'NotQuorate' | 'DuplicateCluster';
  readonly message: string;
}

export function clusterProblemOf(
  name: string,
  probe: ClusterProbe,
  older: string | undefined,
): ClusterProblem | undefined {
  if (probe.missingPrivileges.length > 0) {
    return { reason: 'Forbidden', message: describeMissing(probe.missingPrivileges) };
  }
  if (older !== undefined) {
    return {
      reason: 'DuplicateCluster',
      message:
        `PveCluster '${name}' is ignored, because the cluster of the older PveCluster '${older}' has the same name and CA. ${ADVICE_FOR_A_COPY} ` +
        `If both are the same cluster, delete '${name}', and create the policies of '${name}' again for '${older}'. To use '${name}', delete '${older}' instead, which erases its history.`,
    };
  }
  return probe.quorate
    ? undefined
    : { reason: 'NotQuorate', message: `${notQuorate().message}.${nameOfflineNodes(probe)}` };
}

/** Returns a sentence with a leading space, or an empty text if every node is online. */
function nameOfflineNodes({ offlineNodes }: ClusterProbe): string {
  return offlineNodes.length === 0 ? '' : ` Offline: ${abbreviateList(offlineNodes)}.`;
}

/** Risks that do not prevent the cluster from being used. */
export interface Warnings {
  /** Whether the endpoints' certificates are accepted without verification. */
  readonly unverified: boolean;
  /** A warning if the Secret does not specify which certificates to trust. */
  readonly unbound: string | undefined;
  /** When the token expires, on Proxmox's clock. */
  readonly tokenExpiresAt?: number | undefined;
}

export function probedConditions(
  probe: ClusterProbe,
  problem: ClusterProblem | undefined,
  warnings: Warnings,
): readonly ConditionUpdate[] {
  const { total, online } = probe.nodes;
  const summary = `Proxmox VE ${probe.version}, ${online} of ${total} nodes online.${nameOfflineNodes(probe)}`;
  // A lost quorum does not set `Stalled`, because it can return by itself. The other problems need a user.
  const isStalled = problem !== undefined && problem.reason !== 'NotQuorate';
  return [
    problem
      ? { type: 'Ready', status: 'False', ...problem }
      : { type: 'Ready', status: 'True', reason: 'Succeeded', message: summary },
    isStalled ? { type: 'Stalled', status: 'True', ...problem } : { type: 'Stalled', status: 'Absent' },
    { type: 'Reconciling', status: 'Absent' },
    reachable(summary, warnings.unverified),
    authorized(probe, warnings),
    probe.quorate
      ? { type: 'Quorate', status: 'True', reason: 'Quorate', message: 'The cluster has a quorum.' }
      : { type: 'Quorate', status: 'False', reason: 'NotQuorate', message: 'The cluster has no quorum.' },
    identityProven(probe),
  ];
}

function authorized(
  { missingPrivileges, rebootsWithoutLock, proxmoxTime }: ClusterProbe,
  { unbound, tokenExpiresAt }: Warnings,
): ConditionUpdate {
  const type = 'Authorized';
  if (missingPrivileges.length > 0)
    return { type, status: 'False', reason: 'Forbidden', message: describeMissing(missingPrivileges) };
  const message = rebootsWithoutLock
    ? `The credentials may balance and reboot nodes, but lack Pool.Allocate on /pool, so two maintenances can drain at the same time: see ${manualUrl('docs/guides/maintenance.md')}.`
    : 'The credentials have all needed privileges.';
  if (tokenExpiresAt !== undefined && expiresSoon(tokenExpiresAt, proxmoxTime)) {
    const expiry = `The token expires at ${formatTime(tokenExpiresAt)}: put a new one into the Secret, as \`kubectl cslb init HOST --replace-token\` does.`;
    const withUnbound = unbound === undefined ? expiry : `${expiry} WARNING: ${unbound}`;
    return { type, status: 'True', reason: 'TokenExpiring', message: withUnbound };
  }
  return unbound === undefined
    ? { type, status: 'True', reason: 'Authorized', message }
    : { type, status: 'True', reason: 'SecretUnbound', message: `${message} WARNING: ${unbound}` };
}

function identityProven({ identity, identityProven }: ClusterProbe): ConditionUpdate {
  const type = 'IdentityProven';
  if (identityProven) {
    const message = `The endpoint has a certificate of the cluster ${identity}.`;
    return { type, status: 'True', reason: 'IdentityProven', message };
  }
  return {
    type,
    status: 'False',
    reason: 'IdentityUnproven',
    message: `The endpoint claims to be the cluster ${identity}, but that cluster's own CA did not sign its certificate. Policies of other namespaces may migrate guests of the same cluster at the same time: keep all policies for it in this namespace.`,
  };
}

export function failedProbeConditions(error: unknown, unverified: boolean): readonly ConditionUpdate[] {
  const outcome = outcomeOfError(error);
  const { reason, message } = outcome;
  const hasResponded = isOperatorError(error, 'Unauthorized', 'Forbidden');
  const isUnreachable = isOperatorError(error, 'Unreachable', 'DeadlineExceeded', 'CertificateUntrusted');
  const isRejected = hasResponded || isOperatorError(error, 'CredentialsInvalid', 'CredentialsNotFound');
  return [
    ...failedConditions(outcome, []),
    hasResponded
      ? reachable('An endpoint of the cluster responds.', unverified)
      : { type: 'Reachable', status: isUnreachable ? 'False' : 'Unknown', reason, message },
    { type: 'Authorized', status: isRejected ? 'False' : 'Unknown', reason, message },
    { type: 'Quorate', status: 'Unknown', reason, message },
  ];
}

function reachable(message: string, unverified: boolean): ConditionUpdate {
  const type = 'Reachable';
  return unverified
    ? { type, status: 'True', reason: 'CertificateUnverified', message: `${message} ${UNVERIFIED}` }
    : { type, status: 'True', reason: 'Reachable', message };
}

/**
 * Looks for older PveClusters that point to the same Proxmox cluster, and returns the key of the oldest.
 * PveClusters that are being deleted are ignored.
 */
export function olderDuplicate(
  { metadata: own, status: ownStatus }: StoredCluster,
  found: ClusterIdentity,
  all: readonly StoredCluster[],
): string | undefined {
  // Two PveClusters are probed one after the other, so the older one may still have the identity that both had.
  const former = isIdentityOf(ownStatus?.identity, found) ? ownStatus?.identity : undefined;
  const hasNewCa = ![undefined, keyIn(found.identity)].includes(keyIn(former ?? ''));
  // A PveCluster that still works with our former CA leads to the original of a restored copy.
  const isOriginal = ({ status }: StoredCluster) =>
    hasNewCa && findCondition(status?.conditions, 'Ready')?.status === 'True';
  const isTwin = (other: StoredCluster) =>
    other.status?.identity === found.identity ||
    (former !== undefined && other.status?.identity === former && !isOriginal(other));
  const [oldest] = all
    .filter((other) => isTwin(other) && compareAge(other.metadata, own) < 0)
    .filter(({ metadata }) => metadata.uid !== own.uid && metadata.deletionTimestamp === undefined)
    .filter((other) => other.metadata.namespace === own.namespace || (found.identityProven && isInUse(other)))
    .sort((left, right) => compareAge(left.metadata, right.metadata));
  return oldest && objectKey(oldest);
}
