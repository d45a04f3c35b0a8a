import { OperatorError } from '../../../src/lib/errors.ts';
import { errorOf } from '../../../src/proxmox/client/proxmox-error.ts';
import { createRedaction } from '../../../src/proxmox/client/redaction.ts';
import type { ProxmoxReader, ProxmoxResponse, Query } from '../../../src/proxmox/responses/reader.ts';
import { TOKEN } from './proxmox-client.ts';
import { errorFixture } from './proxmox-fixture.ts';

export const PROXMOX_TIME = Date.UTC(2025, 10, 22, 12);

export interface FakeReader extends ProxmoxReader {
  readonly calls: readonly { readonly path: string; readonly query: Query }[];
}

/**
 * Creates a reader that responds by path with data, an error to throw, or a function of the query. Other
 * paths are not implemented.
 */
export function fakeReader(answers: Readonly<Record<string, unknown>>): FakeReader {
  const calls: { path: string; query: Query }[] = [];
  return {
    calls,
    async get(path, query = {}): Promise<ProxmoxResponse> {
      calls.push({ path, query });
      const found = Object.hasOwn(answers, path)
        ? answers[path]
        : new OperatorError('NotImplemented', `GET ${path} is not implemented`);
      const answer: unknown = typeof found === 'function' ? found(query) : found;
      if (answer instanceof Error) throw answer;
      const total =
        Array.isArray(answer) && typeof Object(answer).total === 'number' ? Object(answer).total : undefined;
      return { data: answer, proxmoxTime: PROXMOX_TIME, ...(total === undefined ? {} : { total }) };
    },
  };
}

/** Returns one page of a PVE list with `total` entries. */
export function page<T>(entries: readonly T[], total: number): readonly T[] {
  return Object.assign([...entries], { total });
}

/** Returns the error that the client throws for an error fixture. */
export function fixtureError(name: string): OperatorError {
  const { status, reason, headers, body } = errorFixture(name);
  const header = (wanted: string) => headers.find(([key]) => key.toLowerCase() === wanted)?.[1];
  return errorOf(
    {
      endpoint: 'https://pve1.example:8006',
      method: 'GET',
      path: '/',
      status,
      reason,
      server: header('server'),
      contentType: header('content-type'),
      date: Date.parse(header('date') ?? ''),
      body: body ?? '',
    },
    TOKEN.id,
    createRedaction().clean,
  );
}
