import { programFailure } from './program-failure.ts';

/**
 * Extracts the cause of a failure from a task's log. Proxmox repeats an error several times and ends with a
 * summary, so this module looks for the first occurrence of the error that made the task fail. If that error
 * is generic, such as an exit code, the preceding line is used instead (docs/development/proxmox-api.md
 * §6.6).
 */

/** Lines are truncated, because a guest's hook script may print anything to the log. */
const MAX_LINE_LENGTH = 2_000;
const MAX_CAUSE_LENGTH = 500;

interface Line {
  readonly text: string;
  readonly isError: boolean;
}

/** Returns the cause of a task's failure, or undefined if the log contains no error. */
export function failureCause(log: readonly string[]): string | undefined {
  const lines = log.map(parseLine).filter(({ text }) => text !== '');
  const decisive = decisiveError(lines);
  if (!decisive) return undefined;
  const { index, reason } = decisive;
  const before = outputBefore(lines, index);
  return withDetail(causeOf(reason, before), before).slice(0, MAX_CAUSE_LENGTH);
}

/** Matches what Proxmox puts before the error of a disk copy. It can be as long as a whole entry of the history. */
const COPY_SUMMARY =
  /^(?:storage migration for '\S+' to storage '\S+' failed - )?(?:failed to run insecure migration: )?(?:command '.*pves[mr] .*' failed: )?/;
/** Matches the errors that say only that a copy's programs or ssh have failed. */
const PROGRAMS_FAILED = /^(?:exit code|got signal) \d+$|^Can't connect to destination address/;

function causeOf(reason: string, output: readonly string[]): string {
  const error = reason.replace(COPY_SUMMARY, '');
  if (PROGRAMS_FAILED.test(error))
    return programFailure(output.map((text) => text.replace(/^(?:\[\S+\]|\(\w+\)) +/, ''))) ?? reason;
  return GENERIC_ERROR.test(error) ? (output.findLast(isInformative) ?? reason) : error;
}

function parseLine(line: string): Line {
  const [, error, text = ''] =
    /^(?:\d{4}-\d\d-\d\d \d\d:\d\d:\d\d )?((?:TASK )?ERROR: )?(.*)/.exec(line.slice(0, MAX_LINE_LENGTH)) ??
    [];
  return { text: text.trim(), isError: error !== undefined };
}

const ABORTED = /^migration aborted \(duration [\d:]+\): /;
const SUMMARY = /^migration (?:aborted$|problems$|finished with problems \()/;
const LIVE_FAILURE = 'online migrate failure - ';
/**
 * Matches the errors that leave the guest stopped on the target node. They take precedence over the task's
 * other errors, which only concern the cleanup.
 */
const NOT_RUNNING = /^tunnel replied 'ERR: resume failed|^command '.* (?:pct start|qm resume) \d+/;

function decisiveError(
  lines: readonly Line[],
): { readonly index: number; readonly reason: string } | undefined {
  const errors = lines.flatMap(({ text, isError }, index) => (isError ? [{ index, reason: text }] : []));
  const aborted = errors.find(({ reason }) => ABORTED.test(reason));
  if (aborted) {
    const reason = aborted.reason.replace(ABORTED, '');
    return { reason, index: errors.find((error) => error.reason === reason)?.index ?? aborted.index };
  }
  const live = errors.find(({ reason }) => reason.startsWith(LIVE_FAILURE));
  if (live) return { index: live.index, reason: live.reason.slice(LIVE_FAILURE.length) };
  return (
    errors.find(({ reason }) => NOT_RUNNING.test(reason)) ??
    errors.find(({ reason }) => !SUMMARY.test(reason)) ??
    errors.at(-1)
  );
}

/** Generic errors, whose cause is in the preceding lines. */
const GENERIC_ERROR =
  /^remote command failed with exit code \d+$|^command '.*' failed: exit code \d+$|check log$|aborting$/;
/** Lines that start a new phase. Only the output of the last phase is relevant to the error. */
const PHASE_START =
  /^(?:# |start|found |copying |volume '\S+' is (?:'|on )|\w+ sync '|shutdown |set migration |migration (?:active|status: )|Requesting HA )/;

/** Lines that start the cleanup after a failed copy. Proxmox logs the error only afterwards. */
const CLEANUP_START = /^(?:send\/receive failed|delete previous replication|end replication job with error)/;

/** The lines between the last phase and the error, or its cleanup. */
function outputBefore(lines: readonly Line[], end: number): readonly string[] {
  const phase = lines.findLastIndex(
    ({ text, isError }, index) =>
      index < end && (isError || (PHASE_START.test(text) && !START_FAILED.test(text))),
  );
  const output = lines.slice(phase + 1, end).map(({ text }) => text.replace(/^- /, ''));
  const cleanup = output.findIndex((text) => CLEANUP_START.test(text));
  return cleanup === -1 ? output : output.slice(0, cleanup);
}

/** Matches the last log line of a failed guest start. The actual QEMU or LXC error precedes this line. */
const START_FAILED =
  /^(?:\[\S+\] )?start(?:up for container '\d+' failed$| failed: QEMU exited with code \d+$)/;
/** Lines that report a failure without a reason. */
const UNINFORMATIVE =
  /^(?:run_buffer|lxc_init|lxc_spawn|__lxc_start): |: network script \S+ failed with status \d+$|^(?:WARN: |stopping swtpm )|^resource '\S+' on target node '\S+'$/;

const isInformative = (text: string) => !UNINFORMATIVE.test(text);

function withDetail(cause: string, output: readonly string[]): string {
  if (!START_FAILED.test(cause)) return cause.replace(/:$/, '');
  const detail = output
    .filter((text) => text !== cause)
    .map((text) => text.replace(/^\[\S+\] /, ''))
    .findLast(isInformative);
  return detail === undefined ? cause : `${cause} (${detail})`;
}
