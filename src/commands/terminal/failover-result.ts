/** The exit code and colour for each result of `cslb check` and `kubectl cslb check`. */
export const FAILOVER_RESULTS = {
  Yes: { exitCode: 0, colour: 'green' },
  No: { exitCode: 3, colour: 'red' },
  Unknown: { exitCode: 1, colour: 'yellow' },
} as const;
