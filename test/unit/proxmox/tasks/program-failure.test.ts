import { expect } from 'chai';

import { failureCause } from '../../../../src/proxmox/tasks/failure-cause.ts';

const SSH = "/usr/bin/ssh -e none -o 'BatchMode=yes' root@198.51.100.2";
const IMPORT = `${SSH} -- pvesm import data:vm-100-disk-0 raw+size -`;
const PIPELINE = `command 'set -o pipefail && pvesm export data:vm-100-disk-0 raw+size - | ${IMPORT}' failed: exit code 1`;
const SUMMARY = "storage migration for 'data:vm-100-disk-0' to storage 'data' failed - ";
const INSECURE = `${SUMMARY}failed to run insecure migration: command '${IMPORT}' failed: `;
const NO_CONNECTION = "Can't connect to destination address using public key";

const FULL = "dd: error writing '/data/vm-100-disk-0': No space left on device";
const RESET = 'Read from remote host 198.51.100.2: Connection reset by peer';
const LOST_RECEIVER = "dd: error writing 'standard output': Connection reset by peer";
const PROGRESS = ['198+117 records in', '16777216 bytes (17 MB, 16 MiB) copied, 0.18 s, 89.5 MB/s'];
const BANNER = ['This system is not for public use.', 'WARNING: You cannot expect privacy here.'];
const failed = (program: string, end = 'exit code 1') => `command '${program} -x /data' failed: ${end}`;
const SENDER_STOPPED = failed('dd', 'got signal 13');

/** Builds the log of a migration that ends with the error, after the output of its programs. */
function abortedLog(output: readonly string[], error = SUMMARY + PIPELINE): readonly string[] {
  const lines = [
    "found local volume 'data:vm-100-disk-0' (in current VM config)",
    ...output,
    `ERROR: ${error}`,
    "ERROR: found stale volume copy 'data:vm-100-disk-0' on node 'pve2'",
    `ERROR: migration aborted (duration 00:00:03): ${error}`,
  ];
  return [...lines.map((line) => `2027-01-04 08:51:42 ${line}`), 'TASK ERROR: migration aborted'];
}

/** Each case has the output before the cause, the cause, the output after it, and Proxmox's error. */
const CASES: Readonly<Record<string, readonly [readonly string[], string, readonly string[], string?]>> = {
  'a full directory': [[], FULL, [...PROGRESS, failed('dd'), SENDER_STOPPED]],
  'a full directory behind a login banner': [BANNER, FULL, [failed('dd')]],
  'a thin pool whose new volume is removed again': [
    ['Logical volume "vm-100-disk-0" created.'],
    FULL,
    ['Logical volume "vm-100-disk-0" successfully removed.', failed('dd')],
  ],
  'a full ZFS pool, whose cleanup complains too': [
    [],
    'cannot receive new filesystem stream: out of space',
    ["cannot open 'rpool/subvol-100-disk-0': dataset does not exist", failed('zfs')],
  ],
  'tar, which ends with a summary': [
    [],
    'tar: ./srv/file1: Wrote only 8704 of 10240 bytes',
    ['tar: Exiting with failure status due to previous errors', failed('tar', 'exit code 2')],
  ],
  'an unreadable source, after which the receiver fails too': [
    [],
    "warning: cannot send 'rpool/subvol-100-disk-0@__migration__': Input/output error",
    [failed('zfs'), 'cannot receive new filesystem stream: incomplete stream', failed('zfs')],
  ],
  'a full thin pool whose new volume cannot be removed': [
    [],
    FULL,
    ["lvremove 'pve/vm-100-disk-0' error: Logical volume in use.", failed('dd')],
  ],
  'a ZFS sender that complains about its lost receiver': [
    [],
    "base snapshot 'rpool/vm-100-disk-0@a' doesn't exist",
    [
      "warning: cannot send 'rpool/vm-100-disk-0@b': signal received",
      "cannot send 'rpool/vm-100-disk-0': I/O error",
      failed('zfs'),
    ],
  ],
  'a leftover volume on the target': [[], "volume 'rpool/vm-100-disk-0' already exists", [SENDER_STOPPED]],
  'a leftover file after a complete transfer': [
    PROGRESS,
    "file '/data/vm-100-cloudinit.qcow2' already exists",
    ['send/receive failed, cleaning up snapshot(s)..', 'could not remove source snapshot: busy'],
  ],
  'a storage that is offline on the target': [[], "storage 'data' is not online", [SENDER_STOPPED]],
  'a target without its cluster file system': [
    ['ipcc_send_rec[1] failed: Connection refused'],
    'Unable to load access control list: Connection refused',
    [SENDER_STOPPED],
  ],
  'a broken connection': [
    ['tput: No value for $TERM and no -T specified', ...PROGRESS],
    RESET,
    ['client_loop: send disconnect: Broken pipe', SENDER_STOPPED],
  ],
  'a receiver that has gone without a word': [
    ['perl: warning: Setting locale failed.'],
    LOST_RECEIVER,
    [failed('dd')],
  ],
  'the second disk': [
    [
      'tar: ./run/x: file changed as we read it',
      "volume 'data:vm-100-disk-1' is 'data:vm-100-disk-1' on the target",
    ],
    LOST_RECEIVER,
    [SENDER_STOPPED],
  ],
  'a replication': [
    [
      'start replication job',
      'unable to freeze guest fs - timeout',
      "incremental sync 'data:vm-100-disk-0' (a => b)",
    ],
    LOST_RECEIVER,
    [failed('zfs', 'got signal 13'), `end replication job with error: ${PIPELINE}`],
    PIPELINE,
  ],
  'a stopped sshd': [
    [`# ${SSH} /bin/true`],
    'ssh: connect to host 198.51.100.2 port 22: Connection refused',
    [],
    NO_CONNECTION,
  ],
  'a changed host key': [
    [`# ${SSH} /bin/true`, 'Please contact your system administrator.'],
    'Host key verification failed.',
    [],
    NO_CONNECTION,
  ],
  'a rejected key': [BANNER, 'root@198.51.100.2: Permission denied (publickey).', [], NO_CONNECTION],
};

