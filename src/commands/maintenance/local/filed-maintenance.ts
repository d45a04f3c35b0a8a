import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { NodeMaintenanceStatus } from '../../../api/generated/node-maintenance.ts';
import { traitsOfState } from '../../../api/node-states.ts';
import { API_VERSION, STOPPED } from '../../../api/resource.ts';
import type { StatusUpdate } from '../../../api/status-store.ts';
import { turnOrderAnnotation } from '../../../api/turn-order.ts';
import { readStatus, validateManifest } from '../../../api/validation/validate-manifest.ts';
import type { Clock } from '../../../lib/clock.ts';
import { invalidInput, usageError } from '../../../lib/errors.ts';
import { fieldsOf } from '../../../lib/fields.ts';
import { matchesAnyGlob } from '../../../lib/text/glob.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { homesOf, MAX_AWAY_MS, withHomes, withoutPromises } from '../../../maintenance/homes/guest-homes.ts';
import { withDrainTime } from '../../../maintenance/state/drain-timer.ts';
import type { MaintenanceRecord } from '../../../maintenance/state/maintenance-context.ts';
import { activeNode, withNode } from '../../../maintenance/state/node-entries.ts';
import type { StoredMaintenance } from '../../../resources/kinds.ts';
import { recordOf } from '../../../resources/status-record.ts';
import type { NewSpec } from '../maintenance-backend.ts';
import { withConvertedHomes } from './older-homes.ts';

/** A state file keeps a maintenance in the form of a NodeMaintenance, so that the same views can show it. */

export interface FiledRecord extends MaintenanceRecord {
  readonly object: StoredMaintenance;
  annotate(annotations: Readonly<Record<string, string>>): Promise<void>;
}

export function plainManifest(name: string, spec: NewSpec) {
  return { apiVersion: API_VERSION, kind: 'NodeMaintenance', metadata: { name }, spec };
}

/**
 * Returns a maintenance that has not started, with the defaults of the CRD.
 * @throws OperatorError `Usage`
 */
export function newMaintenance(name: string, spec: NewSpec, now: number): StoredMaintenance {
  const manifest = validateManifest(plainManifest(name, spec));
  if (manifest.kind === 'Valid' && manifest.object.kind === 'NodeMaintenance')
    return {
      ...manifest.object,
      metadata: { ...metadataOf(name, randomUUID()), creationTimestamp: formatTime(now) },
    };
  const problems = manifest.kind === 'Invalid' ? manifest.problems : [];
  throw usageError(
    `The arguments result in an invalid maintenance: ${problems.map(({ path, message }) => `${path} ${message}`).join('; ')}.`,
  );
}

/**
 * Returns a new round in the place of an earlier one. With the same UID, it owns what the earlier round has left in
 * Proxmox. It also knows where guests belong, so that they return after their node's reboot.
 */
export function inPlaceOf(earlier: StoredMaintenance, round: StoredMaintenance): StoredMaintenance {
  const { status = {} } = earlier;
  const { interrupted } = status;
  return {
    ...round,
    metadata: { ...round.metadata, uid: earlier.metadata.uid },
    status: withHomes(interrupted ? { interrupted } : {}, homesOf(status)),
  };
}

/**
 * Gives a new maintenance the homes of an ended one, if it takes up one of the same nodes soon. A maintenance keeps its
 * settings, so a user who needs other settings has to end it and start again.
 */
export function withEndedHomes(
  maintenance: StoredMaintenance,
  ended: StoredMaintenance | undefined,
  now: number,
): StoredMaintenance {
  const { status = {} } = ended ?? {};
  const isRecent = now - Date.parse(status.lastEvaluationTime ?? '') <= MAX_AWAY_MS;
  const isTakenUp = status.nodes?.some(({ name }) => matchesAnyGlob(maintenance.spec.nodes, name));
  // Without the same consent, a guest could not return, and no command could bring it back.
  const { migration = {} } = maintenance.spec;
  const { ignoreTies: endedTies = [], ...endedSettings } = ended?.spec.migration ?? {};
  const mayMoveThem =
    isDeepStrictEqual({ ...migration, ...endedSettings }, migration) &&
    endedTies.every((kind) => migration.ignoreTies?.includes(kind));
  if (!isRecent || !isTakenUp || !mayMoveThem) return maintenance;
  return { ...maintenance, status: withHomes(maintenance.status ?? {}, withoutPromises(homesOf(status))) };
}

