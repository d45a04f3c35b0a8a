import { expect } from 'chai';
import type { GuestExamination } from '../../../../src/balancing/model/guest-examination.ts';
import { OperatorError } from '../../../../src/lib/errors.ts';
import { examineGuest } from '../../../../src/proxmox/guests/examine-guest.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { examinedOf } from '../../../support/proxmox-api/examined-guest.ts';
import { fakeReader, fixtureError } from '../../../support/proxmox-api/fake-reader.ts';
import { operatorError } from '../../../support/proxmox-api/proxmox-client.ts';
import { fixtureData } from '../../../support/proxmox-api/proxmox-fixture.ts';

const signal = new AbortController().signal;
const VM = { vmid: 100, type: 'qemu', node: 'pve9' } as const;

const vmConfig = fixtureData('9.1/GET_nodes_pve1_qemu_100_config');
const vmMigrate = fixtureData('9.1/GET_nodes_pve1_qemu_102_migrate');
const vmStatus = fixtureData('9.1/GET_nodes_pve1_qemu_100_status_current');

interface Answers {
  readonly migrate?: unknown;
  readonly config?: unknown;
  readonly status?: unknown;
}

function vmAnswers({ migrate = vmMigrate, config = vmConfig, status = vmStatus }: Answers) {
  const path = '/nodes/pve9/qemu/100';
  return { [`${path}/migrate`]: migrate, [`${path}/config`]: config, [`${path}/status/current`]: status };
}

function ofVm(answers: Answers): Promise<GuestExamination> {
  return examineGuest(fakeReader(vmAnswers(answers)), VM, signal);
}

