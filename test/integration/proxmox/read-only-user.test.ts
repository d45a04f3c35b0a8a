// @extended: It is slow.
import { expect } from 'chai';
import { type Simulator, startSimulator } from '../../../simulator/simulator.ts';
import { OperatorError } from '../../../src/lib/errors.ts';
import { createReadOnlyUser } from '../../../src/proxmox/access/read-only-user.ts';
import type { ProxmoxClient } from '../../../src/proxmox/client/client.ts';
import { examineGuest } from '../../../src/proxmox/guests/examine-guest.ts';
import type { ProxmoxReader } from '../../../src/proxmox/responses/reader.ts';
import { recordSnapshot } from '../../../src/proxmox/snapshots/record-snapshot.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { everythingScenario } from '../../support/simulator/everything.ts';
import { OPERATOR_TOKEN, START } from '../../support/simulator/scenarios.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const signal = new AbortController().signal;

describe('a user without VM.Migrate', () => {
  let simulator: Simulator;
  let client: ProxmoxClient;
  const refused: ProxmoxReader = {
    async get(path, ...rest) {
      if (!path.endsWith('/migrate')) return client.get(path, ...rest);
      throw new OperatorError('Forbidden', 'Permission check failed (/vms, VM.Migrate)');
    },
  };

  before(async () => {
    const scenario = everythingScenario('9.1');
    // Locked guests are examined in another way.
    const guests = (scenario.guests ?? []).filter(({ lock }) => lock === undefined);
    simulator = await startSimulator({
      scenario: { ...scenario, guests },
      clock: createVirtualClock(START),
    });
    const { url, caCertificate: caCertificates } = simulator;
    client = testClient([url], { caCertificates, credentials: { kind: 'Token', ...OPERATOR_TOKEN } });
  });

  after(async () => {
    await client.close();
    await simulator.stop();
  });

  it('finds what binds a guest to its node in its configuration', async () => {
    const readOnlyUser = createReadOnlyUser(refused);

    async function bonds(reader: ProxmoxReader, vmid: number, node: string): Promise<unknown> {
      const found = await examineGuest(reader, { vmid, type: 'qemu', node }, signal);
      if (found.kind !== 'Examined') throw new Error(`guest ${vmid} is ${found.kind}`);
      const { devices, volumes } = found;
      return { devices, volumes: volumes.map(({ key, kind, local }) => ({ key, kind, local })) };
    }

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
  });

  it('records the same bridges and backup jobs in a snapshot as a user with it', async () => {
    async function checkedPaths(reader: ProxmoxReader) {
      const { responses } = await recordSnapshot(reader, signal);
      return Object.keys(responses).filter((path) => /\/(network|backup)\b/.test(path));
    }
    const expected = await checkedPaths(client);
    expect(expected).to.include('/nodes/pve1/network/vmbr0');
    expect(await checkedPaths(refused)).to.have.members(expected);
  });
});
