import { expect } from 'chai';
import { NO_OTHER_MIGRATIONS } from '../../../../src/migrations/migration-context.ts';
import { continueRun } from '../../../../src/migrations/run/continue-run.ts';
import { createOwner, planned } from '../../../support/migrations/migration-owner.ts';

describe('the preflight check of a guest for which its owner and another maintenance record different homes', () => {
  const homeAt = (home: string) => [{ vmid: 101, home, ties: ['BackupJob'], maintenanceUid: 'a' }] as const;

  for (const [purpose, whose, home] of [
    ['Balancing', "the other maintenance's", 'pve2'],
    ['Maintenance', 'its own', 'pve3'],
  ] as const) {
    it(`goes by ${whose} record for the purpose ${purpose}, as the plan does`, async () => {
      const owner = createOwner({
        purpose,
        others: () => ({ ...NO_OTHER_MIGRATIONS, displaced: homeAt('pve2') }),
      });
      owner.stored.status = { displaced: homeAt('pve3') };
      owner.plan([planned(`101 pve1 ${home}`)]);
      await continueRun(owner.context);

      expect(owner.proxmox.requests, owner.context.scratch.dropReason).to.have.length(1);
    });
  }
});
