import type { GuestReport, ReportedGuest } from '../api/generated/guest-report.ts';
import type {
  ExplainedGuest,
  ExplainedGuests,
  ExplainedNode,
  Obstacle,
} from '../balancing/diagnostics/explained-guests.ts';
import { ascending, getOrCreate } from '../lib/collections.ts';

/** The fields of a GuestReport, without its metadata. */
export type ReportContents = Pick<GuestReport, 'policy' | 'count' | 'nodes' | 'obstacles' | 'guests'>;

/**
 * Builds the contents of a GuestReport. To save space, empty lists are omitted, and each distinct obstacle (a
 * reason why a guest cannot move to certain nodes) is stored once and referenced by index.
 */
export function reportContents(
  policy: string,
  nodes: readonly ExplainedNode[],
  guests: readonly ExplainedGuest[],
): ReportContents {
  const obstacles: Obstacle[] = [];
  const positions = new Map<string, number>();
  const known = new WeakMap<readonly Obstacle[], readonly number[]>();

  function positionOf(obstacle: Obstacle): number {
    const key = [obstacle.detail, ...obstacle.nodes].join('\n');
    return getOrCreate(positions, key, () => obstacles.push(obstacle) - 1);
  }

  const reported = guests.map((guest): ReportedGuest => {
    const { tags, rules, haRules, obstacles: own, ...others } = guest;
    return {
      ...others,
      ...(tags.length > 0 && { tags }),
      ...(rules.length > 0 && { rules }),
      ...(haRules.length > 0 && { haRules }),
      ...(own.length > 0 && { obstacles: getOrCreate(known, own, () => own.map(positionOf)) }),
    };
  });
  return {
    policy,
    count: guests.length,
    nodes,
    ...(obstacles.length > 0 && { obstacles }),
    guests: reported,
  };
}

/**
 * Merges a policy's GuestReports. Guests are deduplicated, because a guest briefly appears in two reports
 * while a large report is being split.
 */
export function readReports(reports: readonly ReportContents[]): ExplainedGuests {
  const guests = new Map(
    reports.flatMap(({ guests, obstacles = [] }) =>
      guests.map((guest) => {
        const { tags = [], rules = [], haRules = [], obstacles: positions = [] } = guest;
        const own = positions.flatMap((position) => obstacles[position] ?? []);
        return [guest.vmid, { ...guest, tags, rules, haRules, obstacles: own }] as const;
      }),
    ),
  );
  return {
    nodes: reports[0]?.nodes ?? [],
    guests: [...guests.values()].sort(ascending(({ vmid }) => vmid)),
  };
}
