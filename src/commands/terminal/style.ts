import { styleText } from 'node:util';
import type { NodeRole } from '../../balancing/model/plan.ts';

export type Format = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan';

/** Applies a terminal format to text. */
export type Style = (format: Format, text: string) => string;

interface Terminal {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly isTerminal: boolean;
}

export const plainStyle: Style = (_, text) => text;

/** The colour of each node role. */
export const ROLE_FORMATS: Readonly<Partial<Record<NodeRole, Format>>> = {
  Overloaded: 'red',
  Source: 'yellow',
  Target: 'green',
  Unknown: 'red',
};

/**
 * Returns a style that uses colours only on a terminal, and never if NO_COLOR is set (https://no-color.org).
 * @param noColor Whether a flag disables colours.
 */
export function styleFor({ env, isTerminal }: Terminal, noColor = false): Style {
  if (noColor || !isTerminal || env.NO_COLOR || env.TERM === 'dumb') return plainStyle;
  return (format, text) => styleText(format, text, { validateStream: false });
}
