import type { PreviewStatus } from './generated/node-maintenance.ts';
import { TURN_ORDER } from './resource.ts';

interface OrderedMaintenance {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
  readonly status?: { readonly preview?: Pick<PreviewStatus, 'nodes'> };
}

/** Returns the annotation that holds a maintenance to this order of its nodes. */
export function turnOrderAnnotation(order: readonly string[]): Readonly<Record<string, string>> {
  return { [TURN_ORDER]: order.join() };
}

/** Returns the nodes in the order that the user has seen: in the accepted preview, or else in the stored preview. */
export function announcedOrder({ metadata, status }: OrderedMaintenance): readonly string[] {
  const accepted = metadata.annotations?.[TURN_ORDER]?.split(',') ?? [];
  return [...accepted, ...(status?.preview?.nodes ?? []).map(({ name }) => name)];
}
