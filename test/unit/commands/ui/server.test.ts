import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import { pageAssets } from '../../../../src/commands/ui/assets.ts';
import { publishState, type UiFeed } from '../../../../src/commands/ui/feed.ts';
import { startUiServer, type UiServer } from '../../../../src/commands/ui/server.ts';
import type { UiAction } from '../../../../src/presentation/ui-data.ts';
import { viewClusters } from '../../../../src/presentation/view-cluster.ts';
import { demoPolicy } from '../../../support/policies/demo-policy.ts';

const MAX_BYTES = 60_000;
const ASSETS = { script: 'run()', style: 'b {}' };

describe("the web UI's server", () => {
  let server: UiServer;
  let secret: string;
  const done: UiAction[] = [];
  const { publish, state, follow } = publishState({
    source: 'context lab',
    clusters: [],
    outage: undefined,
    denials: {},
  });
  const feed: UiFeed = {
    state,
    follow,
    guests: async () => [],
    async act(action) {
      done.push(action);
      return { lines: [{ level: 'info', text: 'Done.' }], outcome: 'Done' };
    },
  };

  interface Asked {
    readonly method?: string;
    readonly headers?: Readonly<Record<string, string>>;
    readonly body?: string;
  }

  /** `fetch` would not send a `Host` of our choice. */
  function ask(path: string, { method = 'GET', headers = {}, body = '' }: Asked = {}) {
    const length = body === '' ? {} : { 'content-length': `${Buffer.byteLength(body)}` };
    const options = { method, headers: { ...headers, ...length } };
    return new Promise<{ status: number | undefined; body: string; policy: unknown }>((resolve, reject) => {
      const sent = request(new URL(path, server.address), options, (response) => {
        const { statusCode: status, headers: answered } = response;
        text(response).then(
          (found) => resolve({ status, body: found, policy: answered['content-security-policy'] }),
          reject,
        );
      });
      sent.on('error', reject).end(body);
    });
  }

  const known = (headers = {}) => ({ 'x-cslb-secret': secret, ...headers });

  before(async () => {
    server = await startUiServer(ASSETS, feed, 0);
    secret = new URL(server.address).hash.replace('#secret=', '');
  });

  after(() => server.close());

  it('gives everybody on this machine the empty page, which may run no script but its own', async () => {
    const { status, body, policy } = await ask('/');
    expect(status).to.equal(200);
    expect(body).to.include('<script src="/page.js">').and.not.include(secret);
    expect(policy).to.match(/^default-src 'none'; script-src 'self'; .*frame-ancestors 'none'$/);
    expect(await ask('/page.js')).to.include({ status: 200, body: ASSETS.script });
  });

  it('requires the secret for data and actions', async () => {
    const body = JSON.stringify({ kind: 'StopEverything' });
    for (const headers of [{}, { 'x-cslb-secret': '' }, { 'x-cslb-secret': `${secret}x` }]) {
      expect(await ask('/updates', { headers })).to.include({ status: 403 });
      expect(await ask('/guests?cluster=lab', { headers })).to.include({ status: 403 });
      expect(await ask('/actions', { method: 'POST', headers, body })).to.include({ status: 403 });
    }
    expect(done).to.deep.equal([]);
    expect(await ask('/guests?cluster=lab', { headers: known() })).to.include({ status: 200 });
  });

  it('rejects other origins and host names, even with the secret', async () => {
    const { port } = new URL(server.address);
    const foreign = [
      { origin: 'https://elsewhere.example' },
      { origin: 'null' },
      { origin: `http://127.0.0.1:${Number(port) + 1}` },
      { host: `elsewhere.example:${port}` },
      { host: `localhost.elsewhere.example:${port}` },
      { host: 'localhost:9090', origin: 'http://localhost:9091' },
    ];
    for (const headers of foreign) {
      for (const path of ['/', '/guests?cluster=lab']) {
        expect(await ask(path, { headers: known(headers) }), JSON.stringify(headers)).to.include({
          status: 403,
        });
      }
    }
    const own = { origin: `http://localhost:${port}`, host: `localhost:${port}` };
    expect(await ask('/guests?cluster=lab', { headers: known(own) })).to.include({ status: 200 });
  });

  it('accepts a forwarded port with another number, and still requires the secret', async () => {
    for (const host of ['localhost:9090', '127.0.0.1:9090', '[::1]:9090', 'localhost']) {
      const headers = { host, origin: `http://${host}` };
      expect(await ask('/guests', { headers: known(headers) }), host).to.include({ status: 200 });
      expect(await ask('/guests', { headers }), host).to.include({ status: 403 });
    }
  });

  it('performs the requested actions, and rejects unknown ones', async () => {
    const post = (body: string) => ask('/actions', { method: 'POST', headers: known(), body });
    const action = { kind: 'Approve', namespace: 'proxmox', name: 'lab', plan: '1-a' };
    expect(await post(JSON.stringify({ ...action, more: 1 }))).to.include({ status: 200 });
    expect(done).to.deep.equal([action]);
    const wrong = [
      {},
      [],
      { kind: 'Delete', namespace: 'a', name: 'b' },
      { kind: 'Run' },
      { ...action, plan: 1 },
    ];
    for (const each of wrong) expect(await post(JSON.stringify(each))).to.include({ status: 400 });
    expect(await post(JSON.stringify({ ...action, name: 'x'.repeat(5_000) }))).to.include({ status: 400 });
    expect(await post('{')).to.include({ status: 400 });
    expect(done).to.have.length(1);
  });

  it('sends what has changed, and nothing more', async () => {
    const response = await fetch(new URL('/updates', server.address), { headers: known() });
    const lines = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    expect((await lines?.read())?.value).to.equal(`${JSON.stringify(state())}\n`);
    publish({ denials: {} });
    publish({ denials: {}, outage: { since: '2026-01-01T00:00:00Z', message: 'away' } });
    expect((await lines?.read())?.value).to.equal(
      '{"outage":{"since":"2026-01-01T00:00:00Z","message":"away"}}\n',
    );
    const viewOf = (names: readonly string[], suspended?: string) => {
      const policies = names.map((name) => {
        const { metadata, spec, ...policy } = demoPolicy({});
        const own = { clusterRef: { name }, suspend: name === suspended };
        return { ...policy, metadata: { ...metadata, name }, spec: { ...spec, ...own } };
      });
      return viewClusters({ policies, clusters: [], maintenances: [] }, 0);
    };
    publish({ clusters: viewOf(['one', 'other']) });
    await lines?.read();
    const clusters = viewOf(['one', 'other'], 'one');
    publish({ clusters });
    const changes = JSON.parse((await lines?.read())?.value ?? '{}');
    expect(changes).to.deep.equal({ clusters: [JSON.parse(JSON.stringify(clusters[0])), clusters[1]?.id] });
    await lines?.cancel();
  });

  it('explains what to do when another program has the port', async () => {
    const { port } = new URL(server.address);
    const refused = await startUiServer(ASSETS, feed, Number(port)).catch((error: Error) => error.message);
    expect(refused).to.equal(
      `port ${port} cannot be used, another program uses it: choose another --port, or leave it out for a free one.`,
    );
  });

  it('sends less than 60 kB to the browser', async () => {
    const { script, style } = await pageAssets();
    expect(gzipSync(script).length + gzipSync(style).length).to.be.within(5_000, MAX_BYTES);
  });
});
