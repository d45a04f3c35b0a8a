import { styleText } from 'node:util';
import type { NodeRole } from '../../balancing/model/plan.ts';
import type { Environment } from '../../lib/environment.ts';

export type Format = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan';

/** Applies a terminal format to text. */
export type Style = (format: Format, text: string) => string;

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
export function styleFor(
  { env, isTerminal }: { readonly env: Environment; readonly isTerminal: boolean },
  noColor = false,
): Style {
  if (noColor || !isTerminal || env.NO_COLOR || env.TERM === 'dumb') return plainStyle;
  return (format, text) => styleText(format, text, { validateStream: false });
}
