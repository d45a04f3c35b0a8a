import { type Color, type Run, runsOf } from './styled-text.ts';

const CHARACTER = { width: 8.4, height: 19, size: 14, baseline: 14 } as const;
const PADDING = 16;
const TITLE_HEIGHT = 30;

// Light text on a dark background is readable on light and on dark pages.
const BACKGROUND = '#161b22';
const BORDER = '#6e7681';
const TEXT = '#e6edf3';
const DIM = '#9198a1';
const COLORS: Readonly<Record<Color, string>> = {
  red: '#ff7b72',
  green: '#56d364',
  yellow: '#e3b341',
  cyan: '#76e3ea',
};
const FONT = "ui-monospace, 'SF Mono', Menlo, Consolas, 'DejaVu Sans Mono', monospace";

/** Block characters, indexed by how many eighths of a cell they fill from the left. */
const BLOCKS = ' ▏▎▍▌▋▊▉█';
const BLOCK_RUNS = /([▏▎▍▌▋▊▉█]+)/;

/** Draws lines as a coloured terminal shows them. Screen readers read `title` aloud. */
export function terminalSvg(title: string, lines: readonly string[]): string {
  return recordingSvg(title, [lines]);
}

const FRAME_SECONDS = 0.8;
/** How many frames long the last one stays. */
const LAST_FRAME_LENGTH = 8;

/** Draws screens that follow each other in a loop. A viewer without animations shows the last one. */
export function recordingSvg(title: string, screens: readonly (readonly string[])[]): string {
  const frames = screens.map((lines) => lines.map(runsOf));
  const length = frames.length - 1 + LAST_FRAME_LENGTH;
  const drawFrame = (rows: (typeof frames)[number], at: number) => {
    const shapes = rows.flatMap((runs, row) => drawRow(runs, TITLE_HEIGHT + row * CHARACTER.height));
    if (frames.length === 1) return shapes;
    const isLast = at === frames.length - 1;
    const times = [0, at / length, isLast ? 1 : (at + 1) / length].map((time) => time.toFixed(4)).join(';');
    const animation = `<animate attributeName="opacity" calcMode="discrete" values="0;1;0" keyTimes="${times}" dur="${round(length * FRAME_SECONDS)}s" repeatCount="indefinite"/>`;
    return [`<g opacity="${Number(isLast)}">`, animation, ...shapes, '</g>'];
  };
  const columns = Math.max(
    ...frames.flat().map((runs) => runs.reduce((sum, { text }) => sum + widthOf(text), 0)),
  );
  const width = Math.ceil(columns * CHARACTER.width + 2 * PADDING);
  const height = TITLE_HEIGHT + Math.max(...frames.map((rows) => rows.length)) * CHARACTER.height + PADDING;
  const dots = ['#ff5f57', '#febc2e', '#28c840'].map(
    (color, index) => `<circle cx="${PADDING + 4 + index * 16}" cy="16" r="5" fill="${color}"/>`,
  );
  return `${[
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img">`,
    `<title>${escaped(title)}</title>`,
    `<rect x="0.5" y="0.5" width="${width - 1}" height="${height - 1}" rx="8" fill="${BACKGROUND}" stroke="${BORDER}"/>`,
    ...dots,
    `<g font-family="${FONT}" font-size="${CHARACTER.size}" fill="${TEXT}" xml:space="preserve">`,
    ...frames.flatMap(drawFrame),
    '</g>',
    '</svg>',
  ].join('\n')}\n`;
}

function drawRow(runs: readonly Run[], top: number): readonly string[] {
  const shapes: string[] = [];
  let column = 0;
  for (const run of runs) {
    for (const text of run.text.split(BLOCK_RUNS)) {
      if (BLOCK_RUNS.test(text)) shapes.push(drawBlocks(text, run, column, top));
      else shapes.push(...drawWords(text, run, column, top));
      column += widthOf(text);
    }
  }
  return shapes;
}

/** Places each word at its own column, so that columns stay aligned in every font. */
function drawWords(text: string, run: Run, column: number, top: number): readonly string[] {
  return [...text.matchAll(/\S+(?: \S+)*/g)].map(({ 0: words, index }) => {
    const x = round(PADDING + (column + widthOf(text.slice(0, index))) * CHARACTER.width);
    const length = round(widthOf(words) * CHARACTER.width);
    const weight = run.bold ? ' font-weight="bold"' : '';
    return `<text x="${x}" y="${round(top + CHARACTER.baseline)}" textLength="${length}"${fill(run)}${weight}>${escaped(words)}</text>`;
  });
}

/** Draws bars as shapes, because their characters leave gaps in some fonts. */
function drawBlocks(text: string, run: Run, column: number, top: number): string {
  const eighths = [...text].reduce((sum, character) => sum + BLOCKS.indexOf(character), 0);
  const x = round(PADDING + column * CHARACTER.width);
  const width = round((eighths / 8) * CHARACTER.width);
  const color = run.color ? COLORS[run.color] : TEXT;
  return `<rect x="${x}" y="${round(top + 2)}" width="${width}" height="${CHARACTER.height - 4}" fill="${color}"/>`;
}

function fill({ color, dim }: Run): string {
  if (color !== undefined) return ` fill="${COLORS[color]}"`;
  return dim ? ` fill="${DIM}"` : '';
}

function widthOf(text: string): number {
  return [...text].length;
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
