import type { SettingTerms } from './setting-terms.ts';

/** The planner's settings that permissions change. */
export interface GrantedMoves {
  readonly containers: 'Never' | 'Restart';
  /** Whether a migration may copy disks that are on local storage. */
  readonly localDisks: boolean;
  /**
   * Whether a guest may migrate to a node that has replicas of all its local disks, even if `localDisks` is
   * false.
   */
  readonly replicatedDisks?: boolean | undefined;
}

type PermissionSettings = Partial<GrantedMoves>;

interface PermissionTraits {
  /** The name under which `status.movability` stores the permission. */
  readonly storedAs: string;
  /** The permission as it is written in a manifest. */
  readonly field: string;
  /** The fields that grant it. They are the same in `spec.migration` and in the planner's settings. */
  readonly granted: PermissionSettings;
  readonly withheld: PermissionSettings;
  /** Why a guest needs the permission, as a phrase. */
  readonly neededBecause: string;
  /** What the permission costs, as a phrase. */
  readonly costPerMove: string;
}

/** The settings that let more guests move, at a price. The cheapest comes first. */
export const PERMISSIONS = {
  RestartContainers: {
    storedAs: 'Restart',
    field: 'migration.containers: Restart',
    granted: { containers: 'Restart' },
    withheld: { containers: 'Never' },
    neededBecause: 'it is a container and would have to restart',
    costPerMove: 'each move restarts the container',
  },
  UseReplicas: {
    storedAs: 'Replicas',
    field: 'migration.replicatedDisks: true',
    granted: { replicatedDisks: true },
    withheld: { replicatedDisks: false },
    neededBecause: 'its local disks are replicated, but migration.replicatedDisks is off',
    costPerMove: 'each move syncs the replica',
  },
  CopyLocalDisks: {
    storedAs: 'LocalDisks',
    field: 'migration.localDisks: true',
    granted: { localDisks: true },
    withheld: { localDisks: false },
    neededBecause: 'it has disks on local storage',
    costPerMove: 'each move copies the disks',
  },
} as const satisfies Readonly<Record<string, PermissionTraits>>;

export type MovePermission = keyof typeof PERMISSIONS;

export function isPermission(name: string): name is MovePermission {
  return Object.hasOwn(PERMISSIONS, name);
}

export const ALL_PERMISSIONS: readonly MovePermission[] = Object.keys(PERMISSIONS).filter(isPermission);

/** Returns the permissions among the `reasons` of a group in `status.movability`. */
export function permissionsStoredAs(reasons: readonly string[]): readonly MovePermission[] {
  return ALL_PERMISSIONS.filter((each) => reasons.includes(PERMISSIONS[each].storedAs));
}

/** Returns the permissions that these settings give. Whatever may copy disks may also use their replicas. */
export function permissionsOf({
  containers,
  localDisks,
  replicatedDisks,
}: GrantedMoves): readonly MovePermission[] {
  const isGiven: Record<MovePermission, boolean> = {
    RestartContainers: containers === 'Restart',
    UseReplicas: replicatedDisks === true || localDisks,
    CopyLocalDisks: localDisks,
  };
  return ALL_PERMISSIONS.filter((each) => isGiven[each]);
}

/** Every set of permissions but the empty one. A permission costs more than all the cheaper ones together. */
export const PERMISSION_SETS: readonly (readonly MovePermission[])[] = Array.from(
  { length: 2 ** ALL_PERMISSIONS.length - 1 },
  (_, position) => ALL_PERMISSIONS.filter((_each, bit) => (position + 1) & (1 << bit)),
);

export function withPermissions<Settings extends PermissionSettings>(
  settings: Settings,
  permissions: readonly MovePermission[],
): Settings {
  return Object.assign({}, settings, ...permissions.map((each) => PERMISSIONS[each].granted));
}

export function withoutPermissions<Settings extends PermissionSettings>(
  settings: Settings,
  permissions: readonly MovePermission[],
): Settings {
  return Object.assign({}, settings, ...permissions.map((each) => PERMISSIONS[each].withheld));
}

/** Names the setting that grants a permission, in the place where it takes effect. */
export function permissionTerm(permission: MovePermission, terms: SettingTerms): string {
  const own = permission === 'RestartContainers' ? terms.restartContainers : undefined;
  return own ?? `\`${PERMISSIONS[permission].field}\``;
}

/** Whether the user has no policy, and only a policy can grant all of these permissions. */
export function needsNewPolicy(permissions: readonly MovePermission[], terms: SettingTerms): boolean {
  const hasOwnTerm = (each: MovePermission) =>
    each === 'RestartContainers' && terms.restartContainers !== undefined;
  return terms.addPolicy !== undefined && !permissions.every(hasOwnTerm);
}
