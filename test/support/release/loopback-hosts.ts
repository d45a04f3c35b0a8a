import { once } from 'node:events';
import { createReadStream, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { createIdentity } from '../../../simulator/access/certificates.ts';
import { freePort } from '../processes/free-port.ts';
import type { Reaper } from '../processes/reaper.ts';
import { startServerProcess } from '../processes/server-process.ts';
import { waitUntilReady } from '../processes/wait-until-ready.ts';

/** The two hosts that a release is published to. Both listen on loopback, with TLS. */
export interface LoopbackHosts {
  /** The host and port of a real container registry. */
  readonly registry: string;
  /** The URL of a web server that stands in for GitHub. */
  readonly serverUrl: string;
  /** The directory that the web server serves. */
  readonly served: string;
  /** A directory with the hosts' CA as `ca.crt`, and nothing else. */
  readonly authorities: string;
  close(): Promise<void>;
}

export async function startLoopbackHosts(directory: string, reaper: Reaper): Promise<LoopbackHosts> {
  const { authority, nodes } = await createIdentity('release', [{ name: 'host', addresses: [] }], Date.now());
  const { certificate = '', key = '' } = nodes.host ?? {};
  function save(name: string, content: string): string {
    writeFileSync(join(directory, name), content);
    return join(directory, name);
  }
  const authorities = join(directory, 'authorities');
  mkdirSync(authorities);
  save('authorities/ca.crt', authority.certificate);

  const registry = `127.0.0.1:${await freePort()}`;
  const config = {
    version: '0.1',
    storage: { filesystem: { rootdirectory: join(directory, 'registry') } },
    http: { addr: registry, tls: { certificate: save('host.crt', certificate), key: save('host.key', key) } },
  };
  const args = ['serve', save('registry.json', JSON.stringify(config))];
  const daemon = startServerProcess({ name: 'registry', binary: 'docker-registry', args, directory, reaper });
  await waitUntilReady({ url: `https://${registry}/v2/`, token: '', processes: [daemon] });

  const served = join(directory, 'served');
  const server = createServer({ cert: certificate, key }, (request, response) => {
    createReadStream(join(served, request.url ?? ''))
      .on('error', () => response.writeHead(404).end())
      .pipe(response);
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    registry,
    serverUrl: `https://127.0.0.1:${port}`,
    served,
    authorities,
    async close() {
      server.close();
      server.closeAllConnections();
      await daemon.kill();
    },
  };
}
