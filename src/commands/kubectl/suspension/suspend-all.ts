import { hasEmergencyStop, isDraft, isResumable, isSuspended } from '../../../api/suspension.ts';
import { ApiError } from '../../../kubernetes/client/api-error.ts';
import { type KubernetesObject, objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { exponentialBackoff } from '../../../lib/backoff.ts';
import { indexBy } from '../../../lib/collections.ts';
import { invalidInput, isOperatorError, messageOf, type OperatorError } from '../../../lib/errors.ts';
import { abbreviateList, present } from '../../../lib/text/listing.ts';
import { createConcurrencyLimit } from '../../../proxmox/client/concurrency-limit.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
} from '../../../resources/kinds.ts';
import type { CommandIo } from '../../command.ts';
import { printable } from '../../terminal/table.ts';
import { explainAuthError } from '../shared/auth-errors.ts';
import { inContext } from '../shared/kubernetes-options.ts';
import { listObjects } from '../shared/objects.ts';
import { type CommandOutput, type PolicyCommandInput, titleOf } from '../shared/policy-command.ts';
import { endDeletedStops } from './deleted-stops.ts';
import { awaitConfirmation, setSuspend, suspensionOutcome, whyNotAsRequested } from './set-suspend.ts';
import {
  confirmationLines,
  continuingLines,
  keptSuspensionLines,
  resumeInGitLines,
  suspensionReport,
  withLevel,
} from './suspension-output.ts';
import { hasOwnSuspension, type Pausable } from './suspension-patch.ts';

/**
 * The maximum number of concurrent requests. Requests are sent one at a time unless they take longer than
 * `SLOW_REQUEST_MS`.
 */
const MAX_REQUESTS = 10;
const SLOW_REQUEST_MS = 200;
const RETRY_TIMEOUT_MS = 300_000;
const BACKOFF_MS = { base: 1_000, cap: 15_000 } as const;

/** The changes that `--all` makes. It never ends a suspension. */
type StopChange = 'Stop' | 'EndStop';

/** Retries an idempotent request while the API server is unavailable. */
type Retry = <T>(request: () => Promise<T>) => Promise<T>;

/**
 * Changes every policy and maintenance that the user may change, continuing after failures.
 * @throws OperatorError if there are no such objects, or none can be listed
 */
export async function setSuspendOnAll(
  request: PolicyCommandInput,
  change: StopChange,
): Promise<CommandOutput> {
  const { io, wrap } = request;
  const suspend = change === 'Stop';
  const retry = createRetry(io);
  const changeKind = async (kind: ResourceKind) =>
    changeAll(request, await findAll(request, kind, retry), change, retry);
  const [policies, maintenances] = await Promise.all([
    changeKind(BALANCE_POLICIES),
    changeKind(NODE_MAINTENANCES),
  ]);
  if (policies.error && maintenances.error) throw policies.error;
  const errors = [policies, maintenances].flatMap(({ error }) => error ?? []);
  const found = [...policies.found, ...maintenances.found];
  const isPartial = policies.isPartial || maintenances.isPartial;
  // An object that could not be listed would pass for a deleted one.
  const { deleted = [], warning } =
    suspend || errors.length > 0 ? {} : await resumeDeleted(request, found, retry, isPartial);
  if (found.length + errors.length + deleted.length === 0 && warning === undefined)
    throw invalidInput('there is no BalancePolicy and no NodeMaintenance.');
  const results = [...policies.results, ...maintenances.results];
  const objects = results.map(({ object }) => object);
  const failed = [
    ...results.map(({ object, error }) => ({ title: titleOf(object), error })),
    ...deleted,
  ].filter(({ error }) => error !== undefined);
  const changed = results.flatMap(({ object, error }) => (error === undefined ? [object] : []));
  const state = suspend ? 'stopped' : 'resumed';
  const describe = (object: Pausable) =>
    isSuspended(object) === suspend
      ? `${titleOf(object)} is ${state}.`
      : keptSuspensionLines(object, request);
  const alarm = (text: string) => withLevel('error', wrap(text));
  const outcome = suspend ? suspensionOutcome(changed) : 'Done';
  const partial = `You may not list all namespaces, so there may be others that ${suspend ? 'go on' : 'stay suspended'}.`;
  const report = ({ object, error }: Result) => {
    const reboot = suspend &&
      object.kind === 'NodeMaintenance' && { reboot: object.status?.reboot?.node ?? null };
    return suspensionReport(object, { ...reboot, error });
  };
  return {
    lines: [
      ...changed.flatMap(describe),
      ...deleted.flatMap(({ title, error }) => (error === undefined ? `${title} is no longer stopped.` : [])),
      ...failed.flatMap(({ title, error }) => alarm(`${title} is NOT ${state}: ${error}`)),
      ...errors.flatMap((error) => alarm(`NOT everything is ${state}: ${error.message}`)),
      ...present([isPartial && partial, warning]).flatMap((text) => withLevel('warning', wrap(text))),
      ...(suspend
        ? [
            ...confirmationLines(changed, wrap),
            ...continuingLines(objects, wrap),
            ...resumeAdvice(changed, request),
          ]
        : resumeInGitLines(found.filter(isResumable))),
    ],
    reports: policies.results.map(report),
    maintenances: maintenances.results.map(report),
    outcome: failed.length + errors.length > 0 ? 'Failed' : outcome,
    // Objects that the user may not list do not count as failures.
    exitCode: failed.length > 0 || errors.some(({ code }) => code !== 'Forbidden') ? 1 : 0,
  };
}

