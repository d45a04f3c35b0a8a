export type StatusUpdate<S> = (status: S) => S;

/** The storage of a status: the API server, or a state file. */
export interface StatusStore<S, Update = StatusUpdate<S>> {
  /** The status as it was last read or written. */
  readonly status: S;
  /**
   * Makes one attempt to write the change, and skips the write if nothing changes. Throws `Conflict` if
   * another client has written since the last read.
   */
  store(change: Update): Promise<void>;
  /**
   * Retries until the change is written. Use it for data that must not be lost, such as a task ID or an
   * outcome. Throws `ObjectGone` if the object has been deleted.
   */
  storeWithRetry(change: Update): Promise<void>;
}
