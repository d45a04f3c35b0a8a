import { sumBy } from '../../lib/collections.ts';
import type { CephPool, CrushSelection, Osd } from './ceph-state.ts';

interface Replicas {
  readonly placed: number;
  readonly lost: number;
}

/**
 * Returns how many replicas an object of the pool would have left in the worst case, over all placements that
 * the CRUSH rule allows. Returns undefined if the rule is unknown or selects no known OSD.
 */
export function replicasLeft(
  { size, rule }: CephPool,
  osds: readonly Osd[],
  isDown: (osd: Osd) => boolean,
): number | undefined {
  function choose(among: readonly Osd[], [step, ...rest]: CrushSelection['steps']): Replicas {
    if (step === undefined) return { placed: 1, lost: among.some(isDown) ? 1 : 0 };
    const buckets = Map.groupBy(among, (osd) =>
      step.type === 'osd' ? osd.name : osd.buckets.find(({ type }) => type === step.type)?.name,
    );
    buckets.delete(undefined);
    const worstFirst = [...buckets.values()]
      .map((bucket) => choose(bucket, rest))
      .sort((one, other) => one.placed - one.lost - (other.placed - other.lost) || other.lost - one.lost);
    return total(worstFirst.slice(0, Math.max(0, step.count > 0 ? step.count : size + step.count)));
  }

  const selected = (rule ?? []).map(({ root, deviceClass, steps }) => {
    const eligible = osds.filter(
      (osd) =>
        osd.isIn &&
        (deviceClass === undefined || osd.deviceClass === deviceClass) &&
        osd.buckets.some(({ name }) => name === root),
    );
    return choose(eligible, steps);
  });
  const { placed, lost } = total(selected);
  return placed === 0 ? undefined : Math.max(0, Math.min(size, placed) - lost);
}

function total(parts: readonly Replicas[]): Replicas {
  return { placed: sumBy(parts, ({ placed }) => placed), lost: sumBy(parts, ({ lost }) => lost) };
}
