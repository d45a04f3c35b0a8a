import { getOrCreate } from '../../lib/collections.ts';

export interface Fairness {
  readonly workers: number;
  /**
   * The number of extra workers for times when all regular workers are busy. Only an owner (see `ownersOf`)
   * that currently has no worker can get an extra worker.
   */
  readonly reserve: number;
  /**
   * Returns the owners of a queue key. An owner is a tenant that competes for workers. Owners are nested and
   * listed outermost first, for example a namespace and then a Proxmox cluster in that namespace.
   */
  readonly ownersOf: (key: string) => readonly string[];
}

/** Disables fairness, so that all keys share one FIFO queue. */
export const NO_FAIRNESS: Fairness = { workers: Number.POSITIVE_INFINITY, reserve: 0, ownersOf: () => [] };

interface Owner {
  busy: number;
  readonly keys: string[];
  /** The child owners that have waiting or active keys, in round-robin order. */
  readonly children: Map<string, Owner>;
}

/**
 * Holds the keys that wait for a worker, and shares the workers fairly among the keys' owners.
 *
 * An owner gets another worker only if more workers are free than the owner already uses. A slow owner
 * therefore cannot occupy all workers. With eight workers, the first owner gets at most four, the second gets
 * two, and the others get one each.
 *
 * The eligible owner with the fewest workers is served first. Among owners with equally many workers, the
 * owner that has waited longest is served first. If all regular workers are busy, an owner without a worker
 * gets a reserve worker.
 */
export function createFairBacklog({ workers, reserve, ownersOf }: Fairness) {
  const root = newOwner();
  /**
   * The owners of each waiting or active key. They are stored because the result of `ownersOf` may change.
   */
  const paths = new Map<string, readonly string[]>();
  let length = 0;

  function ownerAt(path: readonly string[]): Owner {
    let owner = root;
    for (const name of path) owner = getOrCreate(owner.children, name, newOwner);
    return owner;
  }

  return {
    add(key: string): void {
      const path = ownersOf(key);
      paths.set(key, path);
      ownerAt(path).keys.push(key);
      length += 1;
    },
    /**
     * Takes the next key. Returns undefined if no key is waiting, or if all waiting owners are at their
     * limit.
     */
    take(): string | undefined {
      const free = workers - root.busy;
      // Treat the reserve as one free worker, which only an owner without any worker can get.
      const key = takeFrom(root, free + reserve > 0 ? Math.max(free, 1) : 0);
      if (key !== undefined) length -= 1;
      return key;
    },
    /** Releases the worker of a key that `take` returned. */
    done(key: string): void {
      const path = paths.get(key);
      if (path) release(root, path);
      paths.delete(key);
    },
    /** How many keys wait. */
    get length(): number {
      return length;
    },
  };
}

function newOwner(): Owner {
  return { busy: 0, keys: [], children: new Map() };
}

/** Takes the next key of `owner` or its children. `free` is the number of workers available to them. */
function takeFrom(owner: Owner, free: number): string | undefined {
  const key = owner.keys.shift();
  if (key !== undefined) {
    owner.busy += 1;
    return key;
  }
  for (let busy = 0; busy < free; busy += 1) {
    for (const [name, child] of owner.children) {
      const found = child.busy === busy ? takeFrom(child, free - busy) : undefined;
      if (found === undefined) continue;
      owner.busy += 1;
      // Move the child to the back of the round-robin order.
      owner.children.delete(name);
      owner.children.set(name, child);
      return found;
    }
    if (busy >= owner.busy) return undefined;
  }
  return undefined;
}

function release(owner: Owner, [name, ...rest]: readonly string[]): void {
  owner.busy -= 1;
  const child = name === undefined ? undefined : owner.children.get(name);
  if (name === undefined || !child) return;
  release(child, rest);
  if (child.busy === 0 && child.keys.length === 0 && child.children.size === 0) owner.children.delete(name);
}
