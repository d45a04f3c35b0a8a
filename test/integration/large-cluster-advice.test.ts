import { expect } from 'chai';
import { type ConditionUpdate, findCondition, withConditions } from '../../src/api/condition-updates.ts';
import type { ConditionType } from '../../src/api/conditions.ts';
import { describeWait, type Wait } from '../../src/api/wait.ts';
import type { ClusterNode } from '../../src/balancing/model/cluster.ts';
import { formatTime } from '../../src/lib/timestamp.ts';
import { warnOfPowerOff } from '../../src/maintenance/checks/power-off.ts';
import { describeColocatedVms } from '../../src/maintenance/homes/colocated-vms.ts';
import { toHomes } from '../../src/maintenance/homes/guest-homes.ts';
import { describeGuestsDownByNode } from '../../src/maintenance/reboot/guests-down.ts';
import { failureAfter } from '../../src/maintenance/state/before-reboot.ts';
import { inState } from '../../src/maintenance/state/node-entries.ts';
import { summarizeStatus } from '../../src/maintenance/status/maintenance-conditions.ts';
import { objectTerms } from '../../src/operator/maintenance-lifecycle/object-terms.ts';
import { drainedCondition } from '../../src/policy/status/drained-condition.ts';
import { migratingConditions } from '../../src/policy/status/policy-conditions.ts';
import type { StoredPolicy } from '../../src/resources/kinds.ts';
import { absentNode, cluster, guest, node } from '../support/balancing/cluster-model.ts';
import { maintainedSites } from '../support/maintenance/maintained-site.ts';
import { nodes, vm } from '../support/maintenance/ordinary-clusters.ts';
import { demoMaintenance, endedEntry, runningEntry } from '../support/policies/demo-policy.ts';
import { policySpec } from '../support/policies/policy-spec.ts';

const NODES = Array.from({ length: 16 }, (_, at) => `pve${at + 1}`);
const VMIDS = Array.from({ length: 50 }, (_, at) => 100 + at);

/** Returns a condition's message as it is stored, which is at most 1,024 characters long. */
function stored(updates: readonly ConditionUpdate[], type: ConditionType): string | undefined {
  return findCondition(withConditions([], updates, 1, 0), type)?.message;
}

const storedAsReady = (message = '') =>
  stored([{ type: 'Ready', status: 'False', reason: 'GuestsLeft', message }], 'Ready');

