// @search: test/integration/harm/changed-cluster.test.ts shows the same without Helm.

import { expect } from 'chai';
import { findCondition } from '../../src/api/condition-updates.ts';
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
/** The last release that identifies a cluster by the fingerprint of its CA. */
const RELEASE = readRelease('733725b');
const RENEWALS = ['before', 'after'] as const;

describe('a Helm upgrade from 733725b during a stop at harm', () => {
  let lab: ChartLab;
  let connection: Connection;
  const worlds = new Map<string, StoredWorld>();
  const recordsBefore = new Map<string, Awaited<ReturnType<typeof readRecords>>>();

  async function readRecords(namespace: string) {
    const { status = {} } = await lab.objects(namespace).cluster('lab');
    return { harmed: status.harmedGuests?.map(({ vmid }) => vmid), history: status.history };
  }

  before(async () => {
    lab = await openChartLab();
    const { controlPlane } = lab;
    connection = connectAsAdmin(controlPlane);
    await lab.helm(['install', OPERATOR, await chartWithCrds(lab.directory, RELEASE.crds)]);
    await untilPublished(controlPlane, RELEASE.crds);
    for (const namespace of RENEWALS) {
      await lab.kubectl(['create', 'namespace', namespace]);
      const situation = RELEASE.situations.harmed ?? expect.fail('There is no such situation.');
      const world = await openStoredWorld(situation, RELEASE.crds, {
        controlPlane,
        client: connection.client,
        namespace,
      });
      world.simulator.control.setGuestStatus(101, 'paused');
      if (namespace === 'before') await world.simulator.control.renewCa();
      worlds.set(namespace, world);
      recordsBefore.set(namespace, await readRecords(namespace));
    }
    await lab.helm(['upgrade', OPERATOR, chartFolder(OPERATOR)]);
    await untilPublished(controlPlane);
  });

  after(async () => {
    for (const world of worlds.values()) await world.close();
    await connection.kubeConfig.close();
    await lab.close();
  });

  for (const namespace of RENEWALS) {
    it(`keeps the stop and the history if Proxmox renews its CA ${namespace} the upgrade`, async () => {
      const world = worlds.get(namespace) ?? expect.fail('There is no such world.');
      world.startOperator();
      await world.pass(2 * MINUTE);
      if (namespace === 'after') await world.simulator.control.renewCa();
      await world.pass(6 * MINUTE);

      const records = await readRecords(namespace);
      expect(records).to.deep.equal(recordsBefore.get(namespace));
      expect(records.harmed).to.deep.equal([101]);
      expect(records.history).to.not.be.empty;
      const { status } = await lab.objects(namespace).policy('lab');
      expect(findCondition(status?.conditions, 'Stalled')).to.include({ reason: 'GuestHarmed' });
      expect(migrationViews(world.simulator).migrations()).to.deep.equal([]);
    });
  }
});
