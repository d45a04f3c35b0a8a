import type { ClusterView, TaskView } from '../../../simulator/cluster-view.ts';
import { createRandom } from '../../../src/lib/random.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { createFakeApiClient, type FakeApiClient } from '../kubernetes/fake-api-client.ts';
import { OPERATOR_TOKEN } from '../lab/balance-scenario.ts';
import { openOperatorWorld } from '../virtual-time/operator-world.ts';
import { cslbPredictor } from './cslb-outlook.ts';
import { movedWith } from './ha-oracle.ts';
import { createHarmWatch } from './harm-watch.ts';
import { createIdleOracle } from './idle-oracle.ts';
import { invariantViolations } from './invariants.ts';
import { momentOf, type RequestedMove, runningMigrations } from './moment.ts';
import { brokenRules, type RuleName } from './move-oracle.ts';
import { optimizePredictor } from './optimize-outlook.ts';
import { isLoaded, SOAK_NODES, type SoakRelease, type SoakStrategy, soakCluster } from './soak-cluster.ts';
import { type SoakWorld, triggerRandomEvent } from './soak-events.ts';
import { COOLDOWN_MS, createSoakObjects, POLICY_NAMES } from './soak-objects.ts';
import { createSoakOperators } from './soak-operators.ts';
import { createToleranceOracle, type Situation } from './tolerance-oracle.ts';

export interface SoakOptions {
  readonly seed: number;
  /** The simulated hours, in which storms of random events alternate with calm phases. */
  readonly hours: number;
  /** How long each storm lasts; 4 when absent. */
  readonly stormHours?: number;
  /** 8.4 for even seeds and 9.1 for odd ones when absent. */
  readonly release?: SoakRelease;
  /** The active policy's strategy. Defaults to Cslb. */
  readonly strategy?: SoakStrategy;
  /** Called after each calm phase, with the violations so far. */
  readonly onRound?: (hour: number, broken: readonly string[]) => void;
}

