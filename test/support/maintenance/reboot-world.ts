import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { createFakeApiClient, type FakeApiClient } from '../kubernetes/fake-api-client.ts';
import { createMaintenanceObjects, type MaintenanceObjects } from '../policies/maintenance-objects.ts';
import { CHECKPOINTS, setCheckpoints } from '../policies/own-namespace.ts';
import { startDirectSimulator } from '../simulator/direct-reads.ts';
import { putConnection } from '../soak/soak-objects.ts';
import { createSoakOperators, type SoakOperators } from '../soak/soak-operators.ts';
import { passTime } from '../virtual-time/pass-time.ts';
import { createTraffic } from '../virtual-time/traffic.ts';
import { createVirtualClock, type VirtualClock } from '../virtual-time/virtual-clock.ts';

/** Two replicas of the operator, an API server in memory and a simulated cluster, on one virtual clock. */
export interface RebootWorld extends MaintenanceObjects {
  readonly clock: VirtualClock;
  readonly api: FakeApiClient;
  readonly simulator: Simulator;
  readonly operators: SoakOperators;
  isComplete(): boolean;
  /**
   * Advances time until `done`, for at most `milliseconds`, and returns whether `done` was reached. Operators
   * that exit are restarted.
   */
  pass(milliseconds: number, done?: () => boolean): Promise<boolean>;
  close(): Promise<void>;
}

interface RebootWorldOptions {
  readonly seed?: number;
  /** Overrides for a maintenance that reboots all nodes for a newer kernel. */
  readonly spec?: object;
  readonly hasCheckpoints?: boolean;
}

export async function openRebootWorld(
  scenario: ScenarioDocument,
  { seed = 1, spec = {}, hasCheckpoints = false }: RebootWorldOptions = {},
): Promise<RebootWorld> {
  const clock = createVirtualClock();
  const traffic = createTraffic();
  const api = createFakeApiClient();
  const simulator = await startDirectSimulator({ scenario, clock: traffic.serverClock(clock) });
  putConnection(api, simulator, new Date(clock.now()).toISOString());
  const objects = createMaintenanceObjects(api, clock, () => undefined);
  objects.maintain({ clusterRef: { name: 'soak' }, ...spec });
  if (hasCheckpoints) setCheckpoints(api, {});
  const checkpointConfigMap = hasCheckpoints ? CHECKPOINTS : undefined;
  const operators = createSoakOperators({ client: api, clock, traffic, seed, checkpointConfigMap });
  return {
    ...objects,
    clock,
    api,
    simulator,
    operators,
    isComplete() {
      const { status, metadata } = objects.maintenance();
      const complete = status?.conditions?.find(({ type }) => type === 'Complete');
      return complete?.status === 'True' && complete.observedGeneration === metadata.generation;
    },
    pass: (milliseconds, done = () => false) =>
      passTime(clock, traffic, milliseconds, () => {
        operators.tend();
        return done();
      }),
    async close() {
      operators.stop();
      await passTime(clock, traffic, 600_000, () => operators.ended());
      await simulator.stop();
    },
  };
}
