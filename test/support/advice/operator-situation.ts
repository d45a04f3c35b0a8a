import { expect } from 'chai';
import { parse } from 'yaml';
import type { Control } from '../../../simulator/control.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { ConditionType } from '../../../src/api/conditions.ts';
import type { Reason } from '../../../src/api/reasons.ts';
import type { ResourceKind } from '../../../src/kubernetes/client/resource-kind.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredMaintenance,
} from '../../../src/resources/kinds.ts';
import type { PolicySpec } from '../lab/lab-objects.ts';
import { MINUTE_MS } from '../maintenance/host-world.ts';
import type { ProxmoxPart } from '../scenarios/document.ts';
import { proxmoxDocument } from '../scenarios/proxmox-document.ts';
import { type AdviceWorld, NAMESPACE, openAdviceWorld } from './advice-world.ts';
import { readerOf } from './reader.ts';
import { type Situation, situation } from './situation.ts';

/** An object's kind and name. */
type Target = readonly [ResourceKind, string];

export interface OperatorSetup {
  /** Changes to a cluster that one migration balances. */
  readonly proxmox?: ProxmoxPart;
  /** The spec of the policy `lab`. */
  readonly policy?: PolicySpec;
  /** The spec of the maintenance `kernel`. */
  readonly maintenance?: object;
  readonly hasElection?: boolean;
  /** Runs before the operator starts. */
  prepare?(world: AdviceWorld, control: Control): unknown;
  /** Runs once the operator has started. */
  provoke?(world: AdviceWorld, control: Control): Promise<unknown>;
  /** The object whose message is read. Defaults to the policy, or else the maintenance. */
  readonly shownBy?: Target;
  /** The condition whose message is read. Defaults to `Ready`. */
  readonly condition?: ConditionType;
  /** Whether the wait ends by itself. Otherwise the test first shows that it does not. */
  readonly passes?: boolean;
  /** How soon after the way out the work must go on. */
  readonly withinMinutes?: number;
}

type KubernetesUser = ReturnType<typeof kubernetesUser>;
/** Takes a way out. `readsAgain` is for advice that leads to a further message. */
export type OperatorWay = (
  user: KubernetesUser & { readsAgain(): KubernetesUser },
  world: AdviceWorld,
  control: Control,
) => unknown;

const KINDS: Readonly<Record<string, ResourceKind>> = {
  bpol: BALANCE_POLICIES,
  nmaint: NODE_MAINTENANCES,
  pve: PVE_CLUSTERS,
};

/** The conditions that have reasons of their own, but leave the advice to `Ready`. */
const BESIDE_READY = ['AtGate', 'Reconciling'] as const;

/** Two evaluations and two probes, in which a wait that needs a person must not end. */
const CONTROL_MS = 2 * MINUTE_MS;

/** Returns a situation of the operator. A policy's work goes on with a migration, a maintenance's with a reboot. */
export function operatorSituation(
  title: string,
  setup: OperatorSetup,
  ways: Readonly<Record<string, OperatorWay>>,
): Situation {
  return situation(title, ways, async (way, reason) => {
    const world = await openAdviceWorld(proxmoxDocument('lab', setup.proxmox), setup.hasElection);
    try {
      await followAdvice(world, setup, reason, way);
    } finally {
      await world.close();
    }
  });
}

