/**
 * Fails if a release's recorded files have changed. It needs no git history, so it works in CI's shallow
 * clones.
 */
import { RELEASES_FOLDER } from '../../test/support/released/release-folder.ts';
import { changedReleases } from './record/digests.ts';

const changed = changedReleases(RELEASES_FOLDER);
if (changed.length > 0) {
  console.error(
    `test/fixtures/released: ${changed.join(', ')} is not as it was recorded. People rely on what a release offered, so take the change back and mend the code (docs/development/releasing.md).`,
  );
  process.exitCode = 1;
}
