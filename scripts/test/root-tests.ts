import { readFileSync } from 'node:fs';

/** This tag in a title marks a test that needs root. CI runs those in a job of their own, because its other jobs skip them. */
export const ROOT_TAG = '@root';

/** Returns the arguments of the test runner that select the tagged tests of these files, and make a skip a failure. */
export function selectRootTests(files: readonly string[]): readonly string[] {
  const tagged = files.filter((file) => readFileSync(file, 'utf8').includes(ROOT_TAG));
  return [...tagged, '--grep', ROOT_TAG, '--forbid-pending'];
}

/** Fails a test or a hook that needs root and lacks the tag, even if it runs as root, because CI would never run it. */
export function requireRootTag(context: Mocha.Context): void {
  if (context.runnable().fullTitle().includes(ROOT_TAG)) return;
  throw new Error(`This test needs root: add ${ROOT_TAG} to its title or its describe, so that CI runs it.`);
}
