import { expect } from 'chai';
import { readInterfaces, readRunningGuests } from '../../../../src/proxmox/nodes/reboot.ts';
import { bind } from '../../../../src/proxmox/responses/reader.ts';
import { fakeReader } from '../../../support/proxmox-api/fake-reader.ts';

describe('readRunningGuests', () => {
  it('lists the VMs and containers that are not stopped, also if a VMID is text', async () => {
    const reader = fakeReader({
      '/nodes/pve1/qemu': [
        { vmid: 100, status: 'running' },
        { vmid: 101, status: 'stopped' },
      ],
      '/nodes/pve1/lxc': [{ vmid: '200', status: 'running' }],
    });
    expect(await readRunningGuests(bind(reader, new AbortController().signal), 'pve1')).to.deep.equal([
      100, 200,
    ]);
  });
});

describe('readInterfaces', () => {
  it('distinguishes existing interfaces from merely configured ones', async () => {
    const data = [
      { iface: 'eno1', type: 'eth', active: 1, exists: 1 },
      { iface: 'enp3s0np0', type: 'eth', exists: 1 },
      { iface: 'enp3s0', type: 'eth', method: 'manual' },
      { iface: 'eno2', type: 'eth', exists: 0 },
    ];
    const reader = fakeReader({ '/nodes/pve1/network': data });
    expect(await readInterfaces(bind(reader, new AbortController().signal), 'pve1')).to.deep.equal({
      present: ['eno1', 'enp3s0np0'],
      missing: ['enp3s0', 'eno2'],
    });
    expect(reader.calls.map(({ query }) => query)).to.deep.equal([{ type: 'eth' }]);
  });
});