async function followAdvice(world: AdviceWorld, setup: OperatorSetup, reason: Reason, way: OperatorWay) {
  const { policy, maintenance, condition = 'Ready', withinMinutes = 2 } = setup;
  const worker: Target = maintenance && !policy ? [NODE_MAINTENANCES, 'kernel'] : [BALANCE_POLICIES, 'lab'];
  const target = setup.shownBy ?? worker;
  const conditions = () => world.read(...target)?.status?.conditions ?? [];
  const message = () => findCondition(conditions(), condition)?.message ?? '';
  const said = () => JSON.stringify(findCondition(conditions(), 'Ready'));
  const progress = () => (worker[0] === BALANCE_POLICIES ? countMigrations(world) : countReboots(world));

  await setup.prepare?.(world, world.simulator().control);
  if (policy) await world.addPolicy(policy);
  if (maintenance) await world.addMaintenance(maintenance);
  world.startOperator();
  await setup.provoke?.(world, world.simulator().control);
  const shownIn: readonly ConditionType[] = [condition, ...BESIDE_READY];
  const isShown = () =>
    shownIn.some((type) => findCondition(conditions(), type)?.reason === reason) ||
    (maintenanceOf(world)?.nodes ?? []).some((node) => node.state === 'Failed' && node.reason === reason);
  expect(await world.pass(30 * MINUTE_MS, isShown), `${reason} is shown, and not ${said()}`).to.equal(true);

  const before = progress();
  const goesOn = () => progress() > before;
  if (!setup.passes) expect(await world.pass(CONTROL_MS, goesOn), 'it goes on by itself').to.equal(false);
  const advice = message();
  const userNow = () => kubernetesUser(message(), world, target);
  await way({ ...userNow(), readsAgain: userNow }, world, world.simulator().control);
  const hasGoneOn = await world.pass(withinMinutes * MINUTE_MS, goesOn);
  expect(hasGoneOn, `After "${advice}", the work goes on. Ready is ${said()}`).to.equal(true);
  expect(world.simulator().cluster.violations()).to.deep.equal([]);
}

function countMigrations(world: AdviceWorld): number {
  return world
    .simulator()
    .cluster.tasks()
    .filter(({ source }) => source !== undefined).length;
}

/** Counts the reboots that have begun. The end of the maintenance counts as one more. */
function countReboots(world: AdviceWorld): number {
  const tasks = world.simulator().cluster.tasks();
  const isComplete = findCondition(maintenanceOf(world)?.conditions, 'Complete')?.status === 'True';
  return tasks.filter(({ type }) => type === 'stopall').length + Number(isComplete);
}

function maintenanceOf({ api }: AdviceWorld): StoredMaintenance['status'] {
  return api.read<StoredMaintenance>(NODE_MAINTENANCES.kind, `${NAMESPACE}/kernel`)?.status;
}

/** Returns a reader who has `kubectl`, and edits the object that shows the message. */
export function kubernetesUser(message: string, world: AdviceWorld, target: Target) {
  const reader = readerOf(message, world);

  function patchSpec(path: string, value: unknown) {
    const fields = ['spec', ...path.replace(/^spec\./, '').split('.')];
    return world.patch(...target, Object(fields.reduceRight((inner, name) => ({ [name]: inner }), value)));
  }

  function annotate(line: string) {
    const form = /^kubectl annotate .*(?:-n|--namespace) (\S+) (\w+) (\S+) ([^=]+)(?:=(.+)|-)$/;
    const [, namespace, resource = '', name = '', key = '', value] = form.exec(line) ?? [];
    expect(namespace, line).to.equal(NAMESPACE);
    if (value !== undefined) expect(line).to.include('--overwrite');
    const annotations = {
      [key]: value?.replace('"$(date)"', new Date(world.clock.now()).toString()) ?? null,
    };
    return world.patch(KINDS[resource] ?? expect.fail(line), name, { metadata: { annotations } });
  }

  return {
    ...reader,
    /** Runs the printed `kubectl` command that has these words. */
    async runs(words: string): Promise<void> {
      const line = reader.command(words);
      if (line.startsWith('kubectl patch ')) return void (await runPatch(world, line));
      if (!line.startsWith('kubectl cslb ')) return void (await annotate(line));
      const { code, stdout, stderr } = await world.kubectlCslb(line.split(' ').slice(2));
      expect(code, `${line}\n${stdout}${stderr}`).to.equal(0);
    },
    /** Sets a field that the message names to a value of the user's choice. */
    async sets(path: string, value: unknown): Promise<void> {
      expect(message).to.include(path);
      await patchSpec(path, value);
    },
    /** Copies a printed line, such as `migration.containers: Restart`, into the spec. */
    async copies(path: string): Promise<void> {
      await patchSpec(path, parse(reader.command(`${path}: `))[path]);
    },
  };
}

/** Does what a printed `kubectl patch` would do. */
function runPatch(world: AdviceWorld, line: string) {
  const [, kind, name = '', patch = ''] =
    /^kubectl patch (bpol|nmaint) (\S+) --namespace proxmox --type merge --patch '(.*)'$/.exec(line) ??
    expect.fail(`Unknown: ${line}`);
  return world.patch(kind === 'bpol' ? BALANCE_POLICIES : NODE_MAINTENANCES, name, JSON.parse(patch));
}
