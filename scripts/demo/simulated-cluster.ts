import { readFileSync } from 'node:fs';
import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import { parseScenario } from '../../simulator/scenario/read-document.ts';
import { type Simulator, startSimulator } from '../../simulator/simulator.ts';
import { type Clock, systemClock } from '../../src/lib/clock.ts';
import type { LabConnection } from './values.ts';

export interface SimulatedCluster {
  readonly simulator: Simulator;
  readonly connection: LabConnection;
  /** A summary such as `6 nodes, 60 guests, 20 times faster`. */
  readonly description: string;
  /** Simulated seconds per real second. */
  readonly speed: number;
}

export function readScenario(file: 'scenario.yaml' | 'playground.yaml'): ScenarioDocument {
  return parseScenario(readFileSync(new URL(file, import.meta.url), 'utf8'));
}

/** @param clock The base clock. The cluster's time runs at the scenario's speed. */
export async function startSimulatedCluster(
  clock: Clock = systemClock,
  scenario = readScenario('scenario.yaml'),
): Promise<SimulatedCluster> {
  const simulator = await startSimulator({ scenario, clock });
  const { id: tokenId, secret: tokenSecret } = tokenOf(scenario);
  const nodes = simulator.cluster.nodes().length;
  const guests = simulator.cluster.guests().length;
  const { speed = 1 } = scenario;
  return {
    simulator,
    connection: { endpoint: simulator.url, tokenId, tokenSecret, caCertificate: simulator.caCertificate },
    description: `${nodes} nodes, ${guests} guests, ${speed} times faster`,
    speed,
  };
}

/** The first API token in the scenario, which is the operator's. Its id is `user@realm!token`. */
export function tokenOf({ users }: ScenarioDocument): { readonly id: string; readonly secret: string } {
  const [token] = users.flatMap(({ name, tokens = [] }) =>
    tokens.map(({ id, secret }) => ({ id: `${name}!${id}`, secret })),
  );
  if (token) return token;
  throw new Error('The scenario has no user with a token for the operator.');
}
