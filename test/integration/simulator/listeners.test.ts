// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';

import type { Simulator } from '../../../simulator/simulator.ts';
import { freePort } from '../../support/processes/free-port.ts';
import { pveRequest, type RawResponse } from '../../support/simulator/pve-request.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';
import { labScenario } from '../../support/simulator/scenarios.ts';

describe('a simulated cluster with a port for every node', () => {
  const running = runningSimulators();
  const start = () => running.start({ listen: 'perNode' });

  function ask(simulator: Simulator, node: string, path: string): Promise<RawResponse> {
    return pveRequest({ ...simulator, url: simulator.urls[node] ?? '' }, path);
  }

  async function failureOf(call: Promise<unknown>): Promise<string> {
    try {
      await call;
    } catch (error) {
      return error instanceof Error && 'code' in error ? String(error.code) : String(error);
    }
    throw new Error('the call was answered');
  }

  it('responds on each port as the corresponding node', async () => {
    const simulator = await start();
    expect(Object.keys(simulator.urls)).to.deep.equal(['pve1', 'pve2', 'pve3']);
    expect(simulator.url).to.equal(simulator.urls.pve1);
    for (const node of ['pve1', 'pve2', 'pve3']) {
      const { data } = JSON.parse((await ask(simulator, node, '/cluster/status')).body);
      const local = data.filter((entry: { readonly local?: number }) => entry.local === 1);
      expect(local.map(({ name }: { readonly name: string }) => name)).to.deep.equal([node]);
      expect((await ask(simulator, node, '/nodes/localhost/status')).status).to.equal(200);
    }
    expect(new Set(simulator.requests().map(({ node }) => node))).to.deep.equal(
      new Set(['pve1', 'pve2', 'pve3']),
    );
  });

  it("leaves no port open if a later node's port is taken", async () => {
    const port = await freePort();
    await running.start({}, { port: port + 1 });
    expect(await failureOf(running.start({ listen: 'perNode' }, { port }))).to.equal('EADDRINUSE');
    expect((await running.start({}, { port })).port).to.equal(port);
  });

  it('refuses connections to a node that is off, and accepts them once it is on', async () => {
    const simulator = await start();
    simulator.control.setNodeOffline('pve1');
    await simulator.settled();
    expect(await failureOf(ask(simulator, 'pve1', '/version'))).to.equal('ECONNREFUSED');
    expect((await ask(simulator, 'pve2', '/nodes/pve1/status')).status).to.equal(595);
    expect((await ask(simulator, 'pve2', '/cluster/resources')).status).to.equal(200);
    simulator.control.setNodeOnline('pve1');
    await simulator.settled();
    expect((await ask(simulator, 'pve1', '/version')).status).to.equal(200);
  });

  it('can close one port, by hand or by an event, and leaves the others', async () => {
    const simulator = await running.start({
      listen: 'perNode',
      events: [
        { at: '10s', closeListener: 'pve2' },
        { at: '20s', openListener: 'pve2' },
      ],
    });
    await simulator.setReachable(false, 'pve1');
    expect(await failureOf(ask(simulator, 'pve1', '/version'))).to.equal('ECONNREFUSED');
    expect((await ask(simulator, 'pve2', '/nodes/pve1/status')).status).to.equal(200);
    await simulator.setReachable(true, 'pve1');
    expect((await ask(simulator, 'pve1', '/version')).status).to.equal(200);
    await running.clock.advance(10_000);
    simulator.cluster.nodes();
    await simulator.settled();
    expect(await failureOf(ask(simulator, 'pve2', '/version'))).to.equal('ECONNREFUSED');
    await running.clock.advance(10_000);
    expect((await ask(simulator, 'pve1', '/version')).status).to.equal(200);
    await simulator.settled();
    expect((await ask(simulator, 'pve2', '/version')).status).to.equal(200);
  });

  it('listens on the given port, and rejects events about unknown ports', async () => {
    const port = await freePort();
    const simulator = await running.start(
      { listen: 'perNode', nodes: labScenario().nodes.slice(0, 1), guests: [] },
      { port },
    );
    expect(simulator.urls).to.deep.equal({ pve1: `https://127.0.0.1:${port}` });
    const events = [{ at: '1s', closeListener: 'pve2' }];
    expect(await failureOf(running.start({ events }))).to.equal('InvalidInput');
  });

  it('keeps a ticket of one node valid on the others', async () => {
    const simulator = await running.start({
      listen: 'perNode',
      users: [{ name: 'admin@pve', password: 'x' }],
    });
    const login = await pveRequest(simulator, '/access/ticket', {
      method: 'POST',
      form: { username: 'admin@pve', password: 'x' },
      token: undefined,
    });
    const { ticket } = JSON.parse(login.body).data;
    const answer = await pveRequest({ ...simulator, url: simulator.urls.pve3 ?? '' }, '/nodes', {
      token: undefined,
      headers: { Cookie: `PVEAuthCookie=${encodeURIComponent(ticket)}` },
    });
    expect(answer.status).to.equal(200);
  });
});
