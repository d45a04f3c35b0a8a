import { expect } from 'chai';
import type { MaintainedNode } from '../../../../src/api/generated/node-maintenance.ts';
import {
  type PowerState,
  type SettlingFacts,
  whileRebooting,
  whileSettling,
} from '../../../../src/maintenance/state/after-reboot.ts';
import {
  type NodeStep,
  nextStep,
  type PreRebootFacts,
} from '../../../../src/maintenance/state/before-reboot.ts';
import type { LeavingGuest } from '../../../../src/maintenance/state/stuck-guests.ts';

const NOW = Date.parse('2026-01-01T12:00:00Z');
const HOUR = 3_600_000;
const YES_OR_NO = [true, false];

const why = { reason: 'NodeBusy', cause: 'Something.', advice: 'Act.' } as const;
const GUESTS: readonly (readonly LeavingGuest[])[] = [
  [],
  [{ vmid: 100, name: 'a', why: undefined }],
  [
    { vmid: 100, name: 'a', why: undefined },
    { vmid: 101, name: 'b', why: { reason: 'NodeBusy', message: 'something', remedies: ['Wait'] } },
  ],
];

function node(state: MaintainedNode['state'], isLate = false): MaintainedNode {
  const time = new Date(NOW - (isLate ? 3 : 1) * HOUR).toISOString();
  return { name: 'pve1', state, since: time, drainTime: time, rebootTime: time };
}

interface Case {
  readonly node: MaintainedNode;
  readonly facts: PreRebootFacts;
  readonly isLate: boolean;
  readonly step: NodeStep;
}

/** Yields every combination of states before a reboot. */
function* cases(): Generator<Case> {
  for (const state of ['Waiting', 'Draining', 'Drained'] as const)
    for (const action of ['Reboot', 'Drain'] as const)
      for (const isWanted of YES_OR_NO)
        for (const isPaused of YES_OR_NO)
          for (const isBlocked of YES_OR_NO)
            for (const isLate of YES_OR_NO)
              for (const guests of [...GUESTS, undefined]) {
                const isKeptEmpty = state === 'Drained' && action === 'Drain';
                const facts: PreRebootFacts = {
                  program: 'kubectl cslb',
                  action,
                  isWanted,
                  pause: isPaused && !isKeptEmpty ? why : undefined,
                  unreadable: guests ? undefined : why,
                  obstacle: isBlocked && guests ? why : undefined,
                  guests: guests ?? [],
                  notes: [],
                  isBackupRunning: false,
                  shutDown: [],
                  drainTimeoutMs: 2 * HOUR,
                };
                const from = node(state, isLate);
                yield { node: from, facts, isLate, step: nextStep(from, facts, NOW) };
              }
}

function kindsOf(select: (each: Case) => boolean): readonly string[] {
  return [...new Set([...cases()].filter(select).map(({ step }) => step.kind))].toSorted();
}

describe('before its reboot, a node under maintenance', () => {
  it('is rebooted only if it is drained and nothing blocks it', () => {
    const reboots = [...cases()].filter(({ step }) => step.kind === 'Reboot');
    expect(reboots).to.not.be.empty;
    for (const { node: from, facts } of reboots) {
      expect(from.state).to.equal('Drained');
      expect(facts).to.deep.include({ action: 'Reboot', isWanted: true, obstacle: undefined, guests: [] });
      expect([facts.unreadable, facts.pause]).to.deep.equal([undefined, undefined]);
    }
  });

  it('is released if it needs no more work', () => {
    expect(kindsOf(({ facts }) => !facts.isWanted)).to.deep.equal(['RemoveNode']);
  });

  it('starts to drain only if all guests can leave and nothing blocks the node', () => {
    for (const { node: from, facts, step } of cases()) {
      if (from.state !== 'Waiting' || step.kind !== 'Drain') continue;
      expect(facts.obstacle).to.equal(undefined);
      expect(facts.guests.filter((guest) => guest.why)).to.deep.equal([]);
      expect([facts.unreadable, facts.pause]).to.deep.equal([undefined, undefined]);
    }
    expect(kindsOf(({ node: from }) => from.state === 'Waiting')).to.deep.equal([
      'Drain',
      'RemoveNode',
      'Wait',
    ]);
  });

  it('is marked Failed only if the drain has timed out with guests left, and never while the maintenance is paused', () => {
    for (const { node: from, facts, isLate, step } of cases()) {
      const fails = step.kind === 'Fail';
      const isEmpty = facts.guests.length === 0 && !facts.unreadable;
      const isStuck = from.state === 'Draining' && isLate && !isEmpty;
      expect(fails).to.equal(isStuck && facts.isWanted && !facts.pause);
    }
  });

  it('is marked Failed with the advice on the ZFS cache, if its drain times out for lack of memory', () => {
    const noRoom = {
      reason: 'NoRoom',
      message: 'no room',
      remedies: ['FreeCapacity'],
      stalled: true,
    } as const;
    const facts: PreRebootFacts = {
      program: 'kubectl cslb',
      action: 'Reboot',
      isWanted: true,
      pause: undefined,
      unreadable: undefined,
      obstacle: undefined,
      guests: [{ vmid: 100, name: 'a', why: noRoom }],
      cacheAdvice: ['Set load.zfsCache.'],
      notes: [],
      isBackupRunning: false,
      shutDown: [],
      drainTimeoutMs: 2 * HOUR,
    };
    const step = nextStep(node('Draining', true), facts, NOW);
    expect(step.kind === 'Fail' && step.why.message).to.include('Set load.zfsCache.');
  });

  it('waits or is marked Failed, and is never rebooted, while its guests cannot be read', () => {
    const unread = ({ facts }: Case) => facts.unreadable !== undefined && facts.isWanted && !facts.pause;
    expect(kindsOf((each) => unread(each) && each.node.state === 'Draining')).to.deep.equal(['Fail', 'Wait']);
    expect(kindsOf((each) => unread(each) && each.node.state !== 'Draining')).to.deep.equal(['Wait']);
  });

  it('is kept empty under the action Drain, and is drained again if a guest appears', () => {
    const drained = ({ node: from, facts }: Case) =>
      from.state === 'Drained' && facts.action === 'Drain' && facts.isWanted;
    expect(kindsOf((each) => drained(each) && each.facts.guests.length === 0)).to.deep.equal(['Wait']);
    expect(kindsOf((each) => drained(each) && each.facts.guests.length > 0)).to.deep.equal(['Drain']);
  });
});

