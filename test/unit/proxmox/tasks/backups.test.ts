import { expect } from 'chai';
import { backupStateOf } from '../../../../src/proxmox/tasks/backups.ts';

const NOW_SECONDS = 1_800_000_000;

function stateOf(...agesInHours: readonly number[]) {
  const tasks = agesInHours.map((hours) => ({
    upid: `UPID:${hours}`,
    node: 'pve1',
    type: 'vzdump',
    id: '',
    starttime: NOW_SECONDS - hours * 3_600,
  }));
  return backupStateOf(tasks, NOW_SECONDS * 1_000);
}

describe("the state of a node's backups", () => {
  it('is Hung after a day, but Running while a younger backup runs beside the hung one', () => {
    expect(stateOf(25)).to.equal('Hung');
    expect(stateOf(25, 1)).to.equal('Running');
  });
});
