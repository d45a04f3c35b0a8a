// @extended: It runs the whole operator.
import { expect } from 'chai';
import { findCondition } from '../../src/api/condition-updates.ts';
import { OperatorError } from '../../src/lib/errors.ts';
import { createRandom } from '../../src/lib/random.ts';
import { formatTime } from '../../src/lib/timestamp.ts';
import type { OperatorOptions } from '../../src/operator/controllers/shared/services.ts';
import { createOperatorMetrics } from '../../src/operator/metrics/operator-metrics.ts';
import { blockingPlanner } from '../../src/plan-worker/planner.ts';
import type { ProxmoxCluster } from '../../src/proxmox/proxmox-cluster.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../src/resources/kinds.ts';
import { type SiteWithPast, startSite } from '../support/closed-loop/site-with-past.ts';
import { ordinaryCluster, vm } from '../support/maintenance/ordinary-clusters.ts';
import { policySpec } from '../support/policies/policy-spec.ts';
import { putSiteObjects, startSiteOperator } from '../support/soak/sites/site-operator.ts';

type Fault = (options: OperatorOptions, site: SiteWithPast) => Partial<OperatorOptions>;

const BUG = new TypeError("Cannot read properties of undefined (reading 'vmid')");
const OUTAGE = new OperatorError('ServerError', 'Proxmox is broken');
const DRAIN = { action: 'Drain', nodes: ['pve3'] };

function inProxmox(
  method: keyof ProxmoxCluster,
  error: Error = BUG,
  hasBegun = (_: SiteWithPast) => true,
): Fault {
  return ({ openProxmox }, site) => ({
    openProxmox: (...args) =>
      new Proxy(openProxmox(...args), {
        get: (proxmox, key) =>
          key === method && hasBegun(site) ? () => Promise.reject(error) : Reflect.get(proxmox, key),
      }),
  });
}

/** Runs the whole operator with a fault, and returns the controllers that have counted a bug, and the messages of `Ready`. */
async function runWith(fault: Fault, maintenance?: object, minutes = 8) {
  const site = await startSite(ordinaryCluster([vm(100, 'pve1', 8), vm(200, 'pve2', 8), vm(300, 'pve3', 1)]));
  const { api, proxmox, clock } = site;
  const { registry, observers, withBugCounter } = createOperatorMetrics({
    ...{ version: '0', clock, eventLoopLagMs: () => 0, lease: undefined, apiServer: 'host' },
    ...{ policies: () => [], clusters: () => [], maintenances: () => [] },
  });
  putSiteObjects(api, proxmox, policySpec({}), clock.now());
  if (maintenance) site.addMaintenance(maintenance);
  const operator = startSiteOperator(
    api,
    proxmox,
    clock,
    createRandom(1),
    blockingPlanner,
    [],
    (options) => ({
      ...options,
      observers,
      logger: withBugCounter(options.logger),
      ...fault(options, site),
    }),
  );
  await site.pass(minutes);
  operator.kill();
  const counter = await registry.getSingleMetric('controller_runtime_reconcile_panics_total')?.get();
  const ready = (kind: string) =>
    findCondition(api.all<StoredPolicy | StoredMaintenance>(kind)[0]?.status?.conditions, 'Ready')?.message;
  const counted = counter?.values.filter(({ value }) => value > 0).map(({ labels }) => labels.controller);
  return { counted, ready, log: operator.errors.join('\n') };
}

describe('the counter behind the alert PveCslbPanic', () => {
  for (const [controller, kind, method, maintenance] of [
    ['pvecluster', 'PveCluster', 'probe', undefined],
    ['balancepolicy', 'BalancePolicy', 'readInventory', undefined],
    ['nodemaintenance', 'NodeMaintenance', 'readInventory', DRAIN],
  ] as const)
    it(`rises for a bug in the reconcile of a ${kind}, whose status asks for a report`, async () => {
      const { counted, ready, log } = await runWith(inProxmox(method), maintenance);
      expect(counted).to.include(controller);
      expect(ready(kind)).to.include(BUG.message).and.include('Please report it');
      expect(ready(kind)).to.not.include('resumes by itself');
      expect(log).to.include('bug-alert.test.ts');
    });

  it('rises for a bug in the watch of guests', async () => {
    const isWatching = ({ api }: SiteWithPast) =>
      api.all<StoredCluster>('PveCluster')[0]?.status?.watchedGuests !== undefined;
    const { counted } = await runWith(inProxmox('readGuest', BUG, isWatching), DRAIN);
    expect(counted).to.include('guestwatch');
  });

  it('rises for a bug in the controller of Kubernetes nodes', async () => {
    const { counted } = await runWith(
      inProxmox('readVirtualMachines', BUG, ({ status }) => status().evaluation !== undefined),
    );
    expect(counted).to.include('kubernetesnodes');
  });

  it('rises for a bug in the writer of GuestReports, which runs outside the reconciles', async () => {
    const { counted } = await runWith(({ client }) => ({
      client: {
        ...client,
        list: (kind, ...args) =>
          kind.kind === 'GuestReport' ? Promise.reject(BUG) : client.list(kind, ...args),
      },
    }));
    expect(counted).to.deep.equal(['balancepolicy']);
  });

  it("rises for a bug in a deleted maintenance's cleanup that has long been failing", async () => {
    const failCleanup: Fault = (options, site) => {
      const { api, clock } = site;
      const bugTime = clock.now() + 55 * 60_000;
      const deleteOnceHolding = () => {
        const [maintenance] = api.all<StoredMaintenance>('NodeMaintenance');
        if (!maintenance?.status?.hold) return false;
        const { metadata } = maintenance;
        if (metadata.deletionTimestamp) return true;
        api.put({ ...maintenance, metadata: { ...metadata, deletionTimestamp: formatTime(clock.now()) } });
        return false;
      };
      const isOutage = () => deleteOnceHolding() && clock.now() < bugTime;
      const outage = inProxmox('readRebootLock', OUTAGE, isOutage)(options, site);
      return inProxmox(
        'releaseRebootLock',
        BUG,
        () => clock.now() >= bugTime,
      )({ ...options, ...outage }, site);
    };
    const { counted } = await runWith(
      failCleanup,
      { action: 'Reboot', nodes: ['pve3'], onlyIf: 'Always' },
      65,
    );
    expect(counted).to.deep.equal(['nodemaintenance']);
  });

  it('stays at zero while Proxmox fails, and the work then resumes by itself', async () => {
    const { counted, ready } = await runWith(inProxmox('readInventory', OUTAGE));
    expect(counted).to.deep.equal([]);
    expect(ready('BalancePolicy')).to.include('resumes by itself');
  });
});
