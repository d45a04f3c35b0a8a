import type { NodeTie } from '../../../balancing/model/guest-examination.ts';
import type { GuestOnNode } from '../../responses/guest-responses.ts';

/**
 * Remembers the ties that would certainly cause an outage. Otherwise, one failed request could downgrade such
 * a tie to an uncertain one, which a drain ignores.
 */
export function createKnownOutages() {
  const outages = new Map<string, readonly NodeTie[]>();
  const keyOf = ({ vmid, node }: GuestOnNode) => `${vmid} ${node}`;
  return {
    /** Forgets the guests that have moved or are gone. */
    retain(guests: readonly GuestOnNode[]): void {
      if (outages.size === 0) return;
      const present = new Set(guests.map(keyOf));
      for (const key of outages.keys()) if (!present.has(key)) outages.delete(key);
    },
    /** Returns the ties that a check found, plus the known outages that it missed because requests failed. */
    merge(guest: GuestOnNode, found: readonly NodeTie[], hasFailed: (target: string) => boolean) {
      const isInDoubt = ({ kind }: NodeTie, target: string) => {
        const alike = found.filter((tie) => tie.kind === kind && tie.nodes.includes(target));
        return hasFailed(target) && alike.length > 0 && !alike.some(isOutage);
      };
      const hidden = (outages.get(keyOf(guest)) ?? [])
        .map((tie) => ({ ...tie, nodes: tie.nodes.filter((target) => isInDoubt(tie, target)) }))
        .filter(({ nodes }) => nodes.length > 0);
      const ties = [...hidden, ...found];
      // Without the copy, substrings would keep the whole configuration in memory.
      if (ties.some(isOutage)) outages.set(keyOf(guest), structuredClone(ties.filter(isOutage)));
      else outages.delete(keyOf(guest));
      return ties;
    },
  };
}

function isOutage({ harm }: NodeTie): boolean {
  return harm === 'Outage';
}
