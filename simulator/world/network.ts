import type { Wait } from './engine/process.ts';
import type { Timeline } from './engine/timeline.ts';

/** The migration network. Each node has one link, whose bandwidth is split evenly among its transfers. */
export interface Network {
  start(transfer: TransferRequest): Transfer;
  /** Returns the running transfers whose target is `node`. */
  incoming(node: string): readonly Transfer[];
}

export interface TransferRequest {
  readonly source: string;
  readonly target: string;
  readonly bytes: number;
  /** The bandwidth limit in bytes per second, or 0 for no limit. */
  readonly limit: number;
}

export interface Transfer {
  readonly request: TransferRequest;
  readonly completed: boolean;
  /** The current rate in bytes per second. */
  readonly rate: number;
  doneBytes(): number;
  /** Ends when all bytes have arrived. */
  readonly completion: Wait;
  /** Aborts the transfer and discards its progress. Does nothing if it is complete. */
  cancel(): void;
}

interface RunningTransfer extends Transfer {
  rate: number;
  completed: boolean;
  /** Records the bytes transferred so far. Call it before changing the rate. */
  settle(): void;
  /** Reschedules the transfer's completion for the current rate. */
  schedule(): void;
}

export function createNetwork(timeline: Timeline, linkBandwidth: number): Network {
  const running = new Set<RunningTransfer>();

  function bandwidthPerTransfer(node: string): number {
    let users = 0;
    for (const { request } of running) if (request.source === node || request.target === node) users += 1;
    return linkBandwidth / Math.max(1, users);
  }

  // Recomputes all transfer rates, which change whenever a transfer starts or ends.
  function redistribute(): void {
    for (const transfer of running) transfer.settle();
    for (const transfer of running) {
      const { source, target, limit } = transfer.request;
      transfer.rate = Math.min(
        bandwidthPerTransfer(source),
        bandwidthPerTransfer(target),
        limit > 0 ? limit : Number.POSITIVE_INFINITY,
      );
      transfer.schedule();
    }
  }

  return {
    start(request) {
      const transfer = createTransfer(timeline, request, () => {
        if (running.delete(transfer)) redistribute();
      });
      running.add(transfer);
      redistribute();
      return transfer;
    },
    incoming: (node) => [...running].filter((transfer) => transfer.request.target === node),
  };
}

/** Creates a transfer that calls `onEnd` when it completes or is cancelled. */
function createTransfer(timeline: Timeline, request: TransferRequest, onEnd: () => void): RunningTransfer {
  const waiting = new Set<() => void>();
  let done = 0;
  let settledAt = timeline.now();
  let unschedule: () => void = () => undefined;
  const transfer: RunningTransfer = {
    request,
    rate: 0,
    completed: false,
    settle() {
      done = transfer.doneBytes();
      settledAt = timeline.now();
    },
    schedule() {
      unschedule();
      unschedule = timeline.after(Math.ceil(((request.bytes - done) / transfer.rate) * 1000), complete);
    },
    doneBytes() {
      if (transfer.completed) return request.bytes;
      return Math.min(request.bytes, done + (transfer.rate * (timeline.now() - settledAt)) / 1000);
    },
    completion(resume) {
      if (transfer.completed) return timeline.after(0, resume);
      waiting.add(resume);
      return () => waiting.delete(resume);
    },
    cancel() {
      unschedule();
      onEnd();
    },
  };
  function complete(): void {
    transfer.completed = true;
    onEnd();
    for (const resume of [...waiting]) resume();
  }
  return transfer;
}
