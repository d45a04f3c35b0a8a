import xterm from '@xterm/headless';
import type { TextSink } from '../../../src/commands/command.ts';
import type { ScreenSize } from '../../../src/commands/terminal/live-screen.ts';

/** A headless terminal emulator. */
export interface TestTerminal extends TextSink {
  size(): ScreenSize;
  /** Resizes and rewraps the lines, as most terminals do. */
  resize(size: ScreenSize): Promise<void>;
  /** Everything that can be seen or scrolled to, without the empty lines at the end. */
  lines(): Promise<readonly string[]>;
  isCursorVisible(): boolean;
}

export function openTerminal(size: ScreenSize = { columns: 80, rows: 24 }): TestTerminal {
  const terminal = new xterm.Terminal({
    cols: size.columns,
    rows: size.rows,
    convertEol: true,
    allowProposedApi: true,
  });
  let isCursorVisible = true;
  const settled = () => new Promise<void>((resolve) => terminal.write('', resolve));
  return {
    size: () => ({ columns: terminal.cols, rows: terminal.rows }),
    async resize({ columns, rows }) {
      await settled();
      terminal.resize(columns, rows);
    },
    write(text) {
      const hidden = text.lastIndexOf('\u001b[?25l');
      const shown = text.lastIndexOf('\u001b[?25h');
      if (hidden !== shown) isCursorVisible = shown > hidden;
      terminal.write(text);
    },
    async lines() {
      await settled();
      const { active } = terminal.buffer;
      const lines = Array.from(
        { length: active.length },
        (_, row) => active.getLine(row)?.translateToString(true) ?? '',
      );
      return lines.slice(0, lines.findLastIndex((line) => line !== '') + 1);
    },
    isCursorVisible: () => isCursorVisible,
  };
}
