// @extended: It is slow.
import { expect } from 'chai';
import { API_VERSION } from '../../../src/api/resource.ts';
import { EXCHANGES, exchangeCluster } from '../../support/closed-loop/exchange-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { nodeEnvironment, withNodeShells } from '../../support/proxmox-node/simulated-nodes.ts';

const GUEST_HISTORY = /qemu\/\d+\/rrddata/;

describe('without a policy, and with a node that only an exchange relieves', () => {
  const labs = liveLabs();

  async function start() {
    const { users: _, ...scenario } = exchangeCluster(EXCHANGES.even);
    const lab = await labs.start({ ...withNodeShells(), ...scenario });
    await lab.advance(3_600_000);
    return lab;
  }

  it('cslb balance decides like pve-cslb, and advises the strategy that makes the exchange', async () => {
    const { env, clock } = await start();
    const { stdout } = await runCslb(['balance'], { env, clock: clock() });
    expect(stdout)
      .to.match(/--strategy\soptimize/i)
      .and.not.match(/add\smemory/i);
  });

  it('cslb balance reads no history over pvesh, and says so', async function () {
    this.timeout('5m');
    const { simulator, clock } = await start();
    const node = await nodeEnvironment(simulator, labs.folder, 'pve2');
    const io = { env: { XDG_STATE_HOME: labs.folder, ...node.env }, clock: clock() };
    const { stdout } = await runCslb(['balance', '--proxmox-backend', 'local'], io).finally(node.stop);
    expect(stdout.replaceAll('\n', ' ')).to.contain(
      'was tried for pve1, because reading the CPU history over pvesh',
    );
    expect(simulator.requests().filter(({ path }) => GUEST_HISTORY.test(path))).to.deep.equal([]);
  });
});

for (const strategy of ['Cslb', 'Optimize'])
  describe(`with ${strategy} and a node that only an exchange relieves`, () => {
    const labs = liveLabs();

    async function start(nodes = EXCHANGES.even) {
      const { users: _, ...scenario } = exchangeCluster(nodes);
      const { simulator, env, clock, advance } = await labs.start(scenario);
      await advance(4 * 3_600_000);
      const manifest = {
        apiVersion: API_VERSION,
        kind: 'BalancePolicy',
        metadata: { name: 'lab' },
        spec: { clusterRef: { name: 'lab' }, mode: 'Automatic', strategy },
      };
      const policy = labs.save('policy.json', JSON.stringify(manifest));
      async function run(...args: string[]) {
        const { stdout, stderr } = await runCslb([...args, '--policy', policy], { env, clock: clock() });
        return `${stdout}${stderr}`.replaceAll('\n', ' ');
      }
      const moved = () => simulator.cluster.tasks().filter(({ target }) => target !== undefined);
      const historyReads = () => simulator.requests().filter(({ path }) => GUEST_HISTORY.test(path)).length;
      return { simulator, env, advance, run, moved, historyReads };
    }

    it('cslb plan shows the exchange, cslb balance makes it, and each reads every history once', async () => {
      const { simulator, run, moved, historyReads } = await start();
      expect(await run('plan'))
        .to.match(/pve1 → pve[23]/)
        .and.match(/pve[23] → pve1/);
      expect(historyReads()).to.equal(9);
      expect(await run('balance')).not.to.match(/add memory/i);
      expect(historyReads()).to.equal(18);
      expect(moved().map(({ target }) => target)).to.contain('pve1');
      expect(simulator.cluster.nodes()[0]?.cpu).to.be.below(0.98);
    });

    it('cslb balance moves nothing and reads no history during a burst of five minutes', async () => {
      const { simulator, advance, run, moved, historyReads } = await start();
      simulator.control.setDemand(100, { cpu: 1 });
      await advance(4 * 3_600_000);
      simulator.control.setDemand(100, { cpu: 12.5 });
      await advance(300_000);
      expect(await run('balance')).to.contain('the shortage may be a burst');
      expect([moved().length, historyReads()]).to.deep.equal([0, 0]);
    });

    it('cslb balance says what it has not tried if the history cannot be read', async () => {
      const { simulator, run, moved } = await start();
      simulator.control.addFault({
        matches: { path: GUEST_HISTORY },
        effect: { kind: 'answer', status: 500, reason: 'RRD error', body: undefined },
        times: 1_000,
      });
      expect(await run('balance')).to.contain(
        'No exchange of guests was tried for pve1, because the CPU history of',
      );
      expect(moved()).to.deep.equal([]);
    });

    it('cslb plan says that a snapshot has no history', async () => {
      const { env, run } = await start();
      const file = labs.save('lab.json', (await runCslb(['snapshot'], { env })).stdout);
      expect(await run('plan', '--snapshot', file)).to.contain('because a snapshot has no CPU history');
    });

    it('cslb balance reads no history once a single move helps', async () => {
      const { run, moved, historyReads } = await start([...EXCHANGES.even.slice(0, 2), []]);
      await run('balance');
      expect(moved().map(({ source }) => source)).to.contain('pve1');
      expect(historyReads()).to.equal(0);
    });
  });
