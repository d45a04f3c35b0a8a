import type { TaskView } from '../../../simulator/cluster-view.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { type Simulator, startSimulator } from '../../../simulator/simulator.ts';
import { freePort } from '../processes/free-port.ts';
import type { LeapingClock } from '../virtual-time/leaping-clock.ts';
import { type ApiProxy, startApiProxy } from './api-proxy.ts';
import { createPacedClock } from './paced-clock.ts';

/** A simulated Proxmox VE cluster of a test, over HTTPS. */
export interface LabCluster {
  readonly simulator: Simulator;
  readonly clock: LeapingClock;
  /** The proxy through which the operator reaches the cluster, so that tests can hold requests. */
  readonly proxy: ApiProxy;
  /** Migrations, running and ended, in the order they started. */
  migrations(): readonly TaskView[];
  /** Migrate requests that arrived. */
  migrateRequests(): number;
  /** Returns all write requests other than migrate requests. */
  otherWrites(): readonly string[];
  stop(): Promise<void>;
}

/** At this speed, 25 s of settling take 1.25 s. */
const SPEED = 20;

/** @param isOperatorBusy The cluster's time runs fast only while this is false, and no request is open. */
export async function startLabCluster(
  scenario: ScenarioDocument,
  context: () => string,
  isOperatorBusy: () => boolean,
  speed = SPEED,
): Promise<LabCluster> {
  const stopped = new AbortController();
  let isBusy = () => true;
  const clock = createPacedClock({ speed, isBusy: () => isBusy(), signal: stopped.signal });
  const simulator = await startSimulator({ scenario, clock, port: await freePort() });
  const proxy = await startApiProxy({ url: simulator.url, caCertificate: simulator.caCertificate }, context);
  isBusy = () => proxy.isWaiting() || isOperatorBusy();
  return {
    simulator,
    clock,
    proxy,
    ...migrationViews(simulator),
    async stop() {
      stopped.abort();
      await proxy.close();
      await simulator.stop();
    },
  };
}

/** Returns the functions with which a test sees what the operator has asked of a cluster. */
export function migrationViews(simulator: Simulator) {
  const writes = () => simulator.requests().filter(({ method }) => method !== 'GET');
  const isMigrate = (path: string) => /^\/nodes\/[^/]+\/(qemu|lxc)\/\d+\/migrate$/.test(path);
  return {
    migrations: () => simulator.cluster.tasks().filter(({ type }) => type.endsWith('migrate')),
    migrateRequests: () => writes().filter(({ path }) => isMigrate(path)).length,
    otherWrites: () =>
      writes()
        .filter(({ path }) => !isMigrate(path))
        .map(({ method, path }) => `${method} ${path}`),
  };
}
