import { describeWait, type Wait } from '../../api/wait.ts';
import { abbreviateList } from '../../lib/text/listing.ts';

/**
 * Returns the message of a policy that harm has stalled. It names the nodes that are short of memory, because the
 * policy does not relieve them meanwhile. They come before the advice, which ends with a command.
 */
export function describeHarmStall(harm: Wait, fullNodes: readonly string[]): string {
  if (fullNodes.length === 0) return describeWait(harm);
  const shortage = `The memory of ${abbreviateList(fullNodes)} is too full (see relieveAbove), and is not relieved during the stall.`;
  return describeWait({ ...harm, cause: `${harm.cause} ${shortage}` });
}