describe('with 16 nodes and 50 guests,', () => {
  const longList = `Not available: ${NODES.map((name) => `${name} (its status could not be read, because it did not respond in time)`).join(', ')}.`;
  const absence: Wait = { reason: 'NodeUnavailable', cause: longList, advice: 'Bring those nodes back.' };

  it('a wait whose cause lists every node keeps its advice', () => {
    expect(storedAsReady(describeWait(absence))).to.match(
      /^Not available: pve1 .*… Bring those nodes back\.$/,
    );
  });

  it('a wait whose cause lists every node fits into the 1,024 bytes of an Event', () => {
    expect(Buffer.byteLength(describeWait(absence))).to.be.at.most(1_024);
  });

  it("a node that fails after such a wait keeps the wait's advice in its entry", () => {
    const why = failureAfter(absence);
    const entry = inState({ name: 'pve1', state: 'Waiting', since: formatTime(0) }, 'Failed', 0, { why });
    expect(entry.message).to.match(/^Not available: pve1 .* Bring those nodes back\.$/);
  });

  it('a failed node keeps the remedy for its obstacle, and the command that retries it', () => {
    const failedNode = {
      name: 'pve1',
      state: 'Failed',
      since: formatTime(0),
      message: 'It timed out.',
    } as const;
    const object = demoMaintenance({ nodes: [failedNode] });
    const maintenance = { spec: object.spec, terms: objectTerms({ object }), isSuspended: false };
    const { conditions } = summarizeStatus(maintenance, { nodes: [failedNode] }, absence, undefined);
    expect(stored(conditions, 'Stalled'))
      .to.include('It timed out. Not available: pve1')
      .and.include('Bring those nodes back.')
      .and.include('pve-cslb.io/retry-nodes');
  });

  it("a complete drain's warning keeps the command that brings the guests back", () => {
    const object = demoMaintenance({});
    const maintenance = { spec: object.spec, terms: objectTerms({ object }), isSuspended: false };
    const { conditions } = summarizeStatus(maintenance, {}, { ...absence, reason: 'Drained' }, undefined);
    expect(stored(conditions, 'Ready')).to.match(/--patch '\{"spec":\{"action":"Return"\}\}'$/);
  });

  it("a drained node's entry warns against a power-off, although many nodes are unreadable", () => {
    const detail =
      'its status could not be read: https://pve1.example:8006 could not pass on the request: 595';
    const others = NODES.slice(1).map((name) => ({ ...absentNode(name, 'Unknown'), detail }));
    const model = cluster({ nodes: [node('pve1'), ...others] });
    const why = warnOfPowerOff({ node: 'pve1', cluster: model, spec: demoMaintenance({}).spec }, undefined);
    const entry = inState({ name: 'pve1', state: 'Drained', since: formatTime(0) }, 'Drained', 0, { why });
    expect(entry.message).to.include('Not available: pve').and.include('Do not power pve1 off meanwhile');
  });

  it('guests that are down on two nodes keep the commands that start them', () => {
    const guests = VMIDS.map((vmid) =>
      guest(vmid, `pve${1 + (vmid % 2)}`, { name: `web-shop-${vmid}.example.org`, status: 'stopped' }),
    );
    expect(storedAsReady(describeGuestsDownByNode(guests, { guests }).join(' ')))
      .to.include('/nodes/pve1/startall')
      .and.include('/nodes/pve2/startall');
  });

  it('overdue migrations keep their advice', () => {
    const entries = VMIDS.map((vmid) => runningEntry(vmid, { state: 'Overdue', name: `web-shop-${vmid}` }));
    expect(stored(migratingConditions(entries, undefined), 'Ready'))
      .to.include('takes longer than its timeout')
      .and.include('Check its task in Proxmox.');
  });

  it('migrations that do not converge leave room for what the rest of the plan waits for', () => {
    const entries = VMIDS.slice(0, 16).map((vmid) => runningEntry(vmid, { notConverging: true }));
    const obstacle = { reason: 'NotQuorate', cause: 'The quorum is lost.', advice: 'Restore it.' } as const;
    const run = { remaining: [{}], obstacle } as unknown as Parameters<typeof migratingConditions>[1];
    expect(stored(migratingConditions(entries, run), 'Ready')).to.include('Restore it.');
  });

  it('control-plane VMs that share eight hosts keep the commands that spread them', () => {
    const guests = VMIDS.map((vmid, at) => {
      const plane = `shop-${Math.floor(at / 3)}`;
      const kubernetesNode = { name: `cp-${vmid}`, cluster: plane, isControlPlane: true, groups: [] };
      return guest(vmid, `pve${1 + Math.floor(at / 3) + (at % 3 === 2 ? 1 : 0)}`, { kubernetesNode });
    }).slice(0, 24);
    const homes = guests
      .filter((_, at) => at % 3 === 0)
      .map(({ vmid }) => ({ vmid, home: 'pve16', ties: [] }));
    const model = cluster({ nodes: NODES.map((name): ClusterNode => node(name)), guests });
    expect(storedAsReady(describeColocatedVms(toHomes(homes), model)))
      .to.match(/^pve1 holds the majority/)
      .and.include('run `pvesh create /nodes/pve1/qemu/100/migrate --target pve16');
  });

  it("the condition Drained says how to let excluded guests leave, beside the other guests' reasons", () => {
    const drainNodes = NODES.slice(0, 8);
    const guests = VMIDS.map((vmid, at) => guest(vmid, drainNodes[at % 8] ?? ''));
    const skipped = guests.map(({ vmid, name, node: place }, at) => ({
      vmid,
      name,
      node: place,
      block: 'TiedToNode' as const,
      reason: `it depends on ${'a resource of its node, and on '.repeat(7)}device ${at % 4}`,
    }));
    const update = drainedCondition({
      spec: policySpec({ strategy: 'Optimize', exclusions: { vmids: [100] }, placement: { drainNodes } }),
      cluster: cluster({ nodes: NODES.map((name) => node(name)), guests }),
      seesAllGuests: true,
      plan: { skipped, result: { kind: 'Imbalanced' } },
      activity: { kind: 'DryRun' },
    });
    expect(stored([update], 'Drained')).to.include('set spec.exclusions.duringMaintenance: Migrate.');
  });
});

describe('a policy for 16 nodes and 50 guests @extended', function () {
  this.timeout(120_000);
  const open = maintainedSites();
  const LAB = { nodes: nodes(16, 4, '64Gi') };

  it('says how to retry while migrations to all other nodes have failed', async () => {
    const site = await open(
      VMIDS.map((vmid) => vm(vmid, 'pve1', 1)),
      LAB,
    );
    site.operate();
    const since = formatTime(site.clock.now());
    const failingTargets = NODES.slice(1).map((name) => ({ node: name, since, failures: 5 }));
    const history = [endedEntry(100, { outcome: 'Failed', endTime: since })];
    for (const policy of site.api.all<StoredPolicy>('BalancePolicy'))
      site.api.put({ ...policy, ...{ status: { failingTargets, history } } });
    await site.pass(2);
    expect(site.ready()).to.include('Once the cause is fixed, run').and.include('pve-cslb.io/retry-nodes');
  });
});
