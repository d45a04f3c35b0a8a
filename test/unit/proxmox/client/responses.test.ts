// @extended: It is slow.
import { readdirSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import { probe } from '../../../../src/proxmox/access/probe.ts';
import { ProxmoxError } from '../../../../src/proxmox/client/proxmox-error.ts';
import { createMemoryBudget } from '../../../../src/proxmox/responses/memory-budget.ts';
import { type LoopbackServer, startLoopbackServer } from '../../../support/proxmox-api/loopback-server.ts';
import {
  instantClock,
  operatorError,
  TOKEN,
  testClient,
} from '../../../support/proxmox-api/proxmox-client.ts';
import { type ErrorFixture, errorFixture } from '../../../support/proxmox-api/proxmox-fixture.ts';

const signal = new AbortController().signal;

const CODES: Readonly<Record<number, string>> = {
  400: 'InvalidRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  500: 'ServerError',
  501: 'NotImplemented',
  506: 'UnexpectedAnswer',
  595: 'NodeUnreachable',
  596: 'NodeUnreachable',
};

const HEADERS = {
  Date: 'Sat, 22 Nov 2025 12:00:00 GMT',
  Server: 'pve-api-daemon/3.0',
  'Content-Type': 'application/json;charset=UTF-8',
};

const fixtures = readdirSync(new URL('../../../fixtures/proxmox/errors/', import.meta.url))
  .map((file) => file.replace('.json', ''))
  .filter((name) => !name.startsWith('200'));

const openAccount = () => createMemoryBudget().open('', 1024 ** 2);

describe('Proxmox client: responses', () => {
  let server: LoopbackServer;
  let answer: (response: ServerResponse) => void;

  before(async () => {
    server = await startLoopbackServer({ handler: (_request, response) => answer(response) });
  });
  after(() => server.close());

  function client() {
    const { url, caCertificate: caCertificates } = server;
    return testClient([url], { caCertificates });
  }

  function reply(
    status: number,
    reason: string,
    headers: Record<string, string>,
    body: string | Uint8Array,
  ): void {
    answer = (response) => {
      response.sendDate = false;
      response.writeHead(status, reason, headers);
      response.end(body);
    };
  }

  function replyFixture({ status, reason, headers, body }: ErrorFixture): void {
    reply(status, reason, Object.fromEntries(headers), body ?? '');
  }

  describe('errors of PVE', () => {
    for (const name of fixtures) {
      const fixture = errorFixture(name);
      const code = CODES[fixture.status];

      it(`${name} is ${code}`, async () => {
        replyFixture(fixture);
        const error = await operatorError(client().get('/version'));

        expect(error.code).to.equal(code);
      });

      it(`${name}: a POST ${fixture.status > 501 ? 'has an unknown outcome' : 'is refused'}`, async () => {
        replyFixture(fixture);
        const outcome = await client().post('/nodes/pve1/qemu/100/migrate', { target: 'pve2' });

        expect(outcome.kind).to.equal(fixture.status > 501 ? 'Unknown' : 'Refused');
      });
    }

    it('400 names the fields', async () => {
      replyFixture(errorFixture('400_several_fields'));
      const error = await operatorError(client().get('/version'));

      expect(error.message)
        .to.contain('bogus: property is not defined')
        .and.to.contain('bwlimit: value must have');
      expect(error).to.be.instanceOf(ProxmoxError).with.nested.property('fields.online');
    });

    it('403 names the privilege and the path', async () => {
      replyFixture(errorFixture('403_permission'));

      expect((await operatorError(client().get('/version'))).message).to.contain('VM.Migrate on /vms/100');
    });

    it('an older server says it in the status line only', async () => {
      replyFixture(errorFixture('500_vm_locked_8.3'));

      expect((await operatorError(client().get('/version'))).message).to.contain('VM is locked (backup)');
    });
  });

  describe('responses that are not from PVE', () => {
    const html = '<html><head><title>500</title></head><body>Internal Server Error</body></html>';
    const envelope = '{"data":null,"message":"no"}';
    const foreign: readonly (readonly [string, number, Record<string, string>, string])[] = [
      ['an HTML 500', 500, { Date: HEADERS.Date, Server: 'nginx', 'Content-Type': 'text/html' }, html],
      ['an HTML 500 that names no server', 500, { 'Content-Type': 'text/html' }, html],
      ['an empty 500 of a proxy', 500, { Server: 'nginx' }, ''],
      ['an empty 401 without a server', 401, {}, ''],
      ['an envelope in the name of a proxy', 500, { ...HEADERS, Server: 'nginx' }, envelope],
      ['a 403 of a gateway', 403, { 'Content-Type': 'application/json' }, '{"message":"denied"}'],
      ['a 502', 502, HEADERS, ''],
      ['a 503', 503, { Server: 'HAProxy', 'Content-Type': 'text/html' }, html],
      ['a 504', 504, { 'Content-Type': 'text/html' }, html],
      ['a redirect', 301, { Location: 'https://elsewhere.example/' }, ''],
    ];
    for (const [what, status, headers, body] of foreign) {
      it(`${what}: the outcome of a POST is unknown`, async () => {
        reply(status, 'Reason', headers, body);

        expect((await client().post('/nodes/pve1/qemu/100/migrate', {})).kind).to.equal('Unknown');
      });
    }

    const unusable: readonly (readonly [string, Record<string, string>, string])[] = [
      ['HTML', { ...HEADERS, 'Content-Type': 'text/html' }, html],
      ['truncated JSON', HEADERS, '{"data":[{"id":'],
      ['JSON without data', HEADERS, '{"success":1}'],
      ['a list', HEADERS, '[]'],
      ['nothing', HEADERS, ''],
      ['no date', { Server: HEADERS.Server }, '{"data":1}'],
      ['a date that is none', { ...HEADERS, Date: 'yesterday' }, '{"data":1}'],
    ];
    for (const [what, headers, body] of unusable) {
      it(`a 200 with ${what} is an unexpected response`, async () => {
        reply(200, 'OK', headers, body);
        const error = await operatorError(client().get('/version'));

        expect(error.code).to.equal('UnexpectedAnswer');
        expect(error.message).to.contain('/version');
      });
    }

    describe('are not quoted, since anybody may name an endpoint that only the operator can reach:', () => {
      const secret = 'root-password-is-hunter2';
      const { Server: _, ...anonymous } = HEADERS;
      const bodies: readonly (readonly [string, Record<string, string>, string])[] = [
        [
          'JSON of an API',
          anonymous,
          JSON.stringify({ data: null, message: secret, errors: { [secret]: secret } }),
        ],
        ['plain text', {}, secret],
        ['the words of Proxmox VE', {}, `Permission check failed (/${secret}, ${secret})`],
        ['a page', { 'Content-Type': 'text/html' }, `<html>${secret}</html>`],
        ['nothing but a reason', { Server: 'nginx' }, ''],
        ['a redirect', { Location: `https://elsewhere.example/${secret}` }, ''],
      ];
      for (const [what, headers, body] of bodies) {
        it(what, async () => {
          for (const status of [302, 400, 401, 403, 404, 500, 501, 503, 595]) {
            reply(status, secret, headers, body);
            const { message } = await operatorError(client().get('/version'));
            expect(message).not.to.contain(secret);
            expect(message).to.contain(String(status));
          }
          reply(200, secret, headers, body);
          expect((await operatorError(probe(client(), signal))).message).not.to.contain(secret);
        });
      }
    });

    it('null data is handed on for the reader to evaluate', async () => {
      reply(200, 'OK', HEADERS, '{"data":null}');

      expect((await client().get('/version')).data).to.equal(null);
    });
  });

  it("quotes a rejected token's reason with one punctuation mark", async () => {
    reply(401, 'Authentication failed!', HEADERS, '');
    const { message } = await operatorError(client().get('/version'));
    expect(message).to.include(': Authentication failed! Check that token');
  });

  it('never shows credentials that an endpoint repeats', async () => {
    const { secret } = TOKEN;
    for (const status of [200, 400, 401, 500, 595]) {
      const body = JSON.stringify({
        data: { [secret]: secret },
        message: secret,
        errors: { [secret]: secret },
      });
      reply(status, secret, HEADERS, body);
      const error = await operatorError(client().get('/version'));
      expect(`${error.stack} ${JSON.stringify(error)}`).not.to.contain(secret);
    }
  });

  it('a guest cannot write lines of its own into logs and conditions', async () => {
    reply(200, 'OK', HEADERS, '{"data":[{"name":"web\\nReady: True\\u001b[2J"}]}');
    expect((await client().get('/cluster/resources')).data).to.deep.equal([{ name: 'web Ready: True [2J' }]);
  });

  it("a node's unapplied network changes keep their lines, without control characters and credentials", async () => {
    const changes = `@@ -1 +1 @@\n-\tmtu 1500\n+\tmtu 9000\u001b[2J\n+#${TOKEN.secret}\n`;
    reply(200, 'OK', HEADERS, JSON.stringify({ data: [], changes }));
    const response = await client().get('/nodes/pve1/network');
    expect(response.changes).to.deep.equal(['@@ -1 +1 @@', '- mtu 1500', '+ mtu 9000 [2J', '+#[secret]']);
  });

  it('a redirect is not followed: whoever it leads to would get the credentials', async () => {
    const asked = new Set<string | undefined>();
    answer = (response) => {
      asked.add(response.req.url);
      response.writeHead(302, { ...HEADERS, Location: `${server.url}/elsewhere` });
      response.end('{"data":1}');
    };

    expect((await operatorError(client().get('/version'))).code).to.equal('UnexpectedAnswer');
    expect([...asked]).to.deep.equal(['/api2/json/version']);
  });

  it('a slow failure is not retried', async () => {
    const clock = instantClock();
    let asked = 0;
    answer = (response) => {
      asked += 1;
      clock.advance(10_000);
      response.destroy();
    };
    const { url, caCertificate: caCertificates } = server;
    const slow = testClient([url], { caCertificates, clock });

    expect((await operatorError(slow.get('/version'))).code).to.equal('Unreachable');
    expect(asked).to.equal(1);
    expect(clock.slept).to.deep.equal([]);
  });

  it('understands gzip', async () => {
    reply(200, 'OK', { ...HEADERS, 'Content-Encoding': 'gzip' }, gzipSync('{"data":[1,2,3]}'));

    expect((await client().get('/version')).data).to.deep.equal([1, 2, 3]);
  });

  for (const [what, encoding, body] of [
    ['what is not gzip', 'gzip', Buffer.from('{"data":1}')],
    ['broken gzip', 'gzip', gzipSync('{"data":1}'.repeat(9)).fill(7, 12, 20)],
    ['broken deflate', 'deflate', Buffer.from('x1y2z3')],
  ] as const) {
    it(`${what} is an unexpected response: a GET is repeated, a POST is not`, async () => {
      let asked = 0;
      answer = (response) => {
        asked += 1;
        response.writeHead(200, { ...HEADERS, 'Content-Encoding': encoding });
        response.end(body);
      };

      const error = await operatorError(client().get('/version'));
      const outcome = await client().post('/x', {});

      expect(error.code).to.equal('UnexpectedAnswer');
      expect(error.message).to.contain('cannot be decompressed');
      expect(outcome.kind).to.equal('Unknown');
      expect(asked).to.equal(3 + 1);
    });
  }

  it('what is not HTTP is an unexpected response', async () => {
    answer = (response) => response.socket?.end('SSH-2.0-OpenSSH_9.2\r\n');

    const error = await operatorError(client().get('/version'));

    expect(error.code).to.equal('UnexpectedAnswer');
    expect(error.message).to.contain('not valid HTTP');
  });

  it('reads as much as 10,000 guests take', async () => {
    const guests = Array.from({ length: 10_000 }, (_, index) => ({
      vmid: 100 + index,
      filler: 'x'.repeat(600),
    }));
    reply(200, 'OK', HEADERS, JSON.stringify({ data: guests }));

    expect((await client().get('/cluster/resources')).data).to.deep.equal(guests);
  });

  it('does not read an endless body', async () => {
    let written = 0;
    answer = (response) => {
      response.writeHead(200, HEADERS);
      const chunk = Buffer.alloc(64 * 1024, ' ');
      const write = () => {
        do {
          written += chunk.length;
        } while (!response.destroyed && response.write(chunk));
      };
      response.on('drain', write);
      write();
    };
    const { url, caCertificate: caCertificates } = server;
    const error = await operatorError(testClient([url], { caCertificates, openAccount }).get('/version'));

    expect(error.code).to.equal('UnexpectedAnswer');
    expect(error.message).to.contain('more than 1Mi of memory');
    expect(written).to.be.greaterThan(1024 ** 2);
  });

  it('does not parse what would fill the memory, however small it is on the wire', async () => {
    const body = `{"data":[${'[[]],'.repeat(6_700_000)}0]}`;
    const packed = gzipSync(body);
    expect(packed.length).to.be.lessThan(64 * 1024);
    reply(200, 'OK', { ...HEADERS, 'Content-Encoding': 'gzip' }, packed);

    const error = await operatorError(client().get('/cluster/resources'));

    expect(error.code).to.equal('UnexpectedAnswer');
    expect(error.message).to.contain('was not read to its end. It would take more than 64Mi of memory');
  });

  it('does not parse what is nested more deeply than anything of Proxmox VE', async () => {
    reply(200, 'OK', HEADERS, `{"data":${'['.repeat(1_000)}${']'.repeat(1_000)}}`);

    const error = await operatorError(client().get('/version'));

    expect(error.message).to.contain('It is nested too deeply');
  });

  it('recognizes an error page without reading all of it', async () => {
    reply(
      502,
      'Bad Gateway',
      { ...HEADERS, 'Content-Type': 'text/html' },
      `<html>${'x'.repeat(40 * 1024 ** 2)}`,
    );

    const error = await operatorError(client().get('/version'));

    expect(error.message).to.contain('it is HTML');
  });

  it('does not unpack a small body into an endless one', async () => {
    reply(200, 'OK', { ...HEADERS, 'Content-Encoding': 'gzip' }, gzipSync(Buffer.alloc(16 * 1024 ** 2, ' ')));
    const { url, caCertificate: caCertificates } = server;

    const error = await operatorError(testClient([url], { caCertificates, openAccount }).get('/version'));

    expect(error.code).to.equal('UnexpectedAnswer');
  });
});
