import { expect } from 'chai';
import { clusterResponses, fixtureData } from '../../../support/proxmox-api/proxmox-fixture.ts';
import { guest, guestEntry, inventoryOf } from '../../../support/proxmox-api/recorded-inventory.ts';

describe('inventory', () => {
  it('knows whether the cluster distinguishes tags by case alone', async () => {
    const styles = [
      undefined,
      null,
      {},
      'case-sensitive=1',
      { 'case-sensitive': 0 },
      { 'case-sensitive': 1 },
    ];
    const found = styles.map(async (style) => {
      const responses = clusterResponses();
      responses['/cluster/options']['tag-style'] = style;
      return (await inventoryOf(responses)).cluster.caseSensitiveTags;
    });
    expect(await Promise.all(found)).to.deep.equal([false, false, false, false, false, true]);
  });

  it("reads the size of a guest's boot disk, and keeps the guest if that size is missing or malformed", async () => {
    const sizes = [2 ** 33, undefined, '8G', -1].map(async (maxdisk) => {
      const responses = clusterResponses();
      Object.assign(guestEntry(responses, 102), { maxdisk });
      const read = guest(await inventoryOf(responses), 102) ?? expect.fail('The guest is unreadable.');
      return read.bootDiskBytes;
    });
    expect(await Promise.all(sizes)).to.deep.equal([2 ** 33, undefined, undefined, undefined]);
  });

  describe('guests that cannot be read', () => {
    const faults: readonly (readonly [string, object, string])[] = [
      ['a negative memory', { mem: -1 }, 'mem'],
      ['a memory in words', { mem: '12 GB' }, 'mem'],
      ['an absurd cpu', { cpu: 1e9 }, 'cpu'],
      ['no cpu while running', { cpu: undefined }, 'cpu'],
      ['no CPUs while running', { maxcpu: 0 }, 'maxcpu'],
      ['no memory while running', { mem: undefined }, 'mem'],
      ['a memory of 0 while running', { mem: 0 }, 'mem'],
      ['no size of its memory while running', { maxmem: 0 }, 'maxmem'],
      ['a type nobody knows', { type: 'qemo' }, 'type'],
      ['a list as name', { name: ['web'] }, 'name'],
      ['a node nobody knows', { node: 'pve9' }, 'pve9'],
      ['status unknown on an online node', { status: 'unknown' }, 'statistics'],
    ];
    for (const [what, change, named] of faults) {
      it(`${what}: only this guest is left out`, async () => {
        const responses = clusterResponses();
        Object.assign(guestEntry(responses, 102), change);

        const inventory = await inventoryOf(responses);

        expect(inventory.cluster.unreadable).to.have.lengthOf(1);
        expect(inventory.cluster.unreadable[0]?.vmid).to.equal(102);
        expect(inventory.cluster.unreadable[0]?.detail).to.contain(named);
        expect(inventory.cluster.guests).to.have.lengthOf(10);
      });
    }

    it('among 10,000: only they are left out @extended', async () => {
      const responses = clusterResponses();
      const entry = guestEntry(responses, 101);
      for (let vmid = 1_000; vmid < 11_000; vmid += 1)
        responses['/cluster/resources'].push({ ...entry, id: `qemu/${vmid}`, vmid });
      delete guestEntry(responses, 5_000).name;
      guestEntry(responses, 6_000).mem = '12 GB';

      const inventory = await inventoryOf(responses);

      expect(inventory.cluster.guests).to.have.lengthOf(11 + 10_000 - 1);
      expect(guest(inventory, 5_000)?.name).to.equal('5000');
      expect(inventory.cluster.unreadable.map(({ vmid }) => vmid)).to.deep.equal([6_000]);
    });

    it('two of one VMID: neither is taken', async () => {
      const responses = clusterResponses();
      responses['/cluster/resources'].push({ ...guestEntry(responses, 102), node: 'pve2' });

      const inventory = await inventoryOf(responses);

      expect(inventory.cluster.unreadable.map((entry) => entry.vmid)).to.deep.equal([102, 102]);
      expect(guest(inventory, 102)).to.equal(undefined);
    });

    it('a stopped guest needs no statistics, and a nameless one is called by its VMID', async () => {
      const responses = clusterResponses();
      for (const field of ['cpu', 'maxcpu', 'mem', 'maxmem', 'uptime', 'name'])
        delete guestEntry(responses, 110)[field];

      expect(guest(await inventoryOf(responses), 110)).to.deep.include({
        name: '110',
        memoryBytes: 0,
        cpuUsedShare: 0,
      });
    });

    it('a container with a CPU limit has its CPUs as a string', async () => {
      const responses = clusterResponses();
      guestEntry(responses, 200).maxcpu = '1.5';

      expect(guest(await inventoryOf(responses), 200)?.cpuCount).to.equal(1.5);
    });
  });

  describe("statistics that predate a guest's current placement", () => {
    it('belong to a guest that has just arrived or started', async () => {
      const responses = clusterResponses();
      const [arrived] = fixtureData('degraded-9.1/GET_cluster_resources_vm_right_after_migration');
      Object.assign(guestEntry(responses, 102), arrived);
      guestEntry(responses, 101).uptime = 24;
      guestEntry(responses, 100).uptime = 25;
      delete guestEntry(responses, 201).uptime;
      guestEntry(responses, 110).uptime = 0;

      const inventory = await inventoryOf(responses);

      expect([102, 101, 201, 100, 110].map((vmid) => guest(inventory, vmid)?.settling)).to.deep.equal([
        true,
        true,
        true,
        false,
        false,
      ]);
    });

    it('belong to a guest whose migration has only just ended', async () => {
      const responses = clusterResponses();
      const seconds = 1_763_812_800;
      const [task] = responses['/cluster/tasks'];
      const ended = (vmid: number, type: string, secondsAgo: number) => ({
        ...task,
        upid: task.upid.replace(':102:', `:${vmid}:`),
        id: String(vmid),
        type,
        endtime: seconds - secondsAgo,
        status: 'OK',
      });
      responses['/cluster/tasks'] = [
        ended(100, 'qmigrate', 24),
        ended(101, 'qmigrate', 25),
        ended(102, 'vzdump', 1),
        ended(200, 'vzmigrate', -120),
        // This task's end time is further ahead than any node's clock may be.
        ended(201, 'qmigrate', -121),
      ];

      const inventory = await inventoryOf(responses);

      expect([100, 101, 102, 200, 201].map((vmid) => guest(inventory, vmid)?.settling)).to.deep.equal([
        true,
        false,
        false,
        true,
        false,
      ]);
    });
  });
});
