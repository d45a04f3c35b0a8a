import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import { DAY_MS } from '../../lib/duration.ts';

/**
 * Counts the migrations of the last day, and those among them that took a guest back to a node that it had left
 * within a day. It knows only as many as `spec.historyLimit` keeps.
 */
export function countReturns(history: readonly HistoryEntry[], proxmoxTime: number) {
  const moves = history
    .filter(({ outcome }) => outcome === 'Succeeded')
    .map(({ vmid, source, target, endTime }) => ({ vmid, source, target, timeMs: Date.parse(endTime) }));
  const recent = moves.filter(({ timeMs }) => proxmoxTime - timeMs < DAY_MS);
  const returns = recent.filter(({ vmid, target, timeMs }) =>
    moves.some(
      (earlier) =>
        earlier.vmid === vmid &&
        earlier.source === target &&
        earlier.timeMs < timeMs &&
        timeMs - earlier.timeMs < DAY_MS,
    ),
  );
  return { migrations: recent.length, returns: returns.length };
}
