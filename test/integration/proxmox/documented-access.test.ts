// @extended: It is slow.

import { expect } from 'chai';
import type { Release } from '../../../simulator/scenario/profile.ts';
import { createProxmoxCluster, type ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import type { GuestOnNode } from '../../../src/proxmox/responses/guest-responses.ts';
import {
  type DocumentedAccess,
  documentedAccess,
  userWith,
} from '../../support/documentation/documented-access.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { everythingScenario } from '../../support/simulator/everything.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';

const signal = new AbortController().signal;
const SECRET = '11111111-2222-3333-4444-555555555555';
const WIDE = documentedAccess(['Role, user and token']);
const NARROW = documentedAccess(['Narrower paths']);

/** A VM, a container, an HA guest, and a guest with local disks. */
const MIGRATIONS = [
  { vmid: 100, type: 'qemu', node: 'pve1', withLocalDisks: false },
  { vmid: 200, type: 'lxc', node: 'pve1', withLocalDisks: false },
  { vmid: 106, type: 'qemu', node: 'pve2', withLocalDisks: false },
  { vmid: 104, type: 'qemu', node: 'pve3', withLocalDisks: true },
] as const;

const MAINTENANCE = ['Privileges'];

describe('the access that docs/guides/maintenance.md adds', () => {
  const simulators = runningSimulators();

  for (const role of ['Role, user and token', 'Narrower paths']) {
    it(`is all that a reboot takes, and hides nothing that was given under "${role}"`, async () => {
      const access = documentedAccess([role, ...MAINTENANCE]);
      const simulator = await simulators.start(
        everythingScenario('9.1', { users: [userWith(access, SECRET)] }),
      );
      await simulators.clock.advance(60_000);
      const credentials = { kind: 'Token', id: `${access.user}!${access.token}`, secret: SECRET } as const;
      const cluster = createProxmoxCluster(
        testClient([simulator.url], { credentials, caCertificates: simulator.caCertificate }),
      );
      expect((await cluster.probe(signal)).missingPrivileges).to.deep.equal([]);
      expect(await cluster.missingPowerPrivileges(signal, true)).to.deep.equal([]);
      expect(await cluster.seesAllGuests(signal)).to.equal(true);
      const holder = {
        ...{ id: 'uid-1', name: 'lab/kernel', cluster: 'uid-0' },
        ...{ node: 'pve1', time: '2026-12-24T01:00:00Z', guests: [] },
      };
      expect(await cluster.takeRebootLock(holder, signal, () => true)).to.deep.equal({ kind: 'Taken' });
      expect(await cluster.releaseRebootLock(holder.id, signal)).to.equal(true);
      await cluster.readKernels('pve1', signal);
      const refused = simulator.requests().filter(({ status }) => status === 401 || status === 403);
      expect(refused).to.deep.equal([]);
      await cluster.close();
    });
  }
});

describe('the narrowest access of docs/guides/proxmox.md', () => {
  const simulators = runningSimulators();

  /** Makes every request that the operator uses, and reports which were denied. */
  async function use(release: Release, access: DocumentedAccess) {
    const scenario = everythingScenario(release, { users: [userWith(access, SECRET)] });
    const simulator = await simulators.start(scenario);
    await simulators.clock.advance(60_000);
    const credentials = { kind: 'Token', id: `${access.user}!${access.token}`, secret: SECRET } as const;
    const cluster: ProxmoxCluster = createProxmoxCluster(
      testClient([simulator.url], { credentials, caCertificates: simulator.caCertificate }),
    );
    const probe = await cluster.probe(signal);
    const inventory = await cluster.readInventory(signal);
    const examined = [];
    for (const { vmid, type, node } of inventory.cluster.guests) {
      const guest: GuestOnNode = { vmid, type, node };
      examined.push(await cluster.examineGuest(guest, signal), (await cluster.readGuest(guest, signal)).kind);
    }
    const answers = [];
    for (const migration of MIGRATIONS) {
      const target = migration.node === 'pve2' ? 'pve3' : 'pve2';
      const answer = await cluster.startMigration({ ...migration, target }, signal, () => true);
      answers.push(answer.kind === 'Accepted' ? answer.kind : answer);
      if (answer.kind === 'Accepted') {
        await simulators.clock.advance(2_000);
        answers.push((await cluster.readTask(answer.upid, signal)).kind);
        answers.push((await cluster.listMigrateTasks(migration, signal)).tasks.length);
      }
    }
    const seesAll = await cluster.seesAllGuests(signal);
    await cluster.close();
    const refused = simulator.requests().filter(({ status }) => status === 401 || status === 403);
    const { missingPrivileges, guests } = probe;
    return { missingPrivileges, guests, inventory: inventory.cluster, examined, answers, seesAll, refused };
  }

  for (const release of ['8.4', '9.1', '9.2'] as const) {
    it(`lets the operator see and do on ${release} whatever the role on / does${searchUnless(release !== '9.1')}`, async () => {
      const narrow = await use(release, NARROW);
      expect(narrow.missingPrivileges).to.deep.equal([]);
      expect(narrow.refused).to.deep.equal([]);
      expect(narrow.answers.filter((answer) => answer === 'Accepted')).to.have.length(MIGRATIONS.length);
      expect(narrow.seesAll).to.equal(true);
      const wide = await use(release, WIDE);
      expect({ ...narrow, inventory: Object.keys(narrow.inventory) }).to.deep.equal({
        ...wide,
        inventory: Object.keys(wide.inventory),
      });
      expect(narrow.inventory.guests.length).to.equal(wide.inventory.guests.length);
    });
  }
});
