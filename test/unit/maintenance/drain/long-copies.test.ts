import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import type { ExaminedGuest } from '../../../../src/balancing/model/guest-examination.ts';
import { examined, gib, haService, volume } from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { type DrainTraits, decidedDrain } from '../../../support/maintenance/decided-drain.ts';

const MOVES = { containers: 'Restart', localDisks: true } as const;
const UNLIMITED = { migration: MOVES, guestsThatCannotMove: 'Shutdown' } as const;
const LIMITED = { ...UNLIMITED, maxContainerCopyTime: '3m' } as const;
const WITH_HA = { ...LIMITED, haGuestsThatCannotMove: 'Shutdown' } as const;
const NODES = ['pve1', 'pve2', 'pve3'];
const PRIVATE_NETWORK = {
  ties: [
    { kind: 'LocalNetwork', harm: 'Possible', detail: '', privateNetwork: 'vmbr9', nodes: ['pve2', 'pve3'] },
  ],
} as const;

function container(diskGib: number, traits: Partial<Guest> = {}, found: Partial<ExaminedGuest> = {}): Guest {
  const volumes = [volume({ storage: 'local', local: true, bytes: gib(diskGib) })];
  return vm(202, 'pve1', 2, 0, { type: 'lxc', examination: examined({ volumes, ...found }), ...traits });
}

const decide = (guest: Guest, traits: DrainTraits) =>
  decidedDrain(
    loaded(NODES, [guest], { storages: [{ name: 'local', shared: false, nodes: NODES }] }),
    traits,
  );

describe('a reboot with maxContainerCopyTime', () => {
  const ha = haService();
  const shutDown: readonly (readonly [string, Guest, DrainTraits])[] = [
    ['a container whose copy takes longer', container(150), { spec: LIMITED }],
    ['such a container under HA, if HA guests may go down', container(150, { ha }), { spec: WITH_HA }],
    ['a container whose two copies take longer', container(12), { spec: LIMITED }],
    [
      'a small container that bandwidthLimit slows down',
      container(4),
      { spec: { ...LIMITED, migration: { ...MOVES, bandwidthLimit: '10Mi' } } },
    ],
  ];
  for (const [title, guest, traits] of shutDown)
    it(`shuts down ${title}`, async () => {
      const decision = await decide(guest, traits);
      expect(decision.shutDown).to.deep.equal([202]);
      expect(decision.shutDownReasons.get(202)).to.match(
        /^copying its \d+Gi of disks twice would keep it down/,
      );
      expect(decision.drain.plan.migrations).to.deep.equal([]);
    });

  const moved: readonly (readonly [string, Guest, DrainTraits])[] = [
    ['a container whose two copies are short enough', container(8), { spec: LIMITED }],
    [
      'a container that stays away, and whose one copy is short enough',
      container(12),
      { spec: { ...LIMITED, afterwards: 'Stay' } },
    ],
    ['a large VM, which keeps running', container(150, { type: 'qemu' }), { spec: LIMITED }],
    [
      'a large container that may not go down',
      container(150),
      { spec: { ...LIMITED, guestsThatCannotMove: 'Wait' } },
    ],
    ['a large HA container if only other guests may go down', container(150, { ha }), { spec: LIMITED }],
    [
      'a large HA container that HA would not keep',
      container(150, { ha }),
      { spec: WITH_HA, haOnReboot: 'Migrate' },
    ],
    [
      'a large container that Kubernetes does not let go down',
      container(150),
      { spec: LIMITED, kept: [202] },
    ],
    ['a large container on a private network', container(150, {}, PRIVATE_NETWORK), { spec: LIMITED }],
    ['a large container if the field is absent', container(150), { spec: UNLIMITED }],
  ];
  for (const [title, guest, traits] of moved)
    it(`still moves ${title}`, async () => {
      const decision = await decide(guest, traits);
      expect(decision.shutDown).to.deep.equal([]);
      expect(decision.drain.plan.migrations.map(({ vmid }) => vmid)).to.deep.equal([202]);
    });
});
