import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { GROUP } from '../../src/api/resource.ts';
import type { StructuralSchema } from '../../src/api/validation/structural-schema.ts';

/** The parts of a CRD from which files are generated. */
export interface KindDefinition {
  readonly kind: string;
  readonly plural: string;
  readonly shortNames: readonly string[];
  readonly columns: readonly Column[];
  readonly schema: StructuralSchema;
}

export interface Column {
  readonly name: string;
  readonly jsonPath: string;
  readonly description?: string;
  /** kubectl shows columns with a priority above 0 only with `--output wide`. */
  readonly priority?: number;
}

export function readDefinition(root: URL, { plural }: { readonly plural: string }): KindDefinition {
  const crd = parse(readFileSync(new URL(`crds/${GROUP}_${plural}.yaml`, root), 'utf8'));
  const { names, versions } = crd.spec;
  return {
    kind: names.kind,
    plural: names.plural,
    shortNames: names.shortNames ?? [],
    columns: versions[0].additionalPrinterColumns,
    schema: versions[0].schema.openAPIV3Schema,
  };
}