export interface SoakResult {
  /** The invariant violations. */
  readonly broken: readonly string[];
  readonly migrations: number;
  /**
   * The number of evaluations that the tolerance oracle checked. `acted` counts those followed by a
   * migration.
   */
  readonly judged: number;
  readonly acted: number;
  /** The number of Optimize evaluations that had to be idle, because nothing had changed. */
  readonly quiet: number;
  /** The number of events, by name. */
  readonly happened: ReadonlyMap<string, number>;
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/** The length of a calm phase, which outlasts the cooldown of one hour. */
const CALM_MS = 2 * HOUR_MS;
/**
 * The time for restarted nodes to become targets, for HA to place its guests, and for migrations to settle.
 */
const SETTLING_MS = 15 * MINUTE_MS;
/** The deadline for converging after a calm phase. It allows for several cooldowns of one hour. */
const COMES_TO_REST_WITHIN_MS = 6 * HOUR_MS;
const MIN_EVALUATIONS = 7;
const MEAN_PAUSE_MS = 10 * MINUTE_MS;
/** Two rounds of statistics. */
const STEADY_AFTER_MS = 20_000;
/** Optimize compares averages, and the oracles compare the present loads. */
const AVERAGED_AFTER_MS = 15 * MINUTE_MS;

/** Runs operators against a cluster with random loads and events, and checks the results. */
export async function soak({
  seed,
  hours,
  release = seed % 2 === 0 ? '8.4' : '9.1',
  strategy = 'Cslb',
  stormHours = 4,
  onRound,
}: SoakOptions): Promise<SoakResult> {
  const random = createRandom(seed);
  const api = createFakeApiClient();
  const document = soakCluster(random, seed, release, strategy);
  const base = await openOperatorWorld({ scenario: document });
  const { clock, simulator } = base;
  const { cluster, control } = simulator;
  const objects = createSoakObjects(api, simulator, new Date(clock.now()).toISOString(), {
    strategy,
    random,
  });
  const operators = createSoakOperators(base, { client: telling(api, look), seed });
  const lookAhead = strategy === 'Cslb' ? cslbPredictor(document) : optimizePredictor(document);
  const tolerance = createToleranceOracle(lookAhead, COOLDOWN_MS);
  const quiet = createIdleOracle();
  const harm = createHarmWatch({
    simulator,
    api,
    operators,
    isImpaired: () => world.impaired,
    onRepair: changed,
  });
  const wipes: number[] = [];
  const onward = new Set<string>();
  const ends: { readonly at: number; readonly end: () => void }[] = [];
  const happened = new Map<string, number>();
  const broken = new Set<string>();
  let judging = false;
  let lastChange = clock.now();

  function changed(): void {
    lastChange = clock.now();
  }

  /** Runs the oracles after each status write. */
  function look(): void {
    objects.history();
    if (!judging) return;
    tolerance.look(situation());
    // CSLB is exempt, because its load averages keep changing long after everything else.
    if (strategy === 'Optimize') quiet.look(situation());
  }

  function situation(): Situation {
    const policy = objects.policy('soak');
    const moment = momentOf(cluster, true, asked());
    const statuses = POLICY_NAMES.flatMap((name) => objects.policy(name).status ?? []);
    const cooldowns = statuses.flatMap((status) => status.cooldowns ?? []);
    const inFlight = statuses.flatMap(({ migrations = [] }) => migrations).length;
    return {
      now: clock.now(),
      loadsChangedAt: lastChange,
      policy,
      cooldowns,
      inFlight,
      moment,
      tasks: migrateTasks(cluster),
      user: OPERATOR_TOKEN.id,
    };
  }

  /** Returns the requested moves, according to the in-flight entries. */
  function asked(): readonly RequestedMove[] {
    return POLICY_NAMES.flatMap((name) => objects.policy(name).status?.migrations ?? [])
      .filter(({ upid }) => upid !== undefined)
      .flatMap(({ vmid, target, companions = [] }) =>
        [vmid, ...companions.map((each) => each.vmid)].map((each) => ({ vmid: each, target })),
      );
  }

  cluster.onTask((task) => {
    if (isOurs(task)) judgeOurs(task);
    else judgeHa(task);
  });

  function judgeOurs(task: TaskView): void {
    const { upid, vmid = 0 } = task;
    const intents = POLICY_NAMES.map((name) => objects.policy(name)).filter(({ status }) =>
      status?.migrations?.some((entry) => entry.vmid === vmid && entry.upid === undefined),
    );
    const [policy] = intents;
    if (!policy || intents.length > 1) {
      broken.add(`${upid} was begun with ${intents.length} intents stored`);
      return;
    }
    judgeMove(task, policy);
    const legs = policy.status?.plan?.migrations?.filter((move) => move.vmid === vmid) ?? [];
    const position = legs.findIndex((leg) => leg.source === task.source && leg.target === task.target);
    if (position > 0) onward.add(upid);
  }

  /**
   * Checks a task that HA started at the operator's request. HA chooses the timing, so only capacity is
   * checked.
   */
  function judgeHa(task: TaskView): void {
    const policy = POLICY_NAMES.map((name) => objects.policy(name)).find(({ status }) =>
      status?.migrations?.some(
        ({ vmid, target, companions = [] }) =>
          target === task.target && [vmid, ...companions.map((each) => each.vmid)].includes(task.vmid ?? 0),
      ),
    );
    if (policy && task.source !== undefined) judgeMove(task, policy, ['room']);
  }

  function judgeMove(
    { upid, vmid = 0, source = '', target = '' }: TaskView,
    { metadata, spec }: StoredPolicy,
    only?: readonly RuleName[],
  ): void {
    const taskEnds = cluster.tasks().flatMap(({ endTime }) => endTime ?? []);
    const steady = clock.now() - Math.max(lastChange, ...taskEnds.slice(-100)) >= STEADY_AFTER_MS;
    const move = { upid, vmid, source, target };
    const moment = momentOf(cluster, steady, asked());
    for (const { rule, how } of brokenRules({ move, moment, document, spec })) {
      if (only && !only.includes(rule)) continue;
      broken.add(`${metadata.name} moved ${vmid} to ${target} against '${rule}': ${how} (${upid})`);
    }
  }

  const guests = () => new Map(cluster.guests().map((guest) => [guest.vmid, guest]));
  const world: SoakWorld = {
    strategy,
    control,
    random,
    vmids: [...guests().keys()],
    api,
    objects,
    operators,
    impaired: false,
    isIdle: (vmid) =>
      guests().get(vmid)?.lock === undefined &&
      !runningMigrations(cluster).some((task) => task.vmid === vmid),
    lockOf: (vmid) => guests().get(vmid)?.lock,
    later(minutes, end) {
      ends.push({ at: clock.now() + minutes * MINUTE_MS, end });
    },
    wipeStatus() {
      objects.history();
      wipes.push(clock.now());
      objects.wipeStatus('soak');
    },
  };

  function tend(): boolean {
    operators.tend();
    harm.look();
    return false;
  }

  const pass = (milliseconds: number, done: () => boolean = tend) =>
    base.pass(Math.max(0, Math.ceil(milliseconds)), done);

  function endWhatIsDue(now: number): void {
    for (const due of ends.filter(({ at }) => at <= now)) {
      ends.splice(ends.indexOf(due), 1);
      due.end();
      changed();
    }
  }

  async function storm(until: number): Promise<void> {
    let nextEvent = clock.now();
    while (clock.now() < until) {
      if (clock.now() >= nextEvent) {
        const name = triggerRandomEvent(world);
        harm.note(name);
        changed();
        happened.set(name, (happened.get(name) ?? 0) + 1);
        nextEvent = clock.now() + Math.ceil(-Math.log(1 - random()) * MEAN_PAUSE_MS);
      }
      await pass(Math.min(nextEvent, until, ...ends.map(({ at }) => at)) - clock.now());
      endWhatIsDue(clock.now());
    }
    endWhatIsDue(Number.POSITIVE_INFINITY);
    control.clearFaults();
  }

  async function calm(): Promise<void> {
    await pass(SETTLING_MS);
    // Set new, steady loads. Without this change there would be nothing to balance.
    for (const vmid of world.vmids.filter((each) => isLoaded(each) && random() < 0.4)) {
      control.setDemand(vmid, { cpu: random() * 4, memory: (0.5 + random() * 7) * 1024 ** 3 });
    }
    const drained = SOAK_NODES.filter(() => strategy === 'Optimize' && random() < 0.15).slice(0, 1);
    if (drained.length > 0) objects.drain('soak', drained);
    changed();
    await pass(strategy === 'Optimize' ? AVERAGED_AFTER_MS : STEADY_AFTER_MS);
    judging = true;
    await pass(CALM_MS - SETTLING_MS);
    // An expired cooldown may allow further improvements. CSLB need not converge: like pve-cslb, it moves the
    // lightest guests back and forth if they make no difference.
    const rested = await pass(COMES_TO_REST_WITHIN_MS, () => tend() || tolerance.isAtRest(situation()));
    judging = false;
    tolerance.end(situation(), MIN_EVALUATIONS);
    quiet.end();
    if (!rested && strategy === 'Optimize') {
      broken.add(`something is still to be moved ${describeHour()}, after a calm stretch`);
    }
    if (drained.length > 0) objects.drain('soak', []);
  }

  function describeHour(): string {
    return `at ${new Date(clock.now()).toISOString()}`;
  }

  function judgeRound(): void {
    const { tasks } = situation();
    const record = {
      tasks,
      history: objects.history(),
      wipes,
      cooldownMs: COOLDOWN_MS,
      movedWith: movedAlong,
      onward,
    };
    for (const what of invariantViolations(record)) broken.add(what);
    if ((objects.policy('watcher').status?.history ?? []).length > 0) broken.add('the dry run moved guests');
    collect();
  }

  function movedAlong({ type, vmid = 0 }: TaskView): readonly number[] {
    const guest = type === 'hamigrate' ? guests().get(vmid) : undefined;
    return guest ? movedWith(document, guest) : [];
  }

  function collect(): void {
    const found = [
      cluster.violations(),
      operators.faults(),
      tolerance.broken,
      quiet.broken,
      [...harm.oracle.broken],
    ];
    for (const what of found.flat()) broken.add(what);
    api.calls.length = 0;
    api.compact();
  }

  const begin = clock.now();
  try {
    while (clock.now() < begin + hours * HOUR_MS) {
      await storm(clock.now() + stormHours * HOUR_MS);
      await calm();
      judgeRound();
      onRound?.(Math.round((clock.now() - begin) / HOUR_MS), [...broken]);
    }
  } finally {
    operators.recover();
    await base.close();
    collect();
  }
  const migrations = cluster.tasks().filter(isOurs).length;
  const { judged, acted } = tolerance;
  return { broken: [...broken], migrations, judged, acted, quiet: quiet.judged, happened };
}

function isOurs({ user, source }: TaskView): boolean {
  return user === OPERATOR_TOKEN.id && source !== undefined;
}

function migrateTasks(cluster: ClusterView): readonly TaskView[] {
  return cluster.tasks().filter(({ source }) => source !== undefined);
}

/** Wraps the API server so that it calls `stored` after each status write. */
function telling(api: FakeApiClient, stored: () => void): FakeApiClient {
  return {
    ...api,
    async applyStatus(...call) {
      const object = await api.applyStatus<never>(...call);
      stored();
      return object;
    },
  };
}
