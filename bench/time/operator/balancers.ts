import { startMigration } from '../../../simulator/ha/start-migration.ts';
import type { Cluster } from '../../../simulator/world/cluster.ts';
import { demandedCores, hostMemoryBytes } from '../../../simulator/world/guest.ts';
import { nodeLoad } from '../../../simulator/world/load.ts';
import type { BalancePolicySpec } from '../../../src/api/generated/balance-policy.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { createFakeApiClient } from '../../../test/support/kubernetes/fake-api-client.ts';
import { BY_HAND } from '../../../test/support/soak/sites/site-life.ts';
import { putSiteObjects, startSiteOperator } from '../../../test/support/soak/sites/site-operator.ts';
import { movesOfSimpleRule } from '../simple-rule.ts';
import type { Balancer } from './run-trace.ts';
import { isMigrating, isUp, STEP_MS } from './trace-cluster.ts';

export type BalancerName = keyof typeof BALANCERS;

/** The window from 22:00 to 04:00. */
const NIGHT = { schedule: '0 22 * * *', duration: '6h' };

export const BALANCERS = {
  none: () => () => () => [],
  /** A step's value is a mean, which is known when the step ends. */
  rule: () => simpleRule(STEP_MS - 1),
  /** The operator's evaluations drift against the steps, so on average they come in the middle of one. */
  'early-rule': () => simpleRule(STEP_MS / 2),
  Cslb: (spec) => wholeOperator({ ...spec, strategy: 'Cslb' }),
  Optimize: (spec) => wholeOperator({ ...spec, strategy: 'Optimize' }),
  'Cslb-at-night': (spec) => wholeOperator({ ...spec, strategy: 'Cslb', windows: [NIGHT] }),
} satisfies Record<string, (spec: BalancePolicySpec) => Balancer>;

function wholeOperator(spec: BalancePolicySpec): Balancer {
  return (proxmox, clock) => {
    const api = createFakeApiClient();
    putSiteObjects(api, proxmox, spec, clock.now());
    const operator = startSiteOperator(api, proxmox, clock, createRandom(1));
    const forget = () => {
      api.calls.length = 0;
      api.compact();
      proxmox.cluster.timeline.after(STEP_MS, forget);
    };
    forget();
    return () => {
      operator.kill();
      return operator.errors;
    };
  };
}

/** @param offsetMs How long after the start of each step the rule looks at the cluster. */
function simpleRule(offsetMs: number): Balancer {
  return ({ cluster }) => {
    const look = () => {
      if (!isMigrating(cluster)) followRule(cluster);
      cluster.timeline.after(STEP_MS, look);
    };
    cluster.timeline.after(offsetMs, look);
    return () => [];
  };
}

function followRule(cluster: Cluster): void {
  const nodes = [...cluster.nodes.values()].filter(isUp).map((node) => {
    const { demandedCores: busyCpus, memoryNeedBytes: memoryBytes } = nodeLoad(cluster, node);
    const stats = { cpuThreads: node.cpus, memoryTotalBytes: node.memoryBytes };
    return { node: { name: node.name, stats }, load: { busyCpus, memoryBytes } };
  });
  const elapsedMs = cluster.elapsedMs();
  const guests = [...cluster.guests.values()].map((guest) => ({
    vmid: guest.vmid,
    node: guest.node,
    load: { busyCpus: demandedCores(guest, elapsedMs), memoryBytes: hostMemoryBytes(guest, elapsedMs) },
  }));
  for (const { vmid, target } of movesOfSimpleRule({ nodes, guests })) {
    const guest = cluster.guests.get(vmid);
    if (guest) startMigration({ cluster, guest, target: cluster.node(target), options: BY_HAND }, 'root@pam');
  }
}
