import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import axe from 'axe-core';
import { type Browser, chromium, type Page } from 'playwright-core';
import { explainSkip } from '../../../scripts/test/skip-reasons.ts';

/** The headless shell has no windows, and so starts far fewer processes. */
const PROGRAMS = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'];
/** Flags that keep the browser from contacting anything but the web UI. */
const ARGUMENTS = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-first-run',
  '--disable-quic',
];

/** Starts a browser with an empty profile. Returns undefined if none is installed. */
export async function findBrowser(): Promise<Browser | undefined> {
  const folders = (process.env.PATH ?? '').split(delimiter);
  const executablePath = PROGRAMS.flatMap((name) => folders.map((folder) => join(folder, name))).find(
    existsSync,
  );
  return executablePath === undefined ? undefined : chromium.launch({ executablePath, args: ARGUMENTS });
}

/** Starts a browser, or skips the test if none is installed. */
export async function startBrowser(context: Mocha.Context): Promise<Browser> {
  const browser = await findBrowser();
  if (browser) return browser;
  explainSkip("The tests of the web UI need a browser, such as Debian's package chromium-headless-shell.");
  return context.skip();
}

/** Returns each violated accessibility rule, with the first element that violates it. */
export async function accessibilityViolations(page: Page): Promise<readonly string[]> {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate<axe.AxeResults>('axe.run()');
  return violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`);
}
