import type { BalancePolicyStatus } from '../../../src/api/generated/balance-policy.ts';
import { createBalanceProgress } from '../../../src/commands/balance/balance-progress.ts';
import { type BalanceResult, balanceResult } from '../../../src/commands/balance/balance-result.ts';
import { balancePolicy } from '../../../src/commands/balance/balance-spec.ts';
import { runBalance } from '../../../src/commands/balance/run-balance.ts';
import { createRunRecord, type StateFile } from '../../../src/commands/balance/run-record.ts';
import { balanceTerms } from '../../../src/commands/files/advice-terms.ts';
import { plainStyle } from '../../../src/commands/terminal/style.ts';
import { silentLogger } from '../../../src/lib/logger.ts';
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

/** The skewed cluster and the state that `cslb balance` has stored for it. Each run acts as a new process. */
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
  /** Runs the command once. Returns undefined if it was killed, and rethrows its errors. */
  run(): Promise<BalanceResult | undefined>;
}

interface Excluded {
  readonly nodes?: readonly string[];
  readonly vmids?: readonly string[];
}

const specWith = (nodes: readonly string[], vmids: readonly string[]) =>
  balancePolicy({ sources: [{ tolerance: '0.5', 'exclude-node': nodes, 'exclude-vmid': vmids }] }, undefined)
    .spec;

export function createBalanceWorld({ nodes = [], vmids = [] }: Excluded = {}): BalanceWorld {
  const clock = createVirtualClock();
  const proxmox = createFakeProxmoxCluster(clock, SKEWED_NODES);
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
  skewedCluster(proxmox);
  proxmox.onStart = (request) => {
    violations.push(...requestViolations(request, [JSON.parse(stored ?? '{}')], proxmox));
  };

  async function run(process: { dead: boolean }): Promise<BalanceResult> {
    const record = await createRunRecord({
      store: calls.mortal(store, ['read', 'write'], () => process),
      spec: specWith(nodes, vmids),
      identity: proxmox.identity,
    });
    const output = {
      info: { write: () => undefined },
      plans: { write: () => undefined },
      states: undefined,
      view: { columns: 80, style: plainStyle, isVerbose: false },
      warnings: { write: (text: string) => warnings.push(text) },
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
      clock: { ...clock, sleep: clock.advance },
      logger: silentLogger,
      signal: new AbortController().signal,
      wait: true,
      onRetry: (message) => warnings.push(message),
      onProgress: () => undefined,
      onSettling: () => undefined,
    });
    return balanceResult(record, progress);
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
    async run() {
      const process = { dead: false };
      try {
        return await run(process);
      } catch (error) {
        if (!process.dead) throw error;
        calls.spare();
        return undefined;
      }
    },
  };
}
