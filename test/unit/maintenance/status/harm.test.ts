import { expect } from 'chai';
import type { HarmedGuest } from '../../../../src/api/generated/pve-cluster.ts';
import { describeWait } from '../../../../src/api/wait.ts';
import { createRunWatch } from '../../../../src/commands/state/run-watch.ts';
import type { MaintenanceContext } from '../../../../src/maintenance/state/maintenance-context.ts';
import { whyHarmed, whyNotFinished, whyNotProven } from '../../../../src/maintenance/status/harm.ts';
import type { WatchRecord } from '../../../../src/migrations/watch/watch-record.ts';
import { lookContext } from '../../../support/policies/look-context.ts';
import { harmed, inventoryAt, watched } from '../../../support/policies/watch-entries.ts';

const TIME = '2026-01-01T00:00:00Z';
const HARMED: HarmedGuest = {
  ...{ vmid: 100, type: 'qemu', name: 'web', node: 'pve2', target: 'pve2' },
  ...{ state: 'Stopped', startTime: TIME, since: TIME, harmTime: TIME },
};

describe('a guest that is listed as harmed at the last moment', () => {
  const lists = () => ({ harmedGuests: [HARMED] });
  const guestWatch = createRunWatch({ lists, store: async () => undefined }, []);
  const context = { migrations: { guestWatch }, record: { status: {} } } as unknown as MaintenanceContext;

  it('keeps a node from rebooting, with the reason GuestHarmed', async () => {
    const inventory = inventoryAt(0, { pve1: 1_000, pve2: 1_000 });
    expect(await whyNotProven(context, 'pve1', inventory)).to.include({ reason: 'GuestHarmed' });
  });

  it('keeps the maintenance from completing, with the reason GuestHarmed', async () => {
    expect(await whyNotFinished(context)).to.include({ reason: 'GuestHarmed' });
  });
});

/** Returns the context of a maintenance with this status, in which every watched guest runs. */
function contextWith(lists: WatchRecord, status: object = {}) {
  const guestWatch = {
    lists: () => lists,
    sightingOf: () => undefined,
    harmWait: () =>
      lists.harmedGuests && { reason: 'GuestHarmed', cause: 'Harm.', advice: 'Act.', stalled: true },
  };
  const record = { status };
  return {
    migrations: { ...lookContext({}), guestWatch, record, others: () => ({ entries: [] }) },
    record,
  } as unknown as MaintenanceContext;
}

describe('whyNotProven', () => {
  for (const [title, proven, reason] of [
    ['delays a reboot for a new guest on the node that booted last', false, 'Maintaining'],
    ['allows a reboot once the guest on the node that booted last is proven', true, undefined],
  ] as const)
    it(title, async () => {
      const context = contextWith({ watchedGuests: [watched({ proven })] });
      expect(
        (await whyNotProven(context, 'pve1', inventoryAt(0, { pve1: 9_000, pve2: 400 })))?.reason,
      ).to.equal(reason);
    });
});

describe('whyNotFinished', () => {
  for (const [title, changes, reason] of [
    ['waits for a guest that the maintenance has migrated', {}, 'Maintaining'],
    ['ignores a guest that a policy has migrated', { migration: 'm2' }, undefined],
    ['waits for a guest that was started after its reboot', { migration: undefined }, 'Maintaining'],
    ["ignores a guest of another maintenance's reboot", { migration: undefined, target: 'pve3' }, undefined],
  ] as const)
    it(title, async () => {
      const context = contextWith(
        { watchedGuests: [watched(changes)] },
        { history: [{ id: 'm1' }], nodes: [{ name: 'pve2' }] },
      );
      expect((await whyNotFinished(context))?.reason).to.equal(reason);
    });

  const history = [{ id: 'm1' }];
  for (const [situation, status, saysHome] of [
    ['every migrated guest has returned', { history }, true],
    ['a guest is still away', { history, homes: [{ node: 'pve1', guests: [101] }] }, false],
    ['HA has moved guests for its maintenance mode', { history, nodeInHaMode: 'pve1' }, false],
    ['no guest has migrated', {}, false],
  ] as const)
    it(`${saysHome ? 'says' : 'does not say'} that all guests are home if ${situation}`, async () => {
      const lists = { watchedGuests: [watched({ migration: undefined })] };
      const wait = await whyNotFinished(contextWith(lists, { ...status, nodes: [{ name: 'pve2' }] }));
      expect(wait?.cause).to.match(saysHome ? /^All guests are home\. Waiting/ : /^Waiting/);
    });

  it('does not say that all guests are home if the home of an absent guest is forgotten', async () => {
    const move = { id: 'm1', vmid: 101, source: 'pve1', target: 'pve2', outcome: 'Succeeded', endTime: TIME };
    const lists = { watchedGuests: [watched()] };
    const wait = await whyNotFinished(contextWith(lists, { history: [move] }));
    expect(wait?.cause).to.match(/^Waiting/);
  });
});

