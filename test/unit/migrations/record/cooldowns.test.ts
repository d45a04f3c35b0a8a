import { expect } from 'chai';
import type { BalancePolicyStatus } from '../../../../src/api/generated/balance-policy.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import {
  cooldownEndTimes,
  liveCooldowns,
  MAX_COOLDOWNS,
  normalizeCooldowns,
  withCooldown,
  withForeignMoves,
} from '../../../../src/migrations/record/cooldowns.ts';
import type { OutcomeName } from '../../../../src/migrations/record/migration-record.ts';

const NOW = Date.UTC(2026, 6, 1);
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const GUEST = { vmid: 100, type: 'qemu' } as const;

function rests(outcomes: readonly OutcomeName[], cooldownMs = HOUR): BalancePolicyStatus {
  return outcomes.reduce<BalancePolicyStatus>(
    (status, outcome) => withCooldown(status, GUEST, outcome, cooldownMs, NOW),
    {},
  );
}

function restMinutes(status: BalancePolicyStatus): number | undefined {
  const end = cooldownEndTimes(status.cooldowns ?? [], NOW).get(GUEST.vmid);
  return end && (end - NOW) / MINUTE;
}

describe('cooldowns', () => {
  it("keep a migrated guest in place for the policy's cooldown time", () => {
    const status = rests(['Succeeded']);

    expect(restMinutes(status)).to.equal(60);
    expect(cooldownEndTimes(status.cooldowns ?? [], NOW + HOUR).get(GUEST.vmid)).to.equal(undefined);
    expect(cooldownEndTimes(status.cooldowns ?? [], NOW).get(101)).to.equal(undefined);
  });

  it("are not recorded if the policy's cooldown is zero or the migration never started", () => {
    expect(rests(['Succeeded'], 0).cooldowns).to.deep.equal([]);
    expect(rests(['NotStarted']).cooldowns).to.deep.equal([]);
  });

  it("double with each failure of a guest up to a day, and are never shorter than the policy's cooldown", () => {
    const minutes = [1, 2, 3, 4, 12].map((times) =>
      restMinutes(rests(Array<OutcomeName>(times).fill('Failed'), 0)),
    );

    expect(minutes).to.deep.equal([10, 20, 40, 80, 24 * 60]);
    expect(restMinutes(rests(['Refused']))).to.equal(60);
  });

  it("forget a guest's failures once the guest has migrated, or a day after its cooldown has ended", () => {
    const failed = rests(['Failed', 'Failed'], 0);

    expect(restMinutes(withCooldown(failed, GUEST, 'Succeeded', HOUR, NOW))).to.equal(60);
    expect(liveCooldowns(failed, NOW + 20 * MINUTE + 23 * HOUR)).to.have.lengthOf(1);
    expect(liveCooldowns(failed, NOW + 20 * MINUTE + 24 * HOUR)).to.deep.equal([]);
  });

  it('keep counting failures across a migration that never started', () => {
    expect(restMinutes(rests(['Failed', 'Failed', 'NotStarted', 'Failed'], 0))).to.equal(40);
  });

  it("reset a guest's failure count once another client has migrated the guest, so that drains do not wait", () => {
    expect(rests(['Failed', 'Superseded']).cooldowns?.[0]?.failures).to.equal(0);
  });

  it('keep one entry per guest, and drop expired entries', () => {
    const other = withCooldown(rests(['Succeeded']), { ...GUEST, vmid: 200 }, 'Succeeded', HOUR, NOW);
    const later = withCooldown(other, GUEST, 'Succeeded', HOUR, NOW + HOUR);

    expect(other.cooldowns?.map(({ vmid }) => vmid)).to.deep.equal([200, 100]);
    expect(later.cooldowns?.map(({ vmid }) => vmid)).to.deep.equal([100]);
  });

  it('are limited to the number of entries that the status allows @extended', () => {
    let status: BalancePolicyStatus = {};
    for (let vmid = 100; vmid < 100 + MAX_COOLDOWNS + 5; vmid += 1) {
      status = withCooldown(status, { ...GUEST, vmid }, 'Succeeded', HOUR, NOW);
    }
    expect(status.cooldowns).to.have.lengthOf(MAX_COOLDOWNS);
  });

  it('cap the failure count at the maximum that the status allows', () => {
    const failed = { cooldowns: [{ ...GUEST, until: '2026-07-01T00:10:00Z', failures: 1_000 }] };
    expect(withCooldown(failed, GUEST, 'Failed', HOUR, NOW).cooldowns?.[0]?.failures).to.equal(1_000);
  });

  it('are shortened at the next evaluation if they end later than a new cooldown would', () => {
    const status = {
      cooldowns: [
        { ...GUEST, until: '2027-07-01T00:00:00Z', failures: 0 },
        { vmid: 101, until: '2027-07-01T00:00:00Z', failures: 2 },
        { vmid: 102, until: '2026-07-01T00:59:00Z', failures: 0 },
        { vmid: 103, until: 'tomorrow', failures: 0 },
      ],
    } as const;
    const reviewed = normalizeCooldowns(status, [{ vmid: 102, type: 'lxc' }], HOUR, NOW);
    expect(reviewed.map(({ vmid, type, until }) => [vmid, type, until])).to.deep.equal([
      [100, 'qemu', '2026-07-01T01:00:00Z'],
      [101, undefined, '2026-07-01T01:00:00Z'],
      [102, 'lxc', '2026-07-01T00:59:00Z'],
    ]);
    expect(normalizeCooldowns({ cooldowns: reviewed }, [], HOUR, NOW)).to.deep.equal(reviewed);
  });

  it('ignore an entry whose end time is not a valid time', () => {
    const nonsense = { cooldowns: [{ ...GUEST, until: 'tomorrow', failures: 0 }] };
    expect(cooldownEndTimes(nonsense.cooldowns, NOW).get(GUEST.vmid)).to.equal(undefined);
    expect(liveCooldowns(nonsense, NOW)).to.deep.equal([]);
  });
});

describe('the cooldowns of several guests', () => {
  const inMinutes = (minutes: number) => formatTime(NOW + minutes * 60_000);
  const HOUR_MS = 3_600_000;

  it("count no other guest's failures for a guest that fails", () => {
    const cooldowns = [{ vmid: 101, until: inMinutes(5), failures: 3 }];
    const after = withCooldown({ cooldowns }, { vmid: 100, type: 'qemu' }, 'Failed', 0, NOW);
    expect(after.cooldowns[0]).to.include({ vmid: 100, failures: 1 });
  });

  it("gain one entry for the latest of a guest's recent foreign moves, unless it cools down already", () => {
    const active = { vmid: 100, until: inMinutes(5), failures: 0 };
    const cooldowns = [active, { vmid: 101, until: inMinutes(-5), failures: 1 }];
    const moved = (vmid: number, minutesAgo: number) => ({
      vmid,
      source: 'pve1',
      millisecondsAgo: minutesAgo * 60_000,
    });
    const moves = [moved(100, 1), moved(101, 20), moved(101, 10), moved(102, 61)];
    expect(withForeignMoves({ cooldowns }, moves, HOUR_MS, NOW).cooldowns).to.deep.equal([
      { vmid: 101, until: inMinutes(50), failures: 0 },
      active,
    ]);
  });
});
