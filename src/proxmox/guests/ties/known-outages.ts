import type { NodeTie } from '../../../balancing/model/guest-examination.ts';
import type { GuestOnNode } from '../../responses/guest-responses.ts';

/**
 * Remembers each guest's ties (dependencies on its node) that are certain to cause an outage if the guest
 * migrates. Without this record, one failed request could make such a tie look uncertain. A node drain
 * ignores uncertain ties, and would migrate the guest.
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
    /**
     * Returns the ties in `found`, plus any remembered outage ties that could not be confirmed this time
     * because a request failed.
     */
    merge(guest: GuestOnNode, found: readonly NodeTie[], hasFailed: (target: string) => boolean) {
      const isInDoubt = ({ kind }: NodeTie, target: string) => {
        if (!hasFailed(target)) return false;
        const sameKind = found.filter((tie) => tie.kind === kind && tie.nodes.includes(target));
        return sameKind.length > 0 && !sameKind.some(isOutage);
      };
      const hidden = (outages.get(keyOf(guest)) ?? [])
        .map((tie) => ({ ...tie, nodes: tie.nodes.filter((target) => isInDoubt(tie, target)) }))
        .filter(({ nodes }) => nodes.length > 0);
      const ties = [...hidden, ...found];
      // Make a deep copy. In V8, a substring keeps its source string alive, here the guest's whole
      // configuration.
      if (ties.some(isOutage)) outages.set(keyOf(guest), structuredClone(ties.filter(isOutage)));
      else outages.delete(keyOf(guest));
      return ties;
    },
  };
}

function isOutage({ harm }: NodeTie): boolean {
  return harm === 'Outage';
}
