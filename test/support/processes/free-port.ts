import { once } from 'node:events';
import { createServer } from 'node:net';

// The range is below the ephemeral ports (from 32768 on Linux, 49152 elsewhere), so the kernel does not
// reassign a port while its server restarts.
const LOWEST = 20_000;
const HIGHEST = 32_000;

const given = new Set<number>();

/**
 * Returns a free loopback port. This process never returns it twice, so a server can restart on it. In rare
 * cases another process takes it first.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = LOWEST + Math.floor(Math.random() * (HIGHEST - LOWEST));
    if (given.has(port)) continue;
    given.add(port);
    if (await isFree(port)) return port;
  }
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  server.listen(port, '127.0.0.1');
  try {
    await once(server, 'listening');
  } catch {
    return false;
  }
  server.close();
  await once(server, 'close');
  return true;
}
