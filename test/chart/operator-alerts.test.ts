// @extended: It is slow.
import { expect } from 'chai';
import { findCondition } from '../../src/api/condition-updates.ts';
import { DAY_INTERVALS } from '../../src/balancing/model/cpu-history.ts';
import { formatTime } from '../../src/lib/timestamp.ts';
import { CONTROLLERS } from '../../src/operator/controllers/shared/services.ts';
import type { StoredCluster } from '../../src/resources/kinds.ts';
import { steadyCpuHistory } from '../support/balancing/cpu-histories.ts';
import { objectOf, renderChart } from '../support/chart/render-chart.ts';
import { expectCleanEnd, MINUTE, outdatedWorld } from '../support/maintenance/recovery-world.ts';
import { createPolicyWorld, type PolicyWorld } from '../support/policies/policy-world.ts';
import { queryResultsFrom } from '../support/prometheus/evaluate.ts';
import { scrapeWorld } from '../support/prometheus/world-scrape.ts';

const NAMESPACE = 'pve-cslb-system';

interface Rule {
  readonly alert: string;
  readonly expr: string;
}

/** Adds the label that Prometheus gives to every series without a namespace of its own. */
function withTargetLabel(series: string): string {
  if (series.includes('namespace="')) return series;
  return series.replace(/\{|$/, (brace) => `{namespace="${NAMESPACE}"${brace ? ',' : '}'}`);
}

/** Returns a world whose CPU load exceeds the tolerance on pve1, without contention. */
function worldWithBusyNode(): PolicyWorld {
  const world = createPolicyWorld(3, 1);
  for (const vmid of [150, 151, 152]) world.proxmox.addGuest(vmid, 'pve1');
  world.apply('lab', { spec: { mode: 'DryRun', strategy: 'Optimize' } });
  return world;
}

describe("the operator chart's alerts, evaluated against the operator's metrics", () => {
  let rules: readonly Rule[];

  before(async () => {
    const values = { metrics: { prometheusRule: { enabled: true, renderMode: 'alwaysRender' } } };
    const objects = await renderChart({ chart: 'pve-cslb-operator', namespace: NAMESPACE, values });
    const { spec } = objectOf(objects, 'PrometheusRule');
    const { groups } = spec as { readonly groups: readonly { readonly rules: readonly Rule[] }[] };
    rules = groups.flatMap((group) => group.rules);
  });

  /** Returns the alerts that are pending or firing, with their labels. */
  async function activeAlerts(world: PolicyWorld): Promise<readonly string[]> {
    const samples = [...(await scrapeWorld(world))];
    const query = queryResultsFrom(
      new Map(samples.map(([series, value]) => [withTargetLabel(series), value])),
    );
    return rules.flatMap(({ alert, expr }) => Object.keys(query(expr)).map((labels) => `${alert} ${labels}`));
  }

  it('report a bug in each controller of the operator', () => {
    const [{ expr = '' } = {}] = rules.filter(({ alert }) => alert === 'PveCslbPanic');
    expect(/controller=~"([^"]*)"/.exec(expr)?.[1]?.split('|')).to.have.members([...CONTROLLERS]);
  });

  it('report a token in its last two weeks, until it is replaced', async () => {
    const world = worldWithBusyNode();
    const alertsAfter = async (tokenDays: number) => {
      const tokenExpirationTime = formatTime(world.clock.now() + tokenDays * 24 * 60 * MINUTE);
      for (const cluster of world.api.all<StoredCluster>('PveCluster'))
        world.api.put({ ...cluster, status: { tokenExpirationTime } });
      return (await activeAlerts(world)).filter((alert) => alert.startsWith('PveCslbTokenExpiring'));
    };
    expect(await alertsAfter(13)).to.deep.equal(['PveCslbTokenExpiring cluster=lab,namespace=lab']);
    expect(await alertsAfter(15)).to.deep.equal([]);
  });

  it('report the first guest that a maintenance has harmed, also after the maintenance is deleted', async () => {
    const world = outdatedWorld();
    world.maintain({ nodes: ['pve1'] });
    await world.run(30 * MINUTE, () => (world.maintenance().status?.history ?? []).length > 0);
    const guest = world.proxmox.guests.get(world.maintenance().status?.history?.[0]?.vmid ?? 0);
    Object.assign(guest ?? {}, { status: 'stopped' });
    world.removeMaintenance();
    await world.run(2 * MINUTE);
    expect(await activeAlerts(world)).to.deep.equal(['PveCslbGuestHarmed cluster=lab,namespace=lab']);
    Object.assign(guest ?? {}, { status: 'running' });
    await world.run(MINUTE);
    expect(await activeAlerts(world)).to.deep.equal([]);
  });

  it('name a node that has failed to start a container, for a day', async () => {
    const world = worldWithBusyNode();
    const alertsAfter = async (hours: number) => {
      const time = formatTime(world.clock.now() - hours * 60 * MINUTE);
      const incidents = [{ node: 'pve2', vmid: 101, type: 'lxc', time, failedStart: true }];
      for (const cluster of world.api.all<StoredCluster>('PveCluster'))
        world.api.put({ ...cluster, status: { incidents } });
      return (await activeAlerts(world)).filter((alert) => alert.startsWith('PveCslbNodeFailsStarts'));
    };
    expect(await alertsAfter(23)).to.deep.equal([
      'PveCslbNodeFailsStarts cluster=lab,namespace=lab,node=pve2',
    ]);
    expect(await alertsAfter(25)).to.deep.equal([]);
  });

  it('report a stalled maintenance until it continues', async () => {
    const world = outdatedWorld();
    world.proxmox.power.missingPrivileges = ['Sys.PowerMgmt on /nodes'];
    world.maintain({ nodes: ['pve1'] });
    await world.run(MINUTE);
    expect(await activeAlerts(world)).to.deep.equal([
      'PveCslbMaintenanceStopped maintenance=kernel,namespace=lab',
    ]);
    world.proxmox.power.missingPrivileges = [];
    await expectCleanEnd(world);
    expect(await activeAlerts(world)).to.deep.equal([]);
  });

  it('report a guest that a drain has moved despite a tie', async () => {
    const world = outdatedWorld();
    world.proxmox.backedUpOn.set(100, 'pve1');
    world.maintain({ action: 'Drain', nodes: ['pve1'], migration: { ignoreTies: ['BackupJob'] } });
    await world.run(30 * MINUTE);
    expect(await activeAlerts(world)).to.deep.equal([]);
    world.maintain({ action: 'Drain', nodes: ['pve1'], migration: { ignoreTies: [] } });
    await world.run(30 * MINUTE);
    expect(await activeAlerts(world)).to.deep.equal([
      'PveCslbGuestsDisplaced maintenance=kernel,namespace=lab',
    ]);
    world.apply('lab', { spec: { mode: 'DryRun' } });
    await world.run(MINUTE);
    world.removeMaintenance();
    await world.run(30 * MINUTE);
    expect(await activeAlerts(world)).to.include('PveCslbGuestsDisplaced namespace=lab,policy=lab');
  });

  it('report an imbalance that lasts, and nothing for a CPU burst', async () => {
    const lasting = worldWithBusyNode();
    await lasting.run(10 * MINUTE);
    expect(await activeAlerts(lasting)).to.deep.equal(['PveCslbUnbalanced namespace=lab,policy=lab']);

    const bursting = worldWithBusyNode();
    // Every guest was idle until ten minutes ago.
    bursting.proxmox.readCpuHistory = async ({ cluster }) => {
      const { series, unread } = steadyCpuHistory(cluster);
      const recent = [...series].map(([party, [busyCpus = 0]]) => {
        const values = new Float32Array(DAY_INTERVALS);
        return [party, values.fill(busyCpus, 0, typeof party === 'number' ? 2 : undefined)] as const;
      });
      return { series: new Map(recent), unread };
    };
    await bursting.run(10 * MINUTE);
    const balanced = findCondition(bursting.policy().status?.conditions, 'Balanced');
    expect(balanced).to.include({ status: 'True', reason: 'Burst' });
    expect(await activeAlerts(bursting)).to.deep.equal([]);
  });
});
