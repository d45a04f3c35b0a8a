// @extended: It is slow.

import { expect } from 'chai';
import { withExaminations } from '../../../src/balancing/model/cluster.ts';
import { assessOutage } from '../../../src/balancing/outage/assess-outage.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { checkPolicy } from '../../../src/commands/files/policy-file.ts';
import { balanceSettings } from '../../../src/policy/settings.ts';
import { failoverHeadline } from '../../../src/presentation/view-failover.ts';
import { createProxmoxCluster, type ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { FAILOVER_CASES, type FailoverCase } from '../../support/simulator/failover-cases.ts';
import { diskOn, equipped, nodesOf, vm } from '../../support/simulator/failover-scenarios.ts';
import { OPERATOR_TOKEN } from '../../support/simulator/scenarios.ts';

const { signal } = new AbortController();
const MINUTE = 60_000;

describe('the failover verdict', () => {
  const labs = liveLabs();
  const connections: ProxmoxCluster[] = [];
  afterEach(() => Promise.all(connections.splice(0).map((each) => each.close())));

  async function start({
    placement,
    arrange,
    says: _,
    adds: __,
    args: ___,
    ...scenario
  }: Partial<FailoverCase> = {}) {
    const { simulator, env, advance } = await labs.start({
      cluster: { version: '9.2' },
      nodes: nodesOf(64, 64, 64),
      guests: [vm(100, 8, { ha: {} })],
      ...equipped(['pve1', 'pve2']),
      ...scenario,
    });
    arrange?.(simulator.control);
    if (arrange) await advance(10 * MINUTE);
    const spec = { clusterRef: { name: 'lab' }, mode: 'DryRun', placement: { failures: 1, ...placement } };
    const policy = {
      apiVersion: 'pve-cslb.io/v1alpha1',
      kind: 'BalancePolicy',
      metadata: { name: 'lab' },
      spec,
    };
    const file = labs.save('policy.json', JSON.stringify(policy));
    const credentials = {
      kind: 'Token',
      ...OPERATOR_TOKEN,
    } as const;
    const client = testClient([simulator.url], { credentials, caCertificates: simulator.caCertificate });
    const proxmox = createProxmoxCluster(client);
    connections.push(proxmox);
    return {
      simulator,
      env,
      advance,
      client,
      proxmox,
      cslb: (...args: readonly string[]) => runCslb([...args, '--policy', file], { env }),
      /** What the operator's plan finds with its own caches. */
      async evaluate() {
        const inventory = await proxmox.readInventory(signal);
        const failoverFacts = await proxmox.readFailoverFacts(inventory, false, signal);
        await proxmox.refreshExaminations();
        const cached = [...proxmox.cachedExaminations()].map(
          ([vmid, { examination }]) => [vmid, examination] as const,
        );
        const cluster = withExaminations({ ...inventory.cluster, failoverFacts }, new Map(cached));
        const { nodeLoss } = makePlan(cluster, balanceSettings(checkPolicy(file, policy).spec));
        return nodeLoss && failoverHeadline({ answer: nodeLoss.survives, message: nodeLoss.message });
      },
    };
  }

  for (const [title, given] of Object.entries(FAILOVER_CASES)) {
    it(`is right for ${title}`, async () => {
      const { cslb, evaluate } = await start(given);
      const { code, stdout, stderr } = await cslb('check', ...(given.args ?? []));
      const [headline = ''] = stdout.split('\n');

      expect(headline, stderr || stdout).to.match(given.says);
      expect(code).to.equal({ Yes: 0, No: 3, Unknown: 1 }[headline.replace(/:.*/, '')]);
      if (given.adds) expect(stdout.replaceAll(/\s+/g, ' ')).to.include(given.adds);
      if (!given.args) expect((await evaluate())?.slice(0, headline.length)).to.equal(headline);
    });
  }

  for (const title of [
    'guests of every kind',
    'two nodes with a QDevice',
    'two nodes whose QDevice is stopped on the node that is not the endpoint',
    'two nodes whose QDevice is stopped on the endpoint',
    'three nodes with a stopped QDevice',
    'three nodes with a removed QDevice',
    'a Ceph pool of 2/2',
    'a token that sees one pool',
    'a mapped device in use',
  ]) {
    it(`is the same in an anonymous snapshot of ${title}`, async () => {
      const { cslb } = await start(FAILOVER_CASES[title] ?? expect.fail(title));
      const { stdout: snapshot, stderr } = await cslb('snapshot', '--anonymise');
      const recorded = await runCslb(['check', '--snapshot', '-'], { stdin: snapshot });

      expect(recorded.code, stderr + recorded.stdout + recorded.stderr).to.equal((await cslb('check')).code);
      expect(snapshot).not.to.match(/pve[123]\b(?<!\+pve\d)|prod|gpu|192\.0/);
    });
  }

  it('is unknown if all nodes are online, but the cluster reports no quorum', async () => {
    const snapshot = JSON.parse((await (await start()).cslb('snapshot')).stdout);
    snapshot.responses['/cluster/status'].find(({ type }: { type: string }) => type === 'cluster').quorate =
      0;
    const check = () => runCslb(['check', '--snapshot', '-'], { stdin: JSON.stringify(snapshot) });
    expect((await check()).stdout).to.match(/^Unknown: .*has no quorum/);

    for (const path of ['/cluster/config/nodes', '/cluster/config/qdevice', '/access/permissions']) {
      delete snapshot.responses[path];
    }
    expect((await check()).stdout).to.match(/^Unknown: .*has no quorum/);
  });

  it('needs no more requests for an even number of nodes than for an odd one', async () => {
    async function requests(nodes: ReturnType<typeof nodesOf>) {
      const { simulator, proxmox } = await start({ nodes, ceph: { nodes: ['pve1', 'pve2', 'pve3'] } });
      const inventory = await proxmox.readInventory(signal);
      const before = simulator.requests().length;
      await proxmox.readFailoverFacts(inventory, true, signal);
      return simulator.requests().length - before;
    }
    expect(await requests(nodesOf(64, 64, 64, 64))).to.equal(await requests(nodesOf(64, 64, 64)));
  });

  it('does not change while backups lock guests', async () => {
    const { simulator, cslb, evaluate } = await start({
      guests: [vm(100, 8, { ha: {} }), vm(101, 8, { type: 'lxc' }), vm(200, 8, diskOn('tank'))],
    });
    const before = [await cslb('check'), await evaluate()];
    for (const vmid of [100, 101, 200]) simulator.control.lockGuest(vmid, 'backup');

    expect(before[1]).to.match(/^Yes: .*1 with local disks/);
    expect([await cslb('check'), await evaluate()]).to.deep.equal(before);
  });

  it('is not yes until HA has recovered the guests of a failed node', async () => {
    const { simulator, advance, evaluate } = await start({
      nodes: nodesOf(64, 64, 64, 64, 64),
      guests: [vm(500, 8, { ha: {} })],
    });
    simulator.control.setNodeOffline('pve5');
    await advance(MINUTE / 2);
    expect(await evaluate()).to.match(/^Unknown: .*\(500\) that HA has yet to recover/);
    await advance(10 * MINUTE);
    expect(await evaluate()).to.match(/^Yes: .*HA would restart 1/);
  });

  it('counts a restart after a live migration as a boot, but not the migration itself', async () => {
    const { simulator, client, advance, cslb, evaluate } = await start({
      guests: [vm(100, 40, { demand: { cpu: 0.2, memory: '2Gi' } }), vm(200, 35), vm(101, 35)],
    });
    const answers = async () =>
      [(await cslb('check')).stdout, await evaluate()].map((text) => text?.split(':')[0]);
    await client.post('/nodes/pve1/qemu/100/migrate', { target: 'pve3', online: 1 });
    await advance(5 * MINUTE);
    expect((await cslb('check')).stdout)
      .to.match(/^pve3 +1 /m)
      .and.not.to.include('just started');
    expect(await answers()).to.deep.equal(['Yes', 'Yes']);

    simulator.control.setGuestStatus(100, 'stopped');
    simulator.control.setGuestStatus(100, 'running');
    await advance(MINUTE);
    expect(await answers()).to.deep.equal(['No', 'No']);
  });

  it('is in the web UI', async () => {
    const { cslb } = await start({ nodes: nodesOf(64, 64) });
    const { message } = JSON.parse((await cslb('check', '-o', 'json')).stdout);

    expect((await cslb('plan', '-o', 'html')).stdout).to.include(JSON.stringify({ answer: 'No', message }));
  });

  it('changes at the next evaluation if Ceph degrades or the QDevice stops', async () => {
    const {
      simulator: { control },
      evaluate,
    } = await start({ ceph: {}, cluster: { qdevice: true } });
    expect(await evaluate()).to.match(/^Yes/);
    control.setCephWarning('PG_DEGRADED');
    expect(await evaluate()).to.match(/^Unknown: .*PG_DEGRADED/);
    control.setCephWarning(undefined);
    expect(await evaluate()).to.match(/^Yes/);
    control.setQDevice('stopped');
    expect(await evaluate()).to.match(/^No: .*reconnect the QDevice/);
  });

  it('changes at the next evaluation if nodown or pause joins a harmless flag of Ceph', async () => {
    const { simulator, evaluate } = await start({ ceph: {} });
    const withFlags = (...flags: string[]) => {
      simulator.control.setCephFlags(flags);
      return evaluate();
    };

    expect(await withFlags('noout')).to.match(/^Yes/);
    expect(await withFlags('nodown', 'noout')).to.match(/^No: .*`ceph osd unset nodown`/);
    expect(await withFlags('pause', 'nodown')).to.match(
      /^No: .*`ceph osd unset pause && ceph osd unset nodown`/,
    );
    expect(await withFlags('noout')).to.match(/^Yes/);
  });

  it('needs one system report per change of corosync.conf, and is unknown without it', async () => {
    const { simulator, proxmox, advance, cslb, evaluate } = await start();
    const reports = () => simulator.requests().flatMap(({ path }) => /(pve\d)\/report/.exec(path)?.[1] ?? []);
    const reboot = async () =>
      assessOutage({ kind: 'Planned', nodes: ['pve3'] }, await proxmox.readShutdownImpact('pve3', signal))
        .verdict;
    expect([await reboot(), reports()]).to.deep.equal(['Safe', []]);

    simulator.control.setQDevice('stopped');
    simulator.control.addFault({ matches: { path: /report/ }, times: 1, effect: { kind: 'nullData' } });
    expect(await evaluate()).to.match(/^Unknown: .*pvereport/);
    expect(await reboot()).to.equal('Unknown');
    await advance(5 * MINUTE);
    expect([await reboot(), await reboot(), reports()]).to.deep.equal(['Unsafe', 'Unsafe', ['pve1', 'pve2']]);
    expect((await cslb('snapshot')).stdout)
      .to.include('algorithm: lms')
      .and.not.to.include('# hostname');
  });

  it('lets a user state that there is no QDevice, unless a system report shows one', async () => {
    const { simulator, proxmox, advance } = await start();
    const reboot = async (hasNoQDevice: boolean) => {
      const impact = await proxmox.readShutdownImpact('pve3', signal, { hasNoQDevice });
      return assessOutage({ kind: 'Planned', nodes: ['pve3'] }, impact);
    };
    simulator.control.setQDevice('stopped');
    simulator.control.addFault({ matches: { path: /report/ }, times: 1, effect: { kind: 'nullData' } });
    const impact = await proxmox.readShutdownImpact('pve3', signal);
    expect([impact.quorum.kind, impact.isQDeviceUnknown]).to.deep.equal(['Unreadable', true]);
    expect((await reboot(true)).verdict).to.equal('Safe');
    await advance(5 * MINUTE);
    expect((await reboot(true)).verdict).to.equal('Unsafe');
  });

  it('blocks only the reboot that would leave a node without the vote of the QDevice', async () => {
    const { simulator, proxmox, advance } = await start({
      nodes: nodesOf(64, 64),
      cluster: { qdevice: true },
    });
    const reboot = async (node: string) =>
      assessOutage({ kind: 'Planned', nodes: [node] }, await proxmox.readShutdownImpact(node, signal))
        .verdict;
    expect(await reboot('pve1')).to.equal('Safe');

    simulator.control.setQDevice('running', ['pve2']);
    await advance(5 * MINUTE);
    expect([await reboot('pve1'), await reboot('pve2')]).to.deep.equal(['Unsafe', 'Safe']);
    await advance(5 * MINUTE);
    await proxmox.readShutdownImpact('pve1', signal, { maxReportAgeMs: 60 * MINUTE });
    expect(simulator.requests().filter(({ path }) => path.endsWith('/report'))).to.have.lengthOf(2);

    simulator.control.setQDevice('running', ['pve1']);
    expect([await reboot('pve1'), await reboot('pve2')]).to.deep.equal(['Safe', 'Unsafe']);
  });

  it('reads a system report with a megabyte of padded tables', async () => {
    const { simulator, evaluate } = await start(FAILOVER_CASES['three nodes with a removed QDevice']);
    const table = `${'rpool/data'.padEnd(99)}\n`.repeat(10_000);
    const body = JSON.stringify({ data: `${table}# cat /etc/pve/corosync.conf\nquorum {\n}` });
    simulator.control.addFault({
      matches: { path: /report/ },
      times: 10,
      effect: { kind: 'answer', status: 200, reason: 'OK', body },
    });

    expect(await evaluate()).to.match(/^Yes/);
  });

  it('still plans, and backs off, if a proxy drops every system report', async () => {
    const { simulator, advance, evaluate } = await start(
      FAILOVER_CASES['three nodes with a removed QDevice'],
    );
    simulator.control.addFault({ matches: { path: /report/ }, times: 100, effect: { kind: 'loseAnswer' } });
    const reports = () => simulator.requests().filter(({ path }) => path.endsWith('/report')).length;
    // The lost connection may also fail the requests that are queued behind the report.
    const retry = () => evaluate().catch(evaluate);
    expect(await retry()).to.match(/^Unknown: .*pvereport/);
    await advance(5 * MINUTE);
    await retry();
    const before = reports();
    await advance(6 * MINUTE);

    expect(await evaluate()).to.match(/^Unknown: .*pvereport/);
    expect(reports()).to.equal(before);
  });

  it('reads all of Ceph only every 15 minutes, on request, or after a change', async () => {
    const { simulator, proxmox, advance } = await start({ ceph: {} });
    async function requestsAfter(minutes: number, isFresh = false) {
      await advance(minutes * MINUTE);
      const inventory = await proxmox.readInventory(signal);
      const before = simulator.requests().length;
      await proxmox.readFailoverFacts(inventory, isFresh, signal);
      return simulator.requests().length - before;
    }

    expect([
      await requestsAfter(0),
      await requestsAfter(14),
      await requestsAfter(2),
      await requestsAfter(0, true),
    ]).to.deep.equal([13, 1, 13, 13]);
    simulator.control.setNodeOffline('pve3');
    // A degraded Ceph is not cached.
    expect([await requestsAfter(1), await requestsAfter(1)]).to.deep.equal([13, 13]);
  });

  it('makes cslb place warn of guests that use up the capacity', async () => {
    const { cslb, env } = await start({ guests: [100, 200, 300].map((vmid) => vm(vmid, 28)) });
    const place = ['place', '--memory', '8G', '--cpus', '2', '--count'];
    const runs = [
      await cslb(...place, '1'),
      await cslb(...place, '6'),
      await runCslb([...place, '6'], { env }),
    ];

    expect(
      runs.map(({ code, stdout }) => [code, stdout.includes('uses up the failover capacity')]),
    ).to.deep.equal([
      [0, false],
      [3, true],
      [0, true],
    ]);
  });
});
