// @extended: It is slow.
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:net';
import { mock } from 'node:test';
import tls, { type ConnectionOptions, type SecureContext } from 'node:tls';
import { Worker } from 'node:worker_threads';
import { expect } from 'chai';
import {
  type LoopbackOptions,
  type LoopbackServer,
  startLoopbackServer,
} from '../../../support/proxmox-api/loopback-server.ts';
import {
  instantClock,
  operatorError,
  REQUEST_TIMEOUT_MS,
  testClient,
} from '../../../support/proxmox-api/proxmox-client.ts';
import { withHeldTimers } from '../../../support/virtual-time/held-timers.ts';

const HEADERS = { Server: 'pve-api-daemon/3.0', 'Content-Type': 'application/json;charset=UTF-8' };

function answerOk(_request: IncomingMessage, response: ServerResponse): void {
  response.writeHead(200, HEADERS);
  response.end('{"data":1}');
}

const LOOPBACK_SERVER = new URL('../../../support/proxmox-api/loopback-server.ts', import.meta.url).href;
const SERVER = `
  import('${LOOPBACK_SERVER}').then(async ({ startLoopbackServer }) => {
    const handler = (_, response) => response.writeHead(200, { 'Content-Length': 10 }).end('{"data":1}');
    const { url, caCertificate } = await startLoopbackServer({ handler });
    require('node:worker_threads').parentPort.postMessage({ url, caCertificate });
  });
`;

