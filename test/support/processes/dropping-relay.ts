import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

/** Starts a TCP relay to a port on loopback. Like a gateway that has lost its state, it can drop traffic without a reset. */
export async function startDroppingRelay(upstreamPort: number) {
  const sockets = new Set<Socket>();
  let isDropping = false;
  const keep = (socket: Socket) => {
    sockets.add(socket);
    return socket.on('error', () => undefined);
  };
  const server = createServer((client) => {
    keep(client);
    if (!isDropping) client.pipe(keep(connect(upstreamPort, '127.0.0.1'))).pipe(client);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    /** Drops all traffic. The connections that exist, or that are opened before `passNew`, stay silent for good. */
    drop(): void {
      isDropping = true;
      for (const socket of sockets) socket.unpipe();
    },
    passNew(): void {
      isDropping = false;
    },
    async close(): Promise<void> {
      server.close();
      for (const socket of sockets) socket.destroy();
      await once(server, 'close');
    },
  };
}
