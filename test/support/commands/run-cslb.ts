import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { type Clock, systemClock } from '../../../src/lib/clock.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import { type RecordedIoOptions, recordedIo } from './command-io.ts';

export interface CslbRun {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** The real time, with deadlines that do not expire however slow the machine is. */
const PATIENT_CLOCK: Clock = { ...systemClock, deadline: createVirtualClock().deadline };

/** Runs a command of `cslb` in this process. */
export async function runCslb(args: readonly string[], options: RecordedIoOptions = {}): Promise<CslbRun> {
  const io = recordedIo({ clock: PATIENT_CLOCK, ...options });
  const code = await runCommandLine(args, io, COMMANDS);
  return { code, ...io.written };
}
