import { inspect } from 'node:util';
import type { BalancePolicySpec } from '../../../../src/api/generated/balance-policy.ts';
import { API_VERSION } from '../../../../src/api/resource.ts';
import type { ApiClient } from '../../../../src/kubernetes/client/api-client.ts';
import type { Clock } from '../../../../src/lib/clock.ts';
import { type Logger, silentLogger } from '../../../../src/lib/logger.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { createOperator } from '../../../../src/operator/controllers/operator.ts';
import type { OperatorOptions } from '../../../../src/operator/controllers/shared/services.ts';
import { blockingPlanner } from '../../../../src/plan-worker/planner.ts';
import {
  createLoginBackoff,
  createTokenAuthentication,
} from '../../../../src/proxmox/client/authentication.ts';
import { createClient } from '../../../../src/proxmox/client/client.ts';
import { createRedaction } from '../../../../src/proxmox/client/redaction.ts';
import { createProxmoxCluster } from '../../../../src/proxmox/proxmox-cluster.ts';
import { ProcessEnded } from '../../commands/bugs.ts';
import type { FakeApiClient } from '../../kubernetes/fake-api-client.ts';
import { OPERATOR_TOKEN } from '../../lab/balance-scenario.ts';
import { withBusyLoopAlarm } from '../../virtual-time/busy-loop-alarm.ts';
import { mortal, noOtherCluster } from '../../virtual-time/operator-run.ts';
import { createPausableClock } from '../../virtual-time/pausable-clock.ts';
import { createApiLink } from '../api-link.ts';
import { NAMESPACE, putConnection } from '../soak-objects.ts';
import type { SocketlessCluster } from './socketless-cluster.ts';

export type SiteOperator = ReturnType<typeof startSiteOperator>;

const GRACE_MS = 10_000;
const DEFAULT_PROBE_INTERVAL = '1m';

/** Stores a PveCluster with default settings for a cluster without sockets, and one policy for it. */
export function putSiteObjects(
  api: FakeApiClient,
  { urls, caCertificate }: SocketlessCluster,
  policy: BalancePolicySpec,
  now: number,
): void {
  const creationTimestamp = formatTime(now);
  putConnection(api, { url: urls[0] ?? '', caCertificate }, creationTimestamp, DEFAULT_PROBE_INTERVAL);
  const metadata = { name: 'soak', namespace: NAMESPACE, generation: 1, creationTimestamp };
  const spec = { ...policy, clusterRef: { name: 'soak' } };
  api.put({ apiVersion: API_VERSION, kind: 'BalancePolicy', metadata, ...{ spec } });
}

/** Runs one replica of the whole operator against a cluster without sockets. */
export function startSiteOperator(
  api: ApiClient,
  { transport, urls }: SocketlessCluster,
  trueClock: Clock,
  random: () => number,
  planner = blockingPlanner,
  namespaces: readonly string[] = [],
  changeOptions = (options: OperatorOptions) => options,
) {
  const clock = createPausableClock(trueClock);
  const link = createApiLink(trueClock, random);
  /** The errors in the log, and the exits. */
  const errors: string[] = [];
  const warnings: string[] = [];
  const logger: Logger = {
    ...silentLogger,
    error: (fields, message) => void errors.push(`${message} ${inspect(fields)}`),
    warn: (_fields, message) => void warnings.push(message),
    child: () => logger,
  };

  function start() {
    const [stopping, killed] = [new AbortController(), new AbortController()];
    const options: OperatorOptions = {
      ...{ clock, random },
      logger: withBusyLoopAlarm(logger, trueClock, () => kill()),
      client: mortal(link.over(api), killed.signal),
      openProxmox(connection) {
        const backoff = createLoginBackoff(clock, random);
        const client = createClient({
          ...{ ...connection, clock, random, logger },
          endpoints: urls,
          redaction: createRedaction(),
          transport: mortal(transport, killed.signal),
          authenticate: () => createTokenAuthentication(TOKEN, backoff),
        });
        return createProxmoxCluster(client, undefined, { logger });
      },
      openKubernetes: noOtherCluster,
      planner,
      instance: 'operator',
      namespaces,
      signal: AbortSignal.any([stopping.signal, killed.signal]),
      graceSignal: killed.signal,
    };
    const operator = createOperator(changeOptions(options));
    operator.run().catch((error: unknown) => {
      if (!killed.signal.aborted) errors.push(`The operator ended with ${inspect(error)}`);
    });
    return { stopping, killed, operator };
  }

  let run = start();
  const kill = () => run.killed.abort(new ProcessEnded('the operator was killed'));
  return {
    ...{ errors, warnings, link, kill },
    /** Returns the present process, whose state the metrics describe. */
    current: () => run.operator,
    leapWall: clock.leapWall,
    /** Ends the process, and starts another after `downMs`. Does nothing during another restart. */
    async restart(how: 'Gracefully' | 'ByKill', downMs: number): Promise<void> {
      if (run.stopping.signal.aborted) return;
      run.stopping.abort(new Error('the operator was told to stop'));
      if (how === 'Gracefully') await trueClock.sleep(GRACE_MS);
      kill();
      await trueClock.sleep(downMs);
      run = start();
    },
  };
}

const TOKEN = { kind: 'Token', id: OPERATOR_TOKEN.id, secret: OPERATOR_TOKEN.secret } as const;
