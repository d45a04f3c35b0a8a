import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { cpuTimeLimit } from '../../../src/plan-worker/planning-time.ts';

describe('the time for planning', () => {
  it("is the thread's CPU time, not wall time", async () => {
    const isOver = cpuTimeLimit(50);
    expect(isOver()).to.equal(false);
    await sleep(60);
    expect(isOver()).to.equal(false);
    while (!isOver());
    expect(cpuTimeLimit(50)()).to.equal(false);
  });
});
