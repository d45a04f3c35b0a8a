import { expect } from 'chai';
import type { BalancePolicyStatus } from '../../../../src/api/generated/balance-policy.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import {
  type UnavailableTarget,
  withUnavailableTargets,
} from '../../../../src/migrations/record/emptied-nodes.ts';
import {
  avoidedUntil,
  describeFailingTargets,
  stillFailing,
  withFailingTargets,
  withTargetOutcome,
} from '../../../../src/migrations/record/failing-targets.ts';
import type { OutcomeName } from '../../../../src/migrations/record/migration-record.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';

const NOW = Date.UTC(2026, 6, 1);
const MINUTE_MS = 60_000;

/** Returns the status after successive migrations to pve2 with these outcomes, all ending now. */
function statusAfter(...outcomes: OutcomeName[]): BalancePolicyStatus {
  return outcomes.reduce<BalancePolicyStatus>(
    (status, outcome) => withTargetOutcome(status, 'pve2', { outcome, message: '', endTime: NOW }),
    {},
  );
}

function restMinutes(status: BalancePolicyStatus): number {
  const model = cluster({ nodes: [node('pve1'), node('pve2')], guests: [] });
  const rests = (minute: number) =>
    describeFailingTargets(withFailingTargets(model, status.failingTargets ?? [], NOW + minute * MINUTE_MS))
      .length > 0;
  return Array.from({ length: 900 }, (_, minute) => minute).find((minute) => !rests(minute)) ?? 900;
}

describe('a node to which migrations fail', () => {
  it('is avoided from the second consecutive failure, twice as long each time, up to twelve hours', () => {
    expect(restMinutes(statusAfter('Failed'))).to.equal(0);
    expect(restMinutes(statusAfter('Failed', 'Refused'))).to.equal(10);
    expect(restMinutes(statusAfter('Failed', 'Unknown', 'Failed'))).to.equal(20);
    expect(restMinutes(statusAfter(...Array<OutcomeName>(12).fill('Failed')))).to.equal(720);
  });

  it('stops being listed as failing after a successful migration, but not after the outcomes Superseded or NotStarted', () => {
    expect(statusAfter('Failed', 'Failed', 'Succeeded').failingTargets).to.deep.equal([]);
    expect(statusAfter('Failed', 'Superseded', 'NotStarted').failingTargets).to.have.lengthOf(1);
    expect(statusAfter('Succeeded')).to.deep.equal({});
  });

  it('is forgotten a day after its last failure', () => {
    const { failingTargets = [] } = statusAfter('Failed', 'Failed');
    expect(stillFailing(failingTargets, NOW + 23 * 60 * MINUTE_MS)).to.have.lengthOf(1);
    expect(stillFailing(failingTargets, NOW + 25 * 60 * MINUTE_MS)).to.deep.equal([]);
  });
});

describe('the failing targets after a migration to pve2, while pve3 is failing,', () => {
  const since = formatTime(NOW);
  const failingTargets = [{ node: 'pve3', since, failures: 2 }];
  const targetsAfter = (outcome: OutcomeName) =>
    withTargetOutcome({ failingTargets }, 'pve2', { outcome, endTime: NOW, message: '' }).failingTargets;

  for (const outcome of ['NotStarted', 'Superseded', 'Succeeded'] as const) {
    it(`are unchanged by the outcome ${outcome}`, () => {
      expect(targetsAfter(outcome)).to.deep.equal(failingTargets);
    });
  }

  it('count the failures of each node apart, and close only the node with two', () => {
    expect(targetsAfter('Failed')).to.deep.equal([{ node: 'pve2', since, failures: 1 }, ...failingTargets]);
    expect(avoidedUntil(targetsAfter('Failed'), 'pve2', NOW)).to.equal(undefined);
  });
});

describe('pve3, which is avoided for 40 minutes after failed migrations from pve1,', () => {
  const failingTargets = [{ node: 'pve3', since: formatTime(NOW), failures: 4 }];
  const model = cluster({
    nodes: [node('pve1'), node('pve2'), node('pve3')],
    guests: [guest(100, 'pve1'), guest(200, 'pve2')],
  });

  for (const [title, minute, untried, unavailableToAll, unavailableToGuests] of [
    ['stays unavailable to all if no other node needs relief', 11, [], ['pve3'], [undefined, undefined]],
    [
      'is unavailable to all for ten minutes although pve2 needs relief',
      9,
      ['pve2'],
      ['pve3'],
      [undefined, undefined],
    ],
    ['then accepts only the guests of pve2', 11, ['pve2'], [], [['pve3'], undefined]],
    ['accepts all guests afterwards', 41, ['pve2'], [], [undefined, undefined]],
  ] as const) {
    it(title, () => {
      const { nodes, guests } = withFailingTargets(model, failingTargets, NOW + minute * MINUTE_MS, untried);
      expect(nodes.filter(({ noGuestsReason }) => noGuestsReason).map(({ name }) => name)).to.deep.equal(
        unavailableToAll,
      );
      expect(
        guests.map(({ unavailableTargets }) => unavailableTargets?.map(({ node }) => node)),
      ).to.deep.equal(unavailableToGuests);
    });
  }
});

describe('the warnings about nodes that receive no guests', () => {
  const model = cluster({ nodes: [node('pve1'), node('pve2'), node('pve3')], guests: [] });
  const warningsFor = (...targets: UnavailableTarget[]) =>
    describeFailingTargets(withUnavailableTargets(model, targets), targets);
  const emptied = (name: string, user: string) =>
    ({ kind: 'GuestHasLeft', node: name, user, until: NOW, reason: `is emptied by ${user}` }) as const;
  const oftenOff = (name: string, days: number) =>
    ({ kind: 'OftenOff', node: name, days, reason: `was off on ${days} days` }) as const;

  it('are joined for the nodes that one user may be emptying', () => {
    expect(
      warningsFor(emptied('pve1', 'jane'), emptied('pve2', 'joe'), emptied('pve3', 'jane')),
    ).to.deep.equal([
      `pve1 is emptied by jane. The same goes for pve3 (until ${formatTime(NOW)}).`,
      'pve2 is emptied by joe.',
    ]);
  });

  it('are joined for the nodes that were off equally often', () => {
    expect(warningsFor(oftenOff('pve1', 5), oftenOff('pve2', 6), oftenOff('pve3', 5))).to.deep.equal([
      'pve1 was off on 5 days. The same goes for pve3.',
      'pve2 was off on 6 days.',
    ]);
  });

  it('name only the failures of a node that has also been emptied', () => {
    const targets = [emptied('pve1', 'jane'), emptied('pve2', 'jane')];
    const failingTargets = [{ node: 'pve1', since: formatTime(NOW), failures: 2 }];
    const closedCluster = withFailingTargets(withUnavailableTargets(model, targets), failingTargets, NOW);
    expect(describeFailingTargets(closedCluster, targets)).to.deep.equal([
      'pve1 receives no guests until 2026-07-01T00:10:00Z, because the last 2 migrations to it failed.',
      'pve2 is emptied by jane.',
    ]);
  });

  it('do not call an emptied node often off because its user has also emptied a node that is', () => {
    expect(warningsFor(emptied('pve1', 'jane'), emptied('pve2', 'jane'), oftenOff('pve1', 5))).to.deep.equal([
      'pve1 was off on 5 days.',
      'pve2 is emptied by jane.',
    ]);
  });
});
