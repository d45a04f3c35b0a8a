import { expect } from 'chai';
import { evaluateLostResponse } from '../../../../src/migrations/outcome/lost-response.ts';
import { formatUpid } from '../../../../src/proxmox/responses/upid.ts';

const OURS = 'balancer@pve!operator';

/** Returns the running tasks of guest 101, oldest first, from rows such as `hamigrate root@pam`. */
function tasksOf(rows: readonly string[]) {
  return rows.map((row, at) => {
    const [type = '', user = ''] = row.split(' ');
    const names = { node: 'pve1', user, startTime: at * 1_000 };
    const upid = formatUpid({ ...names, pid: at, processStart: at, type, id: '101' });
    return { ...names, upid, vmid: 101, running: true };
  });
}

describe('a request without a response, whose task has not named its target yet,', () => {
  for (const [situation, rows, kind] of [
    ['HA has started its own task for it', [`hamigrate ${OURS}`, 'qmigrate root@pam'], 'Undecided'],
    ['root has migrated the guest before it', ['qmigrate root@pam', `hamigrate ${OURS}`], 'Ended'],
    ['root has asked HA too', [`hamigrate ${OURS}`, 'hamigrate root@pam'], 'Ended'],
    ['another user migrates the guest', [`hamigrate ${OURS}`, 'qmigrate anna@pve'], 'Ended'],
    ['root migrates a guest that HA does not manage', [`qmigrate ${OURS}`, 'qmigrate root@pam'], 'Ended'],
  ] as const) {
    it(`is ${kind} if ${situation}`, () => {
      const newerTasks = tasksOf(rows);
      const ownTask = newerTasks.find(({ user }) => user === OURS);
      const findings = { newerTasks, ownTask, matchesTarget: undefined, waitedMs: 0, quietMs: 0 };
      expect(evaluateLostResponse(findings).kind).to.equal(kind);
    });
  }
});
