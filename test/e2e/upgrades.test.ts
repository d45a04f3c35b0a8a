import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import { fieldsOf } from '../../src/lib/fields.ts';
import type { StoredPolicy } from '../../src/resources/kinds.ts';
import { conditionOf, stateOf } from '../support/lab/lab-objects.ts';
import { searchUnless } from '../support/properties/searches.ts';
import { editing } from '../support/released/edit-situation.ts';
import { withFullHistory } from '../support/released/full-history.ts';
import {
  LAST_RELEASE,
  readReleases,
  releaseTag,
  type Situation,
} from '../support/released/release-folder.ts';
import { moveOf, type UpgradeLab, upgradeLabs } from '../support/released/upgrade-lab.ts';

const MINUTE = 60_000;

/** Real use is within the recorded tolerance. With a lower one, only the resting guest may be left to move. */
const withLowerTolerance = editing('BalancePolicy', (policy) => ({
  ...policy,
  spec: { ...policy.spec, tolerance: '18%', exclusions: { vmids: [102, 103, 201] } },
}));

/** A GitOps tool has created the policy again, without its status and the annotations of the stop. */
const withRecreatedPolicy = editing('BalancePolicy', ({ status: _, metadata, ...policy }) => {
  const kept = Object.entries(metadata.annotations ?? {}).filter(([key]) => key.startsWith('argocd'));
  return { ...policy, metadata: { ...metadata, uid: randomUUID(), annotations: Object.fromEntries(kept) } };
});

/** CI upgrades from the last release, and from each release that first stored a format. */
const RELEASES_IN_CI = ['7f9d7f4', '0ecce1a', '1905cd4', '23be6e9', 'af43b06', LAST_RELEASE];
/** Of these slow situations, CI leaves out the recordings whose statuses have no further field. */
const REPEATED_SITUATIONS: Readonly<Record<string, readonly string[]>> = {
  migrating: ['0ecce1a', '1905cd4', '23be6e9'],
  maintained: ['1905cd4', '23be6e9'],
};

