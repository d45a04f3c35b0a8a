import { expect } from 'chai';
import { closeNodes } from '../../../../src/balancing/model/closed-nodes.ts';
import type { ClusterNode } from '../../../../src/balancing/model/cluster.ts';
import { NO_OTHER_MIGRATIONS } from '../../../../src/migrations/migration-context.ts';
import { continueRun } from '../../../../src/migrations/run/continue-run.ts';
import { node } from '../../../support/balancing/cluster-model.ts';
import { createOwner, planned } from '../../../support/migrations/migration-owner.ts';

describe('the preflight check of a guest for which its owner and another maintenance record different homes', () => {
  const homeAt = (home: string) => [{ vmid: 101, home, ties: ['BackupJob' as const], maintenanceUid: 'a' }];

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

describe('a node with two causes that close it', () => {
  const causes = ['FailingTarget', 'RepeatedFailure', 'Defect', 'Harm', 'Hold', 'EmptiedOrAsleep'] as const;
  const close = (known: { nodes: ClusterNode[] }, cause: (typeof causes)[number]) =>
    closeNodes(known, cause, () => cause);

  it('gets the message of the cause that has precedence, whichever closes it first', () => {
    for (const [at, first] of causes.entries()) {
      const pair = causes.slice(at, at + 2);
      for (const order of [pair, pair.toReversed()])
        expect(order.reduce(close, { nodes: [node('pve1')] }).nodes[0]?.closedReason).to.equal(first);
    }
  });
});
