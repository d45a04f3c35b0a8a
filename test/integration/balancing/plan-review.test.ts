// @extended

import { expect } from 'chai';
import { GIB } from '../../../src/lib/bytes.ts';
import { MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { smallVms, waitingSites, windowAt } from '../../support/closed-loop/waiting-site.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const UNEVEN_MEMORY = [smallVms(12), smallVms(7), smallVms(2)];
const UNEVEN_CPU = [smallVms(8, 1.6), smallVms(8), smallVms(8)];

describe('a waiting plan that holds up something more urgent', () => {
  const start = waitingSites();
  /** The plan evens out pve1, and VM 207 can fill pve2. */
  const GROWING = [smallVms(12), [...smallVms(7), [34, 4, 0.2]], smallVms(2), smallVms(2)] as const;

  for (const [wait, spec] of [
    ['a backup job', {}],
    ['its window', windowAt('12:00')],
  ] as const) {
    it(`loses its approval to the relief of a node that runs out of memory while it waits for ${wait}${searchUnless(wait === 'a backup job')}`, async () => {
      const { control, pass, plan, approve, backUp, events } = await start(GROWING, spec);
      backUp('pve1', 240);
      approve();
      await pass(2);
      control.setDemand(207, { memory: 33.5 * GIB });
      await pass(7);

      expect(plan()?.migrations[0]).to.include({ source: 'pve2' });
      expect(events('ApprovalDiscarded').join()).to.include('pve2 is out of memory');
    });
  }

  it('gives way to the relief of a node that has been out of CPU for some minutes', async () => {
    const { pass, plan, setCpu } = await start(UNEVEN_MEMORY);
    setCpu(2, 2.6);
    await pass(15);

    expect(plan()?.basis?.relieves.map(({ node }) => node)).to.deep.equal(['pve2']);
  });

  it('keeps its approval while another node is out of CPU for half an hour, but not for a whole one', async () => {
    const { pass, plan, approve, setCpu, events } = await start(UNEVEN_MEMORY, windowAt('12:00'));
    approve();
    setCpu(2, 2.6);
    await pass(30);
    expect(events('ApprovalDiscarded')).to.deep.equal([]);
    await pass(40);

    expect(events('ApprovalDiscarded').join()).to.include('pve2 is short of CPU');
    expect(plan()?.migrations[0]).to.include({ source: 'pve2' });
  });

  it('lets another guest relieve a full node once a backup has held its own for an hour', async () => {
    const { control, pass, plan, approve, backUp } = await start([smallVms(15), smallVms(13), smallVms(13)]);
    const [held = 0] = approve();
    backUp('pve1', 240, String(held));
    control.lockGuest(held, 'backup');
    await pass(50);
    expect(plan()?.migrations[0]).to.include({ vmid: held });
    await pass(20);

    expect(plan()?.migrations[0]).to.include({ source: 'pve1' }).and.not.include({ vmid: held });
  });
});

describe('a waiting plan that cannot run', () => {
  const start = waitingSites();

  it('is replaced once its guest is renamed, although the moves stay the same', async () => {
    const { control, pass, plan, approve, moved } = await start(UNEVEN_MEMORY);
    control.renameGuest(100, 'wiki');
    await pass(6);
    expect(plan()?.migrations[0]).to.include({ vmid: 100, name: 'wiki' });
    const approved = approve();
    await pass(5);

    expect(moved()).to.have.members(approved);
  });

  it('is replaced once its guest has shrunk and its target has grown, although the move stays the same', async () => {
    const { control, pass, approve, moved } = await start(
      // biome-ignore format: The line is one cluster.
      [[[24, 23.5, 1], [38, 34, 1]], [[60, 28, 1]], [[60, 50, 1]]],
      {
        strategy: 'Optimize',
        placement: { overcommit: { memory: '200%' } },
        exclusions: { vmids: [101, 200, 300] },
      },
    );
    control.setDemand(100, { memory: 12 * GIB });
    control.setDemand(101, { memory: 37.5 * GIB });
    control.setDemand(200, { memory: 35 * GIB });
    await pass(40);
    approve();
    await pass(3);

    expect(moved()).to.deep.equal([100]);
  });

  it('keeps its approval during a backup of its guest that takes 75 minutes @search', async () => {
    const { control, pass, approve, backUp, moved } = await start(UNEVEN_MEMORY, windowAt('1:30'));
    const approved = approve();
    backUp('pve1', 75, '100');
    control.lockGuest(100, 'backup');
    await pass(75);
    control.unlockGuest(100);
    await pass(20);

    expect(moved()).to.have.members(approved).and.include(100);
  });

  it('keeps its approval during a dip in the second hour of a backup job, and is checked every five minutes by then', async () => {
    const { world, pass, approve, backUp, setCpu, moved } = await start(UNEVEN_CPU);
    backUp('pve1', 80);
    const approved = approve();
    await pass(30);
    const evaluations = new Set<string | undefined>();
    await world.pass(30 * MINUTE_MS, () => evaluations.add(world.status().lastEvaluationTime).size === 0);
    expect(evaluations.size).to.be.within(6, 8);
    setCpu(1, 0.5);
    await pass(8);
    setCpu(1, 1.6);
    await pass(20);

    expect(moved()).to.have.members(approved).and.not.deep.equal([]);
  });
});

describe('a waiting plan that may no longer help', () => {
  const start = waitingSites();

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`loses its approval with ${strategy} once its source has become the emptiest node${searchUnless(strategy === 'Cslb')}`, async () => {
      const sizes = [smallVms(12), [...smallVms(7), [24, 2, 0.2]], smallVms(5)] as const;
      const { control, pass, plan, approve, moved, events } = await start(sizes, {
        strategy,
        ...windowAt('0:40'),
      });
      const approved = approve();
      for (let vmid = 100; vmid < 112; vmid += 1) if (!approved.includes(vmid)) control.removeGuest(vmid);
      control.setDemand(207, { memory: 23 * GIB });
      await pass(42);

      expect(moved()).to.deep.equal([]);
      expect(plan()?.migrations[0]).to.include({ source: 'pve2' });
      expect(events('ApprovalDiscarded').join()).to.include('no longer make the load more even');
    });
  }

  it('loses its approval once the CPU load has gone from its source to a third node', async () => {
    const { pass, plan, approve, setCpu, moved } = await start(UNEVEN_CPU, windowAt('0:30'));
    const third = plan()?.migrations.some(({ target }) => target === 'pve2') ? 3 : 2;
    approve();
    setCpu(1, 0.2);
    setCpu(third, 1.6);
    await pass(32);

    expect(moved()).to.deep.equal([]);
    expect(plan()?.migrations[0]).to.include({ source: `pve${third}` });
  });

  it('keeps its ID without an approval during a dip of two minutes, but not during a lasting drop', async () => {
    const { pass, plan, setCpu } = await start(UNEVEN_CPU, { interval: '1m' });
    const id = plan()?.id ?? expect.fail('No plan waits.');
    setCpu(1, 0.4);
    await pass(2);
    setCpu(1, 1.6);
    await pass(7);
    expect(plan()?.id).to.equal(id);
    setCpu(1, 0.4);
    await pass(8);

    expect(plan()?.migrations ?? []).to.deep.equal([]);
  });
});
