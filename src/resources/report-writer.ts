import { createHash } from 'node:crypto';
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import {
  API_VERSION,
  BALANCE_POLICY,
  POLICY_LABEL,
  REPORT_DIGEST,
  REPORT_READ_TIME,
  REPORT_VMIDS,
} from '../api/resource.ts';
import { kindSchema } from '../api/validation/crd-schema.ts';
import { fitToSchema } from '../api/validation/fit.ts';
import {
  type ExplainedGuest,
  explainNodes,
  explainOneByOne,
  type GuestDecisions,
} from '../balancing/diagnostics/explained-guests.ts';
import type { Cluster } from '../balancing/model/cluster.ts';
import type { BalanceSettings } from '../balancing/model/plan.ts';
import { ApiError } from '../kubernetes/client/api-error.ts';
import type { NewKubernetesObject, ObjectMeta } from '../kubernetes/client/kubernetes-object.ts';
import type { Clock } from '../lib/clock.ts';
import { isOperatorError, messageOf } from '../lib/errors.ts';
import { type Logger, logIfUnexpected } from '../lib/logger.ts';
import { formatTime } from '../lib/timestamp.ts';
import type { ControllerClient } from './controller-client.ts';
import { GUEST_REPORTS, type StoredPolicy } from './kinds.ts';
import { type ReportContents, reportContents } from './report-contents.ts';
import { formatVmidRange } from './report-coverage.ts';
import { policyLabel, rangeStartOf, reportName } from './report-names.ts';
import { MAX_GUESTS_PER_REPORT, type ReportRange, reportRanges } from './report-ranges.ts';

/** Updates GuestReports in the background. Reconciles never depend on the reports. */
export type ReportWriter = ReturnType<typeof createReportWriter>;

interface ReportInput {
  readonly cluster: Cluster;
  readonly plan: GuestDecisions;
  readonly settings: BalanceSettings;
  /** When the cluster was read, in epoch milliseconds on the Proxmox clock. */
  readonly readTime: number;
}

/** Cached metadata of one policy's reports. Caching their contents would take too much memory. */
export interface ReportCache {
  /** The monotonic time at which to list the reports again, since users may delete or edit them. */
  nextListTime: number;
  /** Whether the API server responded with 403. Writes are then skipped until the next listing. */
  isRefused: boolean;
  /** The stored reports by name. Only reports that this process wrote have a content digest. */
  readonly stored: Map<string, StoredVersion>;
}

interface StoredVersion extends Pick<ObjectMeta, 'uid' | 'resourceVersion' | 'annotations'> {
  readonly digest?: string;
}

export function createReportCache(): ReportCache {
  return { nextListTime: Number.NEGATIVE_INFINITY, isRefused: false, stored: new Map() };
}

interface Job {
  readonly policy: StoredPolicy;
  readonly found: ReportInput;
  readonly scratch: ReportCache;
}

