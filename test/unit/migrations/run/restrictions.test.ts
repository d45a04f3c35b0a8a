import { expect } from 'chai';
import { withNoGuestsReason } from '../../../../src/balancing/model/unavailable-targets.ts';
import { NO_OTHER_MIGRATIONS } from '../../../../src/migrations/migration-context.ts';
import { continueRun } from '../../../../src/migrations/run/continue-run.ts';
import { node } from '../../../support/balancing/cluster-model.ts';
import { createOwner, planned } from '../../../support/migrations/migration-owner.ts';

describe('the preflight check of a guest for which its owner and another maintenance record different homes', () => {
  const homeAt = (home: string) => [{ vmid: 101, home, ties: ['BackupJob' as const], maintenanceUid: 'a' }];

  /** Expects the migration to start, while the other maintenance records pve2 as the home, and the owner pve3. */
  async function expectMigration(purpose: 'Balancing' | 'Maintenance', target: string): Promise<void> {
    const owner = createOwner({
      purpose,
      others: () => ({ ...NO_OTHER_MIGRATIONS, displaced: homeAt('pve2') }),
    });
    owner.stored.status = { displaced: homeAt('pve3') };
    owner.plan([planned(`101 pve1 ${target}`)]);
    await continueRun(owner.context);

    expect(owner.proxmox.requests, owner.context.scratch.dropReason).to.have.length(1);
  }

  it("lets a policy move the guest to the home in the other maintenance's record", async () => {
    await expectMigration('Balancing', 'pve2');
  });

  it('lets a maintenance move the guest to the home in its own record', async () => {
    await expectMigration('Maintenance', 'pve3');
  });
});

describe('a node with two causes that close it', () => {
  type Cause = Parameters<typeof withNoGuestsReason>[1];

  /** Marks a node twice. Each cause's message is its name. */
  function messageAfter(first: Cause, second: Cause): string | undefined {
    const markedCluster = withNoGuestsReason({ nodes: [node('pve1')] }, first, () => first);
    return withNoGuestsReason(markedCluster, second, () => second).nodes[0]?.noGuestsReason;
  }

  for (const { shown, hidden } of [
    { shown: 'FailingTarget', hidden: 'RepeatedFailure' },
    { shown: 'RepeatedFailure', hidden: 'Defect' },
    { shown: 'Defect', hidden: 'Harm' },
    { shown: 'Harm', hidden: 'Hold' },
    { shown: 'Hold', hidden: 'EmptiedOrOftenOff' },
  ] as const) {
    it(`gets the message of ${shown} rather than ${hidden}, whichever comes first`, () => {
      expect(messageAfter(shown, hidden)).to.equal(shown);
      expect(messageAfter(hidden, shown)).to.equal(shown);
    });
  }

  it('gets the message of EmptiedOrOftenOff if both causes are of that kind', () => {
    expect(messageAfter('EmptiedOrOftenOff', 'EmptiedOrOftenOff')).to.equal('EmptiedOrOftenOff');
  });
});
