import type { NodeMaintenance } from '../../../src/api/generated/node-maintenance.ts';
import { validateManifest } from '../../../src/api/validation/validate-manifest.ts';
import type { Clock } from '../../../src/lib/clock.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import type { FakeApiClient } from '../kubernetes/fake-api-client.ts';

/**
 * The NodeMaintenances of a world, by default one called `kernel` that reboots all nodes of the cluster
 * `lab`. A name such as `other/kernel` is one in another namespace.
 */
export interface MaintenanceObjects {
  maintenance(name?: string): StoredMaintenance;
  /** Creates or updates a maintenance, as `kubectl apply` would. */
  maintain(spec?: object, name?: string, annotations?: Readonly<Record<string, string>>): void;
  wipeMaintenance(name?: string): void;
  /** Deletes a maintenance as `kubectl delete` does: it remains while it has a finalizer. */
  removeMaintenance(name?: string): void;
}

const KIND = 'NodeMaintenance';
const NAMESPACE = 'lab';

/** @param enqueue Called with the key of each changed maintenance. */
export function createMaintenanceObjects(
  api: FakeApiClient,
  clock: Clock,
  enqueue: (key: string) => void,
): MaintenanceObjects {
  const read = (name: string) => api.read<StoredMaintenance>(KIND, keyOf(name));

  function maintenance(name = 'kernel'): StoredMaintenance {
    const found = read(name);
    if (!found) throw new Error(`there is no maintenance '${name}'`);
    return found;
  }

  return {
    maintenance,
    maintain(spec = {}, name = 'kernel', annotations = {}) {
      const known = read(name);
      const creationTimestamp = new Date(clock.now()).toISOString();
      const stored = known?.metadata;
      const metadata = {
        ...stored,
        ...namesOf(name),
        ...{ generation: (stored?.generation ?? 0) + 1 },
        creationTimestamp: stored?.creationTimestamp ?? creationTimestamp,
        annotations: { ...stored?.annotations, ...annotations },
      };
      api.put({ ...manifestOf(name, spec), metadata, ...(known?.status && { status: known.status }) });
      enqueue(keyOf(name));
    },
    wipeMaintenance(name = 'kernel') {
      const { status: _, ...rest } = maintenance(name);
      api.put(rest);
      enqueue(keyOf(name));
    },
    removeMaintenance(name = 'kernel') {
      const known = read(name);
      const deletionTimestamp = new Date(clock.now()).toISOString();
      if (known?.metadata.finalizers?.length)
        api.put({ ...known, metadata: { ...known.metadata, deletionTimestamp } });
      else api.remove(KIND, keyOf(name));
      enqueue(keyOf(name));
    },
  };
}

/** `lab/kernel` for `kernel`. */
export function keyOf(name: string): string {
  return name.includes('/') ? name : `${NAMESPACE}/${name}`;
}

export function namesOf(name: string): { readonly namespace: string; readonly name: string } {
  const [namespace = '', own = ''] = keyOf(name).split('/');
  return { namespace, name: own };
}

/** Returns the manifest with defaults applied. */
export function manifestOf(name: string, spec: object): NodeMaintenance {
  const validation = validateManifest({
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: KIND,
    metadata: { name: namesOf(name).name },
    spec: { clusterRef: { name: 'lab' }, nodes: ['*'], action: 'Reboot', ...spec },
  });
  if (validation.kind === 'Invalid') throw new Error(JSON.stringify(validation.problems));
  if (validation.object.kind !== KIND) throw new Error('it is another kind');
  return validation.object;
}
