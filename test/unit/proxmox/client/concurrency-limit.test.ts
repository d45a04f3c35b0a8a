import { expect } from 'chai';
import {
  createBulkDetector,
  createConcurrencyLimit,
} from '../../../../src/proxmox/client/concurrency-limit.ts';

const LONG_MS = 1_000_000;

describe('a concurrency limit', () => {
  /** Runs ten tasks, and returns their peak concurrency and start order. */
  async function run(limit: <T>(task: () => Promise<T>) => Promise<T>, until: (running: number) => boolean) {
    const begun: number[] = [];
    const held: (() => void)[] = [];
    let most = 0;
    await Promise.all(
      Array.from({ length: 10 }, (_, index) =>
        limit(async () => {
          begun.push(index);
          await new Promise<void>((resolve) => {
            held.push(resolve);
            most = Math.max(most, held.length);
            if (until(held.length) || begun.length === 10) for (const end of held.splice(0)) end();
          });
        }),
      ),
    );
    return { begun, most };
  }
  const inOrder = Array.from({ length: 10 }, (_, index) => index);

  it('runs one quick task after the other', async () => {
    const found = await run(createConcurrencyLimit(3, LONG_MS), () => true);
    expect(found).to.deep.equal({ begun: inOrder, most: 1 });
  });

  it('lets others start while tasks take long, as many as it allows', async () => {
    const found = await run(createConcurrencyLimit(3, 0), (running) => running === 3);
    expect(found).to.deep.equal({ begun: inOrder, most: 3 });
  });

  it('continues after a task that failed', async () => {
    const limit = createConcurrencyLimit(1, LONG_MS);
    const failing = limit(async () => {
      throw new Error('a fault');
    });
    const next = limit(async () => 'done');
    expect(await failing.catch((error: Error) => error.message)).to.equal('a fault');
    expect(await next).to.equal('done');
  });

  it('runs three tasks at once from a queue of four until the next pause, and otherwise one', async () => {
    let now = 0;
    const bulkLimit = 3;
    const limit = createConcurrencyLimit(bulkLimit, LONG_MS, createBulkDetector({ monotonic: () => now }));
    async function mostAtOnce({
      queuedTasks,
      pauseMs,
    }: {
      queuedTasks: number;
      pauseMs: number;
    }): Promise<number> {
      now += pauseMs;
      let running = 0;
      const task = async () => {
        running += 1;
        await Promise.resolve();
        return running--;
      };
      return Math.max(...(await Promise.all(Array.from({ length: queuedTasks }, () => limit(task)))));
    }
    // The first task starts at once, so it takes five to queue four.
    expect(await mostAtOnce({ queuedTasks: 4, pauseMs: 0 })).to.equal(1);
    expect(await mostAtOnce({ queuedTasks: 5, pauseMs: 0 })).to.equal(bulkLimit);
    expect(await mostAtOnce({ queuedTasks: 4, pauseMs: 1_000 })).to.equal(bulkLimit);
    expect(await mostAtOnce({ queuedTasks: 4, pauseMs: 5_000 })).to.equal(1);
  });
});
