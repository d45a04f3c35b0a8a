import { expect } from 'chai';
import type { StoredCluster } from '../../../../../src/resources/kinds.ts';
import { ended, proxmoxTime } from '../../../../support/guards/earlier-work.ts';
import { createPolicyWorld } from '../../../../support/policies/policy-world.ts';
import { harmed } from '../../../../support/policies/watch-entries.ts';

/** Every node has booted since then. */
const LONG_AGO_SECONDS = 400 * 86_400;

describe("the operator's entry for a container that failed to start on pve2, and runs on pve1 again,", () => {
  for (const [kind, otherKind, isKept] of [
    ['BalancePolicy', 'NodeMaintenance', false],
    ['NodeMaintenance', 'BalancePolicy', true],
  ] as const) {
    it(`is ${isKept ? 'kept' : 'dropped'} after pve2's boot if a ${kind} had moved the container`, async () => {
      const { api, proxmox, ...world } = createPolicyWorld();
      const cluster = () => api.all<StoredCluster>('PveCluster')[0] ?? expect.fail('There is no PveCluster.');
      Object.assign(proxmox.guests.get(101) ?? expect.fail('There is no guest.'), { type: 'lxc' });
      const time = proxmoxTime(proxmox, -LONG_AGO_SECONDS);
      const entry = harmed({
        type: 'lxc',
        node: 'pve1',
        state: 'Restarted',
        detail: 'no bridge',
        retreat: 'Ended',
        migration: 'failed-start',
        startTime: time,
        since: time,
        harmTime: time,
      });
      const history = [
        { ...ended(proxmox, 60), owner: { kind: otherKind, name: 'other' } },
        { ...ended(proxmox, LONG_AGO_SECONDS, { id: 'failed-start' }), owner: { kind, name: 'mover' } },
      ];
      api.put({ ...cluster(), status: { identity: proxmox.identity, harmedGuests: [entry], history } });
      world.restart();
      await world.run(60_000);
      expect(cluster().status?.harmedGuests ?? []).to.have.lengthOf(isKept ? 1 : 0);
    });
  }
});
