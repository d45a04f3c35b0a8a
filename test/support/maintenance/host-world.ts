import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { RETRY_NODES } from '../../../src/api/resource.ts';
import { nodes, ordinaryCluster } from './ordinary-clusters.ts';
import { openRebootWorld, type RebootWorld } from './reboot-world.ts';

export const MINUTE_MS = 60_000;
export const NEW_KERNEL = '7.0.14-30-pve';

/** Returns an ordinary cluster whose nodes have a newer kernel installed. */
export function outdatedCluster(
  guests: readonly GuestDocument[],
  changes: Partial<ScenarioDocument> = {},
  count = 3,
): ScenarioDocument {
  const outdated = nodes(count, 16, '64Gi').map((node) => ({ ...node, newKernel: NEW_KERNEL }));
  return ordinaryCluster(guests, { nodes: outdated, ...changes });
}

/** Makes the simulator answer every GET of a path with this data, until `clearFaults`. */
export function answerWith({ control }: Simulator, path: RegExp, data: unknown, more: object = {}): void {
  const effect = {
    kind: 'answer',
    status: 200,
    reason: 'OK',
    body: JSON.stringify({ data, ...more }),
  } as const;
  control.addFault({ matches: { method: 'GET', path }, times: 1_000_000, effect });
}

export function failReads({ control }: Simulator, path: RegExp): void {
  const effect = { kind: 'answer', status: 500, reason: 'got timeout', body: '{"data":null}' } as const;
  control.addFault({ matches: { method: 'GET', path }, times: 1_000_000, effect });
}

export type HostWorld = Awaited<ReturnType<typeof open>>;

async function open(scenario: ScenarioDocument, spec: object) {
  const world: RebootWorld = await openRebootWorld(scenario, { spec });
  const status = () => world.maintenance().status ?? {};
  const stalled = () => findCondition(status().conditions, 'Stalled');
  const own = { clusterRef: { name: 'soak' }, ...spec };
  return {
    ...world,
    status,
    stalled,
    ready: () => findCondition(status().conditions, 'Ready'),
    entry: (name: string) => status().nodes?.find((node) => node.name === name),
    /** The nodes whose reboot the maintenance has requested. */
    rebooted: () => (status().nodes ?? []).filter(({ rebootTime }) => rebootTime).map(({ name }) => name),
    boots: (name: string) => world.simulator.cluster.nodes().find((node) => node.name === name)?.boots,
    /** Lets time pass until the maintenance is stalled or complete. */
    settle: (minutes: number) =>
      world.pass(minutes * MINUTE_MS, () => stalled() !== undefined || world.isComplete()),
    finish: (minutes: number) => world.pass(minutes * MINUTE_MS, world.isComplete),
    edit: (changes: object) => world.maintain({ ...own, ...changes }),
    retry: () => world.maintain(own, 'kernel', { [RETRY_NODES]: String(world.clock.now()) }),
  };
}

/** Returns a function that opens a world with a rolling reboot, which is closed after the test. */
export function hostWorlds(): (scenario: ScenarioDocument, spec?: object) => Promise<HostWorld> {
  let world: HostWorld | undefined;
  afterEach(async () => {
    await world?.close();
    world = undefined;
  });
  return async (scenario, spec = {}) => {
    world = await open(scenario, spec);
    return world;
  };
}
