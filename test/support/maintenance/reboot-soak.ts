import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { RETRY_NODES } from '../../../src/api/resource.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { createHarmWatch } from '../soak/harm-watch.ts';
import { type SoakWorld, triggerRandomEvent } from '../soak/soak-events.ts';
import { createSoakObjects } from '../soak/soak-objects.ts';
import { rebootCluster } from './reboot-cluster.ts';
import { openRebootWorld, type RebootWorld } from './reboot-world.ts';

export interface RebootSoakResult {
  /** The invariant violations. */
  readonly broken: readonly string[];
  readonly reboots: number;
  readonly migrations: number;
  /** The number of events, by name. */
  readonly happened: ReadonlyMap<string, number>;
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/** The deadline after a storm for every node to run its newest kernel. */
const ENDS_WITHIN_MS = 9 * HOUR_MS;
const MEAN_PAUSE_MS = 5 * MINUTE_MS;
/** A subset of the events in test/support/soak/soak-events.ts. */
const EVENTS = [
  ...['demand', 'lock', 'backup', 'failing migration', 'lost answer'],
  ...['killed operator', 'stopped operator', 'paused operator'],
  ...['refused status', 'broken watches', 'expired watches', 'troubled API server', 'spoiled reads'],
  ...['node off', 'quorum lost', 'maintenance', 'slow node', 'stale node'],
];

/**
 * Injects random events and kernel updates while a NodeMaintenance reboots nodes alongside policies. The
 * simulator checks every reboot request.
 *
 * @param rounds The number of storms. Each is followed by a calm phase until the maintenance is complete.
 */
export async function soakReboots(seed: number, rounds: number, stormHours = 3): Promise<RebootSoakResult> {
  const random = createRandom(seed);
  const world = await openRebootWorld(mixedCluster(seed, random), { seed });
  const { clock, operators, simulator } = world;
  const { cluster, control } = simulator;
  const broken = new Set<string>();
  const happened = new Map<string, number>();
  const kernels = new Map<string, string>();
  const weather = createWeather(world, random);

  function count(what: string): void {
    happened.set(what, (happened.get(what) ?? 0) + 1);
  }

  function installKernel(node: string): void {
    count('new kernel');
    const release = `6.17.${20 + (happened.get('new kernel') ?? 0)}-1-pve`;
    kernels.set(node, release);
    control.installKernel(node, release);
  }

  /** Acts as a user who unlocks the guests whose migration died with its node. */
  function unlock(): void {
    for (const { vmid, lock } of cluster.guests()) {
      if (lock === 'migrate' && !isMigrating(vmid)) control.unlockGuest(vmid);
    }
  }

  /** Acts as a user who repairs failed nodes and requests a retry. */
  function mend(): void {
    if (!world.maintenance().status?.nodes?.some(({ state }) => state === 'Failed')) return;
    count('mended node');
    for (const { name, online } of cluster.nodes()) if (!online) control.setNodeOnline(name);
    world.maintain({ clusterRef: { name: 'soak' } }, 'kernel', { [RETRY_NODES]: String(clock.now()) });
  }

  const isMigrating = (vmid: number) =>
    cluster
      .tasks()
      .some((task) => /migrate$/.test(task.type) && task.vmid === vmid && task.endTime === undefined);

  const isDone = () =>
    world.isComplete() &&
    cluster.nodes().every(({ name, online, kernel }) => online && kernel === kernels.get(name)) &&
    cluster.guests().every(({ status }) => status === 'running');

  for (let round = 1; round <= rounds; round += 1) {
    for (const { name } of cluster.nodes()) installKernel(name);
    for (const end = clock.now() + stormHours * HOUR_MS; clock.now() < end;) {
      count(weather.next());
      if (random() < 0.2) installKernel(`pve${1 + Math.floor(random() * 5)}`);
      if (random() < 0.1) mend();
      await weather.pass(Math.min(end, clock.now() + Math.ceil(-Math.log(1 - random()) * MEAN_PAUSE_MS)));
    }
    weather.calm();
    const end = clock.now() + ENDS_WITHIN_MS;
    while (clock.now() < end && !(await weather.passUntil(HOUR_MS / 2, isDone))) {
      unlock();
      mend();
    }
    if (!isDone()) broken.add(`round ${round} did not end: ${describe(world)}`);
    // Only shutdown violations matter in this test.
    for (const violation of cluster.violations()) if (/shut down/.test(violation)) broken.add(violation);
    for (const fault of [...operators.faults(), ...weather.harmOracle.broken]) broken.add(fault);
  }
  const tasks = cluster.tasks();
  await world.close();
  return {
    broken: [...broken],
    reboots: tasks.filter(({ type }) => type === 'stopall').length,
    migrations: tasks.filter(({ type }) => /migrate$/.test(type)).length,
    happened,
  };
}

/** Returns a cluster with containers, HA guests and a random HA shutdown policy. */
function mixedCluster(seed: number, random: () => number): ScenarioDocument {
  const shutdownPolicy = random() < 0.5 ? 'migrate' : 'conditional';
  const scenario = rebootCluster({ options: { ha: { shutdown_policy: shutdownPolicy } }, seed });
  const guests = (scenario.guests ?? []).map((guest) => ({
    ...guest,
    ...(guest.vmid % 6 === 0 ? { ha: {} } : {}),
    ...(guest.vmid % 6 === 1 ? { type: 'lxc' as const } : {}),
  }));
  return { ...scenario, guests };
}

/** Creates the source of random events. */
function createWeather(world: RebootWorld, random: () => number) {
  const { api, clock, operators, simulator } = world;
  const { cluster, control } = simulator;
  const creationTimestamp = new Date(clock.now()).toISOString();
  const objects = createSoakObjects(api, simulator, creationTimestamp, { strategy: 'Cslb', random });
  // The exclusions of every policy bind a maintenance, and containers have to leave their nodes too.
  const rival = objects.policy('rival');
  api.put({ ...rival, spec: { ...rival.spec, exclusions: { ...rival.spec.exclusions, types: [] } } });
  const ends: { readonly at: number; readonly end: () => void }[] = [];
  const lockOf = (vmid: number) => cluster.guests().find((guest) => guest.vmid === vmid)?.lock;
  const soakWorld: SoakWorld = {
    ...{ strategy: 'Cslb', control, random, api, objects, operators, lockOf },
    vmids: cluster.guests().map(({ vmid }) => vmid),
    impaired: false,
    isIdle: (vmid) => lockOf(vmid) === undefined,
    later: (minutes, end) => ends.push({ at: clock.now() + minutes * MINUTE_MS, end }),
    wipeStatus: () => undefined,
  };

  const harm = createHarmWatch({ simulator, api, operators, isImpaired: () => soakWorld.impaired });

  const passUntil = (milliseconds: number, done = () => false) =>
    world.pass(milliseconds, () => {
      harm.look();
      return done();
    });

  function endWhatIsDue(now: number): void {
    for (const due of ends.filter(({ at }) => at <= now)) {
      ends.splice(ends.indexOf(due), 1);
      due.end();
    }
  }

  return {
    harmOracle: harm.oracle,
    passUntil,
    next(): string {
      const name = triggerRandomEvent(soakWorld, EVENTS);
      harm.note(name);
      return name;
    },
    async pass(until: number): Promise<void> {
      while (clock.now() < until) {
        const next = Math.min(until, ...ends.map(({ at }) => at));
        await passUntil(Math.max(1, Math.ceil(next - clock.now())));
        endWhatIsDue(clock.now());
      }
    },
    calm(): void {
      endWhatIsDue(Number.POSITIVE_INFINITY);
      control.clearFaults();
    },
  };
}

function describe(world: RebootWorld): string {
  const { conditions = [], nodes = [] } = world.maintenance().status ?? {};
  const states = nodes.map(({ name, state, message = '' }) => `${name} ${state} ${message}`);
  return [conditions.find(({ type }) => type === 'Ready')?.message, ...states].join('; ');
}
