import { isSuspended } from '../../../api/suspension.ts';
import { ApiError } from '../../../kubernetes/client/api-error.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { exponentialBackoff } from '../../../lib/backoff.ts';
import { invalidInput, isOperatorError, messageOf, type OperatorError } from '../../../lib/errors.ts';
import { createConcurrencyLimit } from '../../../proxmox/client/concurrency-limit.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../../resources/kinds.ts';
import type { CommandIo } from '../../command.ts';
import type { OptionTable } from '../../option-table.ts';
import { printable } from '../../terminal/table.ts';
import { awaitConfirmation, suspensionOutcome } from './confirmation.ts';
import { withLevel } from './output-lines.ts';
import { type PolicyRequest, titleOf } from './policy-command.ts';
import { confirmationLines, resumeInGitLines } from './suspension-advice.ts';
import { type Pausable, resumePatch, suspendPatch } from './suspension-patch.ts';

/**
 * The maximum number of concurrent requests. Requests are sent one at a time unless they take longer than
 * `SLOW_REQUEST_MS`.
 */
const MAX_REQUESTS = 10;
const SLOW_REQUEST_MS = 200;
const RETRY_TIMEOUT_MS = 300_000;
const BACKOFF_MS = { base: 1_000, cap: 15_000 } as const;

type Request = Pick<PolicyRequest<OptionTable>, 'objects' | 'io' | 'wrap'>;

/** Retries an idempotent request while the API server is unavailable. */
type Retry = <T>(request: () => Promise<T>) => Promise<T>;

/**
 * Suspends or resumes every policy and maintenance that the user may change, continuing after failures.
 * @throws OperatorError if there are no such objects, or none can be listed
 */
export async function setSuspendOnAll(request: Request, suspend: boolean) {
  const { io, wrap } = request;
  const retry = createRetry(io);
  const [policies, maintenances] = await Promise.all([
    setSuspendOnKind<StoredPolicy>(request, BALANCE_POLICIES, suspend, retry),
    setSuspendOnKind<StoredMaintenance>(request, NODE_MAINTENANCES, suspend, retry),
  ]);
  if (policies.error && maintenances.error) throw policies.error;
  const errors = [policies, maintenances].flatMap(({ error }) => error ?? []);
  if (policies.found.length + maintenances.found.length + errors.length === 0) {
    throw invalidInput('there is no BalancePolicy and no NodeMaintenance.');
  }
  const results = [...policies.results, ...maintenances.results];
  const failed = results.filter(({ error }) => error !== undefined);
  const changed = results.map(({ object }) => object).filter((object) => isSuspended(object) === suspend);
  const state = suspend ? 'suspended' : 'resumed';
  const alarm = (text: string) => withLevel('error', wrap(text));
  const outcome = suspend ? suspensionOutcome(changed) : 'Done';
  const partial = `You may not list all namespaces, so there may be others that ${suspend ? 'go on' : 'stay suspended'}.`;
  return {
    policies: policies.results,
    maintenances: maintenances.results,
    changed,
    lines: [
      ...changed.map((object) => `${titleOf(object)} is ${state}.`),
      ...failed.flatMap(({ object, error }) => alarm(`${titleOf(object)} is NOT ${state}: ${error}`)),
      ...errors.flatMap((error) => alarm(`NOT everything is ${state}: ${error.message}`)),
      ...(policies.isPartial || maintenances.isPartial ? withLevel('warning', wrap(partial)) : []),
      ...(suspend
        ? confirmationLines(changed, wrap)
        : resumeInGitLines([...policies.found, ...maintenances.found])),
    ],
    outcome: failed.length + errors.length > 0 ? 'Failed' : outcome,
    // Objects that the user may not list do not count as failures.
    exitCode: failed.length > 0 || errors.some(({ code }) => code !== 'Forbidden') ? 1 : 0,
  } as const;
}

interface Found<T> {
  readonly found: readonly T[];
  /** Whether other namespaces may have more objects. */
  readonly isPartial: boolean;
  /** Why the objects could not be listed. */
  readonly error?: OperatorError;
}

/** An object after the command, and why it is not as requested. */
interface Result<T> {
  readonly object: T;
  readonly error?: string | undefined;
}

async function setSuspendOnKind<T extends Pausable>(
  { objects, io: { clock } }: Request,
  kind: ResourceKind,
  suspend: boolean,
  retry: Retry,
) {
  const read = async (where: 'Everywhere' | 'Here'): Promise<Found<T>> => {
    const isPartial = where === 'Here';
    try {
      return { found: await retry(objects<T>(kind, where).list), isPartial };
    } catch (error) {
      if (!isOperatorError(error)) throw error;
      if (error.code === 'Forbidden' && !isPartial) return read('Here');
      // An older operator has no NodeMaintenances.
      const isUnknownKind = error instanceof ApiError && error.status === 404;
      return isUnknownKind ? { found: [], isPartial } : { found: [], isPartial: true, error };
    }
  };
  const listed = await read('Everywhere');
  const client = objects<T>(kind, listed.isPartial ? 'Here' : 'Everywhere');
  const limited = createConcurrencyLimit(MAX_REQUESTS, SLOW_REQUEST_MS);
  const patch = (object: T): Promise<Result<T>> =>
    retry(() =>
      limited(() =>
        client.override(object, suspend ? suspendPatch(object, clock.now()) : resumePatch(object)),
      ),
    ).then(
      (changed) => ({ object: changed }),
      (error: unknown) => ({ object, error: messageOf(error) }),
    );
  // When suspending, also patch objects that are already suspended, because another client may be resuming
  // them.
  const patched = await Promise.all(listed.found.filter((each) => suspend || isSuspended(each)).map(patch));
  const accepted = patched.flatMap(({ object, error }) => (error === undefined ? [object] : []));
  const latest = suspend ? await awaitConfirmation(accepted, client.list, clock) : accepted;
  const byKey = new Map(latest.map((object) => [objectKey(object), object]));
  const results = patched.map((result): Result<T> => {
    const object = byKey.get(objectKey(result.object));
    return object ? { object, error: whyNotAsRequested(object, suspend) } : result;
  });
  return { ...listed, results };
}

/** Explains why an object is not as requested, although the API server has accepted the patch. */
export function whyNotAsRequested(object: Pausable, suspend: boolean): string | undefined {
  if (isSuspended(object) === suspend) return undefined;
  return suspend ? 'another client has resumed it at once.' : 'its stop has ended, but Git suspends it too.';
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
