import type { ServerResponse } from 'node:http';
import type { Malformation } from './faults.ts';
import type { ApiResponse } from './response.ts';

export function malform(response: ApiResponse, malformation: Exclude<Malformation, 'endless'>): ApiResponse {
  const body = response.body ?? '';
  switch (malformation) {
    case 'html':
      return { ...response, contentType: 'text/html', body: '<html><body>Please log in</body></html>' };
    case 'truncated':
      return { ...response, body: body.slice(0, Math.ceil(body.length / 2)) };
    case 'nullData':
      return { ...response, body: '{"data":null}' };
    case 'stringNumbers':
      return { ...response, body: JSON.stringify(JSON.parse(body), numberToString) };
  }
}

function numberToString(_key: string, value: unknown): unknown {
  return typeof value === 'number' ? String(value) : value;
}

const CHUNK = `${JSON.stringify({ id: 'qemu/100', type: 'qemu', filler: 'x'.repeat(16_000) })},`;

/** Sends a body that only ends when the client or the server closes the connection. */
export function sendEndless(response: ServerResponse, stopped: AbortSignal): void {
  response.writeHead(200, 'OK', { 'Content-Type': 'application/json;charset=UTF-8' });
  response.write('{"data":[');
  const writeChunks = () => {
    while (!response.destroyed && !stopped.aborted) {
      if (!response.write(CHUNK)) return void response.once('drain', writeChunks);
    }
  };
  writeChunks();
}
