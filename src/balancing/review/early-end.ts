import { sumBy, unique } from '../../lib/collections.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { gainOf, isShortOf, movedLoad } from '../cslb/real-use.ts';
import { normalizeWeights } from '../cslb/weight.ts';
import { currentLoad, sumOfLoads } from '../load/load.ts';
import type { Cluster } from '../model/cluster.ts';
import { describeEstimate } from '../model/forecast.ts';
import type { Plan, PlannedMigration } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { isInterdependent } from './end-of-plan.ts';

/** Ends a relief of CPU once its node is relieved (docs/development/decisions/saturated-demand.md#measuring-between-migrations). */

/**
 * A load has fallen if its guests use less than this fraction of the CPUs that they used at the start of the run. On a
 * saturated node they got less than they wanted, so even a small fall in use means a large fall in demand.
 */
const FALLEN_FRACTION = 0.9;

/** The CPUs that each guest uses, by VMID. */
export type GuestCpus = ReadonlyMap<number, number>;

export function busyCpusOf({ guests }: Cluster): GuestCpus {
  return new Map(guests.map((guest) => [guest.vmid, currentLoad(guest).busyCpus]));
}

/** Returns the migrations that follow another one off a node that is short of CPU now, and that no other one counts on. */
export function optionalMigrations({ migrations, cpuBoundNodes = [] }: Plan): readonly PlannedMigration[] {
  return migrations.filter(
    (step) =>
      cpuBoundNodes.includes(step.source) &&
      step !== migrations.find(({ source }) => source === step.source) &&
      !(step.isForecast || isInterdependent(step, migrations)),
  );
}

/** Returns the sentences that say why a relief of CPU may turn out longer or shorter than its plan. */
export function reliefCaveats(plan: Plan): readonly string[] {
  return present([describeEstimate(plan), describeEarlyEnd(plan)]);
}

function describeEarlyEnd(plan: Plan): string | undefined {
  const nodes = unique(optionalMigrations(plan).map(({ source }) => source));
  if (nodes.length === 0) return undefined;
  return `The relief of ${abbreviateList(nodes)} may end early, because the load is measured after each migration.`;
}

/**
 * Whether a migration's source is short of nothing, and the migration would gain less than `minimumGain`.
 *
 * @param expected The load that is expected to return. If it has fallen, a measurement says nothing.
 */
export function hasBecomeNeedless(
  step: PlannedMigration,
  index: ClusterIndex,
  expected?: GuestCpus,
): boolean {
  const [source, target] = [index.node(step.source), index.node(step.target)];
  if (source?.availability !== 'Online' || target?.availability !== 'Online') return false;
  if (isShortOf('cpu', source) || isShortOf('memory', source)) return false;
  const staying = index.cluster.guests.filter(({ node }) => node === source.name);
  const expectedCpus = sumBy(staying, ({ vmid }) => expected?.get(vmid) ?? 0);
  if (sumBy(staying, (guest) => currentLoad(guest).busyCpus) < FALLEN_FRACTION * expectedCpus) return false;
  const guests = [step, ...step.companions].flatMap(({ vmid }) => index.guest(vmid) ?? []);
  const { weights, minimumGain } = index.settings;
  const gain = gainOf(sumOfLoads(guests.map(movedLoad)), source, target, normalizeWeights(weights));
  return guests.length > 0 && gain < minimumGain;
}
