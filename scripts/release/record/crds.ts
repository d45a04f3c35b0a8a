import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { isRecord } from '../../../src/lib/fields.ts';
import { CRD_FILES } from '../../../test/support/crds/crd-files.ts';

/** Returns the CRDs without descriptions, which are free to change and would fill most of the file. */
export function crds(): readonly unknown[] {
  return CRD_FILES.map(({ path }) => withoutDescriptions(parse(readFileSync(path, 'utf8'))));
}

function withoutDescriptions(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutDescriptions);
  if (!isRecord(value)) return value;
  const kept = Object.entries(value).filter(
    ([key, part]) => !(key === 'description' && typeof part === 'string'),
  );
  return Object.fromEntries(kept.map(([key, part]) => [key, withoutDescriptions(part)]));
}
