// @extended: It is slow.
import { expect } from 'chai';
import { scaledClock } from '../../../simulator/scaled-clock.ts';
import { createApiClient } from '../../../src/kubernetes/client/api-client.ts';
import type { KubeConnection } from '../../../src/kubernetes/kubeconfig/kube-connection.ts';
import { createReflector } from '../../../src/kubernetes/runtime/reflector.ts';
import { type Clock, systemClock } from '../../../src/lib/clock.ts';
import { silentLogger } from '../../../src/lib/logger.ts';
import {
  event,
  list,
  newServerIdentity,
  reset,
  type Script,
  type ScriptedApiServer,
  silence,
  startScriptedApiServer,
  status,
  stream,
  text,
} from '../../support/kubernetes/scripted-api-server.ts';
import { storedWidget, WIDGET, type Widget } from '../../support/kubernetes/widget.ts';
import { eventually } from '../../support/processes/eventually.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const REQUEST_TIMEOUT_MS = 60_000;
/** Backoffs run this many times faster here. The test advances timeouts manually. */
const SPEED = 10;

const added = (name: string, version: string, size = 1) => event('ADDED', storedWidget(name, version, size));
const bookmark = (resourceVersion: string) => event('BOOKMARK', { metadata: { resourceVersion } });

describe('the reflector, over a connection', () => {
  let server: ScriptedApiServer;
  let kubeConfig: KubeConnection;
  let stopping: AbortController;
  let identity: Awaited<ReturnType<typeof newServerIdentity>>;

  before(async () => {
    identity = await newServerIdentity();
  });

  beforeEach(async () => {
    server = await startScriptedApiServer(identity);
    kubeConfig = server.kubeConfig();
    stopping = new AbortController();
  });

  afterEach(async () => {
    stopping.abort();
    await kubeConfig.close();
    await server.goDown();
  });

  function reflect() {
    const limits = createVirtualClock();
    const clock: Clock = { ...limits, sleep: scaledClock(systemClock, SPEED).sleep };
    const client = createApiClient({
      kubeConfig,
      userAgent: 'test',
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      clock,
      logger: silentLogger,
    });
    const warnings: string[] = [];
    const logger = { ...silentLogger, warn: (_: object, message: string) => void warnings.push(message) };
    const reflector = createReflector<Widget>({ client, kind: WIDGET, clock, logger, random: () => 0.5 });
    const changes: string[] = [];
    reflector.onChange(({ kind, object }) =>
      changes.push(`${kind} ${object.metadata.name} ${object.spec?.size}`),
    );
    return { reflector, changes, limits, warnings, start: () => reflector.start(stopping.signal) };
  }

  const versions = () =>
    server.requests.filter(({ sort }) => sort === 'watch').map(({ query }) => query.get('resourceVersion'));

  it('lists and watches with bookmarks and a timeout, as the kubeconfig user', async () => {
    server.script('list', list('10', storedWidget('a', '5')));
    server.script('watch', stream([added('b', '11')]));
    const { reflector, changes, start } = reflect();
    start();
    await eventually(() => changes.length === 2);
    expect(reflector.hasSynced()).to.equal(true);
    expect(changes).to.deep.equal(['Added a 1', 'Added b 1']);
    const [listing, watching] = server.requests;
    expect(listing?.path).to.equal('/apis/test.pve-cslb.io/v1/widgets');
    expect(listing?.headers.authorization).to.equal('Bearer secret');
    expect(listing?.headers['user-agent']).to.equal('test');
    expect(Object.fromEntries(watching?.query ?? [])).to.include({
      watch: 'true',
      allowWatchBookmarks: 'true',
      resourceVersion: '10',
    });
    expect(Number(watching?.query.get('timeoutSeconds'))).to.be.within(300, 600);
  });

  it('reassembles fragmented events, even if split inside a character', async () => {
    const line = Buffer.from(added('müsli', '11'));
    const inside = line.indexOf(Buffer.from('ü')) + 1;
    server.script('list', list('10'));
    server.script(
      'watch',
      stream([
        line.subarray(0, inside),
        line.subarray(inside, inside + 9),
        Buffer.concat([line.subarray(inside + 9), Buffer.from(added('b', '12'))]),
      ]),
    );
    const { changes, start } = reflect();
    start();
    await eventually(() => changes.length === 2);
    expect(changes).to.deep.equal(['Added müsli 1', 'Added b 1']);
  });

  for (const [what, tooOld] of [
    ['HTTP 410', status(410)],
    ['an ERROR event 410', stream([event('ERROR', { kind: 'Status', code: 410, message: 'too old' })])],
  ] as const) {
    it(`lists again on ${what} and delivers what vanished`, async () => {
      server.script('list', list('10', storedWidget('gone', '5')), list('20', storedWidget('a', '15')));
      server.script('watch', tooOld, stream([]));
      const { changes, start } = reflect();
      start();
      await eventually(() => server.count('watch') === 2);
      expect(changes).to.deep.equal(['Added gone 1', 'Deleted gone 1', 'Added a 1']);
      expect(versions()).to.deep.equal(['10', '20']);
    });
  }

  it('continues from the last version when the server ends the stream, advanced by bookmarks', async () => {
    server.script('list', list('10'));
    server.script('watch', stream([added('a', '11')], 'end'), stream([bookmark('50')], 'end'), stream([]));
    const { start } = reflect();
    start();
    await eventually(() => server.count('watch') === 3);
    expect(versions()).to.deep.equal(['10', '11', '50']);
    expect(server.count('list')).to.equal(1);
  });

  it('watches an idle cluster silently, and ends each watch that the server forgets', async () => {
    server.script('list', list('10'));
    // Send one chunk, so that the bookmark arrives together with the change.
    server.script('watch', stream([added('a', '11') + bookmark('30')]), stream([added('b', '31')]));
    const { changes, limits, warnings, start } = reflect();
    start();
    await eventually(() => changes.length === 1);
    const isOver = () => server.requests.find(({ sort }) => sort === 'watch')?.isOver();
    await limits.advance(300_000);
    expect(isOver()).to.equal(false);
    // Advance no further, so that the next watch gets its response before it times out.
    await limits.advance((limits.nextDue() ?? 0) - limits.now());
    await eventually(() => changes.length === 2);
    expect(isOver()).to.equal(true);
    expect(limits.monotonic()).to.be.at.most(600_000);
    expect(versions()).to.deep.equal(['10', '30']);
    expect(warnings).to.deep.equal([]);
  });

  it('gives up a watch that is not answered, as any other request', async () => {
    server.script('list', list('10'), list('10'));
    server.script('watch', silence, stream([added('a', '11')]));
    const { changes, limits, start } = reflect();
    start();
    await eventually(() => server.count('watch') === 1);
    await limits.advance(REQUEST_TIMEOUT_MS);
    await eventually(() => changes.length === 1);
  });

  const broken: readonly (readonly [string, Script])[] = [
    ['503', status(503)],
    ['403', status(403)],
    ['401', status(401)],
    ['a reset before the answer', reset],
    ['a reset inside an event', stream([added('a', '11').slice(0, 40)], 'break')],
    ['an end inside an event', stream([added('a', '11').slice(0, 40)], 'end')],
    ['a line that is no JSON', stream(['garbage\n', added('x', '99')])],
    ['an event without an object', stream(['{"type":"ADDED"}\n', added('x', '99')])],
    ['an ERROR event 500', stream([event('ERROR', { kind: 'Status', code: 500, message: 'etcd' })])],
    ['a page of a proxy', text('<html>Log in</html>')],
  ];
  for (const [what, fault] of broken) {
    it(`lists again after ${what} on a watch, and watches from that list's version`, async () => {
      server.script('list', list('10'), list('8'), list('9'));
      server.script('watch', fault, fault, stream([added('a', '11')]));
      const { changes, start } = reflect();
      start();
      await eventually(() => changes.length === 1);
      expect(changes).to.deep.equal(['Added a 1']);
      expect(versions()).to.deep.equal(['10', '8', '9']);
    });
  }

  it('resumes a watch without a list after a 429', async () => {
    server.script('list', list('10'));
    server.script('watch', status(429), status(429), stream([added('a', '11')]));
    const { changes, start } = reflect();
    start();
    await eventually(() => changes.length === 1);
    expect(versions()).to.deep.equal(['10', '10', '10']);
    expect(server.count('list')).to.equal(1);
  });

  it('skips events of an unknown type', async () => {
    server.script('list', list('10'));
    server.script('watch', stream(['{"type":"NEW","object":{}}\n', added('a', '11')]));
    const { changes, start } = reflect();
    start();
    await eventually(() => changes.length === 1);
    expect(server.count('watch')).to.equal(1);
  });

  for (const [what, fault] of [
    ['503', status(503)],
    ['403', status(403)],
    ['404, since the kind is not served yet', status(404)],
    ['a reset', reset],
    ['no answer', silence],
    ['a page of a proxy', text('<html>Log in</html>')],
    ['a list without items', list('10', { kind: 'Widget' })],
  ] as const) {
    it(`is not synced while lists are answered with ${what}`, async () => {
      server.script('list', fault, fault, list('10', storedWidget('a', '5')));
      server.script('watch', stream([]));
      const { reflector, limits, start } = reflect();
      start();
      for (const number of [1, 2]) {
        await eventually(() => server.count('list') >= number);
        expect(reflector.hasSynced()).to.equal(false);
        if (fault === silence) await limits.advance(REQUEST_TIMEOUT_MS);
      }
      await reflector.waitForSync(stopping.signal);
      expect(reflector.list()).to.have.length(1);
    });
  }

  it('survives a server that goes away, refuses connections and comes back', async () => {
    server.script('list', list('10'), list('11', storedWidget('a', '11')));
    server.script('watch', stream([added('a', '11')]), stream([added('b', '12')]));
    const { changes, start } = reflect();
    start();
    await eventually(() => changes.length === 1);
    await server.goDown();
    await new Promise((resolve) => setTimeout(resolve, 50));
    await server.comeUp();
    await eventually(() => changes.length === 2);
    expect(versions()).to.deep.equal(['10', '11']);
  });

  it('stays up when a handler throws', async () => {
    server.script('list', list('10', storedWidget('a', '5')));
    server.script('watch', stream([added('b', '11')]));
    const { reflector, changes, start } = reflect();
    reflector.onChange(() => {
      throw new Error('a bug');
    });
    start();
    await eventually(() => changes.length === 2);
    expect(server.count('watch')).to.equal(1);
  });

  for (const [moment, lists, watches] of [
    ['a list', [silence], [stream([])]],
    ['a pause', [status(503)], [stream([])]],
    ['the opening of a watch', [list('10')], [silence]],
    ['a watch', [list('10')], [stream([added('a', '11')])]],
  ] as const) {
    it(`stops during ${moment}, ends what is in flight and asks for nothing more`, async () => {
      server.script('list', ...lists);
      server.script('watch', ...watches);
      const { changes, start } = reflect();
      start();
      const watched = moment.includes('watch');
      await eventually(() => server.count(watched ? 'watch' : 'list') === 1);
      stopping.abort(new Error('stopped'));
      await eventually(() => server.requests.every((request) => request.isOver()));
      const before = { requests: server.requests.length, changes: changes.length };
      await new Promise((resolve) => setTimeout(resolve, 200));
      expect({ requests: server.requests.length, changes: changes.length }).to.deep.equal(before);
    });
  }
});
