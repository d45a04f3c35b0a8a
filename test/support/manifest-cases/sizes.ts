import { policyManifest } from '../crds/manifests.ts';
import { maintenance } from './maintenances.ts';
import type { ManifestCase } from './manifest-case.ts';

const VALID = ['1.5Gi', '16G', '16384Mi', '1048576', '9999Gi', '+.5Ti', '16e9', '1181116006400m'];
const INVALID = ['1048575.9', '9999.01Gi', '16GB', '2000K', '-1Gi', '1e100'];

const FIELDS = [
  {
    kind: 'policy',
    path: 'spec.load.zfsCache',
    manifestWith: (zfsCache: string) => policyManifest({ load: { zfsCache } }),
  },
  {
    kind: 'policy',
    path: 'spec.migration.bandwidthLimit',
    manifestWith: (bandwidthLimit: string) => policyManifest({ migration: { bandwidthLimit } }),
  },
  {
    kind: 'maintenance',
    path: 'spec.migration.bandwidthLimit',
    manifestWith: (size: string) =>
      maintenance(`nodes: [pve3], action: Drain, migration: {bandwidthLimit: "${size}"}`),
  },
];

/** Each field that is a size, with each form of a quantity, and with values on both sides of its bounds. */
export const SIZES: readonly ManifestCase[] = FIELDS.flatMap(({ kind, path, manifestWith }) =>
  [...VALID, ...INVALID].map((size) => ({
    title: `a ${kind} whose ${path} is ${size}`,
    manifest: manifestWith(size),
    ...(INVALID.includes(size) && { refusedWith: `${path} must be a size` }),
  })),
);
