import { parseKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ReconcileContext, ReconcileResult } from '../../../kubernetes/runtime/controller.ts';
import { clusterKeyOf } from '../../../resources/kinds.ts';
import { orFailure } from '../../kubernetes-nodes/access/api-server.ts';
import { findNodes, type KubernetesNodesOptions } from '../../kubernetes-nodes/discovery/find-nodes.ts';
import type { NodeMatch } from '../../kubernetes-nodes/discovery/match-nodes.ts';
import {
  labelChange,
  MACHINE_LABELS,
  maySetForeignZone,
  NODE_LABELS,
} from '../../kubernetes-nodes/model/node-labels.ts';

/** The poll interval for labelled nodes, short enough to update a label seconds after a migration. */
const LABEL_POLL_MS = 5_000;
/** The poll interval for nodes that are not labelled, short enough to notice NotReady before a migration. */
const READINESS_POLL_MS = 15_000;
const IDLE_POLL_MS = 60_000;
/** Maximum fraction of time spent polling one cluster, so slow clusters are polled less often. */
const MAX_POLL_DUTY_CYCLE = 0.05;

type Context = Pick<ReconcileContext, 'signal' | 'logger'>;

/** Finds the PveCluster's guests that are Kubernetes nodes, and labels each node with its Proxmox host. */
export async function reconcileKubernetesNodes(
  key: string,
  context: Context,
  options: KubernetesNodesOptions,
): Promise<ReconcileResult> {
  const { clusters, clock, kubernetesNodes } = options;
  const state = clusters.directory.get(key);
  if (state?.kind !== 'Ready') {
    if (!state) kubernetesNodes.delete(key);
    return { kind: 'Done' };
  }
  const before = clock.monotonic();
  const found = await findNodes(key, state.proxmox, options, context.signal);
  const { matches, isComplete, problem } = found;
  const notLabelled = await labelNodes(key, matches, options, context);
  kubernetesNodes.set(key, { ...found, problem: problem ?? notLabelled });
  const guests = matches.filter(({ vmid }) => vmid !== undefined);
  const isUrgent = !isComplete || guests.some(({ source }) => source.label);
  const needsPolling = guests.length > 0 || problem !== undefined;
  const intervalMs = isUrgent ? LABEL_POLL_MS : needsPolling ? READINESS_POLL_MS : IDLE_POLL_MS;
  // Cap the delay. One poll covers several Kubernetes clusters, and a single slow API server must not make
  // the data of all clusters stale.
  const throttleMs = Math.min(IDLE_POLL_MS, (clock.monotonic() - before) / MAX_POLL_DUTY_CYCLE);
  return { kind: 'RequeueAfter', milliseconds: Math.max(intervalMs, throttleMs) };
}

/** Updates the labels of the matched nodes. Returns a message if a node could not be labelled. */
async function labelNodes(
  key: string,
  matches: readonly NodeMatch[],
  options: KubernetesNodesOptions,
  { signal, logger }: Context,
): Promise<string | undefined> {
  const untrusted =
    options.nodeAccess.labels &&
    `Nodes are not labelled: the operator is not configured to trust PveClusters in the namespace '${parseKey(key).namespace}'.`;
  let problem: string | undefined;
  for (const { node, source, change } of labelChanges(key, matches, options)) {
    if (!source.label) {
      problem ??= untrusted;
      continue;
    }
    const failure = await orFailure(source.label(node, change, signal));
    if (!failure) {
      source.store.invalidate();
      logger.info({ node: node.name, labels: change }, 'Labelled node');
    } else if (failure.status !== 404) problem = `The node ${node.name} is not labelled: ${failure.message}.`;
  }
  return problem;
}

function labelChanges(
  key: string,
  matches: readonly NodeMatch[],
  { nodeAccess: { labels }, clusters }: KubernetesNodesOptions,
) {
  const isTrusted = labels?.namespaces.includes(parseKey(key).namespace) ?? false;
  const domains = clusters
    .policies()
    .filter((policy) => clusterKeyOf(policy) === key)
    .flatMap(({ spec }) => spec.placement.domains ?? []);
  return matches.flatMap(({ node, source, host }) => {
    const names = source.kind === 'Machines' ? MACHINE_LABELS : NODE_LABELS;
    const setsZone = source.kind !== 'Other' || maySetForeignZone(node.labels, isTrusted);
    const change =
      host && labelChange(node.labels, names, host, domains, setsZone ? labels?.zone : undefined);
    return change ? [{ node, source, change }] : [];
  });
}
