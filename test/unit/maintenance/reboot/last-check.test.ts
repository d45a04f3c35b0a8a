import { expect } from 'chai';
import { FIT_NODE } from '../../../../src/proxmox/nodes/node-fitness.ts';
import { quorumOf } from '../../../support/balancing/cluster-services.ts';
import {
  addManualGuest,
  BOUND,
  boundWorld,
  conditionMessage,
  MINUTE,
  PVE1,
} from '../../../support/maintenance/recovery-world.ts';
import { maintenanceCondition, stateOf } from '../../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';

type Change = (world: PolicyWorld) => void;

/** Changes the world after the reboot's intent is stored, and returns once the last check has had its result. */
async function checkAfter(change: Change, world = boundWorld()): Promise<PolicyWorld> {
  let isChanged = false;
  world.proxmox.onCall = () => {
    if (isChanged || stateOf(world, 'pve1') !== 'Rebooting') return;
    isChanged = true;
    change(world);
  };
  world.maintain(PVE1);
  const hasResult = () =>
    isChanged && (world.proxmox.power.requests.length > 0 || stateOf(world, 'pve1') !== 'Rebooting');
  expect(await world.run(20 * MINUTE, hasResult)).to.equal(true);
  return world;
}

const lockAnswer =
  (answer: NonNullable<PolicyWorld['proxmox']['power']['lockAnswer']>): Change =>
  ({ proxmox }) => {
    proxmox.power.lockAnswer = answer;
  };

const changeNetwork: Change = ({ proxmox }) => {
  proxmox.readFitness = async () => ({ ...FIT_NODE, networkChanges: { interfaces: ['vmbr0'] } });
};

/** What postpones a reboot, with the reason and a part of the message of `Ready`. */
const POSTPONED: Readonly<Record<string, readonly [Change, string, string]>> = {
  'the node lists a running guest that the inventory lacks': [
    ({ proxmox }) => Object.assign(proxmox, { readRunningGuests: async () => [BOUND, 905] }),
    'True Maintaining',
    'do not show yet: 905.',
  ],
  'the node cannot list its guests': [
    ({ proxmox }) => proxmox.fail('readRunningGuests', 'ServerError'),
    'False NodeUnavailable',
    'its guests could not be listed',
  ],
  'Proxmox cannot be reached for the list of guests': [
    ({ proxmox }) => proxmox.fail('readRunningGuests', 'Unreachable'),
    'False Unreachable',
    'readRunningGuests',
  ],
  'a further guest would be shut down': [
    (world) => addManualGuest(world, 902),
    'True Maintaining',
    'checked again',
  ],
  'a guest has come that can migrate': [
    ({ proxmox }) => proxmox.addGuest(903, 'pve1'),
    'True Maintaining',
    'checked again',
  ],
  'the quorum is lost': [
    ({ proxmox }) => Object.assign(proxmox, { quorate: false }),
    'False NotQuorate',
    'lost its quorum',
  ],
  'another node goes down': [
    ({ proxmox }) => {
      proxmox.power.stake = { quorum: quorumOf(['pve1', 'pve2', 'pve3'], ['pve3']) };
    },
    'False',
    'pve3',
  ],
  "Proxmox's responses are older than the intent": [
    ({ proxmox }) => Object.assign(proxmox, { aheadMs: -MINUTE }),
    'False DataIncomplete',
    'outdated responses',
  ],
  'the lock cannot be written': [
    lockAnswer({ kind: 'Failed', message: 'cfs lock timeout' }),
    'False',
    'cfs lock timeout',
  ],
  'the lock may no longer be written': [
    lockAnswer({ kind: 'Forbidden' }),
    'True Maintaining',
    'checked again',
  ],
  'a network change is pending': [changeNetwork, 'True Maintaining', 'checked again'],
};

describe('the last check before a reboot', () => {
  for (const [situation, [change, condition, message]] of Object.entries(POSTPONED)) {
    it(`sends no request if ${situation}`, async () => {
      const world = await checkAfter(change);
      expect(world.proxmox.power.requests).to.deep.equal([]);
      expect(maintenanceCondition(world, 'Ready')).to.include(condition);
      expect(conditionMessage(world, 'Ready')).to.include(message);
    });
  }

  it('sends the request if only the guests run that may be shut down', async () => {
    const world = await checkAfter(() => undefined);
    expect(world.proxmox.power.requests).to.deep.equal(['pve1']);
  });

  it('sends the request if a pending network change was known before', async () => {
    const world = boundWorld();
    changeNetwork(world);
    await checkAfter(() => undefined, world);
    expect(world.proxmox.power.requests).to.deep.equal(['pve1']);
  });

  it('sends the request without a lock if the token may take none', async () => {
    const world = boundWorld();
    Object.assign(world.proxmox.power, { mayLock: false, lockAnswer: { kind: 'Forbidden' } });
    await checkAfter(() => undefined, world);
    expect(world.proxmox.power.requests).to.deep.equal(['pve1']);
  });
});
