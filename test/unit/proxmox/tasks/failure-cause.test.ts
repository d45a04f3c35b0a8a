import { expect } from 'chai';
import fc from 'fast-check';

import { failureCause } from '../../../../src/proxmox/tasks/failure-cause.ts';

const SSH =
  "/usr/bin/ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=pve2' -o 'UserKnownHostsFile=/etc/pve/nodes/pve2/ssh_known_hosts' -o 'GlobalKnownHostsFile=none' root@198.51.100.12";

/** Builds a migration log as PVE writes it, with a timestamp on every line but the last. */
function migrationLog(exitStatus: string, ...lines: readonly string[]): readonly string[] {
  return [...lines.map((line) => `2025-11-22 11:59:18 ${line}`), `TASK ERROR: ${exitStatus}`];
}

function live(...lines: readonly string[]): readonly string[] {
  return migrationLog(
    'migration problems',
    'conntrack state migration not supported or disabled, active connections might get dropped',
    "starting migration of VM 105 to node 'pve2' (198.51.100.12)",
    "starting VM 105 on remote node 'pve2'",
    ...lines,
    'aborting phase 2 - cleanup resources',
    'migrate_cancel',
    'ERROR: migration finished with problems (duration 00:00:06)',
  );
}

const CASES: readonly (readonly [string, readonly string[], string | undefined])[] = [
  [
    'a failed check before the migration',
    migrationLog(
      'migration aborted',
      "ERROR: migration aborted (duration 00:00:00): can't migrate VM which uses local devices: hostpci0",
    ),
    "can't migrate VM which uses local devices: hostpci0",
  ],
  [
    'a disk that cannot be migrated',
    migrationLog(
      'migration aborted',
      "starting migration of VM 105 to node 'pve2' (198.51.100.12)",
      "found local disk 'local-lvm:vm-105-disk-0' (attached)",
      "can't migrate local disk 'local:iso/debian.iso': local cdrom image",
      "ERROR: Problem found while scanning volumes - can't migrate VM - check log",
      'aborting phase 1 - cleanup resources',
      "ERROR: migration aborted (duration 00:00:01): Problem found while scanning volumes - can't migrate VM - check log",
    ),
    "can't migrate local disk 'local:iso/debian.iso': local cdrom image",
  ],
  [
    'an aborted disk copy that is followed by a cleanup error',
    migrationLog(
      'migration aborted',
      "ERROR: storage migration for 'zfs:subvol-200-disk-0' to storage 'zfs' failed - out of space",
      'aborting phase 1 - cleanup resources',
      "ERROR: found stale volume copy 'zfs:subvol-200-disk-0' on node 'pve2'",
      'start final cleanup',
      'start container on source node',
      "ERROR: migration aborted (duration 00:01:12): storage migration for 'zfs:subvol-200-disk-0' to storage 'zfs' failed - out of space",
    ),
    'out of space',
  ],
  [
    'an older QEMU on the target',
    live(
      "[pve2] Installed QEMU version '9.2.0' is too old to run machine type 'pc-i440fx-10.1+pve0', please upgrade node 'pve2'",
      'ERROR: online migrate failure - remote command failed with exit code 255',
    ),
    "[pve2] Installed QEMU version '9.2.0' is too old to run machine type 'pc-i440fx-10.1+pve0', please upgrade node 'pve2'",
  ],
  [
    'too few CPUs on the target',
    live(
      '[pve2] MAX 4 vcpus allowed per VM on this node',
      'ERROR: online migrate failure - remote command failed with exit code 255',
    ),
    '[pve2] MAX 4 vcpus allowed per VM on this node',
  ],
  [
    'a QEMU start that fails without a reason',
    live(
      '[pve2] start failed: QEMU exited with code 1',
      'ERROR: online migrate failure - remote command failed with exit code 255',
    ),
    '[pve2] start failed: QEMU exited with code 1',
  ],
  [
    "a bridge that is missing on a VM's target",
    live(
      "[pve2] bridge 'vmbr9' does not exist",
      '[pve2] kvm: -netdev type=tap,id=net0: network script /usr/libexec/qemu-server/pve-bridge failed with status 512',
      '[pve2] start failed: QEMU exited with code 1',
      'ERROR: online migrate failure - remote command failed with exit code 255',
    ),
    "[pve2] start failed: QEMU exited with code 1 (bridge 'vmbr9' does not exist)",
  ],
  [
    'a remote command that fails without output',
    live('ERROR: online migrate failure - remote command failed with exit code 255'),
    'remote command failed with exit code 255',
  ],
  [
    'an interrupted memory transfer',
    live(
      'start migrate command to unix:/run/qemu-server/105.migrate',
      'migration active, transferred 1.1 GiB of 16.0 GiB VM-state, 1.1 GiB/s',
      'migration status error: failed - Unable to write to socket: Broken pipe',
      'ERROR: online migrate failure - aborting',
    ),
    'migration status error: failed - Unable to write to socket: Broken pipe',
  ],
  [
    'a live migration that names its error',
    live('ERROR: online migrate failure - VM 105 qmp command failed - no space'),
    'VM 105 qmp command failed - no space',
  ],
  [
    'a VM that stays paused',
    migrationLog(
      'migration problems',
      'migration status: completed',
      "ERROR: tunnel replied 'ERR: resume failed - VM 105 not running' to command 'resume 105'",
      'ERROR: stopping vm failed - got timeout',
      'ERROR: migration finished with problems (duration 00:00:40)',
    ),
    "tunnel replied 'ERR: resume failed - VM 105 not running' to command 'resume 105'",
  ],
  [
    "a bridge that is missing on a container's target",
    migrationLog(
      'migration problems',
      "ERROR: removing local copy of 'zfs:subvol-200-disk-0' failed - dataset is busy",
      'start final cleanup',
      'start container on target node',
      `# ${SSH} pct start 200`,
      'run_buffer: 571 Script exited with status 2',
      'lxc_create_network_priv: 3466 No such device - Failed to create network device',
      'lxc_spawn: 1840 Failed to create the network',
      '__lxc_start: 2107 Failed to spawn container "200"',
      "startup for container '200' failed",
      `ERROR: command '${SSH} pct start 200' failed: exit code 255`,
      'ERROR: migration finished with problems (duration 00:00:09)',
    ),
    "startup for container '200' failed (lxc_create_network_priv: 3466 No such device - Failed to create network device)",
  ],
  [
    'a failing hook script',
    migrationLog(
      'migration problems',
      'start container on target node',
      `# ${SSH} pct start 200`,
      "hookscript error for 200 on pre-start: command '/var/lib/vz/snippets/hook.pl 200 pre-start' failed: exit code 1 ",
      `ERROR: command '${SSH} pct start 200' failed: exit code 255`,
      'ERROR: migration finished with problems (duration 00:00:09)',
    ),
    "hookscript error for 200 on pre-start: command '/var/lib/vz/snippets/hook.pl 200 pre-start' failed: exit code 1",
  ],
  [
    'a conflict with an HA rule',
    [
      'Requesting HA migration for VM 105 to node pve2',
      "cannot migrate resource 'vm:105' to node 'pve2':",
      '',
      "- resource 'vm:106' on target node 'pve2' in negative affinity with resource 'vm:105'",
      '',
      "TASK ERROR: command 'ha-manager migrate vm:105 pve2' failed: exit code 255",
    ],
    "resource 'vm:106' on target node 'pve2' in negative affinity with resource 'vm:105'",
  ],
  [
    'a conflict with an HA rule that the log does not name',
    [
      'Requesting HA migration for VM 105 to node pve2',
      "cannot migrate resource 'vm:105' to node 'pve2':",
      '',
      "- resource 'vm:105' on target node 'pve2'",
      "TASK ERROR: command 'ha-manager migrate vm:105 pve2' failed: exit code 255",
    ],
    "cannot migrate resource 'vm:105' to node 'pve2'",
  ],
  [
    'a lock that another migration has',
    ["TASK ERROR: can't lock file '/var/lock/pve-manager/pve-migrate-105' - got timeout"],
    "can't lock file '/var/lock/pve-manager/pve-migrate-105' - got timeout",
  ],
  [
    'a failed VM start by HA',
    [
      'task started by HA resource agent',
      "kvm: cannot set up guest memory 'pc.ram': Cannot allocate memory",
      'TASK ERROR: start failed: QEMU exited with code 1',
    ],
    "start failed: QEMU exited with code 1 (kvm: cannot set up guest memory 'pc.ram': Cannot allocate memory)",
  ],
  ['no error', ['no content'], undefined],
  ['only the exit status', ['TASK ERROR: migration problems'], 'migration problems'],
];

