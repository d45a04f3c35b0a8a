import { isDraft, isSuspended } from '../../../api/suspension.ts';
import { ApiError } from '../../../kubernetes/client/api-error.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { exponentialBackoff } from '../../../lib/backoff.ts';
import { indexBy } from '../../../lib/collections.ts';
import { invalidInput, isOperatorError, messageOf, type OperatorError } from '../../../lib/errors.ts';
import { createConcurrencyLimit } from '../../../proxmox/client/concurrency-limit.ts';
import { BALANCE_POLICIES, NODE_MAINTENANCES } from '../../../resources/kinds.ts';
import type { CommandIo } from '../../command.ts';
import { printable } from '../../terminal/table.ts';
import { explainAuthError } from '../shared/auth-errors.ts';
import { inContext } from '../shared/kubernetes-options.ts';
import { listObjects } from '../shared/objects.ts';
import { type CommandOutput, type PolicyCommandInput, titleOf } from '../shared/policy-command.ts';
import {
  awaitConfirmation,
  clearSuspend,
  type Pausable,
  setSuspend,
  suspensionOutcome,
  whyNotAsRequested,
} from './set-suspend.ts';
import {
  confirmationLines,
  continuingLines,
  resumeInGitLines,
  suspensionReport,
  withLevel,
} from './suspension-output.ts';

/**
 * The maximum number of concurrent requests. Requests are sent one at a time unless they take longer than
 * `SLOW_REQUEST_MS`.
 */
const MAX_REQUESTS = 10;
const SLOW_REQUEST_MS = 200;
const RETRY_TIMEOUT_MS = 300_000;
const BACKOFF_MS = { base: 1_000, cap: 15_000 } as const;
/** If more objects than this were suspended, one `resume --all` is printed instead of a command for each. */
const MAX_COMMANDS = 10;

/** Retries an idempotent request while the API server is unavailable. */
type Retry = <T>(request: () => Promise<T>) => Promise<T>;

/**
 * Suspends or resumes every policy and maintenance that the user may change, continuing after failures.
 * @throws OperatorError if there are no such objects, or none can be listed
 */
export async function setSuspendOnAll(request: PolicyCommandInput, suspend: boolean): Promise<CommandOutput> {
  const { io, wrap } = request;
  const retry = createRetry(io);
  const [policies, maintenances] = await Promise.all([
    setSuspendOnKind(request, BALANCE_POLICIES, suspend, retry),
    setSuspendOnKind(request, NODE_MAINTENANCES, suspend, retry),
  ]);
  if (policies.error && maintenances.error) throw policies.error;
  const errors = [policies, maintenances].flatMap(({ error }) => error ?? []);
  const found = [...policies.found, ...maintenances.found];
  if (found.length + errors.length === 0)
    throw invalidInput('there is no BalancePolicy and no NodeMaintenance.');
  const results = [...policies.results, ...maintenances.results];
  const objects = results.map(({ object }) => object);
  const failed = results.filter(({ error }) => error !== undefined);
  const changed = objects.filter((object) => isSuspended(object) === suspend);
  const state = suspend ? 'suspended' : 'resumed';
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
      ...changed.map((object) => `${titleOf(object)} is ${state}.`),
      ...failed.flatMap(({ object, error }) => alarm(`${titleOf(object)} is NOT ${state}: ${error}`)),
      ...errors.flatMap((error) => alarm(`NOT everything is ${state}: ${error.message}`)),
      ...(policies.isPartial || maintenances.isPartial ? withLevel('warning', wrap(partial)) : []),
      ...(suspend
        ? [
            ...confirmationLines(changed, wrap),
            ...continuingLines(objects, wrap),
            ...resumeAdvice(changed.filter(isResumable), request),
          ]
        : resumeInGitLines(found.filter(isResumable), wrap)),
    ],
    reports: policies.results.map(report),
    maintenances: maintenances.results.map(report),
    outcome: failed.length + errors.length > 0 ? 'Failed' : outcome,
    // Objects that the user may not list do not count as failures.
    exitCode: failed.length > 0 || errors.some(({ code }) => code !== 'Forbidden') ? 1 : 0,
  };
}

function resumeAdvice(suspended: readonly Pausable[], request: PolicyCommandInput): readonly string[] {
  if (suspended.length === 0) return [];
  const [namespace, ...others] = new Set(suspended.map(({ metadata }) => metadata.namespace));
  const scope = others.length === 0 ? ` --namespace ${namespace}` : '';
  const commands =
    suspended.length > MAX_COMMANDS
      ? [inContext(request, `kubectl cslb resume --all${scope}`)]
      : suspended.map((object) => request.commandFor('resume', object));
  return ['Resume each of them later:', ...commands.map((command) => `  ${command}`)];
}

interface Found {
  readonly found: readonly Pausable[];
  /** Whether other namespaces may have more objects. */
  readonly isPartial: boolean;
  /** Why the objects could not be listed. */
  readonly error?: OperatorError;
}

/** An object after the command, and why it is not as requested. */
interface Result {
  readonly object: Pausable;
  readonly error?: string | undefined;
}

async function setSuspendOnKind(
  request: PolicyCommandInput,
  kind: ResourceKind,
  suspend: boolean,
  retry: Retry,
) {
  const { client, namespace, values, io } = request;
  const list = (isPartial: boolean) =>
    listObjects<Pausable>(client, kind, isPartial ? namespace : values.namespace);
  const read = async (isPartial: boolean): Promise<Found> => {
    try {
      return { found: await retry(() => list(isPartial)), isPartial };
    } catch (error) {
      if (!isOperatorError(error)) throw error;
      if (error.code === 'Forbidden' && !isPartial) return read(true);
      // An older operator has no NodeMaintenances.
      const isUnknownKind = error instanceof ApiError && error.status === 404;
      return isUnknownKind ? { found: [], isPartial } : { found: [], isPartial: true, error };
    }
  };
  const listed = await read(false);
  const limited = createConcurrencyLimit(MAX_REQUESTS, SLOW_REQUEST_MS);
  const patch = (object: Pausable): Promise<Result> =>
    retry(() => limited(() => setSuspend(request, object, suspend))).then(
      (changed) => ({ object: changed }),
      (error: unknown) => ({ object, error: messageOf(explainAuthError(error)) }),
    );
  const patched = await Promise.all(listed.found.filter(suspend ? needsStop : isResumable).map(patch));
  const accepted = patched.flatMap(({ object, error }) => (error === undefined ? [object] : []));
  const latest = suspend
    ? await awaitConfirmation(accepted, () => list(listed.isPartial), io.clock)
    : accepted;
  if (suspend) await clearSuspend(request, latest, () => list(listed.isPartial));
  const byKey = indexBy(latest, objectKey);
  const results = patched.map((result): Result => {
    const object = byKey.get(objectKey(result.object));
    return object ? { object, error: whyNotAsRequested(object, suspend) } : result;
  });
  return { ...listed, results };
}

/**
 * An object that is already suspended is stopped too, because another client may be resuming it. A draft is stopped
 * only if somebody has cleared its `suspend`, because an older operator then takes it for a maintenance.
 */
function needsStop(object: Pausable): boolean {
  return !isDraft(object) || !object.spec.suspend;
}

function isResumable(object: Pausable): boolean {
  return isSuspended(object) && !isDraft(object);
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
