import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import { invalidInput } from '../../src/lib/errors.ts';
import {
  createTestNamespace,
  sharedControlPlane,
} from '../../test/support/control-plane/shared-control-plane.ts';
import { installCrds } from '../../test/support/crds/install-crds.ts';
import { connectAsAdmin } from '../../test/support/crds/widget-crd.ts';
import { skewedCluster } from '../../test/support/lab/balance-scenario.ts';
import { openScenarioWorld } from '../../test/support/scenarios/scenario-world.ts';
import { HOUR_STEPS, STEP_MINUTES } from './load-profile.ts';
import { policyBalancer } from './policy-balancer.ts';
import { replay } from './replay.ts';
import { FIRST_VMID, loadProfileOf, NODE_MEMORY_MIB, nodeName, nodeSizes, type Trace } from './trace.ts';

/** The hours of a trace to compare. `firstHour` counts from the end of the trace's history. */
interface Period {
  readonly firstHour: number;
  readonly hours: number;
}

/**
 * Counts the migrations in a part of a trace twice: in the replay, and with the whole operator on a real API
 * server and the simulator, in virtual time.
 */
export async function compareWithOperator(
  whole: Trace,
  period: Period,
  onHour: (hour: number) => void = () => undefined,
): Promise<{ readonly replayed: number; readonly operator: number }> {
  if (whole.reboots?.length || whole.guests.some(({ firstStep, endStep }) => firstStep ?? endStep)) {
    throw invalidInput('--operator-day needs a trace without reboots, and without guests that come and go.');
  }
  const trace = partOf(whole, period);
  const { moves } = await replay(loadProfileOf(trace), policyBalancer({}));
  const policies = { lab: { strategy: 'Optimize', interval: `${STEP_MINUTES}m` } } as const;
  const controlPlane = await sharedControlPlane();
  await installCrds(controlPlane);
  const { client, kubeConfig } = connectAsAdmin(controlPlane);
  const kubernetes = { controlPlane, client, namespace: await createTestNamespace('trace') };
  const world = await openScenarioWorld(
    { title: 'a trace', policies, steps: [] },
    { ...kubernetes, document: scenarioOf(trace) },
  );
  try {
    await world.clock.advance(trace.historySteps * STEP_MINUTES * 60_000);
    world.startOperator();
    for (let hour = 1; hour <= period.hours; hour += 1) {
      onHour(hour);
      await world.pass(3_600_000);
    }
    const { status } = await world.policy('lab');
    return { replayed: moves.length, operator: status?.totals?.succeeded ?? 0 };
  } finally {
    await world.close();
    await kubeConfig.close();
  }
}

/** Returns the period as a trace of its own, with the steps before it as its history. */
function partOf(trace: Trace, { firstHour, hours }: Period): Trace {
  const first = firstHour * HOUR_STEPS;
  const cut = (series: readonly number[]) =>
    series.slice(first, first + trace.historySteps + hours * HOUR_STEPS);
  const guests = trace.guests.map((each) => ({
    ...each,
    cpuPermille: cut(each.cpuPermille),
    heldMiB: cut(each.heldMiB),
  }));
  return { ...trace, guests };
}

function scenarioOf(trace: Trace): ScenarioDocument {
  const demandOf = <T>(series: readonly number[], convert: (value: number) => T) => ({
    steps: series
      .map((value, step) => ({ at: `${step * STEP_MINUTES}m`, value: convert(value) }))
      .filter(({ value }, step, all) => value !== all[step - 1]?.value),
  });
  return {
    ...skewedCluster('lab'),
    nodes: nodeSizes(trace).map(({ cpus, memoryGiB }, position) => ({
      name: nodeName(position),
      cpus,
      memory: `${memoryGiB}Gi`,
      uptime: '240h',
      base: { cpu: 0, memory: `${NODE_MEMORY_MIB}Mi` },
    })),
    guests: trace.guests.map(({ cpus, memoryMiB, node, cpuPermille, heldMiB }, position) => ({
      vmid: FIRST_VMID + position,
      type: 'qemu',
      node: nodeName(node),
      cpus,
      memory: `${memoryMiB}Mi`,
      uptime: '240h',
      demand: {
        cpu: demandOf(cpuPermille, (permille) => (cpus * permille) / 1_000),
        memory: demandOf(heldMiB, (mib) => `${mib}Mi`),
      },
    })),
  };
}
