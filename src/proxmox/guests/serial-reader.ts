import type { ProxmoxReader } from '../responses/reader.ts';

/** Wraps a reader to send one request at a time, so that a hanging node cannot tie up all connections. */
export function serialReader(reader: ProxmoxReader): ProxmoxReader {
  let previous: Promise<void> = Promise.resolve();
  const ignore = () => undefined;
  return {
    get(...request) {
      const response = previous.then(() => reader.get(...request));
      previous = response.then(ignore, ignore);
      return response;
    },
  };
}
