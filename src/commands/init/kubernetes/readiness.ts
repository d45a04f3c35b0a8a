import { findCondition } from '../../../api/condition-updates.ts';
import { REQUESTED_AT } from '../../../api/resource.ts';
import { isSuspended } from '../../../api/suspension.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import { formatDuration } from '../../../lib/duration.ts';
import { invalidInput, OperatorError } from '../../../lib/errors.ts';
import { asSentence } from '../../../lib/text/sentence.ts';
import { awaitsMaintenance } from '../../../presentation/readiness.ts';
import {
  BALANCE_POLICIES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredPolicy,
} from '../../../resources/kinds.ts';
import { readGuestReports } from '../../kubectl/shared/find-guest.ts';
import { inContext } from '../../kubectl/shared/kubernetes-options.ts';
import { annotate } from '../../kubectl/shared/objects.ts';
import { report } from '../progress.ts';
import { type KubernetesTarget, OPERATOR_SELECTOR, POLL_INTERVAL_MS } from './preflight.ts';

interface WaitOptions extends KubernetesTarget {
  readonly name: string;
}

/**
 * Waits for the operator to reconcile the PveCluster, and returns the message of its `Ready` condition. A new
 * reconcile is requested first, because the current status may be older than the Secret.
 * @throws OperatorError if the PveCluster is not Ready after the reconcile, or if the wait times out
 */
export async function waitForCluster(options: WaitOptions): Promise<string> {
  const { client, namespace, name, io } = options;
  const request = new Date(io.clock.now()).toISOString();
  await annotate(client, PVE_CLUSTERS, { namespace, name }, { [REQUESTED_AT]: request });
  const cluster = await poll<StoredCluster>(
    options,
    PVE_CLUSTERS,
    ({ status }) => status?.lastHandledReconcileAt === request,
  );
  const { status, reason, message = '' } = readyCondition(cluster) ?? {};
  if (status === 'True') return message;
  const isUnreachable = findCondition(cluster.status?.conditions, 'Reachable')?.status === 'False';
  if (isUnreachable && reason !== 'CertificateUntrusted') {
    throw invalidInput(
      `The operator's pod cannot reach ${cluster.spec.endpoints.join(', ')}: allow that traffic, or run the command again with an --endpoint that pods can reach.`,
    );
  }
  throw new OperatorError('ClusterNotReady', `PveCluster ${namespace}/${name} is not Ready: ${message}`);
}

/**
 * Waits until the policy is Ready and has been evaluated, or is suspended. Meanwhile it prints why the policy is
 * not Ready. It does not wait for the load history, which takes minutes to fill.
 */
export async function waitForPlan(options: WaitOptions): Promise<StoredPolicy> {
  let shown: string | undefined;
  const stored = await poll<StoredPolicy>(options, BALANCE_POLICIES, (policy) => {
    const ready = readyCondition(policy);
    const isEvaluated = policy.status?.lastEvaluationTime !== undefined && ready?.status === 'True';
    if (isEvaluated || isSuspended(policy) || awaitsLoadHistory(policy)) return true;
    if (ready?.status === 'False' && ready.message !== shown) {
      shown = ready.message;
      report(options.io, 'waiting', `not Ready yet: ${ready.message}`);
    }
    return false;
  });
  if (hasTiedGuests(stored)) await waitForReports(options, stored);
  return stored;
}

/** Whether the policy's plan counts guests that a tie keeps on their node. */
function hasTiedGuests({ status }: StoredPolicy): boolean {
  return status?.plan?.blocked?.some(({ reason }) => reason === 'TiedToNode') === true;
}

const MAX_REPORT_POLLS = 10;

/** Only the GuestReports name each tie, and the operator writes them just after the status, if it may. */
async function waitForReports(options: WaitOptions, policy: StoredPolicy): Promise<void> {
  for (let polls = 0; polls < MAX_REPORT_POLLS; polls += 1) {
    if ((await readGuestReports(options, policy)).isComplete) return;
    await options.io.clock.sleep(POLL_INTERVAL_MS);
  }
}

/**
 * Whether the policy has read the whole cluster, and yet cannot judge it.
 */
export function awaitsLoadHistory(policy: StoredPolicy): boolean {
  const { conditions, evaluation } = policy.status ?? {};
  return (
    evaluation?.result === 'Undecided' &&
    !awaitsMaintenance(policy) &&
    findCondition(conditions, 'DataComplete')?.status === 'True' &&
    findCondition(conditions, 'Stalled') === undefined
  );
}

async function poll<T extends StoredCluster | StoredPolicy>(
  options: WaitOptions,
  kind: ResourceKind,
  isDone: (object: T) => boolean,
): Promise<T> {
  const { client, namespace, name, timeoutMs, io } = options;
  const deadline = io.clock.monotonic() + timeoutMs;
  const title = `${kind.kind} ${namespace}/${name}`;
  for (;;) {
    const object = await client.get<T>(kind, namespace, name, NEVER_ABORTED);
    if (!object) throw new OperatorError('ObjectGone', `${title} was deleted: run the command again.`);
    if (isDone(object)) return object;
    if (io.clock.monotonic() >= deadline) {
      const ready = readyCondition(object);
      const pods = inContext(options, `kubectl get pods --all-namespaces --selector ${OPERATOR_SELECTOR}`);
      const advice =
        ready?.status === 'False'
          ? `${asSentence(ready.message)} The operator keeps trying: run the command again once that is fixed.`
          : `check the operator with \`${pods}\`, and run the command again.`;
      throw new OperatorError(
        'DeadlineExceeded',
        `Timed out after ${formatDuration(timeoutMs)} waiting for ${title}: ${advice}`,
      );
    }
    await io.clock.sleep(POLL_INTERVAL_MS);
  }
}

function readyCondition({ status }: StoredCluster | StoredPolicy) {
  return findCondition(status?.conditions, 'Ready');
}
