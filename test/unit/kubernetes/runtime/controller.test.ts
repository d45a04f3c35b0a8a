import { expect } from 'chai';
import {
  type EndedReconcile,
  type ReconcileContext,
  type ReconcileResult,
  runController,
} from '../../../../src/kubernetes/runtime/controller.ts';
import { createWorkQueue } from '../../../../src/kubernetes/runtime/work-queue.ts';
import { OperatorError } from '../../../../src/lib/errors.ts';
import { createRecordingLogger } from '../../../support/commands/recording-logger.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

type Reconcile = (key: string, context: ReconcileContext) => Promise<ReconcileResult>;

const DEADLINE = { milliseconds: 60_000, message: 'It took too long: try again.' };

function start(
  reconcile: Reconcile,
  { workers = 1, observer = (_: EndedReconcile): void => undefined } = {},
) {
  const clock = createVirtualClock();
  const logger = createRecordingLogger(() => undefined);
  const queue = createWorkQueue({ clock, random: () => 0.5 });
  const controller = new AbortController();
  const ended = runController({
    name: 'policy',
    queue,
    workers,
    deadline: DEADLINE,
    reconcile,
    logger,
    clock,
    signal: controller.signal,
    observer: { reconcileStarted: () => undefined, reconcileEnded: observer },
  });
  return { clock, logger, queue, ended, stop: () => controller.abort(new Error('stopped')) };
}

function failing(error: unknown): Reconcile {
  return () => Promise.reject(error);
}

const done: ReconcileResult = { kind: 'Done' };

