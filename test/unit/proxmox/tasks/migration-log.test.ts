import { expect } from 'chai';
import {
  diskJobsOf,
  type GuestImpact,
  impactOf,
  progressOf,
} from '../../../../src/proxmox/tasks/migration-log.ts';

const sent = (gib: number) => `migration active, transferred ${gib} GiB of 32.0 GiB VM-state, 34.5 MiB/s`;
const outpaced = (gib: number) => `${sent(gib)}, VM dirties lots of memory: 90.0 MiB/s`;
const raised = (limitMs: number) => `auto-increased downtime to continue migration: ${limitMs} ms`;
const FINISHED = 'migration finished successfully (duration 00:01:05)';

const CASES: Readonly<Record<string, readonly [readonly string[], GuestImpact]>> = {
  'no impact for a burst of writes in the first pass': [[outpaced(10)], {}],
  'no impact for a second pass that copies faster than the VM writes': [[sent(40.6)], {}],
  'no convergence for a second pass in which the VM writes faster than the copy': [
    [outpaced(40.6)],
    { notConverging: true },
  ],
  'no convergence for a tenth pass': [[sent(320)], { notConverging: true }],
  'only the allowed downtime after one doubling of the limit': [
    [sent(32), raised(200)],
    { allowedDowntimeMs: 200 },
  ],
  'no convergence after many doublings of the limit, even if little memory was copied': [
    [raised(6_400), raised(12_800), sent(9)],
    { notConverging: true, allowedDowntimeMs: 12_800 },
  ],
  'the allowed downtime of a high migrate_downtime': [
    ['migration downtime limit: 5000 ms', sent(1)],
    { allowedDowntimeMs: 5_000 },
  ],
  "a VM's pause as its downtime": [
    ['average migration speed: 1.0 GiB/s - downtime 45 ms', FINISHED],
    { downtime: { type: 'qemu', milliseconds: 45 } },
  ],
  'the whole duration as the downtime of a restarted container': [
    ['start container on target node', FINISHED],
    { downtime: { type: 'lxc', milliseconds: 65_000 } },
  ],
  'no downtime for a stopped guest': [[FINISHED], {}],
  'no impact for the progress of a disk copy': [
    ['drive-scsi0: transferred 99.0 GiB of 10.0 GiB (100.00%) in 9s'],
    {},
  ],
  'no impact for a limit that is too large for the status': [[raised(1e20)], {}],
};

describe('the log of a migration', () => {
  for (const [title, [lines, impact]] of Object.entries(CASES)) {
    it(`shows ${title}`, () => {
      expect(impactOf(lines.map((line) => `2026-01-01 12:00:00 ${line}`))).to.deep.equal(impact);
    });
  }

  it("has each disk's job in both spellings, and counts neither a job as memory nor memory as a job", () => {
    const jobs = [
      'drive-efidisk0: transferred 528.0 KiB of 528.0 KiB (100.00%) in 0s, ready',
      'mirror-virtio0: transferred 0.0 B of 64.0 MiB (0.00%) in 0s',
    ];
    expect(diskJobsOf([...jobs, 'mirror-virtio0: Completing block job...', sent(1)])).to.deep.equal([
      { id: 'drive-efidisk0', sentBytes: 528 * 1024, totalBytes: 528 * 1024 },
      { id: 'mirror-virtio0', sentBytes: 0, totalBytes: 64 * 1024 ** 2 },
    ]);
    expect(progressOf(jobs)).to.equal(undefined);
  });

  it('shows 100 % only once the memory is copied', () => {
    expect(progressOf([sent(33)])).to.equal(99);
    expect(progressOf([sent(33), 'migration status: completed'])).to.equal(100);
  });
});
