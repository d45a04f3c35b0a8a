export interface RequestRecord {
  /** When the request arrived in simulated time, in milliseconds since the epoch. */
  readonly time: number;
  readonly method: string;
  /** The node whose port received the request. */
  readonly node: string;
  /** The path below `/api2/json`, without the query. */
  readonly path: string;
  readonly query: string;
  /** The HTTP status. Undefined if the request got no response. */
  status: number | undefined;
  /** The authenticated caller, such as `user@realm!token`. */
  user: string | undefined;
}

export interface RequestLog {
  add(time: number, node: string, method: string, target: string): RequestRecord;
  /** Returns the most recent requests, oldest first. */
  all(): readonly RequestRecord[];
}

const MAX_RECORDS = 20_000;

export function createRequestLog(): RequestLog {
  const records: RequestRecord[] = [];
  return {
    add(time, node, method, target) {
      const [path = '', query = ''] = target.replace(/^\/api2\/(json|extjs)/, '').split('?');
      const record: RequestRecord = { time, node, method, path, query, status: undefined, user: undefined };
      records.push(record);
      if (records.length > MAX_RECORDS) records.splice(0, MAX_RECORDS / 2);
      return record;
    },
    all: () => [...records],
  };
}
