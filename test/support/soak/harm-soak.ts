import type { GuestView, TaskView } from '../../../simulator/cluster-view.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { API_VERSION, RETRY_NODES } from '../../../src/api/resource.ts';
import { createRandom } from '../../../src/lib/random.ts';
import type { StoredMaintenance, StoredPolicy } from '../../../src/resources/kinds.ts';
import { HA, nodes, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';
import { NEW_KERNEL } from '../maintenance/reboot-cluster.ts';
import { openRebootWorld, type RebootWorld } from '../maintenance/reboot-world.ts';
import { policySpec } from '../policies/policy-spec.ts';
import { createDice, type Dice } from './dice.ts';
import { HARM_KINDS, type HarmKind, type HarmName, NODES, type Work } from './harm-kinds.ts';
import { ailmentOf, type HarmMoment } from './harm-oracle.ts';
import { createHarmWatch, type HarmWatch } from './harm-watch.ts';
import { OPERATOR_EVENTS } from './soak-events.ts';

export interface HarmRun {
  readonly work: Work;
  readonly harm: HarmName;
  readonly seed: number;
}

/** A run in progress. */
interface Stage {
  readonly world: RebootWorld;
  readonly watch: HarmWatch;
  readonly dice: Dice;
  readonly work: Work;
  /** Passes time until `done`, for at most this many minutes, and returns whether `done` was reached. */
  pass(minutes: number, done?: (moment: HarmMoment) => boolean): Promise<boolean>;
  later(minutes: number, action: () => void): void;
  isFinished(): boolean;
}

const MINUTE_MS = 60_000;
const RESTART = { migration: { containers: 'Restart' } };
/** The deadline for all work, which allows for the backoff of a target on which a guest was harmed. */
const FINISHES_WITHIN_MINUTES = 240;
/** A little longer than a guest is watched. */
const AFTERMATH_MINUTES = 12;

/**
 * Lets two operators work on three small nodes, injects one kind of harm, and kills or disturbs the operators
 * meanwhile. Returns what went wrong.
 */
export async function soakHarm({ work, harm, seed }: HarmRun): Promise<readonly string[]> {
  const kind: HarmKind = HARM_KINDS[harm];
  const dice = createDice(createRandom(seed * 1_000 + Object.keys(HARM_KINDS).indexOf(harm)));
  const world = await openWorld(work, kind, dice, seed);
  try {
    const stage = createStage(world, work, dice);
    kind.inject(world.simulator.control, dice, work);
    disturbOperators(stage);
    const play = { None: playWithoutHarm, Guest: playHarmedGuest, Node: playBrokenNode }[kind.victim];
    const problems = await play(stage, kind);
    const unsafe = world.simulator.cluster.violations();
    return [...problems, ...stage.watch.oracle.broken, ...unsafe, ...world.operators.faults()];
  } finally {
    await world.close();
  }
}

async function playWithoutHarm(stage: Stage): Promise<readonly string[]> {
  const alarms = new Set<string>();
  const listen = ({ harmedVmids, possiblyHarmedVmids = [], reports }: HarmMoment) => {
    for (const vmid of [...harmedVmids, ...possiblyHarmedVmids]) alarms.add(`${vmid} was listed as harmed`);
    for (const { name, stallReason } of reports)
      if (stallReason === 'GuestHarmed') alarms.add(`${name} stalled for harm`);
    return false;
  };
  stage.world.simulator.cluster.onTask((task) => followAsUser(stage, task));
  const hasFinished = await stage.pass(
    FINISHES_WITHIN_MINUTES,
    (moment) => listen(moment) || stage.isFinished(),
  );
  await stage.pass(AFTERMATH_MINUTES, listen);
  return [...alarms, ...(hasFinished ? [] : [`the work did not finish: ${describe(stage)}`])];
}

async function playHarmedGuest(stage: Stage, kind: HarmKind): Promise<readonly string[]> {
  const { cluster, control } = stage.world.simulator;
  const isPossiblyHarmed = stage.work === 'Balance' && kind.underBalancing === 'PossiblyHarmed';
  const isAlarmed = ({ reports, possiblyHarmedVmids = [] }: HarmMoment) =>
    (isPossiblyHarmed && possiblyHarmedVmids.length > 0) ||
    reports.some(({ stallReason }) => stallReason === 'GuestHarmed');
  if (!(await stage.pass(90, isAlarmed))) {
    return [`no alarm followed the harm to ${cluster.harms().length} guests: ${describe(stage)}`];
  }
  await stage.pass(5);
  const problems = exceededLimits(stage, kind);
  control.endHarm();
  const isWell = () => cluster.guests().every((guest) => ailmentOf(guest) === undefined);
  const hasRecovered = ({ reports }: HarmMoment) => {
    if (reports.some(({ stallReason }) => stallReason === 'NodeDegraded')) retryNodes(stage.world);
    return stage.isFinished() && isWell();
  };
  if (await stage.pass(FINISHES_WITHIN_MINUTES, hasRecovered)) return problems;
  return [...problems, `the work did not finish after the repair: ${describe(stage)}`];
}

/** Tells the maintenance that the node on which a guest was harmed has been repaired. */
function retryNodes({ api, clock, maintenance }: RebootWorld): void {
  const { metadata, ...rest } = maintenance();
  api.put({ ...rest, metadata: { ...metadata, annotations: { [RETRY_NODES]: String(clock.now()) } } });
}

async function playBrokenNode(stage: Stage, kind: HarmKind): Promise<readonly string[]> {
  const isStalled = ({ reports }: HarmMoment) => reports.some(({ stallReason }) => stallReason !== undefined);
  const hasStalled = await stage.pass(120, isStalled);
  await stage.pass(30);
  const problems = exceededLimits(stage, kind);
  return hasStalled && !stage.world.isComplete()
    ? problems
    : [...problems, `it did not stall: ${describe(stage)}`];
}

function exceededLimits(
  { world, work }: Stage,
  { limits = {}, underBalancing }: HarmKind,
): readonly string[] {
  const { cluster } = world.simulator;
  const guests = new Set(cluster.harms().map(({ vmid }) => vmid)).size;
  const reboots = cluster.tasks().filter(({ type }) => type === 'stopall').length;
  const possiblyHarmedCount = work === 'Balance' && underBalancing === 'Second' ? 1 : 0;
  return [
    ...(guests - possiblyHarmedCount > (limits.guests ?? guests) ? [`${guests} guests were harmed`] : []),
    ...(reboots > (limits.reboots ?? reboots) ? [`${reboots} nodes were rebooted`] : []),
  ];
}

/** Does something to a guest soon after its migration that looks like harm, and undoes that later. */
function followAsUser({ world, watch, dice, later }: Stage, { type, vmid }: TaskView): void {
  if (vmid === undefined || (type !== 'qmigrate' && type !== 'vzmigrate')) return;
  const { cluster, control } = world.simulator;
  const idleGuest = () =>
    cluster
      .guests()
      .find((guest) => guest.vmid === vmid && guest.lock === undefined && !isBusy(world, guest));
  const action = dice.pick([
    'stop',
    'shutdown',
    'reboot',
    'backup',
    ...(type === 'qmigrate' ? (['pause', 'reset'] as const) : []),
  ] as const);
  const undo = (step: 'start' | 'resume'): void => {
    if (idleGuest()) control.actAsUser(vmid, step);
    else later(1, () => undo(step));
  };
  later(dice.between(0.5, 4), () => {
    if (idleGuest()?.status !== 'running') return;
    watch.oracle.handOver(vmid);
    if (action === 'backup') control.backup(vmid, Math.round(dice.between(10_000, 120_000)), 'stop');
    else control.actAsUser(vmid, action);
    if (action === 'stop' || action === 'shutdown') later(dice.between(1, 5), () => undo('start'));
    if (action === 'pause') later(dice.between(1, 5), () => undo('resume'));
  });
}

/** Whether the guest has a task or is being moved by HA, or its node is going down or is off. */
function isBusy({ simulator: { cluster } }: RebootWorld, { vmid, node, haState }: GuestView): boolean {
  const tasks = cluster.tasks();
  const host = cluster.nodes().find(({ name }) => name === node);
  const stops = tasks.filter((task) => task.type === 'stopall' && task.node === node).length;
  if (!host?.online || stops > host.boots || haState === 'migrate' || haState === 'relocate') return true;
  return tasks.some((task) => task.vmid === vmid && task.endTime === undefined);
}

/** Kills the leader around each of the first migrations and boots, and disturbs it in other ways now and then. */
function disturbOperators({ world, watch, dice, later }: Stage): void {
  let disturbances = 0;
  world.simulator.cluster.onTask(({ type }) => {
    if (!['qmigrate', 'vzmigrate', 'startall'].includes(type) || dice.between(0, 2 + disturbances) > 2)
      return;
    disturbances += 1;
    const name = disturbances % 2 === 1 ? 'killed operator' : dice.pick(Object.keys(OPERATOR_EVENTS));
    later(dice.between(0, 1.5), () => {
      OPERATOR_EVENTS[name]?.happen({ ...world, later }, dice);
      watch.note(name);
    });
  });
}

function createStage(world: RebootWorld, work: Work, dice: Dice): Stage {
  const { clock, simulator } = world;
  const watch = createHarmWatch(world);
  const isBalanced = () =>
    world.api.all<StoredPolicy>('BalancePolicy').every(({ status }) => {
      const isTrue = (wanted: string) =>
        status?.conditions?.some((each) => each.type === wanted && each.status === 'True');
      return isTrue('Balanced') && !isTrue('Stalled') && simulator.cluster.tasks().length > 0;
    });
  return {
    ...{ world, watch, dice, work },
    pass: (minutes, done = () => false) =>
      world.pass(minutes * MINUTE_MS, () => {
        const moment = watch.look();
        return moment !== undefined && done(moment);
      }),
    later: (minutes, action) => void clock.sleep(Math.round(minutes * MINUTE_MS)).then(action),
    isFinished: work === 'Balance' ? isBalanced : world.isComplete,
  };
}

async function openWorld(work: Work, kind: HarmKind, dice: Dice, seed: number): Promise<RebootWorld> {
  const spec = { ...RESTART, ...(work === 'Drain' && { action: 'Drain', nodes: ['pve1'] }), ...kind.spec };
  const world = await openRebootWorld(smallCluster(work, kind, dice), { seed, spec });
  if (work !== 'Balance') return world;
  world.removeMaintenance();
  const creationTimestamp = new Date(world.clock.now()).toISOString();
  world.api.put({
    ...{ apiVersion: API_VERSION, kind: 'BalancePolicy' },
    metadata: { name: 'lab', namespace: 'lab', generation: 1, creationTimestamp },
    spec: policySpec({ clusterRef: { name: 'soak' }, strategy: 'Optimize', tolerance: '15%', ...RESTART }),
  });
  return world;
}

/** Returns three nodes of which pve3 is the emptiest, with a Ceph that can become healthy without one of them. */
function smallCluster(work: Work, kind: HarmKind, { pick }: Dice): ScenarioDocument {
  const counts = { Balance: [8, 6, 0], Drain: [4, 2, 0], Reboot: [3, 3, 2] }[work];
  const guests = NODES.flatMap((node, place) =>
    Array.from({ length: counts[place] ?? 0 }, (_, index) => {
      const traits = kind.guests ?? pick([{}, {}, HA, { type: 'lxc' }, { type: 'lxc', ...HA }] as const);
      const more = { demand: { cpu: 0.3, memory: '2560Mi' }, config: { onboot: pick([0, 1]) }, ...traits };
      return vm(100 * (place + 1) + index, node, 3, more);
    }),
  );
  return ordinaryCluster(guests, {
    cluster: { name: 'lab' },
    nodes: nodes(3, 8, '32Gi').map((node) => ({ ...node, newKernel: NEW_KERNEL })),
    ceph: { pools: [{ name: 'ceph', size: 2, minSize: 1 }] },
  });
}

function describe({ world }: Stage): string {
  const objects = [
    ...world.api.all<StoredPolicy>('BalancePolicy'),
    ...world.api.all<StoredMaintenance>('NodeMaintenance'),
  ];
  const conditions = objects.flatMap(({ status }) => status?.conditions ?? []);
  return conditions
    .filter(({ type }) => ['Ready', 'Stalled', 'Balanced'].includes(type))
    .map(({ type, status, reason, message }) => `${type}=${status} ${reason}: ${message}`)
    .join(' | ');
}
