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

/**
 * Returns a function like `statusProblems` for the frozen statuses of a fake API server. It validates each list or
 * object of a status only once, because most writes change few of them.
 */
export function createStatusJudge(): (kind: Kind, status: object) => readonly string[] {
  const judgedAs = new WeakMap<object, string>();
  function isNew(place: string, value: unknown): boolean {
    if (typeof value !== 'object' || value === null) return true;
    const isKnown = judgedAs.get(value) === place;
    judgedAs.set(value, place);
    return !isKnown;
  }
  return (kind, status) => {
    if (!isNew(kind, status)) return [];
    const changed = Object.entries(status).filter(([name, value]) => isNew(`${kind}.${name}`, value));
    return statusProblems(kind, Object.fromEntries(changed));
  };
}
