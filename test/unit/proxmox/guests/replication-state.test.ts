import { expect } from 'chai';
import { NEVER_ABORTED } from '../../../../src/lib/abort.ts';
import { OperatorError } from '../../../../src/lib/errors.ts';
import { findReplicaDoubts } from '../../../../src/proxmox/guests/replication-state.ts';
import { createResponseCache } from '../../../../src/proxmox/guests/response-cache.ts';

const JOB = {
  id: '104-0',
  guest: 104,
  jobnum: 0,
  source: 'pve1',
  target: 'pve2',
  type: 'local',
  vmtype: 'lxc',
};
const SYNCED = { ...JOB, fail_count: 0, last_sync: 1_798_364_815 };

function doubtsFor(respond: () => unknown, targets = ['pve2']) {
  const cache = createResponseCache({ get: async () => ({ data: respond(), proxmoxTime: 0 }) });
  const cached = cache.reader({ now: 0, maxAgeMs: () => 0, signal: NEVER_ABORTED });
  return findReplicaDoubts({ vmid: 104, type: 'lxc', node: 'pve1' }, targets, cached);
}

describe("the state of a guest's replication job", () => {
  const unread = [{ kind: 'Unread', target: 'pve2' }];
  const failing = { kind: 'Failing', target: 'pve2', error: 'out of space' };
  const failed = { fail_count: 1, error: 'out of space' };
  for (const [title, jobs, expected] of [
    ['raises no doubt while the job runs', [{ ...SYNCED, pid: 1494 }], []],
    [
      'is failing after a failed run',
      [{ ...SYNCED, ...failed }],
      [{ ...failing, syncTime: 1_798_364_815_000 }],
    ],
    [
      'has no time if no run has succeeded',
      [{ ...JOB, ...failed, last_sync: 0 }],
      [{ ...failing, syncTime: undefined }],
    ],
    ["is unknown if the node lists only another guest's job", [{ ...SYNCED, guest: 105 }], unread],
    ['is unknown if the job has no count of failures', [JOB], unread],
  ] as const) {
    it(title, async () => {
      expect(await doubtsFor(() => jobs)).to.deep.equal(expected);
    });
  }

  it('is unknown if the endpoint does not respond to this read', async () => {
    const fail = () => {
      throw new OperatorError('Unreachable', 'The endpoint did not respond.');
    };

    expect(await doubtsFor(fail)).to.deep.equal(unread);
  });

  it("raises no doubt while the job points at the guest's own node after HA's recovery", async () => {
    expect(await doubtsFor(() => [], ['pve1'])).to.deep.equal([]);
  });
});
