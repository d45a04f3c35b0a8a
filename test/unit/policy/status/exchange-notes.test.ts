import { expect } from 'chai';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { NO_OTHER_MIGRATIONS } from '../../../../src/migrations/migration-context.ts';
import { describeExchanges } from '../../../../src/policy/status/exchange-notes.ts';

const NOW = Date.UTC(2026, 0, 4);
const CAUSE =
  'An exchange of guests has stopped halfway, and has left the memory of pve2 too full (see relieveAbove).';
const FULL = { name: 'pve2', resource: 'memory' };
const DEPARTED = { departures: [{ vmid: 100, node: 'pve1', time: formatTime(NOW) }] };
const FAILING = { failingTargets: [{ node: 'pve1', failures: 2, since: formatTime(NOW) }] };
const coolingUntil = (vmid: number, minutes: number) => ({
  vmid,
  cooldownUntil: formatTime(NOW + minutes * 60_000),
});

/** Returns the notes after guest 100 has filled pve2. */
function notesOf({ plan = {}, status = {}, guests = [] as readonly object[] }) {
  const live = {
    plan: { migrations: [], fullNodes: [FULL], ...plan },
    settings: { halfwayGuests: [{ vmid: 100, node: 'pve2' }] },
    clusterWithCooldowns: { guests },
  };
  const situation = { livePlan: live, status, others: NO_OTHER_MIGRATIONS, proxmoxTime: NOW };
  return describeExchanges(situation as unknown as Parameters<typeof describeExchanges>[0]);
}

describe('the note on an exchange that has stopped halfway', () => {
  for (const [situation, full] of [
    ['only another node is full', { ...FULL, name: 'pve3' }],
    ['its node lacks only CPU', { ...FULL, resource: 'cpu' }],
    ['its node is only under pressure', { ...FULL, isContended: true }],
  ] as const) {
    it(`is absent if ${situation}`, () => {
      expect(notesOf({ plan: { fullNodes: [full] } })).to.deep.equal([]);
    });
  }

  for (const [situation, given] of [
    ['nothing delays the return', { status: DEPARTED }],
    ["the guest's origin is unknown", { guests: [coolingUntil(100, 30)] }],
    ['a migration is planned', { status: { ...DEPARTED, ...FAILING }, plan: { migrations: [{}] } }],
  ] as const) {
    it(`names no time if ${situation}`, () => {
      expect(notesOf(given)).to.deep.equal([CAUSE]);
    });
  }

  for (const [backoff, given, minutes] of [
    ["the origin's backoff", { status: { ...DEPARTED, ...FAILING } }, 10],
    [
      "the guest's own backoff",
      { status: DEPARTED, guests: [coolingUntil(200, 5), coolingUntil(100, 30)] },
      30,
    ],
  ] as const) {
    it(`names the end of ${backoff}`, () => {
      expect(notesOf(given)).to.deep.equal([
        `${CAUSE} After failed migrations, guest 100 may not return to pve1 until ${formatTime(NOW + minutes * 60_000)}.`,
      ]);
    });
  }
});

describe('the note on an exchange that does not begin', () => {
  it('names the migration that is likely to fail, and until when it is avoided', () => {
    const avoidedMigration = { vmid: 101, target: 'pve3', untilMs: NOW };
    const plan = { fullNodes: [], avoidedMigration, unrelievedNodes: [{ name: 'pve1', resource: 'cpu' }] };
    expect(notesOf({ plan }).join())
      .to.include('the CPU of pve1 ends with moving guest 101 to pve3.')
      .and.include(`until ${formatTime(NOW)}.`);
  });
});
