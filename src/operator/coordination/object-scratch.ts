import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { createMigrationScratch } from '../../migrations/migration-scratch.ts';
import type { PolicyScratch } from '../../policy/evaluation/evaluation-context.ts';
import type { ClusterHolder } from '../../policy/status/activity.ts';
import { createReportCache, type ReportCache } from '../../resources/report-writer.ts';
import { type Peer, peerKey } from './peers.ts';

/** What the operator knows about a cluster without a request. If it changes, a policy's status is outdated. */
export interface Situation {
  /** The nodes that the last probe found offline. */
  readonly offlineNodes: readonly string[];
  readonly maintenanceSteps: readonly string[];
  /** The VMIDs of the possibly harmed guests. */
  readonly possiblyHarmed: readonly number[];
}

/** The in-memory state of a policy or a maintenance between reconciles. It may be lost at any moment. */
export interface ObjectScratch extends PolicyScratch {
  /** The reason and message of the last failure reported in an Event. */
  announcedFailure?: string | undefined;
  /** The physical cluster that the status was last found to be about. Each write of the status includes it. */
  identity?: string;
  readonly reports: ReportCache;
  /** The situation in which a policy's status was last evaluated or refreshed. */
  reportedSituation?: Situation;
  /** The cluster as it was when a policy's active run started. */
  runCluster?: Cluster | undefined;
  /** The object that held the cluster when a policy last asked for it. */
  holder?: ClusterHolder | undefined;
  /** The monotonic time before which a policy's outdated status is not refreshed. */
  refreshAfter?: number | undefined;
  /** The monotonic time at which a stalled policy last read the loads. Undefined if they are outdated. */
  loadsReadAt?: number | undefined;
  /** The nodes that were above `relieveAbove.memory` then. */
  fullNodes?: readonly string[] | undefined;
}

/**
 * Gives a status and its running work the cluster's present identity, because a later probe may no longer know their
 * former one. A migration loses its proof with that identity, because a user's confirmation proves nothing.
 */
export function withIdentity<S extends Pick<NodeMaintenanceStatus, 'identity' | 'migrations' | 'reboot'>>(
  status: S,
  { identity }: Pick<ObjectScratch, 'identity'>,
): S {
  if (identity === undefined) return status;
  const migrations = status.migrations?.map((entry) =>
    entry.identity === identity ? entry : { ...entry, identity, identityProven: false },
  );
  const reboot = status.reboot && { ...status.reboot, identity };
  return { ...status, identity, ...(migrations && { migrations }), ...(reboot && { reboot }) };
}

export type ObjectScratches = ReturnType<typeof createObjectScratches>;

export function createObjectScratches() {
  const scratches = new Map<string, { readonly uid: string; readonly scratch: ObjectScratch }>();
  return {
    /** Returns the object's state. A recreated object gets a new state. */
    of(peer: Peer): ObjectScratch {
      const key = peerKey(peer);
      const { uid } = peer.metadata;
      const known = scratches.get(key);
      if (known?.uid === uid) return known.scratch;
      const scratch = { ...createMigrationScratch(), reports: createReportCache() };
      scratches.set(key, { uid, scratch });
      return scratch;
    },
    /** Returns when the object's last migration ended, if known. */
    lastEnd: (key: string) => scratches.get(key)?.scratch.lastEnd,
    /** Whether this process is executing a plan of the object. */
    hasRun: (key: string) => scratches.get(key)?.scratch.run !== undefined,
    forget(key: string): void {
      scratches.delete(key);
    },
  };
}
