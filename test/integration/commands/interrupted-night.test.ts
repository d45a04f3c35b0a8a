// @extended: It reboots nodes.

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../../src/api/generated/node-maintenance.ts';
import {
  container,
  MAINTENANCE_PRIVILEGES,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { ACCEPTED_DOWNTIME, patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const MOVABLE = [vm(105, 'pve2', 2), container(204, 'pve2', 1)];
const BOUND = vm(103, 'pve2', 2, { config: { hostpci0: '0000:01:00.0' } });
const NIGHT = `reboot pve2 --yes ${ACCEPTED_DOWNTIME.join(' ')}`;
const FAILING = `${NIGHT} --before-reboot false`;
const DRAIN = 'drain pve2 --yes --restart-containers';

describe('After an interruption,', function () {
  this.timeout(300_000);
  const openLab = patchNightLabs();

  async function open(guests = [BOUND, ...MOVABLE], privileges = MAINTENANCE_PRIVILEGES) {
    const lab = await openLab(ordinaryCluster(guests, {}, privileges));
    const file = join(lab.folder, 'night.json');
    const status = (): NodeMaintenanceStatus =>
      (existsSync(file) && JSON.parse(readFileSync(file, 'utf8')).maintenance?.status) || {};
    const isIn = (wanted: MaintainedNode['state']) => () =>
      status().nodes?.some(({ state }) => state === wanted) === true;
    lab.hurryWhile(isIn('Rebooting'));
    return {
      ...lab,
      file,
      isIn,
      run: (words: string, stopsWhen = () => false) =>
        lab.cslb([...words.split(' '), '--state', file], { stopsWhen }),
      async rebootByHand() {
        lab.control.reboot('pve2');
        await lab.clock.advance(10 * MINUTE);
      },
    };
  }

  it('--end without the state file names the guest that a reboot by hand has left down, but no guest that a user stopped', async () => {
    const { run, cslb, control, clock, rebootByHand } = await open([
      BOUND,
      { ...BOUND, vmid: 106 },
      { ...BOUND, vmid: 107 },
    ]);
    const act = async (vmid: number, action: 'start' | 'shutdown') => {
      control.actAsUser(vmid, action);
      await clock.advance(2 * MINUTE);
    };
    await run(FAILING);
    await act(106, 'shutdown');
    await rebootByHand();
    await act(107, 'start');
    await act(107, 'shutdown');
    const { code, text } = await cslb('reboot --end');
    expect(code, text).to.equal(3);
    expect(text).to.include('Guests of pve2 are down: 103 vm-103.').and.include('--vms 103`');
  });

  it('--end without the state file, and cslb reboot a day later, name the guest of a node that is off', async () => {
    const { run, cslb, control, clock } = await open([BOUND]);
    await run(FAILING);
    control.setNodeOffline('pve2');
    await clock.advance(24 * HOUR);
    expect((await cslb('reboot --end')).text).to.include('Guests of pve2 may be down: 103');
    expect((await run(`${FAILING} --dry-run`)).text).to.include('started once it is back: 103 vm-103');
  });

  it('--end names the guests that crashed after their migration, and exits with 3 until that is settled', async () => {
    const { run, control, clock, down } = await open();
    control.addHarm({ effect: 'crash', when: 'arrival', after: '20s' });
    await run(NIGHT);
    const { code, text } = await run('reboot --end');
    expect([code, down()], text).to.deep.equal([3, [105, 204]]);
    expect(text).to.include('`qm start 105`').and.include('are down: 204');
    for (const vmid of down()) control.actAsUser(vmid, 'start');
    await clock.advance(15 * MINUTE);
    const [accept] = /--accept-harm [^`]+/.exec((await run('reboot --end')).text) ?? [];
    await run(`balance ${accept}`);
    const repaired = await run('reboot --end');
    expect(repaired.code, repaired.text).to.equal(0);
  });

  it('cslb reboot follows a reboot by hand although an earlier release has stored no record of the turn', async () => {
    const { run, file, rebootByHand, down } = await open();
    await run(FAILING);
    writeFileSync(
      file,
      JSON.stringify(
        JSON.parse(readFileSync(file, 'utf8'), (key, value) => (key === 'turn' ? undefined : value)),
      ),
    );
    await rebootByHand();
    const { code, text } = await run(FAILING);
    expect([code, down()], text).to.deep.equal([3, []]);
    expect(text).to.include('Ended without your steps for pve2');
  });

  it('cslb reboot exits with 3 if its step never ran for a node that was rebooted before its turn', async () => {
    const { run, rebootByHand } = await open();
    const both = `${NIGHT} pve3 --before-reboot`;
    await run(`${both} false`);
    await rebootByHand();
    const { code, text } = await run(`${both} true`);
    expect(code, text).to.equal(3);
    expect(text).to.include('Ended without your steps for pve2').and.not.include('Complete');
    expect((await run('reboot --end')).text).to.include('There is no maintenance');
  });

  it('cslb drain starts the guest that a reboot by hand has shut down, and then moves it', async () => {
    const { run, isIn, clock, rebootByHand, down, nodeOf } = await open(MOVABLE);
    await run(DRAIN, isIn('Draining'));
    await clock.advance(3 * MINUTE);
    await rebootByHand();
    expect(down()).to.deep.equal([204]);
    const { code, text } = await run(DRAIN);
    expect([code, down(), nodeOf(204) === 'pve2'], text).to.deep.equal([0, [], false]);
  });

  it('cslb drain without VM.PowerMgmt names the guest that a reboot by hand has shut down, and exits with 3', async () => {
    const privileges = MAINTENANCE_PRIVILEGES.filter((name) => !name.endsWith('.PowerMgmt'));
    const { run, isIn, clock, rebootByHand, down, nodeOf } = await open(MOVABLE, privileges);
    await run(DRAIN, isIn('Draining'));
    await clock.advance(3 * MINUTE);
    await rebootByHand();
    const { code, text } = await run(DRAIN);
    expect([code, down(), nodeOf(204) === 'pve2'], text).to.deep.equal([3, [204], false]);
    expect(text).to.include('`pct start 204`');
  });

  it('cslb drain says how old its work is, and does not count the pause towards its timeout', async () => {
    const { run, isIn, clock } = await open(MOVABLE);
    await run(DRAIN, isIn('Draining'));
    await clock.advance(13 * HOUR);
    const { code, text } = await run(DRAIN);
    expect(code, text).to.equal(0);
    expect(text).to.include('13 hours ago').and.not.include('has failed');
  });

  it('cslb reboot --return still returns the guests after a pause of five hours', async () => {
    const { run, isIn, clock, nodeOf } = await open(MOVABLE);
    await run(`${NIGHT} --return`, isIn('Returning'));
    await clock.advance(5 * HOUR);
    const { code, text } = await run(`${NIGHT} --return`);
    expect([code, nodeOf(105), nodeOf(204)], text).to.deep.equal([0, 'pve2', 'pve2']);
  });

  it('a new round names the guests that the expired round left away, and brings them back', async () => {
    const { run, isIn, clock, nodeOf } = await open(MOVABLE);
    await run(`${NIGHT} --return`, isIn('Rebooting'));
    await clock.advance(13 * HOUR);
    const { code, text } = await run(`${NIGHT} --return`);
    expect(text).to.match(/105 vm-105[^.]* on pve\d, and (was|were) on pve2/);
    expect([code, nodeOf(105), nodeOf(204)], text).to.deep.equal([0, 'pve2', 'pve2']);
  });

  it('cslb reboot asks for the --after-reboot that an expired reboot needs, instead of waiting', async () => {
    const { run, isIn, clock, down } = await open([BOUND]);
    await run(`${NIGHT} --after-reboot true`, isIn('Rebooting'));
    await clock.advance(13 * HOUR);
    const { code, text } = await run(NIGHT);
    expect([code, down()], text).to.deep.equal([3, []]);
    expect(text).to.include('add your --after-reboot command');
  });

  it('cslb reboot reboots no node if its machine has slept for 13 hours', async () => {
    const { run, isIn, hurryWhile, reboots } = await open([BOUND]);
    hurryWhile(isIn('Drained'), 13 * HOUR);
    const { code, text } = await run(NIGHT);
    expect([code, reboots()], text).to.deep.equal([1, []]);
    expect(text).to.include('has stood still');
  });
});
