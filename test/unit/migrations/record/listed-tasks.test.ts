import { expect } from 'chai';
import { NO_OTHER_MIGRATIONS } from '../../../../src/migrations/migration-context.ts';
import { findEmptying } from '../../../../src/migrations/record/emptied-nodes.ts';
import { withEndedMigrations } from '../../../../src/policy/evaluation/plan-policy.ts';
import { formatUpid } from '../../../../src/proxmox/responses/upid.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';
import { PROXMOX_TIME } from '../../../support/proxmox-api/fake-reader.ts';
import { clusterResponses } from '../../../support/proxmox-api/proxmox-fixture.ts';
import { guestEntry, inventoryOf } from '../../../support/proxmox-api/recorded-inventory.ts';

function task(vmid: number, secondsAgo: number, user = 'root@pam', type = 'qmigrate') {
  const starttime = Math.floor(PROXMOX_TIME / 1_000 - secondsAgo);
  const parts = { node: 'pve1', type, id: String(vmid) };
  const upid = formatUpid({ ...parts, user, pid: 1, processStart: 1, startTime: starttime * 1_000 });
  return { ...parts, upid, starttime, endtime: starttime + 1, status: 'OK' };
}

async function recordsOf(tasks: readonly object[], unreadVmids: readonly number[] = []) {
  const responses = clusterResponses();
  responses['/cluster/tasks'] = tasks;
  responses['/nodes/pve1/tasks'] = [];
  for (const vmid of unreadVmids) guestEntry(responses, vmid).status = 'unknown';
  const inventory = await inventoryOf(responses);
  const own = { user: 'cslb@pve', status: {}, others: NO_OTHER_MIGRATIONS, now: PROXMOX_TIME };
  const status = withEndedMigrations({ spec: policySpec({}), status: {}, inventory }, own.user, own.now);
  return { ...status, emptiedNodes: findEmptying(inventory, own).entries };
}

describe("a policy's records of the task list", () => {
  for (const [kind, isManaged, emptiedCount] of [
    ["HA's own move", true, 0],
    ["root's move of a plain guest", false, 1],
  ] as const) {
    it(`are the same for ${kind} while all guests lack statistics`, async () => {
      const { guests } = (await inventoryOf(clusterResponses())).cluster;
      const moved =
        guests.find(({ ha }) => (ha !== undefined) === isManaged) ?? expect.fail('There is no such guest.');
      const tasks = [task(moved.vmid, 780)];

      const records = await recordsOf(
        tasks,
        guests.map(({ vmid }) => vmid),
      );

      expect(records).to.deep.equal(await recordsOf(tasks));
      expect(records.emptiedNodes).to.have.lengthOf(emptiedCount);
    });
  }

  it('count only the last migration of a guest that has left a node twice', async () => {
    const { cooldowns, departures } = await recordsOf([task(100, 60)]);

    expect(await recordsOf([task(100, 900), task(100, 60)])).to.deep.include({ cooldowns, departures });
  });

  it('keep the newest departures if there are too many', async () => {
    const { departures } = await recordsOf(Array.from({ length: 100 }, (_, at) => task(900 + at, 200 - at)));

    expect(departures?.[0]?.vmid).to.equal(999);
  });

  const shapes: Readonly<Record<string, (at: number, secondsAgo: number) => object>> = {
    'many users': (at, ago) => task(100, ago, `user${at}@pve`),
    'many guests': (at, ago) => task(1_000 + at, ago),
    'requests to HA': (at, ago) => task(100, ago, 'root@pam', at % 2 === 0 ? 'hamigrate' : 'qmigrate'),
  };
  for (const [shape, taskAt] of Object.entries(shapes)) {
    it(`take linear time for a long list with ${shape} @extended`, async () => {
      async function cpuTimeFor(length: number): Promise<number> {
        const tasks = Array.from({ length }, (_, at) => taskAt(at, 3_000 - (2_900 * at) / length));
        const before = process.cpuUsage();
        expect((await recordsOf(tasks)).emptiedNodes).to.not.be.empty;
        return process.cpuUsage(before).user;
      }
      let inParts = 0;
      for (let part = 0; part < 32; part += 1) inParts += await cpuTimeFor(1_000);

      expect(await cpuTimeFor(32_000)).to.be.below(5 * inParts);
    });
  }
});
