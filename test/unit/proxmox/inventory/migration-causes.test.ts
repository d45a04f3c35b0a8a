import { expect } from 'chai';
import type { TaskEntry } from '../../../../src/proxmox/responses/cluster.ts';
import { formatUpid } from '../../../../src/proxmox/responses/upid.ts';
import { guest, haService, NO_HA } from '../../../support/balancing/cluster-model.ts';
import { migrationsIn } from '../../../support/proxmox-cluster/listed-migrations.ts';

const START_SECONDS = 1_800_000_000;

/** Returns a task of pve1 that starts at this second, and takes five seconds. */
function task(second: number, type: string, vmid: number, user = 'root@pam', status = 'OK'): TaskEntry {
  const starttime = START_SECONDS + second;
  const parts = { node: 'pve1', type, id: String(vmid) };
  const upid = formatUpid({ ...parts, user, pid: 1, processStart: 1, startTime: starttime * 1_000 });
  return { ...parts, upid, starttime, endtime: starttime + 5, status };
}

const request = (second: number, status = 'OK') => task(second, 'hamigrate', 100, 'jane@pve', status);
const move = (second: number, vmid = 100) => task(second, 'qmigrate', vmid);
const consoles = (count: number, second: number) =>
  Array.from({ length: count }, (_, at) => task(second + at, 'vncproxy', 300));

/** HA manages the guests 100 and 101, and keeps them together. Guest 200 is outside HA. */
function listed(tasks: readonly TaskEntry[]): readonly string[] {
  const guests = [100, 101].map((vmid) => guest(vmid, 'pve2', { ha: haService() }));
  const rule = { kind: 'ResourceAffinity', name: 'pair', affinity: 'Positive', vmids: [100, 101] } as const;
  const cluster = { guests: [...guests, guest(200, 'pve2')], ha: { ...NO_HA, rules: [rule] } };
  return migrationsIn(tasks, cluster, (START_SECONDS + 7_200) * 1_000)
    .map(({ vmid, user, cause }) => `${vmid} ${user} ${cause}`)
    .sort();
}

describe('the ended migrations in the task list', () => {
  const requested = '100 jane@pve User';
  const byHa = '100 root@pam Ha';
  const cases: Readonly<Record<string, readonly [readonly TaskEntry[], readonly string[]]>> = {
    "include HA's task if no task has requested it": [[move(0)], [byHa]],
    "list HA's task under the requester's name": [[move(20), request(0)], [requested]],
    "include HA's second task after one request": [
      [request(0), move(20), move(90)],
      [requested, byHa],
    ],
    "include HA's task after a requested migration that failed": [
      [request(0), task(20, 'qmigrate', 100, 'root@pam', 'migration aborted'), move(90)],
      [byHa],
    ],
    "include HA's task after a request that failed": [[request(0, 'exit code 255'), move(20)], [byHa]],
    "include HA's task an hour after a request that HA has ignored": [[request(0), move(3_600)], [byHa]],
    "list a companion under the requester's name": [
      [request(0), move(20), move(20, 101)],
      [requested, '101 jane@pve Companion'],
    ],
    "take root's migration of a guest outside HA for a person's": [[move(0, 200)], ['200 root@pam User']],
    "name no cause for HA's task if a full list may have dropped its request": [
      [move(0), ...consoles(24, 60)],
      ['100 root@pam Unknown'],
    ],
    "name no cause for root's migration of a guest that has been deleted": [
      [move(0, 400), task(60, 'qmdestroy', 400)],
      ['400 root@pam Unknown'],
    ],
    "take root's migration of a guest that neither the token nor HA knows for a person's": [
      [move(0, 400)],
      ['400 root@pam User'],
    ],
    "prefer a guest's own request to a later request for its companion": [
      [request(0), task(5, 'hamigrate', 101, 'joe@pve'), move(20), move(20, 101)],
      [requested, '101 joe@pve User'],
    ],
    "include HA's second task of a companion after one request": [
      [request(0), move(20), move(20, 101), move(90, 101)],
      [requested, '101 jane@pve Companion', '101 root@pam Ha'],
    ],
    "include HA's task if a full list reaches back far enough": [[...consoles(24, 0), move(600)], [byHa]],
  };
  for (const [title, [tasks, expected]] of Object.entries(cases)) {
    it(title, () => {
      expect(listed(tasks)).to.deep.equal(expected);
    });
  }
});
