import project from '../../../../package.json' with { type: 'json' };
import { API_VERSION } from '../../../api/resource.ts';
import { PODS } from '../../../kubernetes/client/api-client.ts';
import { ApiError } from '../../../kubernetes/client/api-error.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import { invalidInput, OperatorError } from '../../../lib/errors.ts';
import { manualUrl } from '../../../lib/manual.ts';
import { present } from '../../../lib/text/listing.ts';
import { commandLine } from '../../../proxmox/pvesh/node-shell.ts';
import { BALANCE_POLICIES, PVE_CLUSTERS, SECRETS } from '../../../resources/kinds.ts';
import { inContext, type KubernetesSession } from '../../kubectl/shared/kubernetes-options.ts';
import { printSection, report } from '../progress.ts';
import { type Deployment, operatorState, type PodObject } from './operator-pods.ts';

export const OPERATOR_NAMESPACE = 'pve-cslb-system';
export const OPERATOR_SELECTOR =
  'app.kubernetes.io/part-of=pve-cslb-operator,app.kubernetes.io/component=operator';
const DEPLOYMENTS = { apiVersion: 'apps/v1', plural: 'deployments', kind: 'Deployment' };
const REPLICA_SETS = { apiVersion: 'apps/v1', plural: 'replicasets', kind: 'ReplicaSet' };
export const POLL_INTERVAL_MS = 500;
const NAMESPACES_FLAG = '--watch-namespaces=';
/** The OCI address of the charts. It is null in a program that was built from a clone. */
const PUBLISHED_CHARTS: string | null = project.publishing.charts;

export interface KubernetesTarget extends KubernetesSession {
  /** How long to wait for the operator, and for each object. */
  readonly timeoutMs: number;
}

/**
 * Checks the operator, the namespace and the user's permissions before the Proxmox login.
 * @param skipsOperator Whether to skip looking for the operator's Deployment, for installations without the
 *   Helm chart. The CRDs are still required.
 */
export async function checkKubernetes(target: KubernetesTarget, skipsOperator: boolean): Promise<void> {
  const { client, namespace, contextFlags, io } = target;
  const context = client.context ?? client.server;
  report(io, 'waiting', `checking namespace ${namespace} in Kubernetes context ${context}`);
  if ((await client.getDocument(`/apis/${API_VERSION}`, NEVER_ABORTED)) === undefined)
    throw invalidInput(describeMissingOperator(target));
  if (!skipsOperator) await checkOperator(target);
  const namespacePath = `/api/v1/namespaces/${encodeURIComponent(namespace)}`;
  if ((await orForbidden(client.getDocument(namespacePath, NEVER_ABORTED))) === undefined) {
    const command = commandLine('kubectl', 'create', 'namespace', namespace, ...contextFlags);
    throw invalidInput(`The namespace '${namespace}' does not exist: create it with \`${command}\`.`);
  }
  const required = [
    [SECRETS, ['get', 'create', 'patch']],
    [PVE_CLUSTERS, ['get', 'list', 'create', 'patch']],
    [BALANCE_POLICIES, ['get', 'list', 'create']],
  ] as const;
  const answers = required.flatMap(([kind, verbs]) =>
    verbs.map(async (verb) => {
      const isAllowed = await client.may({ verb, kind, namespace }, NEVER_ABORTED);
      return !isAllowed && `${verb} ${kind.plural}`;
    }),
  );
  const missing = present(await Promise.all(answers));
  if (missing.length === 0) return;
  throw new OperatorError(
    'Forbidden',
    `You may not ${missing.join(', ')} in namespace '${namespace}': ask for these RBAC permissions, or use --export.`,
  );
}

