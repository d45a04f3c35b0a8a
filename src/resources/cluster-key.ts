import type { StoredMaintenance, StoredPolicy } from './kinds.ts';

/** Returns the object key of the PveCluster that a policy or maintenance refers to. */
export function clusterKeyOf({ metadata, spec }: StoredPolicy | StoredMaintenance): string {
  return `${metadata.namespace}/${spec.clusterRef.name}`;
}
