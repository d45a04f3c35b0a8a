import { expect } from 'chai';
import { RETRY_NODES } from '../../../../src/api/resource.ts';
import { type Balancer, byCommand, byOperator } from '../../../support/guards/balancers.ts';
import { cooldown } from '../../../support/guards/earlier-work.ts';

/** Lets guests 101 and 102 rest after failures, and 201 after a success. Returns those that still rest after one evaluation. */
async function restingAfter({ proxmox, remember, run, status }: Balancer, earlier: object = {}) {
  const cooldowns = [cooldown(proxmox, 101, 3), cooldown(proxmox, 102, 3), cooldown(proxmox, 201)];
  remember({ cooldowns, ...earlier });
  await run(1);
  return status().cooldowns?.map(({ vmid }) => vmid);
}

const SPEC = { mode: 'DryRun', stabilization: { guestCooldown: '1h' } };

function retriedOperator() {
  const operator = byOperator(SPEC);
  operator.world.apply('lab', { annotations: { [RETRY_NODES]: 'now' } });
  return operator;
}

describe('an evaluation', () => {
  it('with a retry ends the backoffs of guests in the operator, but not the cooldown after a success', async () => {
    expect(await restingAfter(retriedOperator())).to.deep.equal([201]);
  });

  it('without a retry ends no backoff', async () => {
    expect(await restingAfter(byOperator(SPEC))).to.deep.equal([101, 102, 201]);
  });

  it('of cslb balance --retry-nodes ends only the backoff of a guest that is halfway through an exchange', async () => {
    const command = byCommand(SPEC, { retriesNodes: true });
    const halfwayGuests = [{ vmid: 102, node: 'pve1' }];
    expect(await restingAfter(command, { halfwayGuests })).to.deep.equal([101, 201]);
  });
});
