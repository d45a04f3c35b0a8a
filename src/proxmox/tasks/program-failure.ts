/**
 * Finds the cause of a failed disk copy, replication or SSH connection. Proxmox's error then quotes only a command line,
 * and the cause is among the mixed output of several programs (docs/development/proxmox-api.md §6.6).
 */

/** The line that Proxmox logs after the output of a program that has failed. */
const PROGRAM_FAILED = /^command '([^\s']+).*' failed: (.+)$/;
/** A program gets this signal if it writes to another one that has ended. */
const SIGPIPE = 'got signal 13';
const BROKEN_CONNECTION = /broken pipe|connection (?:reset|closed)|closed by remote host|not responding/i;

/** A complaint begins with its program's name, or says that something went wrong. Progress does neither. */
const COMPLAINT =
  /^[a-z]\w*: |(?:^|\s)(?:[Ee]rror|[Ff]ailed|[Cc]annot|[Cc]an't|[Cc]ould not|[Uu]nable to)(?:[\s:]|\.?$)|: Permission denied/;
/** Proxmox's own errors begin in lower case, unlike the sentences of a login banner, which have such words too. */
const PROXMOX_COMPLAINT = /^(?:no |unsupported |[a-z].* (?:not |is disabled|already exists$))/;
/** Warnings, such as those about a locale, and the last words of tar and zfs, which only follow from a complaint. */
const NO_CAUSE =
  /^WARN|^\w+: warning: |^tar: (?:Exiting|Error is not rec)|^cannot open .*: dataset does not exist$/;

/** Returns the last complaint of the first program that failed by itself, or undefined if no line is clearly the cause. */
export function programFailure(output: readonly string[]): string | undefined {
  let complaint: string | undefined;
  let brokenConnection: string | undefined;
  for (const line of output) {
    const [, program, end] = PROGRAM_FAILED.exec(line) ?? [];
    if (end === undefined) {
      if (BROKEN_CONNECTION.test(line)) brokenConnection ??= line;
      else if ((COMPLAINT.test(line) || PROXMOX_COMPLAINT.test(line)) && !NO_CAUSE.test(line))
        complaint = line;
    } else if (complaint !== undefined) return complaint;
    else if (end.startsWith('exit code ') && brokenConnection === undefined) return undefined;
    else if (!end.startsWith('exit code ') && end !== SIGPIPE) return `${program} failed: ${end}`;
  }
  return complaint ?? brokenConnection;
}
