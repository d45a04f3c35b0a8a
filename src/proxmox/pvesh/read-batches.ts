import { setImmediate } from 'node:timers/promises';
import { orAborted, whenAborted } from '../../lib/abort.ts';
import type { Clock } from '../../lib/clock.ts';
import { getOrCreate } from '../../lib/collections.ts';
import { createConcurrencyLimit } from '../client/concurrency-limit.ts';
import { runScript, type ScriptOutcome, type ScriptResult, type ScriptTarget } from './node-script.ts';
import { commandLine, type NodeShell } from './node-shell.ts';

/** A read-only `pvesh` call, or a call of `diff`. */
interface PveshRead extends ScriptTarget {
  /** The arguments to `pvesh`, or the whole command line if it begins with `diff`. */
  readonly args: readonly string[];
}

interface WaitingRead extends PveshRead {
  readonly signal: AbortSignal;
  readonly end: PromiseWithResolvers<ScriptOutcome>;
}

/** This batch size keeps a batch's output well below the output limit of one process. */
const MAX_BATCH_SIZE = 50;
/**
 * The maximum number of concurrent batches per endpoint. sshd allows ten sessions per connection, and write
 * requests use up to three of them.
 */
const MAX_CONCURRENT_BATCHES = 5;
/** The time allowed for the SSH login and for loading the Perl modules of the Proxmox API. */
const START_TIMEOUT_SECONDS = 30;

/** Batches concurrent reads into one script per node, because most of a read's cost is startup. */
export function createReadBatches(shell: NodeShell, clock: Clock) {
  const queues = new Map<string, ReturnType<typeof createQueue>>();
  return async (read: PveshRead, signal: AbortSignal): Promise<ScriptOutcome> => {
    const queue = getOrCreate(queues, read.endpoint, () => createQueue(shell, clock));
    return await orAborted(queue(read, signal), signal);
  };
}

/** Creates the read queue of one endpoint. */
function createQueue(shell: NodeShell, clock: Clock) {
  const limited = createConcurrencyLimit(MAX_CONCURRENT_BATCHES, 0);
  const waiting = new Set<WaitingRead>();

  async function runNext(): Promise<void> {
    // Wait one turn of the event loop, so that concurrent reads join the batch.
    await setImmediate();
    for (const read of waiting) if (read.signal.aborted) waiting.delete(read);
    const wanted = [...waiting];
    const batch = wanted.filter(({ node }) => node?.name === wanted[0]?.node?.name).slice(0, MAX_BATCH_SIZE);
    for (const read of batch) waiting.delete(read);
    const [first] = batch;
    if (!first) return;
    try {
      const outcomeAt = await run(shell, clock, first, batch);
      for (const [index, { end }] of batch.entries()) end.resolve(outcomeAt(index));
    } catch (error) {
      for (const { end } of batch) end.reject(error);
    }
  }

  return (read: PveshRead, signal: AbortSignal): Promise<ScriptOutcome> => {
    const end = Promise.withResolvers<ScriptOutcome>();
    waiting.add({ ...read, signal, end });
    void limited(runNext);
    return end.promise;
  };
}

/** Runs a batch, and aborts it once all of its callers have aborted. */
async function run(
  shell: NodeShell,
  clock: Clock,
  target: ScriptTarget,
  batch: readonly WaitingRead[],
): Promise<(index: number) => ScriptOutcome> {
  const batchAbort = new AbortController();
  let wanted = batch.length;
  const removeListeners = batch.map(({ signal }) =>
    whenAborted(signal, () => {
      wanted -= 1;
      if (wanted === 0) batchAbort.abort();
    }),
  );
  const seconds =
    START_TIMEOUT_SECONDS + READ_TIMEOUT_SECONDS * Math.ceil(batch.length / MAX_CONCURRENT_READS);
  const timeout = { clock, milliseconds: seconds * 1_000 };
  try {
    const end = await runScript(shell, target, readScript(batch), timeout, batchAbort.signal);
    if (end.kind === 'NotRun') return () => end;
    const results = readResults(end.kind === 'Ended' ? end.result.stdout : end.stdout);
    return (index) => {
      const result = results.get(index);
      if (result) return { kind: 'Ended', result };
      if (end.kind === 'CutOff') return end;
      // This read has no result, so return the whole script's stderr. It shows the cause, such as a failed
      // SSH connection.
      return { kind: 'Ended', result: { ...end.result, stdout: '', exitCode: end.result.exitCode || 255 } };
    };
  } finally {
    for (const remove of removeListeners) remove();
  }
}

