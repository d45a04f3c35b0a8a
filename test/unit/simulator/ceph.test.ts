// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';
import { turnOff, turnOn } from '../../../simulator/nodes/power.ts';
import { healthChecks, type MuteOptions, muteCheck } from '../../../simulator/world/ceph-health.ts';
import { createWorld } from '../../support/simulator/scenarios.ts';
import { wait } from '../../support/simulator/world.ts';

function world(specification: object = {}) {
  const cluster = createWorld({ guests: [], ceph: specification });
  return { cluster, ceph: cluster.ceph ?? expect.fail('The cluster has no Ceph') };
}

describe('a mute in the simulated Ceph', () => {
  function muted(options: MuteOptions) {
    const { cluster, ceph } = world();
    ceph.warning = 'OSD_NEARFULL';
    muteCheck(ceph, 'OSD_NEARFULL', options, cluster.now());
    function lastsFor(seconds: number): boolean {
      wait(cluster, seconds);
      return ceph.mutes.has('OSD_NEARFULL');
    }
    return { cluster, ceph, lastsFor };
  }

  for (const isSticky of [false, true]) {
    it(`${isSticky ? 'outlasts' : 'lapses with'} the return of a node's OSDs if it is ${isSticky ? '' : 'not '}sticky`, () => {
      const { cluster, lastsFor } = muted({ isSticky });
      turnOff(cluster, cluster.node('pve2'));
      const whileOff = lastsFor(60);
      turnOn(cluster, cluster.node('pve2'));

      expect([whileOff, lastsFor(300)]).to.deep.equal([true, isSticky]);
    });

    it(`${isSticky ? 'outlasts' : 'lapses with'} the end of its check if it is ${isSticky ? '' : 'not '}sticky`, () => {
      const { ceph, lastsFor } = muted({ isSticky });
      ceph.warning = undefined;

      expect(lastsFor(5)).to.equal(isSticky);
    });
  }

  it('lapses after its time although it is sticky', () => {
    const { lastsFor } = muted({ isSticky: true, durationMs: 60_000 });

    expect([lastsFor(59), lastsFor(1)]).to.deep.equal([true, false]);
  });

  it('is refused for a check that is not raised', () => {
    expect(() => muteCheck(world().ceph, 'SLOW_OPS', {}, 0)).to.throw('not raised');
  });
});

describe("the simulated Ceph without the first monitor's node", () => {
  it('has no manager, unless the scenario names a second one', () => {
    const isWithoutManager = [{}, { managers: ['pve1', 'pve2'] }].map((specification) => {
      const { cluster, ceph } = world(specification);
      turnOff(cluster, cluster.node('pve1'));
      return 'MGR_DOWN' in healthChecks(ceph);
    });

    expect(isWithoutManager).to.deep.equal([true, false]);
  });
});
