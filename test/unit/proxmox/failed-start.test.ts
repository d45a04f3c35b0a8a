import { expect } from 'chai';
import type { TaskEntry } from '../../../src/proxmox/responses/cluster.ts';
import { listFailedStarts } from '../../../src/proxmox/tasks/failed-start.ts';

const BROKEN = 'start failed: QEMU exited with code 1';
const RUNNING = 'VM 101 already running';
const LOCKED = 'VM is locked (snapshot)';

function start(status: string, starttime: number): TaskEntry {
  return { upid: '', node: 'pve1', type: 'qmstart', id: '101', starttime, endtime: starttime, status };
}

describe("a guest's starts on a node", () => {
  const cases: readonly (readonly [readonly string[], 'no failure' | 'a failure' | 'a refusal'])[] = [
    [[BROKEN], 'a failure'],
    [[BROKEN, 'OK'], 'no failure'],
    [['OK', RUNNING], 'no failure'],
    [[BROKEN, RUNNING], 'no failure'],
    [[RUNNING, BROKEN], 'a failure'],
    [['QEMU storage daemon 101 already running with PID 7 (left over process?)'], 'a failure'],
    [['OK', LOCKED], 'a refusal'],
    [[RUNNING, LOCKED], 'a refusal'],
    [['CT is locked (backup)'], 'a refusal'],
    [["can't lock file '/var/lock/qemu-server/lock-101.conf' - got timeout"], 'a refusal'],
    [["can't lock file '/run/lock/lxc/pve-config-101.lock' - got timeout"], 'a refusal'],
    [["can't lock file '/var/lock/pve-manager/pve-storage-local' - got timeout"], 'a failure'],
    [[BROKEN, LOCKED], 'a failure'],
  ];
  for (const [statuses, verdict] of cases)
    it(`are ${verdict} if they end with: ${statuses.join('; ')}`, () => {
      const refusals = listFailedStarts(statuses.map(start)).map(({ isRefused }) => isRefused);
      expect(refusals).to.deep.equal(verdict === 'no failure' ? [] : [verdict === 'a refusal']);
    });

  it('do not include a failed task of another type', () => {
    expect(listFailedStarts([{ ...start('job errors', 0), type: 'vzdump' }])).to.deep.equal([]);
  });
});
