import { expect } from 'chai';
import { readRestarts } from '../../../../src/proxmox/nodes/restart.ts';
import type { ProxmoxReader } from '../../../../src/proxmox/responses/reader.ts';
import { bind } from '../../../../src/proxmox/responses/reader.ts';

const BOOT = 1_767_250_800;

function task(type: string, id: string, seconds: number, user: string): object {
  const starttime = BOOT + seconds;
  const upid = `UPID:pve3:0000AAAA:00000001:${starttime.toString(16).toUpperCase()}:${type}:${id}:${user}:`;
  return { upid, node: 'pve3', type, id, user, starttime, endtime: starttime + 1, status: 'OK' };
}

async function restartAfter(tasks: readonly object[]) {
  const reader: ProxmoxReader = {
    get: async (_path, { typefilter, vmid } = {}) => ({
      proxmoxTime: (BOOT + 500) * 1_000,
      data: tasks.filter(
        (each) =>
          (typefilter === undefined || ('type' in each && each.type === typefilter)) &&
          (vmid === undefined || ('id' in each && each.id === String(vmid))),
      ),
    }),
  };
  const guests = [{ node: 'pve3', vmid: 901, type: 'qemu' }] as const;
  const asked = { node: 'pve3', guests, since: (BOOT - 120) * 1_000 };
  const found = await readRestarts(bind(reader, new AbortController().signal), asked);
  return found.get(901);
}

describe('a guest that a user tried to stop just before the reboot', () => {
  for (const [status, kind] of [
    ['OK', 'LeftAlone'],
    ['VM quit/powerdown failed - got timeout', 'Down'],
  ]) {
    it(`is ${kind} if the task ended with '${status}'`, async () => {
      const stop = { ...task('qmshutdown', '901', -60, 'anna@pam'), status };
      expect(await restartAfter([stop])).to.deep.equal({ kind });
      expect(await restartAfter([stop, task('stopall', '', 2, 'root@pam')])).to.deep.equal({ kind });
    });
  }
});

describe('a guest that a user has restored or rolled back', () => {
  const SHUTDOWN = [task('stopall', '', 2, 'root@pam'), task('qmshutdown', '901', 3, 'root@pam')];
  const failedStart = (seconds: number) => ({
    ...task('qmstart', '901', seconds, 'root@pam'),
    status: 'locked',
  });

  for (const [situation, tasks, kind] of [
    ['before its first start', [task('qmrestore', '901', 200, 'anna@pam')], 'LeftAlone'],
    ['after a failed start', [failedStart(150), task('qmrollback', '901', 200, 'anna@pam')], 'LeftAlone'],
    [
      'just before a start failed',
      [task('qmrestore', '901', 200, 'anna@pam'), failedStart(201)],
      'LeftAlone',
    ],
    ['before its node shut it down', [task('qmrollback', '901', -60, 'anna@pam')], 'Down'],
  ] as const)
    it(`is ${kind} if that was ${situation}`, async () =>
      expect(await restartAfter([...SHUTDOWN, ...tasks])).to.deep.equal({ kind }));
});

describe('a guest that a reboot shut down and that runs again', () => {
  it('is left alone if its last start has failed only because it was running', async () => {
    const tasks = [
      task('stopall', '', 2, 'root@pam'),
      task('qmstart', '901', 151, 'root@pam'),
      { ...task('qmstart', '901', 200, 'root@pam'), status: 'VM 901 already running' },
    ];
    expect(await restartAfter(tasks)).to.deep.equal({ kind: 'LeftAlone' });
  });

  it('is left alone when a user then stops all guests of the node', async () => {
    const tasks = [
      task('stopall', '', 2, 'root@pam'),
      task('qmshutdown', '901', 3, 'root@pam'),
      task('startall', '', 150, 'root@pam'),
      task('qmstart', '901', 151, 'root@pam'),
      task('stopall', '', 300, 'anna@pam'),
      task('qmshutdown', '901', 301, 'anna@pam'),
    ];
    expect(await restartAfter(tasks)).to.deep.equal({ kind: 'LeftAlone' });
  });
});
