// @extended: It is slow.
import { expect } from 'chai';
import { runBadDayCommand } from '../../../../scripts/demo/bad-day.ts';
import { readScenario } from '../../../../scripts/demo/simulated-cluster.ts';
import { type Simulator, startSimulator } from '../../../../simulator/simulator.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

describe('the command `playground`', () => {
  const clock = createVirtualClock(Date.UTC(2026, 0, 5));
  let simulator: Simulator;
  beforeEach(async () => {
    simulator = await startSimulator({ scenario: readScenario('playground.yaml'), clock });
  });
  afterEach(() => simulator.stop());

  const run = (line: string) => runBadDayCommand(simulator, line.split(' '));
  const offlineNodes = () => simulator.cluster.nodes().flatMap(({ name, online }) => (online ? [] : name));
  const stoppedGuests = () =>
    simulator.cluster.guests().flatMap(({ vmid, status }) => (status === 'running' ? [] : vmid));

  it('switches a node off with its guests, and on again', async () => {
    expect(run('off pve2')).to.deep.equal({ exitCode: 0, text: 'pve2 is off.' });
    expect([offlineNodes(), stoppedGuests()]).to.deep.equal([['pve2'], [104, 201]]);
    run('on pve2');
    await clock.advance(120_000);
    expect([offlineNodes(), stoppedGuests()]).to.deep.equal([[], []]);
  });

  it('does not boot a node that is already on', () => {
    const [before] = simulator.cluster.nodes();
    expect(run('on pve1').text).to.equal('pve1 is already on.');
    expect(simulator.cluster.nodes()[0]?.boots).to.equal(before?.boots);
  });

  it('fails only the next migration, whichever guest it moves', async () => {
    run('fail-migration');
    for (const vmid of [101, 102]) {
      simulator.control.bulkMigrate('pve1', [vmid], 'pve3');
      await clock.advance(120_000);
    }
    const moved = simulator.cluster.guests().filter(({ type, node }) => type === 'qemu' && node === 'pve3');
    expect(moved.map(({ vmid }) => vmid)).to.deep.equal([102]);
  });

  it("begins and ends HA's maintenance mode with the arguments of ha-manager", async () => {
    const nodesInMode = () =>
      simulator.cluster.nodes().flatMap(({ name, haState }) => (haState === 'maintenance' ? name : []));
    expect(run('crm-command node-maintenance enable pve3').exitCode).to.equal(0);
    await clock.advance(30_000);
    expect([nodesInMode(), offlineNodes()]).to.deep.equal([['pve3'], []]);
    run('crm-command node-maintenance disable pve3');
    await clock.advance(30_000);
    expect(nodesInMode()).to.deep.equal([]);
  });

  for (const [line, answer] of [
    ['crm-command node-maintenance enable pve9', 'choose one of pve1, pve2, pve3'],
    ['crm-command node-maintenance pve1', 'Usage'],
    ['off pve9', 'choose one of pve1, pve2, pve3'],
    ['off', 'Usage'],
    ['off pve1 pve2', 'Usage'],
    ['fail-migration 101', 'Usage'],
    ['', 'Usage'],
  ] as const)
    it(`rejects the arguments '${line}', and switches nothing off`, () => {
      const { exitCode, text } = run(line);
      expect(exitCode).to.equal(2);
      expect(text).to.include(answer);
      expect(offlineNodes()).to.deep.equal([]);
    });
});
