import { expect } from 'chai';
import { createApiClient } from '../../../src/kubernetes/client/api-client.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { silentLogger } from '../../../src/lib/logger.ts';
import { connectTo } from '../../support/kubernetes/connect-to.ts';
import {
  json,
  newServerIdentity,
  type ScriptedApiServer,
  startScriptedApiServer,
} from '../../support/kubernetes/scripted-api-server.ts';
import { storedWidget, WIDGET } from '../../support/kubernetes/widget.ts';
import { startTunnelProxy, type TunnelProxy } from '../../support/processes/tunnel-proxy.ts';

describe('the API client, through the proxy of a kubeconfig,', () => {
  let identity: Awaited<ReturnType<typeof newServerIdentity>>;
  let server: ScriptedApiServer;
  let proxy: TunnelProxy;

  before(async () => {
    identity = await newServerIdentity();
    server = await startScriptedApiServer(identity);
    proxy = await startTunnelProxy(Number(new URL(server.url).port));
  });

  after(async () => {
    await server.goDown();
    await proxy.close();
  });

  for (const scheme of ['http', 'socks5', 'socks5h']) {
    it(`keeps its connections (${scheme})`, async () => {
      const widget = storedWidget('a', '7');
      server.script('other', json(widget));
      proxy.tunnels.length = 0;
      const warnings: Error[] = [];
      const listener = (warning: Error) => warnings.push(warning);
      process.on('warning', listener);
      const cluster = {
        'proxy-url': `${scheme}://127.0.0.1:${proxy.port}`,
        'tls-server-name': 'server',
        'certificate-authority-data': Buffer.from(identity.authority.certificate).toString('base64'),
      };
      const kubeConfig = connectTo('https://k8s.invalid', cluster, { token: 'secret' });
      const client = createApiClient({
        kubeConfig,
        userAgent: 'test',
        requestTimeoutMs: 30_000,
        clock: systemClock,
        logger: silentLogger,
      });
      const { signal } = new AbortController();
      for (let request = 0; request < 5; request += 1) {
        expect(await client.get(WIDGET, 'lab', 'a', signal)).to.deep.equal(widget);
      }
      await kubeConfig.close();
      process.off('warning', listener);
      expect(warnings).to.deep.equal([]);
      expect(new Set(proxy.tunnels)).to.deep.equal(new Set(['k8s.invalid:443']));
      expect(proxy.tunnels).to.have.length.of.at.most(2);
    });
  }
});
