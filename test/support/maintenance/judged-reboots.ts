import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { createRandom } from '../../../src/lib/random.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { manifestOf } from '../policies/maintenance-objects.ts';
import { maintainedSites } from './maintained-site.ts';
import { container, HA, nodes, vm } from './ordinary-clusters.ts';

type StoredEvent = KubernetesObject & {
  readonly type: string;
  readonly reason: string;
  readonly regarding: { readonly kind: string };
  readonly series?: { readonly count: number };
};

/** Returns a VM that uses nearly all of its memory. */
export function fullVm(vmid: number, node: string, gibibytes: number, more: Partial<GuestDocument> = {}) {
  return vm(vmid, node, gibibytes, {
    uptime: '900h',
    demand: { cpu: 0.1, memory: `${gibibytes * 960}Mi` },
    ...more,
  });
}

/** Returns a function that starts three nodes of 32 GiB under a policy, which has judged them for ten minutes. */
export function judgedSites() {
  const startSite = maintainedSites();
  return async (guests: readonly GuestDocument[], policy: object = {}) => {
    const site = await startSite(guests, { nodes: nodes(3, 8, '32Gi') });
    site.operate(policy);
    await site.pass(10);
    let known = new Map<string, number>();
    return {
      ...site,
      balanced: () => findCondition(site.status().conditions, 'Balanced'),
      /** Creates a NodeMaintenance while the operator runs. By default, it reboots pve1. */
      begin(spec: object = {}): void {
        const { metadata, spec: stored } = site.api.all<StoredPolicy>('BalancePolicy')[0] as StoredPolicy;
        const whole = { clusterRef: stored.clusterRef, nodes: ['pve1'], onlyIf: 'Always', ...spec };
        site.api.put({ ...manifestOf('soak', whole), metadata: { ...metadata, uid: 'maintenance' } });
      },
      /** Returns the type and the reason of each Event of the policy since the last call. */
      newEvents(): readonly string[] {
        const all = site.api
          .all<StoredEvent>('Event')
          .filter(({ regarding }) => regarding.kind === 'BalancePolicy');
        const before = known;
        known = new Map(all.map(({ metadata, series }) => [metadata.name, series?.count ?? 1]));
        return all.flatMap(({ metadata: { name }, type, reason }) =>
          Array<string>((known.get(name) ?? 0) - (before.get(name) ?? 0)).fill(`${type} ${reason}`),
        );
      },
    };
  };
}

/** Draws three nodes that are about half full, with a strategy and a reboot of one node or all. */
export function drawReboot(seed: number) {
  const random = createRandom(seed);
  const oneOf = <T>(...choices: readonly T[]) => choices[Math.floor(random() * choices.length)] as T;
  const nodeGibibytes = oneOf(14, 16, 17, 18);
  const guests = [1, 2, 3].flatMap((at) => {
    const drawn: GuestDocument[] = [];
    for (let left = nodeGibibytes; left > 0;) {
      const [vmid, size] = [100 * at + drawn.length, Math.min(left, oneOf(2, 3, 4, 6))];
      const isContainer = size <= 2 && oneOf(true, false);
      const traits = { uptime: '900h', ...oneOf<object>({}, {}, HA) };
      drawn.push((isContainer ? container : fullVm)(vmid, `pve${at}`, size, traits));
      left -= size;
    }
    return drawn;
  });
  return {
    guests,
    policy: { strategy: oneOf('Cslb', 'Optimize') },
    reboot: {
      nodes: oneOf(['*'], ['*'], ['pve1'], ['pve2', 'pve3']),
      migration: { containers: 'Restart' },
      ...oneOf({}, { afterwards: 'Return' }),
    },
  };
}
