import type { TextSink } from '../../../src/commands/command.ts';
import type { Style } from '../../../src/commands/terminal/style.ts';

/**
 * A line at the bottom of the terminal that shows background progress. Without a terminal, each status is
 * printed on a new line.
 */
export interface StatusLine extends TextSink {
  /** Writes above the status line. Accepts whole lines, and screens that redraw in place. */
  write(text: string): void;
  say(status: string): void;
  /** Removes the status. */
  end(): void;
}

export interface StatusOutput extends TextSink {
  /** The terminal's width. */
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
