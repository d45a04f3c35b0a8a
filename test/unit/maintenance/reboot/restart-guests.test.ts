import { expect } from 'chai';
import { evaluateRestarts } from '../../../../src/maintenance/reboot/restart-guests.ts';
import type { Restart } from '../../../../src/proxmox/nodes/restart.ts';

const MINUTE = 60_000;
const DOWN: Restart = { kind: 'Down' };
const STARTING: Restart = { kind: 'Starting' };
const LEFT_ALONE: Restart = { kind: 'LeftAlone' };
const FAILED: Restart = { kind: 'Failed', message: 'no device' };

const judge = (
  restarts: readonly Restart[],
  ageMs?: number,
  { wasEarly = false, isLeftToUser = false } = {},
) =>
  evaluateRestarts(
    new Map(restarts.map((restart, index) => [900 + index, restart])),
    ageMs === undefined ? undefined : { ageMs, wasEarly },
    () => isLeftToUser,
  );

describe('guests that a reboot has shut down', () => {
  it('are started unless they already run, even if their start at boot failed', () => {
    expect(judge([DOWN, LEFT_ALONE, FAILED])).to.deep.equal({ unfinished: [], toStart: [900, 902] });
  });

  it('get no further start request while a start is in progress', () => {
    expect(judge([STARTING, DOWN])).to.deep.equal({
      unfinished: ['Guests are starting: 900.'],
      toStart: [],
    });
    expect(judge([DOWN, FAILED], MINUTE)).to.deep.equal({
      unfinished: ['Guests did not start again: 901 (no device).', 'Guests are starting: 900.'],
      toStart: [],
    });
  });

  it("are started again a minute after a start that failed in the node's first five minutes", () => {
    expect(judge([FAILED], MINUTE, { wasEarly: true })).to.deep.equal({
      unfinished: ['Guests did not start, and are tried again: 900 (no device).'],
      toStart: [],
    });
    expect(judge([FAILED], MINUTE + 1, { wasEarly: true })).to.deep.equal({ unfinished: [], toStart: [900] });
  });

  it('are started again five minutes after a later failure, unless they are left to the user', () => {
    expect(judge([FAILED], 6 * MINUTE).toStart).to.deep.equal([900]);
    expect(judge([FAILED], 6 * MINUTE, { isLeftToUser: true }).toStart).to.deep.equal([]);
  });

  it("are not started again once they are left to the user, even in the node's first five minutes", () => {
    for (const ageMs of [undefined, MINUTE, 2 * MINUTE])
      expect(judge([FAILED], ageMs, { wasEarly: true, isLeftToUser: true })).to.deep.equal({
        unfinished: ['Guests did not start, and are not tried again: 900 (no device).'],
        toStart: [],
      });
  });

  it('get their first start although the work is stopped', () => {
    expect(judge([DOWN], undefined, { isLeftToUser: true }).toStart).to.deep.equal([900]);
  });

  it('get a second start request if the first left no task, but not yet if their start failed', () => {
    expect(judge([DOWN, FAILED, LEFT_ALONE], 3 * MINUTE)).to.deep.equal({
      unfinished: ['Guests did not start again: 900, 901 (no device).'],
      toStart: [900],
    });
  });

  it('are left alone if they are running, or a user has stopped them', () => {
    expect(judge([LEFT_ALONE], 3 * MINUTE)).to.deep.equal({ unfinished: [], toStart: [] });
  });
});
