import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';
import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';
import type { ApiObject } from '../control-plane/admin-api.ts';

export interface Crd extends ApiObject {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly versions: readonly [{ readonly schema: { readonly openAPIV3Schema: StructuralSchema } }];
  };
}

export interface CrdFile {
  readonly path: string;
  readonly definition: Crd;
  /** `balancepolicies.pve-cslb.io` */
  readonly name: string;
  readonly kind: string;
  /** The whole schema, status included. */
  readonly schema: StructuralSchema;
}

export const CRD_FILES: readonly CrdFile[] = [
  'pveclusters',
  'balancepolicies',
  'nodemaintenances',
  'guestreports',
].map((plural) => {
  const path = fileURLToPath(new URL(`../../../crds/pve-cslb.io_${plural}.yaml`, import.meta.url));
  const crd = parse(readFileSync(path, 'utf8'));
  return {
    path,
    definition: crd,
    name: crd.metadata.name,
    kind: crd.spec.names.kind,
    schema: crd.spec.versions[0].schema.openAPIV3Schema,
  };
});
