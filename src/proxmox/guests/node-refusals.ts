import type { NodeRejection } from '../../balancing/model/guest-examination.ts';
import { fieldsOf } from '../../lib/fields.ts';
import type { VmPrecondition } from '../responses/guest-responses.ts';
import { ownValue } from '../responses/lenient.ts';

/**
 * Returns the nodes that PVE rejects as migration targets, with readable reasons. A node that PVE lists
 * without any reason is allowed.
 */
export function parseNodeRejections(
  refused: VmPrecondition['not_allowed_nodes'] = {},
): readonly NodeRejection[] {
  return Object.entries(refused).flatMap(([node, details]) => {
    const reasons = Object.entries(details).flatMap(([reason, items]) => describeReason(reason, items));
    const isOnlyByHa = Object.entries(details).every(
      ([reason, items]) => reason === 'blocking-ha-resources' || describeReason(reason, items).length === 0,
    );
    return reasons.length === 0 ? [] : [{ node, reasons, ...(isOnlyByHa && { isOnlyByHa }) }];
  });
}

function describeReason(reason: string, details: unknown): readonly string[] {
  const describe = ownValue(REASONS, reason);
  if (!describe) return [reason];
  if (details === null) return [];
  // A value that is not a list is unexpected, but still blocks the node.
  const items: readonly unknown[] = Array.isArray(details) ? details : [details];
  return items.length === 0 ? [] : describe(items);
}

const REASONS: Readonly<Record<string, (items: readonly unknown[]) => readonly string[]>> = {
  unavailable_storages: (items) => [`storage ${namesOf(items)} is not available there`],
  'unavailable-resources': (items) => [`the mapping of ${namesOf(items)} is not available there`],
  'blocking-ha-resources': haReasons,
  'guest-identity-unsupported': (items) => items.map(upgradeReason),
};

/** Matches a version of pve-manager, such as `9.2.33`. */
export const VERSION = /^\d[\d.~+-]{0,19}$/;

/** Says to which version a node needs an upgrade before it can take a guest that has an identity. */
function upgradeReason(item: unknown): string {
  const { version, 'required-version': required } = fieldsOf(item);
  const isVersion = (value: unknown): value is string => typeof value === 'string' && VERSION.test(value);
  const from = isVersion(version) ? ` from ${version}` : '';
  const to = isVersion(required) ? `Proxmox VE ${required} or newer` : "the version of the guest's node";
  return `it is too old for the guest's identity, so upgrade its packages${from} to ${to} first`;
}

/**
 * Describes the HA resources (HA-managed guests) that block a migration to a node. If the cause is
 * `node-affinity`, the resource is the migrating guest or a guest that HA would move along with it. For any
 * other cause, the resource is a guest that is already on the target node.
 */
function haReasons(items: readonly unknown[]): readonly string[] {
  const bound = items.filter((item) => Object(item).cause === 'node-affinity');
  const apart = items.filter((item) => !bound.includes(item));
  return [
    ...(bound.length === 0 ? [] : [`HA rules keep ${namesOf(bound)} off it`]),
    ...(apart.length === 0 ? [] : [`HA rules keep it away from ${namesOf(apart)}`]),
  ];
}

function namesOf(items: readonly unknown[]): string {
  return items.map(nameOf).join(', ');
}

/** Returns the name of the blocking storage, mapping or HA resource. */
function nameOf(item: unknown): string {
  if (typeof item === 'string') return item;
  const sid: unknown = Object(item).sid;
  return typeof sid === 'string' ? sid : 'unknown';
}
