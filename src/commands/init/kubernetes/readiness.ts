import { findCondition } from '../../../api/condition-updates.ts';
import { REQUESTED_AT } from '../../../api/resource.ts';
import { isSuspended } from '../../../api/suspension.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { formatDuration } from '../../../lib/duration.ts';
import { invalidInput, OperatorError } from '../../../lib/errors.ts';
import { commandLine } from '../../../proxmox/pvesh/node-shell.ts';
import {
  BALANCE_POLICIES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredPolicy,
} from '../../../resources/kinds.ts';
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
  const { client, namespace, name, io, signal } = options;
  const request = new Date(io.clock.now()).toISOString();
  await client.patch(
    PVE_CLUSTERS,
    { namespace, name },
    { metadata: { annotations: { [REQUESTED_AT]: request } } },
    signal,
  );
  const cluster = await poll<StoredCluster>(
    options,
    PVE_CLUSTERS,
    ({ status }) => status?.lastHandledReconcileAt === request,
  );
  const { status, reason, message = '' } = readyCondition(cluster) ?? {};
  if (status === 'True') return message;
  if (
    findCondition(cluster.status?.conditions, 'Reachable')?.status === 'False' &&
    reason !== 'CertificateUntrusted'
  ) {
    throw invalidInput(
      `The operator's pod cannot reach ${cluster.spec.endpoints.join(', ')}: allow that traffic, or run the command again with an --endpoint that pods can reach.`,
    );
  }
  throw new OperatorError('ClusterNotReady', `PveCluster ${namespace}/${name} is not Ready: ${message}`);
}

/** Waits until the policy is Ready and has been evaluated, or is suspended. */
export function waitForPlan(options: WaitOptions): Promise<StoredPolicy> {
  return poll<StoredPolicy>(
    options,
    BALANCE_POLICIES,
    (policy) =>
      isSuspended(policy) ||
      (policy.status?.lastEvaluationTime !== undefined && readyCondition(policy)?.status === 'True'),
  );
}

async function poll<T extends StoredCluster | StoredPolicy>(
  { client, namespace, name, contextFlags, timeoutMs, io, signal }: WaitOptions,
  kind: ResourceKind,
  isDone: (object: T) => boolean,
): Promise<T> {
  const deadline = io.clock.monotonic() + timeoutMs;
  const title = `${kind.kind} ${namespace}/${name}`;
  for (;;) {
    const object = await client.get<T>(kind, namespace, name, signal);
    if (!object) throw new OperatorError('ObjectGone', `${title} was deleted: run the command again.`);
    if (isDone(object)) return object;
    if (io.clock.monotonic() >= deadline) {
      const ready = readyCondition(object);
      const pods = commandLine(
        'kubectl',
        'get',
        'pods',
        '--all-namespaces',
        '--selector',
        OPERATOR_SELECTOR,
        ...contextFlags,
      );
      const advice =
        ready?.status === 'False'
          ? ready.message
          : `check the operator with \`${pods}\`, and run the command again.`;
      throw new OperatorError(
        'DeadlineExceeded',
        `Timed out after ${formatDuration(timeoutMs)} waiting for ${title}: ${advice}`,
      );
    }
    await io.clock.sleep(POLL_INTERVAL_MS, signal);
  }
}

function readyCondition({ status }: StoredCluster | StoredPolicy) {
  return findCondition(status?.conditions, 'Ready');
}