describe('the cause of a failed copy, replication or SSH connection', () => {
  for (const [title, [before, cause, after, error]] of Object.entries(CASES)) {
    it(`is the complaint of the first program that failed, for ${title}`, () => {
      expect(failureCause(abortedLog([...before, cause, ...after], error))).to.equal(cause);
    });
  }

  it("is the receiver's complaint in an insecure migration, which logs the sender's broken connection first", () => {
    const sender = [LOST_RECEIVER, failed('dd')];
    const receiver = [FULL, failed('dd')].map((line) => `[pve2] ${line}`);
    expect(failureCause(abortedLog([...sender, ...receiver], `${INSECURE}exit code 1`))).to.equal(FULL);
  });

  for (const [title, receiver, cause] of [
    ['complaint', [FULL, failed('dd')], FULL],
    ['signal', [failed('dd', 'got signal 9')], 'dd failed: got signal 9'],
  ] as const) {
    it(`is the receiver's ${title} in an insecure migration whose sender aborts after its broken connection`, () => {
      const sender = ['internal error: Connection reset by peer', failed('zfs', 'got signal 6')];
      const output = [...sender, ...receiver.map((line) => `[pve2] ${line}`)];
      expect(failureCause(abortedLog(output, `${INSECURE}exit code 1`))).to.equal(cause);
    });
  }

  it("is the target's complaint if it cannot prepare a replication", () => {
    const cause = "storage 'data' is not available on node 'pve2'";
    const error = `command '${SSH} -- pvesr prepare-local-job 100-0' failed: exit code 255`;
    const output = [`(remote_prepare_local_job) ${cause}`, `end replication job with error: ${error}`];
    expect(failureCause(abortedLog(output, error))).to.equal(cause);
  });

  it('is the signal of a program that dies silently', () => {
    const output = [...PROGRESS, failed('dd', 'got signal 9'), 'cannot receive: incomplete stream'];
    expect(failureCause(abortedLog(output))).to.equal('dd failed: got signal 9');
  });

  for (const [summary, cause] of [
    [
      SUMMARY,
      "zfs error: cannot create snapshot 'rpool/vm-100-disk-0@__migration__': dataset already exists",
    ],
    [INSECURE, 'failed to connect to tunnel at 198.51.100.2:60000'],
  ] as const) {
    it(`is Proxmox's own error without its summary, if that says "${cause.slice(0, 17)}"`, () => {
      expect(failureCause(abortedLog([RESET], summary + cause))).to.equal(cause);
    });
  }

  for (const [title, output] of Object.entries({
    'only progress and a banner': [...BANNER, ...PROGRESS, SENDER_STOPPED],
    'a volume that is imported under another name': [
      "file '/data/vm-100-disk-0' already exists - importing with a different name",
      SENDER_STOPPED,
    ],
    "only a cleanup's warning about the missing image": [
      "disk image '/data/vm-100-disk-0' does not exist",
      SENDER_STOPPED,
    ],
    'a first failure without a complaint': [
      failed('zfs'),
      'cannot receive: incomplete stream',
      failed('zfs'),
    ],
  })) {
    it(`is Proxmox's whole error if the output has ${title}`, () => {
      expect(failureCause(abortedLog(output))).to.equal(SUMMARY + PIPELINE);
    });
  }
});
