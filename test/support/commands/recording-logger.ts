import type { Logger } from '../../../src/lib/logger.ts';
import { createBugAlarm, isBug } from './bugs.ts';

export interface LogLine {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly fields: Readonly<Record<string, unknown>>;
  readonly message: string;
}

export interface RecordingLogger extends Logger {
  /** The lines of this logger and its children, including inherited bindings. */
  readonly lines: LogLine[];
}

/** @param onBug Gets each error that is logged with its stack, as only bugs are. By default, the test fails. */
export function createRecordingLogger(onBug = createBugAlarm()): RecordingLogger {
  const lines: LogLine[] = [];

  function bound(bindings: object): RecordingLogger {
    const log = (level: LogLine['level']) => (fields: object, message: string) => {
      lines.push({ level, fields: { ...bindings, ...fields }, message });
      if (level === 'error' && 'err' in fields && isBug(fields.err)) onBug(fields.err);
    };
    return {
      lines,
      debug: log('debug'),
      info: log('info'),
      warn: log('warn'),
      error: log('error'),
      child: (more) => bound({ ...bindings, ...more }),
    };
  }
  return bound({});
}
