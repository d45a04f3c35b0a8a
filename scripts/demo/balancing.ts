import { type Observation, observe } from '../../src/commands/terminal/dashboard.ts';
import type { Style } from '../../src/commands/terminal/style.ts';
import type { StoredPolicy } from '../../src/resources/kinds.ts';
import { isTrue, throwIfStalled } from './condition.ts';
import type { Lab } from './lab.ts';
import { createScreen } from './output/screen.ts';
import type { Step } from './output/step.ts';
import { historyMismatches } from './truth.ts';

const CONNECT_MS = 30_000;
const BALANCE_MS = 130_000;

/**
 * Installs the chart that declares the cluster, and waits until the operator reports the cluster as ready.
 */
export async function connect(lab: Lab, step: Step, signal: AbortSignal): Promise<void> {
  await step(
    'helm install pve-cslb-policies: Secret, ConfigMap, PveCluster, BalancePolicy',
    async () => {
      await lab.installPolicies();
      return await withDeadline(CONNECT_MS, 'PveCluster lab is not ready', (late) =>
        lab.cluster.until(
          (cluster) => {
            throwIfStalled(cluster);
            return isTrue(cluster, 'Ready');
          },
          AbortSignal.any([signal, lab.operator.ended, late]),
        ),
      );
    },
    ({ status }) => `ready: Proxmox VE ${status?.version}, ${status?.nodes?.online} nodes`,
  );
}

/** Shows the policy's status until the cluster is balanced. Returns the policy in its final state. */
export async function balance(
  lab: Lab,
  output: NodeJS.WriteStream,
  style: Style,
  signal: AbortSignal,
): Promise<StoredPolicy> {
  const { clock } = lab.simulated.simulator;
  const screen = createScreen(output, style, clock);
  let observation: Observation | undefined;
  function show(policy: StoredPolicy): void {
    observation = observe(observation, policy.status ?? {}, clock.now());
    screen.show(policy, observation);
  }
  lab.policy.onChange(show);
  const known = lab.policy.current();
  if (known) show(known);
  try {
    const policy = await withDeadline(BALANCE_MS, 'the cluster is not balanced', (late) =>
      lab.policy.until(
        (current) => {
          throwIfStalled(current);
          return isTrue(current, 'Balanced');
        },
        AbortSignal.any([signal, lab.operator.ended, late]),
      ),
    );
    const wrong = historyMismatches(lab.simulated.simulator.cluster, policy.status?.history ?? []);
    if (wrong.length > 0) throw new Error(`the cluster is not as the policy says: ${wrong.join('; ')}.`);
    return policy;
  } finally {
    screen.end();
  }
}

/** Runs `work` with a signal that aborts on timeout. The error message then starts with `problem`. */
export async function withDeadline<T>(
  milliseconds: number,
  problem: string,
  work: (late: AbortSignal) => Promise<T>,
): Promise<T> {
  const late = new AbortController();
  const timer = setTimeout(
    () => late.abort(new Error(`${problem} after ${milliseconds / 1000} s.`)),
    milliseconds,
  );
  try {
    return await work(late.signal);
  } finally {
    clearTimeout(timer);
  }
}
