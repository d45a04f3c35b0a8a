import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../controllers/resources.ts';
import { ApiError } from '../../kubernetes/api-error.ts';
import type { ResourceKind } from '../../kubernetes/resource-kind.ts';
import { exponentialBackoff } from '../../lib/backoff.ts';
import {
  invalidInput,
  isOperatorError,
  messageOf,
  type OperatorError,
  usageError,
} from '../../lib/errors.ts';
import { createConcurrencyLimit } from '../../proxmox/client/concurrency-limit.ts';
import type { CommandIo } from '../command.ts';
import { printable } from '../terminal/table.ts';
import { type PolicyRequest, policyCommand, titleOf } from './policy-command.ts';
import { gitAdvice, suspensionReport, underWay } from './suspension.ts';

const OPTIONS = {
  all: { help: 'has to be given, so that nobody stops everything by mistake' },
} as const;
type StopRequest = PolicyRequest<typeof OPTIONS>;

/** The concurrency limit for a slow API server. A fast one receives the requests sequentially. */
const MOST_REQUESTS = 10;
const PATIENCE_MS = 200;

/** Retries an idempotent request while the API server is unavailable. */
type Persistence = <T>(request: () => Promise<T>) => Promise<T>;

const RETRY_LIMIT_MS = 300_000;
const PAUSE_MS = { first: 1_000, longest: 15_000 } as const;

export const stop = policyCommand({
  name: 'stop',
  words: [],
  about: `Suspends every policy and every NodeMaintenance that you may change, in all namespaces or the one that --namespace names, and lists the
migrations and reboots that still run. If the API server does not answer, it tries again for five minutes.
Exit code: 1 when something could not be suspended.`,
  options: OPTIONS,
  examples: ['stop --all'],
  async answer(request) {
    if (!request.values.all) {
      throw usageError('give --all to suspend everything, or use `kubectl cslb suspend POLICY`.');
    }
    const persist = persistently(request.io);
    const [policies, maintenances] = await Promise.all([
      suspendAll<StoredPolicy>(request, BALANCE_POLICIES, persist),
      suspendAll<StoredMaintenance>(request, NODE_MAINTENANCES, persist),
    ]);
    if (policies.error && maintenances.error) throw policies.error;
    const found = [...policies.suspensions, ...maintenances.suspensions];
    const errors = [policies, maintenances].flatMap(({ error }) => error ?? []);
    if (found.length === 0 && errors.length === 0) {
      throw invalidInput('there is no BalancePolicy and no NodeMaintenance.');
    }
    const failed = found.filter(({ error }) => error !== undefined);
    const present = found.map(({ object }) => object);
    const suspended = present.filter(({ spec }) => spec.suspend);
    const { wrap, style } = request;
    const alarm = (text: string) => wrap(text).map((line) => style('red', line));
    return {
      lines: [
        ...suspended.map((object) => `${titleOf(object)} is suspended.`),
        ...failed.flatMap(({ object, error }) => alarm(`${titleOf(object)} is NOT suspended: ${error}`)),
        ...errors.flatMap((error) => alarm(`NOT everything is suspended: ${error.message}`)),
        ...(policies.isPartial || maintenances.isPartial
          ? wrap('You may not look at all namespaces, so there may be others that go on.')
          : []),
        ...gitAdvice(suspended),
        ...underWay(present),
        ...maintenances.suspensions.flatMap(({ object }) => reboot(object)).flatMap(wrap),
        ...wayBack(suspended, request),
      ],
      reports: policies.suspensions.map(({ object, error }) => suspensionReport(object, { error })),
      maintenances: maintenances.suspensions.map(({ object, error }) =>
        suspensionReport(object, { reboot: object.status?.reboot?.node ?? null, error }),
      ),
      // Objects that the user may not list do not count as failures.
      exitCode: failed.length > 0 || errors.some(({ code }) => code !== 'Forbidden') ? 1 : 0,
    };
  },
});

interface Found<T> {
  readonly found: readonly T[];
  /** Whether other namespaces may have more objects. */
  readonly isPartial: boolean;
  /** Why the objects could not be listed. */
  readonly error?: OperatorError;
}

