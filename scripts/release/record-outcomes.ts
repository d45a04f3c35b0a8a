/**
 * Records an earlier release's outcomes for the borderline cases that were added later
 * (docs/development/releasing.md).
 */
import { readReleases } from '../../test/support/released/release-folder.ts';
import { recordOutcomes } from './record/outcomes.ts';

const [release = '', checkout] = process.argv.slice(2);
const releases = readReleases().map(({ name }) => name);
if (checkout === undefined || !releases.includes(release)) {
  console.error(`Name a release (${releases.join(', ')}) and the directory of its checkout.`);
  process.exitCode = 2;
} else {
  await recordOutcomes(release, checkout);
}
