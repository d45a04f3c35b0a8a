// @extended: It is slow.

import { expect } from 'chai';
import type { MaintenanceValues } from '../../../src/commands/maintenance/maintenance-options.ts';
import { BOUND, killableReboot, NODES } from '../../support/maintenance/killable-command.ts';
import { callsUpTo } from '../../support/policies/killable-calls.ts';
import { sampled, sampledKills } from '../../support/properties/searches.ts';

/** Runs `cslb reboot`, kills it after its n-th call to Proxmox or the state file, and runs it again. */
async function rebootWithCrash(at?: number, flags: MaintenanceValues = {}) {
  const night = killableReboot();
  const code = (await night.run(flags, at)) ?? (await night.run(flags));
  return { ...night, code, calls: night.calls.count, writes: night.calls.writes, output: night.output() };
}

describe('cslb reboot that is killed and run again', function () {
  this.timeout(600_000);

  it('reboots each node and restarts its guests exactly once, wherever the kill happened @sampled', async () => {
    const { calls, writes } = await rebootWithCrash();
    expect(calls).to.be.above(100);
    // The last call forgets the finished maintenance, after the command has reported its success.
    for (const at of sampledKills(callsUpTo(calls - 1), writes, 5)) {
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

  it('reboots each node once, between its two steps, wherever at a gate the kill happened @sampled', async () => {
    const flags = { 'before-reboot': 'before', 'after-reboot': 'after' };
    for (const at of sampled(await callsAtSteps(flags), (call) => call % 5 === 0)) {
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
