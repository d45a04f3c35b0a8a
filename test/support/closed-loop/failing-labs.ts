import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { Cluster } from '../../../simulator/world/cluster.ts';
import { createRandom, shuffled } from '../../../src/lib/random.ts';
import { ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';

/** Small clusters whose fullest node needs relief, while some migrations fail. */

export const WITH_CONTAINERS = { migration: { containers: 'Restart', localDisks: true } } as const;
export const PINNED = { config: { hostpci0: '0000:01:00' } } as const;
export const ON_LOCAL_DISK = { type: 'lxc', disks: [{ storage: 'zfs', size: '16Gi' }] } as const;

export interface Attempt {
  readonly vmid: number;
  readonly source: string;
  readonly target: string;
  readonly time: number;
}

/** Returns guests with consecutive VMIDs, of which each uses so much memory. */
export function guestsUsing(
  gibibytes: number,
  { first, count = 1, node }: { readonly first: number; readonly count?: number; readonly node: string },
  more: Partial<GuestDocument> = {},
): readonly GuestDocument[] {
  const demand = { cpu: 0.1, memory: `${Math.round(1024 * gibibytes)}Mi` };
  return Array.from({ length: count }, (_, at) =>
    vm(first + at, node, Math.ceil(gibibytes + 0.1), { demand, ...more }),
  );
}

/** Lets the chosen migrations fail as on a full pool. Returns those that have failed so far. */
export function failMigrations(cluster: Cluster, fails: (attempt: Attempt) => boolean): readonly Attempt[] {
  const failed: Attempt[] = [];
  cluster.tasks.onStart(({ migration, type, startedAt }) => {
    if (!migration || type === 'hamigrate') return;
    const attempt = { ...migration, time: startedAt };
    if (!fails(attempt)) return;
    failed.push(attempt);
    const exitStatus = type === 'vzmigrate' ? 'migration aborted' : 'migration problems';
    cluster.injectedFailures.set(attempt.vmid, { exitStatus, reason: 'out of space' });
  });
  return failed;
}

const FAULTS = ['a target', 'two targets', 'some guests', 'the source', 'a passing fault'] as const;

/** Draws three or four nodes, of which pve1 is too full. Any ten seeds in a row have each fault with each strategy. */
export function drawFailingLab(seed: number) {
  const random = createRandom(seed);
  const between = (low: number, high: number) => low + random() * (high - low);
  const fault = FAULTS[seed % FAULTS.length] ?? 'a target';
  const names = ['pve1', 'pve2', 'pve3', ...(fault === 'two targets' || random() < 0.2 ? ['pve4'] : [])];
  const containerShare = [0, 0.5, 1][Math.floor(between(0, 3))] ?? 0;
  const guests = names.flatMap((node, at) => {
    const weights = Array.from({ length: Math.floor(between(at === 0 ? 6 : 3, 11)) }, () => between(1, 3));
    const usedGibibytes = at === 0 ? between(58, 60) : between(12, 44);
    const scale = usedGibibytes / weights.reduce((sum, weight) => sum + weight);
    return weights.flatMap((weight, index) => {
      const kind = random() < 0.25 ? PINNED : random() < containerShare ? ON_LOCAL_DISK : {};
      return guestsUsing(weight * scale, { first: 100 * (at + 1) + index, node }, kind);
    });
  });
  const targets = shuffled(names.slice(1), random).slice(0, fault === 'two targets' ? 2 : 1);
  const broken = guests.filter(() => random() < 0.6).map(({ vmid }) => vmid);
  const lastsMs = between(0.5, 4) * 3_600_000;
  return {
    fault,
    spec: { ...WITH_CONTAINERS, strategy: seed % 2 === 0 ? 'Cslb' : 'Optimize' },
    scenario: ordinaryCluster(guests, { nodes: names.map((name) => ({ name, cpus: 16, memory: '64Gi' })) }),
    fails({ vmid, source, target }: Attempt, elapsedMs: number): boolean {
      if (fault === 'some guests') return broken.includes(vmid);
      if (fault === 'the source') return source === 'pve1';
      return fault === 'a passing fault' ? elapsedMs < lastsMs : targets.includes(target);
    },
  };
}
