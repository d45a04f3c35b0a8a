import { ACCEPT_HARM } from '../../../api/resource.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { clusterKeyOf } from '../../../resources/kinds.ts';
import { type Controller, PLANNING_DEADLINE } from '../shared/manager.ts';
import type { Services } from '../shared/services.ts';
import { type AbandonedMigrations, reconcileWatch } from './watch-reconciler.ts';

/**
 * Wires the controller that watches each PveCluster's guests after migrations and reboots. It is a controller of
 * its own, so that the watch goes on after a maintenance or a policy is deleted. It is idle while no guest is listed.
 */
export function createGuestWatchController(services: Services): Controller {
  const { caches, clusters, guestWatches } = services;
  const queue = services.createQueue();
  const abandoned: AbandonedMigrations = new Map();
  guestWatches.onChange((key) => queue.add(key));
  clusters.directory.onChange(queue.add);
  caches.clusters.onChange((change) => {
    const { object } = change;
    if (change.kind === 'Deleted') services.harmKeeper.rememberDeleted(object);
    if (change.kind !== 'Updated') return queue.add(objectKey(object));
    const [request, previous] = [object, change.previous].map(
      ({ metadata }) => metadata.annotations?.[ACCEPT_HARM],
    );
    const isWiped =
      object.status?.conditions === undefined && change.previous.status?.conditions !== undefined;
    if (request !== previous || isWiped) queue.add(objectKey(object));
  });
  const ownersByPurpose = [
    ['Balancing', caches.policies],
    ['Maintenance', caches.maintenances],
  ] as const;
  for (const [purpose, owners] of ownersByPurpose)
    owners.onChange(({ kind, object }) => {
      const { migrations = [] } = object.status ?? {};
      if (kind !== 'Deleted' || migrations.length === 0) return;
      const key = clusterKeyOf(object);
      abandoned.set(key, [...(abandoned.get(key) ?? []), ...migrations.map((entry) => ({ entry, purpose }))]);
      queue.add(key);
    });
  return {
    name: 'guestwatch',
    queue,
    deadline: PLANNING_DEADLINE,
    waitsForPeers: true,
    reconcile: (key, context) => reconcileWatch(key, context, services, abandoned),
  };
}
