import type { NodeTie, UnmetRequirement } from '../../../balancing/model/guest-examination.ts';
import type { GuestOnNode } from '../../responses/guest-responses.ts';
import type { NetworkFindings } from '../networks/check-networks.ts';

/**
 * Remembers each guest's ties (dependencies on its node) that are certain to cause an outage if the guest
 * migrates. Without this record, one failed request could make such a tie look uncertain. A node drain
 * ignores uncertain ties, and would migrate the guest.
 */
export function createKnownOutages() {
  const outages = new Map<string, readonly NodeTie[]>();
  const networkLacks = new Map<string, readonly UnmetRequirement[]>();
  const keyOf = ({ vmid, node }: GuestOnNode) => `${vmid} ${node}`;
  return {
    /** Forgets the guests that have moved or are gone. */
    retain(guests: readonly GuestOnNode[]): void {
      if (outages.size + networkLacks.size === 0) return;
      const present = new Set(guests.map(keyOf));
      for (const known of [outages, networkLacks]) {
        for (const key of known.keys()) if (!present.has(key)) known.delete(key);
      }
    },
    /** Returns the networks that targets lack, including what was known of targets that are unreadable now. */
    mergeLacks(guest: GuestOnNode, { lacks, ties, unverifiedNodes }: NetworkFindings) {
      const unread = new Set([
        ...unverifiedNodes,
        ...ties.flatMap(({ harm, nodes }) => (harm === 'Unread' ? nodes : [])),
      ]);
      for (const { node } of lacks) unread.delete(node);
      const all = [
        ...lacks,
        ...(networkLacks.get(keyOf(guest)) ?? []).filter(({ node }) => unread.has(node)),
      ];
      if (all.length > 0) networkLacks.set(keyOf(guest), structuredClone(all));
      else networkLacks.delete(keyOf(guest));
      return all;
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
