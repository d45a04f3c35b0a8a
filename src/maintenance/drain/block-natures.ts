import type { BlockKind } from '../../balancing/model/block.ts';

/**
 * What a reason for staying means to a maintenance:
 * - `Passing`: it may end by itself, or is not known. The maintenance waits.
 * - `Capacity`: the guest could move if another node had room.
 * - `LeftToHa`: the guest could move, but only Proxmox HA may move it.
 * - `Excluded`: the user has told the operator to leave the guest alone. It is never shut down.
 * - `Lasting`: it follows from how the guest, the nodes or the rules are set up. A reboot may shut the guest
 *   down.
 *
 * All but `Passing` set `Stalled` immediately.
 */
export type BlockNature = 'Passing' | 'Capacity' | 'LeftToHa' | 'Excluded' | 'Lasting';

export const BLOCK_NATURES: Readonly<Record<BlockKind, BlockNature>> = {
  Excluded: 'Excluded',
  NodeExcluded: 'Excluded',

  Template: 'Passing',
  NodeUnavailable: 'Passing',
  NotRunning: 'Passing',
  Locked: 'Passing',
  BusyWithTask: 'Passing',
  CoolingDown: 'Passing',
  HardToMigrate: 'Passing',
  Settling: 'Passing',
  KubernetesNode: 'Passing',
  HaHeld: 'Passing',
  HaUnclear: 'Passing',
  HaState: 'Passing',
  RefusedByProxmox: 'Passing',
  NotExamined: 'Passing',
  RuleUncertain: 'Passing',
  TargetUnavailable: 'Passing',
  LeftLately: 'Passing',
  NoGain: 'Passing',

  NoRoom: 'Capacity',
  Overcommitted: 'Capacity',
  StorageFull: 'Capacity',

  HaNodeAffinity: 'LeftToHa',
  HaRebalancing: 'LeftToHa',

  ContainerNeedsRestart: 'Lasting',
  LocalDisk: 'Lasting',
  Passthrough: 'Lasting',
  TiedToNode: 'Lasting',
  LocalImage: 'Lasting',
  FixedDisk: 'Lasting',
  LocalSnapshot: 'Lasting',
  StorageUnavailable: 'Lasting',
  NotReplicated: 'Lasting',
  TargetNotAllowed: 'Lasting',
  CpuIncompatible: 'Lasting',
  QemuTooOld: 'Lasting',
  TooFewCpus: 'Lasting',
  TooLittleMemory: 'Lasting',
  HardwareMissing: 'Lasting',
  NetworkMissing: 'Lasting',
  MovesWithOthers: 'Lasting',
  OthersFollow: 'Lasting',
  HaResourceAffinity: 'Lasting',
  PinnedElsewhere: 'Lasting',
  KeptTogether: 'Lasting',
  KeptApart: 'Lasting',
  LessEven: 'Lasting',
  InNoDomain: 'Lasting',
  FurtherApart: 'Lasting',
};
