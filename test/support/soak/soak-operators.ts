import { inspect } from 'node:util';
import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import type { NamespacedName } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { isOperatorError } from '../../../src/lib/errors.ts';
import { createRandom } from '../../../src/lib/random.ts';
import type { OperatorRun } from '../virtual-time/operator-run.ts';
import type { OperatorWorld } from '../virtual-time/operator-world.ts';
import { type ApiFailureMode, type ApiLink, createApiLink } from './api-link.ts';
import { NAMESPACE } from './soak-objects.ts';

/** Two operator replicas with leader election. A replica that exits is restarted, as in a Deployment. */
export interface SoakOperators {
  /** Returns the replica that considers itself the leader. */
  leader(): OperatorRun | undefined;
  /** Disrupts the API connection of all replicas or of the leader. Returns a function that restores it. */
  trouble(trouble: ApiFailureMode, whose: 'All' | 'Leader'): () => void;
  /** Restarts the replicas that have exited. */
  tend(): void;
  /** Ends all disruptions and pauses, so that the replicas can shut down. */
  recover(): void;
  /** Returns the unexpected log lines and exits since the last call. */
  faults(): readonly string[];
}

export interface SoakOperatorsOptions {
  readonly client: ApiClient;
  readonly seed: number;
  readonly checkpointConfigMap?: NamespacedName | undefined;
}

const REPLICAS = 2;
/** Slower than the defaults, so that 200 hours have fewer renewals to go through. */
const TIMING = { leaseDurationMs: 60_000, renewDeadlineMs: 40_000, retryPeriodMs: 8_000 };

export function createSoakOperators(
  world: OperatorWorld,
  { seed, ...options }: SoakOperatorsOptions,
): SoakOperators {
  const random = createRandom(seed);
  const lease = { name: 'pve-cslb-operator', namespace: NAMESPACE };
  // There is one link per replica slot, so a restarted replica keeps its network conditions.
  const links: readonly ApiLink[] = Array.from({ length: REPLICAS }, () =>
    createApiLink(world.clock, random),
  );
  let started = 0;
  const start = (_: unknown, place: number) => {
    started += 1;
    const over = (client: ApiClient) => links[place]?.over(client) ?? client;
    const election = { lease, identity: `operator-${started}`, timing: TIMING };
    return world.addOperator({ ...options, over, namespace: NAMESPACE, random, election });
  };
  let runs = Array.from({ length: REPLICAS }, start);
  const found: string[] = [];

  function collect(run: OperatorRun): void {
    for (const { level, message, fields } of run.logger.lines) {
      if (level === 'error')
        found.push(
          `error in the log: ${message} ${inspect(fields, { breakLength: Number.POSITIVE_INFINITY })}`,
        );
    }
    run.logger.lines.length = 0;
    const error = run.ended()?.error;
    // A replica is expected to exit when it loses leadership.
    if (error && !isOperatorError(error, 'LeadershipLost'))
      found.push(`an operator ended with ${String(error)}`);
  }

  const isLeader = (run: OperatorRun) => run.ended() === undefined && run.leads();

  return {
    leader: () => runs.find(isLeader),
    trouble(trouble, whose) {
      const troubled = links.filter((_, place) => whose === 'All' || place === runs.findIndex(isLeader));
      for (const link of troubled) link.trouble = trouble;
      return () => {
        for (const link of troubled) link.trouble = undefined;
      };
    },
    tend() {
      runs = runs.map((run, place) => {
        if (run.ended() === undefined) return run;
        collect(run);
        return start(undefined, place);
      });
    },
    recover() {
      for (const link of links) link.trouble = undefined;
      for (const run of runs) run.resume();
    },
    faults() {
      for (const run of runs) collect(run);
      return found.splice(0);
    },
  };
}
