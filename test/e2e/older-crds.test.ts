// @extended: It replaces the CRDs of a real API server.
import { expect } from 'chai';
import { BALANCE_POLICIES, type StoredPolicy } from '../../src/resources/kinds.ts';
import type { ControlPlane } from '../support/control-plane/control-plane.ts';
import { createTestNamespace, sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import { applyCrds } from '../support/crds/install-crds.ts';
import { type Connection, connectAsAdmin } from '../support/crds/widget-crd.ts';
import { balancePolicy, conditionOf } from '../support/lab/lab-objects.ts';
import { readReleases } from '../support/released/release-folder.ts';
import { openStoredWorld, type StoredWorld } from '../support/released/stored-world.ts';

/** The oldest release. Its CRDs lack most fields, and its placement rules have no list keys. */
const OLDEST = '7f9d7f4';
const MINUTE = 60_000;
const never = new AbortController().signal;

describe('a policy that was stored under the first CRDs', () => {
  let controlPlane: ControlPlane;
  let connection: Connection;
  let namespace: string;
  let world: StoredWorld;

  before(async () => {
    controlPlane = await sharedControlPlane();
    connection = connectAsAdmin(controlPlane);
    const release = readReleases().find(({ name }) => name === OLDEST) ?? expect.fail('there is no record');
    await applyCrds(controlPlane, release.crds);
    namespace = await createTestNamespace('older-crds');
    const situation = release.situations.migrating ?? expect.fail('no migration was recorded');
    world = await openStoredWorld(situation, release.crds, {
      controlPlane,
      client: connection.client,
      namespace,
    });
  });

  after(async () => {
    await applyCrds(controlPlane);
    await world.close();
    await connection.kubeConfig.close();
  });

  async function read(name: string): Promise<StoredPolicy> {
    const policy = await connection.client.get<StoredPolicy>(BALANCE_POLICIES, namespace, name, never);
    return policy ?? expect.fail('it is gone');
  }

  const readyMessage = async (name: string) => conditionOf(await read(name), 'Ready')?.message;

  /** Applies a policy server-side, as Helm 4 and Flux do. */
  async function apply(name: string, ...tags: readonly string[]): Promise<void> {
    const rules = tags.map((tag) => ({ name: tag, type: 'Pin', guests: { tags: [tag] }, nodes: ['pve1'] }));
    const policy = balancePolicy({ name, namespace }, { cluster: 'lab', mode: 'DryRun' });
    const manifest = { ...policy, spec: { ...policy.spec, placement: { rules } } };
    const { code, stderr } = await controlPlane.kubectl(
      ['apply', '--server-side', '--field-manager=helm', '--filename=-'],
      JSON.stringify(manifest),
    );
    if (code !== 0) throw new Error(stderr);
  }

  it('keeps its generation after their upgrade, and loses a rule that its manifest has removed', async () => {
    world.startOperator();
    await apply('rules', 'db', 'web');
    await apply('unchanged', 'db');
    const { generation } = (await read('unchanged')).metadata;
    await applyCrds(controlPlane);
    await apply('rules', 'db');
    await apply('unchanged', 'db');
    await world.pass(3 * MINUTE);
    const [, words = '', patch = ''] =
      /`kubectl ([^']+) '(.+)'`/.exec((await readyMessage('rules')) ?? '') ?? [];

    expect((await read('unchanged')).metadata).to.include({ generation });
    expect((await read('lab')).status).to.have.property('activity');
    expect((await read('rules')).spec.placement.rules.map(({ name }) => name)).to.deep.equal(['db']);
    expect(await read('rules')).to.have.property('ownerlessRules');
    expect(await controlPlane.kubectl([...words.split(' '), patch])).to.include({ code: 0 });
    expect(await read('rules')).not.to.have.property('ownerlessRules');
  });
});
