import type { PreviewStatus } from '../../../api/generated/node-maintenance.ts';
import { PVE_CLUSTERS, type StoredCluster, type StoredMaintenance } from '../../../resources/kinds.ts';
import type { PluginSession } from './session.ts';

/**
 * Returns the operator's preview of these nodes, because a draft would wait for the maintenance's own lock. That
 * preview dates from before a node's drain, so the migrations of a drained node are left out.
 */
export async function previewRest(
  { client, namespace, stop }: PluginSession,
  { spec, status: { preview, nodes: entries = [] } = {} }: StoredMaintenance,
  nodes: readonly string[],
): Promise<PreviewStatus | undefined> {
  if (!preview) return undefined;
  const drainedNodes = entries.filter(({ state }) => state === 'Drained').map(({ name }) => name);
  const cluster = await client.get<StoredCluster>(PVE_CLUSTERS, namespace, spec.clusterRef.name, stop);
  const isAhead = ({ node }: { readonly node: string }) => !drainedNodes.includes(node);
  const drainNotes = drainedNodes.map((node) => ({
    node,
    message: `${node} is drained${cluster?.status?.nodes?.offline?.includes(node) ? ', and is off' : ''}.`,
  }));
  return {
    ...preview,
    nodes: preview.nodes.filter(({ name }) => nodes.includes(name)),
    guests: preview.guests.filter((guest) => isAhead(guest) || guest.outcome === 'Shutdown'),
    targets: (preview.targets ?? []).filter(isAhead),
    notes: [...drainNotes, ...preview.notes],
  };
}