describe('after the reboot request, a node', () => {
  const settle = (hours: number, facts: Partial<SettlingFacts> = {}, operatorHours = hours) => {
    const time = new Date(NOW - operatorHours * HOUR).toISOString();
    const settling: SettlingFacts = {
      ...{ missing: [], unfinished: [], losses: [], toStart: [] },
      sinceRequestMs: hours * HOUR,
      rebootTimeoutMs: 2 * HOUR,
      ...facts,
    };
    return whileSettling({ name: 'pve1', state: 'Settling', since: time, rebootTime: time }, settling, NOW)
      .kind;
  };

  const step = (power: PowerState, minutes: number, { isLate = false, requests = 1 } = {}) =>
    whileRebooting(
      node('Rebooting', isLate),
      {
        program: 'kubectl cslb',
        power,
        sinceRequestMs: minutes * 60_000,
        requests,
        rebootTimeoutMs: 2 * HOUR,
      },
      NOW,
    ).kind;

  it('gets a new request only if it is still up after five minutes, and is marked Failed after the third request', () => {
    expect(step('Up', 4)).to.equal('Follow');
    expect(step('Up', 5)).to.equal('NotReceived');
    expect(step('Down', 5)).to.equal('Follow');
    expect(step('ShuttingDown', 60)).to.equal('Follow');
    expect(step('Booted', 60)).to.equal('Booted');
    expect(step('Up', 5, { requests: 3 })).to.equal('Fail');
  });

  it('is marked Failed after the timeout, unless it has booted', () => {
    for (const power of ['Up', 'Down', 'ShuttingDown'] as const)
      expect(step(power, 180, { isLate: true })).to.equal('Fail');
    expect(step('Booted', 180, { isLate: true })).to.equal('Booted');
  });

  it('is done once it has fully rejoined the cluster, and is marked Failed if it has not by the timeout', () => {
    const missing = ['No quorum.'];
    expect(settle(1)).to.equal('Finish');
    expect(settle(9)).to.equal('Finish');
    expect(settle(1, { missing })).to.equal('Follow');
    expect(settle(3, { missing })).to.equal('Fail');
  });

  it('gets twice the timeout before it is marked Failed, if it has rejoined the cluster but is still settling', () => {
    const unfinished = ['It has been up for less than 5 minutes.'];
    expect(settle(3, { unfinished })).to.equal('Follow');
    expect(settle(5, { unfinished })).to.equal('Fail');
  });

  it("is not marked Failed if the timeout has passed by only one of the two clocks, the operator's or Proxmox's", () => {
    const missing = ['No quorum.'];
    expect(settle(3, { missing }, 1)).to.equal('Follow');
    expect(settle(1, { missing }, 3)).to.equal('Follow');
  });

  it('has the guests that the reboot shut down started, until twice the timeout has passed', () => {
    const unfinished = ['Guests did not start again: 105.'];
    expect(settle(1, { toStart: [105] })).to.equal('StartGuests');
    expect(settle(3, { toStart: [105], unfinished })).to.equal('StartGuests');
    expect(settle(5, { toStart: [105], unfinished })).to.equal('Fail');
  });
});
