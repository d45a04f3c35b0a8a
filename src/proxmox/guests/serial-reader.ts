import type { ProxmoxReader } from '../responses/reader.ts';

/**
 * A reader with one request in flight at most, so that a hanging node leaves connections for other callers.
 */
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