/** Ends the stops of deleted objects. A user who may not list the PveClusters ends only those of live objects. */
async function resumeDeleted(
  request: PolicyCommandInput,
  liveObjects: readonly Pausable[],
  retry: Retry,
  isPartial: boolean,
): Promise<{ readonly deleted?: Awaited<ReturnType<typeof endDeletedStops>>; readonly warning?: string }> {
  const clusters = await findAll<StoredCluster>(request, PVE_CLUSTERS, retry, isPartial);
  const { found, error } = clusters;
  if (error && error.code !== 'Forbidden')
    return { deleted: [{ title: 'What was deleted during the stop', error: error.message }] };
  const results = await Promise.all(found.map((cluster) => endDeletedStops(request, cluster, liveObjects)));
  // Each PveCluster of a namespace lists the same deleted objects.
  const deleted = [...indexBy(results.flat(), ({ title, error }) => `${title} ${error}`).values()];
  if (!error && clusters.isPartial === isPartial) return { deleted };
  const place = error ? '' : ` outside the namespace ${request.namespace}`;
  const warning = `You may not list PveClusters${place}, so the stops of deleted objects stay in force, and an object that is created again inherits its stop. To end them, have somebody with that permission run this command too.`;
  return { deleted, warning };
}

function resumeAdvice(suspended: readonly Pausable[], request: PolicyCommandInput): readonly string[] {
  if (suspended.length === 0) return [];
  const [namespace, ...others] = new Set(suspended.map(({ metadata }) => metadata.namespace));
  const scope = others.length === 0 ? ` --namespace ${namespace}` : '';
  const earlier = abbreviateList(suspended.filter(hasOwnSuspension).map(objectKey));
  return [
    ...(earlier ? request.wrap(`The end of this stop keeps the earlier suspension of ${earlier}.`) : []),
    'To end the stop later:',
    `  ${inContext(request, `kubectl cslb resume --all${scope}`)}`,
  ];
}

interface Found<T> {
  readonly found: readonly T[];
  /** Whether other namespaces may have more objects. */
  readonly isPartial: boolean;
  /** Why the objects could not be listed. */
  readonly error?: OperatorError;
  /** Reads the objects again. */
  list(): Promise<readonly T[]>;
}

/** An object after the command, and why it is not as requested. */
interface Result {
  readonly object: Pausable;
  readonly error?: string | undefined;
}

async function findAll<T extends KubernetesObject = Pausable>(
  request: PolicyCommandInput,
  kind: ResourceKind,
  retry: Retry,
  isPartial = false,
): Promise<Found<T>> {
  const { client, namespace, values } = request;
  const list = () => listObjects<T>(client, kind, isPartial ? namespace : values.namespace);
  try {
    return { found: await retry(list), isPartial, list };
  } catch (error) {
    if (!isOperatorError(error)) throw error;
    if (error.code === 'Forbidden' && !isPartial) return findAll(request, kind, retry, true);
    // A kind whose CRD is not installed has no objects, and must not fail a stop.
    const isUnknownKind = error instanceof ApiError && error.status === 404;
    return isUnknownKind ? { found: [], isPartial, list } : { found: [], isPartial: true, error, list };
  }
}

async function changeAll(
  request: PolicyCommandInput,
  listed: Found<Pausable>,
  change: StopChange,
  retry: Retry,
) {
  const isStop = change === 'Stop';
  const limited = createConcurrencyLimit(MAX_REQUESTS, SLOW_REQUEST_MS);
  async function patch(object: Pausable): Promise<Result> {
    if (!isStop && !hasEmergencyStop(object)) return { object };
    try {
      return { object: await retry(() => limited(() => setSuspend(request, object, change))) };
    } catch (error) {
      return { object, error: messageOf(explainAuthError(error)) };
    }
  }
  // An object that is already suspended is stopped too, because another client may be resuming it.
  const selected = listed.found.filter((object) => (isStop ? !isDraft(object) : isResumable(object)));
  const patched = await Promise.all(selected.map(patch));
  const accepted = patched.flatMap(({ object, error }) => (error === undefined ? [object] : []));
  const latest = isStop ? await awaitConfirmation(accepted, listed.list, request.io.clock) : accepted;
  const byKey = indexBy(latest, objectKey);
  const results = patched.map((result): Result => {
    const object = byKey.get(objectKey(result.object));
    return object ? { object, error: whyNotAsRequested(object, change) } : result;
  });
  return { ...listed, results };
}

/** Returns a retry function whose requests share a five-minute deadline. It warns on the first retry. */
function createRetry({ clock, stderr }: Pick<CommandIo, 'clock' | 'stderr'>): Retry {
  const endsAt = clock.monotonic() + RETRY_TIMEOUT_MS;
  let hasWarned = false;
  return async (request) => {
    for (let failures = 0; ; failures += 1) {
      try {
        return await request();
      } catch (error) {
        const delayMs = exponentialBackoff(failures, BACKOFF_MS.base, BACKOFF_MS.cap);
        if (!isOperatorError(error, 'ApiServerUnavailable') || clock.monotonic() + delayMs > endsAt) {
          throw error;
        }
        if (!hasWarned) stderr.write(`cslb: ${printable(error.message)}. Retrying for five minutes.\n`);
        hasWarned = true;
        await clock.sleep(delayMs);
      }
    }
  };
}
