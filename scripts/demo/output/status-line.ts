import type { TextSink } from '../../../src/commands/command.ts';
import type { Style } from '../../../src/commands/terminal/style.ts';

/**
 * One line at the end of a terminal that says what goes on beside the rest of the output. Without a terminal, each text is a
 * line of its own.
 */
export interface StatusLine extends TextSink {
  /** Writes above the status. Takes whole lines, and pages that are redrawn in place. */
  write(text: string): void;
  say(status: string): void;
  /** Removes the status. */
  end(): void;
}

export interface StatusOutput extends TextSink {
  /** Of the terminal. */
  readonly columns?: number;
}

const CLEAR_LINE = '\r\u001b[K';

export function createStatusLine(output: StatusOutput, style: Style, canRedraw: boolean): StatusLine {
  if (!canRedraw) {
    return {
      write: (text) => output.write(text),
      say: (status) => output.write(`${status}\n`),
      end: () => undefined,
    };
  }
  let shown = '';
  function write(text: string): void {
    // A longer line would wrap, and the next one could not replace it.
    const status = shown === '' ? '' : `${style('dim', shown.slice(0, (output.columns ?? 80) - 1))}\r`;
    output.write(`${CLEAR_LINE}${text}${status}`);
  }
  return {
    write,
    say(status) {
      shown = status.trim();
      write('');
    },
    end() {
      shown = '';
      write('');
    },
  };
}
