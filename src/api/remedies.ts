/** Returns the command that sets HA's shutdown policy, as it stands in a message. */
export function shutdownPolicyCommand(policy: 'migrate' | 'conditional'): string {
  return `\`pvesh set /cluster/options --ha shutdown_policy=${policy}\``;
}

/** Returns the command that begins or ends HA's maintenance mode for a node, as it stands in a message. */
export function maintenanceModeCommand(change: 'enable' | 'disable', node: string): string {
  return `\`ha-manager crm-command node-maintenance ${change} ${node}\``;
}

/** What removes a blocker of a maintenance, as a sentence. Previews list their blockers in this order. */
export const REMEDIES = {
  ReadAgain: 'What happens there is unknown until it can be read.',
  GrantPrivileges: 'Grant the missing privileges to the token.',
  FixCluster: 'Fix the cluster first.',
  LetHaMigrate: `Let HA move them during the reboot: ${shutdownPolicyCommand('migrate')}.`,
  LetHaFreeze: `Let HA stop them for the reboot: ${shutdownPolicyCommand('conditional')}.`,
  UseHaMaintenance: "Put the node into HA's maintenance mode, or turn the guests' failback off.",
  FreeCapacity:
    'Shut guests down. If only `relieveAbove` is in the way, accept fuller nodes with `placement.overfill: Allow` in a BalancePolicy, which may be a DryRun.',
  ActOnGuests: 'Remove the cause, or move these guests yourself.',
  IgnoreTies:
    'To accept that risk, add the kinds of these ties to `migration.ignoreTies` in the maintenance.',
  RestartContainers: 'Set `migration.containers: Restart` in the maintenance.',
  UseReplicas: 'Set `migration.replicatedDisks: true` in the maintenance.',
  CopyLocalDisks: 'Set `migration.localDisks: true` in the maintenance.',
  ShutDownGuests: 'Set `guestsThatCannotMove: Shutdown` in the maintenance.',
  ShutDownHaGuests: 'Set `haGuestsThatCannotMove: Shutdown` in the maintenance.',
  ExtendWindow:
    'Such a turn takes several windows, or its return outlasts one. To avoid that, extend the window.',
  Wait: 'The maintenance waits until this has passed.',
} as const satisfies Readonly<Record<string, string>>;

export type Remedy = keyof typeof REMEDIES;

/** Returns the advice for a remedy. One that a newer operator has written is returned unchanged. */
export function adviceFor(remedy: string): string {
  return new Map<string, string>(Object.entries(REMEDIES)).get(remedy) ?? `${remedy}.`;
}

/** Whether a preview could read every node. If not, it lacks guests, and says nothing about what they need. */
export function isWhollyRead(blockers: readonly { readonly remedy: string }[]): boolean {
  return !blockers.some(({ remedy }) => remedy === 'ReadAgain');
}

/** Whether a blocker stays until a person acts. */
export function needsPerson({ remedy }: { readonly remedy: string }): boolean {
  return remedy !== 'Wait' && remedy !== 'ExtendWindow';
}

/** Whether a blocker will still be there when a window opens, unless a person acts. A failed read is tried again. */
export function outlastsWait(blocker: { readonly remedy: string }): boolean {
  return needsPerson(blocker) && isWhollyRead([blocker]);
}
