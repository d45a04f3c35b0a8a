// @extended: It tests a tool, and not the product.
import { expect } from 'chai';
import type { Simulator } from '../../../simulator/simulator.ts';
import { pvePost } from '../../support/simulator/pve-request.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';
import { createHarmOracle, type HarmMoment, type HarmOracle } from '../../support/soak/harm-oracle.ts';

const REPORT = { name: 'lab', isSuspended: false, isComplete: false, stallReason: undefined };
const SILENT: HarmMoment = {
  harmedVmids: [],
  reports: [REPORT],
  isGreen: () => false,
  isReadable: true,
  isAttended: true,
};
const ALARMED = { harmedVmids: [100], reports: [{ ...REPORT, stallReason: 'GuestHarmed' }] };

describe("the soak's harm oracle", () => {
  const simulators = runningSimulators();
  let simulator: Simulator;
  let oracle: HarmOracle;

  const migrate = (vmid: number) =>
    pvePost(simulator, `/nodes/pve1/qemu/${vmid}/migrate`, { target: 'pve3', online: '1' });

  async function pass(minutes: number, moment: Partial<HarmMoment> = {}): Promise<readonly string[]> {
    for (let step = 0; step < 6 * minutes; step += 1) {
      await simulators.clock.advance(10_000);
      oracle.look({ ...SILENT, ...moment });
    }
    return [...oracle.broken];
  }

  beforeEach(async () => {
    simulator = await simulators.start();
    oracle = createHarmOracle(simulator.cluster, simulators.clock.now);
    await migrate(100);
    await pass(1);
  });

  it('accepts an operator that lists a crashed guest and stalls', async () => {
    simulator.control.harmGuest(100, 'crash');
    expect(await pass(5, ALARMED)).to.deep.equal([]);
  });

  for (const [effect, ailment] of [
    ['crash', 'stopped'],
    ['io-error', 'io-error'],
    ['lock', 'locked'],
    ['freeze', 'hanging in its kernel'],
  ] as const) {
    it(`rejects silence about a guest that is ${ailment} after its migration`, async () => {
      simulator.control.harmGuest(100, effect);
      expect(await pass(5)).to.deep.equal([
        `the guest was not listed while 100 was ${ailment} on pve3`,
        `lab was not stalled for harm while 100 was ${ailment} on pve3`,
      ]);
    });
  }

  it('rejects a maintenance that is Complete, and a green web UI, even if the guest is listed', async () => {
    simulator.control.harmGuest(100, 'crash');
    const reports = ALARMED.reports.map((report) => ({ ...report, isComplete: true }));
    expect(await pass(5, { ...ALARMED, reports, isGreen: () => true })).to.deep.equal([
      'lab was Complete while 100 was stopped on pve3',
      'the web UI was green while 100 was stopped on pve3',
    ]);
  });

  for (const [what, start] of [
    ['migration', () => migrate(101)],
    ['reboot', () => simulator.control.reboot('pve2')],
  ] as const) {
    it(`rejects a ${what} that starts after the harm is visible, even by an operator that was away`, async () => {
      simulator.control.harmGuest(100, 'crash');
      await pass(2, { isAttended: false });
      await start();
      expect((await pass(1, ALARMED)).join()).to.match(/^UPID:\S+ started while 100 was harmed$/);
    });
  }

  it('rejects the listing of a guest that is well', async () => {
    expect(await pass(1, ALARMED)).to.deep.equal(['100 was listed, although it was not harmed']);
  });

  it('rejects the listing of a guest that a user has stopped', async () => {
    oracle.handOver(100);
    simulator.control.actAsUser(100, 'stop');
    expect(await pass(5)).to.deep.equal([]);
    expect(await pass(1, ALARMED)).to.deep.equal(['100 was listed, although it was not harmed']);
  });

  it('expects nothing about a guest that cannot be read', async () => {
    simulator.control.harmGuest(100, 'crash');
    expect(await pass(5, { isReadable: false })).to.deep.equal([]);
  });

  it('expects nothing about a guest that was not touched, or that crashes after its ten minutes', async () => {
    simulator.control.harmGuest(101, 'crash');
    await pass(10);
    simulator.control.harmGuest(100, 'crash');
    expect(await pass(5)).to.deep.equal([]);
  });
});
