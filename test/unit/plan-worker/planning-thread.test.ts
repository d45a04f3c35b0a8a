// @extended: It is slow.
import { expect } from 'chai';
import { findFamily } from '../../../bench/planner/families.ts';
import { generateCase } from '../../../bench/planner/generator.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { type PlanningThread, startPlanningThread } from '../../../src/plan-worker/planning-thread.ts';
import { operatorError } from '../../support/proxmox-api/proxmox-client.ts';

const SMALL = generateCase(findFamily('rules-broken'), { nodes: 4, guests: 20 }, 1);

describe('a thread that plans', () => {
  let thread: PlanningThread;
  afterEach(() => thread.end());

  it('makes the same plan as any other', async () => {
    thread = await startPlanningThread();
    const expected = makePlan(SMALL.cluster, SMALL.settings);
    expect(expected.migrations).to.not.have.length(0);
    for (const _ of [1, 2]) expect(await thread.compute(SMALL)).to.deep.equal(expected);
  });

  it('reports a plan that exceeds its memory limit, without affecting others', async () => {
    thread = await startPlanningThread(12);
    const { cluster, settings } = generateCase(findFamily('equal'), { nodes: 50, guests: 10_000 }, 1);
    const error = await operatorError(thread.compute({ cluster, settings }));
    expect(error.code).to.equal('PlanningFailed');
    expect(error.message).to.contain('takes more than 12 MiB of memory');
    expect((await operatorError(thread.compute(SMALL))).message).to.contain('exited unexpectedly');
  });

  it('propagates planner errors', async () => {
    thread = await startPlanningThread();
    const broken = { ...SMALL, cluster: { ...SMALL.cluster, nodes: undefined } } as unknown as typeof SMALL;
    expect(await thread.compute(broken).catch((error: unknown) => error)).to.be.instanceOf(TypeError);
    expect((await thread.compute(SMALL)).migrations).to.not.have.length(0);
  });
});
