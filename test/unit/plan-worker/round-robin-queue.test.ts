import { expect } from 'chai';
import { createRoundRobinQueue } from '../../../src/plan-worker/round-robin-queue.ts';

const never = new AbortController().signal;
const letOthersRun = () => new Promise((resolve) => setImmediate(resolve));

describe('turns', () => {
  let turns: ReturnType<typeof createRoundRobinQueue>;
  let begun: string[];
  let end: () => void;

  beforeEach(() => {
    turns = createRoundRobinQueue();
    begun = [];
  });

  /** Work that lasts until `end` is called. */
  function take(owner: string, name: string, signal = never): Promise<string> {
    return turns.enqueue(owner, signal, async () => {
      begun.push(name);
      await new Promise<void>((resolve) => {
        end = resolve;
      });
      return name;
    });
  }

  it('are given round-robin', async () => {
    const all = Promise.all([
      ...['a1', 'a2', 'a3'].map((name) => take('a', name)),
      ...['b1', 'b2'].map((name) => take('b', name)),
      take('c', 'c1'),
    ]);
    for (const count of [1, 2, 3, 4, 5, 6]) {
      await letOthersRun();
      expect(begun).to.have.length(count);
      end();
    }
    expect(await all).to.deep.equal(['a1', 'a2', 'a3', 'b1', 'b2', 'c1']);
    expect(begun).to.deep.equal(['a1', 'a2', 'b1', 'c1', 'a3', 'b2']);
  });

  it('continue after failed work, and after an aborted waiter', async () => {
    const failing = turns.enqueue('a', never, async () => {
      throw new Error('a fault');
    });
    const gone = new AbortController();
    const left = take('b', 'b1', gone.signal);
    const last = take('c', 'c1');
    gone.abort(new Error('not wanted any more'));
    const reasons = await Promise.allSettled([failing, left]);
    expect(reasons.map((each) => each.status === 'rejected' && each.reason.message)).to.deep.equal([
      'a fault',
      'not wanted any more',
    ]);
    await letOthersRun();
    end();
    expect(await last).to.equal('c1');
    expect(begun).to.deep.equal(['c1']);
  });
});
