import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

/** A proxy on loopback that only makes tunnels: for HTTP (`CONNECT`) and SOCKS5. */
export interface TunnelProxy {
  readonly port: number;
  /** The requested destinations, such as `pve1.example:8006`. */
  readonly tunnels: string[];
  close(): Promise<void>;
}

const SOCKS_VERSION = 5;

/** @param port The loopback port to which every tunnel actually connects. */
export async function startTunnelProxy(port: number): Promise<TunnelProxy> {
  const tunnels: string[] = [];
  const clients: Socket[] = [];
  const server = createServer((client) => {
    clients.push(client);
    const open = (target: string, answer: string | Buffer) => {
      tunnels.push(target);
      const upstream = connect(port, '127.0.0.1');
      client.write(answer);
      client.pipe(upstream).pipe(client);
      client.on('close', () => upstream.destroy());
      upstream.on('error', () => client.destroy());
    };
    client.once('data', (head) => {
      if (head[0] !== SOCKS_VERSION) {
        open(/^CONNECT (\S+)/.exec(String(head))?.[1] ?? 'no tunnel', 'HTTP/1.1 200 OK\r\n\r\n');
        return;
      }
      client.write(Buffer.of(SOCKS_VERSION, 0));
      // Version, command, 0, type of the address, its length, the name and the port.
      client.once('data', (request) => {
        const name = request.subarray(5, -2).toString();
        open(
          `${name}:${request.readUInt16BE(request.length - 2)}`,
          Buffer.of(SOCKS_VERSION, 0, 0, 1, ...Buffer.alloc(6)),
        );
      });
    });
    client.on('error', () => undefined);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    tunnels,
    async close() {
      server.close();
      for (const client of clients) client.destroy();
      await once(server, 'close');
    },
  };
}
