import { flushCompileCache } from 'node:module';
import { runsInTier } from './tiers.ts';

/**
 * The root hook that removes all tests outside the tier in `TEST_TIER`. Unlike a filter on titles, it leaves
 * `--grep` to the user. Mocha runs no hooks of a `describe` that has no tests left.
 */
export const mochaHooks = {
  beforeAll(this: Mocha.Context): void {
    const root = this.runnable().parent;
    if (root !== undefined) prune(root);
    // Node writes its cache only at the exit, which is too late for the other parts and for this one's children.
    flushCompileCache();
  },
};

function prune(suite: Mocha.Suite): void {
  suite.tests = suite.tests.filter((test) =>
    runsInTier(process.env.TEST_TIER, test.file ?? '', test.fullTitle()),
  );
  suite.suites.forEach(prune);
}
