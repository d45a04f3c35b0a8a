// @extended

import { expect } from 'chai';
import { GIB } from '../../../src/lib/bytes.ts';
import { MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { smallVms, waitingSites, windowAt } from '../../support/closed-loop/waiting-site.ts';
import { searchUnless } from '../../support/properties/searches.ts';

/** pve1 has needed 110% of its CPUs for hours. */
const OVERLOADED = [smallVms(8, 2.2), smallVms(8), smallVms(8)];
const QUIET = [smallVms(8), smallVms(8), smallVms(8)];
const AUTOMATIC = { mode: 'Automatic', ...windowAt('0:40') };

describe('a relief of CPU whose load ends before the window opens', () => {
  const start = waitingSites();

  for (const strategy of ['Cslb', 'Optimize']) {
    for (const mode of ['Approve', 'Automatic']) {
      it(`runs once in that window with ${strategy} in the mode ${mode}, also after a restart${searchUnless((strategy === 'Cslb') === (mode === 'Automatic'))}`, async () => {
        const site = await start(OVERLOADED, { strategy, mode, ...windowAt('0:40') });
        const { world, pass, plan, setCpu, moved, ready } = site;
        const planned = plan()?.migrations.map(({ vmid }) => vmid) ?? [];
        if (mode === 'Approve') site.approve();
        await pass(1);
        setCpu(1, 0.2);
        await Promise.all([world.operator.restart('ByKill', MINUTE_MS), pass(30)]);
        expect(moved()).to.deep.equal([]);
        expect(ready())
          .to.include('opens at 2026-01-05T00:40:00Z')
          .and.include('pve1 ran short of CPU. The plan will run even if the shortage ends');
        expect(ready()?.includes('approv')).to.equal(mode === 'Approve');
        await pass(20);

        // Optimize goes on to even out the memory with other guests.
        expect(moved().filter((vmid) => planned.includes(vmid)))
          .to.have.members(planned)
          .and.not.deep.equal([]);
        expect(plan()?.keptUntil).to.equal(undefined);
        setCpu(1, 2.2);
        await pass(1);
        expect(site.cpuOf('pve1')).to.be.below(1);
      });
    }
  }

  for (const historyLimit of [0, 20]) {
    it(`counts in an Event what a restart in mid-run drops, with a historyLimit of ${historyLimit}${searchUnless(historyLimit === 0)}`, async () => {
      const sizes = [smallVms(13, 1.4), smallVms(3), smallVms(3)];
      const { world, pass, plan, moved, events } = await start(sizes, { ...AUTOMATIC, historyLimit });
      const id = plan()?.id;
      expect(plan()?.migrationCount).to.equal(5);
      await world.pass(50 * MINUTE_MS, () => moved().length >= 2);
      const remaining = 5 - moved().length;
      await Promise.all([world.operator.restart('ByKill', MINUTE_MS), pass(5)]);

      expect(events('MigrationsDropped')).to.have.length(1);
      expect(events('MigrationsDropped')[0]).to.include(
        `${remaining} planned migrations are cancelled: plan ${id} was interrupted`,
      );
    });
  }

  it('is withdrawn if nobody has approved it, and says so beforehand', async () => {
    const { pass, plan, setCpu, ready } = await start(OVERLOADED, windowAt('0:40'));
    expect(ready()).to.include(
      'pve1 ran short of CPU. With your approval, the plan will run even if the shortage ends',
    );
    setCpu(1, 0.2);
    await pass(20);

    expect(plan()?.migrations ?? []).to.deep.equal([]);
  });

  for (const [minutes, isKept] of [
    [20, false],
    [50, false],
    [70, true],
  ] as const) {
    it(`${isKept ? 'runs' : 'moves nothing'} after an overload of ${minutes} minutes in the mode Automatic${searchUnless(minutes >= 50)}`, async () => {
      const { pass, setCpu, moved, ready } = await start(QUIET, { ...AUTOMATIC, ...windowAt('1:35') });
      setCpu(1, 2.2);
      await pass(20);
      expect(ready()).to.include('Once that has lasted for an hour');
      await pass(minutes - 20);
      setCpu(1, 0.2);
      await pass(100 - minutes);

      expect(moved().length > 0).to.equal(isKept);
    });
  }

  for (const mode of ['Approve', 'Automatic']) {
    it(`does not include a plan that only evens out that load, in the mode ${mode}`, async () => {
      const site = await start([smallVms(8, 1.6), smallVms(8), smallVms(8)], { ...AUTOMATIC, mode });
      expect(site.approve()).to.not.deep.equal([]);
      site.setCpu(1, 0.2);
      await site.pass(45);

      expect(site.moved()).to.deep.equal([]);
    });
  }

  it('includes an approved plan whose source has become overloaded since', async () => {
    const { pass, approve, setCpu, moved } = await start(
      [smallVms(8, 1.6), smallVms(8), smallVms(8)],
      windowAt('1:35'),
    );
    const approved = approve();
    setCpu(1, 2.2);
    await pass(70);
    setCpu(1, 0.2);
    await pass(30);

    expect(moved()).to.have.members(approved).and.not.deep.equal([]);
  });

  it('is discarded once its target has no memory for it, and an Event says why', async () => {
    const thin = [[...smallVms(2), [52, 20, 0.2]]] as const;
    const spec = { ...AUTOMATIC, placement: { overcommit: { memory: 'Unlimited' } } };
    const { control, pass, plan, setCpu, world, events } = await start([smallVms(8, 2.2), ...thin], spec);
    expect(plan()?.keptUntil).to.equal('2026-01-05T01:40:00Z');
    setCpu(1, 0.2);
    control.setDemand(202, { memory: 47 * GIB });
    await pass(45);

    expect(world.migrations().filter(({ target }) => target === 'pve2')).to.deep.equal([]);
    expect(events('MigrationsDropped').join()).to.match(/kept for the window is discarded.*pve2/);
  });

  it('is discarded once other VMs have used up the overcommit of its target', async () => {
    const spec = {
      ...AUTOMATIC,
      exclusions: { nodes: ['pve3'] },
      placement: { overcommit: { cpu: '250%' } },
    };
    const { control, pass, plan, setCpu, moved } = await start(OVERLOADED, spec);
    expect(plan()?.keptUntil).to.be.a('string');
    setCpu(1, 0.2);
    await pass(15);
    for (const vmid of [300, 301]) control.moveGuest(vmid, 'pve2');
    await pass(30);

    expect(moved()).to.deep.equal([]);
  });

  it('is discarded if somebody has deleted busy guests of the node', async () => {
    const { control, pass, plan, moved } = await start(OVERLOADED, { ...AUTOMATIC, tolerance: '50%' });
    expect(plan()?.keptUntil).to.be.a('string');
    for (const vmid of [105, 106, 107]) control.removeGuest(vmid);
    await pass(45);

    expect(moved()).to.deep.equal([]);
  });

  it('waits for a backup that runs when the window opens, without being called approved', async () => {
    const { pass, setCpu, backUp, moved, ready } = await start(OVERLOADED, AUTOMATIC);
    setCpu(1, 0.2);
    backUp('pve1', 50);
    await pass(45);
    expect(ready()).to.include('The plan cannot start yet').and.not.include('approv');
    await pass(12);

    expect(moved()).to.not.deep.equal([]);
  });

  // The guests that the source's boot has started stay for an hour.
  for (const [what, node, minute, endMinute] of [
    ['its source is off for a quarter of an hour before the window', 'pve1', 5, 75],
    ['a target is off when the window opens', 'pve2', 35, 50],
  ] as const) {
    it(`runs whole although ${what}`, async () => {
      const { control, pass, plan, setCpu, moved } = await start(OVERLOADED, AUTOMATIC, {
        config: { onboot: 1 },
      });
      const planned = plan()?.migrations.map(({ vmid }) => vmid) ?? [];
      setCpu(1, 0.2);
      await pass(minute - 2);
      control.shutDownNode(node);
      await pass(15);
      control.setNodeOnline(node);
      await pass(endMinute - minute - 12);
      if (node === 'pve1') expect(moved()).to.deep.equal([]);
      await pass(12);

      expect(planned.length).to.be.above(1);
      expect(moved()).to.have.members(planned);
    });
  }

  it('gives way to a relief by other guests if the load has lasted, and its own guests have just started', async () => {
    const site = await start(OVERLOADED, { ...AUTOMATIC, ...windowAt('0:40', '30m') });
    const { control, pass, plan, moved } = site;
    const planned = plan()?.migrations.map(({ vmid }) => vmid) ?? [];
    await pass(25);
    for (const status of ['stopped', 'running'] as const) {
      for (const vmid of planned) control.setGuestStatus(vmid, status);
      await pass(0.25);
    }
    await pass(45);

    expect(planned).to.not.be.empty;
    expect(moved().filter((vmid) => planned.includes(vmid))).to.deep.equal([]);
    expect(site.cpuOf('pve1')).to.be.below(0.9);
  });

  it('expires with a window in which it could not start', async () => {
    const { pass, plan, setCpu, backUp, moved } = await start(OVERLOADED, {
      ...AUTOMATIC,
      ...windowAt('0:20', '10m'),
    });
    setCpu(1, 0.2);
    backUp('pve1', 35);
    await pass(40);

    expect(plan()?.keptUntil).to.equal(undefined);
    expect(moved()).to.deep.equal([]);
  });
});
