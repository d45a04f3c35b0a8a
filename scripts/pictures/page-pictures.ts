import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { KUBECTL_COMMANDS } from '../../src/commands/kubectl/kubectl-commands.ts';
import { findBrowser } from '../../test/support/browser/browser.ts';
import { startWebUi } from '../../test/support/browser/shown-page.ts';
import type { Lab } from '../demo/lab.ts';
import { LAB, NAMESPACE } from '../demo/values.ts';
import { scoreOf } from './recorded-screens.ts';

/** Takes screenshots of the web UI at several stages of the demo. */
export interface PagePictures {
  whileBalancing(signal: AbortSignal): Promise<void>;
  whenBalanced(): Promise<void>;
  /** Installs a newer kernel on two nodes, and resolves as soon as the first one reboots. */
  whileRebooting(signal: AbortSignal): Promise<void>;
  close(): Promise<void>;
}

const MANIFEST = new URL('../demo/maintenance.yaml', import.meta.url);
const MAX_ATTEMPTS = 5;
export const VIEWPORT = { width: 1180, height: 1_200 };

export async function openWebUi(lab: Lab) {
  const browser = await findBrowser();
  if (!browser) throw new Error('The pictures need chromium.');
  const args = ['ui', `--kubeconfig=${lab.adminKubeconfig}`, `--namespace=${NAMESPACE}`];
  const shown = await startWebUi(KUBECTL_COMMANDS, args);
  const page = await browser.newPage({
    viewport: VIEWPORT,
    deviceScaleFactor: 1.5,
    reducedMotion: 'reduce',
    bypassCSP: true,
  });
  await page.goto(shown.address);
  return {
    page,
    async close() {
      await browser.close();
      await shown.close();
    },
  };
}

export async function captureWebUi(lab: Lab, folder: URL): Promise<PagePictures> {
  // The operator reports failover verdicts only on request. Short plans give the load chart more samples.
  const patch = JSON.stringify({ spec: { maxMigrations: 2, placement: { failures: 1 } } });
  await lab.kubectl(['patch', 'bpol', LAB, '--namespace', NAMESPACE, '--type=merge', '--patch', patch]);
  const { page, close } = await openWebUi(lab);
  const pathOf = (name: string) => fileURLToPath(new URL(name, folder));

  /** Repeats a screenshot if a live update has moved the section meanwhile, which cuts off one of its edges. */
  async function cutOut(id: string, name: string): Promise<void> {
    const section = page.locator(`section[aria-labelledby=${id}]`);
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
      const before = await section.boundingBox();
      await section.screenshot({ path: pathOf(name) });
      if (isDeepStrictEqual(before, await section.boundingBox())) return;
    }
    throw new Error(`The page kept moving while ${name} was taken. Run the command again.`);
  }

  return {
    async whileBalancing(signal) {
      // A later plan may have only one source, and so never run two migrations at once.
      await lab.policy.until((policy) => scoreOf(policy) > 0, signal);
      await page.locator('.step progress').nth(1).waitFor();
      // Each screenshot shows one section, which needs a margin.
      await page.addStyleTag({ content: 'section[aria-labelledby] { padding: 16px }' });
      await cutOut('plan', 'page-plan.png');
    },
    async whenBalanced() {
      await page.getByRole('button', { name: 'pve5', exact: true }).click();
      await page.locator('.treemap').waitFor();
      await cutOut('nodes', 'page-node.png');
      await page.locator('.past summary').first().click();
      await cutOut('history', 'page-history.png');
      await page.getByRole('searchbox').fill('mail-1');
      await page.locator('.answer, .long-list button').first().waitFor();
      await cutOut('why', 'page-guest.png');
    },
    async whileRebooting(signal) {
      for (const node of ['pve5', 'pve6'])
        lab.simulated.simulator.control.installKernel(node, '6.17.4-1-pve');
      const apply = ['apply', '--namespace', NAMESPACE, '--filename', '-'];
      await lab.kubectl(apply, readFileSync(MANIFEST, 'utf8'));
      const reboots = page.locator('.maintenance li').filter({ hasText: 'is rebooting' });
      await lab.maintenance.until(({ status }) => status?.reboot !== undefined, signal);
      await reboots.waitFor();
      await cutOut('maintenances', 'page-maintenance.png');
    },
    close,
  };
}
