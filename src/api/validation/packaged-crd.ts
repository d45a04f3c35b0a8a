import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import type { StructuralSchema } from './structural-schema.ts';

/** The parts of a CustomResourceDefinition that we use. */
export interface Crd {
  readonly spec: {
    readonly versions: readonly [{ readonly schema: { readonly openAPIV3Schema: StructuralSchema } }];
  };
}

/**
 * Reads a CRD from `crds/`. The bundle has no such directory, so the build replaces this module with one that
 * embeds the files.
 */
export function packagedCrd(file: string): Crd {
  return parse(readFileSync(new URL(`../../../crds/${file}`, import.meta.url), 'utf8'));
}
