import type { ExplainedGuest } from '../balancing/diagnostics/explained-guests.ts';

/** The maximum number of guests per report, as enforced by the CRD. */
export const MAX_GUESTS_PER_REPORT = 1_000;

/** The guests of one report. */
export interface ReportRange {
  /** The lowest VMID of the range. */
  readonly start: number;
  readonly guests: readonly ExplainedGuest[];
}

/**
 * Splits the guests into VMID ranges, one per GuestReport. The existing reports keep their ranges, so that a
 * new guest changes only one report. Small adjacent ranges are merged.
 *
 * @param guests The guests, in ascending VMID order.
 * @param known The first VMID of each existing report's range.
 */
export function reportRanges(
  guests: readonly ExplainedGuest[],
  known: readonly number[],
): readonly ReportRange[] {
  const starts = [...new Set([0, ...known])].sort((left, right) => left - right);
  const ranges: ReportRange[] = [];
  for (const [index, start] of starts.entries()) {
    const end = starts[index + 1] ?? Number.POSITIVE_INFINITY;
    const inside = guests.filter(({ vmid }) => vmid >= start && vmid < end);
    const last = ranges.at(-1);
    const isSmall = last && last.guests.length + inside.length <= MAX_GUESTS_PER_REPORT / 2;
    if (last && (isSmall || inside.length === 0)) {
      ranges[ranges.length - 1] = { start: last.start, guests: [...last.guests, ...inside] };
    } else ranges.push({ start, guests: inside });
  }
  return ranges;
}
