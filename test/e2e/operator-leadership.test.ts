// @extended: It is slow.

import { expect } from 'chai';
import type { StoredPolicy } from '../../src/resources/kinds.ts';
import type { OperatorProcess } from '../support/commands/operator-process.ts';
import { parseSamples } from '../support/commands/scrape.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import type { LabCluster } from '../support/lab/lab-cluster.ts';
import { stateOf } from '../support/lab/lab-objects.ts';
import { holdIntent, holdMigrateRequest } from '../support/lab/operator-requests.ts';
import { waitFor } from '../support/processes/wait-for.ts';

const LEASE = 'pve-cslb-operator';

describe('two operators', () => {
  let lab: Lab;
  let cluster: LabCluster;
  let first: OperatorProcess;
  let second: OperatorProcess;

  before(async () => {
    lab = await openLab('leadership');
    cluster = await lab.addCluster('lab', skewedCluster('lab'));
    first = await start('Acquired the lease');
    second = await start('Waiting for the lease');
  });

  after(() => lab.close());

  async function start(until: string): Promise<OperatorProcess> {
    const operator = lab.startOperator([
      '--leader-elect',
      ...['--leader-election-namespace', lab.namespace],
      // Use the production renew deadline, because a busy machine misses shorter ones.
      ...['--leader-election-lease-duration', '11s'],
      ...['--leader-election-renew-deadline', '10s'],
      ...['--leader-election-retry-period', '1s'],
      ...['--health-address', '127.0.0.1:0'],
      ...['--metrics-address', '127.0.0.1:0'],
    ]);
    await hasLogged(operator, until);
    return operator;
  }

  const hasLogged = (operator: OperatorProcess, text: string) =>
    waitFor(
      `the operator logs '${text}'`,
      () => operator.logs(),
      (lines) => lines.some(({ msg }) => msg === text),
    );

  async function page(operator: OperatorProcess, path: string): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${operator.portOf(path)}${path}`);
    const text = await response.text();
    if (response.status !== 200) throw new Error(`${path} is ${response.status}: ${text}`);
    return text;
  }

  const scrape = async (operator: OperatorProcess) => parseSamples(await page(operator, '/metrics'));

  const holder = () => lab.kubectl(['get', 'lease', LEASE, '--output', 'jsonpath={.spec.holderIdentity}']);

  it('are both healthy and ready, and one of them leads', async () => {
    expect(await page(first, '/healthz')).to.contain('lease ok: leader');
    expect(await page(second, '/healthz')).to.contain('lease ok: not the leader');
    for (const operator of [first, second]) expect(await page(operator, '/readyz')).to.not.contain('[-]');
    const series = `leader_election_master_status{name="${LEASE}"}`;
    expect((await scrape(first)).get(series)).to.equal(1);
    expect((await scrape(second)).get(series)).to.equal(0);
  });

  it('never both migrate: a leader that freezes right before its POST exits without sending it', async () => {
    const intent = holdIntent(lab.proxy, 'lab');
    await lab.addPolicy('lab', { maxMigrations: 1 });
    const write = await intent;
    first.pause();
    // The intent is stored, and the paused operator gets the response when it resumes.
    expect(await write.forward()).to.equal(200);
    await write.release();
    await hasLogged(second, 'Acquired the lease');

    first.resume();
    expect(await first.ended()).to.equal(1);
    const fatal = first.logs().filter(({ level }) => level === 'fatal');
    expect(fatal.map(({ msg, code }) => `${msg} ${code}`)).to.deep.equal(['Operator ended LeadershipLost']);
    const waited = second.logs().findIndex(({ msg }) => msg === 'Acquired the lease');
    for (const lines of [first.logs(), second.logs().slice(0, waited)]) {
      const posts = lines.filter(({ msg, method }) => msg === 'Called the Proxmox API' && method === 'POST');
      expect(posts).to.deep.equal([]);
    }

    const isDone = (policy: StoredPolicy) =>
      stateOf(policy, 'Balanced') === 'True Balanced' && policy.status?.migrations?.length === 0;
    const { status } = await lab.policyWhen('lab', 'is balanced by the other', isDone);
    const history = (status?.history ?? []).toReversed();
    expect([history[0]?.vmid, history[0]?.outcome]).to.deep.equal([101, 'NotStarted']);
    const begun = history.slice(1);
    expect(begun.map(({ outcome }) => outcome)).to.deep.equal(begun.map(() => 'Succeeded'));
    expect(begun.map(({ upid }) => upid)).to.deep.equal(cluster.migrations().map(({ upid }) => upid));
    expect(cluster.migrateRequests()).to.equal(begun.length);
    expect(begun.length).to.be.greaterThan(0);
  });

  it("expose what happened in the current leader's metrics", async () => {
    const policy = `namespace="${lab.namespace}"`;
    // These metrics come from the operator's watch, which may not have seen the last write yet.
    const samples = await waitFor(
      'the metrics show the last status',
      () => scrape(second),
      (read) => read.get(`pve_cslb_policy_condition{condition="Balanced",${policy},policy="lab"}`) === 1,
    );
    const outcome = (name: string) =>
      samples.get(`pve_cslb_migrations_total{${policy},outcome="${name}",policy="lab"}`);
    expect(outcome('NotStarted')).to.equal(1);
    expect(outcome('Succeeded')).to.equal(cluster.migrations().length);
    expect(outcome('Failed')).to.equal(0);
    expect(samples.get(`leader_election_master_status{name="${LEASE}"}`)).to.equal(1);
    expect(samples.get(`pve_cslb_imbalance_ratio{${policy},policy="lab"}`)).to.be.within(0, 0.2);
    expect(
      samples.get(`pve_cslb_node_load_ratio{${policy},node="pve1",policy="lab",resource="memory"}`),
    ).to.be.within(0, 1);
    const endpoint = cluster.proxy.url;
    expect(samples.get(`pve_cslb_proxmox_requests_total{endpoint="${endpoint}",method="POST"}`)).to.equal(
      cluster.migrateRequests(),
    );
    expect(
      samples.get('controller_runtime_reconcile_total{controller="balancepolicy",result="requeue_after"}'),
    ).to.be.greaterThan(0);
    expect(samples.get('controller_runtime_reconcile_panics_total{controller="balancepolicy"}')).to.equal(0);
  });

  it('drop the series of what is deleted', async () => {
    await lab.kubectl(['delete', 'balancepolicy/lab']);
    await waitFor(
      'the series of the policy are gone',
      () => page(second, '/metrics'),
      (text) => !text.includes('policy="lab"'),
    );
  });

  it('hand over immediately when the leader is stopped', async () => {
    const third = await start('Waiting for the lease');
    expect(await second.stop()).to.equal(0);
    expect(second.logs().map(({ msg }) => msg)).to.include('Released the lease');
    await hasLogged(third, 'Acquired the lease');
    expect(await holder()).to.not.equal('');
    expect(await third.stop()).to.equal(0);
    expect(await holder()).to.equal('');
  });

  it('end immediately at the second signal, whatever is in flight', async () => {
    const other = await lab.addCluster('other', skewedCluster('other'));
    await lab.addPolicy('other', { maxMigrations: 1 });
    const request = holdMigrateRequest(other.proxy, 101);
    const operator = await start('Acquired the lease');
    const held = await request;
    operator.interrupt();
    await hasLogged(operator, 'Stopping operator');
    const readyz = await fetch(`http://127.0.0.1:${operator.portOf('/readyz')}/readyz`);
    expect([readyz.status, await readyz.text()]).to.deep.equal([
      503,
      '[-] running failed: stopping\n[+] PveCluster ok\n[+] BalancePolicy ok\n[+] NodeMaintenance ok\n',
    ]);
    expect(operator.isRunning()).to.equal(true);
    operator.interrupt();
    expect(await operator.ended()).to.equal(1);
    held.cut();
    // The operator had no time to release the lease, so it has to expire.
    expect(await holder()).to.not.equal('');
  });
});