/** Suspends every object of a kind, continuing after failures. */
async function suspendAll<T extends StoredPolicy | StoredMaintenance>(
  { objects }: StopRequest,
  kind: ResourceKind,
  persist: Persistence,
) {
  const everywhere = objects<T>(kind, 'Everywhere');
  const read = async (where: 'Everywhere' | 'Here'): Promise<Found<T>> => {
    const isPartial = where === 'Here';
    try {
      return { found: await persist(objects<T>(kind, where).list), isPartial };
    } catch (error) {
      if (!isOperatorError(error)) throw error;
      if (error.code === 'Forbidden' && !isPartial) return read('Here');
      // An older operator has no NodeMaintenances.
      const isUnknownKind = error instanceof ApiError && error.status === 404;
      return isUnknownKind ? { found: [], isPartial } : { found: [], isPartial: true, error };
    }
  };
  const { found, ...rest } = await read('Everywhere');
  const inTurn = createConcurrencyLimit(MOST_REQUESTS, PATIENCE_MS);
  const suspensions = found.map((object) =>
    persist(() => inTurn(() => everywhere.setSuspend(object, true))).then(
      (changed) => ({ object: changed, error: undefined }),
      (error: unknown) => ({ object, error: messageOf(error) }),
    ),
  );
  return { ...rest, suspensions: await Promise.all(suspensions) };
}

/** The maximum number of resume commands to print per kind. More objects get one pipeline instead. */
const MOST_COMMANDS = 10;

function wayBack(
  suspended: readonly (StoredPolicy | StoredMaintenance)[],
  { commandFor, clusterOptions }: StopRequest,
): readonly string[] {
  const policies = suspended.filter((object) => object.kind === 'BalancePolicy');
  const maintenances = suspended.filter((object) => object.kind === 'NodeMaintenance');
  const patch = `--type merge --patch '{"spec":{"suspend":false}}'`;
  return [
    ...(suspended.length === 0 ? [] : ['Resume each of them later:']),
    ...(policies.length > MOST_COMMANDS
      ? [`  ${forEachSuspended('bpol', policies, clusterOptions)} kubectl cslb resume${clusterOptions}`]
      : policies.map((policy) => `  ${commandFor('resume', policy)}`)),
    ...(maintenances.length > MOST_COMMANDS
      ? [
          `  ${forEachSuspended('nmaint', maintenances, clusterOptions)} kubectl patch nmaint${clusterOptions} ${patch}`,
        ]
      : maintenances.map(
          ({ metadata: { name, namespace } }) =>
            `  kubectl patch nmaint ${name} --namespace ${namespace}${clusterOptions} ${patch}`,
        )),
  ];
}

/** Returns the start of a pipeline that passes each suspended object's name and namespace to a command. */
function forEachSuspended(
  kind: 'bpol' | 'nmaint',
  objects: readonly (StoredPolicy | StoredMaintenance)[],
  clusterOptions: string,
): string {
  const [namespace, ...others] = new Set(objects.map(({ metadata }) => metadata.namespace));
  // The user may lack permission to list all namespaces.
  const where = others.length === 0 ? `--namespace ${namespace}` : '--all-namespaces';
  const words = '{.metadata.name} --namespace {.metadata.namespace} ';
  const list = `jsonpath='{range .items[?(@.spec.suspend==true)]}${words}{end}'`;
  return `kubectl get ${kind} ${where}${clusterOptions} --output ${list} | xargs -n 3`;
}

function reboot({ metadata, status }: StoredMaintenance): readonly string[] {
  if (status?.reboot === undefined) return [];
  const { node, guests = [] } = status.reboot;
  const and = guests.length === 0 ? '' : `, and then starts the guests ${guests.join(', ')} again`;
  return [
    `${node} is being rebooted for ${metadata.namespace}/${metadata.name}. The operator waits for it${and}.`,
  ];
}

/** Returns a retry function whose requests share a five-minute deadline. It warns on the first retry. */
function persistently({ clock, stderr }: Pick<CommandIo, 'clock' | 'stderr'>): Persistence {
  const endsAt = clock.monotonic() + RETRY_LIMIT_MS;
  let hasTold = false;
  return async (request) => {
    for (let failures = 0; ; failures += 1) {
      try {
        return await request();
      } catch (error) {
        const pauseMs = exponentialBackoff(failures, PAUSE_MS.first, PAUSE_MS.longest);
        if (!isOperatorError(error, 'ApiServerUnavailable') || clock.monotonic() + pauseMs > endsAt) {
          throw error;
        }
        if (!hasTold) stderr.write(`cslb: ${printable(error.message)}. Tries again for five minutes.\n`);
        hasTold = true;
        await clock.sleep(pauseMs);
      }
    }
  };
}
