import type {
  BalancePolicySpec,
  BalancePolicyStatus,
  PlanStatus,
} from '../../../src/api/generated/balance-policy.ts';
import type { BalanceValues } from '../../../src/commands/balance/balance-options.ts';
import { createBalanceProgress } from '../../../src/commands/balance/balance-progress.ts';
import { type BalanceResult, balanceResult } from '../../../src/commands/balance/balance-result.ts';
import { balancePolicy } from '../../../src/commands/balance/balance-spec.ts';
import { type BalanceRun, runBalance } from '../../../src/commands/balance/run-balance.ts';
import { balanceTerms } from '../../../src/commands/files/advice-terms.ts';
import { createRunRecord, type StateFile } from '../../../src/commands/state/run-record.ts';
import { plainStyle } from '../../../src/commands/terminal/style.ts';
import { silentLogger } from '../../../src/lib/logger.ts';
import type { WatchRecord } from '../../../src/migrations/watch/watch-record.ts';
import type { ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { createKillableCalls, type KillableCalls } from '../policies/killable-calls.ts';
import { PROXMOX_CALLS } from '../policies/proxmox-calls.ts';
import { requestViolations } from '../policies/request-violations.ts';
import {
  createFakeProxmoxCluster,
  type FakeProxmoxCluster,
} from '../proxmox-cluster/fake-proxmox-cluster.ts';
import { SKEWED_NODES, skewedCluster } from '../proxmox-cluster/skewed-cluster.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import { ProcessEnded } from './bugs.ts';
import { createRecordingLogger } from './recording-logger.ts';

/** A cluster and the state that `cslb balance` has stored for it. Each run acts as a new process. */
export interface BalanceWorld {
  readonly proxmox: FakeProxmoxCluster;
  /** The calls to Proxmox and to the state file. */
  readonly calls: KillableCalls;
  /** Migrate requests without a stored intent, or for a guest that is already migrating. */
  readonly violations: readonly string[];
  /** The status in the state file. */
  readonly status: BalancePolicyStatus;
  /** What was printed as a warning. */
  readonly warnings: readonly string[];
  advance(milliseconds: number): Promise<void>;
  /** Writes the state file, as an earlier run would have. */
  remember(status: BalancePolicyStatus, watch?: WatchRecord): void;
  /** Runs the command once. Returns undefined if it was killed, and rethrows its errors. */
  run(options?: RunOptions): Promise<BalanceResult | undefined>;
}

interface RunOptions extends Partial<Pick<BalanceRun, 'wait' | 'checkPolicy' | 'leadership'>> {
  /** The run is killed instead of waiting beyond this time. */
  readonly killedAfterMs?: number;
  /** Whether the command has `--retry-nodes`. */
  readonly retriesNodes?: boolean;
  /** Answers the question of the mode Approve, as a user at a terminal would. */
  readonly approves?: (plan: PlanStatus) => boolean;
}

interface BalanceWorldOptions {
  /** By default, only the tolerance is set, to 50%. */
  readonly flags?: BalanceValues;
  readonly policy?: BalancePolicySpec;
  /** The number of empty nodes to use instead of the skewed cluster. */
  readonly emptyNodes?: number;
}

/** Returns the state file that an earlier run has left. */
export function stateFileText(
  { identity }: FakeProxmoxCluster,
  status: BalancePolicyStatus,
  watch: WatchRecord = {},
): string {
  return JSON.stringify({ version: 1, identity, uid: 'earlier', runs: 1, status, watch });
}

export function createBalanceWorld({ flags, policy, emptyNodes }: BalanceWorldOptions = {}): BalanceWorld {
  const clock = createVirtualClock();
  const proxmox = createFakeProxmoxCluster(clock, SKEWED_NODES.slice(0, emptyNodes));
  const { spec } = balancePolicy({ sources: [{ ...(!policy && { tolerance: '0.5' }), ...flags }] }, policy);
  const calls = createKillableCalls();
  const violations: string[] = [];
  const warnings: string[] = [];
  let stored: string | undefined;
  const store: StateFile = {
    name: 'memory',
    read: async () => stored,
    write: async (text) => {
      stored = text;
    },
  };
  if (emptyNodes === undefined) skewedCluster(proxmox);
  proxmox.onStart = (request) => {
    violations.push(...requestViolations(request, [JSON.parse(stored ?? '{}')], proxmox));
  };

  async function run(process: { dead: boolean }, options: RunOptions): Promise<BalanceResult> {
    const { killedAfterMs = Number.POSITIVE_INFINITY, approves, retriesNodes = false, ...wiring } = options;
    const killedAt = clock.monotonic() + killedAfterMs;
    async function sleep(milliseconds: number): Promise<void> {
      await clock.advance(Math.min(milliseconds, killedAt - clock.monotonic()));
      process.dead ||= clock.monotonic() >= killedAt;
      if (process.dead) throw new ProcessEnded('the run was killed');
    }
    const record = await createRunRecord({
      store: calls.mortal(store, ['read', 'write'], () => process),
      spec: approves ? { ...spec, mode: 'Approve' } : spec,
      identity: proxmox.identity,
      retriesNodes,
    });
    const output = {
      info: { write: () => undefined },
      plans: { write: () => undefined },
      states: undefined,
      view: { columns: 80, style: plainStyle, isVerbose: false },
      warnings: { write: (text: string) => warnings.push(text) },
      planWarnings: { write: (text: string) => warnings.push(text) },
    };
    const terms = balanceTerms({ hasPolicy: false, flags: { 'dry-run': true } });
    const progress = createBalanceProgress(output, silentLogger, terms);
    await runBalance({
      terms,
      proxmox: calls.mortal<ProxmoxCluster>(proxmox, PROXMOX_CALLS, () => process),
      identity: proxmox.identity,
      record,
      announce: progress.announce,
      announceWatch: progress.announceWatch,
      clock: { ...clock, sleep },
      logger: createRecordingLogger(),
      signal: new AbortController().signal,
      wait: true,
      onRetry: (message) => warnings.push(message),
      onProgress: () => undefined,
      onSettling: () => undefined,
      async seekApproval(plan) {
        const isApproved = approves?.(plan) === true;
        if (isApproved) record.approve(plan.id);
        return isApproved;
      },
      ...wiring,
    });
    return balanceResult(record, progress, true);
  }

  return {
    proxmox,
    calls,
    violations,
    warnings,
    get status() {
      return JSON.parse(stored ?? '{}').status;
    },
    advance: clock.advance,
    remember(status, watch) {
      stored = stateFileText(proxmox, status, watch);
    },
    async run(options = {}) {
      const process = { dead: false };
      try {
        return await run(process, options);
      } catch (error) {
        if (!(error instanceof ProcessEnded)) throw error;
        calls.spare();
        return undefined;
      }
    },
  };
}
