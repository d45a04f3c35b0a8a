// @extended
import { expect } from 'chai';
import { gib } from '../../support/balancing/cluster-model.ts';
import { smallVms, waitingSites } from '../../support/closed-loop/waiting-site.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const percent = (text: string | undefined) => Number.parseFloat(text ?? '');

describe('the predictions of a plan that awaits approval', () => {
  const start = waitingSites();

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`come true under ${strategy}, although a guest on the target has grown meanwhile${searchUnless(strategy === 'Cslb')}`, async () => {
      const site = await start([smallVms(13), smallVms(8), [[20, 4, 0.2]]], { strategy });
      const target = () => site.world.status().nodes?.[2];
      const first = { ...site.plan(), ...target() };
      site.control.setDemand(300, { memory: gib(12) });
      await site.pass(30);
      const shown = { ...site.plan(), ...target() };
      site.approve();
      await site.pass(30);

      expect(shown.id).to.equal(first.id);
      expect(percent(shown.plannedMemory) - percent(first.plannedMemory)).to.be.closeTo(12.5, 0.5);
      expect(percent(target()?.memory)).to.be.closeTo(percent(shown.plannedMemory), 0.5);
      expect(percent(site.world.status().imbalance?.value)).to.be.closeTo(
        percent(shown.predictedImbalance),
        1,
      );
    });
  }

  it('show that the imbalance would rise, while a relief outlasts a dip', async () => {
    const site = await start([smallVms(8, 2.2), smallVms(8, 0.5), smallVms(8, 0.5)]);
    const id = site.plan()?.id;
    site.setCpu(1, 0.5);
    await site.pass(6);

    expect(site.plan()?.id).to.equal(id);
    expect(percent(site.plan()?.predictedImbalance)).to.be.above(
      percent(site.world.status().imbalance?.value) + 5,
    );
  });
});
