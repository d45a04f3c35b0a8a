// @extended: It is slow.
import { globSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { expect } from 'chai';
import { systemClock } from '../../../src/lib/clock.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { ROOT_TOKEN, rootWithToken } from '../../support/simulator/scenarios.ts';

/** The guards that a command connects before it hands over to the engine, which is where `test/unit/guards/` begins. */

const BALANCE = ['balance'];
const DRAIN = ['drain', 'pve1', '--yes'];

function policyText(spec: object = {}): string {
  return JSON.stringify({
    ...{ apiVersion: 'pve-cslb.io/v1alpha1', kind: 'BalancePolicy', metadata: { name: 'lab' } },
    spec: { clusterRef: { name: 'lab' }, mode: 'Automatic', tolerance: '1%', ...spec },
  });
}

describe('a command with --shared-state', () => {
  const labs = liveLabs();
  afterEach(() => mock.restoreAll());

  /** Starts a cluster with all guests on pve1. A run is interrupted after its third wait. */
  async function start() {
    const guests = [100, 101, 102, 103].map(
      (vmid) => ({ vmid, type: 'qemu', node: 'pve1', cpus: 4, memory: '4Gi', demand: { cpu: 2 } }) as const,
    );
    const lab = await labs.start({ guests, users: [rootWithToken()] });
    const env = { ...lab.env, CSLB_TOKEN_ID: ROOT_TOKEN.id, CSLB_TOKEN_SECRET: ROOT_TOKEN.secret };
    const mountPoint = join(labs.folder, 'pve');
    mkdirSync(join(mountPoint, 'priv'), { recursive: true });
    labs.save('pve/.members', '{}');

    /** Returns the number of migrate requests that Proxmox gets. */
    async function run(args: readonly string[], onWait: () => unknown = () => undefined): Promise<number> {
      const stop = new AbortController();
      let waits = 0;
      const clock = lab.clock(async () => {
        onWait();
        waits += 1;
        if (waits > 3) stop.abort(new Error('Interrupted'));
        else await lab.advance(60_000);
      });
      await runCslb([...args, '--shared-state', mountPoint], { env, clock, signal: stop.signal });
      return lab.simulator
        .requests()
        .filter(({ method, path }) => method === 'POST' && path.endsWith('/migrate')).length;
    }

    const hasIntent = () =>
      globSync(join(mountPoint, 'priv/cslb/*.json')).some((file) =>
        readFileSync(file, 'utf8').includes('intentTime'),
      );
    return { run, hasIntent };
  }

  const SERIAL = { strategy: 'Optimize', migration: { concurrency: { total: 1 } } };

  for (const args of [BALANCE, DRAIN]) {
    const withPolicy = (spec: object = {}) => [
      ...args,
      '--policy',
      labs.save('policy.yaml', policyText({ ...SERIAL, ...spec })),
    ];

    it(`requests several migrations for cslb ${args[0]} if nothing stands in their way`, async () => {
      expect(await (await start()).run(withPolicy())).to.be.above(1);
    });

    it(`requests no migration for cslb ${args[0]} if --policy excludes the guests`, async () => {
      expect(await (await start()).run(withPolicy({ exclusions: { types: ['qemu'] } }))).to.equal(0);
    });

    it(`requests no migration for cslb ${args[0]} if its lock expires once the intent is stored`, async () => {
      const { run, hasIntent } = await start();
      // The cluster file system expires locks in real time.
      mock.method(systemClock, 'monotonic', () => performance.now() + (hasIntent() ? 120_000 : 0));
      expect([await run(withPolicy()), hasIntent()]).to.deep.equal([0, true]);
    });
  }

  it('requests no migration for cslb drain if the configuration file excludes the guests', async () => {
    const file = labs.save('cslb.yaml', 'exclude_types: [qemu]');
    expect(await (await start()).run([...DRAIN, '--config-file', file])).to.equal(0);
  });

  it("requests no further migration for cslb balance once the policy's file has changed", async () => {
    const policy = labs.save('policy.yaml', policyText(SERIAL));
    const suspend = () => labs.save('policy.yaml', policyText({ ...SERIAL, suspend: true }));
    expect(await (await start()).run([...BALANCE, '--policy', policy], suspend)).to.equal(1);
  });
});
