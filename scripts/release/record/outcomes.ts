import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { BORDERLINE_CASES } from '../../../test/support/released/borderline-cases.ts';
import {
  OUTCOMES_FOLDER,
  outcomeOf,
  type Version,
} from '../../../test/support/released/borderline-outcome.ts';

/**
 * Runs the borderline cases with the code in a release's checkout. Outcomes that are recorded already stay.
 */
export async function recordOutcomes(release: string, checkout: string): Promise<void> {
  const load = (path: string) => import(pathToFileURL(resolve(checkout, 'test/support', path)).href);
  const version: Version = {
    ...(await load('commands/run-cslb.ts')),
    ...(await load('maintenance/reboot-world.ts')),
  };
  const file = `${OUTCOMES_FOLDER}${release}.json`;
  const outcomes: Record<string, string> = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
  for (const [title, borderline] of BORDERLINE_CASES)
    outcomes[title] ??= await outcomeOf(borderline, version);
  mkdirSync(OUTCOMES_FOLDER, { recursive: true });
  writeFileSync(file, `${JSON.stringify(outcomes, undefined, 2)}\n`);
}
