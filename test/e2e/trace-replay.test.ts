// @extended: It is a soak test or a long replay.

import { expect } from 'chai';
import { burstyTrace } from '../../bench/time/bursty-trace.ts';
import { compareWithOperator } from '../../bench/time/operator-replay.ts';

describe('the operator on a bursty trace', () => {
  it('migrates about as often as the replay of the benchmark', async () => {
    const trace = { ...burstyTrace(4, { nodes: 4, hours: 0 }), historySteps: 48 };
    const { replayed, operator } = await compareWithOperator(trace, { firstHour: 0, hours: 1 });

    expect(replayed).to.be.above(0);
    expect(operator).to.be.above(0).and.closeTo(replayed, 1);
  });
});
