import { expect } from 'chai';
import type { KubernetesObject } from '../../src/kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../src/kubernetes/client/resource-kind.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../src/resources/kinds.ts';
import type { ControlPlane } from '../support/control-plane/control-plane.ts';
import { createTestNamespace, sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import { applyCrds } from '../support/crds/install-crds.ts';
import { type Connection, connectAsAdmin } from '../support/crds/widget-crd.ts';
import { conditionOf, stateOf } from '../support/lab/lab-objects.ts';
import { withFullHistory } from '../support/released/full-history.ts';
import { readReleases, releaseTag, type Situation } from '../support/released/release-folder.ts';
import { openStoredWorld, type StoredWorld } from '../support/released/stored-world.ts';

const MINUTE = 60_000;
const never = new AbortController().signal;

/** Real use is within the recorded tolerance. With a lower one, only the resting guest may be left to move. */
function withLowerTolerance({ objects = [], ...situation }: Situation): Situation {
  const lowered = objects.map((object) => {
    if (object.kind !== 'BalancePolicy') return object;
    const { spec } = object as StoredPolicy;
    return { ...object, spec: { ...spec, tolerance: '18%', exclusions: { vmids: [102, 103, 201] } } };
  });
  return { ...situation, objects: lowered };
}

for (const release of readReleases()) {
  describe(`an upgrade from ${release.name}${releaseTag(release.name)}`, () => {
    let controlPlane: ControlPlane;
    let connection: Connection;
    let namespace: string;
    let world: StoredWorld;
    /** The PveCluster's `Ready` condition before the upgrade. */
    let ready: string;

    before(async () => {
      controlPlane = await sharedControlPlane();
      connection = connectAsAdmin(controlPlane);
      await applyCrds(controlPlane, release.crds);
      await applyCrds(controlPlane);
    });

    afterEach(() => world.close());
    after(() => connection.kubeConfig.close());

    /** Starts the current operator, and returns the policy as it was before. */
    async function open(name: string, change = (situation: Situation) => situation): Promise<StoredPolicy> {
      const situation = release.situations[name];
      if (!situation) throw new Error(`${release.name} has no situation ${name}`);
      namespace = await createTestNamespace(`upgrade-${name}`);
      const place = { controlPlane, client: connection.client, namespace };
      world = await openStoredWorld(change(situation), release.crds, place);
      ready = await readiness();
      const policy = await read<StoredPolicy>(BALANCE_POLICIES);
      world.startOperator();
      return policy;
    }

    async function read<T extends KubernetesObject>(kind: ResourceKind, name = 'lab'): Promise<T> {
      return (await connection.client.get<T>(kind, namespace, name, never)) ?? expect.fail('it is gone');
    }

    async function readiness(): Promise<string> {
      const cluster = await read<StoredCluster>(PVE_CLUSTERS);
      return `${stateOf(cluster, 'Ready')} since ${conditionOf(cluster, 'Ready')?.lastTransitionTime}`;
    }

    /** Asserts that the current operator has probed the cluster, and that `Ready` is unchanged. */
    async function expectReadyAsBefore(): Promise<void> {
      expect(world.simulator.requests().map(({ path }) => path)).to.include('/access/permissions');
      expect(ready).to.match(/^True /);
      expect(await readiness()).to.equal(ready);
    }

    it('follows a migration to its end, and records it in a full history', async () => {
      const before = await open('migrating', (situation) => withFullHistory(situation, release.crds));
      const [inFlight] = before.status?.migrations ?? [];
      const ended = () => tasks(world).every((task) => !task.endsWith('running'));
      await world.pass(10 * MINUTE, ended);
      await world.pass(MINUTE);
      const { status } = await read<StoredPolicy>(BALANCE_POLICIES);

      expect(tasks(world)).to.deep.equal([`${inFlight && moveOf(inFlight)} OK`]);
      expect(status?.migrations ?? []).to.deep.equal([]);
      expect(status?.history?.[0]).to.include({ vmid: inFlight?.vmid, outcome: 'Succeeded' });
      await expectReadyAsBefore();
    });

    it('executes a plan that was approved before', async () => {
      const { status } = await open('approved');
      const approved = (status?.plan?.migrations ?? []).map((move) => `${moveOf(move)} OK`);
      await world.pass(10 * MINUTE, () => tasks(world).some((task) => task.endsWith('OK')));

      expect(approved).not.to.deep.equal([]);
      expect(tasks(world)).to.deep.equal(approved);
      await expectReadyAsBefore();
    });

    it("preserves the guests' cooldowns @extended", async () => {
      const before = await open('resting', withLowerTolerance);
      // On the recorded targets, the resting guest would only shift the load.
      for (const vmid of [301, 401]) world.simulator.control.setDemand(vmid, { memory: 2 ** 29 });
      await world.pass(7 * MINUTE);
      const policy = await read<StoredPolicy>(BALANCE_POLICIES);

      expect(policy.status?.lastEvaluationTime).not.to.equal(before.status?.lastEvaluationTime);
      expect(stateOf(policy, 'Ready')).to.equal('True CoolingDown');
      expect(tasks(world)).to.deep.equal([]);
      await expectReadyAsBefore();
    });

    if (release.situations.waiting) {
      it('keeps the ID of a plan that awaits approval, renews its figures, and executes it once approved @extended', async () => {
        const { status: before } = await open('waiting');
        const planned = (before?.plan?.migrations ?? []).map((move) => `${moveOf(move)} OK`);
        world.simulator.control.setDemand(401, { memory: 7.5 * 2 ** 30 });
        await world.pass(2 * MINUTE);
        const { status } = await read<StoredPolicy>(BALANCE_POLICIES);
        const approval = `pve-cslb.io/approve=${before?.plan?.id}`;
        await controlPlane.kubectl([
          'annotate',
          'balancepolicies',
          'lab',
          '--namespace',
          namespace,
          approval,
        ]);
        await world.pass(15 * MINUTE, () => planned.every((move) => tasks(world).includes(move)));

        expect(status?.plan?.id).to.equal(before?.plan?.id);
        expect(status?.plan?.predictedImbalance)
          .to.be.a('string')
          .and.not.equal(before?.plan?.predictedImbalance);
        expect(tasks(world)).to.deep.equal(planned).and.have.length.above(1);
      });

      it("opens a dry run's forecast, and makes the same forecast again @extended", async () => {
        const { status: before } = await open('forecast');
        await world.pass(2 * MINUTE);
        const { status } = await read<StoredPolicy>(BALANCE_POLICIES);

        expect(before?.plan?.laterPrediction?.migrationCount).to.be.above(0);
        expect(status?.lastEvaluationTime).not.to.equal(before?.lastEvaluationTime);
        expect(status?.plan?.laterMigrations?.map(moveOf)).to.deep.equal(
          before?.plan?.laterMigrations?.map(moveOf),
        );
        expect(tasks(world)).to.deep.equal([]);
      });
    }

    if (!release.situations.maintained) return;
    it('drains and reboots the node that a maintenance has left, and no other', async () => {
      await open('maintained');
      const { status } = await read<StoredMaintenance>(NODE_MAINTENANCES, 'kernel');
      const left = (status?.nodes ?? []).filter(({ state }) => state !== 'Done');
      await world.pass(30 * MINUTE, () => reboots(world).length > 0);
      const guests = world.simulator.cluster.guests();

      expect(left.map(({ state }) => state)).to.deep.equal(['Draining']);
      expect(reboots(world)).to.deep.equal(left.map(({ name }) => `/nodes/${name}/status`));
      expect(guests.filter(({ node }) => left.some(({ name }) => name === node))).to.deep.equal([]);
      await expectReadyAsBefore();
    });

    if (!release.situations.kept) return;
    it('executes a kept relief in its window, although the load has ended @extended', async () => {
      const { status } = await open('kept');
      const kept = (status?.plan?.migrations ?? []).map((move) => `${moveOf(move)} OK`);
      await world.pass(15 * MINUTE, () => kept.every((move) => tasks(world).includes(move)));

      expect(status?.plan?.keptUntil).to.be.a('string');
      expect(tasks(world)).to.deep.equal(kept).and.not.deep.equal([]);
      await expectReadyAsBefore();
    });
  });
}

interface Move {
  readonly vmid?: number | undefined;
  readonly source?: string | undefined;
  readonly target?: string | undefined;
}

function moveOf({ vmid, source, target }: Move): string {
  return `${vmid} ${source} ${target}`;
}

/** Every migration as `101 pve1 pve2 OK`. */
function tasks({ simulator }: StoredWorld): readonly string[] {
  const migrations = simulator.cluster.tasks().filter(({ source }) => source !== undefined);
  return migrations.map((task) => `${moveOf(task)} ${task.exitStatus ?? 'running'}`);
}

function reboots({ simulator }: StoredWorld): readonly string[] {
  const posts = simulator.requests().filter(({ method }) => method === 'POST');
  return posts.map(({ path }) => path).filter((path) => path.endsWith('/status'));
}
