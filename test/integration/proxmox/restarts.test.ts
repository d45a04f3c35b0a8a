// @extended: It is slow.
import { expect } from 'chai';
import type { AclDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { type Simulator, startSimulator } from '../../../simulator/simulator.ts';
import { createProxmoxCluster, type ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import type { GuestOnNode } from '../../../src/proxmox/responses/guest-responses.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { labScenario, OPERATOR_TOKEN, START, userWithToken } from '../../support/simulator/scenarios.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const signal = new AbortController().signal;
const PRIVILEGES = ['VM.Audit', 'VM.Migrate', 'Sys.Audit', 'Datastore.Audit', 'Pool.Audit', 'Sys.PowerMgmt'];
const ALL: readonly AclDocument[] = [{ path: '/', privileges: [...PRIVILEGES, 'VM.PowerMgmt'] }];
const UUID = '0f0e0d0c-1111-2222-3333-444444444444';
const MINUTE = 60_000;

const guest = (
  vmid: number,
  type: GuestOnNode['type'],
  config: GuestDocument['config'] = {},
): GuestDocument => ({
  ...{ vmid, type, node: 'pve2', cpus: 1, memory: '1Gi' },
  config: { onboot: 0, ...config },
});
const GUESTS = [
  guest(105, 'qemu', {
    startup: 'order=2',
    smbios1: `uuid=${UUID.toUpperCase()},manufacturer=QQ==,base64=1`,
  }),
  guest(106, 'lxc', { startup: 'order=1' }),
  guest(107, 'qemu', { onboot: 1 }),
  guest(108, 'qemu'),
];

describe('guests that a reboot of their node shuts down', () => {
  const clock = createVirtualClock(START);
  const closing: (() => Promise<void>)[] = [];

  async function start(acl = ALL): Promise<[Simulator, ProxmoxCluster]> {
    const scenario = labScenario({ users: [userWithToken(OPERATOR_TOKEN, acl)], guests: GUESTS });
    const simulator = await startSimulator({ scenario, clock, unauthorizedDelayMs: 0 });
    const client = testClient([simulator.url], {
      credentials: { kind: 'Token', ...OPERATOR_TOKEN } as const,
      caCertificates: simulator.caCertificate,
    });
    closing.push(
      () => client.close(),
      () => simulator.stop(),
    );
    return [simulator, createProxmoxCluster(client)];
  }

  const restartsOf = async (proxmox: ProxmoxCluster, since: number) => {
    const guests = GUESTS.map(({ vmid, type }) => ({ vmid, type, node: 'pve2' }));
    const restarts = await proxmox.readRestarts({ node: 'pve2', guests, since }, signal);
    return Object.fromEntries([...restarts].map(([vmid, { kind }]) => [vmid, kind]));
  };

  afterEach(async () => {
    for (const close of closing.splice(0)) await close();
  });

  it('are down afterwards, but for those that Proxmox starts and those that a user stopped before', async () => {
    const [simulator, proxmox] = await start();
    const since = clock.now();
    simulator.control.runTask({
      node: 'pve2',
      type: 'qmshutdown',
      id: '108',
      user: 'root@pam',
      durationMs: 1_000,
    });
    simulator.control.setGuestStatus(108, 'stopped');
    await clock.advance(5_000);
    await proxmox.rebootNode('pve2', signal, () => true);
    await clock.advance(10 * MINUTE);
    expect(await restartsOf(proxmox, since)).to.deep.equal({
      105: 'Down',
      106: 'Down',
      107: 'LeftAlone',
      108: 'LeftAlone',
    });
  });

  it('start in their order by one request, each once, and report when that fails', async () => {
    const [simulator, proxmox] = await start();
    const since = clock.now();
    await proxmox.rebootNode('pve2', signal, () => true);
    await clock.advance(10 * MINUTE);
    simulator.control.failStarts('pve2', { vmid: 105, reason: 'no such device' });
    const wanted = { node: 'pve2', vmids: [105, 106] };
    expect((await proxmox.startGuests(wanted, signal, () => false)).kind).to.equal('NotSent');
    expect((await proxmox.startGuests(wanted, signal, () => true)).kind).to.equal('Accepted');
    expect(await restartsOf(proxmox, since)).to.include({ 105: 'Starting', 106: 'Starting' });
    await clock.advance(MINUTE);
    expect(await restartsOf(proxmox, since)).to.deep.equal({
      105: 'Failed',
      106: 'LeftAlone',
      107: 'LeftAlone',
      108: 'Down',
    });
  });

  it('need VM.PowerMgmt on every guest, so that none is shut down that cannot be started', async () => {
    const some = [
      { path: '/', privileges: PRIVILEGES },
      { path: '/vms/105', privileges: [...PRIVILEGES, 'VM.PowerMgmt'] },
    ];
    const [, proxmox] = await start(some);
    expect(await proxmox.missingPowerPrivileges(signal)).to.deep.equal([]);
    expect(await proxmox.missingPowerPrivileges(signal, true)).to.deep.equal(['VM.PowerMgmt on /vms']);
    const answer = await proxmox.startGuests({ node: 'pve2', vmids: [105, 106] }, signal, () => true);
    expect(answer).to.have.property('kind', 'Refused');
    const [, allowed] = await start();
    expect(await allowed.missingPowerPrivileges(signal, true)).to.deep.equal([]);
  });

  it('are identified by their SMBIOS UUID', async () => {
    const [, proxmox] = await start();
    expect(await proxmox.readSystemUuid({ vmid: 105, type: 'qemu', node: 'pve2' }, signal)).to.equal(UUID);
  });
});