describe('whyHarmed', () => {
  it('names the retry if the guest runs on another node after a failed start', () => {
    const guest: HarmedGuest = { ...HARMED, state: 'Restarted', detail: 'no bridge', node: 'pve3' };
    const context = { ...contextWith({ harmedGuests: [guest] }), host: { terms: { retryCommand: 'retry' } } };
    expect(whyHarmed(context as MaintenanceContext)?.advice).to.equal('After the repair, run `retry`. Act.');
  });

  for (const [title, node, message] of [
    [
      "names the kernels of the guest's node",
      { name: 'pve2', kernelAfter: '6.17' },
      'Harm. Act. The kernel of pve2 was 6.8 before its reboot, and 6.17 after it.',
    ],
    ['names no kernel before the reboot', { name: 'pve2' }, 'Harm. Act.'],
    ['names no kernel of another node', { name: 'pve1', kernelAfter: '6.17' }, 'Harm. Act.'],
  ] as const)
    it(title, () => {
      const context = contextWith({ harmedGuests: [HARMED] }, { nodes: [{ kernelBefore: '6.8', ...node }] });
      const wait = whyHarmed(context);
      expect(wait).to.include({ reason: 'GuestHarmed', stalled: true });
      expect(wait && describeWait(wait)).to.equal(message);
    });
});

describe('a guest that did not start, and runs elsewhere', () => {
  const guest = harmed({ state: 'Restarted', detail: 'no bridge', node: 'pve1' });
  const OWN = { history: [{ id: 'm1' }] };

  function waitOf(status: object, harmedGuests = [guest]) {
    const guestWatch = createRunWatch({ lists: () => ({ harmedGuests }), store: async () => undefined }, []);
    const host = { terms: { retryCommand: 'retry' } };
    return whyHarmed({
      migrations: { guestWatch },
      record: { status },
      host,
    } as unknown as MaintenanceContext);
  }

  it('stalls the maintenance that has migrated it, which names the retry', () => {
    expect(waitOf(OWN)?.cause).to.contain('Until this is resolved, this maintenance waits.');
    expect(waitOf(OWN)?.advice).to.contain('After the repair, run');
  });

  it('does not say that its target receives no guests, because the stall outlasts that', () =>
    expect(waitOf(OWN)?.cause)
      .to.contain('Look for the cause on pve2.')
      .and.not.contain('receives no guests'));

  it("stalls a later maintenance that includes the guest's node, such as the next night's", () =>
    expect(waitOf({ nodes: [{ name: 'pve1', state: 'Pending' }] })?.reason).to.equal('GuestHarmed'));

  it('stalls no other maintenance, such as a reboot of its target', () =>
    expect(waitOf({ history: [{ id: 'm2' }], nodes: [{ name: 'pve2', state: 'Pending' }] })).to.equal(
      undefined,
    ));

  it('holds up no return, unlike a guest that is down', () => {
    const status = { ...OWN, nodes: [{ name: 'pve2', state: 'Returning' }] };
    expect(waitOf(status)).to.equal(undefined);
    expect(waitOf(status, [HARMED])?.cause).to.contain(
      'Until this is resolved, the balancer starts no migration or node reboot.',
    );
  });
});
