import { type FilledScenario, SCENARIO, type ScenarioDocument } from './document.ts';
import { expandGuests, type GuestSpecification } from './guests.ts';
import type { Profile } from './profile.ts';

type FilledNode = FilledScenario['nodes'][number];

export interface NodeSpecification extends Omit<FilledNode, 'version'> {
  readonly profile: Profile;
  readonly cores: number;
}

/** A scenario with every default filled in, sizes in bytes, times in milliseconds. */
export interface Scenario extends Omit<FilledScenario, 'nodes' | 'guests'> {
  readonly nodes: readonly NodeSpecification[];
  /** All guests, including the members of `guestGroups`. */
  readonly guests: readonly GuestSpecification[];
}

export function fillScenario(document: ScenarioDocument): Scenario {
  const scenario = SCENARIO.fill(document);
  return {
    ...scenario,
    nodes: scenario.nodes.map((node) => nodeOf(node, scenario.cluster.version)),
    guests: expandGuests(scenario),
  };
}

function nodeOf({ version, ...node }: FilledNode, profile: Profile): NodeSpecification {
  const cores = node.cores ?? Math.max(1, Math.floor(node.cpus / 2));
  // On ARM, use PVE's fallback values, because the kernel reports no cores, sockets, CPU frequency or flags.
  const unreported = node.architecture === 'aarch64' ? { cores: 1, sockets: 1, mhz: 0, cpuFlags: '' } : {};
  return { ...node, profile: version ?? profile, cores, ...unreported };
}
