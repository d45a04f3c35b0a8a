// @extended: It is slow.
import { expect } from 'chai';
import {
  boundWorld,
  conditionMessage,
  expectCleanEnd,
  MINUTE,
  PVE1,
  runUntil,
} from '../../../support/maintenance/recovery-world.ts';

describe('a reboot that cannot be recorded in the lock', () => {
  for (const [response, message] of [
    [{ kind: 'Failed', message: 'cfs lock timeout' }, 'cfs lock timeout'],
    [{ kind: 'Forbidden' }, 'pve1 is checked again'],
  ] as const) {
    it(`is not requested if the write ${response.kind === 'Failed' ? 'fails' : 'is forbidden'}`, async () => {
      const world = boundWorld();
      const { power } = world.proxmox;
      const { takeRebootLock } = world.proxmox;
      world.proxmox.takeRebootLock = async (holder, ...rest) =>
        holder.isLease ? await takeRebootLock(holder, ...rest) : response;
      world.maintain(PVE1);
      await runUntil(world, 'Drained');
      await world.run(3 * MINUTE);
      expect(power.requests).to.deep.equal([]);
      expect(conditionMessage(world, 'Ready')).to.include(message);
      expect(world.maintenance().status).not.to.have.property('reboot');
      world.proxmox.takeRebootLock = takeRebootLock;
      await expectCleanEnd(world);
    });
  }
});
