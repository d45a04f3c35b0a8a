/** The root hook that counts all tests as skipped. None of their hooks runs, so they start no tool. */
export const mochaHooks = {
  beforeAll(this: Mocha.Context): void {
    this.skip();
  },
};
