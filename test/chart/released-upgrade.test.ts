// @extended: It is slow.

import { expect } from 'chai';
import { NEVER_ABORTED } from '../../src/lib/abort.ts';
import { BALANCE_POLICIES, NODE_MAINTENANCES, PVE_CLUSTERS } from '../../src/resources/kinds.ts';
import { type ChartLab, openChartLab } from '../support/chart/chart-lab.ts';
import { chartFolder } from '../support/chart/helm.ts';
import { chartWithCrds } from '../support/chart/released-chart.ts';
import { untilPublished } from '../support/crds/install-crds.ts';
import { type Connection, connectAsAdmin } from '../support/crds/widget-crd.ts';
import { migrationViews } from '../support/lab/lab-cluster.ts';
import { readRelease } from '../support/released/release-folder.ts';
import { openStoredWorld, type StoredWorld } from '../support/released/stored-world.ts';

const MINUTE = 60_000;
const OPERATOR = 'pve-cslb-operator';
const RELEASE = readRelease('4f16b8b');
/** The recorded situation in each namespace. The drain is that of a reboot, and has a history. */
const SITUATIONS = { approval: 'waiting', stop: 'approved', drain: 'maintained' } as const;

describe('a Helm upgrade from 4f16b8b whose CRDs arrive a minute after the operator', () => {
  let lab: ChartLab;
  let connection: Connection;
  const worlds = new Map<string, StoredWorld>();
  let beforeUpgrade: readonly object[];
  let whileWaiting: readonly object[];
  let planId: string | undefined;
  let historyIds: readonly string[];

  const worldIn = (namespace: string) => worlds.get(namespace) ?? expect.fail('There is no such world.');
  const migrationsIn = (namespace: string) => migrationViews(worldIn(namespace).simulator).migrations();
  const annotate = (namespace: string, annotation: string) =>
    lab.kubectl(['annotate', 'bpol', 'lab', `--namespace=${namespace}`, annotation]);
  const readAll = () =>
    Promise.all(
      [PVE_CLUSTERS, BALANCE_POLICIES, NODE_MAINTENANCES].map(
        async (kind) => (await connection.client.list(kind, {}, NEVER_ABORTED)).items,
      ),
    );
  async function readHistoryIds(): Promise<readonly string[]> {
    const { status } = await lab.objects('drain').maintenanceWhen('kernel', 'exists', () => true);
    return (status?.history ?? []).map(({ id }) => id);
  }

  before(async () => {
    lab = await openChartLab();
    const { controlPlane } = lab;
    connection = connectAsAdmin(controlPlane);
    await lab.helm(['install', OPERATOR, await chartWithCrds(lab.directory, RELEASE.crds)]);
    await untilPublished(controlPlane, RELEASE.crds);
    for (const [namespace, name] of Object.entries(SITUATIONS)) {
      await lab.kubectl(['create', 'namespace', namespace]);
      const situation = RELEASE.situations[name] ?? expect.fail(`There is no situation ${name}.`);
      const place = { controlPlane, client: connection.client, namespace };
      worlds.set(namespace, await openStoredWorld(situation, RELEASE.crds, place));
    }
    await annotate('stop', 'pve-cslb.io/stopped=2026-01-05T12:00:00Z');
    planId = (await lab.objects('approval').policy('lab')).status?.plan?.id;
    historyIds = await readHistoryIds();

    beforeUpgrade = await readAll();
    for (const world of worlds.values()) {
      world.startOperator();
      await world.pass(MINUTE);
    }
    whileWaiting = await readAll();
    await lab.helm(['upgrade', OPERATOR, chartFolder(OPERATOR)]);
    await untilPublished(controlPlane);
  });

  after(async () => {
    for (const world of worlds.values()) await world.close();
    await connection.kubeConfig.close();
    await lab.close();
  });

  it('changes no object and asks Proxmox nothing during that minute', () => {
    expect(whileWaiting).to.deep.equal(beforeUpgrade);
    expect(
      worldIn('drain')
        .simulator.requests()
        .map(({ path }) => path),
    ).to.not.include('/access/permissions');
  });

  it('keeps the ID of the waiting plan, and executes it once it is approved', async () => {
    await worldIn('approval').pass(2 * MINUTE);
    expect((await lab.objects('approval').cluster('lab')).status).to.have.property('operatorVersion');
    expect((await lab.objects('approval').policy('lab')).status?.plan).to.include({ id: planId });
    expect(migrationsIn('approval')).to.deep.equal([]);
    await annotate('approval', `pve-cslb.io/approve=${planId}`);
    expect(await worldIn('approval').pass(5 * MINUTE, () => migrationsIn('approval').length > 0)).to.equal(
      true,
    );
  });

  it('keeps a stopped policy from executing its approved plan', async () => {
    await worldIn('stop').pass(3 * MINUTE);
    expect((await lab.objects('stop').policy('lab')).status?.suspension).to.include({ cause: 'Stop' });
    expect(migrationsIn('stop')).to.deep.equal([]);
  });

  it('finishes the drain, and keeps its history', async () => {
    const world = worldIn('drain');
    const reboots = () =>
      migrationViews(world.simulator)
        .otherWrites()
        .some((each) => each.endsWith('/status'));
    expect(await world.pass(30 * MINUTE, reboots)).to.equal(true);
    expect(historyIds).to.not.be.empty;
    expect(await readHistoryIds()).to.include.members([...historyIds]);
  });
});