describe('examination of a VM', () => {
  it('finds nothing in the way of one on shared storage', async () => {
    expect(await ofVm({})).to.deep.equal({
      kind: 'Examined',
      allowedNodes: ['pve2', 'pve3'],
      refusals: [],
      dependents: undefined,
      devices: [],
      volumes: [
        {
          key: 'scsi0',
          volume: 'ceph-vm:vm-100-disk-0',
          storage: 'ceph-vm',
          bytes: gib(32),
          kind: 'Disk',
          local: false,
          inSnapshot: false,
          replicated: true,
          fixed: undefined,
        },
      ],
      cpu: { kind: 'Named', type: 'x86-64-v2-AES' },
      needs: { vcpus: 4, cpus: 0, numaNodes: 0, hugepages: undefined },
      lacks: [],
    });
  });

  it('asks for the values it runs with', async () => {
    const reader = fakeReader(vmAnswers({}));
    await examineGuest(reader, VM, signal);
    expect(reader.calls).to.have.lengthOf(3);
    expect(reader.calls).to.deep.include({ path: '/nodes/pve9/qemu/100/config', query: { current: 1 } });
  });

  it('reads the refusals of nodes, in words', async () => {
    const cases: readonly (readonly [unknown, readonly object[]])[] = [
      [fixtureData('8.4/GET_nodes_pve1_qemu_101_migrate'), []],
      [
        fixtureData('9.1/GET_nodes_pve2_qemu_110_migrate_storage'),
        [{ node: 'pve3', reasons: ['storage nfs-iso is not available there'] }],
      ],
      [
        fixtureData('9.1/GET_nodes_pve1_qemu_100_migrate_ha'),
        [{ node: 'pve2', reasons: ['HA rules keep it away from ct:200'], isOnlyByHa: true }],
      ],
      [
        fixtureData('9.1/GET_nodes_pve3_qemu_104_migrate_local'),
        [{ node: 'pve2', reasons: ['the mapping of hostpci1 is not available there'] }],
      ],
      [
        { ...vmMigrate, not_allowed_nodes: { pve2: { 'blocking-moon-phase': 1 } } },
        [{ node: 'pve2', reasons: ['blocking-moon-phase'] }],
      ],
      [
        {
          ...vmMigrate,
          not_allowed_nodes: { pve2: { unavailable_storages: [] }, pve3: { unavailable_storages: null } },
        },
        [],
      ],
      [
        {
          ...vmMigrate,
          not_allowed_nodes: {
            pve2: { unavailable_storages: 'nfs-iso' },
            pve3: { 'unavailable-resources': {} },
          },
        },
        [
          { node: 'pve2', reasons: ['storage nfs-iso is not available there'] },
          { node: 'pve3', reasons: ['the mapping of unknown is not available there'] },
        ],
      ],
      [
        {
          ...vmMigrate,
          not_allowed_nodes: {
            pve2: {
              'blocking-ha-resources': [
                { sid: 'vm:100', cause: 'node-affinity' },
                { sid: 'ct:200', cause: 'resource-affinity' },
              ],
            },
          },
        },
        [
          {
            node: 'pve2',
            reasons: ['HA rules keep vm:100 off it', 'HA rules keep it away from ct:200'],
            isOnlyByHa: true,
          },
        ],
      ],
    ];
    for (const [migrate, refusals] of cases) {
      expect((await examinedOf(ofVm({ migrate }))).refusals).to.deep.equal(refusals);
    }
  });

  it('knows of no allowed nodes if PVE does not report (before 8.4)', async () => {
    const { allowed_nodes: _, not_allowed_nodes: __, ...migrate } = vmMigrate;
    expect(await ofVm({ migrate })).to.deep.include({ allowedNodes: undefined, refusals: [] });
  });

  it('finds devices, and lets mapped ones go that can be migrated live', async () => {
    const migrate = fixtureData('9.1/GET_nodes_pve3_qemu_104_migrate_local');
    const devicesWith = async (local_resources: readonly string[]) =>
      (await examinedOf(ofVm({ migrate: { ...migrate, local_resources } }))).devices;

    expect(await devicesWith(['hostpci0', 'usb0', 'amd-sev'])).to.deep.equal(['hostpci0', 'usb0', 'amd-sev']);
    expect(await devicesWith(['hostpci1'])).to.deep.equal([]);
    expect(await devicesWith(['constructor'])).to.deep.equal(['constructor']);
  });

  it('finds the guests that HA moves along', async () => {
    const migrate = { ...vmMigrate, 'dependent-ha-resources': ['vm:101'] };
    expect((await examinedOf(ofVm({ migrate }))).dependents).to.deep.equal(['vm:101']);
  });

  it('puts drives and local disks together', async () => {
    const { volumes } = await examinedOf(
      ofVm({
        migrate: fixtureData('9.1/GET_nodes_pve3_qemu_104_migrate_local'),
        config: fixtureData('9.1/GET_nodes_pve3_qemu_104_config'),
      }),
    );
    expect(
      volumes.map(({ key, volume, kind, local, bytes }) => [key, volume, kind, local, bytes]),
    ).to.deep.equal([
      ['efidisk0', 'local-lvm:vm-104-disk-1', 'Disk', true, 4194304],
      ['scsi0', 'local-lvm:vm-104-disk-0', 'Disk', true, 137438953472],
      ['local:iso/drivers.iso', 'local:iso/drivers.iso', 'Image', true, 797966336],
      ['local-lvm:vm-104-cloudinit', 'local-lvm:vm-104-cloudinit', 'CloudInit', true, 4194304],
      ['local-lvm:vm-104-disk-2', 'local-lvm:vm-104-disk-2', 'Disk', true, 'Unknown'],
    ]);
  });

  it('sees which local disks are in snapshots, and which are replicated', async () => {
    const [disk] = fixtureData('9.1/GET_nodes_pve3_qemu_104_migrate_local').local_disks;
    const volumesWith = async (traits: object) =>
      (
        await examinedOf(
          ofVm({ migrate: { ...vmMigrate, local_disks: [{ ...disk, ...traits }] }, config: {} }),
        )
      ).volumes;

    expect(await volumesWith({})).to.deep.include.members([]);
    expect((await volumesWith({}))[0]).to.include({ inSnapshot: false, replicated: true });
    expect((await volumesWith({ referenced_in_snapshot: { before: 1 } }))[0]).to.include({
      inSnapshot: true,
    });
    expect((await volumesWith({ is_vmstate: 1 }))[0]).to.include({ inSnapshot: true });
    expect((await volumesWith({ replicate: 0 }))[0]).to.include({ replicated: false });
  });

  const fixed: readonly (readonly [string, string | undefined])[] = [
    ['local-lvm:vm-100-disk-0', undefined],
    ['local-lvm:vm-9999-pvc-8a7d4f6e-1b2c-4d3e', 'OtherOwner'],
    ['local:100/vm-100-disk-0.qcow2', undefined],
    ['local:9999/vm-100-disk-0.qcow2', 'OtherOwner'],
    ['zfs:base-900-disk-0/vm-100-disk-0', 'LinkedClone'],
    ['local:900/base-900-disk-0.qcow2/100/vm-100-disk-0.qcow2', 'LinkedClone'],
    ['zfs:base-100-disk-0', undefined],
  ];
  for (const [volume, expected] of fixed) {
    it(`disk ${volume} is ${expected ?? 'copied'}`, async () => {
      const { volumes } = await examinedOf(ofVm({ config: { scsi0: `${volume},size=8G` } }));
      expect(volumes[0]?.fixed).to.equal(expected);
    });
  }

  const drives: readonly (readonly [string, object | undefined])[] = [
    ['none,media=cdrom', undefined],
    ['cdrom,media=cdrom', { storage: undefined, kind: 'NodePath', local: true }],
    ['nfs-iso:iso/x.iso,media=cdrom', { storage: 'nfs-iso', kind: 'Image', local: false }],
    [
      'file=ceph-vm:vm-100-disk-1,size=8G',
      { storage: 'ceph-vm', kind: 'Disk', volume: 'ceph-vm:vm-100-disk-1' },
    ],
    ['ceph-vm:vm-100-cloudinit,media=cdrom', { storage: 'ceph-vm', kind: 'CloudInit' }],
    ['/dev/disk/by-id/ata-1', { storage: undefined, kind: 'NodePath', local: true }],
    ['/dev/mapper/shared,shared=1', undefined],
  ];
  for (const [ide2, expected] of drives) {
    it(`drive ${ide2}`, async () => {
      const { volumes } = await examinedOf(ofVm({ config: { ide2 } }));
      if (expected === undefined) expect(volumes).to.deep.equal([]);
      else expect(volumes[0]).to.include({ key: 'ide2', ...expected });
    });
  }

  const cpus: readonly (readonly [object, string])[] = [
    [{}, 'Default'],
    [{ cpu: 'x86-64-v2-AES' }, 'Named'],
    [{ cpu: 'EPYC-Milan,flags=+aes' }, 'Named'],
    [{ cpu: 'cputype=EPYC' }, 'Named'],
    [{ cpu: 'host' }, 'Host'],
    [{ cpu: 'host,flags=+aes' }, 'Host'],
    [{ cpu: 'cputype=max' }, 'Host'],
    [{ cpu: 'custom-mine' }, 'Unknown'],
    [{ cpu: 'flags=+aes' }, 'Unknown'],
    [{ cpu: '' }, 'Unknown'],
    [{ cpu: 'qemu64', args: '-smbios x -cpu host' }, 'Unknown'],
    [{ args: '-device usb-cpu-thing' }, 'Default'],
  ];
  for (const [config, kind] of cpus) {
    it(`CPU of ${JSON.stringify(config)}: ${kind}`, async () => {
      expect((await examinedOf(ofVm({ config }))).cpu?.kind).to.equal(kind);
    });
  }

  it('reads what a custom CPU type is based on, if Proxmox shows it', async () => {
    const model = { cputype: 'custom-mine', 'reported-model': 'EPYC', flags: '+avx512f' };
    const config = { cpu: 'custom-mine,flags=-pcid' };
    const path = '/cluster/qemu/custom-cpu-models/custom-mine';
    const cpuWith = async (answer: object) =>
      (await examinedOf(examineGuest(fakeReader({ ...vmAnswers({ config }), [path]: answer }), VM, signal)))
        .cpu;
    expect(await cpuWith(model)).to.deep.equal({
      kind: 'Named',
      type: 'custom-mine',
      model: 'EPYC',
      flags: ['+avx512f', '-pcid'],
    });
    expect(await cpuWith({ 'reported-model': 'host' })).to.deep.equal({
      kind: 'Unknown',
      type: 'custom-mine',
    });
  });

  const needs: readonly (readonly [object, object])[] = [
    [{}, { vcpus: 1, cpus: 0, numaNodes: 0, hugepages: undefined }],
    [{ sockets: 2, cores: 6, vcpus: 3 }, { vcpus: 12 }],
    [{ affinity: '0,4-11,8' }, { cpus: 12 }],
    [{ numa: 1, sockets: 2 }, { numaNodes: 0 }],
    [
      { numa: 1, sockets: 2, hugepages: '2' },
      { numaNodes: 2, hugepages: 'Any' },
    ],
    [{ numa: 1, numa0: 'cpus=0-3,hostnodes=0-1,memory=2048,policy=bind' }, { numaNodes: 2 }],
    [{ numa: 0, numa0: 'cpus=0-3,hostnodes=0-1,memory=2048,policy=bind' }, { numaNodes: 0 }],
    [{ hugepages: '1024' }, { hugepages: 'Gigabyte' }],
  ];
  for (const [config, expected] of needs) {
    it(`needs of ${JSON.stringify(config)}`, async () => {
      expect((await examinedOf(ofVm({ config }))).needs).to.include(expected);
    });
  }

  it('treats a lock as a refusal, and other failures as an unreadable guest', async () => {
    expect(await ofVm({ migrate: fixtureError('500_vm_locked') })).to.deep.equal({
      kind: 'Refused',
      detail: 'VM is locked (backup)',
    });
    const failures = [
      { migrate: fixtureError('500_no_quorum') },
      { migrate: fixtureError('596_node_hangs') },
      { migrate: fixtureError('403_permission') },
      { config: fixtureError('500_guest_moved') },
      { migrate: fixtureError('501_not_implemented') },
      { migrate: { running: 1 } },
      { config: { cpu: ['host'] } },
      { config: null },
    ];
    for (const answers of failures) {
      const found = await ofVm(answers);
      expect(found.kind).to.equal('Unread');
      expect(found).to.have.property('detail').that.is.not.empty;
    }
  });

  it('throws if the whole cluster is unreadable', async () => {
    const unreachable = new OperatorError('Unreachable', 'nobody answers');
    expect((await operatorError(ofVm({ config: unreachable }))).code).to.equal('Unreachable');
    const error = await operatorError(ofVm({ migrate: fixtureError('401_bad_token_or_ticket') }));
    expect(error.code).to.equal('Unauthorized');
  });
});