/** The timeout of one read. It equals the time that pveproxy waits for another node. */
const READ_TIMEOUT_SECONDS = 30;
/** The concurrency within a batch. It equals the number of pveproxy workers. */
const MAX_CONCURRENT_READS = 3;

/**
 * The Perl program that runs a batch. `pvesh` needs a second of CPU time to load the API but only
 * milliseconds to respond. So the program loads the API once and forks for each call, like pvedaemon. If the
 * API fails to load, each call runs its own `pvesh`. The program runs under `nice` to give guests priority.
 *
 * It prints one line per call: index, exit code, time, and stdout and stderr in Base64.
 */
const PROGRAM = `use strict;
use MIME::Base64 "encode_base64";
use POSIX ":sys_wait_h";

my @calls;
while (@ARGV) { my $words = shift; push @calls, [splice @ARGV, 0, $words] }
my ($pvesh) = grep { -x } map { "$_/pvesh" } split /:/, $ENV{PATH};
my $is_loaded = eval { require PVE::API2; 1 };
$SIG{CHLD} = "DEFAULT";
my (%running, $begun);
$SIG{TERM} = sub { kill TERM => map { -$_ } keys %running; exit 1 };

sub written {
  my ($file) = @_;
  seek $file, 0, 0;
  local $/;
  return encode_base64(<$file> // "", "");
}

sub finish {
  my ($pid, $code) = @_;
  my $call = delete $running{$pid};
  chomp(my $time = \`date +%s\`);
  print STDOUT "\\n", join(" ", $call->{number}, $code, $time, written($call->{out}), written($call->{err})), "\\n";
}

sub begin {
  my ($number) = @_;
  # Keep temporary files in memory, so that reads work on a full disk.
  local $ENV{TMPDIR} = "/dev/shm" if -w "/dev/shm";
  open my $out, "+>", undef or die "no temporary file: $!\\n";
  open my $err, "+>", undef or die "no temporary file: $!\\n";
  defined(my $pid = fork) or die "no new process: $!\\n";
  if ($pid) {
    $running{$pid} = { number => $number, out => $out, err => $err, end => time + ${READ_TIMEOUT_SECONDS} };
    return;
  }
  $SIG{TERM} = "DEFAULT";
  setpgrp;
  open STDOUT, ">&", $out;
  open STDERR, ">&", $err;
  @ARGV = @{$calls[$number]};
  exec @ARGV or exit 127 if $ARGV[0] eq "diff";
  exec $pvesh, @ARGV if !$is_loaded;
  $0 = $pvesh;
  do $pvesh;
  die $@ if $@;
  exit 0;
}

$| = 1;
$begun = 0;
while (%running || $begun < @calls) {
  begin($begun++) while $begun < @calls && keys %running < ${MAX_CONCURRENT_READS};
  my $pid = waitpid -1, WNOHANG;
  if ($pid > 0) {
    finish($pid, WIFEXITED($?) ? WEXITSTATUS($?) : 128 + WTERMSIG($?)) if $running{$pid};
    next;
  }
  for (grep { time >= $running{$_}{end} } keys %running) {
    kill TERM => -$_;
    finish($_, 124);
  }
  select undef, undef, undef, 0.02;
}
`;

/** Returns the script for a batch of reads. */
function readScript(calls: readonly PveshRead[]): string {
  const args = calls.flatMap((call) => [String(call.args.length), ...call.args]);
  return `export LC_ALL=C.UTF-8; exec nice ${commandLine('perl', '-e', PROGRAM, ...args)} </dev/null`;
}

/** Parses the results by call index. Calls that did not finish are missing. */
function readResults(stdout: string): ReadonlyMap<number, ScriptResult> {
  const lines = stdout.matchAll(/^(\d+) (\d+) (\d+) (\S*) (\S*)$/gm);
  return new Map(
    Array.from(lines, ([, number, exitCode, time, out = '', err = '']) => [
      Number(number),
      {
        stdout: Buffer.from(out, 'base64').toString(),
        stderr: Buffer.from(err, 'base64').toString(),
        exitCode: Number(exitCode),
        time: Number(time) * 1_000,
      },
    ]),
  );
}
