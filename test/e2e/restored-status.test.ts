// @extended: It is slow.
import { expect } from 'chai';
import { writeStatus } from '../../src/kubernetes/runtime/status-writer.ts';
import { FIELD_MANAGER, NODE_MAINTENANCES, type StoredMaintenance } from '../../src/resources/kinds.ts';
import type { ControlPlane } from '../support/control-plane/control-plane.ts';
import { createTestNamespace, sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import { installCrds } from '../support/crds/install-crds.ts';
import { type Connection, connectAsAdmin } from '../support/crds/widget-crd.ts';
import { nodeMaintenance } from '../support/lab/lab-objects.ts';

const signal = new AbortController().signal;
const TIME = '2026-12-24T01:00:00Z';
const condition = (type: string) => ({
  type,
  status: 'True',
  reason: 'Any',
  message: '',
  lastTransitionTime: TIME,
});
const reboot = { node: 'pve1', identity: 'lab', intentTime: TIME, requests: 1, storages: ['local'] };
const SAVED = {
  observedGeneration: 1,
  node: 'pve1',
  reboot: { ...reboot, guests: [900] },
  conditions: ['Ready', 'Stalled', 'Audited'].map(condition),
};
const FINISHED = { observedGeneration: 1, conditions: [condition('Ready')] };
const STORED = { ...FINISHED, conditions: ['Ready', 'Audited'].map(condition) };

describe('a status that another field manager has restored', () => {
  let controlPlane: ControlPlane;
  let connection: Connection;
  let namespace: string;

  before(async () => {
    controlPlane = await sharedControlPlane();
    await installCrds(controlPlane);
    connection = connectAsAdmin(controlPlane);
    namespace = await createTestNamespace('restored-status');
  });
  after(() => connection.kubeConfig.close());

  async function restore(name: string): Promise<StoredMaintenance> {
    await connection.client.create(NODE_MAINTENANCES, nodeMaintenance({ namespace, name }, {}), signal);
    const { stdout } = await controlPlane.kubectl([
      ...['patch', 'nmaint', name, '--namespace', namespace, '--subresource=status', '--type=merge'],
      ...['--output=json', '--patch', JSON.stringify({ status: SAVED })],
    ]);
    return JSON.parse(stdout);
  }

  const write = (object: StoredMaintenance, status: object) =>
    writeStatus({
      client: connection.client,
      kind: NODE_MAINTENANCES,
      object,
      status,
      fieldManager: FIELD_MANAGER,
      signal,
    });

  it('loses the fields and conditions that the operator omits, and keeps foreign conditions', async () => {
    const nested = await write(await restore('omitted'), { ...FINISHED, reboot });
    expect(nested.status).to.deep.equal({ ...STORED, reboot });
    expect((await write(nested, FINISHED)).status).to.deep.equal(STORED);
  });

  it('loses an object whose required fields have different owners', async () => {
    const next = await write(await restore('shared'), { ...FINISHED, reboot: { ...reboot, node: 'pve2' } });
    expect((await write(next, FINISHED)).status).to.deep.equal(STORED);
    expect(await write(next, FINISHED).catch((error) => error)).to.have.property('code', 'Conflict');
  });

  it('is not replaced by an invalid status', async () => {
    const writing = write(await restore('invalid'), { reboot: { ...reboot, requests: 9 } });
    expect(await writing.catch((error) => error)).to.have.property('code', 'ApiServerRefused');
  });
});
