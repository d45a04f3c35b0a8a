import { type KubernetesObject, objectKey } from '../client/kubernetes-object.ts';

export type ObjectChange<T> =
  | { readonly kind: 'Added'; readonly object: T }
  | { readonly kind: 'Updated'; readonly object: T; readonly previous: T }
  | { readonly kind: 'Deleted'; readonly object: T };

/** Holds the last known state of every object. Each write returns what changed. */
export function createObjectStore<T extends KubernetesObject>() {
  const objects = new Map<string, T>();

  function put(object: T): ObjectChange<T>[] {
    const key = objectKey(object);
    const previous = objects.get(key);
    objects.set(key, object);
    if (!previous) return [{ kind: 'Added', object }];
    if (previous.metadata.uid !== object.metadata.uid) {
      // The object was deleted and another was created under its name. Handlers must learn of the deletion
      // too.
      return [
        { kind: 'Deleted', object: previous },
        { kind: 'Added', object },
      ];
    }
    if (previous.metadata.resourceVersion === object.metadata.resourceVersion) return [];
    return [{ kind: 'Updated', object, previous }];
  }

  return {
    get: (key: string): T | undefined => objects.get(key),
    list: (): readonly T[] => [...objects.values()],

    /** Replaces everything with a complete list. An object missing from it was deleted. */
    replace(present: readonly T[]): ObjectChange<T>[] {
      const keys = new Set(present.map(objectKey));
      const changes: ObjectChange<T>[] = [];
      for (const [key, object] of objects) {
        if (keys.has(key)) continue;
        objects.delete(key);
        changes.push({ kind: 'Deleted', object });
      }
      // Store the listed objects even if the cached versions are newer, because resource versions go
      // backwards when etcd is restored from a backup.
      for (const object of present) changes.push(...put(object));
      return changes;
    },

    /** Stores an added or modified object, unless the known version is newer. */
    set(object: T): ObjectChange<T>[] {
      const known = objects.get(objectKey(object));
      return known && isOlder(object, known) ? [] : put(object);
    },

    /** Removes a deleted object. Does nothing if the cached version is newer than `object`. */
    remove(object: T): ObjectChange<T>[] {
      const key = objectKey(object);
      const known = objects.get(key);
      if (!known || isOlder(object, known)) return [];
      objects.delete(key);
      // If the UIDs differ, report the stored object, which is the one that the handlers know.
      return [{ kind: 'Deleted', object: known.metadata.uid === object.metadata.uid ? object : known }];
    },
  };
}

function isOlder(object: KubernetesObject, known: KubernetesObject): boolean {
  return isOlderVersion(object.metadata.resourceVersion, known.metadata.resourceVersion);
}

/** Compares two resource versions as integers. If either is not an integer, `version` counts as newer. */
export function isOlderVersion(version: string, known: string): boolean {
  return /^\d+$/.test(version) && /^\d+$/.test(known) && BigInt(version) < BigInt(known);
}
