import type { ActionLine } from '../../../presentation/ui-data.ts';

/** A line of a command's output. Plain text has the level `info`. */
export type OutputLine = string | ActionLine;

export function withLevel(level: ActionLine['level'], texts: readonly string[]): readonly ActionLine[] {
  return texts.map((text) => ({ level, text }));
}

export function leveled(line: OutputLine): ActionLine {
  return typeof line === 'string' ? { level: 'info', text: line } : line;
}
