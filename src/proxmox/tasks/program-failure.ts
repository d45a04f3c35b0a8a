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
/** Warnings, such as those about a locale, and the last words of tar and zfs, which only follow from a complaint. */
const NO_CAUSE =
  /^WARN|^\w+: warning: |^tar: (?:Exiting|Error is not rec)|^cannot (?:open|send) .*: (?:dataset does not exist|I\/O error)$|: backup failed$/;

/** Returns the last complaint of the first program that failed by itself, or undefined if no line is clearly the cause. */
export function programFailure(output: readonly string[]): string | undefined {
  let complaint: string | undefined;
  let brokenConnection: string | undefined;
  for (const line of output) {
    if (SSH_DISCONNECTED.test(line)) return line;
    const [, program, end] = PROGRAM_FAILED.exec(line) ?? [];
    if (end === undefined) {
      if (BROKEN_CONNECTION.test(line)) brokenConnection ??= line;
      else if (isComplaint(line) && !NO_SPACE.test(complaint ?? '')) complaint = line;
    } else if (complaint !== undefined) return complaint;
    else if (end.startsWith('exit code ') && brokenConnection === undefined) return undefined;
    else if (!end.startsWith('exit code ') && end !== SIGPIPE) return `${program} failed: ${end}`;
  }
  return complaint ?? brokenConnection;
}

function isComplaint(line: string): boolean {
  return (COMPLAINT.test(line) || PROXMOX_COMPLAINT.test(line)) && !NO_CAUSE.test(line);
}
