/**
 * Finds the cause of a failed disk copy, replication or SSH connection. Proxmox's error then quotes only a command line,
 * and the cause is among the mixed output of several programs (docs/development/proxmox-api.md §6.6).
 */

/** The line that Proxmox logs after the output of a program that has failed. */
const PROGRAM_FAILED = /^command '([^\s']+) .*' failed: (.+)$/;
/** A program gets this signal if it writes to another one that has ended. */
const SIGPIPE = 'got signal 13';
/** What a sender says if its receiver or the connection has gone. */
const BROKEN_CONNECTION = /broken pipe|connection (?:reset|closed)|signal received/i;
/** What ssh says if it loses the connection. A receiver that fails ends it in order, so any earlier complaint was noise. */
const SSH_DISCONNECTED = /^Read from remote host |^client_loop: |closed by remote host|not responding/;
/** A lack of space explains whatever its program says afterwards, such as that it cannot clean up. */
const NO_SPACE = /no space|out of space|free space|quota exceeded/i;

/** A complaint begins with its program's name, or says that something went wrong. Progress does neither. */
const COMPLAINT =
  /^[a-z]\w*: |(?:^|\s)(?:[Ee]rror|[Ff]ailed|[Cc]annot|[Cc]an't|[Cc]ould not|[Uu]nable to)(?:[\s:]|\.?$)|: Permission denied/;
/** Proxmox's own errors begin in lower case, unlike the sentences of a login banner, which have such words too. */
const PROXMOX_COMPLAINT = /^(?:not? |unsupported |[a-z].* (?:not |doesn't |is disabled|already exists$))/;
/** Perl ends an error of its own with the place, and LVM ends one with `not found`. */
const COMPLAINT_END = / at \S+ line \d+\.$| not found$/;
/** Warnings, such as those about a locale, and the last words of tar and zfs, which only follow from a complaint. */
const NO_CAUSE =
  /^WARN|^\w+: warning: |^tar: (?:Exiting|Error is not rec)|^cannot (?:open|send) .*: (?:dataset does not exist|I\/O error)$|: backup failed$/;
/** What LVM and Proxmox's cleanup say about a volume group or an image that an earlier error has left missing. */
const CONSEQUENCE = /^Cannot process volume group |^disk image '.*' does not exist$/;

/** Returns the last complaint of the first program that failed by itself, or undefined if no line is clearly the cause. */
export function programFailure(output: readonly string[]): string | undefined {
  let complaint: string | undefined;
  let brokenConnection: string | undefined;
  let hasLostReceiver = false;
  for (const line of output) {
    if (SSH_DISCONNECTED.test(line)) return line;
    const [, program, end] = PROGRAM_FAILED.exec(line) ?? [];
    if (end === undefined) {
      if (BROKEN_CONNECTION.test(line)) {
        brokenConnection ??= line;
        hasLostReceiver = true;
      } else if (isComplaint(line) && !NO_SPACE.test(complaint ?? '')) complaint = line;
    } else if (complaint !== undefined) return complaint;
    // A sender that has lost its receiver may end in any way, even with an abort.
    else if (hasLostReceiver || end === SIGPIPE) hasLostReceiver = false;
    else if (!end.startsWith('exit code ')) return `${program} failed: ${end}`;
    else if (brokenConnection === undefined) return undefined;
  }
  return complaint ?? brokenConnection;
}

function isComplaint(line: string): boolean {
  if (NO_CAUSE.test(line) || CONSEQUENCE.test(line)) return false;
  return COMPLAINT.test(line) || PROXMOX_COMPLAINT.test(line) || COMPLAINT_END.test(line);
}
