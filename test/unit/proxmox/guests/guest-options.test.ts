import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { CARD_OPTIONS } from '../../../../src/proxmox/guests/networks/network-card.ts';
import { keysOf, NODE_DEPENDENCIES } from '../../../../src/proxmox/guests/ties/guest-options.ts';
import { DRIVES } from '../../../../src/proxmox/guests/volume-value.ts';

const SCHEMA = JSON.parse(
  readFileSync(new URL('../../../fixtures/proxmox/option-names.json', import.meta.url), 'utf8'),
);

describe('the table of dependencies on a node', () => {
  for (const scope of ['qemu', 'lxc', 'cluster'] as const) {
    it(`has exactly the names of Proxmox's schema for ${scope}`, () => {
      const names = new Set(NODE_DEPENDENCIES[scope].flatMap(([, each]) => each.split(' ')));
      // pve-container has these options, but leaves them out of its schema.
      const undeclared = scope === 'lxc' ? ['parent', 'snaptime'] : [];
      expect([...names]).to.have.members([...SCHEMA[scope], ...undeclared]);
    });
  }

  it("has exactly the names of Proxmox's schema for network cards", () => {
    expect([...CARD_OPTIONS.deciding, ...CARD_OPTIONS.inert]).to.have.members(SCHEMA.card);
  });

  it('lists the same drives that an examination reads', () => {
    const keys: string[] = SCHEMA.qemu.map((name: string) => name.replace('[n]', '0'));
    const volumes = keysOf('qemu', Object.fromEntries(keys.map((key) => [key, ''])), 'Volume');
    expect(volumes).to.have.members([
      ...keys.filter((key) => DRIVES.test(key)),
      'cdrom',
      'parent',
      'vmstate',
    ]);
  });

  for (const [type, key, dependency, tied, free] of [
    ['qemu', 'usb1', 'Device', 'host=1-2', 'spice,usb3=1'],
    ['qemu', 'serial0', 'Device', '/dev/ttyS0', 'socket'],
    ['qemu', 'affinity', 'HostResource', '0-3,32-35', ''],
    ['qemu', 'rng0', 'HostResource', 'source=/dev/hwrng', 'source=/dev/urandom'],
    ['qemu', 'vga', 'HostResource', 'virtio-gl,memory=64', 'virtio'],
    ['qemu', 'args', 'HostResource', '-fw_cfg name=opt/a,file=/root/a', '-fw_cfg name=opt/a,file=/etc/pve/a'],
    ['qemu', 'args', 'HostResource', '-device vfio-pci,host=01:00.0', '-cpu host,+invtsc'],
    ['lxc', 'dev0', 'Device', '/dev/ttyUSB0', '/dev/net/tun'],
    ['lxc', 'dev1', 'Device', '/dev/fuse0', 'mode=0666,path=/dev/fuse'],
    ['lxc', 'lxc.mount.entry', 'Device', '/dev/dri dev/dri none bind', '/dev/net/tun dev/net/tun none bind'],
    ['lxc', 'lxc.mount.entry', 'Device', '/srv srv none bind', 'tmpfs tmp tmpfs defaults'],
    [
      'lxc',
      'lxc.mount.entry',
      'Device',
      '/sys/class/gpio gpio none bind',
      '/sys/kernel/security a none bind',
    ],
    ['lxc', 'lxc.cgroup2.devices.allow', 'DeviceAccess', 'c 10:2000 rwm', 'c 10:200 rwm'],
    ['lxc', 'lxc.hook.pre-start', 'HostResource', '/root/start.sh', '/usr/share/lxc/hooks/clonehostname'],
    ['lxc', 'lxc.apparmor.profile', 'HostResource', 'my-profile', 'unconfined'],
    ['lxc', 'lxc.idmap', 'HostResource', 'u 1000 1000 1', 'u 0 100000 65536'],
  ] as const) {
    it(`ties a guest by ${key}: ${tied}, but not by ${free}`, () => {
      const found = (value: string) =>
        keysOf(type, key.startsWith('lxc.') ? { lxc: [[key, value]] } : { [key]: value }, dependency);
      expect([found(tied), found(free)]).to.deep.equal([[key], []]);
    });
  }
});
