import { sumBy } from '../../lib/collections.ts';
import type { CommandIo, TextSink } from '../command.ts';
import type { Style } from './style.ts';
import { visibleLength } from './table.ts';

export type ScreenSize = ReturnType<CommandIo['screenSize']>;

/** The rendering context: terminal size, current time and style. */
export interface View extends ScreenSize {
  readonly now: number;
  readonly style: Style;
}

/** Renders the lines for a screen of the given size. */
export type Renderer = (size: ScreenSize) => readonly string[];

export type LiveScreen = ReturnType<typeof createLiveScreen>;

const TICK_MS = 250;
const CLEAR_LINE_END = '\u001b[K';
const CLEAR_BELOW = '\u001b[J';
// Synchronized output: terminals that support it draw an update atomically, and others ignore it.
const BEGIN_UPDATE = '\u001b[?2026h';
const END_UPDATE = '\u001b[?2026l';

/**
 * Returns the terminal size, or 80 by 24 if it is reported as 0, as on some serial consoles and CI systems.
 */
export function screenSizeOf({ columns, rows }: Partial<ScreenSize>): ScreenSize {
  return { columns: columns || 80, rows: rows || 24 };
}

/** Whether output can be redrawn in place. */
export function canRedraw({ isTerminal, env }: Pick<CommandIo, 'isTerminal' | 'env'>): boolean {
  return isTerminal && env.TERM !== 'dumb';
}

/**
 * Creates a region at the bottom of the terminal that is redrawn in place. The cursor stays visible below the
 * region, so that a killed process leaves a usable terminal.
 */
export function createLiveScreen({ stdout, screenSize }: Pick<CommandIo, 'stdout' | 'screenSize'>) {
  let render: Renderer = () => [];
  let drawn: readonly string[] = [];

  /**
   * Returns the escape sequence that moves the cursor to the region's first line. The row count uses the
   * current terminal width, because a resize may have wrapped some lines.
   */
  function backToTop(): string {
    const rows = rowsOf(drawn, screenSize().columns);
    return rows === 0 ? '\r' : `\u001b[${rows}A\r`;
  }

  function draw(lines: readonly string[]): void {
    const text = lines.map((line) => `${line}${CLEAR_LINE_END}\n`).join('');
    stdout.write(`${BEGIN_UPDATE}${backToTop()}${text}${CLEAR_BELOW}${END_UPDATE}`);
    drawn = lines;
  }

  function redraw(): void {
    const size = screenSize();
    const lines = firstRows(render(size), size);
    if (lines.join('\n') !== drawn.join('\n')) draw(lines);
  }

  const timer = setInterval(redraw, TICK_MS);
  return {
    /**
     * Draws the content now, and redraws it whenever the renderer's output changes, for example after a
     * resize.
     */
    show(next: Renderer): void {
      render = next;
      redraw();
    },
    /** Returns a sink that prints whole lines above the region. */
    above: (sink: TextSink): TextSink => ({
      write(text) {
        if (drawn.length > 0) stdout.write(`${backToTop()}${CLEAR_BELOW}`);
        drawn = [];
        sink.write(text);
        redraw();
      },
    }),
    /** Clears the region, and draws nothing until the work, which has the terminal, has ended. */
    async standBack<T>(work: () => Promise<T>): Promise<T> {
      const shown = render;
      render = () => [];
      redraw();
      try {
        return await work();
      } finally {
        render = shown;
      }
    },
    /**
     * Stops redrawing and leaves the content on the terminal. If `last` is given, it renders the final
     * content, which may be taller than the screen.
     */
    end(last?: Renderer): void {
      clearInterval(timer);
      // Always redraw, because the terminal may have echoed `^C` below the region.
      draw(last ? last({ ...screenSize(), rows: Number.POSITIVE_INFINITY }) : drawn);
      drawn = [];
      render = () => [];
    },
  };
}

/**
 * Returns as many lines as fit on the screen. The last row stays free for the cursor, so that the terminal
 * does not scroll.
 */
function firstRows(lines: readonly string[], { columns, rows }: ScreenSize): readonly string[] {
  const cut = lines.findIndex((_, index) => rowsOf(lines.slice(0, index + 1), columns) >= rows);
  return cut < 0 ? lines : lines.slice(0, cut);
}

function rowsOf(lines: readonly string[], columns: number): number {
  return sumBy(lines, (line) => Math.max(1, Math.ceil(visibleLength(line) / columns)));
}
