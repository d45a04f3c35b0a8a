import { GROUP, GUEST_REPORT } from '../../api/resource.ts';
import { KINDS } from '../../api/validation/crd-schema.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { type ManifestDocument, nameOf } from './manifest-file.ts';

/** The kinds that users write. */
export const KIND_NAMES: readonly string[] = KINDS.map(({ kind }) => kind);

/**
 * Whether a document is meant for this project. It is enough that either its API group or its kind is ours,
 * so that a typo in one of the two is reported. GuestReports are skipped, because only the operator writes
 * them. Other projects have a NodeMaintenance too, which differs from ours by having no `clusterRef`.
 */
export function isOurs(value: unknown): boolean {
  const { apiVersion, kind, spec } = fieldsOf(value);
  if (kind === GUEST_REPORT.kind) return false;
  if (String(apiVersion).startsWith(`${GROUP}/`)) return true;
  if (kind === 'NodeMaintenance') return fieldsOf(spec).clusterRef !== undefined;
  return KIND_NAMES.some((known) => known === kind);
}

/** Names a document in messages, such as `lab.yaml: BalancePolicy 'lab'`. */
export function titleOfDocument(file: string, { place, value }: ManifestDocument): string {
  const { kind, metadata } = fieldsOf(value);
  const { name } = fieldsOf(metadata);
  return `${nameOf(file)}: ${typeof kind === 'string' && typeof name === 'string' ? `${kind} '${name}'` : place}`;
}
