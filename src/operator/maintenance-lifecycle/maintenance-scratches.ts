import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { getOrCreate } from '../../lib/collections.ts';
import {
  createMaintenanceScratch,
  type MaintenanceScratch,
} from '../../maintenance/state/maintenance-scratch.ts';
import { isRebootUnfinished } from '../../maintenance/state/node-entries.ts';
import { clusterKeyOf, type StoredMaintenance } from '../../resources/kinds.ts';

/** The in-memory state of a NodeMaintenance. Its numeric times use the monotonic clock. */
export interface MaintenanceObjectScratch extends MaintenanceScratch {
  /** The NodeMaintenance as last stored. It is used to restore the status if a user removes the status. */
  last: StoredMaintenance | undefined;
  /** When the current series of failed reconciles started. */
  failingSince?: number | undefined;
  /** When the API server started to reject reads of the maintenance. */
  forbiddenSince?: number | undefined;
  /** When the cleanup of the deleted maintenance got stuck. */
  stalledSince?: number | undefined;
  /** Whether that cleanup no longer uses the connection to the cluster. */
  hasGivenUp?: boolean;
  /** When the deleted maintenance began to wait for a node that may be rebooting. */
  awaitingBootSince?: number | undefined;
  /** The UID of the deleted maintenance whose guests have been named. */
  namedGuestsOf?: string;
}

export type MaintenanceScratches = ReturnType<typeof createMaintenanceScratches>;

export function createMaintenanceScratches() {
  const scratches = new Map<string, MaintenanceObjectScratch>();
  return {
    /**
     * Returns the state for `namespace/name`. The key has no UID, so a recreated maintenance still knows about
     * its predecessor's reboot.
     */
    of: (key: string) =>
      getOrCreate(scratches, key, () => ({ ...createMaintenanceScratch(), last: undefined })),
    forget: (key: string) => scratches.delete(key),
    /** Returns each maintenance as last stored, including deleted ones that are still being cleaned up. */
    list: (): readonly StoredMaintenance[] => [...scratches.values()].flatMap(({ last }) => last ?? []),

    /** Whether this PveCluster's connection is still needed to release a lock or to start guests. */
    needCluster(key: string, now: number): boolean {
      return [...scratches.values()].some(
        ({ last, hasGivenUp }) =>
          last &&
          !hasGivenUp &&
          clusterKeyOf(last) === key &&
          (last.status?.hold || isRebootUnfinished(last.status ?? {}, now)),
      );
    },

    /**
     * Replaces each cached maintenance's status with the status that this process last stored. The watch cache
     * may not show that write yet.
     */
    known(listed: readonly StoredMaintenance[]): readonly StoredMaintenance[] {
      return listed.map((maintenance) => {
        const status = scratches.get(objectKey(maintenance))?.last?.status;
        return status ? { ...maintenance, status } : maintenance;
      });
    },
  };
}
