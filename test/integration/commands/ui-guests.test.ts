import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect } from 'chai';
import {
  type Examinations,
  type LoadedCluster,
  readSnapshot,
} from '../../../src/commands/connection/loaded-cluster.ts';
import { previewPlan } from '../../../src/commands/plan/plan-preview.ts';
import { examineInBackground, examineRecorded } from '../../../src/commands/ui/plan-feed.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

describe('what cslb ui reports of a guest with a device that no plan wants to move', () => {
  const labs = liveLabs();
  let seen: LoadedCluster;

  beforeEach(async () => {
    const { env } = await labs.start({
      guests: [
        { vmid: 100, type: 'qemu', node: 'pve1', cpus: 1, memory: '1Gi', config: { hostpci0: '0000:41:00' } },
      ],
    });
    const { stdout } = await runCslb(['snapshot'], { env });
    seen = await readSnapshot(labs.save('lab.json', stdout), recordedIo());
  });

  async function report(examinations: Examinations) {
    return (await previewPlan(seen, [], examinations)).guests.guests[0];
  }

  it('is the device, for a snapshot', async () => {
    const guest = await report(await examineRecorded(seen));
    expect(guest?.reason).to.equal('Passthrough');
    expect(guest?.obstacles[0]?.nodes).to.deep.equal(['pve2', 'pve3']);
  });

  it('is that it has not been read, until the background has found the device', async () => {
    const examinationsOf = examineInBackground(seen);
    expect(await report(examinationsOf(seen))).to.include({ unexamined: true });
    await nextTurn();
    expect(await report(examinationsOf(seen))).to.include({ reason: 'Passthrough' });
  });
});
