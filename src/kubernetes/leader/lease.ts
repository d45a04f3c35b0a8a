import { isDeepStrictEqual } from 'node:util';
import type { V1LeaseSpec } from '@kubernetes/client-node';
import { withTimeout } from '../../lib/abort.ts';
import type { Clock } from '../../lib/clock.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { formatMicroTime } from '../../lib/timestamp.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { Json, KubernetesObject, NamespacedName } from '../client/kubernetes-object.ts';
import type { ResourceKind } from '../client/resource-kind.ts';
import type { LeaseTiming } from './lease-timing.ts';

export const LEASE_KIND: ResourceKind = {
  apiVersion: 'coordination.k8s.io/v1',
  plural: 'leases',
  kind: 'Lease',
};

/** The spec of a Lease. Every field is optional, because other clients may omit it. */
export type LeaseSpec = Json<V1LeaseSpec>;

export interface Lease extends KubernetesObject {
  readonly spec?: LeaseSpec;
}

/** The result of an attempt to take or keep the lease. */
export type Attempt =
  /**
   * This process holds the lease. `writtenAt` is the time just before the write was sent, so the remaining
   * lease time is never overestimated.
   */
  | { readonly kind: 'Held'; readonly writtenAt: Moment }
  /** `holder` is undefined if the lease was released. */
  | { readonly kind: 'HeldByOther'; readonly holder: string | undefined };

/** A point in time on both the monotonic clock and the wall clock. */
export interface Moment {
  readonly monotonic: number;
  /** The wall-clock time, in milliseconds since the epoch. */
  readonly wall: number;
}

export interface LeaseOptions {
  readonly client: ApiClient;
  readonly lease: NamespacedName;
  readonly identity: string;
  readonly timing: LeaseTiming;
  readonly clock: Clock;
}

/**
 * Reads and writes the Lease, and tracks when this process last saw it change. Another holder's lease has
 * expired if it has not changed for its whole duration. The timestamps in the Lease are ignored, because
 * clocks differ between machines and can jump.
 */
export function createLeaseRecord({ client, lease: metadata, identity, timing, clock }: LeaseOptions) {
  const { leaseDurationMs, renewDeadlineMs } = timing;
  // Each request gets half the renew deadline, which leaves time for a retry after a timeout.
  const timeout = { clock, milliseconds: Math.max(1_000, renewDeadlineMs / 2) };
  let seen: Lease | undefined;
  let changedAt = 0;

  function observe(lease: Lease | undefined): void {
    // Compare only the spec, so that a changed label or annotation is not mistaken for a renewal.
    if (!isDeepStrictEqual(seen?.spec, lease?.spec)) changedAt = clock.monotonic();
    seen = lease;
  }

  async function read(signal: AbortSignal): Promise<Lease | undefined> {
    const { namespace, name } = metadata;
    const get = (limited: AbortSignal) => client.get<Lease>(LEASE_KIND, namespace, name, limited);
    observe(await withTimeout(timeout, signal, get));
    return seen;
  }

  /** Replaces the spec of the Lease that was read, or creates the Lease if there was none. */
  function write(lease: Lease | undefined, spec: LeaseSpec, signal: AbortSignal): Promise<Lease> {
    const { apiVersion, kind } = LEASE_KIND;
    return withTimeout(timeout, signal, (limited) =>
      lease === undefined
        ? client.create(LEASE_KIND, { apiVersion, kind, metadata, spec }, limited)
        : client.update<Lease>(LEASE_KIND, { ...lease, spec }, limited),
    );
  }

  /** Writes this process as the holder. Returns undefined if the lease has changed since it was read. */
  async function hold(lease: Lease | undefined, signal: AbortSignal): Promise<Attempt | undefined> {
    const writtenAt = { monotonic: clock.monotonic(), wall: clock.now() };
    const time = formatMicroTime(writtenAt.wall);
    const transitions = lease?.spec === undefined ? 0 : (lease.spec.leaseTransitions ?? 0) + 1;
    const spec = {
      ...lease?.spec,
      holderIdentity: identity,
      leaseDurationSeconds: Math.ceil(leaseDurationMs / 1_000),
      renewTime: time,
      ...(holderOf(lease) !== identity && { acquireTime: time, leaseTransitions: transitions }),
    };
    try {
      observe(await write(lease, spec, signal));
      return { kind: 'Held', writtenAt };
    } catch (error) {
      signal.throwIfAborted();
      if (isOperatorError(error, 'Conflict', 'ObjectGone')) return undefined;
      throw error;
    }
  }

  return {
    /**
     * Acquires the lease if it is free, or renews it if we hold it. With `renewOnly`, an existing lease is
     * never taken over, but a deleted one is recreated. Returns undefined on a conflict. The lease may have
     * been written even if this call throws.
     */
    async attempt(renewOnly: boolean, signal: AbortSignal): Promise<Attempt | undefined> {
      // A renewal needs no read, because the write fails if another client has changed the lease.
      const renewed = holderOf(seen) === identity ? await hold(seen, signal) : undefined;
      if (renewed) return renewed;
      const lease = await read(signal);
      const holder = holderOf(lease);
      const declaredMs = (lease?.spec?.leaseDurationSeconds ?? 0) * 1_000;
      const isExpired = clock.monotonic() - changedAt >= (declaredMs > 0 ? declaredMs : leaseDurationMs);
      const isTaken = renewOnly ? lease !== undefined : holder !== undefined && !isExpired;
      if (holder !== identity && isTaken) return { kind: 'HeldByOther', holder };
      return await hold(lease, signal);
    },

    /** Releases the lease if we hold it, so that another candidate can acquire it immediately. */
    async release(signal: AbortSignal): Promise<void> {
      const lease = await read(signal);
      if (!lease || holderOf(lease) !== identity) return;
      const time = formatMicroTime(clock.now());
      const released = { holderIdentity: '', leaseDurationSeconds: 1, acquireTime: time, renewTime: time };
      await write(lease, { ...lease.spec, ...released }, signal);
    },
  };
}

/** Returns the holder's identity, or undefined if the lease is free. */
function holderOf(lease: Lease | undefined): string | undefined {
  return lease?.spec?.holderIdentity || undefined;
}
