import type { Reason } from '../../../src/api/reasons.ts';

/** What a user can do about a condition's reason, where its meaning does not say so. Links start at the reference. */
export const REASON_REMEDIES: Readonly<Partial<Record<Reason, string>>> = {
  Burst: 'To [follow the average load](balancing.md#cpu-bursts) instead, set `load.window`.',
  StrategyExhausted: 'The message names the easiest remedy, and `plan --verbose` names further settings.',
  GuestsLeft:
    'Allow [their migration or shutdown](../guides/maintenance.md#guests-that-cannot-move), [consent to their ties](../guides/node-ties.md#drains), or stop them.',
  CoolingDown:
    'Wait, shorten `stabilization.guestCooldown`, or [retry after a failure](../operations/troubleshooting.md#retrying-after-a-repair).',
  CooldownsFull: 'Shorten `stabilization.guestCooldown`.',
  Watching: 'Look at [that guest](../guides/harmed-guests.md#possibly-harmed-guests).',
  ForeignMigrations: 'Give each client its own token.',
  ClusterHeld:
    'Wait, suspend [the other one](../guides/policy.md#several-policies-on-one-cluster), or remove [a lock that was left behind](../operations/stalled-maintenance.md#a-lock-that-was-left-behind).',
  Forbidden:
    '[Grant it](../guides/proxmox.md#what-each-privilege-is-for). If the role `NoAccess` hides a guest, exclude that guest instead.',
  NoRoom: '[Stop guests, or accept fuller nodes](../guides/maintenance.md#guests-that-do-not-fit).',
  HaTakesBack:
    '[Turn failback off, or let HA move them](../guides/maintenance.md#ha-guests-with-a-home-node).',
  QuorumAtRisk:
    'Bring offline nodes back, or [make the votes readable](../guides/capacity.md#unknown-answers). Two nodes need a QDevice.',
  NodeUnavailable: 'If it is meant to be off, list it in `nodesThatMayBeOff`.',
  CephUnhealthy:
    'See [its warnings and flags](../operations/stalled-maintenance.md#cephs-warnings-and-flags).',
  UpgradeUnfinished: 'Let the upgrade finish, or run `dpkg --configure -a`.',
  ServesStorage:
    'Stop them or move their disks. To accept that they hang, list the storage in `storagesThatMayBeOff`, or pass `--storage-may-be-off`.',
};
