// @extended: It is slow.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { expect } from 'chai';
import {
  type LoopbackOptions,
  type LoopbackServer,
  startLoopbackServer,
} from '../../../support/proxmox-api/loopback-server.ts';
import { instantClock, operatorError, testClient } from '../../../support/proxmox-api/proxmox-client.ts';

const HEADERS = { Server: 'pve-api-daemon/3.0', 'Content-Type': 'application/json;charset=UTF-8' };

function answerOk(_request: IncomingMessage, response: ServerResponse): void {
  response.writeHead(200, HEADERS);
  response.end('{"data":1}');
}

describe('Proxmox client: while pve-cluster is down on a node', () => {
  const closing: (() => Promise<void>)[] = [];

  async function start(options: Partial<LoopbackOptions> = {}): Promise<LoopbackServer> {
    const server = await startLoopbackServer({ handler: answerOk, ...options });
    closing.push(() => server.close());
    return server;
  }

  function clientOf(servers: readonly LoopbackServer[], options: Parameters<typeof testClient>[1] = {}) {
    const client = testClient(
      servers.map(({ url }) => url),
      { caCertificates: servers.map(({ caCertificate }) => caCertificate).join('\n'), ...options },
    );
    closing.unshift(() => client.close());
    return client;
  }

  afterEach(async () => {
    for (const close of closing.splice(0)) await close();
  });

  const REASON = 'RPCEnvironment init request failed: Unable to load access control list: Connection refused';
  const answerDown: typeof answerOk = (_, out) =>
    void out.writeHead(500, REASON, { Server: HEADERS.Server }).end();
  const failWith =
    (message: string): typeof answerOk =>
    (_, out) =>
      void out.writeHead(500, HEADERS).end(JSON.stringify({ data: null, message }));

  async function startPair(handler: typeof answerOk, clock = instantClock()) {
    const [first, second] = [await start({ handler }), await start()];
    return { first, second, client: clientOf([first, second], { clock }) };
  }

  for (const path of ['/version', '/cluster/status', '/nodes/pve2/status']) {
    it(`reads ${path} from the next endpoint, and sends the next write there`, async () => {
      const { second, client } = await startPair(answerDown);
      expect((await client.get(path)).data).to.equal(1);
      expect(client.activeEndpoint).to.equal(second.url);
      expect((await client.post('/pools', {})).kind).to.equal('Done');
    });
  }

  it('leaves an endpoint whose pve-cluster stops in the middle of a request', async () => {
    const { client } = await startPair(failWith('ipcc_send_rec[4] failed: Connection refused\n'));
    expect((await client.get('/cluster/resources')).data).to.equal(1);
  });

  it('keeps an endpoint that only passes on the error of that node', async () => {
    const { second, client } = await startPair((request, out) =>
      (request.url?.includes('/pve3/') ? answerDown : answerOk)(request, out),
    );
    expect((await operatorError(client.get('/nodes/pve3/status'))).code).to.equal('ServerError');
    await client.get('/version');
    expect(second.requests).to.deep.equal([]);
  });

  it('keeps an endpoint that answers 500 for another reason', async () => {
    const { second, client } = await startPair(failWith('rados_connect failed: Connection refused'));
    expect((await operatorError(client.get('/cluster/ceph/status'))).code).to.equal('ServerError');
    expect(second.requests).to.deep.equal([]);
  });

  for (const path of ['/pools', '/nodes/pve2/qemu/100/migrate']) {
    it(`sends POST ${path} once, and reports it as refused`, async () => {
      const { first, second, client } = await startPair(answerDown);
      expect((await client.post(path, {})).kind).to.equal('Refused');
      expect([...first.requests, ...second.requests]).to.deep.equal([`POST /api2/json${path}`]);
    });
  }

  it('returns to the first endpoint once its pve-cluster runs again', async () => {
    let handler = answerDown;
    const clock = instantClock();
    const { first, client } = await startPair((...call) => handler(...call), clock);
    await client.get('/version');
    handler = answerOk;
    clock.advance(30_000);
    await client.get('/version');
    expect(client.activeEndpoint).to.equal(first.url);
  });

  it('names the service if no other endpoint works', async () => {
    const error = await operatorError(clientOf([await start({ handler: answerDown })]).get('/version'));
    expect(error.code).to.equal('Unreachable');
    expect(error.message).to.include(`${REASON}. Run \`systemctl status pve-cluster\` there.`);
  });
});
