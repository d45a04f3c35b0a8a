import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { explainSkip } from '../../../scripts/test/skip-reasons.ts';
import { createIdentity, fingerprintOf } from '../../../simulator/access/certificates.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { startSimulator } from '../../../simulator/simulator.ts';
import { skewedCluster } from '../lab/balance-scenario.ts';
import { labScenario, rootWithToken } from '../simulator/scenarios.ts';
import { createLeapingClock } from '../virtual-time/leaping-clock.ts';

export const ADMIN_PASSWORD = 'correct horse battery';
export const TOTP_CODE = '493817';

interface InitClusterOptions {
  readonly scenario?: Partial<ScenarioDocument>;
  /** Whether root@pam has a second factor. */
  readonly totp?: boolean;
  /** Whether the nodes serve certificates from a CA other than the cluster's. */
  readonly acme?: boolean;
  readonly speed?: number;
}

export type InitCluster = Awaited<ReturnType<typeof startInitCluster>>;

/** Returns a function that starts clusters, which are stopped after each test. */
export function initClusters(): (options?: InitClusterOptions) => Promise<InitCluster> {
  const running: InitCluster[] = [];
  before(function () {
    if (process.platform === 'linux') return;
    explainSkip("The tests of init need Linux's `script`, and its loopback route for all of 127.0.0.0/8.");
    this.skip();
  });
  afterEach(() => Promise.all(running.splice(0).map((cluster) => cluster.stop())));
  return async (options = {}) => {
    const cluster = await startInitCluster(options);
    running.push(cluster);
    return cluster;
  };
}

/** Starts the nodes, four by default, each on port 8006 of its own loopback address, so that discovered endpoints work. */
async function startInitCluster({ scenario, totp, acme, speed = 1 }: InitClusterOptions) {
  const network = `127.${randomInt(1, 255)}.${randomInt(256)}`;
  const base = skewedCluster('lab');
  const nodes = (scenario?.nodes ?? base.nodes).map((node, index) => ({
    ...node,
    ip: `${network}.${index + 1}`,
  }));
  const named = nodes.map(({ name, ip }) => ({ name, addresses: [ip] }));
  const own = await createIdentity('lab', named, Date.now());
  const served = acme ? await createIdentity('acme', named, Date.now()) : own;
  const root = { ...rootWithToken(), password: ADMIN_PASSWORD, ...(totp && { totp: TOTP_CODE }) };
  const simulator = await startSimulator({
    scenario: {
      ...base,
      ...scenario,
      nodes,
      listen: 'perNode',
      users: [...labScenario().users, root, ...(scenario?.users ?? [])],
    },
    identity: { ...own, ...(acme && { custom: served.nodes }) },
    clock: createLeapingClock(speed),
    unauthorizedDelayMs: 0,
  });
  const listeners = await Promise.all([
    ...nodes.map(({ name, ip }) =>
      listen(ip, (socket) => {
        const port = Number(new URL(simulator.urls[name] ?? '').port);
        pipeline(socket, connect({ host: simulator.host, port, noDelay: true }), socket, () => undefined);
      }),
    ),
    listen(`${network}.99`, (socket) => socket.destroy()),
  ]);
  return {
    simulator,
    host: `${network}.1`,
    /** An address that closes every connection, like a firewall. */
    blockedHost: `${network}.99`,
    endpoints: nodes.map(({ ip }) => `https://${ip}:8006`),
    fingerprint: fingerprintOf(served.nodes.pve1?.certificate ?? ''),
    ca: served.authority.certificate,
    /** Returns the tokens of the user that init creates. */
    tokens: () => simulator.userConfig.user('cslb@pve')?.tokens ?? [],
    logins: () => simulator.requests().filter(({ path }) => path === '/access/ticket').length,
    /** Returns all write requests other than logins. */
    writes: () =>
      simulator.requests().filter(({ method, path }) => method !== 'GET' && path !== '/access/ticket'),
    async stop(): Promise<void> {
      for (const listener of listeners) listener.close();
      await simulator.stop();
    },
  };
}

async function listen(address: string, onConnection: (socket: Socket) => void) {
  const server = createServer({ noDelay: true }, onConnection).listen(8006, address);
  await once(server, 'listening');
  return server;
}
