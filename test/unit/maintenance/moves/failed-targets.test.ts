import { expect } from 'chai';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { lostTarget } from '../../../../src/maintenance/moves/failed-targets.ts';
import { absentNode, cluster, node } from '../../../support/balancing/cluster-model.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';
import { liveVm } from '../../../support/maintenance/tight-cluster.ts';

describe('lostTarget after reboots have made pve1 and pve2 worse', () => {
  const UNAVAILABLE = { noGuestsReason: 'has reset itself' };
  const HOST_CPU = { cpu: { kind: 'Host', type: 'host' } } as const;
  for (const [title, target, found, expected] of [
    ['accepts no guests', { ...node('pve2'), ...UNAVAILABLE }, {}, 'pve2'],
    ['has lost a CPU flag', node('pve2', { cpuFlags: ['aes'] }), HOST_CPU, 'pve2'],
    ['has another CPU model', node('pve2', { cpuFlags: ['aes'], cpuModel: 'Old' }), HOST_CPU, undefined],
    ['has too few CPUs', node('pve2', { cpuThreads: 2 }), {}, undefined],
    ['still suits the guest', node('pve2'), {}, undefined],
    ['is offline', { ...absentNode('pve2', 'Offline'), ...UNAVAILABLE }, {}, undefined],
    [
      'accepts no guests, but a device binds the guest anyway',
      { ...node('pve2'), ...UNAVAILABLE },
      { devices: ['usb0'] },
      undefined,
    ],
  ] as const)
    it(`is ${expected} for a guest of pve1 if pve2 ${title}`, () => {
      const guest = liveVm(101, 1, {}, found);
      const model = cluster({ nodes: [{ ...node('pve1'), ...UNAVAILABLE }, target], guests: [guest] });
      expect(lostTarget(guest, indexCluster(model, optimize()), ['pve1', 'pve2'])).to.equal(expected);
    });
});
