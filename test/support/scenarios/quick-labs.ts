import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { type LabCluster, migrationViews } from '../lab/lab-cluster.ts';
import type { PolicySpec } from '../lab/lab-objects.ts';
import { inMemory } from './api-place.ts';
import { openScenarioWorld } from './scenario-world.ts';

/** The whole operator with one cluster and one policy, in virtual time and with the API server in memory. */
export interface QuickLab extends Pick<LabCluster, 'migrations' | 'migrateRequests'> {
  readonly simulator: Simulator;
  addPolicy(spec: PolicySpec): Promise<void>;
  /** Lets time pass until the policy satisfies `holds`, and returns the policy. Throws after half an hour. */
  policyWhen(what: string, holds: (policy: StoredPolicy) => boolean): Promise<StoredPolicy>;
}

const PATIENCE_MS = 1_800_000;

/** Returns a function that opens such a lab, which is closed after the test. */
export function quickLabs(): (document: ScenarioDocument) => Promise<QuickLab> {
  const closing: (() => Promise<void>)[] = [];
  afterEach(async () => {
    for (const close of closing.splice(0)) await close();
  });
  return async (document) => {
    const place = await inMemory('lab');
    const script = { title: '', steps: [], policies: {}, expect: { tasks: [] } };
    const world = await openScenarioWorld(script, { ...place, document });
    closing.push(world.close, place.close);
    world.startOperator();
    const latest = () =>
      world.states
        .map(({ object }) => object)
        .findLast((object): object is StoredPolicy => object.kind === 'BalancePolicy');
    return {
      simulator: world.simulator(),
      ...migrationViews(world.simulator()),
      addPolicy: (spec) => world.addPolicy('lab', spec),
      async policyWhen(what, holds) {
        const found = () => [latest()].find((policy) => policy && holds(policy));
        await world.pass(PATIENCE_MS, () => found() !== undefined);
        const policy = found();
        if (policy) return policy;
        throw new Error(
          `Not within half an hour: the policy ${what}. Last seen: ${JSON.stringify(latest())}`,
        );
      },
    };
  };
}
