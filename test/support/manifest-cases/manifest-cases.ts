import { REFUSED_CLUSTERS } from './invalid-clusters.ts';
import { REFUSED_OBJECTS } from './invalid-objects.ts';
import { REFUSED_PLACEMENTS } from './invalid-placements.ts';
import { REFUSED_POLICIES } from './invalid-policies.ts';
import { MAINTENANCES } from './maintenances.ts';
import type { ManifestCase } from './manifest-case.ts';
import { VALID_MANIFESTS } from './valid-manifests.ts';

export const MANIFEST_CASES: readonly ManifestCase[] = [
  ...VALID_MANIFESTS,
  ...REFUSED_OBJECTS,
  ...REFUSED_POLICIES,
  ...REFUSED_PLACEMENTS,
  ...REFUSED_CLUSTERS,
  ...MAINTENANCES,
];
