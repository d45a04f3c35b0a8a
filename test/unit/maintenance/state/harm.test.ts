import { expect } from 'chai';
import type { HarmedGuest } from '../../../../src/api/generated/pve-cluster.ts';
import { createRunWatch } from '../../../../src/commands/balance/run-watch.ts';
import { whyNotFinished, whyNotProven } from '../../../../src/maintenance/state/harm.ts';
import type { MaintenanceContext } from '../../../../src/maintenance/state/maintenance-context.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';

const TIME = '2026-01-01T00:00:00Z';
const HARMED: HarmedGuest = {
  ...{ vmid: 100, type: 'qemu', name: 'web', node: 'pve2', target: 'pve2' },
  ...{ state: 'Stopped', startTime: TIME, since: TIME, harmTime: TIME },
};

describe('a guest that is listed as harmed at the last moment', () => {
  const lists = () => ({ harmedGuests: [HARMED] });
  const watch = createRunWatch({ lists, store: async () => undefined }, []);
  const context = { migrations: { watch }, record: { status: {} } } as unknown as MaintenanceContext;

  it('keeps a node from rebooting, with the reason GuestHarmed', async () => {
    const inventory = await createPolicyWorld().proxmox.readInventory(new AbortController().signal);
    expect(await whyNotProven(context, 'pve1', inventory)).to.include({ reason: 'GuestHarmed' });
  });

  it('keeps the maintenance from completing, with the reason GuestHarmed', async () => {
    expect(await whyNotFinished(context)).to.include({ reason: 'GuestHarmed' });
  });
});
