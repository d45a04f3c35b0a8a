import { REPORT_VMIDS } from '../api/resource.ts';
import type { ObjectMeta } from '../kubernetes/client/kubernetes-object.ts';
import { ascending } from '../lib/collections.ts';
import type { ReportContents } from './report-contents.ts';

/** A GuestReport. One without metadata was made without Kubernetes, and lists every guest. */
export type ReportFacts = ReportContents & { readonly metadata?: Pick<ObjectMeta, 'annotations'> };

/** Returns the `REPORT_VMIDS` value for the VMIDs from `start` up to the start of the next report, if any. */
export function formatVmidRange(start: number, nextStart: number | undefined): string {
  return `${start}-${nextStart === undefined ? '' : nextStart - 1}`;
}

/**
 * Whether the reports cover every VMID. Only then does a guest that they omit not exist. The operator writes
 * reports one by one, so some may be missing.
 */
export function coverAllVmids(reports: readonly ReportFacts[]): boolean {
  const ranges = reports.flatMap(vmidRangeOf).sort(ascending(({ first }) => first));
  const covered = ranges.reduce((end, { first, last }) => (first > end + 1 ? end : Math.max(end, last)), -1);
  return covered === Number.POSITIVE_INFINITY;
}

/** Returns the report's range, or no range if its annotation is missing or malformed. */
function vmidRangeOf({ metadata }: ReportFacts) {
  const text = metadata === undefined ? '0-' : (metadata.annotations?.[REPORT_VMIDS] ?? '');
  const [, first, last] = /^(\d{1,9})-(\d{1,9})?$/.exec(text) ?? [];
  if (first === undefined) return [];
  return [{ first: Number(first), last: Number(last ?? Number.POSITIVE_INFINITY) }];
}
