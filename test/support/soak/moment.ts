import type { ClusterView, GuestView, NodeView, TaskView } from '../../../simulator/cluster-view.ts';

/** A snapshot of the simulated cluster's true state. */
export interface Moment {
  readonly guests: ReadonlyMap<number, GuestView>;
  readonly nodes: ReadonlyMap<string, NodeView>;
  /** All migrations in flight, including other clients'. */
  readonly running: readonly TaskView[];
  /** Guests that HA was asked to move, whether it has begun or not. */
  readonly asked: readonly RequestedMove[];
  /** Whether loads, guests and nodes have been stable long enough for all statistics to be current. */
  readonly steady: boolean;
}

export interface RequestedMove {
  readonly vmid: number;
  readonly target: string;
}

export function momentOf(view: ClusterView, steady: boolean, asked: readonly RequestedMove[] = []): Moment {
  return {
    guests: new Map(view.guests().map((guest) => [guest.vmid, guest])),
    nodes: new Map(view.nodes().map((node) => [node.name, node])),
    running: runningMigrations(view),
    asked,
    steady,
  };
}

export function runningMigrations(view: ClusterView): readonly TaskView[] {
  return view.tasks().filter(({ source, endTime }) => source !== undefined && endTime === undefined);
}
