import { expect } from 'chai';
import { NEVER_ABORTED } from '../../../../src/lib/abort.ts';
import { createTargetChecks } from '../../../../src/proxmox/guests/target-checks.ts';
import { volumeOf, volumesIn } from '../../../../src/proxmox/guests/volume-value.ts';
import type { ProxmoxReader } from '../../../../src/proxmox/responses/reader.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';

/** A cluster that lists no storage. The user has the role NoAccess on `hidden`, and may audit every other storage. */
const PROXMOX: ProxmoxReader = {
  async get(path, query = {}) {
    const privileges = query.path === '/storage/hidden' ? {} : { 'Datastore.Audit': 1 };
    return {
      data: path === '/access/permissions' ? { [String(query.path)]: privileges } : [],
      proxmoxTime: 0,
    };
  },
};

describe('the cached privileges on storages', () => {
  for (const storages of [
    ['hidden', 'deleted'],
    ['deleted', 'hidden'],
  ]) {
    it(`report only the deleted one of two absent storages, if the ${storages[0]} one is checked first`, async () => {
      const vm = guest(100, 'pve1');
      const checks = createTargetChecks(PROXMOX);
      checks.setCluster(cluster({ nodes: [node('pve1'), node('pve2')], guests: [vm], storages: [] }));
      const faults = [];
      for (const storage of storages) {
        const config = { unused0: `${storage}:vm-100-disk-0` };
        const volumes = volumesIn(config, /^unused/).map(([key, value]) => volumeOf(vm.vmid, key, value));
        const facts = { config, machine: undefined, volumes, proxmoxTime: 0 };
        faults.push(...((await checks.check(vm, facts, NEVER_ABORTED)).storageFaults ?? []));
      }

      expect(faults).to.deep.equal([{ storage: 'deleted', state: 'Deleted', keys: ['unused0'] }]);
    });
  }
});
