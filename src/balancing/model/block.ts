import type { BlockTraits, ReasonTable } from './reason-row.ts';
import { GUEST_REASONS, TARGET_REASONS } from './reason-table.ts';

/** A block is a reason from `reason-table.ts`, with the details of one guest. */

type BlockOf<Details, Kind extends keyof Details = keyof Details> = {
  [Each in Kind]: { kind: Each } & Details[Each];
}[Kind];
type BlockIn<Table> = Table extends ReasonTable<infer Details> ? Readonly<BlockOf<Details>> : never;

/** Why a guest may not move at all now. */
export type GuestBlock = BlockIn<typeof GUEST_REASONS>;
/** Why a guest may not move to a certain node now. */
export type TargetBlock = BlockIn<typeof TARGET_REASONS>;
export type BlockKind = GuestBlock['kind'] | TargetBlock['kind'];

export function describeGuestBlock(block: GuestBlock): string {
  return describe(GUEST_REASONS, block, '');
}

/** Returns the message for a block. `target` is the name of the rejected node. */
export function describeTargetBlock(block: TargetBlock, target: string): string {
  return describe(TARGET_REASONS, block, target);
}

function describe<Details, Kind extends keyof Details>(
  table: ReasonTable<Details>,
  block: BlockOf<Details, Kind>,
  target: string,
): string {
  return table[block.kind].message(block, target);
}

export function traitsOfGuestBlock(block: GuestBlock): BlockTraits {
  return traitsIn(GUEST_REASONS, block);
}

export function traitsOfTargetBlock(block: TargetBlock): BlockTraits {
  return traitsIn(TARGET_REASONS, block);
}

function traitsIn<Details, Kind extends keyof Details>(
  table: ReasonTable<Details>,
  block: BlockOf<Details, Kind>,
): BlockTraits {
  const { nature, group, exception } = table[block.kind];
  return exception?.(block) ?? { nature, group };
}

const ALL_REASONS: Readonly<Record<BlockKind, BlockTraits>> = { ...GUEST_REASONS, ...TARGET_REASONS };

/** Whether blocks of this kind mean that the guest could move if another node had room. */
export function isAboutCapacity(kind: BlockKind): boolean {
  return ALL_REASONS[kind].nature === 'Capacity';
}

/** Whether blocks of this kind come from Proxmox HA or from a rule of the policy. */
export function isAboutRules(kind: BlockKind): boolean {
  return ALL_REASONS[kind].group === 'Rules';
}

/** A stored reason may come from a newer operator, so these traits are looked up by any text. */
const TRAITS_BY_KIND: ReadonlyMap<string, BlockTraits> = new Map(Object.entries(ALL_REASONS));

/** Whether a permission ends blocks of this kind. The guest may well need further permissions. */
export function isAboutPermission(kind: string): boolean {
  return TRAITS_BY_KIND.get(kind)?.group === 'Permission';
}

/** Whether blocks of this kind last until somebody changes the guest, the cluster or a setting. */
export function isLasting(kind: string): boolean {
  return TRAITS_BY_KIND.get(kind)?.nature === 'Lasting';
}

/** Whether blocks of this kind say nothing about a guest's ability to move in general. */
export function isMomentary(kind: string): boolean {
  return TRAITS_BY_KIND.get(kind)?.group === 'Momentary';
}

/** Whether blocks of this kind always concern a specific target. */
export function isAboutTarget(kind: string): boolean {
  return kind in TARGET_REASONS && !(kind in GUEST_REASONS);
}
