import { expect } from 'chai';
import type { PlannedMigration } from '../../../../src/balancing/model/plan.ts';
import type { PlanBasis } from '../../../../src/balancing/model/plan-basis.ts';
import { runPreflight } from '../../../../src/migrations/run/preflight.ts';
import { NO_RELATIONS } from '../../../../src/migrations/run/run-order.ts';
import { isDepartureAhead, lostMigrations } from '../../../../src/migrations/run/whole-exchange.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';
import { createOwner, planned } from '../../../support/migrations/migration-owner.ts';

const BALANCE: PlanBasis = {
  relieves: [],
  isSharedRelief: false,
  isUrgent: false,
  repairedGuests: 0,
  controlPlanesMayLeave: [],
};
const REPAIR: PlanBasis = { ...BALANCE, repairedGuests: 1 };
const MOVE = planned('101 pve1 pve2');
/** The migration of a guest that no longer exists. */
const RETURN = planned('999 pve2 pve1');

async function verdictOf(migrations: readonly PlannedMigration[], planBasis: PlanBasis) {
  const { context, proxmox, plan } = createOwner();
  const { cluster } = await proxmox.readInventory(context.signal);
  const run = plan([...migrations], { settings: optimize({ planBasis }) });
  const result = await runPreflight(context, run, MOVE, [], cluster);
  return result.kind === 'Clear' ? result.kind : result.reason;
}

describe('the lost migrations of a run', () => {
  it('include a departure that has ended without success, but none that is still in flight', () => {
    const run = createOwner().plan([MOVE, RETURN], { settings: optimize({ planBasis: BALANCE }) });
    const started = { ...run, remaining: [RETURN] };
    expect(lostMigrations(started, [{ vmid: 101 }])).to.deep.equal([]);
    expect(lostMigrations(started, [])).to.deep.equal([MOVE]);
  });
});

describe('the departure that makes room for a guest', () => {
  it('may still succeed while it is in flight, but not once it has ended', () => {
    const run = createOwner().plan([MOVE, RETURN], { settings: optimize({ planBasis: BALANCE }) });
    const state = { before: [], inFlight: [], ended: [], relations: NO_RELATIONS };
    expect(isDepartureAhead(RETURN, run, { ...state, inFlight: [MOVE] })).to.equal(true);
    expect(isDepartureAhead(RETURN, run, state)).to.equal(false);
  });
});

describe('the preflight check of a guest that fits its target', () => {
  const STAYED = 'guest 999 has not left pve2 to make room for it';
  const EARLIER = planned('102 pve1 pve2');

  it('refuses the guest in return for one that has stayed', async () =>
    expect(await verdictOf([RETURN, MOVE], BALANCE)).to.equal(STAYED));

  it('allows that guest for a drain or a rule, unless the plan relieves its target', async () => {
    const relieves = [{ node: 'pve2', resource: 'cpu', isAboveLimit: true }] as const;
    expect(await verdictOf([RETURN, MOVE], REPAIR)).to.equal('Clear');
    expect(await verdictOf([RETURN, MOVE], { ...REPAIR, relieves })).to.equal(STAYED);
  });

  it('refuses the second of two guests that make room together, if the first has stayed', async () => {
    expect(await verdictOf([EARLIER, MOVE, RETURN], BALANCE)).to.equal(
      'guest 102 has not left pve1 to make room for it',
    );
    expect(await verdictOf([EARLIER, MOVE], BALANCE)).to.equal('Clear');
  });
});
