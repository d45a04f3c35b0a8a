/** Clean-up steps that run in reverse order of registration. */
export interface CleanUp {
  add(undo: () => unknown): void;
  /**
   * Runs every step even if one fails, and throws the first error at the end. Does nothing the second time.
   */
  run(): Promise<void>;
}

export function createCleanUp(): CleanUp {
  const steps: (() => unknown)[] = [];
  return {
    add: (undo) => steps.push(undo),
    async run() {
      const errors: unknown[] = [];
      for (let undo = steps.pop(); undo; undo = steps.pop()) {
        try {
          await undo();
        } catch (error) {
          errors.push(error);
        }
      }
      if (errors.length > 0) throw errors[0];
    },
  };
}
