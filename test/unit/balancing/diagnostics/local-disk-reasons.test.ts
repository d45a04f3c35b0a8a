import { expect } from 'chai';
import { findBoundGuests } from '../../../../src/balancing/diagnostics/bound-guests.ts';
import { explainGuests } from '../../../../src/balancing/diagnostics/explained-guests.ts';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import type { GuestVolume } from '../../../../src/balancing/model/guest-examination.ts';
import { examined, volume } from '../../../support/balancing/cluster-model.ts';
import { planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
const STORAGES = [
  { name: 'shared', shared: true, nodes: NODES },
  { name: 'zfs', shared: false, nodes: NODES },
];
const local = (key: string) => volume({ key, storage: 'zfs' });

/** Returns a guest's report under the default policy. `summary` is its reason in `Ready` and in `cslb plan`. */
function explain(volumes: readonly GuestVolume[], traits: Partial<Guest> = {}) {
  const guests = [vm(100, 8, 0, { examination: examined({ volumes }), ...traits }), vm(200, 8), vm(300, 8)];
  const { cluster, plan, settings } = planWith(steadyNodes(guests, { storages: STORAGES }));
  const [report] = explainGuests(cluster, plan, settings).guests;
  return { ...report, summary: findBoundGuests(cluster, settings)[0]?.reason };
}

describe('the reason of a VM whose main disk is on shared storage', () => {
  for (const [keys, says] of [
    [
      ['unused0'],
      'only its disk unused0 is on local storage (you can remove unused0 if you no longer need that data)',
    ],
    [['efidisk0'], 'only its disk efidisk0 is on local storage (you can move efidisk0 to shared storage)'],
    [
      ['efidisk0', 'tpmstate0'],
      '(you can move efidisk0 and tpmstate0 to shared storage while the VM is stopped)',
    ],
    [['efidisk0', 'unused1'], '(you can move efidisk0 to shared storage, and remove unused1 if'],
  ] as const) {
    it(`names a local ${keys.join(' and ')}, with the remedy for that kind of disk`, () => {
      const { detail, summary } = explain([volume(), ...keys.map(local)]);
      expect(detail).to.include(says).and.include('migration.localDisks: true');
      expect(summary).to.include(says);
    });
  }

  it('names the setting for replicas if the local EFI disk is replicated', () => {
    const { detail } = explain([volume(), local('efidisk0')], { replicationTargets: ['pve2'] });
    expect(detail).to.match(/move efidisk0.*migration\.replicatedDisks: true/);
  });

  it('does not blame an unused disk if a data disk is local too', () => {
    const { detail, summary } = explain([volume(), local('scsi1'), local('unused0')]);
    expect(detail).to.match(/^it has disks on local storage \(zfs\)/);
    expect(summary).to.equal('it has disks on local storage');
  });
});

describe('the report of a guest with local disks', () => {
  const BOTH_SETTINGS = {
    detail: 'it needs migration.containers: Restart and migration.localDisks: true',
    nodes: ['pve2', 'pve3'],
  };

  it('names both settings that a container needs', () => {
    const { detail, obstacles } = explain([local('rootfs')], { type: 'lxc' });
    expect(detail).to.include('migration.containers').and.include('migration.localDisks: true');
    expect(obstacles).to.deep.equal([BOTH_SETTINGS]);
  });

  it('still names both settings while a backup locks the container', () => {
    expect(explain([local('rootfs')], { type: 'lxc', lock: 'backup' })).to.deep.include({
      reason: 'Locked',
      obstacles: [BOTH_SETTINGS],
    });
  });

  it("names a container's unused disk beside the restart", () => {
    const { detail } = explain([volume({ key: 'rootfs' }), local('unused0')], { type: 'lxc' });
    expect(detail).to.include('migration.containers').and.include('remove unused0');
  });

  it("names the setting for the replica's node, and the missing replica for the other node", () => {
    expect(explain([local('scsi0')], { replicationTargets: ['pve2'] }).obstacles).to.deep.equal([
      { detail: 'it needs migration.replicatedDisks: true', nodes: ['pve2'] },
      { detail: 'it is not replicated to that node', nodes: ['pve3'] },
    ]);
  });

  it("names a container's bind mount, and no setting", () => {
    const mount = volume({ key: 'mp0', volume: '/tank/media', storage: undefined, kind: 'NodePath' });
    const report = explain([local('rootfs'), mount], { type: 'lxc' });
    expect(JSON.stringify(report)).not.to.include('migration.');
    expect(report.detail).to.include('mp0 (/tank/media)');
  });

  it("names a container's device, and no setting", () => {
    const report = explain([], {
      type: 'lxc',
      examination: examined({ devices: ['dev0'], volumes: [local('rootfs')] }),
    });
    expect(JSON.stringify(report)).not.to.include('migration.');
    expect(report.detail).to.include('dev0');
  });
});
