import { createRandom, shuffled } from '../../src/lib/random.ts';

/** The root hook that shuffles the tests with the seed in `TEST_SHUFFLE_SEED`. */
export const mochaHooks = {
  beforeAll(this: Mocha.Context): void {
    const root = this.runnable().parent;
    if (root !== undefined) shuffle(root, createRandom(Number(process.env.TEST_SHUFFLE_SEED)));
  },
};

/** A `describe` with a `before` hook keeps its order, because its tests share one world and may build on each other. */
function shuffle(suite: Mocha.Suite, random: () => number): void {
  if (!suite.root && Reflect.get(suite, '_beforeAll').length > 0) return;
  suite.tests = shuffled(suite.tests, random);
  suite.suites = shuffled(suite.suites, random);
  for (const child of suite.suites) shuffle(child, random);
}
