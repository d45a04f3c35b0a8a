import type { PreviewStatus } from '../../api/generated/node-maintenance.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { descending } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';

/** A node's entry has room for about this many reasons. */
const MAX_REASONS = 2;

export interface ShutdownFacts {
  readonly node: string;
  /** Why each guest that goes down does not move, as a phrase, by VMID. */
  readonly reasons: ReadonlyMap<number, string>;
  readonly preview: Pick<PreviewStatus, 'guests'> | undefined;
}

/**
 * Says why guests go down with their node, beginning with those that the preview had migrating. The announced guests
 * are explained too, because the stored preview may be newer than the one to which the user has agreed.
 */
export function explainShutdowns(
  { node, reasons, preview }: ShutdownFacts,
  { guests }: Pick<Cluster, 'guests'>,
): string | undefined {
  const wasToMove = (vmid: number) =>
    preview?.guests.some(
      (each) => each.vmid === vmid && each.node === node && ['Live', 'Restart'].includes(each.outcome),
    ) === true;
  const downGuests = guests
    .filter(({ vmid }) => reasons.has(vmid))
    .sort(byVmid)
    .sort(descending(({ vmid }) => Number(wasToMove(vmid))));
  if (downGuests.length === 0) return undefined;
  const causes = [...Map.groupBy(downGuests, ({ vmid }) => reasons.get(vmid))].map(
    ([reason, some]) => `${abbreviateList(some.map(vmidAndName))} (${reason})`,
  );
  const surprises = downGuests.filter(({ vmid }) => wasToMove(vmid)).map(vmidAndName);
  const lead = surprises.length > 0 ? `The preview had ${abbreviateList(surprises)} migrating. ` : '';
  return `${lead}Guests that go down with ${node}: ${abbreviateList(causes, MAX_REASONS, '; ')}.`;
}
