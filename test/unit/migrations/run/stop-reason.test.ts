import { expect } from 'chai';
import type { Run } from '../../../../src/migrations/migration-scratch.ts';
import { isOwnerHalted, runStopReason } from '../../../../src/policy/stop-reason.ts';

const TIME = '2026-01-05T12:00:00Z';
const SPEC = {
  suspend: false,
  windows: [{ schedule: '0 2 * * *', duration: '1h', timeZone: 'UTC' }],
  mode: 'Approve',
};

describe('an owner of migrations whose window is closed', () => {
  for (const [title, changes, isHalted] of [
    ['awaits approvals', {}, false],
    ['is suspended', { spec: { ...SPEC, suspend: true } }, true],
    ['is being deleted', { metadata: { deletionTimestamp: TIME } }, true],
    ['is a dry run', { spec: { ...SPEC, mode: 'DryRun' } }, true],
  ] as const)
    it(`${isHalted ? 'starts no' : 'may start a'} retreat if it ${title}`, () =>
      expect(isOwnerHalted({ spec: SPEC, ...changes })).to.equal(isHalted));

  it('goes on only with a run that outlasts the window', () => {
    const owner = { spec: SPEC, status: { lastEvaluationTime: TIME } };
    const reasons = [true, false].map((outlastsWindow) =>
      runStopReason(owner, { specDigest: '' } as Run, { specDigest: '', outlastsWindow }, Date.parse(TIME)),
    );
    expect(reasons).to.deep.equal([undefined, 'the window has closed']);
  });
});
