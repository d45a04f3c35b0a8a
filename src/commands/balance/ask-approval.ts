import { orAborted } from '../../lib/abort.ts';
import { countOf } from '../../lib/text/listing.ts';
import type { CommandIo } from '../command.ts';

export const UNASKED_WARNING =
  'cslb: warning: mode Approve needs a terminal to ask, so this run migrates without approval: use mode DryRun or Automatic.\n';

/** Asks whether to execute the plan that was just printed. Anything but a yes is a no, also the end of input. */
export async function askApproval(
  { count, isRepeated }: { readonly count: number; readonly isRepeated: boolean },
  io: Pick<CommandIo, 'prompt'>,
  signal: AbortSignal,
): Promise<boolean> {
  const reason = isRepeated ? 'The approved plan was out of date, and has been made again.\n' : '';
  const question = `\n${reason}Start ${countOf(count, 'migration')}? [y/N] `;
  const reply = await orAborted(io.prompt(question, { echo: true }), signal);
  return /^y(es)?$/i.test(reply?.trim() ?? '');
}
