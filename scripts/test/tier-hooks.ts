import { tierOf } from './tiers.ts';

/**
 * The root hook that removes all tests outside the tier in `TEST_TIER`. Unlike a filter on titles, it leaves
 * `--grep` to the user. Mocha runs no hooks of a `describe` that has no tests left.
 */
export const mochaHooks = {
  beforeAll(this: Mocha.Context): void {
    const root = this.runnable().parent;
    if (root !== undefined) prune(root);
  },
};

function prune(suite: Mocha.Suite): void {
  suite.tests = suite.tests.filter(
    (test) => tierOf(test.file ?? '', test.fullTitle()) === process.env.TEST_TIER,
  );
  suite.suites.forEach(prune);
}
