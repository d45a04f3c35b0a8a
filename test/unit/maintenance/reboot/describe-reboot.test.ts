import { expect } from 'chai';
import { describeReboot } from '../../../../src/maintenance/reboot/request-reboot.ts';
import { cluster, guest, haService, node } from '../../../support/balancing/cluster-model.ts';

describe('the Event of a reboot', () => {
  const guests = [guest(100, 'pve1'), guest(101, 'pve2', { ha: haService() }), guest(102, 'pve2')];
  const model = cluster({ nodes: [node('pve1'), node('pve2'), node('pve3')], guests });

  it('calls a node empty only if it has no guests, and otherwise names the guests that are shut down or left to HA', () => {
    expect(describeReboot('pve3', [], model)).to.equal('pve3 is empty and reboots.');
    expect(describeReboot('pve2', [102], model)).to.equal(
      'pve2 reboots, and shuts down guests that cannot leave: 102; it relies on HA to move guests away first: 101.',
    );
  });

  it('leaves only those HA guests to HA that run and are not shut down', () => {
    const others = [
      guest(100, 'pve1'),
      guest(101, 'pve1', { ha: haService(), status: 'stopped' }),
      guest(102, 'pve1', { ha: haService() }),
    ];
    expect(describeReboot('pve1', [102], cluster({ nodes: [node('pve1')], guests: others }))).to.equal(
      'pve1 reboots, and shuts down guests that cannot leave: 102.',
    );
  });
});
