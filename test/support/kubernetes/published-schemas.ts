import { kindSchema } from '../../../src/api/validation/crd-schema.ts';
import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';
import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';

const API_VERSION = { group: 'pve-cslb.io', version: 'v1alpha1' };

/** Fakes the OpenAPI endpoints that publish the current BalancePolicy schema. */
export function publishing(schema: () => StructuralSchema): ApiClient['getDocument'] {
  return publishingKinds(() => ({ BalancePolicy: schema() }));
}

/** Fakes the OpenAPI endpoints that publish the current schemas, by kind. */
export function publishingKinds(current: () => Readonly<Record<string, object>>): ApiClient['getDocument'] {
  return async (path) => {
    const serverRelativeURL = `/schemas?hash=${JSON.stringify(current()).length}`;
    if (path === '/openapi/v3') return { paths: { 'apis/pve-cslb.io/v1alpha1': { serverRelativeURL } } };
    const schemas = Object.entries(current()).map(([kind, schema]) => [
      kind,
      { ...schema, 'x-kubernetes-group-version-kind': [{ ...API_VERSION, kind }] },
    ]);
    return { components: { schemas: Object.fromEntries(schemas) } };
  };
}

/** Returns the BalancePolicy schema of a release that lacks these fields, such as `status.activity`. */
export function olderSchema(...missing: readonly string[]): StructuralSchema {
  return schemaWithout('BalancePolicy', missing);
}

export function schemaWithout(
  kind: Parameters<typeof kindSchema>[0],
  missing: readonly string[],
): StructuralSchema {
  const without = (schema: StructuralSchema, path: string): StructuralSchema => {
    const properties = Object.entries(schema.properties ?? {})
      .filter(([name]) => !missing.includes(`${path}${name}`))
      .map(([name, property]) => [name, without(property, `${path}${name}.`)]);
    return schema.properties ? { ...schema, properties: Object.fromEntries(properties) } : schema;
  };
  return without(kindSchema(kind), '');
}
