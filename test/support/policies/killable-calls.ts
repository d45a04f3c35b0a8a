import { ProcessEnded } from '../commands/bugs.ts';

/**
 * The n-th call to the API server or Proxmox, at which the operator is killed before or after the call takes
 * effect. With `Late`, the operator survives but the reconcile times out.
 *
 * Tests that try every call only need `After`, because a crash before a call equals a crash after the
 * previous one.
 */
export interface CrashPoint {
  readonly at: number;
  readonly when: 'Before' | 'After' | 'Late';
}

/** A simulated process. Once it is dead, all its calls fail. */
export interface KillableProcess {
  dead: boolean;
  /** Makes the current reconcile time out. */
  readonly expire?: () => void;
}

/** Counts calls, and kills the calling process at the crash point. */
export interface KillableCalls {
  /** The total number of calls by all processes. */
  readonly count: number;
  /** The numbers of the calls that may have changed something. */
  readonly writes: ReadonlySet<number>;
  /** Schedules a crash, counting from the next call. */
  crashAt(point: CrashPoint): void;
  /** Cancels the scheduled crash. */
  spare(): void;
  /** Wraps `target` so that each call is counted and can trigger the crash. */
  mortal<T extends object>(target: T, calls: readonly (keyof T)[], process: () => KillableProcess): T;
}

const READING_CALL = /^(examine|get|list|may|missing|read|sees|taskTargets|was)/;

/** Returns the numbers of the first `count` calls. */
export function callsUpTo(count: number): readonly number[] {
  return Array.from({ length: count }, (_, at) => at + 1);
}

export function createKillableCalls(): KillableCalls {
  let count = 0;
  const writes = new Set<number>();
  let crashPoint: CrashPoint | undefined;

  function die(process: KillableProcess): never {
    process.dead = true;
    throw new ProcessEnded(`died at call ${count}`);
  }

  function mortal<T extends object>(
    target: T,
    calls: readonly (keyof T)[],
    process: () => KillableProcess,
  ): T {
    return new Proxy(target, {
      get(object, name) {
        const member: unknown = Reflect.get(object, name);
        if (typeof member !== 'function' || !calls.includes(name as keyof T)) return member;
        return async (...parameters: unknown[]) => {
          const self = process();
          if (self.dead) throw new ProcessEnded('a dead process called');
          count += 1;
          if (!READING_CALL.test(String(name))) writes.add(count);
          const last = crashPoint?.at === count ? crashPoint.when : undefined;
          if (last === 'Before') die(self);
          if (last === 'Late') self.expire?.();
          for (const parameter of parameters) {
            if (parameter instanceof AbortSignal) parameter.throwIfAborted();
          }
          const answer: unknown = await member.apply(object, parameters);
          if (self.dead) throw new ProcessEnded('died meanwhile');
          if (last === 'After') die(self);
          return answer;
        };
      },
    });
  }

  return {
    get count() {
      return count;
    },
    crashAt(point) {
      crashPoint = { ...point, at: count + point.at };
    },
    spare() {
      crashPoint = undefined;
    },
    mortal,
    writes,
  };
}
