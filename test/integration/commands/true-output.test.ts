// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

describe('after a guest was harmed,', function () {
  this.timeout(300_000);
  const labs = liveLabs();
  let simulator: Simulator;
  afterEach(() => simulator.stop());

  async function open(scenario: ScenarioDocument) {
    const clock = createVirtualClock();
    simulator = await startDirectSimulator({ scenario, clock });
    await clock.advance(60_000);
    return { clock, cslb: standaloneCommand(simulator, labs.folder, clock.advance) };
  }
  const guest = (vmid: number) => simulator.cluster.guests().find((each) => each.vmid === vmid);

  it('a continued cslb drain tells the harm as past, gives no advice for the repaired VM, and says where it is', async () => {
    const { clock, cslb } = await open(ordinaryCluster([vm(101, 'pve1', 2)]));
    simulator.control.addHarm({ effect: 'freeze', when: 'arrival', after: '20s', times: 1 });
    const stalled = await cslb('drain pve1 --yes');
    expect(stalled.code, stalled.text).to.equal(3);
    const target = guest(101)?.node;
    expect(stalled.text).to.include('`qm reset 101`').and.include(`101 vm-101 is on ${target},`);

    simulator.control.actAsUser(101, 'reset');
    await clock.advance(720_000);
    const other = target === 'pve2' ? 'pve3' : 'pve2';
    simulator.control.moveGuest(101, other);
    await clock.advance(60_000);
    const { code, text } = await cslb('drain pve1 --yes');
    expect(code, text).to.equal(0);
    expect(text).to.match(/Earlier, at \S+Z: The migration of 101 .* The guest was found frozen/);
    expect(text).to.include(`101 vm-101 is on ${other},`).and.not.to.include('qm reset');
  });

  it('cslb reboot says to wait with --accept-harm while it follows a reboot, and that command works afterwards', async () => {
    const { cslb } = await open(ordinaryCluster([vm(101, 'pve1', 2)]));
    const isRebooting = () =>
      simulator.requests().some(({ method, path }) => method === 'POST' && path.endsWith('/pve1/status'));
    const { code, text } = await cslb('reboot pve1 --yes', {
      stopsWhen() {
        if (isRebooting() && guest(101)?.status === 'running') simulator.control.harmGuest(101, 'crash');
        return false;
      },
    });
    expect(code, text).to.equal(3);
    const [whileRunning, atEnd = ''] = text.split('Stalled: ');
    expect(whileRunning).to.match(/Waiting: .*--accept-harm .* wait for that before you run cslb again\./);
    expect(atEnd).not.to.include('wait for that');
    const [, accept = ''] = /`cslb (balance --accept-harm [^`]+)`/.exec(atEnd) ?? [];
    expect((await cslb(accept.replaceAll("'", ''))).text).to.include('Accepted 1 harmed guest.');
  });
});
