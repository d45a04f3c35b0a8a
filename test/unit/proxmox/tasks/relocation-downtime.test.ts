import { expect } from 'chai';
import { relocationDowntime } from '../../../../src/proxmox/tasks/relocation-downtime.ts';

const task = (type: string, starttime: number, endtime: number) => ({
  upid: '',
  node: 'pve1',
  id: '105',
  type,
  starttime,
  endtime,
});

/** The times are those of a move on Proxmox VE 9.2, in seconds. */
const SHUTDOWN = task('vzshutdown', 1_000, 1_007);
const MIGRATED_AT = 1_007;
const START = task('vzstart', 1_018, 1_033);

describe('the downtime of a container that HA has moved', () => {
  it('lasts from the shutdown to the end of the start, ignoring earlier and later tasks', () => {
    const onSource = [task('vzshutdown', 1_200, 1_205), SHUTDOWN, task('vzshutdown', 500, 505)];
    const onTarget = [task('vzstart', 1_100, 1_110), START, task('vzstart', 400, 410)];
    expect(relocationDowntime(MIGRATED_AT, onSource, onTarget)).to.deep.equal({
      type: 'lxc',
      milliseconds: 33_000,
    });
  });

  it('is unknown if the container had been shut down long before its migration', () => {
    expect(relocationDowntime(MIGRATED_AT, [task('vzshutdown', 500, 505)], [START])).to.equal(undefined);
  });

  it('is unknown until the container has started', () => {
    expect(relocationDowntime(MIGRATED_AT, [SHUTDOWN], [])).to.equal(undefined);
  });
});
