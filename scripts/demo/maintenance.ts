import { readFileSync } from 'node:fs';
import type { Style } from '../../src/commands/terminal/style.ts';
import type { StoredMaintenance } from '../../src/resources/kinds.ts';
import { withDeadline } from './balancing.ts';
import { isTrue, throwIfStalled } from './condition.ts';
import type { Lab } from './lab.ts';
import { NAMESPACE } from './values.ts';

const MANIFEST = new URL('maintenance.yaml', import.meta.url);
const NODES = ['pve5', 'pve6'];
const KERNEL = '6.17.4-1-pve';
const MAINTENANCE_MS = 600_000;

/** Installs a newer kernel on two nodes, and shows how they are drained and rebooted one after the other. */
export async function maintain(
  lab: Lab,
  output: NodeJS.WriteStream,
  style: Style,
  signal: AbortSignal,
): Promise<void> {
  const { control, cluster } = lab.simulated.simulator;
  for (const node of NODES) control.installKernel(node, KERNEL);
  output.write(`\nSomebody has installed kernel ${KERNEL} on ${NODES.join(' and ')}.\n`);
  const manifest = readFileSync(MANIFEST, 'utf8');
  output.write(`\n${style('dim', '$')} kubectl apply --filename scripts/demo/maintenance.yaml\n`);
  output.write(await lab.kubectl(['apply', '--namespace', NAMESPACE, '--filename', '-'], manifest));
  const start = performance.now();
  let before: StoredMaintenance | undefined;
  lab.maintenance.onChange((maintenance) => {
    const elapsed = `${((performance.now() - start) / 1000).toFixed(1)} s`.padStart(8);
    for (const line of steps(before, maintenance)) output.write(`${elapsed}  ${line}\n`);
    before = maintenance;
  });
  await withDeadline(MAINTENANCE_MS, 'the nodes are not rebooted', (late) =>
    lab.maintenance.until(
      (maintenance) => {
        throwIfStalled(maintenance);
        return isTrue(maintenance, 'Complete');
      },
      AbortSignal.any([signal, lab.operator.ended, late]),
    ),
  );
  const wrong = [
    ...cluster.violations(),
    ...cluster
      .nodes()
      .filter(({ name, boots, kernel }) => NODES.includes(name) && (boots !== 1 || kernel !== KERNEL))
      .map(({ name, boots, kernel }) => `${name} has booted ${boots} times and runs ${kernel}`),
  ];
  if (wrong.length > 0) throw new Error(`the cluster is not as the maintenance says: ${wrong.join('; ')}.`);
}

/** Describes the nodes' state changes since the previous observation. */
function steps(before: StoredMaintenance | undefined, { status }: StoredMaintenance): readonly string[] {
  return (status?.nodes ?? []).flatMap(({ name, state, guestsLeft, kernelAfter }) => {
    const known = before?.status?.nodes?.find((node) => node.name === name);
    if (known?.state === state || state === 'Waiting' || (known === undefined && state === 'Done')) return [];
    const detail = state === 'Draining' ? `, guests left: ${guestsLeft ?? 0}` : '';
    return [`${name}: ${state}${detail}${kernelAfter === undefined ? '' : `, runs ${kernelAfter}`}`];
  });
}
