/** What the product has told its user. The rest of a score comes from the simulator. */
export interface WorkReport {
  readonly planIds: number;
  readonly stalls: number;
  readonly warnings: number;
  /** The errors in the operator's log, and the bugs that a command has met. */
  readonly errors: readonly string[];
}
