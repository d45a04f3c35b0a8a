import { isStalledByHarm } from '../../../api/condition-updates.ts';
import type { WatchedGuest } from '../../../api/generated/pve-cluster.ts';
import { ACCEPT_HARM } from '../../../api/resource.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ReconcileContext, ReconcileResult } from '../../../kubernetes/runtime/controller.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import type { Logger } from '../../../lib/logger.ts';
import {
  describeNewlyHarmed,
  describePossibleHarm,
  describeRecovery,
  describeRestart,
} from '../../../migrations/watch/harm-messages.ts';
import {
  type WatchAnnouncer,
  type WatchContext,
  watchGuests,
} from '../../../migrations/watch/watch-guests.ts';
import {
  isAcceptedBy,
  unacceptedGuests,
  vmidsToAccept,
  withAcceptance,
} from '../../../migrations/watch/watch-record.ts';
import { isMigratingAgain } from '../../../migrations/watch/watched-migrations.ts';
import { clusterKeyOf, type StoredCluster } from '../../../resources/kinds.ts';
import { activeMaintenanceNode } from '../../coordination/held-nodes.ts';
import { migrationsOnCluster } from '../../coordination/peers.ts';
import type { Services } from '../shared/services.ts';
import type { AbandonedRuns } from './abandoned-runs.ts';

/** The longest delay after a failed look. */
const RETRY_MS = 10_000;

/** Looks at the listed guests and runs of one PveCluster. */
export async function reconcileWatch(
  key: string,
  { signal, logger }: ReconcileContext,
  services: Services,
  abandoned: AbandonedRuns,
): Promise<ReconcileResult> {
  const { clusters, guestWatches } = services;
  const object = clusters.cluster(key);
  const state = clusters.directory.get(key);
  if (!object) {
    guestWatches.forget(key);
    abandoned.forget(key);
  }
  // The next successful probe enqueues the cluster again.
  const connection = state?.kind === 'Ready' ? state : state?.reachable;
  if (!object || !connection) return { kind: 'Done' };
  const { identity, proxmox } = connection;
  const { namespace } = object.metadata;
  const inFlight = [...clusters.policies(), ...clusters.maintenances()]
    .filter((owner) => owner.metadata.namespace === namespace)
    .flatMap((owner) => migrationsOnCluster(owner, { ...connection, namespace }, clusters.directory));
  const context: WatchContext = {
    ...services,
    proxmox,
    signal,
    logger,
    lists: () => guestWatches.recordOf(key, identity).lists,
    store: (change) => guestWatches.store(key, identity, { lists: change }),
    sightings: guestWatches.sightingsOf(key, identity),
    isMigrating: (guest) => isMigratingAgain(guest, inFlight),
    isMaintaining: () =>
      activeMaintenanceNode(clusters.maintenances().filter((each) => clusterKeyOf(each) === key)) !==
      undefined,
    isFromBalancing({ migration }) {
      const { history = [] } = guestWatches.recordOf(key, identity).history;
      return history.some(({ id, owner }) => id === migration && owner.kind === 'BalancePolicy');
    },
    mayStartContainers: true,
    announce: createWatchAnnouncer(key, object, services, logger),
  };
  try {
    await services.harmKeeper.restoreRemembered({ ...context, ...connection }, object);
    await acceptIfRequested(context, object, services);
    const runsDelayMs = await abandoned.follow(key, { ...context, ...connection });
    const milliseconds = Math.min(runsDelayMs, (await watchGuests(context)) ?? Number.POSITIVE_INFINITY);
    return Number.isFinite(milliseconds) ? { kind: 'RequeueAfter', milliseconds } : { kind: 'Done' };
  } catch (error) {
    if (!isOperatorError(error)) throw error;
    return { kind: 'Retry', error, withinMs: RETRY_MS };
  }
}

/** Accepts the harm that the annotation covers. Keeping or removing the annotation afterwards changes nothing. */
async function acceptIfRequested(
  context: WatchContext,
  cluster: StoredCluster,
  { events, clusters }: Services,
): Promise<void> {
  const until = Date.parse(cluster.metadata.annotations?.[ACCEPT_HARM] ?? '');
  if (vmidsToAccept(context.lists(), until).length === 0) return;
  const guests = unacceptedGuests(context.lists()).filter((guest) => isAcceptedBy(guest, until));
  const now = await context.proxmox.readTime(context.signal);
  const isMaintenanceStalled = clusters
    .maintenances()
    .some((each) => clusterKeyOf(each) === objectKey(cluster) && isStalledByHarm(each.status));
  await context.store((record) => withAcceptance(record, until, now, isMaintenanceStalled));
  // A time in the future accepts nothing.
  const left = unacceptedGuests(context.lists());
  for (const guest of guests.filter(({ vmid }) => !left.some((each) => each.vmid === vmid))) {
    const message = `The harm to guest ${guest.vmid} (${guest.name}) on ${guest.node} was accepted with the annotation ${ACCEPT_HARM} and is no longer reported.`;
    events.record(cluster, { type: 'Normal', reason: 'HarmAccepted', action: 'Accept', message });
    context.logger.info({ guest }, 'Harm was accepted');
  }
}

function createWatchAnnouncer(
  key: string,
  cluster: StoredCluster,
  { events, clusters }: Services,
  logger: Logger,
): WatchAnnouncer {
  const action = 'Watch';
  /** Returns the object that migrated a guest, if its history still says which. */
  const ownerOf = (migration: string | undefined) =>
    [...clusters.policies(), ...clusters.maintenances()].find(
      (owner) => clusterKeyOf(owner) === key && owner.status?.history?.some(({ id }) => id === migration),
    ) ?? cluster;
  const reportStop = ({ migration }: WatchedGuest, message: string) =>
    events.record(ownerOf(migration), { type: 'Warning', reason: 'ContainerStopped', action, message });
  return {
    harmed(guest) {
      const message = describeNewlyHarmed(guest);
      events.record(cluster, { type: 'Warning', reason: 'GuestHarmed', action, message });
      if (guest.type === 'lxc' && guest.state === 'Stopped' && guest.node === guest.source)
        reportStop(guest, message);
      logger.warn({ guest, detail: message }, 'Guest was harmed');
    },
    possiblyHarmed(guest) {
      const message = describePossibleHarm(guest);
      for (const object of new Set([cluster, ownerOf(guest.migration)]))
        events.record(object, { type: 'Warning', reason: 'GuestPossiblyHarmed', action, message });
      logger.warn({ guest, detail: message }, 'Guest may have been harmed');
    },
    recovered(guest) {
      const message = describeRecovery(guest);
      events.record(cluster, { type: 'Normal', reason: 'HarmEnded', action, message });
      logger.info({ guest }, 'Guest is no longer listed as harmed');
    },
    restarted(guest) {
      reportStop(guest, describeRestart(guest));
      logger.warn({ guest }, 'Started a container again after its migration failed');
    },
  };
}
