// @extended: It is slow.
import { expect } from 'chai';
import type { Plan } from '../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { createInlinePlanner } from '../../../src/plan-worker/inline-planner.ts';
import type { Planner } from '../../../src/plan-worker/planner.ts';
import type { PlanningThread } from '../../../src/plan-worker/planning-thread.ts';
import { createThreadedPlanner } from '../../../src/plan-worker/threaded-planner.ts';
import { cluster, gib, guest, node, settings } from '../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../support/balancing/placement-settings.ts';
import { createRecordingLogger, type RecordingLogger } from '../../support/commands/recording-logger.ts';
import { createVirtualClock, type VirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const never = new AbortController().signal;
const letOthersRun = () => new Promise((resolve) => setImmediate(resolve));

function clusterOf(guests: number) {
  return cluster({
    nodes: Array.from({ length: 50 }, (_, index) => node(`pve${index + 1}`, { load: index === 0 ? 13 : 1 })),
    guests: Array.from({ length: guests }, (_, index) => guest(100 + index, 'pve1', { memoryBytes: gib(1) })),
  });
}

const SMALL = clusterOf(10);
const LARGE = clusterOf(1_001);

describe('the planner of the operator', () => {
  let clock: VirtualClock;
  let logger: RecordingLogger;
  /** The messages sent to the threads, in order. */
  let told: string[];
  /** Settles the plan that a thread is working on. */
  let answer: PromiseWithResolvers<Plan>;
  let canStart: boolean;
  let planner: Planner;

  async function startThread(): Promise<PlanningThread> {
    if (!canStart) throw new Error('no more threads');
    told.push('start');
    return {
      compute: () => {
        told.push('plan');
        answer = Promise.withResolvers();
        return answer.promise;
      },
      end: () => {
        told.push('end');
        answer.reject(new Error('ended'));
      },
    };
  }

  beforeEach(() => {
    clock = createVirtualClock();
    logger = createRecordingLogger();
    told = [];
    canStart = true;
    planner = createThreadedPlanner({ clock, logger, startThread });
  });

  const plan = (model = LARGE, tenant = 'lab', signal = never) =>
    planner.compute(model, settings(), { tenant, signal });

  it('makes small plans immediately, without a thread', async () => {
    expect(await plan(SMALL)).to.deep.equal(makePlan(SMALL, settings()));
    expect(told).to.deep.equal([]);
  });

  it('passes a small plan on to a thread when it takes long', async () => {
    let now = 0;
    const planInline = createInlinePlanner({ monotonic: () => (now += 2_000) }, 0);
    planner = createThreadedPlanner({ clock, logger, startThread, planInline });
    const guests = [101, 102, 103].map((vmid) => vm(vmid, 'pve1', 20));
    const planned = planner.compute(loaded(['pve1', 'pve2'], guests), optimize(), {
      tenant: 'lab',
      signal: never,
    });
    await letOthersRun();
    answer.resolve(makePlan(SMALL, settings()));
    await planned;
    expect(told).to.deep.equal(['start', 'plan']);
  });

  it('lets small clusters search in the main thread, but only for a fraction of the time', () => {
    let now = 0;
    const planInline = createInlinePlanner({ monotonic: () => (now += 10) }, 0);
    const model = loaded(
      ['pve1', 'pve2'],
      [101, 102, 103].map((vmid) => vm(vmid, 'pve1', 20)),
    );

    const plans = Array.from({ length: 100 }, () => planInline(model, optimize()));
    expect(plans[0]).to.deep.equal(makePlan(model, optimize()));
    expect(plans.at(-1)).to.equal(undefined);
    now += 60_000;
    expect(planInline(model, optimize())).to.deep.equal(plans[0]);
  });

  it('starts a thread for large ones, and ends it when idle', async () => {
    const made = makePlan(SMALL, settings());
    for (const _ of [1, 2]) {
      const planned = plan();
      await letOthersRun();
      answer.resolve(made);
      expect(await planned).to.equal(made);
      await clock.advance(9_000);
    }
    expect(told).to.deep.equal(['start', 'plan', 'plan']);
    await clock.advance(1_000);
    expect(told).to.deep.equal(['start', 'plan', 'plan', 'end']);
  });

  it('ends the thread of an aborted plan, and makes the next plan in another', async () => {
    const gone = new AbortController();
    const unwanted = plan(LARGE, 'lab', gone.signal);
    const other = plan(LARGE, 'other');
    await letOthersRun();
    gone.abort(new Error('not wanted any more'));
    expect(await unwanted.catch((error: Error) => error.message)).to.equal('not wanted any more');
    await letOthersRun();
    expect(told.filter((each) => each !== 'end')).to.deep.equal(['start', 'plan', 'start', 'plan']);
    answer.resolve(makePlan(SMALL, settings()));
    await other;
  });

  it('isolates a failure to its own plan', async () => {
    const failing = plan(LARGE, 'lab');
    const other = plan(LARGE, 'other');
    await letOthersRun();
    answer.reject(new Error('a fault'));
    expect(await failing.catch((error: Error) => error.message)).to.equal('a fault');
    await letOthersRun();
    answer.resolve(makePlan(SMALL, settings()));
    expect((await other).result.kind).to.equal('Imbalanced');
  });

  it('plans in the main thread if no other can be started, and says why', async () => {
    canStart = false;
    expect(await plan()).to.deep.equal(makePlan(LARGE, settings()));
    expect(logger.lines).to.have.length(1);
    expect(logger.lines[0]).to.deep.include({ level: 'warn' });
    expect(JSON.stringify(logger.lines[0])).to.contain('no more threads');
  });
});
