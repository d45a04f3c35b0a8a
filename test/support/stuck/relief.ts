import { parseBytes } from '../../../src/lib/bytes.ts';
import { sumBy } from '../../../src/lib/collections.ts';
import type { Move } from './balance-site.ts';
import type { Site } from './stuck-site.ts';

/** Nodes whose loads differ by less than this fraction are equally busy. */
const ALIKE = 0.15;
/** A node whose guests use this fraction of a resource is busy, whatever the others use. */
const FULL = 0.8;

/**
 * Whether a move takes a guest from a busy node to a clearly quieter one, or to the one node that is far emptier than
 * the rest. It judges by what the site's guests demand, and knows nothing of the planner.
 */
export function isRelief({ nodes, guests }: Site, { source, target }: Move): boolean {
  const loads = nodes.map(({ name, cpus, gib }) => {
    const demands = guests.filter(({ node }) => node === name).map(({ demand }) => demand);
    const bytes = sumBy(demands, (demand) => parseBytes(String(demand?.memory)) ?? 0);
    return {
      name,
      cpu: sumBy(demands, (demand) => Number(demand?.cpu)) / cpus,
      memory: bytes / 2 ** 30 / gib,
    };
  });
  return (['cpu', 'memory'] as const).some((resource) => {
    const shareOf = (node: string) => loads.find(({ name }) => name === node)?.[resource] ?? 0;
    const [from, to] = [shareOf(source), shareOf(target)];
    const others = loads.filter(({ name }) => name !== target).map((load) => load[resource]);
    if (from > FULL) return to < from;
    const [top, bottom] = [Math.max(...others), Math.min(...others)];
    return (from > top - ALIKE && to < from - ALIKE) || bottom - to > Math.max(ALIKE, top - bottom);
  });
}
