import { getOrCreate } from '../../lib/collections.ts';
import { BALANCE_POLICY, GROUP, GUEST_REPORT, NODE_MAINTENANCE, PVE_CLUSTER } from '../resource.ts';
import { METADATA_SCHEMA } from './metadata-schema.ts';
import { packagedCrd } from './packaged-crd.ts';
import type { StructuralSchema } from './structural-schema.ts';

/** The kinds that users write manifests for. */
export type Kind = (typeof KINDS)[number]['kind'];

export const KINDS = [PVE_CLUSTER, BALANCE_POLICY, NODE_MAINTENANCE] as const;

const roots = new Map<string, StructuralSchema>();
const schemas = new Map<Kind, StructuralSchema>();

/**
 * The schema of a manifest of this kind, read from its CRD. It has no `status`, because the API server
 * ignores the status in a manifest.
 */
export function manifestSchema(kind: Kind): StructuralSchema {
  return getOrCreate(schemas, kind, () => {
    const root = kindSchema(kind);
    const { status: _, ...properties } = root.properties ?? {};
    const required = ['metadata', ...(root.required ?? [])];
    return { ...root, required, properties: { ...properties, metadata: METADATA_SCHEMA } };
  });
}

/** The whole schema in the CRD of this kind. */
export function kindSchema(kind: Kind | typeof GUEST_REPORT.kind): StructuralSchema {
  return getOrCreate(roots, kind, () => {
    const plural = [...KINDS, GUEST_REPORT].find((each) => each.kind === kind)?.plural;
    return packagedCrd(`${GROUP}_${plural}.yaml`).spec.versions[0].schema.openAPIV3Schema;
  });
}
