import { expect } from 'chai';
import type { ProxmoxClient } from '../../../src/proxmox/client/client.ts';
import type { ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { createProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import type { OpenAccount } from '../../../src/proxmox/responses/memory-budget.ts';
import { countAccounts } from '../../support/proxmox-api/counted-accounts.ts';
import { fakeReader, fixtureError, PROXMOX_TIME } from '../../support/proxmox-api/fake-reader.ts';
import { clusterResponses, fixtureData } from '../../support/proxmox-api/proxmox-fixture.ts';

const signal = new AbortController().signal;
const UPID = 'UPID:pve1:000956CC:0AD0BE16:6921A596:qmigrate:102:balancer@pve!operator:';
const LOG = `/nodes/pve1/tasks/${encodeURIComponent(UPID)}/log`;

/** Creates the cluster. The compiler checks that it satisfies the controllers' interface. */
function cluster(
  answers: Record<string, unknown>,
  openAccount?: OpenAccount,
): {
  readonly cluster: ProxmoxCluster;
  readonly paths: () => string[];
} {
  const reader = fakeReader({ '/version': fixtureData('9.1/GET_version'), ...answers });
  const client: ProxmoxClient = {
    ...reader,
    async post() {
      const body = JSON.stringify({ data: UPID });
      const head = {
        status: 200,
        reason: 'OK',
        server: undefined,
        contentType: undefined,
        date: PROXMOX_TIME,
      };
      return {
        kind: 'Done',
        response: { endpoint: 'https://pve1', method: 'POST', path: '/', body, ...head },
      };
    },
    delete: async () => ({ kind: 'NotSent', error: new Error('nothing is to be deleted') }),
    put: async () => ({ kind: 'NotSent', error: new Error('nothing is to be changed') }),
    user: 'balancer@pve!operator',
    activeEndpoint: 'https://pve1',
    close: async () => undefined,
  };
  const provided: ProxmoxCluster = createProxmoxCluster(client, openAccount);
  return { cluster: provided, paths: () => reader.calls.map((call) => call.path) };
}

describe('Proxmox cluster', () => {
  it('reports where a task goes', async () => {
    const log = { [LOG]: fixtureData('9.1/GET_nodes_{node}_tasks_{upid}_log') };

    expect(await cluster(log).cluster.taskTargets(UPID, 'pve3', signal)).to.equal(true);
    expect(await cluster(log).cluster.taskTargets(UPID, 'pve2', signal)).to.equal(false);
    expect(
      await cluster({ [LOG]: [{ n: 1, t: 'no content' }] }).cluster.taskTargets(UPID, 'pve2', signal),
    ).to.equal(undefined);
    expect(
      await cluster({ [LOG]: fixtureError('400_no_such_task') }).cluster.taskTargets(UPID, 'pve2', signal),
    ).to.equal(undefined);
  });

  it('does not read the log of a migration that it started itself', async () => {
    const { cluster: started, paths } = cluster(clusterResponses());

    const migration = { vmid: 102, type: 'qemu', node: 'pve1', target: 'pve2' } as const;
    await started.startMigration(migration, signal, () => true);
    const inventory = await started.readInventory(signal);

    expect(inventory.runningMigrations[0]?.target).to.equal('pve2');
    expect(inventory.cluster.incoming.map((memory) => memory.node)).to.deep.equal(['pve2']);
    expect(paths()).not.to.include(LOG);
  });

  it('reads the log of a foreign migration once', async () => {
    const log = { [LOG]: fixtureData('9.1/GET_nodes_{node}_tasks_{upid}_log') };
    const { cluster: foreign, paths } = cluster({ ...clusterResponses(), ...log });

    await foreign.readInventory(signal);
    await foreign.readInventory(signal);

    expect(paths().filter((path) => path === LOG)).to.have.lengthOf(1);
  });

  it('reports Proxmox time', async () => {
    expect(await cluster({}).cluster.readTime(signal)).to.equal(PROXMOX_TIME);
  });

  it('releases all memory of its responses when it is closed', async () => {
    const { openAccount, open } = countAccounts();
    const config = { net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0' };
    const vm = '/nodes/pve1/qemu/102';
    const { cluster: used } = cluster(
      {
        ...clusterResponses(),
        '/access/permissions': fixtureData('9.1/GET_access_permissions'),
        '/nodes': fixtureData('9.1/GET_nodes'),
        [`${vm}/config`]: config,
        [`${vm}/migrate`]: { running: 1, local_disks: [], local_resources: [] },
        [`${vm}/status/current`]: { status: 'running' },
        '/nodes/pve2/network/vmbr0': { type: 'bridge' },
        '/nodes/pve3/network/vmbr0': { type: 'bridge' },
      },
      openAccount,
    );
    await used.probe(signal);
    await used.readInventory(signal);
    await used.examineGuest({ vmid: 102, type: 'qemu', node: 'pve1' }, signal);
    expect(open()).to.be.above(0);
    await used.close();
    expect(open()).to.equal(0);
    await used.probe(signal);
    expect(open()).to.equal(0);
  });
});