describe('Proxmox client: connections', () => {
  const servers: LoopbackServer[] = [];

  async function start(options: Partial<LoopbackOptions> = {}): Promise<LoopbackServer> {
    const server = await startLoopbackServer({ handler: answerOk, ...options });
    servers.push(server);
    return server;
  }

  afterEach(async () => {
    await Promise.all(servers.splice(0).map((server) => server.close()));
  });

  it('can be stopped at any time after a response', async () => {
    // In a thread of its own a server can answer before the client knows that its request was sent.
    const worker = new Worker(SERVER, { eval: true });
    const errors: unknown[] = [];
    const note = (error: unknown) => errors.push(error);
    const others = process.listeners('uncaughtException');
    process.removeAllListeners('uncaughtException').on('uncaughtException', note);
    try {
      const [{ url, caCertificate }] = await once(worker, 'message');
      const client = testClient([url], { caCertificates: caCertificate });
      for (let count = 0; count < 50; count += 1) {
        const stop = new AbortController();
        await client.get('/version', {}, stop.signal);
        for (let turn = 0; turn < 50; turn += 1) await new Promise(setImmediate);
        stop.abort(new Error('Received SIGINT'));
      }
      await client.close();
      // Streams emit their errors in later turns.
      await new Promise(setImmediate);
    } finally {
      process.off('uncaughtException', note);
      for (const other of others) process.on('uncaughtException', other);
      await worker.terminate();
    }
    expect(errors).to.deep.equal([]);
  });

  describe('TLS', () => {
    it('trusts the CA it is given', async () => {
      const server = await start();

      const answer = await testClient([server.url], { caCertificates: server.caCertificate }).get('/version');

      expect(answer.data).to.equal(1);
    });

    it('rejects a certificate of another CA before anything is sent', async () => {
      const server = await start();
      const other = await start();
      const client = testClient([server.url], { caCertificates: other.caCertificate });

      const error = await operatorError(client.get('/version'));
      const outcome = await client.post('/nodes/pve1/qemu/102/migrate', { target: 'pve2' });

      expect(error.code).to.equal('CertificateUntrusted');
      expect(error.message).to.contain(server.url).and.to.contain('spec.tls.caRef');
      expect(outcome.kind).to.equal('Unknown');
      expect(server.requests).to.deep.equal([]);
    });

    it('without a CA of its own trusts only those of the system', async () => {
      const server = await start();

      expect((await operatorError(testClient([server.url]).get('/version'))).code).to.equal(
        'CertificateUntrusted',
      );
    });

    it('verifies even if the environment says not to', async () => {
      const server = await start();
      const before = process.env.NODE_TLS_REJECT_UNAUTHORIZED;
      process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';
      try {
        expect((await operatorError(testClient([server.url]).get('/version'))).code).to.equal(
          'CertificateUntrusted',
        );
      } finally {
        if (before === undefined) delete process.env.NODE_TLS_REJECT_UNAUTHORIZED;
        else process.env.NODE_TLS_REJECT_UNAUTHORIZED = before;
      }
    });

    it('rejects a certificate for another name', async () => {
      const server = await start({ certificateName: 'pve9.example' });

      const error = await operatorError(
        testClient([server.url], { caCertificates: server.caCertificate }).get('/version'),
      );

      expect(error.code).to.equal('CertificateUntrusted');
      expect(error.message).to.contain('other names');
    });

    it('rejects an expired certificate', async () => {
      const server = await start({ expired: true });

      const error = await operatorError(
        testClient([server.url], { caCertificates: server.caCertificate }).get('/version'),
      );

      expect(error.code).to.equal('CertificateUntrusted');
      expect(error.message).to.contain('expired');
    });

    it('names each endpoint that another CA signed, and gives the advice once', async () => {
      const [first, second, other] = [await start(), await start(), await start()];
      const client = testClient([first.url, second.url], { caCertificates: other.caCertificate });

      const { message } = await operatorError(client.get('/version'));

      expect(message).to.contain(first.url).and.to.contain(second.url);
      expect(message.match(/ACME or custom certificate/g)).to.have.length(1);
    });

    it('goes to the next endpoint past one it does not trust', async () => {
      const untrusted = await start();
      const server = await start();
      const client = testClient([untrusted.url, server.url], { caCertificates: server.caCertificate });

      expect((await client.get('/version')).data).to.equal(1);
      expect(client.activeEndpoint).to.equal(server.url);
    });

    it('has one context for all connections, because each context takes memory', async () => {
      const server = await start();
      const client = testClient([server.url], { caCertificates: server.caCertificate });
      const contexts: (SecureContext | undefined)[] = [];
      const { connect } = tls;
      const connecting = mock.method(tls, 'connect', (options: ConnectionOptions) => {
        contexts.push(options.secureContext);
        return connect(options);
      });
      try {
        await client.get('/version');
        // Each POST opens its own connection.
        for (let count = 0; count < 2; count += 1) await client.post('/x', {});
      } finally {
        connecting.mock.restore();
      }

      const [first] = contexts;
      expect(first).to.not.equal(undefined);
      expect(contexts.map((context) => context === first)).to.deep.equal([true, true, true]);
    });

    it('rejects an invalid CA', () => {
      for (const caCertificates of [
        '',
        'not PEM',
        '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----',
      ]) {
        expect(() => testClient(['https://pve1.example:8006'], { caCertificates }))
          .to.throw()
          .with.property('code', 'CertificateUntrusted');
      }
    });
  });

  it('reads over one connection, one call after the other', async () => {
    const server = await start();
    const client = testClient([server.url], { caCertificates: server.caCertificate });

    for (let count = 0; count < 5; count += 1) await client.get('/version');

    expect(server.connections).to.have.lengthOf(1);
  });

  it('opens another connection after a hundred requests, when PVE says that it closes the first', async () => {
    const server = await start({
      handler(request, response) {
        if (server.requests.length === 100) response.setHeader('connection', 'close');
        answerOk(request, response);
      },
    });
    const client = testClient([server.url], { caCertificates: server.caCertificate });

    for (let count = 0; count < 101; count += 1) await client.get('/version');

    expect(server.connections).to.have.lengthOf(2);
    expect(server.requests).to.have.lengthOf(101);
  });

  it('asks again immediately, over a new connection, if the server has given up the old ones', async () => {
    const served = new WeakMap<object, number>();
    const server = await start({
      handler(request, response) {
        const count = served.get(request.socket) ?? 0;
        served.set(request.socket, count + 1);
        // A worker that ends takes its connections with it.
        if (count > 0) request.socket.destroy();
        else answerOk(request, response);
      },
    });
    const clock = instantClock();
    const client = testClient([server.url], { caCertificates: server.caCertificate, clock });
    await Promise.all(Array.from({ length: 3 }, () => client.get('/version')));

    const answers = await Promise.all(Array.from({ length: 3 }, () => client.get('/version')));

    expect(answers.map(({ data }) => data)).to.deep.equal([1, 1, 1]);
    expect(clock.slept).to.deep.equal([]);
  });

  it('drops a connection that is idle', async () => {
    const server = await start();
    const client = testClient([server.url], { caCertificates: server.caCertificate, idleSocketMs: 50 });

    await client.get('/version');
    const [connection] = server.connections;

    if (connection && !connection.destroyed) await once(connection, 'close');
    expect(connection?.destroyed).to.equal(true);
  });

  it('posts over a connection of its own', async () => {
    const server = await start();
    const client = testClient([server.url], { caCertificates: server.caCertificate });

    await client.get('/version');
    await client.post('/nodes/pve1/qemu/102/migrate', { target: 'pve2' });

    expect(server.connections).to.have.lengthOf(2);
  });

  it('keeps three calls in flight at most', async () => {
    const held: ServerResponse[] = [];
    const server = await start({
      handler(request, response) {
        held.push(response);
        // Hold the first three requests, so that they are in flight concurrently.
        if (held.length >= 3) for (const each of held.splice(0)) answerOk(request, each);
      },
    });
    const client = testClient([server.url], { caCertificates: server.caCertificate });

    await Promise.all(Array.from({ length: 6 }, () => client.get('/version')));

    expect(server.busiest()).to.equal(3);
    expect(server.requests).to.have.lengthOf(6);
  });

  it('does not wait forever', () =>
    withHeldTimers(async (pass) => {
      const server = await start({ handler: () => pass(REQUEST_TIMEOUT_MS) });
      const client = testClient([server.url], { caCertificates: server.caCertificate });

      const error = await operatorError(client.get('/version'));
      const before = server.requests.length;
      const outcome = await client.post('/nodes/pve1/qemu/102/migrate', { target: 'pve2' });

      expect(error.code).to.equal('Unreachable');
      expect(error.message).to.contain('no response in time');
      expect(outcome.kind).to.equal('Unknown');
      expect(server.requests).to.have.lengthOf(before + 1);
    }));

  it('does not wait forever for a TLS handshake', () =>
    withHeldTimers(async (pass) => {
      const silent = createServer((socket) => {
        socket.on('error', () => undefined).once('data', () => pass(REQUEST_TIMEOUT_MS / 3));
      });
      await once(silent.listen(0, '127.0.0.1'), 'listening');
      try {
        const client = testClient([`https://127.0.0.1:${Object(silent.address()).port}`]);

        expect((await operatorError(client.get('/version'))).message).to.contain('TLS handshake timed out');
      } finally {
        silent.close();
      }
    }));

  it('a body that stops halfway is no response', async () => {
    const server = await start({
      handler(_request, response) {
        response.writeHead(200, { ...HEADERS, 'Content-Length': '100' });
        response.write('{"data":', () => response.destroy());
      },
    });
    const client = testClient([server.url], { caCertificates: server.caCertificate });

    expect((await operatorError(client.get('/version'))).code).to.equal('Unreachable');
    expect((await client.post('/x', {})).kind).to.equal('Unknown');
  });

  it('ends what is in flight when it is closed', async () => {
    let asked = () => undefined as undefined;
    const arrived = new Promise<void>((resolve) => {
      asked = () => void resolve();
    });
    const server = await start({ handler: () => asked() });
    const client = testClient([server.url], { caCertificates: server.caCertificate });

    const call = operatorError(client.get('/version'));
    await arrived;
    await client.close();

    expect((await call).message).to.contain('closed');
  });

  it('derives one signal for all calls that share a signal, and keeps other callers apart', async () => {
    const server = await start();
    const client = testClient([server.url], { caCertificates: server.caCertificate });
    const [first, second] = [new AbortController(), new AbortController()];
    const combining = mock.method(AbortSignal, 'any');
    try {
      for (const { signal } of [first, first, second, first]) await client.get('/version', {}, signal);
      expect(combining.mock.callCount()).to.equal(2);
    } finally {
      combining.mock.restore();
    }
    const reason = new Error('stopped');
    first.abort(reason);

    expect(await client.get('/version', {}, first.signal).catch((error: unknown) => error)).to.equal(reason);
    expect((await client.get('/version', {}, second.signal)).data).to.equal(1);
    await client.close();
    expect((await operatorError(client.get('/version', {}, second.signal))).message).to.contain('closed');
  });

  describe('options', () => {
    for (const endpoint of [
      'pve1.example',
      'http://pve1.example:8006',
      'https://root:pw@pve1.example:8006',
    ]) {
      it(`rejects the endpoint ${endpoint}`, () => {
        expect(() => testClient([endpoint]))
          .to.throw()
          .with.property('code', 'InvalidSpec');
      });
    }

    it('never shows a password in an endpoint', () => {
      expect(() => testClient(['https://root:hunter2@pve1.example:8006']))
        .to.throw()
        .with.property('message')
        .that.does.not.contain('hunter2');
    });

    for (const token of [
      { id: 'balancer@pve', secret: 'x' },
      { id: 'balancer@pve!operator', secret: '' },
      { id: 'balancer@pve!operator', secret: 'two\nlines' },
    ]) {
      it(`rejects the token ${JSON.stringify(token)}`, () => {
        expect(() => testClient(['https://pve1.example:8006'], { credentials: { kind: 'Token', ...token } }))
          .to.throw()
          .with.property('code', 'CredentialsInvalid');
      });
    }
  });
});
