import { type HaRule, isResourceAffinity } from '../model/high-availability.ts';

/** Returns the guests that HA rules keep together with the given guest, directly or transitively. */
export type Partners = (vmid: number) => readonly number[];

const NO_GUESTS: readonly number[] = [];

/**
 * Builds the partner lookup from the positive resource affinities. As in HA, two rules that share a guest are
 * merged even if that guest has been deleted.
 */
export function partnersByRules(rules: readonly HaRule[]): Partners {
  const groups = new Map<number, ReadonlySet<number>>();
  for (const rule of rules) {
    if (!isResourceAffinity(rule, 'Positive')) continue;
    const joined = new Set(rule.vmids.flatMap((vmid) => [vmid, ...(groups.get(vmid) ?? NO_GUESTS)]));
    for (const vmid of joined) groups.set(vmid, joined);
  }
  if (groups.size === 0) return () => NO_GUESTS;
  return (vmid) => [...(groups.get(vmid) ?? NO_GUESTS)].filter((each) => each !== vmid);
}

/**
 * Adds the rules that HA infers (docs/development/proxmox-api.md §10.2). Guests that HA keeps together
 * inherit each other's node affinities and negative resource affinities.
 */
export function withImpliedRules(rules: readonly HaRule[], partners: Partners): readonly HaRule[] {
  return rules.flatMap((rule): readonly HaRule[] => {
    if (rule.kind === 'NodeAffinity') {
      return [{ ...rule, vmids: [...new Set(rule.vmids.flatMap((vmid) => [vmid, ...partners(vmid)]))] }];
    }
    if (rule.affinity === 'Positive') return [rule];
    const partnerRules = rule.vmids.flatMap((vmid) => {
      const others = rule.vmids.filter((each) => each !== vmid);
      return partners(vmid).map((partner) => ({ ...rule, vmids: [partner, ...others] }));
    });
    return [rule, ...partnerRules];
  });
}
