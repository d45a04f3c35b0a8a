// @extended: It is slow.

import { expect } from 'chai';
import { createRunRecord, type StateFile } from '../../../src/commands/balance/run-record.ts';
import { defaultPolicy } from '../../../src/commands/files/policy-file.ts';
import { type MaintenanceValues, wishOf } from '../../../src/commands/maintain/maintenance-options.ts';
import { maintainLocally } from '../../../src/commands/standalone/file-home.ts';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import { silentLogger } from '../../../src/lib/logger.ts';
import { SOLE_LEADERSHIP } from '../../../src/migrations/migration-context.ts';
import type { NodeHolds } from '../../../src/proxmox/nodes/node-holds.ts';
import type { ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { type RecordedIo, recordedIo } from '../../support/commands/command-io.ts';
import { createKillableCalls } from '../../support/policies/killable-calls.ts';
import { PROXMOX_CALLS } from '../../support/policies/proxmox-calls.ts';
import { createFakeProxmoxCluster } from '../../support/proxmox-cluster/fake-proxmox-cluster.ts';
import { SKEWED_NODES, skewedCluster } from '../../support/proxmox-cluster/skewed-cluster.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const NODES = ['pve3', 'pve5'];
/** A guest that cannot leave its node, and that Proxmox does not start with it. */
const BOUND = 900;
const POLICY = defaultPolicy().spec;

/** Runs `cslb reboot`, kills it after its n-th call to Proxmox or the state file, and runs it again. */
async function rebootWithCrash(at?: number, flags: MaintenanceValues = {}) {
  const clock = createVirtualClock();
  const proxmox = createFakeProxmoxCluster(clock, SKEWED_NODES);
  skewedCluster(proxmox);
  proxmox.addGuest(BOUND, 'pve3');
  proxmox.withLocalDisks.add(BOUND);
  proxmox.power.mayStop.set(BOUND, 'ByHand');
  const calls = createKillableCalls();
  const held = new Map<string, string>();
  const holds: NodeHolds = {
    read: async () => new Map(held),
    add: async (node, comment) => void held.set(node, comment),
    remove: async (node) => void held.delete(node),
  };
  let stored: string | undefined;
  const store: StateFile = {
    name: 'memory',
    read: async () => stored,
    async write(text) {
      stored = text;
    },
  };
  // Long sleeps are the timeouts of requests. Polls are stretched, so that there are fewer calls to die at.
  const sleep = (milliseconds: number, signal?: AbortSignal) =>
    milliseconds > 30_000
      ? clock.sleep(milliseconds, signal)
      : clock.advance(milliseconds === 2_000 ? 45_000 : milliseconds);
  /** The user's steps, each with the number of reboot requests and calls before it. */
  const steps: { readonly text: string; readonly calls: number }[] = [];
  const io: RecordedIo = {
    ...recordedIo({ clock: { ...clock, sleep } }),
    async runShell(command, { CSLB_NODE }) {
      steps.push({ text: `${command} ${CSLB_NODE} ${proxmox.power.requests.length}`, calls: calls.count });
      return command === 'fail' ? { kind: 'Failed', problem: 'exited with code 1' } : { kind: 'Succeeded' };
    },
  };
  const values = { yes: true, 'shut-down-guests': true, ...flags };
  const wish = wishOf('Reboot', { values, positionals: NODES }, 'cslb', io);

  async function run(process: { dead: boolean }) {
    const { identity } = proxmox;
    const file = calls.mortal(store, ['read', 'write'], () => process);
    return await maintainLocally(
      {
        proxmox: calls.mortal<ProxmoxCluster>(proxmox, PROXMOX_CALLS, () => process),
        holds: calls.mortal(holds, ['add', 'remove'], () => process),
        state: await createRunRecord({ store: file, spec: POLICY, identity, isDryRun: false }),
        stateName: store.name,
        identity,
        policy: undefined,
        clock: io.clock,
        logger: silentLogger,
        signal: NEVER_ABORTED,
        leadership: SOLE_LEADERSHIP,
        announceWatch: {
          harmed: () => undefined,
          possiblyHarmed: () => undefined,
          recovered: () => undefined,
          restarted: () => undefined,
        },
        commandFor: (words) => words.join(' '),
      },
      { ...wish, retries: false },
      io,
    );
  }

  if (at !== undefined) calls.crashAt({ at, when: 'After' });
  const first = { dead: false };
  const code = await run(first).catch((error: unknown) => {
    if (!first.dead) throw error;
    return run({ dead: false });
  });
  return { code, proxmox, held, steps, calls: calls.count, output: io.written.stdout };
}

describe('cslb reboot that is killed and run again', function () {
  this.timeout(600_000);

  it('reboots each node and restarts its guests exactly once, wherever the kill happened', async () => {
    const { calls } = await rebootWithCrash();
    expect(calls).to.be.above(100);
    // The last call forgets the finished maintenance, after the command has reported its success.
    for (let at = 1; at < calls; at += 1) {
      const { code, proxmox, held, output } = await rebootWithCrash(at);
      const what = `crash at ${at}:\n${output}`;
      expect(code, what).to.equal(0);
      expect(proxmox.power.reboots.map(({ node }) => node).toSorted(), what).to.deep.equal(NODES);
      expect(proxmox.power.starts, what).to.deep.equal([BOUND]);
      expect(proxmox.power.violations, what).to.deep.equal([]);
      expect([proxmox.power.lock, held.size], what).to.deep.equal([undefined, 0]);
    }
  });

  /** Returns the calls just before and after each step, among which its gate and its answer are stored. */
  async function callsAtSteps(flags: MaintenanceValues): Promise<readonly number[]> {
    const { steps, calls } = await rebootWithCrash(undefined, flags);
    expect(steps).to.not.deep.equal([]);
    const near = steps.flatMap((step) => Array.from({ length: 10 }, (_, offset) => step.calls - 2 + offset));
    return near.filter((at) => at < calls);
  }

  it('reboots each node once, between its two steps, wherever at a gate the kill happened', async () => {
    const flags = { 'before-reboot': 'before', 'after-reboot': 'after' };
    for (const at of await callsAtSteps(flags)) {
      const { code, proxmox, steps, output } = await rebootWithCrash(at, flags);
      const what = `crash at ${at}:\n${output}`;
      const rebooted = proxmox.power.reboots.map(({ node }) => node);
      expect(code, what).to.equal(0);
      expect(rebooted.toSorted(), what).to.deep.equal(NODES);
      // A step runs again if its answer was not stored.
      expect([...new Set(steps.map(({ text }) => text))], what).to.deep.equal(
        rebooted.flatMap((node, count) => [`before ${node} ${count}`, `after ${node} ${count + 1}`]),
      );
    }
  });

  it('reboots no node if --before-reboot fails, wherever at the gate the kill happened', async () => {
    const flags = { 'before-reboot': 'fail' };
    for (const at of await callsAtSteps(flags)) {
      const { code, proxmox, output } = await rebootWithCrash(at, flags);
      expect([code, proxmox.power.requests], `crash at ${at}:\n${output}`).to.deep.equal([3, []]);
    }
  });
});
