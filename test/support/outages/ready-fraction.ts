import type { Fault } from '../../../simulator/http/faults.ts';
import { BAD_GATEWAY } from './fault-effects.ts';
import { openOutageWorld } from './outage-world.ts';

const HOUR_MS = 3_600_000;

const EFFECTS: readonly Fault['effect'][] = [
  BAD_GATEWAY,
  { kind: 'answer', status: 595, reason: 'Connection refused', body: undefined },
  { kind: 'loseRequest' },
  { kind: 'loseAnswer' },
  { kind: 'answer', status: 200, reason: 'OK', contentType: 'application/json', body: '\u0000garbage' },
  { kind: 'truncated' },
];

/**
 * Fails a fraction of all GETs, evenly split between 502, 595, closed connections, garbage and truncated
 * JSON.
 */
export function randomReadFaults(share: number): readonly Fault[] {
  const matches = { method: 'GET', path: /^/ };
  // A fault only applies to requests that the earlier faults let through.
  return EFFECTS.map((effect, index) => ({
    matches,
    times: Number.POSITIVE_INFINITY,
    share: share / EFFECTS.length / (1 - (share * index) / EFFECTS.length),
    effect,
  }));
}

export interface ReadyFractions {
  /** The fraction of time in which the policy is Ready, excluding the first minute. */
  readonly policy: number;
  readonly cluster: number;
  readonly migrations: number;
}

/** Measures the fraction of time in which the PveCluster and the policy are Ready while some GETs fail. */
export async function readyFractions(options: {
  readonly seed: number;
  readonly hours: number;
  readonly spoiled: number;
}): Promise<ReadyFractions> {
  const { seed, hours, spoiled } = options;
  const world = await openOutageWorld({ seed, policy: { interval: '1m' }, readsDirectly: true });
  try {
    await world.pass(60_000);
    for (const fault of randomReadFaults(spoiled)) world.simulator.control.addFault(fault);
    const { clock } = world;
    const ready = { policy: 0, cluster: 0 };
    let last = clock.now();
    let before = { policy: false, cluster: false };
    const look = () => {
      const passed = clock.now() - last;
      last = clock.now();
      if (before.policy) ready.policy += passed;
      if (before.cluster) ready.cluster += passed;
      before = {
        policy: world.policy('Ready').startsWith('True'),
        cluster: world.cluster('Ready').startsWith('True'),
      };
      return false;
    };
    await world.pass(hours * HOUR_MS, look);
    const share = (milliseconds: number) => milliseconds / (hours * HOUR_MS);
    return {
      policy: share(ready.policy),
      cluster: share(ready.cluster),
      migrations: world.status().totals?.succeeded ?? 0,
    };
  } finally {
    await world.close();
  }
}
