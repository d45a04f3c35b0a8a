// @extended: It is slow.
import { expect } from 'chai';
import { followMaintenance } from '../../../src/commands/maintenance/follow-maintenance.ts';
import { gateHooksOf } from '../../../src/commands/maintenance/gates/gate-options.ts';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import { type RecordedIo, recordedIo } from '../../support/commands/command-io.ts';
import { addBoundGuest } from '../../support/maintenance/meddling-person.ts';
import { createPolicyWorld } from '../../support/policies/policy-world.ts';

const MINUTE = 60_000;

describe('a command whose first step fails after its node has booted during that step', () => {
  it('waits until the guests of the node run, and then stalls instead of going on', async () => {
    const world = createPolicyWorld();
    addBoundGuest(world.proxmox, 900, 'pve3');
    world.maintain({
      nodes: ['pve3'],
      onlyIf: 'Always',
      guestsThatCannotMove: 'Shutdown',
      gates: ['BeforeReboot'],
    });
    const io: RecordedIo = {
      ...recordedIo({ clock: { ...world.clock, sleep: async () => void (await world.run(MINUTE)) } }),
      async runShell() {
        world.proxmox.power.rebootByHand('pve3');
        await world.run(4 * MINUTE);
        return { kind: 'Failed', problem: 'exited with code 255' };
      },
    };
    const backend = { read: async () => world.maintenance(), request: async () => undefined };
    const hooks = gateHooksOf({ 'before-reboot': 'update' }, { canPrompt: false });
    expect(await followMaintenance({ io, stop: NEVER_ABORTED, backend }, 'kernel', hooks)).to.deep.equal({
      kind: 'Stalled',
      message: '--before-reboot for pve3 exited with code 255. pve3 has booted since: check it.',
    });
    expect(world.proxmox.guests.get(900)?.status).to.equal('running');
  });
});
