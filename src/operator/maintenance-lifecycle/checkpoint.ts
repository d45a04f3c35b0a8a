import { findCondition, withConditions } from '../../api/condition-updates.ts';
import { readStatus, validateManifest } from '../../api/validation/validate-manifest.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { fieldsOf, parseFields } from '../../lib/fields.ts';
import { hasOpenReboot, needsCleanup } from '../../maintenance/hold/hold.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';

/**
 * A checkpoint is the part of a NodeMaintenance that the operator needs to clean up after the object is
 * deleted (docs/development/decisions/maintenance-deletion.md#checkpoints). This module does no I/O.
 */

export interface Checkpoint {
  readonly maintenance: StoredMaintenance;
  /** What a user has to clean up. It is set only if the maintenance is deleted and the operator is stuck. */
  readonly problem?: string | undefined;
}

/**
 * Whether a deleted maintenance already reports a failed release itself. A user who removes its finalizer has
 * read that report, and needs no second one.
 */
export function isStalledDeletion({ metadata, status = {} }: StoredMaintenance): boolean {
  const isStalled = findCondition(status.conditions, 'Stalled')?.status === 'True';
  return metadata.deletionTimestamp !== undefined && isStalled && !hasOpenReboot(status);
}

/**
 * Returns the maintenance's checkpoint, or undefined if there is nothing to clean up. The checkpoint omits
 * progress messages and counters, so that it changes only a few times per node.
 */
export function checkpointOf(maintenance: StoredMaintenance): StoredMaintenance | undefined {
  const { apiVersion, kind, metadata, spec, status = {} } = maintenance;
  if (!needsCleanup(status)) return undefined;
  const { hold, reboot } = status;
  const names = [...new Set([hold?.node, reboot?.node])].filter((name) => name !== undefined);
  const nodes = (status.nodes ?? [])
    .filter(({ name }) => names.includes(name))
    .map(({ name, state, since, rebootTime, reason, message }) => ({
      name,
      state,
      since,
      ...(rebootTime && { rebootTime }),
      ...(state === 'Failed' && reason && message && { reason, message }),
    }));
  const { clusterRef, action, guestsThatCannotMove, guestsThatMayShutDown, timeouts } = spec;
  return {
    apiVersion,
    kind,
    metadata: { namespace: metadata.namespace, name: metadata.name, uid: metadata.uid, resourceVersion: '' },
    spec: {
      clusterRef,
      action,
      timeouts,
      nodes: names,
      windows: [],
      suspend: false,
      ...(guestsThatCannotMove && { guestsThatCannotMove }),
      ...(guestsThatMayShutDown && { guestsThatMayShutDown }),
    },
    status: { nodes, ...(hold && { hold }), ...(reboot && { reboot }) },
  };
}

/** Parses a stored checkpoint. Returns undefined if the text is not a valid NodeMaintenance. */
export function parseCheckpoint(text: string): StoredMaintenance | undefined {
  const { metadata, status: stored, ...rest } = parseFields(text);
  const { namespace, name, uid } = fieldsOf(metadata);
  if (typeof namespace !== 'string' || typeof name !== 'string' || typeof uid !== 'string') return undefined;
  const manifest = validateManifest({ ...rest, metadata: { namespace, name } });
  const status = readStatus('NodeMaintenance', stored);
  if (manifest.kind === 'Invalid' || manifest.object.kind !== 'NodeMaintenance' || !status) return undefined;
  return { ...manifest.object, metadata: { namespace, name, uid, resourceVersion: '' }, status };
}

/**
 * Adds a `Stalled` maintenance for each checkpoint with a problem, so that the metric and the alert cover it.
 * It replaces a cached object of the same name, which the operator can no longer read.
 */
export function withStalledOrphans(
  cached: readonly StoredMaintenance[],
  checkpoints: readonly Checkpoint[],
  now: number,
): readonly StoredMaintenance[] {
  const orphans = checkpoints.flatMap(({ maintenance, problem: message }) => {
    if (message === undefined) return [];
    const stalled = { type: 'Stalled', status: 'True', reason: 'NodesLeft', message } as const;
    return { ...maintenance, status: { conditions: withConditions([], [stalled], 0, now) } };
  });
  const keys = new Set(orphans.map(objectKey));
  return [...cached.filter((each) => !keys.has(objectKey(each))), ...orphans];
}
