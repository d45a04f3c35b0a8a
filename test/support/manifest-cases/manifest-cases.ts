import { INVALID_CLUSTERS } from './invalid-clusters.ts';
import { INVALID_OBJECTS } from './invalid-objects.ts';
import { INVALID_PLACEMENTS } from './invalid-placements.ts';
import { INVALID_POLICIES } from './invalid-policies.ts';
import { MAINTENANCES } from './maintenances.ts';
import type { ManifestCase } from './manifest-case.ts';
import { SIZES } from './sizes.ts';
import { VALID_MANIFESTS } from './valid-manifests.ts';

export const MANIFEST_CASES: readonly ManifestCase[] = [
  ...VALID_MANIFESTS,
  ...INVALID_OBJECTS,
  ...INVALID_POLICIES,
  ...INVALID_PLACEMENTS,
  ...INVALID_CLUSTERS,
  ...MAINTENANCES,
  ...SIZES,
];
