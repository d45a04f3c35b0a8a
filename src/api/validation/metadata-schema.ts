import type { StructuralSchema } from './structural-schema.ts';

const TEXT: StructuralSchema = { type: 'string' };
const STRINGS: StructuralSchema = { type: 'object', additionalProperties: TEXT };

/**
 * The schema of `metadata`, which CRDs omit because the API server validates it itself. Server-populated
 * fields are allowed, so that an exported object is valid, but their content is not checked.
 */
export const METADATA_SCHEMA: StructuralSchema = {
  type: 'object',
  required: ['name'],
  properties: {
    name: nameSchema(
      253,
      '^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$',
      "must be a name of lower case letters, digits, '-' and '.', such as 'lab'",
    ),
    namespace: nameSchema(
      63,
      '^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$',
      "must be a name of lower case letters, digits and '-', such as 'proxmox'",
    ),
    labels: STRINGS,
    annotations: STRINGS,
    generateName: TEXT,
    uid: TEXT,
    resourceVersion: TEXT,
    selfLink: TEXT,
    creationTimestamp: TEXT,
    deletionTimestamp: TEXT,
    generation: { type: 'integer' },
    deletionGracePeriodSeconds: { type: 'integer' },
    finalizers: { type: 'array', items: TEXT },
    ownerReferences: { type: 'array' },
    managedFields: { type: 'array' },
  },
};

function nameSchema(maxLength: number, pattern: string, message: string): StructuralSchema {
  const rule = `self.matches('${pattern}')`;
  return { type: 'string', maxLength, 'x-kubernetes-validations': [{ rule, message }] };
}