interface WriterOptions {
  readonly client: ControllerClient;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

const RELIST_INTERVAL_MS = 600_000;
/** The number of guests to process before yielding to the event loop. A batch takes a few milliseconds. */
const BATCH_SIZE = 50;
/** The maximum size of a report, well below etcd's limit. */
const MAX_REPORT_BYTES = 512 * 1024;

export function createReportWriter(options: WriterOptions) {
  const { logger, signal } = options;
  /** The latest pending job of each policy, by UID. */
  const jobs = new Map<string, Job>();
  const logged = new Set<string>();
  let working: Promise<void> | undefined;

  async function work(): Promise<void> {
    for (const [uid, job] of jobs) {
      jobs.delete(uid);
      try {
        await storeReports(job, options);
      } catch (error) {
        if (signal.aborted) break;
        // Ignore the error if the namespace is being deleted, because the policy is about to disappear too.
        if (messageOf(error).includes('is being terminated')) continue;
        const message = handleWriteError(error, job.scratch);
        logger[logged.has(message) ? 'debug' : 'warn']({ error: messageOf(error) }, message);
        logged.add(message);
        logIfUnexpected(logger, error);
      }
    }
    // Nothing was awaited since the loop ended, so no job is lost: the next `write` starts a new loop.
    working = undefined;
  }

  return {
    /** Queues an evaluation's result for writing. Returns immediately and never throws. */
    write(policy: StoredPolicy, found: ReportInput, scratch: ReportCache): void {
      jobs.set(policy.metadata.uid, { policy, found, scratch });
      working ??= work();
    },
    /** Resolves when nothing is being written. */
    async untilIdle(): Promise<void> {
      await working;
    },
  };
}

/** Returns the log message for a failed write, and records whether to suspend further writes. */
function handleWriteError(error: unknown, scratch: ReportCache): string {
  const status = error instanceof ApiError ? error.status : undefined;
  scratch.isRefused = status === 403;
  if (status === 403) {
    return 'Cannot write GuestReports, because the operator lacks the RBAC permission: apply the role from its current chart';
  }
  return 'Could not write GuestReports, trying again';
}

/** Computes why each guest moves or stays, and writes the reports that have changed. */
async function storeReports(job: Job, options: WriterOptions): Promise<void> {
  const { clock, signal } = options;
  const { found, scratch } = job;
  if (scratch.isRefused && clock.monotonic() < scratch.nextListTime) return;
  await yieldToEventLoop(undefined, { signal });
  const guests: ExplainedGuest[] = [];
  for (const guest of explainOneByOne(found.cluster, found.plan, found.settings)) {
    if (guests.push(guest) % BATCH_SIZE === 0) await yieldToEventLoop(undefined, { signal });
  }
  if (clock.monotonic() >= scratch.nextListTime) await listReports(job, options);
  try {
    await storeChanges(job, guests, options);
  } catch (error) {
    if (!isOperatorError(error, 'Conflict', 'ObjectGone')) throw error;
    // List the reports again and retry, because a report was edited or deleted since the last listing.
    await listReports(job, options);
    await storeChanges(job, guests, options);
  }
}

/** Lists the policy's reports, including those left by an earlier process or a restored backup. */
async function listReports(
  { policy, scratch }: Job,
  { client, clock, signal }: WriterOptions,
): Promise<void> {
  scratch.nextListTime = clock.monotonic() + RELIST_INTERVAL_MS;
  const { name, namespace } = policy.metadata;
  const labelSelector = `${POLICY_LABEL}=${policyLabel(name)}`;
  const options = { namespace, labelSelector, metadataOnly: true };
  const { items } = await client.list(GUEST_REPORTS, options, signal);
  const before = new Map(scratch.stored);
  scratch.stored.clear();
  for (const { metadata } of items) {
    const known = before.get(metadata.name);
    const isUnchanged = known?.resourceVersion === metadata.resourceVersion;
    scratch.stored.set(metadata.name, isUnchanged ? known : versionOf(metadata));
  }
}

async function storeChanges(
  job: Job,
  guests: readonly ExplainedGuest[],
  { client, signal }: WriterOptions,
): Promise<void> {
  const { stored } = job.scratch;
  const { namespace } = job.policy.metadata;
  const unwanted = new Set(stored.keys());
  for (const report of reportsOf(job, guests)) {
    const known = stored.get(report.name);
    unwanted.delete(report.name);
    if (known?.digest !== report.digest) {
      const object = reportObject(report, job.policy, readTimeOf(report, known, job));
      const version = known && { ...versionOf(known), ...object.metadata };
      const { metadata } = version
        ? await client.update(GUEST_REPORTS, { ...object, metadata: version }, signal)
        : await client.create(GUEST_REPORTS, object, signal);
      stored.set(report.name, { ...versionOf(metadata), digest: report.digest });
    }
    await yieldToEventLoop(undefined, { signal });
  }
  for (const name of unwanted) {
    await client.delete(GUEST_REPORTS, { namespace, name }, signal);
    stored.delete(name);
  }
}

interface Report {
  readonly name: string;
  /** The value of the `REPORT_VMIDS` annotation. */
  readonly vmids: string;
  readonly contents: ReportContents;
  readonly digest: string;
}

function* reportsOf({ policy, found, scratch }: Job, guests: readonly ExplainedGuest[]): Generator<Report> {
  const { name } = policy.metadata;
  const nodes = explainNodes(found.cluster, found.settings);

  /** Yields the reports for a range, halving it until each part fits the guest and size limits. */
  function* splitToFit({ start, guests }: ReportRange, nextStart: number | undefined): Generator<Report> {
    const middle = Math.floor(guests.length / 2);
    const second = guests[middle];
    if (guests.length <= MAX_GUESTS_PER_REPORT) {
      const contents = reportContents(name, nodes, guests);
      const text = JSON.stringify(contents);
      if (middle === 0 || Buffer.byteLength(text) <= MAX_REPORT_BYTES) {
        const vmids = formatVmidRange(start, nextStart);
        const digest = createHash('sha256').update(vmids).update(text).digest('base64');
        yield { name: reportName(name, start), vmids, contents, digest };
        return;
      }
    }
    yield* splitToFit({ start, guests: guests.slice(0, middle) }, second?.vmid);
    if (second) yield* splitToFit({ start: second.vmid, guests: guests.slice(middle) }, nextStart);
  }

  const known = [...scratch.stored.keys()].flatMap((each) => rangeStartOf(name, each) ?? []);
  const ranges = reportRanges(guests, known);
  for (const [index, range] of ranges.entries()) yield* splitToFit(range, ranges[index + 1]?.start);
}

/**
 * Builds the GuestReport object. Its owner reference omits `blockOwnerDeletion`, which in some clusters
 * requires permission on the policy's finalizers.
 */
function reportObject(
  { name, vmids, contents, digest }: Report,
  { apiVersion, metadata }: StoredPolicy,
  readTime: string,
): NewKubernetesObject {
  const owner = { apiVersion, kind: BALANCE_POLICY.kind, name: metadata.name, uid: metadata.uid };
  return {
    apiVersion: API_VERSION,
    kind: GUEST_REPORTS.kind,
    metadata: {
      name,
      namespace: metadata.namespace,
      labels: { [POLICY_LABEL]: policyLabel(metadata.name) },
      annotations: { [REPORT_VMIDS]: vmids, [REPORT_DIGEST]: digest, [REPORT_READ_TIME]: readTime },
      ownerReferences: [{ ...owner, controller: true }],
    },
    ...Object(fitToSchema(kindSchema('GuestReport'), contents)),
  };
}

/** A report that is only sent again keeps its time, so that a restart of the operator changes nothing in etcd. */
function readTimeOf({ digest }: Report, known: StoredVersion | undefined, { found }: Job): string {
  const { [REPORT_DIGEST]: storedDigest, [REPORT_READ_TIME]: storedTime } = known?.annotations ?? {};
  return storedDigest === digest && storedTime ? storedTime : formatTime(found.readTime);
}

function versionOf({ uid, resourceVersion, annotations }: StoredVersion): StoredVersion {
  return { uid, resourceVersion, ...(annotations && { annotations }) };
}
