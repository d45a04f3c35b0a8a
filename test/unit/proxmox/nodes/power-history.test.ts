import { expect } from 'chai';
import { isShutDown, readPower, wasShutDown } from '../../../../src/proxmox/nodes/shutdowns.ts';
import { listedBootTime } from '../../../../src/proxmox/responses/node-status.ts';
import { bind } from '../../../../src/proxmox/responses/reader.ts';

const NOW = 1_767_250_800;
const STATUS = {
  uptime: 100,
  cpu: 0,
  loadavg: ['0', '0', '0'],
  pveversion: 'pve-manager/9.0.3/025864202ebb6109',
  cpuinfo: { cpus: 4, cores: 4, sockets: 1 },
  memory: { total: 8, used: 4, free: 4 },
};

/** Answers for pve3, on which the user has stopped all guests five minutes ago. */
function readerAfterBulkStop(user: string, ...laterTasks: readonly object[]) {
  const starttime = NOW - 300;
  const upid = `UPID:pve3:0000AAAA:00000001:${starttime.toString(16).toUpperCase()}:stopall::${user}:`;
  const task = {
    upid,
    node: 'pve3',
    type: 'stopall',
    id: '',
    user,
    starttime,
    endtime: NOW - 280,
    status: 'OK',
  };
  const get = async (path: string) => ({
    proxmoxTime: NOW * 1_000,
    data: path.endsWith('/status') ? STATUS : [task, ...laterTasks.map((later) => ({ ...task, ...later }))],
  });
  return bind({ get }, new AbortController().signal);
}

describe("a node's boots and shutdowns", () => {
  it("count root's bulk stop as a shutdown, whether the node is up or offline", async () => {
    const reader = readerAfterBulkStop('root@pam');
    expect(await readPower(reader, 'pve3', 0)).to.deep.equal({
      proxmoxTime: NOW * 1_000,
      bootTime: (NOW - 100) * 1_000,
      shutdowns: [{ startTime: (NOW - 300) * 1_000, endTime: (NOW - 280) * 1_000 }],
    });
    expect(await wasShutDown(reader, 'pve3', 0)).to.equal(true);
  });

  it("do not count another user's bulk stop, so that a reset after it is still a reset", async () => {
    const reader = readerAfterBulkStop('anna@pam');
    expect((await readPower(reader, 'pve3', 0)).shutdowns).to.deep.equal([]);
    expect(await wasShutDown(reader, 'pve3', 0)).to.equal(false);
  });

  for (const [sequel, task, isOrderly] of [
    ["a guest's shutdown", { type: 'qmshutdown', starttime: NOW - 290 }, true],
    ['a boot', { type: 'startall', starttime: NOW - 290 }, false],
    ["a guest's start", { type: 'qmstart', starttime: NOW - 200 }, false],
    ["another node's boot", { type: 'startall', starttime: NOW, node: 'pve2' }, true],
  ] as const) {
    it(`${isOrderly ? 'explain' : 'do not explain'} an outage by a shutdown that ${sequel} has followed`, async () => {
      expect(await isShutDown(readerAfterBulkStop('root@pam', task), 'pve3')).to.equal(isOrderly);
    });
  }

  it('explain an outage by a shutdown after an earlier boot', async () => {
    const reader = readerAfterBulkStop('root@pam', { type: 'startall', starttime: NOW - 3_600 });
    expect(await isShutDown(reader, 'pve3')).to.equal(true);
  });

  it('show no boot for a node whose statistics have no uptime', () => {
    expect(listedBootTime(0, 500_000)).to.equal(undefined);
    expect(listedBootTime(100, 500_000)).to.equal(400_000);
  });
});
