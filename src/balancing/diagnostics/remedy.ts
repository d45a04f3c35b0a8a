import { countOf, present } from '../../lib/text/listing.ts';
import {
  ALL_PERMISSIONS,
  type MovePermission,
  needsNewPolicy,
  PERMISSIONS,
  permissionTerm,
} from '../model/permissions.ts';
import type { BalanceSettings } from '../model/plan.ts';
import type { SettingTerms } from '../model/setting-terms.ts';
import type { BoundGuest } from './bound-guests.ts';

/** The one change of settings that frees every guest that permissions can free. */
export interface PermissionRemedy {
  /** The cheapest comes first. */
  readonly permissions: readonly MovePermission[];
  readonly guests: number;
  /** False if some of the guests were not examined in full, so that they may need more. */
  readonly isCertain: boolean;
  /** Whether such a guest may have local disks, which neither the settings nor `permissions` allow to copy. */
  readonly mayNeedCopies: boolean;
}

/** Returns undefined if no permission frees a guest. */
export function remedyFor(
  bound: readonly BoundGuest[],
  { localDisks }: Pick<BalanceSettings, 'localDisks'>,
): PermissionRemedy | undefined {
  const freed = bound.filter(({ needed }) => needed.length > 0);
  if (freed.length === 0) return undefined;
  const permissions = ALL_PERMISSIONS.filter((each) => freed.some(({ needed }) => needed.includes(each)));
  const isCertain = freed.every((guest) => guest.isCertain);
  const mayNeedCopies = !isCertain && !localDisks && !permissions.includes('CopyLocalDisks');
  return { permissions, guests: freed.length, isCertain, mayNeedCopies };
}

/** Says in sentences what to set, where, and at what cost. */
export function describeRemedy(
  { permissions, guests, isCertain, mayNeedCopies }: PermissionRemedy,
  terms: SettingTerms,
): string {
  const isNew = needsNewPolicy(permissions, terms);
  const settings = permissions.map((each) => {
    const { field, costPerMove } = PERMISSIONS[each];
    const isInPolicy = isNew && !(each === 'RestartContainers' && terms.overridesContainers);
    return `${isInPolicy ? `\`${field}\`` : permissionTerm(each, terms)} (${costPerMove})`;
  });
  return present([
    `To let ${isCertain ? countOf(guests, 'guest') : 'more guests'} move, set ${settings.join(' and ')}.`,
    mayNeedCopies && `Containers on local disks also need \`${PERMISSIONS.CopyLocalDisks.field}\`.`,
    (isNew || mayNeedCopies) && terms.addPolicy,
  ]).join(' ');
}
