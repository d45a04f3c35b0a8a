// @extended: It is slow.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import { viewCluster } from '../../src/presentation/view-cluster.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../src/resources/kinds.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import type { PolicySpec } from '../support/lab/lab-objects.ts';
import { type ApiPlace, inMemory } from '../support/scenarios/api-place.ts';
import { runScript } from '../support/scenarios/run-scenario.ts';
import { openScenarioWorld, type ScenarioWorld } from '../support/scenarios/scenario-world.ts';

const SECOND = 1_000;
const MINUTE = 60_000;

/** Returns three nodes with this many VMs of 3 GiB each, and a container on the first. */
function threeNodes(...counts: readonly [number, number, number]): ScenarioDocument {
  const size = { cpus: 2, memory: '4Gi', demand: { cpu: 0.2, memory: '3Gi' } } as const;
  const vms = counts.flatMap((count, node) =>
    Array.from({ length: count }, (_, index) => ({ vmid: 100 * (node + 1) + index, node: `pve${node + 1}` })),
  );
  return {
    ...skewedCluster('lab'),
    nodes: counts.map((_, node) => ({ name: `pve${node + 1}`, cpus: 8, memory: '32Gi', uptime: '10h' })),
    guests: [
      ...vms.map((vm) => ({ ...vm, ...size, type: 'qemu', name: `vm-${vm.vmid}` }) as const),
      { vmid: 199, node: 'pve1', type: 'lxc', name: 'dns', cpus: 1, memory: '1Gi' },
    ],
  };
}

describe('the status of a policy with the default interval, on three nodes', () => {
  let place: ApiPlace;
  let world: ScenarioWorld;

  afterEach(async () => {
    await world.close();
    await place.close();
  });

  async function start(document: ScenarioDocument, spec: PolicySpec): Promise<void> {
    const script = {
      title: '',
      pveClusters: { lab: { probeInterval: '1m' } },
      policies: { lab: { strategy: 'Optimize', interval: '5m', ...spec } },
      credentials: { token: 'maintainer' },
      steps: [],
    } as const;
    place = await inMemory('current-status');
    world = await openScenarioWorld(script, { ...place, document });
    await runScript(script, world);
  }

  function latest<T>(kind: string): T | undefined {
    return world.states.findLast(({ object }) => object.kind === kind)?.object as T | undefined;
  }
  const status = () => latest<StoredPolicy>('BalancePolicy')?.status ?? {};
  const stored = (node: string) => status().nodes?.find(({ name }) => name === node);
  const migrations = () =>
    world
      .simulator()
      .cluster.tasks()
      .filter(({ type }) => type === 'qmigrate');

  function view() {
    const [policy, cluster] = [latest<StoredPolicy>('BalancePolicy'), latest<StoredCluster>('PveCluster')];
    const maintenances = [latest<StoredMaintenance>('NodeMaintenance') ?? []].flat();
    return viewCluster({ name: 'lab', policy, cluster, maintenances }, world.clock.now());
  }

  async function within(milliseconds: number, what: string, done: () => boolean): Promise<void> {
    expect(await world.pass(milliseconds, done), `${what}: ${JSON.stringify(status())}`).to.equal(true);
  }

  it('shows the result of a run within half a minute', async () => {
    await start(threeNodes(7, 3, 1), {});
    await within(20 * MINUTE, 'the run ends', () => status().activity === 'Settling');
    const { nextEvaluationTime = '' } = status();
    await world.pass(30 * SECOND);

    expect(world.clock.now()).to.be.below(Date.parse(nextEvaluationTime));
    expect(status()).to.include({ activity: 'Idle', nextEvaluationTime });
    expect(view().headline).to.equal('lab is balanced.');
    expect(stored('pve3')?.guests).to.be.above(1);
  });

  it('shows the next plan after a run, which starts no earlier than the interval allows', async () => {
    await start(threeNodes(8, 2, 1), { maxMigrations: 1 });
    await within(20 * MINUTE, 'the run ends', () => status().activity === 'Settling');
    const { nextEvaluationTime = '' } = status();
    await world.pass(30 * SECOND);
    expect(view().plan?.migrations.map(({ state }) => state)).to.deep.equal(['Waiting']);

    await within(6 * MINUTE, 'the next run starts', () => migrations().length === 2);
    expect(migrations()[1]?.startTime).to.be.at.least(Date.parse(nextEvaluationTime));
  });

  it('names a lost node and plans without it after one probe, and takes it back after another', async () => {
    await start(threeNodes(7, 1, 3), { mode: 'DryRun' });
    await within(20 * MINUTE, 'a plan', () => (status().plan?.migrationCount ?? 0) > 0);
    const { nextEvaluationTime } = status();
    const targets = () => status().plan?.migrations.map(({ target }) => target);
    expect(targets()).to.include('pve2');

    world.simulator().control.setNodeOffline('pve2');
    await world.pass(65 * SECOND);
    expect(view().headline).to.equal('lab: pve2 is offline.');
    expect(latest<StoredCluster>('PveCluster')?.status?.nodes?.offline).to.deep.equal(['pve2']);
    expect(stored('pve2')).to.include({ role: 'Offline' }).and.not.have.property('memory');
    expect(targets()).not.to.include('pve2');

    world.simulator().control.setNodeOnline('pve2');
    await world.pass(90 * SECOND);
    expect(stored('pve2')).to.have.property('memory');
    expect(status().nextEvaluationTime).to.equal(nextEvaluationTime);
  });

  it('follows each step of a reboot, and never shows guests on the rebooting node', async () => {
    await start(threeNodes(3, 3, 3), {});
    await within(20 * MINUTE, 'balanced', () => status().evaluation?.result === 'Balanced');
    const { nextEvaluationTime } = status();
    const state = () => latest<StoredMaintenance>('NodeMaintenance')?.status?.nodes?.[0]?.state;
    await world.addMaintenance('kernel', { nodes: ['pve2'], onlyIf: 'Always' });
    await within(MINUTE, 'the drain shows', () => stored('pve2')?.role === 'Maintenance');

    await within(5 * MINUTE, 'the reboot', () => state() === 'Rebooting');
    expect(view().nodes[1]?.guests ?? 0).to.equal(0);
    expect(view().nodes[1]?.loads).to.deep.equal({});
    await world.pass(30 * SECOND);
    expect(stored('pve2')?.guests).to.equal(0);
    expect(status().nextEvaluationTime).to.equal(nextEvaluationTime);

    await within(30 * MINUTE, 'the end', () => state() === 'Done');
    await world.pass(30 * SECOND);
    expect(status().activity).not.to.equal('NodeMaintenance');
    expect(stored('pve2')).to.have.property('memory');
  });

  it('costs an idle cluster one write per interval, and no request but the probes in between', async () => {
    await start(threeNodes(3, 3, 3), {});
    await within(20 * MINUTE, 'balanced', () => status().evaluation?.result === 'Balanced');
    await world.pass(10 * SECOND);
    const [states, requests] = [world.states.length, world.simulator().requests().length];
    await world.pass(15 * MINUTE);

    const written = world.states.slice(states).map(({ object }) => object.kind);
    expect(written).to.deep.equal(['BalancePolicy', 'BalancePolicy', 'BalancePolicy']);
    const paths = world
      .simulator()
      .requests()
      .slice(requests)
      .map(({ path }) => path);
    const count = (end: string) => paths.filter((path) => path.endsWith(end)).length;
    expect({ probes: count('/version'), reads: count('/cluster/resources') }).to.deep.equal({
      probes: 15,
      reads: 18,
    });
  });
});
