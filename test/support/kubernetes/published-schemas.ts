import { kindSchema } from '../../../src/api/validation/crd-schema.ts';
import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';
import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';

const API_VERSION = { group: 'pve-cslb.io', version: 'v1alpha1' };

/** What the API server publishes of the schema that the kind BalancePolicy has at the moment. */
export function publishing(schema: () => StructuralSchema): ApiClient['getDocument'] {
  return async (path) => {
    const serverRelativeURL = `/schemas?hash=${JSON.stringify(schema()).length}`;
    if (path === '/openapi/v3') return { paths: { 'apis/pve-cslb.io/v1alpha1': { serverRelativeURL } } };
    const kinds = [{ ...API_VERSION, kind: 'BalancePolicy' }];
    return { components: { schemas: { policy: { ...schema(), 'x-kubernetes-group-version-kind': kinds } } } };
  };
}

/** The schema of a BalancePolicy as a release without these fields had it, such as `status.activity`. */
export function olderSchema(...missing: readonly string[]): StructuralSchema {
  const without = (schema: StructuralSchema, path: string): StructuralSchema => {
    const properties = Object.entries(schema.properties ?? {})
      .filter(([name]) => !missing.includes(`${path}${name}`))
      .map(([name, property]) => [name, without(property, `${path}${name}.`)]);
    return schema.properties ? { ...schema, properties: Object.fromEntries(properties) } : schema;
  };
  return without(kindSchema('BalancePolicy'), '');
}
