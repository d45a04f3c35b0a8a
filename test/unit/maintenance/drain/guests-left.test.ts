// @extended: It is slow.
import { expect } from 'chai';
import { HOUR, MINUTE } from '../../../support/maintenance/recovery-world.ts';
import { guestsOn } from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';

describe('the status of a draining node', () => {
  for (const restarts of [false, true]) {
    it(`lists a guest whose migration has failed while another guest still migrates${restarts ? ', also after the operator restarts' : ''}`, async () => {
      const world = createPolicyWorld(3, 3);
      const [first = 0, failing = 0, slow = 0] = guestsOn(world, 'pve1');
      world.proxmox.course(first, { milliseconds: MINUTE });
      world.proxmox.course(failing, { milliseconds: 2 * MINUTE, exitStatus: 'migration aborted' });
      world.proxmox.course(slow, { milliseconds: HOUR });
      const migration = { concurrency: { total: 3, perNode: 3 } };
      world.maintain({ action: 'Drain', nodes: ['pve1'], migration });
      await world.run(5 * MINUTE);
      if (restarts) world.restart();
      await world.run(MINUTE);
      const { history, migrations, nodes: [entry] = [] } = world.maintenance().status ?? {};
      expect(history?.map(({ outcome }) => outcome)).to.deep.equal(['Failed', 'Succeeded']);
      expect(migrations).to.have.length(1);
      expect(entry?.guestsLeft).to.equal(2);
      expect(entry?.guests?.map(({ vmid }) => vmid)).to.deep.equal([failing, slow]);
    });
  }
});
