import { isDisposableDraft } from '../../api/draft.ts';
import { requestAnnotation } from '../../api/request-annotation.ts';
import { REQUESTED_AT } from '../../api/resource.ts';
import { WORK_ENDED, whenAborted } from '../../lib/abort.ts';
import type { Clock } from '../../lib/clock.ts';
import { getOrCreate } from '../../lib/collections.ts';
import { type ProxmoxCluster, withRememberedReads } from '../../proxmox/proxmox-cluster.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';

/**
 * Lets the drafts of one `kubectl cslb` command read the cluster once. They have the same `pve-cslb.io/requested-at`
 * (docs/development/decisions/maintenance-preview.md#one-read-for-a-proposal).
 */

/** How long the reads wait for the command's next draft, which normally follows within a second. */
const IDLE_MS = 15_000;

interface SharedReads {
  readonly proxmox: ProxmoxCluster;
  readonly forgotten: AbortController;
  /** The number of reconciles that use the reads, or have ended within `IDLE_MS`. */
  users: number;
}

/**
 * Returns the cluster through which a reconcile reads. For anything but a command's draft, that is `live` itself.
 *
 * @param ended Aborted when the reconcile has ended.
 */
export type DraftReads = (
  maintenance: StoredMaintenance,
  live: ProxmoxCluster,
  ended: AbortSignal,
) => ProxmoxCluster;

/** @param stopped Aborted when the operator shuts down. */
export function createDraftReads(clock: Clock, stopped: AbortSignal): DraftReads {
  const byCluster = new WeakMap<ProxmoxCluster, Map<string, SharedReads>>();
  return (maintenance, live, ended) => {
    const request = requestAnnotation(maintenance.metadata, REQUESTED_AT);
    if (request === undefined || !isDisposableDraft(maintenance)) return live;
    const byRequest = getOrCreate(byCluster, live, () => new Map());
    const shared = getOrCreate(byRequest, request, () => {
      const forgotten = new AbortController();
      return { proxmox: withRememberedReads(live, forgotten.signal), forgotten, users: 0 };
    });
    const release = () => {
      shared.users -= 1;
      if (shared.users > 0) return;
      byRequest.delete(request);
      shared.forgotten.abort(WORK_ENDED);
    };
    shared.users += 1;
    whenAborted(ended, () => void clock.deadline(IDLE_MS, stopped).then(release, release));
    return shared.proxmox;
  };
}
