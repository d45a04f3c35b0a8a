import type { PveClusterStatus } from '../../../api/generated/pve-cluster.ts';
import { CLUSTER_LIMITS } from '../../../api/generated/status-limits.ts';
import { shorten } from '../../../lib/text/shortened-text.ts';
import { describeNode } from '../model/kubernetes-node.ts';
import { type KnownNodes, NODE_GONE } from './find-nodes.ts';
import type { NodeMatch } from './match-nodes.ts';

const UNREADABLE = 'Its Kubernetes cluster cannot be read, so the guest stays where it is.';

/** The field `status.kubernetes` of a PveCluster. Undefined if there is nothing to report. */
export function nodesStatus(known: KnownNodes, clusterKey: string): PveClusterStatus['kubernetes'] {
  const found = known.get(clusterKey);
  if (found === undefined) return undefined;
  const { matches, gone, unreadable } = found;
  const problem =
    found.problem === undefined
      ? undefined
      : { problem: shorten(found.problem, CLUSTER_LIMITS['kubernetes.problem']) };
  const isGuest = ({ vmid, doubt }: NodeMatch) => vmid !== undefined || doubt !== undefined;
  // Unmatched nodes are reported only if at least one node is, or was, a guest.
  if (!matches.some(isGuest) && gone.length + unreadable.length === 0) return problem;
  const placed = new Set(
    [...known.values()]
      .flatMap((each) => each.matches)
      .filter(({ vmid, source }) => vmid !== undefined && source.isTrusted)
      .map(({ node }) => describeNode(node)),
  );
  const current = matches
    .filter((match) => isGuest(match) || (match.source.isTrusted && !placed.has(describeNode(match.node))))
    .map(({ node: { name, cluster }, vmid, doubt = 'No guest has its system UUID' }) => ({
      name,
      cluster,
      ...(vmid === undefined
        ? { problem: `${shorten(doubt, CLUSTER_LIMITS['kubernetes.problem'] - 1)}.` }
        : { vmid }),
    }));
  const nodes = [
    ...unreadable.map((node) => ({ ...node, problem: UNREADABLE })),
    ...current,
    ...gone.map((node) => ({ ...node, problem: NODE_GONE })),
  ]
    .slice(0, CLUSTER_LIMITS['kubernetes.nodes'])
    .map(({ cluster, ...node }) => ({ ...node, ...(cluster !== '' && { cluster }) }));
  return { nodes, ...problem };
}
