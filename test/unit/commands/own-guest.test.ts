import { expect } from 'chai';
import type { PreviewStatus } from '../../../src/api/generated/node-maintenance.ts';
import { createOwnGuestFinder, describeOwnDowntime } from '../../../src/commands/maintenance/own-guest.ts';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import { bind } from '../../../src/proxmox/responses/reader.ts';
import { vm } from '../../support/balancing/loaded-cluster.ts';

const GUESTS = [
  vm(101, 'pve1', 1, 0, { name: 'Admin', type: 'lxc' }),
  vm(102, 'pve1', 1, 0, { name: 'web.lab.example' }),
  vm(103, 'pve2', 1, 0, { name: 'spare', status: 'stopped' }),
];

/** Searches twice among guests whose MAC addresses end with the last two digits of their VMIDs. */
async function search(hostName: string, macAddresses: readonly string[] = ['3c:7c:3f:00:00:01']) {
  let reads = 0;
  async function get(path: string) {
    reads += 1;
    const net0 = `virtio=BC:24:11:00:00:${path.split('/').at(-2)?.slice(1)},bridge=vmbr0`;
    return { data: { net0 }, proxmoxTime: 0 };
  }
  const find = createOwnGuestFinder({ hostName, macAddresses }, bind({ get }, NEVER_ABORTED));
  await find(GUESTS);
  return { vmids: (await find(GUESTS)).map(({ vmid }) => vmid), reads };
}

describe('the search for the guest that a command runs in', () => {
  for (const [hostName, vmids] of [
    ['admin', [101]],
    ['admin.lab.example', [101]],
    ['web', [102]],
    ['web.other.example', []],
    ['admin2', []],
    ['spare', []],
  ] as const)
    it(`finds ${vmids[0] ?? 'no running guest'} for the host name ${hostName}, without a request`, async () => {
      expect(await search(hostName)).to.deep.equal({ vmids, reads: 0 });
    });

  it("prefers the guest with this machine's MAC address to the guest with its name, and reads each guest once", async () => {
    expect(await search('admin', ['bc:24:11:00:00:02'])).to.deep.equal({ vmids: [102], reads: 2 });
  });
});

describe('the warning of kubectl cslb about its own guest', () => {
  const warningFor = (
    outcome: PreviewStatus['guests'][number]['outcome'],
    more: Partial<PreviewStatus> = {},
  ) => {
    const guests = [{ vmid: 101, name: 'admin', node: 'pve1', outcome }];
    const preview = { observedGeneration: 1, time: '', nodes: [], guests, blockers: [], notes: [], ...more };
    return describeOwnDowntime(preview, { hostName: 'admin', macAddresses: [] });
  };

  it('names a guest that restarts, and says that the operator goes on', () => {
    expect(warningFor('Restart')).to.include('101 admin').and.include('The operator goes on');
  });

  it("says that the user's steps would wait, if the guest is shut down in a maintenance with gates", () => {
    expect(warningFor('Shutdown', { gates: ['BeforeReboot'] })).to.include('Your steps then wait');
  });

  it('is absent if the guest migrates live', () => {
    expect(warningFor('Live')).to.equal(undefined);
  });
});
