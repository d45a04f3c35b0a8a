import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { API_VERSION } from '../../../src/api/resource.ts';
import { unacceptedGuests } from '../../../src/migrations/watch/watch-record.ts';
import { groupByCluster } from '../../../src/presentation/cluster-facts.ts';
import { summarizeCluster } from '../../../src/presentation/cluster-headline.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../../src/resources/kinds.ts';
import { policySpec } from '../policies/policy-spec.ts';
import { type HostWorld, hostWorlds, MINUTE_MS } from './host-world.ts';
import type { vm } from './ordinary-clusters.ts';

/** Returns guests of 4 GiB, `counts[0]` of them on pve1, and so on. Those of pve1 have the VMIDs from 100. */
export function guestsOn(
  make: typeof vm,
  counts: readonly number[],
  more: Partial<GuestDocument> = {},
): readonly GuestDocument[] {
  return counts.flatMap((count, at) =>
    Array.from({ length: count }, (_, index) => make(100 * (at + 1) + index, `pve${at + 1}`, 4, more)),
  );
}

export type HarmWorld = ReturnType<typeof withHarmViews>;

function withHarmViews(world: HostWorld) {
  const { api, simulator, clock } = world;
  const cluster = () => {
    const found = api.read<StoredCluster>('PveCluster', 'lab/soak');
    if (!found) throw new Error('There is no PveCluster.');
    return found;
  };
  const harmed = () => cluster().status?.harmedGuests ?? [];
  const policy = () => api.read<StoredPolicy>('BalancePolicy', 'lab/lab')?.status ?? {};
  const migrations = () =>
    simulator.cluster.tasks().filter(({ type }) => type === 'qmigrate' || type === 'vzmigrate');
  return {
    ...world,
    ...{ cluster, harmed, policy, migrations },
    control: simulator.control,
    watched: () => cluster().status?.watchedGuests ?? [],
    possiblyHarmed: () => cluster().status?.possiblyHarmedGuests ?? [],
    policyReady: () => findCondition(policy().conditions, 'Ready'),
    /** The guests that the simulator has harmed. */
    victims: () => [...new Set(simulator.cluster.harms().map(({ vmid }) => vmid))],
    policyStalled: () => findCondition(policy().conditions, 'Stalled'),
    guest: (vmid: number) => simulator.cluster.guests().find((each) => each.vmid === vmid),
    down: () => simulator.cluster.guests().filter(({ status }) => status !== 'running'),
    events: (reason: string) =>
      api
        .all<StoredCluster & { reason: string; type: string; note: string }>('Event')
        .filter((event) => event.reason === reason),
    minutes: (count: number, done?: () => boolean) => world.pass(count * MINUTE_MS, done),
    untilHarmed: (minutes = 30) => world.pass(minutes * MINUTE_MS, () => harmed().length > 0),
    /** Lets time pass until a guest is harmed or possibly harmed. */
    untilListed: (minutes: number) =>
      world.pass(minutes * MINUTE_MS, () => unacceptedGuests(cluster().status ?? {}).length > 0),
    /** Lets time pass until a migration has ended. */
    untilMigrated: () => world.pass(30 * MINUTE_MS, () => migrations().some(({ endTime }) => endTime)),
    balance(spec: object = {}) {
      api.put({
        apiVersion: API_VERSION,
        kind: 'BalancePolicy',
        metadata: { name: 'lab', namespace: 'lab', generation: 1, creationTimestamp: '2026-01-01T00:00:00Z' },
        ...{ spec: policySpec({ clusterRef: { name: 'soak' }, strategy: 'Optimize', ...spec }) },
      });
    },
    /** Does what the `kubectl annotate` command in the message does. */
    accept(message = '') {
      const [, name = '', value = ''] = /pve soak (\S+)=(\S+)`/.exec(message) ?? [];
      const object = cluster();
      api.put({ ...object, metadata: { ...object.metadata, annotations: { [name]: value } } });
    },
    /** Returns what the web UI and `kubectl cslb status` lead with. */
    view() {
      const [facts] = groupByCluster({
        policies: api.all<StoredPolicy>('BalancePolicy'),
        clusters: [cluster()],
        maintenances: api.all<StoredMaintenance>('NodeMaintenance'),
      });
      if (!facts) throw new Error('There is no cluster to show.');
      return summarizeCluster(facts, clock.now());
    },
  };
}

/** Returns a function that opens a world with a maintenance, which is closed after the test. */
export function harmWorlds(): (scenario: ScenarioDocument, spec?: object) => Promise<HarmWorld> {
  const open = hostWorlds();
  return async (scenario, spec) => withHarmViews(await open(scenario, spec));
}
