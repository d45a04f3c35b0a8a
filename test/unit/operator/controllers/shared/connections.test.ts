import { expect } from 'chai';
import { createConnections } from '../../../../../src/operator/controllers/shared/connections.ts';
import type { ProxmoxCluster } from '../../../../../src/proxmox/proxmox-cluster.ts';
import { createFakeProxmoxCluster } from '../../../../support/proxmox-cluster/fake-proxmox-cluster.ts';
import { createVirtualClock } from '../../../../support/virtual-time/virtual-clock.ts';

function connection(secret: string) {
  const credentials = { kind: 'Token', id: 'balancer@pve!operator', secret } as const;
  return { endpoints: ['https://pve1.example:8006'], credentials, requestTimeoutMs: 1_000, tenant: 'lab' };
}

function world() {
  const closed: ProxmoxCluster[] = [];
  let refused = false;
  const connections = createConnections(() => {
    if (refused) throw new Error('it cannot work');
    const proxmox: ProxmoxCluster = {
      ...createFakeProxmoxCluster(createVirtualClock(), ['pve1']),
      close: async () => {
        closed.push(proxmox);
      },
    };
    return proxmox;
  });
  return {
    connections,
    closed,
    refuse: () => {
      refused = true;
    },
  };
}

describe('the connections of PveClusters', () => {
  it('are reused while their settings are unchanged', async () => {
    const { connections, closed } = world();
    const first = await connections.open('lab/lab', connection('a'));

    expect(await connections.open('lab/lab', connection('a'))).to.equal(first);
    expect(await connections.open('lab/other', connection('a'))).to.not.equal(first);
    expect(closed).to.deep.equal([]);
  });

  it('are closed one probe after their replacement, so that callers can finish', async () => {
    const { connections, closed } = world();
    const first = await connections.open('lab/lab', connection('a'));
    const second = await connections.open('lab/lab', connection('b'));
    expect(second).to.not.equal(first);
    expect(closed).to.deep.equal([]);

    expect(await connections.open('lab/lab', connection('b'))).to.equal(second);
    expect(closed).to.deep.equal([first]);
  });

  it('are all closed in the end, once each', async () => {
    const { connections, closed, refuse } = world();
    const first = await connections.open('lab/lab', connection('a'));
    const second = await connections.open('lab/lab', connection('b'));
    const other = await connections.open('lab/other', connection('a'));
    await connections.close('lab/lab');
    expect(closed).to.have.members([first, second]);
    refuse();
    await connections.open('lab/other', connection('b')).catch(() => undefined);
    await connections.closeAll();
    await connections.closeAll();

    expect(closed).to.have.members([first, second, other]);
  });
});
