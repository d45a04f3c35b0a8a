import { countOf, present } from '../../lib/text/listing.ts';
import { lackingPermissions } from '../constraints/guest-block.ts';
import { toolTiesOf } from '../constraints/node-ties.ts';
import type { Impasse } from '../model/impasse.ts';
import {
  ALL_PERMISSIONS,
  type MovePermission,
  needsNewPolicy,
  PERMISSIONS,
  permissionTerm,
} from '../model/permissions.ts';
import type { BalanceSettings, SkippedGuest } from '../model/plan.ts';
import { type SettingTerms, termsOf } from '../model/setting-terms.ts';
import { adviseOnTools } from '../model/tool-ties.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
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
  const copySetting = namesFile(permissions, terms)
    ? assignmentOf('CopyLocalDisks')
    : PERMISSIONS.CopyLocalDisks.field;
  return present([
    `To let ${isCertain ? countOf(guests, 'guest') : 'more guests'} move, set ${listSettings(permissions, terms)}.`,
    mayNeedCopies && `Containers on local disks also need \`${copySetting}\`.`,
    (needsNewPolicy(permissions, terms) || mayNeedCopies) && terms.addPolicy,
  ]).join(' ');
}

/** Adds the settings that guests need once the impasse's own remedy has ended their block. */
export function withFurtherSettings(
  impasse: Impasse,
  staying: readonly Pick<SkippedGuest, 'vmid' | 'block'>[],
  { cluster, settings }: Pick<ClusterIndex, 'cluster' | 'settings'>,
): Impasse {
  const index = indexCluster(cluster, settings);
  const guests = staying.flatMap(({ vmid }) => index.guest(vmid) ?? []);
  const lacking = guests.flatMap((guest) => lackingPermissions(guest, index));
  const permissions = ALL_PERMISSIONS.filter((each) => lacking.includes(each));
  const terms = termsOf(settings);
  const sentences = present([
    impasse.remedy,
    staying[0]?.block !== 'TiedToNode' && adviseOnTools(guests, toolTiesOf(guests, settings), settings),
    permissions.length > 0 && `Then set ${listSettings(permissions, terms)}.`,
    needsNewPolicy(permissions, terms) && terms.addPolicy,
  ]);
  return { ...impasse, remedy: sentences.join(' ') };
}

/** Names each permission's setting with its cost. */
function listSettings(permissions: readonly MovePermission[], terms: SettingTerms): string {
  if (namesFile(permissions, terms)) {
    const fields = permissions.map((each) => `\`${assignmentOf(each)}\` (${PERMISSIONS[each].costPerMove})`);
    return `${fields.join(' and ')} under \`spec.migration\` in ${terms.policyFile}`;
  }
  const isNew = needsNewPolicy(permissions, terms);
  const settings = permissions.map((each) => {
    const { field, costPerMove } = PERMISSIONS[each];
    const isInPolicy = isNew && !(each === 'RestartContainers' && terms.overridesContainers);
    return `${isInPolicy ? `\`${field}\`` : permissionTerm(each, terms)} (${costPerMove})`;
  });
  return settings.join(' and ');
}

/** Whether all of the permissions take effect in a policy whose file is known. */
function namesFile(permissions: readonly MovePermission[], terms: SettingTerms): boolean {
  return (
    terms.policyFile !== undefined &&
    !(terms.overridesContainers && permissions.includes('RestartContainers'))
  );
}

/** Returns the permission as a line of `spec.migration`. */
function assignmentOf(permission: MovePermission): string {
  return Object.entries(PERMISSIONS[permission].granted).flat().join(': ');
}