describe('the cause of a failed task', () => {
  for (const [what, log, cause] of CASES) {
    it(`is ${cause === undefined ? 'unknown for' : 'extracted from'} a log that shows ${what}`, () => {
      expect(failureCause(log)).to.equal(cause);
    });
  }

  it('is undefined or one line of at most 500 characters, whatever the log contains', () => {
    const fragment = fc.constantFrom(
      'ERROR: ',
      'TASK ERROR: ',
      "command '",
      "' failed: exit code 1",
      'start failed: QEMU exited with code 1',
      '[pve2] ',
      ' ',
      '1',
      'check log',
    );
    const line = fc.array(fc.oneof(fragment, fc.string()), { maxLength: 8 }).map((parts) => parts.join(''));
    fc.assert(
      fc.property(fc.array(line, { maxLength: 20 }), (log) => {
        const cause = failureCause(log);
        expect(cause === undefined || (cause.length <= 500 && !cause.includes('\n'))).to.equal(true);
      }),
    );
  });

  it('is found even if the log has lines of a megabyte', () => {
    const long = ["command '", ' pct start 1', 'failed: exit code 1', '- ', '[', 'a: network script '].map(
      (part) => `ERROR: ${part.repeat(Math.ceil(1_000_000 / part.length))}`,
    );
    const log = [...long, "ERROR: migration aborted (duration 00:00:00): can't migrate"];
    expect(failureCause(log)).to.equal("can't migrate");
  });
});
