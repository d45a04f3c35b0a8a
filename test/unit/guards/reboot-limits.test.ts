import { expect } from 'chai';
import { requestsWithin, showOtherPolicy, storeWatch } from '../../support/guards/balancers.ts';
import { harmedGuest, operatorTime } from '../../support/guards/earlier-work.ts';
import { merged } from '../../support/guards/field-paths.ts';
import { showNode } from '../../support/guards/small-cluster.ts';
import { A, B, DRAIN, POLICY, pin, startDrain } from '../../support/guards/small-drain.ts';
import type { PolicyWorld } from '../../support/policies/policy-world.ts';

const [BACK_A, BACK_B] = ['301 pve4 pve3', '302 pve5 pve3'];
const REBOOT = { action: 'Reboot', onlyIf: 'Always', afterwards: 'Return' };

const policyWith = (change: object) => (world: PolicyWorld) =>
  showOtherPolicy(world, {}, merged(POLICY, change));

function listHarm(world: PolicyWorld): void {
  storeWatch(world, harmedGuest(world.proxmox));
  // A running operator believes the lists that it has written last.
  world.restart();
}

/** What changes once the rebooted node is ready for its guests, and the requests that then return them. */
const CHANGES: Readonly<Record<string, readonly [(world: PolicyWorld) => void, readonly string[]]>> = {
  'nothing changes': [() => undefined, [BACK_A, BACK_B]],
  'it is suspended': [(world) => world.maintain({ ...DRAIN, ...REBOOT, suspend: true }), []],
  'a guest is listed as harmed': [listHarm, []],
  'the policy keeps the node empty': [policyWith({ placement: { drainNodes: ['pve3'] } }), []],
  'the policy excludes one of them': [policyWith({ exclusions: { vmids: [301] } }), [BACK_B]],
  'a rule keeps one of them away': [
    policyWith({ placement: { rules: [{ ...pin(301, 'pve4'), nodes: ['pve4'] }] } }),
    [BACK_B],
  ],
  'one of them is hard to migrate': [
    (world) =>
      showOtherPolicy(
        world,
        { hardToMigrate: [{ vmid: 301, until: operatorTime(world.proxmox, 3_600) }] },
        POLICY,
      ),
    [BACK_B],
  ],
};

describe('a maintenance that has rebooted a node', () => {
  for (const [situation, [change, requests]] of Object.entries(CHANGES)) {
    const tier = requests.length === 1 ? ' @extended' : '';
    it(`brings ${requests.length} of 2 guests back if ${situation}${tier}`, async () => {
      const world = await startDrain({ spec: REBOOT });
      const isReturning = () => world.maintenance().status?.nodes?.[0]?.state === 'Returning';
      expect(await world.run(900_000, isReturning)).to.equal(true);
      change(world);
      expect(await requestsWithin(world, 120)).to.have.members([A, B, ...requests]);
      // A maintenance that has to wait starts no plan, which it would only drop again.
      expect(world.events.map(({ reason }) => reason)).to.not.include('MigrationsDropped');
    });
  }
});

describe('a maintenance that has drained a node for its reboot', () => {
  for (const [uptimeSeconds, reboots] of [
    [600, 0],
    [10_000_000, 1],
  ] as const) {
    it(`requests ${reboots} reboots within a minute of sending a guest to a node with an uptime of ${uptimeSeconds} s`, async () => {
      const world = await startDrain({ spec: REBOOT });
      for (const vmid of [301, 302]) world.proxmox.course(vmid, { milliseconds: 1_000 });
      showNode(world.proxmox, 'pve4', {}, { uptimeSeconds });
      expect(await requestsWithin(world, 55)).to.have.members([A, B]);
      expect(world.proxmox.power.requests).to.have.lengthOf(reboots);
    });
  }
});
