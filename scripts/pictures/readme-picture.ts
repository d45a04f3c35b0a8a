// Generates docs/images/page.png: the web UI for the README's own cluster and policy.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';
import { styleFor } from '../../src/commands/terminal/style.ts';
import { interruptionSignal } from '../demo/interruption.ts';
import { startLab } from '../demo/lab.ts';
import { createStep } from '../demo/output/step.ts';
import { readScenario } from '../demo/simulated-cluster.ts';
import { LAB, NAMESPACE } from '../demo/values.ts';
import { openWebUi, VIEWPORT } from './page-pictures.ts';

const ROOT = new URL('../../', import.meta.url);
const MARGIN = 8;

const step = createStep(process.stdout, styleFor({ env: {}, isTerminal: false }));
const lab = await startLab(step, interruptionSignal(), readScenario('playground.yaml'));
try {
  await lab.installPolicies(`--set=policies.${LAB}.spec.mode=DryRun`);
  const { spec } = parse(readFileSync(new URL('examples/policy.yaml', ROOT), 'utf8'));
  const patch = JSON.stringify([{ op: 'replace', path: '/spec', value: spec }]);
  await lab.kubectl(['patch', 'bpol', LAB, '--namespace', NAMESPACE, '--type=json', '--patch', patch]);
  const { page, close } = await openWebUi(lab);
  try {
    await page.getByRole('button', { name: 'Approve the plan' }).waitFor();
    const nodes = await page.locator('section[aria-labelledby=nodes]').boundingBox();
    await page.screenshot({
      path: fileURLToPath(new URL('docs/images/page.png', ROOT)),
      clip: { x: 0, y: 0, ...VIEWPORT, ...(nodes && { height: nodes.y + nodes.height + MARGIN }) },
    });
  } finally {
    await close();
  }
} finally {
  await lab.stop();
}
