const reasons = new Set<string>();

/** Says why the caller skips its tests. The summary of the run repeats it. */
export function explainSkip(reason: string): void {
  console.log(`  Skipped: ${reason}`);
  reasons.add(reason);
}

/** Returns the reasons that the tests of this process have given. */
export function skipReasons(): readonly string[] {
  return [...reasons];
}
