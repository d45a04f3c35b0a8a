import type { Kind } from '../../../src/api/validation/crd-schema.ts';
import { schemaViolations } from '../../../src/api/validation/shape.ts';
import { CRD_FILES } from './crd-files.ts';

/** Returns the validation errors that the API server would report for a status. */
export function statusProblems(kind: Kind, status: unknown): readonly string[] {
  const schema = CRD_FILES.find((crd) => crd.kind === kind)?.schema.properties?.status;
  if (!schema) throw new Error(`${kind} has no status in its CRD`);
  if (status === undefined) return [];
  const stored: unknown = JSON.parse(JSON.stringify(status));
  return schemaViolations(schema, stored).map(({ path, message }) => `${path} ${message}`);
}