/** Names the homes of an ended maintenance that the next one has not taken over, because the state then forgets them. */
export function describeLostHomes(
  ended: StoredMaintenance | undefined,
  next: StoredMaintenance,
): string | undefined {
  const keptHomes = homesOf(next.status ?? {});
  const lostHomes = [...homesOf(ended?.status ?? {}).values()].filter(({ vmid }) => !keptHomes.has(vmid));
  if (lostHomes.length === 0) return undefined;
  const guests = lostHomes.map(({ vmid, home }) => `${vmid} to ${home}`).join(', ');
  return `This maintenance does not return the guests of the last one. If they are still away, migrate them back by hand: ${guests}.`;
}

/** Restarts the timeout of a drain or a return, because no guest could move while no command ran. */
export function withRestartedTimeout(maintenance: StoredMaintenance, now: number): StoredMaintenance {
  const { status = {} } = maintenance;
  const node = activeNode(status);
  if (!node || traitsOfState(node).work !== 'MovingGuests') return maintenance;
  const restarted =
    node.state === 'Draining' ? withDrainTime(node, false, now) : { ...node, since: formatTime(now) };
  return { ...maintenance, status: withNode(status, restarted) };
}

/** Returns the maintenance without the stop that a command has set because its consent had expired. */
export function withoutStop(maintenance: StoredMaintenance): StoredMaintenance {
  const { [STOPPED]: _, ...annotations } = maintenance.metadata.annotations ?? {};
  return { ...maintenance, metadata: { ...maintenance.metadata, annotations } };
}

/** Returns the maintenance, which then takes its nodes in this order. */
export function withTurnOrder(maintenance: StoredMaintenance, order: readonly string[]): StoredMaintenance {
  const annotations = { ...maintenance.metadata.annotations, ...turnOrderAnnotation(order) };
  return { ...maintenance, metadata: { ...maintenance.metadata, annotations } };
}

function metadataOf(name: string, uid: string): StoredMaintenance['metadata'] {
  return { name, uid, namespace: '', resourceVersion: '', generation: 1 };
}

/**
 * Reads the maintenance of a state file. Returns undefined if it has none.
 * @throws OperatorError `InvalidInput`
 */
export function parseMaintenance(stored: unknown, file: string): StoredMaintenance | undefined {
  if (stored === undefined) return undefined;
  const { metadata, status: storedStatus = {}, ...rest } = fieldsOf(stored);
  const { name, uid, annotations, creationTimestamp } = fieldsOf(metadata);
  const manifest = validateManifest({ ...rest, metadata: { name } });
  const status = readStatus('NodeMaintenance', storedStatus);
  const hasIdentity =
    typeof name === 'string' && typeof uid === 'string' && typeof creationTimestamp === 'string';
  if (!hasIdentity || !status || manifest.kind === 'Invalid' || manifest.object.kind !== 'NodeMaintenance')
    throw invalidInput(
      `${file}: has a maintenance that this version cannot read: continue or end it with the version that started it.`,
    );
  const requests = Object.entries(fieldsOf(annotations)).map(([key, value]) => [key, String(value)]);
  const converted = withConvertedHomes({ annotations: Object.fromEntries(requests), status });
  return {
    ...manifest.object,
    metadata: { ...metadataOf(name, uid), creationTimestamp, annotations: converted.annotations },
    status: converted.status,
  };
}

/** Returns a record that passes every change to `save`, and keeps the change only if that succeeds. */
export function createFiledRecord(
  initial: StoredMaintenance,
  save: (maintenance: StoredMaintenance) => Promise<void>,
  clock: Clock,
): FiledRecord {
  let object = initial;
  async function replace(next: StoredMaintenance): Promise<void> {
    await save(next);
    object = next;
  }
  const store = (change: StatusUpdate<NodeMaintenanceStatus>) =>
    replace({ ...object, status: change(object.status ?? {}) });
  const backend = {
    get object() {
      return object;
    },
    store,
    storeWithRetry: store,
    setFinalizer: async () => undefined,
  };
  return Object.assign(recordOf<StoredMaintenance, NodeMaintenanceStatus>(backend, clock), {
    annotate: (added: Readonly<Record<string, string>>) =>
      replace({
        ...object,
        metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...added } },
      }),
  });
}
