// @extended: It is a soak test or a long replay.

import { expect } from 'chai';
import type { FaultEffect } from '../../../simulator/http/faults.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { BAD_GATEWAY, UNAUTHORIZED_RESPONSE } from '../../support/outages/fault-effects.ts';
import {
  type OutageWorld,
  type OutageWorldOptions,
  openOutageWorld,
  putCredentials,
} from '../../support/outages/outage-world.ts';
import { readyFractions } from '../../support/outages/ready-fraction.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

describe('after a short outage of Proxmox', () => {
  let world: OutageWorld;

  afterEach(() => world.close());

  async function open(options: OutageWorldOptions = {}): Promise<void> {
    world = await openOutageWorld({
      cluster: { probeInterval: '1h' },
      policy: { interval: '1m' },
      readsDirectly: true,
      ...options,
    });
  }

  function spoilAll(effect: FaultEffect): void {
    world.simulator.control.addFault({ matches: { path: /^/ }, times: Number.POSITIVE_INFINITY, effect });
  }

  const isReady = () => world.policy('Ready').startsWith('True') && world.cluster('Ready').startsWith('True');

  /** Returns the seconds until everything is Ready. */
  async function recovery(): Promise<number> {
    const start = world.clock.now();
    const hasRecovered = await world.pass(2 * HOUR_MS, isReady);
    return hasRecovered ? (world.clock.now() - start) / 1_000 : Number.POSITIVE_INFINITY;
  }

  it('a rejected token is tried again within seconds, and a policy with migrations in flight continues', async () => {
    await open();
    await world.pass(MINUTE_MS, () => world.status().migrations?.[0]?.upid !== undefined);
    spoilAll(UNAUTHORIZED_RESPONSE);
    await world.pass(3_000);
    expect(world.policy('Ready')).to.match(/^False/);
    world.simulator.control.clearFaults();

    expect(await recovery()).to.be.lessThan(10);
    await world.pass(HOUR_MS);
    expect(world.status().history?.map(({ outcome }) => outcome)).to.deep.equal(['Succeeded']);
  });

  it('a wrong certificate is checked again within seconds', async () => {
    await open({ readsDirectly: false });
    await world.pass(MINUTE_MS, () => world.status().migrations?.[0]?.upid !== undefined);
    const end = await world.impersonate();
    await world.pass(4_000);
    expect(world.cluster('Ready')).to.equal('False CertificateUntrusted');
    await end();

    expect(await recovery()).to.be.lessThan(10);
  });

  it('a cluster whose probe met an outage is probed again within seconds, not an hour later', async () => {
    await open();
    await world.pass(MINUTE_MS, isReady);
    // The next probe is due within an hour and its jitter.
    await world.pass(53 * MINUTE_MS);
    spoilAll(BAD_GATEWAY);
    await world.pass(14 * MINUTE_MS, () => world.cluster('Ready').startsWith('False'));
    expect(world.cluster('Ready')).to.equal('False DataIncomplete');
    world.simulator.control.clearFaults();

    expect(await recovery()).to.be.lessThan(10);
  });

  it('a token that stays rejected is Stalled and rarely tried, and a new Secret is tried within a minute', async () => {
    const { id, secret } = OPERATOR_TOKEN;
    await open({ credentials: { tokenId: id, tokenSecret: `0${secret.slice(1, -1)}0` } });
    await world.pass(HOUR_MS);
    expect(world.cluster('Stalled')).to.equal('True Unauthorized');
    const refused = world.simulator.requests().filter(({ status }) => status === 401);
    expect(refused.length).to.be.within(10, 40);

    putCredentials(world.api, { tokenId: id, tokenSecret: secret });
    expect(await recovery()).to.be.lessThan(70);
  });

  for (const [minutes, tier] of [
    [30, ''],
    [120, ' @search'],
  ] as const)
    it(`readiness barely drops if 9 % of all reads fail for ${minutes} minutes${tier}`, async () => {
      await open();
      const { policy, cluster } = await readyFractions({ seed: 1, hours: minutes / 60, spoiled: 0.09 });
      expect(policy).to.be.greaterThan(0.95);
      expect(cluster).to.be.greaterThan(0.95);
    });
});
