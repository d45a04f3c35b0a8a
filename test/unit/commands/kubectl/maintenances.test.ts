// @extended: It is slow.
import { expect } from 'chai';
import { isSuspended } from '../../../../src/api/suspension.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { type PolicyServer, startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import {
  condition,
  drainingMaintenance,
  failedPlanPolicy,
  minutesAgo,
  NOW,
  placement,
  planFor,
  policyWith,
  reportWith,
  threeNodes,
} from '../../../support/policies/cluster-states.ts';
import { demoMaintenance, endedEntry } from '../../../support/policies/demo-policy.ts';
import { commandClock } from '../../../support/virtual-time/command-clock.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

describe('kubectl cslb during a maintenance', () => {
  let server: PolicyServer;
  beforeEach(async () => {
    server = await startPolicyServer();
    server.put(drainingMaintenance());
  });
  afterEach(() => server.close());

  function run(...args: readonly string[]) {
    const time = createVirtualClock(NOW);
    return runKubectlCslb(server, args, { clock: commandClock(time, time.advance) });
  }
  const output = async (...args: readonly string[]) => (await run(...args)).stdout.replaceAll('\n', ' ');
  const suspended = () =>
    [server.read('proxmox/lab'), server.readMaintenance('proxmox/kernel')].map(
      (object) => object && isSuspended(object),
    );

  it('warns that the maintenance continues when the policy is suspended', async () => {
    server.put(policyWith());
    expect(await output('suspend')).to.match(
      /kernel \(Reboot\) is NOT suspended, and goes on.*suspend --maintenance kernel .*qemu\/202/,
    );
    server.forbid(/nodemaintenances/);
    expect(await output('suspend'))
      .to.include('could not be read')
      .and.not.include('No migration');
  });

  it('suspends and resumes only the maintenance with --maintenance', async () => {
    server.put(policyWith());
    expect(await output('suspend', '--maintenance', 'kernel')).to.include('resume --maintenance kernel');
    expect(suspended()).to.deep.equal([false, true]);
    await run('resume', '--maintenance', 'kernel');
    expect(suspended()).to.deep.equal([false, false]);
  });

  it('resumes every suspended object with `resume --all`, and reports an object that it may not resume', async () => {
    server.put(policyWith());
    await run('stop', '--all');
    expect(await run('resume', '--all')).to.include({ code: 0 });
    expect(suspended()).to.deep.equal([false, false]);
    expect(await run('resume', '--all')).to.include({ code: 0, stdout: 'Nothing is suspended.\n' });
    await run('stop', '--all');
    server.forbid(/^PATCH proxmox/);
    const { code, stdout } = await run('resume', '--all');
    expect(stdout).to.include('lab in namespace proxmox is NOT resumed');
    expect([code, ...suspended()]).to.deep.equal([1, true, false]);
  });

  it('rejects ambiguous and unknown arguments without changing anything', async () => {
    server.put(policyWith({}, { suspend: true }));
    for (const [line, message] of [
      ['resume lab --all', 'not both'],
      ['suspend lab --maintenance kernel', 'not both'],
      ['suspend --maintenance kernal', "no NodeMaintenance 'kernal'"],
      ['suspend --all', "unknown option '--all': --help lists the options."],
    ] as const) {
      const { code, stderr } = await run(...line.split(' '));
      expect(stderr).to.include(message);
      expect(code).to.equal(2);
    }
    expect(server.changes).to.deep.equal([]);
  });

  it("shows the maintenance's plan, and no forecast for a plan that failed", async () => {
    server.put(failedPlanPolicy());
    expect(await output('plan'))
      .to.match(
        /The policy waits while maintenance kernel is at work\. Plan of that maintenance: 1 of 3 done.*qemu\/202.*2 of 2 failed.*No bridge vmbr7/,
      )
      .and.not.include('8.0%');
  });

  it('hides a plan that the maintenance has outdated, in JSON as in text', async () => {
    const nodes = threeNodes().map((node) => ({ ...node, plannedMemory: '61.0%' }));
    const plan = planFor(101);
    server.put(policyWith({ plan, nodes, activity: 'AwaitingApproval' }, { mode: 'Approve' }));
    const shown = async () => [
      await output('plan'),
      await output('plan', '--output', 'json'),
      await output('status', '--output', 'json'),
    ];
    for (const text of await shown()) expect(text).not.to.include(plan.id).and.not.include('61.0%');
    expect((await run('approve')).stderr).to.match(/maintenance\s+has\s+outdated/);
    server.put(demoMaintenance({}));
    for (const text of await shown()) expect(text).to.match(new RegExp(`${plan.id}|61\\.0%`));
  });

  it("calls a policy's own drain waiting, and not stuck, while the maintenance hides its plan", async () => {
    const conditions = [condition('Drained', 'False', 'GuestsLeft')];
    server.put(policyWith({ plan: planFor(101), conditions }, placement({ drainNodes: ['pve1'] })));
    expect(await output('status')).to.include('The drain of pve1 is waiting.');
  });

  it("merges the policy's and the maintenance's history by time, but keeps the two apart in JSON", async () => {
    server.put(policyWith({ history: [endedEntry(101, { endTime: minutesAgo(10) })] }));
    expect((await run('history')).stdout).to.match(
      /qemu\/200 .*\n +Requested by NodeMaintenance kernel\.\n.*qemu\/101 .*\n.*qemu\/201 .*\n +Requested by NodeMaintenance kernel\.\n/,
    );
    const { policies, maintenances } = JSON.parse(await output('history', '-o', 'json'));
    expect([policies[0].history.length, maintenances[0].history.length]).to.deep.equal([1, 2]);
  });

  it('prints the command that undoes a migration of the maintenance, with or without a policy', async () => {
    const expected = /Wait: maintenance kernel is not done with pve1.*qm migrate 201 pve1 --online/;
    expect(await output('undo', 'vm-201')).to.match(expected);
    server.put(policyWith({ history: [endedEntry(201, { source: 'pve3', target: 'pve1' })] }));
    expect(await output('undo', '201')).to.match(expected);
  });

  it("resolves a guest's name in `undo` only within the cluster that has that guest", async () => {
    server.put(policyWith(), reportWith([{ vmid: 201, name: 'mail', node: 'pve2', reason: 'NotNeeded' }]));
    expect((await run('undo', 'mai')).stderr).to.include('Did you mean mail?');
    const other = policyWith({ history: [endedEntry(201, { source: 'pve9', endTime: minutesAgo(0) })] });
    server.put({ ...other, metadata: { ...other.metadata, namespace: 'other' } });
    expect(await output('undo', 'mail', '-A')).to.include('qm migrate 201 pve1 ');
  });

  it('names the cluster in the output of `undo`, and warns if another cluster migrated the same VMID', async () => {
    const other = policyWith({ history: [endedEntry(201, { source: 'pve9', endTime: minutesAgo(0) })] });
    server.put({ ...other, metadata: { ...other.metadata, namespace: 'other' } });
    expect(await output('undo', '201', '-A')).to.match(
      /VMID 201 was also migrated in PveCluster proxmox\/lab.*on pve2 of PveCluster other\/lab: +qm migrate 201 pve9/,
    );
    expect(await output('undo', '200', '-A'))
      .to.include('of PveCluster proxmox/lab:')
      .and.not.include('also migrated');
  });

  it("names the maintenance's migration in `why`, and not the node of an outdated report", async () => {
    server.put(policyWith(), reportWith([{ vmid: 201, name: 'mail', node: 'pve1', reason: 'NotNeeded' }]));
    expect(await output('why', '201'))
      .to.include('The last migration of guest 201 by the maintenance kernel, from pve1 to pve2')
      .and.not.include('could go to');
    expect(await output('why', '202')).to.include('Guest 202 is migrating from pve1 to pve2');
  });

  it('calls a guest shut down in `why` only if the node has received its reboot request', async () => {
    const since = minutesAgo(6);
    const reboot = {
      node: 'pve1',
      identity: 'lab',
      intentTime: since,
      requests: 1,
      guests: [201],
      storages: [],
    };
    const whyWhile = (state: 'Rebooting' | 'Drained') => {
      server.put(demoMaintenance({ node: 'pve1', nodes: [{ name: 'pve1', state, since }], reboot }));
      return output('why', '201');
    };
    server.put(policyWith(), reportWith([{ vmid: 201, name: 'mail', node: 'pve1', reason: 'NotNeeded' }]));
    expect(await whyWhile('Rebooting')).to.include('Guest 201 is shut down for the reboot of pve1');
    expect(await whyWhile('Drained')).to.not.include('is shut down');
  });

  it("shows the running maintenance in `status` before the policy's nodes", async () => {
    server.put(policyWith());
    const { stdout } = await run('status');
    expect(stdout).to.match(/^Maintenance kernel: node 2 of 2\n +pve1 .*is draining.*^NODE /ms);
    expect(stdout.split('\n').findIndex((line) => line.startsWith('Maintenance kernel'))).to.be.within(1, 3);
  });

  it('shows the status without a policy, and still reports the missing policy with exit code 2', async () => {
    const { code, stdout, stderr } = await run('status');
    expect(stdout).to.match(/^PveCluster lab\nMaintenance kernel.*\n.*pve1/);
    expect(stderr).to.include('there is no BalancePolicy');
    expect(code).to.equal(2);
    expect(await run('status', 'lab')).to.include({ code: 2, stdout: '' });
    expect(await run('check')).to.include({ code: 2, stdout: '' });
  });
});
