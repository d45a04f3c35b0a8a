import { expect } from 'chai';
import type { NodeMaintenanceSpec } from '../../../../src/api/generated/node-maintenance.ts';
import { describeWait } from '../../../../src/api/wait.ts';
import { assessFitness, fitnessScope } from '../../../../src/maintenance/checks/fitness.ts';
import { FIT_NODE, type NodeFitness } from '../../../../src/proxmox/nodes/node-fitness.ts';
import { guest } from '../../../support/balancing/cluster-model.ts';

describe('fitnessScope', () => {
  for (const [action, state, scope] of [
    ['Reboot', 'Waiting', 'All'],
    ['Reboot', 'Draining', 'Network'],
    ['Reboot', 'Drained', 'All'],
    ['Drain', 'Waiting', 'Storages'],
    ['Drain', 'Draining', undefined],
    ['Drain', 'Drained', 'Storages'],
  ] as const)
    it(`is ${scope} for a ${state} node in a ${action}`, () =>
      expect(fitnessScope(action, state)).to.equal(scope));
});

describe('assessFitness', () => {
  const serving = (vmids: readonly number[], unreadVmids: readonly number[] = []) => ({
    servedStorages: [{ name: 'nas', guests: vmids.map((vmid) => guest(vmid, 'pve2')), unreadVmids }],
  });
  const recovering = (hasLocalVolumes: boolean) => ({
    recoveredGuests: [{ guest: guest(101, 'pve1'), hasLocalVolumes }],
  });
  const ACCEPTED = { storagesThatMayBeOff: ['na*'] };
  const NOTHING = /^$/;
  const CASES: readonly (readonly [string, Partial<NodeFitness>, RegExp, Partial<NodeMaintenanceSpec>?])[] = [
    ['finds nothing on a fit node', {}, NOTHING],
    ['stalls for a served storage in use', serving([101], [102]), /^Stall ServesStorage: .*nas.* 101 /],
    ['ignores a served storage that no guest uses', serving([]), NOTHING],
    [
      'waits if an unreadable guest may use a served storage',
      serving([], [102]),
      /^Wait ServesStorage: .* 102\./,
    ],
    ['only notes a storage in storagesThatMayBeOff', serving([101]), /^Note: .*nas.* 101 /, ACCEPTED],
    [
      'ignores unreadable guests for a storage in storagesThatMayBeOff',
      serving([], [102]),
      NOTHING,
      ACCEPTED,
    ],
    ['only notes a served storage in a Drain', serving([101]), /^Note: .*nas/, { action: 'Drain' }],
    ['stalls if HA would part a guest from its disks', recovering(true), /^Stall GuestsLeft: .* set vm:101 /],
    ['notes a guest on shared storage that HA moves', recovering(false), /^Note: .*failover.* 101 /],
    [
      'waits for half installed packages',
      { unfinishedPackages: ['grub'] },
      /^Wait UpgradeUnfinished: .*grub/,
    ],
    ['notes a doubtful kernel', { doubtfulKernelPackage: 'proxmox-kernel-6.17' }, /^Note: .*kernel-6\.17/],
    [
      'notes changed interfaces',
      { networkChanges: { interfaces: ['vmbr0'] } },
      /^Note: .*changes of vmbr0 that/,
    ],
    [
      'notes unnamed network changes',
      { networkChanges: { interfaces: [] } },
      /^Note: .*network changes that/,
    ],
    ['notes SDN changes', { sdnChanges: ['dmz'] }, /^Note: .*SDN .* dmz/],
  ];
  for (const [title, fitness, expected, changes] of CASES)
    it(title, () => {
      const spec = { action: 'Reboot', ...changes } as NodeMaintenanceSpec;
      const { obstacles, notes } = assessFitness('pve1', { ...FIT_NODE, ...fitness }, spec, 'cslb');
      const [finding = '', ...others] = [
        ...obstacles.map(
          (wait) => `${wait.stalled ? 'Stall' : 'Wait'} ${wait.reason}: ${describeWait(wait)}`,
        ),
        ...notes.map((note) => `Note: ${note}`),
      ];
      expect(finding).to.match(expected);
      expect(others).to.deep.equal([]);
    });
});
