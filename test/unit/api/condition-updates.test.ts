import { expect } from 'chai';
import { findCondition, withConditions } from '../../../src/api/condition-updates.ts';
import { shorten } from '../../../src/lib/text/shortened-text.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { statusProblems } from '../../support/crds/crd-status.ts';

const FIRST = Date.UTC(2026, 0, 1);
const LATER = FIRST + 60_000;
const READY = { type: 'Ready', status: 'True', reason: 'Balanced', message: 'All is well.' } as const;

describe('withConditions', () => {
  it('adds a new condition with its transition time', () => {
    expect(withConditions(undefined, [READY], 3, FIRST)).to.deep.equal([
      { ...READY, observedGeneration: 3, lastTransitionTime: '2026-01-01T00:00:00Z' },
    ]);
  });

  it('updates the transition time only if the status changes', () => {
    const before = withConditions(undefined, [READY], 3, FIRST);
    const reworded = withConditions(before, [{ ...READY, reason: 'Migrating', message: 'Other.' }], 4, LATER);
    expect(reworded[0]).to.include({ lastTransitionTime: '2026-01-01T00:00:00Z', observedGeneration: 4 });
    const turned = withConditions(before, [{ ...READY, status: 'False' }], 4, LATER);
    expect(turned[0]).to.include({ lastTransitionTime: '2026-01-01T00:01:00Z' });
  });

  it('is idempotent', () => {
    const before = withConditions(undefined, [READY, { ...READY, type: 'Balanced' }], 3, FIRST);
    expect(withConditions(before, [{ ...READY, type: 'Balanced' }, READY], 3, LATER)).to.deep.equal(before);
  });

  it('takes Reconciling and Stalled out when they are over, and leaves the others alone', () => {
    const stalled = { type: 'Stalled', status: 'True', reason: 'Forbidden', message: 'No.' } as const;
    const before = withConditions(undefined, [READY, stalled], 3, FIRST);
    const after = withConditions(before, [{ type: 'Stalled', status: 'Absent' }], 3, LATER);
    expect(findCondition(after, 'Stalled')).to.equal(undefined);
    expect(findCondition(after, 'Ready')).to.equal(before[0]);
    expect(withConditions(after, [{ type: 'Stalled', status: 'Absent' }], 3, LATER)).to.deep.equal(after);
    expect(before).to.have.lengthOf(2);
  });

  it('drops what only a newer operator knows, because nobody updates it any more', () => {
    const newer = { ...READY, type: 'Foreseen', lastTransitionTime: '2026-01-01T00:00:00Z' };
    const [only, ...others] = withConditions([newer], [READY], 3, LATER);
    expect(only).to.include(READY);
    expect(others).to.deep.equal([]);
  });

  it('keeps messages within what the CRDs take @extended', () => {
    const long = { ...READY, message: '🦑 ä x'.repeat(2_000) };
    const conditions = withConditions(undefined, [long], 3, FIRST);
    expect(statusProblems('BalancePolicy', { conditions })).to.deep.equal([]);
    expect(statusProblems('PveCluster', { conditions })).to.deep.equal([]);
  });
});

describe('formatTime and shorten', () => {
  it('write what Kubernetes reads', () => {
    expect(formatTime(FIRST + 1_999)).to.equal('2026-01-01T00:00:01Z');
    expect(shorten('abc', 3)).to.equal('abc');
    expect(shorten('abcd', 3)).to.equal('ab…');
  });

  it('never end in the middle of a command', () => {
    const message = `Run \`qm start 100\`. ${'Then wait. '.repeat(90)}Run \`kubectl uncordon worker-1\`.`;
    const [ready] = withConditions(
      [],
      [{ type: 'Ready', status: 'False', reason: 'NodeFailed', message }],
      1,
      FIRST,
    );
    expect(ready?.message).to.match(/^Run `qm start 100`\..*Then wait\. Run …$/);
  });

  it('never split a character, which the API server would replace', () => {
    for (const longest of [2, 3, 4, 5, 6]) {
      const short = shorten('🦑🦑🦑🦑', longest);
      expect(short.isWellFormed(), String(longest)).to.equal(true);
      expect(short.length).to.be.at.most(longest);
    }
  });
});