describe('runController', () => {
  it('reconciles a key with a logger that names controller, object and reconcile', async () => {
    const { clock, logger, queue } = start(async (_key, context) => {
      context.logger.info({}, 'Looked');
      return done;
    });
    queue.add('lab/one');
    await clock.advance(0);
    queue.add('lab/one');
    await clock.advance(0);

    const [first, second] = logger.lines.map(({ fields }) => fields);
    expect(first).to.include({ controller: 'policy' });
    expect(first?.reconcileID).to.be.a('string');
    expect(first?.object).to.deep.equal({ namespace: 'lab', name: 'one' });
    expect(second?.reconcileID).to.not.equal(first?.reconcileID);
  });

  it('forgets failures when done, and leaves the key alone', async () => {
    const results: ReconcileResult[] = [{ kind: 'Retry' }, { kind: 'Retry' }, done];
    const { clock, queue } = start(async () => results.shift() ?? done);
    queue.add('lab/one');
    await clock.advance(0);
    expect(queue.retries('lab/one')).to.equal(1);
    await clock.advance(1_000);
    expect(queue.retries('lab/one')).to.equal(2);
    await clock.advance(2_000);
    expect(queue.retries('lab/one')).to.equal(0);
    expect(clock.nextDue()).to.equal(undefined);
  });

  it('requeues after the given delay, without counting a failure', async () => {
    const times: number[] = [];
    const { clock, queue } = start(async () => {
      times.push(clock.now());
      return { kind: 'RequeueAfter', milliseconds: 15_000 };
    });
    const begin = clock.now();
    queue.add('lab/one');
    await clock.advance(31_000);
    expect(times.map((time) => time - begin)).to.deep.equal([0, 15_000, 30_000]);
    expect(queue.retries('lab/one')).to.equal(0);
  });

  it('logs a thrown error once and tries again with exponential backoff', async () => {
    const { clock, logger, queue } = start(
      failing(new OperatorError('Unreachable', 'pve1 is not reachable')),
    );
    queue.add('lab/one');
    await clock.advance(0);
    expect(logger.lines).to.have.length(1);
    expect(logger.lines[0]).to.deep.include({ level: 'warn' });
    expect(logger.lines[0]?.fields).to.include({ code: 'Unreachable', error: 'pve1 is not reachable' });
    await clock.advance(3_000);
    expect(logger.lines).to.have.length(3);
  });

  it('logs an error that is given with a Retry as if it had been thrown', async () => {
    const error = new OperatorError('Unreachable', 'pve1 is not reachable');
    const { clock, logger, queue } = start(async () => ({ kind: 'Retry', error }));
    queue.add('lab/one');
    await clock.advance(0);
    expect(logger.lines.map(({ level }) => level)).to.deep.equal(['warn']);
  });

  it('is quiet about conflicts', async () => {
    const { clock, logger, queue } = start(failing(new OperatorError('Conflict', 'changed')));
    queue.add('lab/one');
    await clock.advance(0);
    expect(logger.lines.map(({ level }) => level)).to.deep.equal(['debug']);
    expect(queue.retries('lab/one')).to.equal(1);
  });

  it('neither warns nor counts a failure if the object is deleted during its reconcile', async () => {
    const ended: EndedReconcile[] = [];
    const { clock, logger, queue } = start(failing(new OperatorError('ObjectGone', 'not found')), {
      observer: (reconcile) => ended.push(reconcile),
    });
    queue.add('lab/draft');
    await clock.advance(0);
    expect(logger.lines.map(({ level }) => level)).to.deep.equal(['debug']);
    expect(ended.map(({ failure }) => failure)).to.deep.equal(['Conflict']);
  });

  it('logs an unexpected error with its stack and continues with other keys', async () => {
    const reconciled: string[] = [];
    const { clock, logger, queue } = start((key) => {
      reconciled.push(key);
      // Throw synchronously instead of returning a rejected promise.
      if (key === 'lab/bad') throw new TypeError('a bug');
      return Promise.resolve(done);
    });
    queue.add('lab/bad');
    queue.add('lab/good');
    await clock.advance(0);
    expect(reconciled).to.deep.equal(['lab/bad', 'lab/good']);
    expect(logger.lines[0]?.level).to.equal('error');
    expect(logger.lines[0]?.fields.err).to.be.instanceOf(TypeError);
  });

  it('reports each result and its cause to the observer', async () => {
    const results: readonly (ReconcileResult | Error)[] = [
      done,
      { kind: 'RequeueAfter', milliseconds: 1_000 },
      { kind: 'RequeueAfter', milliseconds: 1_000, failure: 'Stalled' },
      { kind: 'Retry' },
      new OperatorError('Conflict', 'changed'),
      new OperatorError('Unreachable', 'pve1 is not reachable'),
      new TypeError('a bug'),
    ];
    const ended: EndedReconcile[] = [];
    const { clock, queue } = start(
      async (key) => {
        const result = results[Number(key.split('/')[1])];
        if (result instanceof Error) throw result;
        return result ?? done;
      },
      { observer: (reconcile) => ended.push(reconcile) },
    );
    for (const index of results.keys()) queue.add(`lab/${index}`);
    await clock.advance(0);
    expect(ended.map(({ result, failure }) => `${result} ${failure}`)).to.deep.equal([
      'Done undefined',
      'RequeueAfter undefined',
      'RequeueAfter Stalled',
      'Retry Failed',
      'Retry Conflict',
      'Retry Failed',
      'Retry Failed',
    ]);
  });

  it('survives a failing observer', async () => {
    let reconciles = 0;
    const { clock, queue } = start(
      async () => {
        reconciles += 1;
        return done;
      },
      {
        observer: () => {
          throw new Error('no such metric');
        },
      },
    );
    queue.add('lab/one');
    await clock.advance(1_000);
    expect(reconciles).to.equal(2);
  });

  it('works on several keys at the same time but never on one twice', async () => {
    const running = new Set<string>();
    let most = 0;
    const { clock, queue } = start(
      async (key, { signal }) => {
        expect(running.has(key)).to.equal(false);
        running.add(key);
        most = Math.max(most, running.size);
        await clock.sleep(1_000, signal);
        running.delete(key);
        return done;
      },
      { workers: 3 },
    );
    for (const key of ['lab/a', 'lab/b', 'lab/c', 'lab/d']) queue.add(key);
    await clock.advance(500);
    for (const key of ['lab/a', 'lab/b', 'lab/c', 'lab/d']) queue.add(key);
    await clock.advance(10_000);
    expect(most).to.equal(3);
    expect(running.size).to.equal(0);
    expect(queue.length).to.equal(0);
  });

  it('starts nothing after the stop and waits for what runs', async () => {
    const reconciled: string[] = [];
    let finish = () => {};
    const { clock, logger, queue, ended, stop } = start(async (key, { signal }) => {
      reconciled.push(key);
      await new Promise<void>((resolve) => {
        finish = resolve;
      });
      signal.throwIfAborted();
      return done;
    });
    queue.add('lab/a');
    queue.add('lab/b');
    await clock.advance(0);
    let hasEnded = false;
    const watched = ended.then(() => {
      hasEnded = true;
    });
    stop();
    await clock.advance(60_000);
    expect(hasEnded).to.equal(false);
    finish();
    await watched;
    expect(reconciled).to.deep.equal(['lab/a']);
    expect(logger.lines.map(({ level }) => level)).to.deep.equal(['debug']);
    expect(clock.nextDue()).to.equal(undefined);
  });

  it('aborts a reconcile that times out, lets it report that, and continues with other keys', async () => {
    const reasons: unknown[] = [];
    const late: boolean[] = [];
    const { clock, queue, logger } = start(
      async (key, { signal, stopSignal }) => {
        if (key === 'lab/b') return done;
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
        reasons.push(signal.reason, stopSignal.aborted);
        return { kind: 'RequeueAfter', milliseconds: 5_000, failure: 'Failed' };
      },
      { observer: ({ timedOut }) => late.push(timedOut) },
    );
    queue.add('lab/a');
    queue.add('lab/b');
    await clock.advance(59_999);
    expect(reasons).to.deep.equal([]);
    await clock.advance(1);
    expect(reasons).to.have.lengthOf(2);
    expect(reasons[0]).to.include({ code: 'DeadlineExceeded', message: DEADLINE.message });
    expect(reasons[1]).to.equal(false);
    expect(late).to.deep.equal([true, false]);
    expect(logger.lines.map(({ message }) => message)).to.include('Reconcile timed out');
  });

  it('ends immediately when it was stopped before it started', async () => {
    const queue = createWorkQueue({ clock: createVirtualClock(), random: () => 0.5 });
    queue.add('lab/a');
    await runController({
      name: 'policy',
      queue,
      workers: 2,
      deadline: DEADLINE,
      reconcile: failing(new Error('was run')),
      logger: createRecordingLogger(),
      clock: createVirtualClock(),
      signal: AbortSignal.abort(),
    });
    expect(queue.length).to.equal(1);
  });
});