for (const release of readReleases()) {
  const tier = releaseTag(release.name) + searchUnless(RELEASES_IN_CI.includes(release.name));
  describe(`an upgrade from ${release.name}${tier}`, () => {
    const openLab = upgradeLabs();
    let world: UpgradeLab;
    /** The PveCluster's `Ready` condition before the upgrade. */
    let ready: string;
    const untested = new Set(
      Object.keys(release.situations).filter((name) => release.situations[name]?.objects),
    );

    /** Declares the test of a situation, if the release has recorded it. */
    function given(
      name: string,
      title: string,
      test: (before: StoredPolicy) => Promise<void>,
      change?: (situation: Situation) => Situation,
    ): void {
      if (!untested.delete(name)) return;
      const isRepeated = REPEATED_SITUATIONS[name]?.includes(release.name);
      it(title + searchUnless(!isRepeated), async () => {
        world = await openLab(release, name, change);
        await expectWholeStatuses();
        ready = await readiness();
        const before = await world.policy();
        world.startOperator();
        await test(before);
        await expectReadyAsBefore();
      });
    }

    /** Asserts that today's CRDs hide no field of a stored status. */
    async function expectWholeStatuses(): Promise<void> {
      for (const stored of world.storedObjects.filter((object) => 'status' in object)) {
        const { api } = world.controlPlane;
        const path = await api.pathOf(stored.apiVersion, stored.kind, world.namespace);
        const served = await api.call({ method: 'GET', path: `${path}/${stored.metadata.name}` });
        expect(fieldsOf(served).status).to.deep.equal(stored.status);
      }
    }

    async function readiness(): Promise<string> {
      const cluster = await world.cluster();
      return `${stateOf(cluster, 'Ready')} since ${conditionOf(cluster, 'Ready')?.lastTransitionTime}`;
    }

    /** Asserts that the current operator has probed the cluster, and that `Ready` is unchanged. */
    async function expectReadyAsBefore(): Promise<void> {
      expect(world.simulator.requests().map(({ path }) => path)).to.include('/access/permissions');
      expect(ready).to.match(/^True /);
      expect(await readiness()).to.equal(ready);
    }

    const movesOf = ({ status }: StoredPolicy) =>
      (status?.plan?.migrations ?? []).map((move) => `${moveOf(move)} OK`);
    const hasMade = (moves: readonly string[]) => () => moves.every((move) => world.tasks().includes(move));

    given(
      'migrating',
      'follows a migration to its end, and records it in a full history',
      async (before) => {
        const [inFlight] = before.status?.migrations ?? [];
        await world.pass(10 * MINUTE, () => world.tasks().every((task) => !task.endsWith('running')));
        await world.pass(MINUTE);
        const { status } = await world.policy();

        expect(world.tasks()).to.deep.equal([`${inFlight && moveOf(inFlight)} OK`]);
        expect(status?.migrations ?? []).to.deep.equal([]);
        expect(status?.history?.[0]).to.include({ vmid: inFlight?.vmid, outcome: 'Succeeded' });
      },
      (situation) => withFullHistory(situation, release.crds),
    );

    given('approved', 'executes a plan that was approved before @extended', async (before) => {
      await world.pass(10 * MINUTE, hasMade(movesOf(before)));

      expect(world.tasks()).to.deep.equal(movesOf(before)).and.not.deep.equal([]);
    });

    given(
      'resting',
      "preserves the guests' cooldowns @extended",
      async (before) => {
        // On the recorded targets, the resting guest would only shift the load.
        for (const vmid of [301, 401]) world.simulator.control.setDemand(vmid, { memory: 2 ** 29 });
        await world.pass(7 * MINUTE);
        const policy = await world.policy();

        expect(policy.status?.lastEvaluationTime).not.to.equal(before.status?.lastEvaluationTime);
        expect(stateOf(policy, 'Ready')).to.equal('True CoolingDown');
        expect(world.tasks()).to.deep.equal([]);
      },
      withLowerTolerance,
    );

    given(
      'waiting',
      'keeps the ID of a plan that awaits approval, renews its figures, and executes it once approved @extended',
      async (before) => {
        const { id, predictedImbalance } = before.status?.plan ?? {};
        world.simulator.control.setDemand(401, { memory: 7.5 * 2 ** 30 });
        await world.pass(2 * MINUTE);
        const { status } = await world.policy();
        await world.kubectl('annotate', 'bpol', 'lab', `pve-cslb.io/approve=${id}`);
        await world.pass(15 * MINUTE, hasMade(movesOf(before)));

        expect(status?.plan?.id).to.equal(id);
        expect(status?.plan?.predictedImbalance).to.be.a('string').and.not.equal(predictedImbalance);
        expect(world.tasks()).to.deep.equal(movesOf(before)).and.have.length.above(1);
      },
    );

    given(
      'forecast',
      "opens a dry run's forecast, and makes the same forecast again @extended",
      async ({ status: before }) => {
        await world.pass(2 * MINUTE);
        const { status } = await world.policy();

        expect(before?.plan?.laterPrediction?.migrationCount).to.be.above(0);
        expect(status?.lastEvaluationTime).not.to.equal(before?.lastEvaluationTime);
        expect(status?.plan?.laterMigrations?.map(moveOf)).to.deep.equal(
          before?.plan?.laterMigrations?.map(moveOf),
        );
        expect(world.tasks()).to.deep.equal([]);
      },
    );

    given(
      'maintained',
      'drains and reboots the node that a maintenance has left, and no other @extended',
      async () => {
        const { status } = await world.maintenance();
        const left = (status?.nodes ?? []).filter(({ state }) => state !== 'Done');
        await world.pass(30 * MINUTE, () => world.reboots().length > 0);
        const guests = world.simulator.cluster.guests();

        expect(left.map(({ state }) => state)).to.deep.equal(['Draining']);
        expect(world.reboots()).to.deep.equal(left.map(({ name }) => name));
        expect(guests.filter(({ node }) => left.some(({ name }) => name === node))).to.deep.equal([]);

        await world.pass(90 * MINUTE, () =>
          world.simulator.cluster.guests().some(({ node }) => node === 'pve3'),
        );
        await world.pass(20 * MINUTE);
        expect(stateOf(await world.maintenance(), 'Complete')).to.equal('True Complete');
      },
    );

    given(
      'returning',
      'brings the guests of a rebooted node home, without a second reboot @extended',
      async () => {
        const guestsAtHome = () => world.simulator.cluster.guests().filter(({ node }) => node === 'pve3');
        const { homes = [] } = (await world.maintenance()).status ?? {};
        expect(guestsAtHome()).to.deep.equal([]);
        await world.pass(30 * MINUTE, () => guestsAtHome().length > 0);
        await world.pass(5 * MINUTE);

        expect(guestsAtHome().map(({ vmid }) => vmid)).to.have.members(homes.flatMap(({ guests }) => guests));
        expect(stateOf(await world.maintenance(), 'Complete')).to.equal('True Complete');
        expect(world.reboots()).to.deep.equal([]);
      },
    );

    given('rebooted', 'keeps a reboot complete that has left guests away, and moves nothing', async () => {
      expect((await world.maintenance()).status?.homes).to.not.be.empty;
      await world.pass(30 * MINUTE);

      expect(stateOf(await world.maintenance(), 'Complete')).to.equal('True Complete');
      expect([world.tasks(), world.reboots()]).to.deep.equal([[], []]);
    });

    given(
      'kept',
      'executes a kept relief in its window, although the load has ended @extended',
      async (before) => {
        await world.pass(15 * MINUTE, hasMade(movesOf(before)));

        expect(before.status?.plan?.keptUntil).to.be.a('string');
        expect(world.tasks()).to.deep.equal(movesOf(before)).and.not.deep.equal([]);
      },
    );

    given(
      'harmed',
      'stays stalled for a harmed guest, until the guest runs again @extended',
      async (before) => {
        world.simulator.control.setGuestStatus(101, 'paused');
        await world.pass(3 * MINUTE);
        const stalled = await world.policy();
        world.simulator.control.setGuestStatus(101, 'running');
        await world.pass(3 * MINUTE);

        expect(stalled.status?.lastEvaluationTime).not.to.equal(before.status?.lastEvaluationTime);
        expect(stateOf(stalled, 'Stalled')).to.equal('True GuestHarmed');
        expect(stalled.status?.history?.map(({ id }) => id)).to.deep.equal(
          before.status?.history?.map(({ id }) => id),
        );
        expect(conditionOf(await world.policy(), 'Ready')).to.include({ status: 'True' });
      },
    );

    given('gated', 'waits at a gate, and reboots the node once that gate is passed @extended', async () => {
      const { status } = await world.maintenance();
      await world.pass(3 * MINUTE);
      const early = world.reboots();
      await world.kubectl('annotate', 'nmaint', 'kernel', `pve-cslb.io/pass-gate=${status?.gate?.id}`);
      await world.pass(10 * MINUTE, () => world.reboots().length > 0);

      expect([early, world.reboots()]).to.deep.equal([[], ['pve3']]);
    });

    given(
      'stopped',
      'keeps a recreated policy stopped, until a user resumes it @extended',
      async () => {
        await world.pass(5 * MINUTE);
        const early = world.tasks();
        await world.kubectl('annotate', 'bpol', 'lab', 'pve-cslb.io/resumed=true');
        await world.pass(10 * MINUTE, () => world.tasks().length > 0);

        expect(early).to.deep.equal([]);
        expect(world.tasks()[0]).to.match(/^101 pve1 /);
      },
      withRecreatedPolicy,
    );

    if (untested.size > 0) throw new Error(`No test gives ${[...untested].join(', ')} to an operator.`);
  });
}
