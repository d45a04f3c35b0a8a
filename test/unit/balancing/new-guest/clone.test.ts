import { expect } from 'chai';
import type { GuestVolume } from '../../../../src/balancing/model/guest-examination.ts';
import { cloneRejections } from '../../../../src/balancing/new-guest/clone.ts';
import { cluster, examined, guest, node, volume } from '../../../support/balancing/cluster-model.ts';

const THREE = ['pve1', 'pve2', 'pve3'];
const CLUSTER = cluster({
  nodes: THREE.map((name) => node(name)),
  storages: [
    { name: 'ceph', shared: true, nodes: THREE },
    { name: 'nfs', shared: true, nodes: ['pve2', 'pve3'] },
    { name: 'local-lvm', shared: false, nodes: THREE },
  ],
});

/** The nodes where a clone of a guest on pve1 can be created. */
function nodesFor(type: 'qemu' | 'lxc', volumes: readonly GuestVolume[], storage?: string): string {
  const source = guest(900, 'pve1', { type, template: true, examination: examined({ volumes }) });
  const refused = cloneRejections(CLUSTER, source, storage).map((each) => each.node);
  return THREE.filter((name) => !refused.includes(name)).join(' ');
}

describe('a clone can be created', () => {
  const shared = volume({ storage: 'ceph' });
  const local = volume({ key: 'scsi1', storage: 'local-lvm' });

  it('everywhere if all volumes of the original are shared, else on its node', () => {
    expect(nodesFor('qemu', [shared])).to.equal('pve1 pve2 pve3');
    expect(nodesFor('qemu', [shared, local])).to.equal('pve1');
    expect(nodesFor('qemu', [shared, { ...local, kind: 'Image' }])).to.equal('pve1');
    expect(nodesFor('lxc', [local])).to.equal('pve1');
  });

  it('on another storage only if its node has that, too', () => {
    expect(nodesFor('qemu', [shared], 'nfs')).to.equal('');
    expect(nodesFor('qemu', [shared], 'local-lvm')).to.equal('pve1');
  });

  it('from local to shared storage everywhere for a container, but not for a VM', () => {
    expect(nodesFor('lxc', [local], 'ceph')).to.equal('pve1 pve2 pve3');
    expect(nodesFor('qemu', [local], 'ceph')).to.equal('pve1');
  });

  it('whatever unused disks there are, but never with a path of the node', () => {
    const unused = volume({ key: 'unused0', storage: 'local-lvm' });
    const path = volume({ key: 'mp0', volume: '/srv', kind: 'NodePath' });

    expect(nodesFor('qemu', [shared, unused])).to.equal('pve1 pve2 pve3');
    expect(nodesFor('lxc', [shared, path])).to.equal('');
  });
});
