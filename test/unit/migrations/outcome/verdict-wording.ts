const WORDING: Readonly<Record<string, string>> = {
  Succeeded: 'counts as succeeded',
  Failed: 'counts as failed',
  Refused: 'counts as refused',
  Found: 'counts as started',
  Undecided: 'has no outcome yet',
};

/** Returns the words with which a test title states the verdict on a migration. */
export function describeVerdict(verdict: string): string {
  return WORDING[verdict] ?? `gets the outcome ${verdict}`;
}
