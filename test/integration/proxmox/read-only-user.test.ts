import { expect } from 'chai';
import { startSimulator } from '../../../simulator/simulator.ts';
import { OperatorError } from '../../../src/lib/errors.ts';
import { createReadOnlyUser } from '../../../src/proxmox/access/read-only-user.ts';
import { examineGuest } from '../../../src/proxmox/guests/examine-guest.ts';
import type { ProxmoxReader } from '../../../src/proxmox/responses/reader.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { everythingScenario } from '../../support/simulator/everything.ts';
import { OPERATOR_TOKEN, START } from '../../support/simulator/scenarios.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const signal = new AbortController().signal;

it('a user without VM.Migrate finds what binds a guest to its node in its configuration', async () => {
  const simulator = await startSimulator({
    scenario: everythingScenario('9.1'),
    clock: createVirtualClock(START),
  });
  const { url, caCertificate: caCertificates } = simulator;
  const client = testClient([url], {
    caCertificates,
    credentials: { kind: 'Token', ...OPERATOR_TOKEN },
  });
  const refused: ProxmoxReader = {
    async get(path, ...rest) {
      if (!path.endsWith('/migrate')) return client.get(path, ...rest);
      throw new OperatorError('Forbidden', 'Permission check failed (/vms, VM.Migrate)');
    },
  };
  const readOnlyUser = createReadOnlyUser(refused);

  async function bonds(reader: ProxmoxReader, vmid: number, node: string): Promise<unknown> {
    const found = await examineGuest(reader, { vmid, type: 'qemu', node }, signal);
    if (found.kind !== 'Examined') throw new Error(`guest ${vmid} is ${found.kind}`);
    const { devices, volumes } = found;
    return { devices, volumes: volumes.map(({ key, kind, local }) => ({ key, kind, local })) };
  }

  try {
    const guests = [
      [100, 'pve1'],
      [103, 'pve2'],
      [104, 'pve3'],
    ] as const;
    for (const [vmid, node] of guests) {
      const [known, assumed] = await Promise.all(
        [client, readOnlyUser.reader].map((reader) => bonds(reader, vmid, node)),
      );
      // Whether a mapping allows live migration is not in the configuration.
      const expected = JSON.parse(JSON.stringify(known).replace('"hostpci0"', '"hostpci0","hostpci1"'));
      expect(assumed, String(vmid)).to.deep.equal(expected);
    }
    expect(readOnlyUser.notes()).to.have.lengthOf(1);
  } finally {
    await client.close();
    await simulator.stop();
  }
});