async function checkOperator(target: KubernetesTarget): Promise<void> {
  const { client, namespace, io } = target;
  const deployments = await orForbidden(
    client.list<Deployment>(DEPLOYMENTS, { labelSelector: OPERATOR_SELECTOR }, NEVER_ABORTED),
  );
  if (deployments === 'Forbidden') {
    report(io, 'warning', 'cannot check that the operator runs, because you may not list Deployments');
    return;
  }
  // The CRDs alone do not prove that the operator is installed, because uninstalling the chart leaves them
  // behind.
  if (deployments.items.length === 0)
    throw invalidInput(
      `${describeMissingOperator(target)} If it runs without its chart, add --skip-operator-check.`,
    );
  const responsible = deployments.items.find((each) => namespacesOf(each)?.includes(namespace) ?? true);
  if (!responsible) {
    const served = deployments.items.flatMap((each) => namespacesOf(each) ?? []);
    throw invalidInput(
      `The operator does not watch namespace '${namespace}': set --namespace to ${served.join(' or ')}.`,
    );
  }
  await waitForPod(responsible, target);
  report(io, 'done', `the operator runs and watches namespace ${namespace}`);
}

/** Returns the namespaces that the operator watches, or undefined for all. */
function namespacesOf({ spec }: Deployment): readonly string[] | undefined {
  return spec?.template.spec?.containers
    .flatMap(({ args = [] }) => args)
    .find((arg) => arg.startsWith(NAMESPACES_FLAG))
    ?.slice(NAMESPACES_FLAG.length)
    .split(',');
}

/**
 * Waits while the operator starts, as it does right after `helm install`.
 * @throws OperatorError at once if Kubernetes reports why no pod becomes ready, or else at the timeout
 */
async function waitForPod(first: Deployment, target: KubernetesTarget): Promise<void> {
  const { client, timeoutMs, io } = target;
  const { namespace, name } = first.metadata;
  const scope = { namespace, labelSelector: OPERATOR_SELECTOR };
  const deadline = io.clock.monotonic() + timeoutMs;
  for (let deployment = first; ;) {
    const pods = await orForbidden(client.list<PodObject>(PODS, scope, NEVER_ABORTED));
    const replicaSets = await orForbidden(client.list(REPLICA_SETS, scope, NEVER_ABORTED));
    const state = operatorState(deployment, {
      pods: pods === 'Forbidden' ? [] : pods.items,
      replicaSets: replicaSets === 'Forbidden' ? [] : replicaSets.items,
    });
    if (state.kind === 'Ready') return;
    if (state.kind === 'Failing' || io.clock.monotonic() >= deadline) {
      const command = `kubectl describe deployments,pods --namespace ${namespace} --selector ${OPERATOR_SELECTOR}`;
      printSection(io, 'For details, run:', [inContext(target, command)]);
      throw invalidInput(
        `The operator does not run (${state.description}): fix that, and run the command again.`,
      );
    }
    if (deployment === first) report(io, 'waiting', `waiting for the operator: ${state.description}`);
    await io.clock.sleep(POLL_INTERVAL_MS);
    const { items } = await client.list<Deployment>(DEPLOYMENTS, scope, NEVER_ABORTED);
    const latest = items.find(({ metadata }) => metadata.name === name);
    if (!latest)
      throw invalidInput(`Deployment ${namespace}/${name} was deleted: install the operator again.`);
    deployment = latest;
  }
}

/** A program from a clone has no published chart, and building an image takes more steps than an error can hold. */
function describeMissingOperator({ contextFlags }: KubernetesTarget): string {
  const cause = 'The operator is not installed:';
  if (PUBLISHED_CHARTS === null)
    return `${cause} install it as ${manualUrl('docs/guides/install.md#the-operator-from-a-clone')} shows, and run the command again.`;
  const command = commandLine(
    ...['helm', 'upgrade', '--install', 'pve-cslb-operator'],
    ...[`${PUBLISHED_CHARTS}/pve-cslb-operator`, '--version', project.version],
    ...['--namespace', OPERATOR_NAMESPACE, '--create-namespace', '--reset-then-reuse-values'],
    ...contextFlags.map((word) => (word === '--context' ? '--kube-context' : word)),
  );
  return `${cause} install it with \`${command}\`, and run the command again.`;
}

/** Returns `Forbidden` instead of throwing on a 403, because the user may have access to only one namespace. */
export async function orForbidden<T>(request: Promise<T>): Promise<T | 'Forbidden'> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ApiError && error.status === 403) return 'Forbidden';
    throw error;
  }
}
