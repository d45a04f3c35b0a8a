import type { RunningProcess } from '../engine/process.ts';
import type { Upid } from './upid.ts';

/** A worker task of a node. Times are milliseconds since the epoch. */
export interface Task extends Upid {
  readonly upid: string;
  readonly startedAt: number;
  /** The move, if the task migrates a guest. */
  readonly migration: GuestMove | undefined;
  readonly log: string[];
  endedAt: number | undefined;
  exitStatus: string | undefined;
  process: RunningProcess | undefined;
  /**
   * Whether the task reacts too slowly to an interrupt, and so gets killed (docs/development/proxmox-api.md
   * §6.7).
   */
  slowToStop: boolean;
  /** Whether the task was interrupted and had time to clean up. */
  stopsGracefully: boolean;
}

/** A guest's move from one node to another. */
export interface GuestMove {
  readonly vmid: number;
  readonly source: string;
  readonly target: string;
}

/** Ends a task with an exit status other than `OK`. */
export class TaskFailure extends Error {
  override readonly name = 'TaskFailure';
  readonly exitStatus: string;
  /** Whether the log lacks the final status line, because the task was killed or its node crashed. */
  readonly silent: boolean;
  /** Whether the guest stays locked even though the task was not killed. */
  readonly leavesLock: boolean;

  constructor(exitStatus: string, silent = false, leavesLock = false) {
    super(exitStatus);
    this.exitStatus = exitStatus;
    this.silent = silent;
    this.leavesLock = leavesLock;
  }
}

/** Extracts `user@realm` from `user@realm!token`. */
export function userOf(authenticated: string): string {
  return authenticated.split('!')[0] ?? authenticated;
}

export function tokenOf(authenticated: string): string | undefined {
  return authenticated.split('!')[1];
}

export function isRunning(task: Task): boolean {
  return task.exitStatus === undefined;
}
