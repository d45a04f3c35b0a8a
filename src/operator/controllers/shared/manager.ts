import {
  type ControllerOptions,
  type Deadline,
  runController,
} from '../../../kubernetes/runtime/controller.ts';
import { resolvesBeforeAbort } from '../../../lib/abort.ts';
import { type CONTROLLERS, type Services, WORKER_POOL } from './services.ts';

/** A controller that is wired and ready to run. */
export interface Controller extends Pick<ControllerOptions, 'queue' | 'deadline' | 'reconcile'> {
  readonly name: (typeof CONTROLLERS)[number];
  /** Whether the controller starts only after the BalancePolicy and NodeMaintenance caches have synced. */
  readonly waitsForPeers: boolean;
  /** Runs on a graceful shutdown, after all controllers have stopped and while connections are still open. */
  finish?(): Promise<void>;
  /** Releases the controller's resources. Called after all controllers have stopped. */
  close?(): Promise<void>;
}

/** The maximum number of concurrent reconciles per controller. */
export const WORKERS = WORKER_POOL.workers + WORKER_POOL.reserve;

/**
 * The deadline for probing a PveCluster. It allows for failover: by default, an unresponsive endpoint takes
 * 35 s to time out before the next endpoint is tried.
 */
export const PROBE_DEADLINE: Deadline = {
  milliseconds: 120_000,
  message:
    'The probe took more than 2 minutes, because the endpoints respond too slowly: check `spec.endpoints`, the network, and that pveproxy runs.',
};
/**
 * The deadline of a reconcile that plans migrations. It is long because each request to a hung Proxmox node
 * takes 30 s to fail.
 */
export const PLANNING_DEADLINE: Deadline = {
  milliseconds: 300_000,
  message:
    'The Proxmox cluster responds too slowly, so the reconcile timed out after 5 minutes and will be retried. Migrations in flight continue.',
};

const EVENTS_FLUSH_TIMEOUT_MS = 3_000;

/** Runs the controllers until the signal is aborted and the last reconcile has ended. */
export async function runControllers(services: Services, controllers: readonly Controller[]): Promise<void> {
  const { logger, clock, signal, observers } = services;
  const { policies, maintenances } = services.caches;
  const peersSynced = () => Promise.all([policies.waitForSync(signal), maintenances.waitForSync(signal)]);

  async function run(controller: Controller): Promise<void> {
    if (controller.waitsForPeers && !(await resolvesBeforeAbort(peersSynced(), signal))) return;
    await runController({
      ...controller,
      workers: WORKERS,
      logger,
      clock,
      signal,
      ...(observers && { observer: observers.controllers }),
    });
  }

  try {
    await Promise.all(controllers.map(run));
    if (!services.graceSignal.aborted) for (const controller of controllers) await controller.finish?.();
  } finally {
    await services.events.stop(EVENTS_FLUSH_TIMEOUT_MS);
    for (const controller of controllers) await controller.close?.();
  }
}
