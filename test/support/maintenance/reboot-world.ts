import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { createFakeApiClient } from '../kubernetes/fake-api-client.ts';
import { createMaintenanceObjects } from '../policies/maintenance-objects.ts';
import { CHECKPOINTS, setCheckpoints } from '../policies/own-namespace.ts';
import { putConnection } from '../soak/soak-objects.ts';
import { createSoakOperators } from '../soak/soak-operators.ts';
import { openOperatorWorld } from '../virtual-time/operator-world.ts';

export type RebootWorld = Awaited<ReturnType<typeof openRebootWorld>>;

interface RebootWorldOptions {
  readonly seed?: number;
  /** Overrides for a maintenance that reboots all nodes for a newer kernel. */
  readonly spec?: object;
  readonly hasCheckpoints?: boolean;
}

/** Starts two replicas of the operator, with a maintenance on an API server in memory. */
export async function openRebootWorld(
  scenario: ScenarioDocument,
  { seed = 1, spec = {}, hasCheckpoints = false }: RebootWorldOptions = {},
) {
  const world = await openOperatorWorld({ scenario });
  const { clock, simulator } = world;
  const api = createFakeApiClient();
  putConnection(api, simulator, new Date(clock.now()).toISOString());
  const objects = createMaintenanceObjects(api, clock, () => undefined);
  objects.maintain({ clusterRef: { name: 'soak' }, ...spec });
  if (hasCheckpoints) setCheckpoints(api, {});
  const checkpointConfigMap = hasCheckpoints ? CHECKPOINTS : undefined;
  const operators = createSoakOperators(world, { client: api, seed, checkpointConfigMap });
  return {
    ...objects,
    ...world,
    api,
    operators,
    isComplete() {
      const { status, metadata } = objects.maintenance();
      const complete = status?.conditions?.find(({ type }) => type === 'Complete');
      return complete?.status === 'True' && complete.observedGeneration === metadata.generation;
    },
    /** Advances time, and restarts the operators that exit. */
    pass: (milliseconds: number, done = () => false) =>
      world.pass(milliseconds, () => {
        operators.tend();
        return done();
      }),
    async close() {
      operators.recover();
      await world.close();
    },
  };
}
