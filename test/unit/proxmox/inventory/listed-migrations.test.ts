import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import type { TaskEntry } from '../../../../src/proxmox/responses/cluster.ts';
import { formatUpid } from '../../../../src/proxmox/responses/upid.ts';
import { guest, haService, NO_HA } from '../../../support/balancing/cluster-model.ts';
import { migrationsIn } from '../../../support/proxmox-cluster/listed-migrations.ts';

const NOW_SECONDS = 1_800_000_000;

function running(secondsAgo: number, type: string, user = 'root@pam', node = 'pve1'): TaskEntry {
  const starttime = NOW_SECONDS - secondsAgo;
  const parts = { node, type, id: '100' };
  const upid = formatUpid({ ...parts, user, pid: 1, processStart: 1, startTime: starttime * 1_000 });
  return { ...parts, upid, starttime };
}

function ended(...task: Parameters<typeof running>): TaskEntry {
  return { ...running(...task), endtime: NOW_SECONDS - task[0] + 5, status: 'OK' };
}

describe('the requested migrations in the task list', () => {
  const plain = [guest(100, 'pve2')];
  const managed = (node: string, traits = {}) => [guest(100, node, { ha: haService(traits) })];
  const request = (secondsAgo: number) => ended(secondsAgo, 'hamigrate', 'jane@pve');
  const move = ended(90, 'qmigrate');
  /** HA migrates another guest from right after a request of an hour ago. */
  const otherMoveUntil = (secondsAgo: number) => {
    const task = ended(3_590, 'qmigrate');
    return {
      ...task,
      id: '101',
      upid: task.upid.replace(':100:', ':101:'),
      endtime: NOW_SECONDS - secondsAgo,
    };
  };
  const twoManaged = [...managed('pve2'), guest(101, 'pve2', { ha: haService() })];
  const cases: Readonly<Record<string, readonly [readonly TaskEntry[], readonly Guest[], ...string[]]>> = {
    'include a running migration': [[running(9, 'vzmigrate')], plain, 'root@pam pve1 Running'],
    'leave out a failed migration': [[{ ...move, status: 'migration aborted' }], plain],
    'include a migration that has ended with problems after the guest had left': [
      [{ ...move, status: 'migration problems' }],
      plain,
      'root@pam pve1 pve2',
    ],
    'leave out a migration that has ended with problems before the guest could leave': [
      [{ ...move, status: 'migration problems' }],
      [guest(100, 'pve1')],
    ],
    'name each target of a guest that has moved twice': [
      [move, ended(30, 'qmigrate', 'root@pam', 'pve3')],
      plain,
      'root@pam pve1 pve3',
      'root@pam pve3 pve2',
    ],
    "give HA's task to the user who has asked": [[request(99), move], managed('pve2'), 'jane@pve pve1 pve2'],
    "give HA's task to a request that has waited an hour for other migrations off its node": [
      [request(3_600), otherMoveUntil(100), move],
      twoManaged,
      'jane@pve pve1 pve2',
    ],
    "leave out HA's task if its node has been idle since an old request": [
      [request(3_600), otherMoveUntil(3_000), move],
      twoManaged,
    ],
    "leave out HA's own move": [[move], managed('pve2')],
    'include a request that HA has yet to see': [[request(9)], managed('pve1'), 'jane@pve pve1 Running'],
    'include a request that waits for a worker': [
      [request(900)],
      managed('pve1', { state: 'migrate' }),
      'jane@pve pve1 Running',
    ],
    'include a request whose guest has left without a listed task': [
      [request(99)],
      managed('pve2'),
      'jane@pve pve1 pve2',
    ],
    'leave out a request that HA has ignored': [[request(99)], managed('pve1')],
  };

  for (const [title, [tasks, guests, ...expected]] of Object.entries(cases)) {
    it(title, () => {
      const found = migrationsIn(tasks, { guests, ha: NO_HA }, NOW_SECONDS * 1_000)
        .filter(({ cause }) => cause !== 'Ha')
        .map((each) => `${each.user} ${each.source} ${each.state === 'Running' ? each.state : each.target}`);
      expect(found).to.deep.equal(expected);
    });
  }
});
