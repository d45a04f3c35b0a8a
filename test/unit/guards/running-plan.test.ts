import { expect } from 'chai';
import { STOPPED } from '../../../src/api/resource.ts';
import { isOperatorError } from '../../../src/lib/errors.ts';
import { createBalanceWorld } from '../../support/commands/balance-world.ts';
import {
  BALANCERS,
  type Balancer,
  byOperator,
  type OperatorBalancer,
  showOtherMaintenance,
  showOtherPolicy,
  storeWatch,
} from '../../support/guards/balancers.ts';
import {
  failingTarget,
  fullCooldowns,
  harmedGuest,
  holdByCommand,
  incidents,
  inFlight,
  lockByCommand,
  possibleHarm,
  proxmoxTime,
} from '../../support/guards/earlier-work.ts';
import {
  addGuests,
  atFirstRequest,
  BOTH,
  changeGuest,
  FIRST,
  NODE_COUNT,
  requestsOf,
  showGuest,
  showNode,
  using,
} from '../../support/guards/small-cluster.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';
import type { FakeProxmoxCluster } from '../../support/proxmox-cluster/fake-proxmox-cluster.ts';

/** Each test changes something during the first of two migrations, and looks for the request of the second. */

const SERIAL = { migration: { concurrency: { total: 1 } } };

/** An expected error ends the command, which the operator would retry. */
function unlessExpected(error: unknown): void {
  if (!isOperatorError(error)) throw error;
}

async function requestsAfter<B extends Balancer>(balancer: B, change: (balancer: B) => void, seconds = 5) {
  const { proxmox } = balancer;
  proxmox.course(101, { milliseconds: 1_000 });
  atFirstRequest(proxmox, () => change(balancer));
  await balancer.run(seconds).catch(unlessExpected);
  return requestsOf(proxmox);
}

const CHANGES_IN_PROXMOX: Readonly<Record<string, (proxmox: FakeProxmoxCluster) => void>> = {
  'the cluster loses its quorum': (proxmox) => Object.assign(proxmox, { quorate: false }),
  'the cluster fails to respond once': (proxmox) => proxmox.fail('readTask', 'DeadlineExceeded'),
  'most nodes have no statistics any more': ({ unknownNodes }) => {
    for (const node of ['pve1', 'pve4', 'pve5', 'pve6']) unknownNodes.add(node);
  },
  'a command starts to work on a node': (proxmox) => lockByCommand(proxmox, 'pve6'),
  'a command keeps the next target empty': (proxmox) => holdByCommand(proxmox, 'pve3'),
  'an admin takes a guest from the next target': (proxmox) =>
    proxmox.startForeign(301, 'pve6', { milliseconds: 500 }),
  'the next target goes offline': (proxmox) => proxmox.offline.add('pve3'),
  'the next target fills up': (proxmox) => showNode(proxmox, 'pve3', using(95)),
  'the next target loses its headroom': (proxmox) => showNode(proxmox, 'pve3', using(81)),
  'the next guest gets another task': (proxmox) => showGuest(proxmox, 201, { activeTask: 'qmclone' }),
  'the migrated guest is down': (proxmox) => changeGuest(proxmox, 101, { status: 'stopped' }),
};

for (const [name, create] of BALANCERS) {
  describe(`while it executes a plan, ${name}`, () => {
    it('requests the next migration if nothing changes', async () => {
      expect(await requestsAfter(create(SERIAL), () => undefined)).to.deep.equal(BOTH);
    });

    for (const [situation, change] of Object.entries(CHANGES_IN_PROXMOX)) {
      it(`requests no further migration if ${situation}`, async () => {
        expect(await requestsAfter(create(SERIAL), ({ proxmox }) => change(proxmox))).to.deep.equal([FIRST]);
      });
    }

    const apart = { name: 'apart', type: 'AntiAffinity', guests: { vmids: [201, 501] } };
    for (const [limit, placement, change] of [
      ['reserve', { reserve: { memory: '50%' } }, (proxmox) => showNode(proxmox, 'pve3', using(45))],
      ['rule', { rules: [apart] }, (proxmox) => changeGuest(proxmox, 501, { node: 'pve3' })],
    ] satisfies [string, object, (proxmox: FakeProxmoxCluster) => void][]) {
      it(`requests no further migration if that would now break a ${limit}`, async () => {
        const balancer = create({ ...SERIAL, placement });
        expect(await requestsAfter(balancer, ({ proxmox }) => change(proxmox))).to.deep.equal([FIRST]);
      });
    }

    for (const [user, requests] of [
      ['root@pam', BOTH],
      ['balancer@pve!operator', [FIRST]],
    ] as const) {
      it(`has ${requests.length} requests after a migration that ${user} has started elsewhere`, async () => {
        const start = ({ proxmox }: Balancer) =>
          proxmox.startForeign(601, 'pve5', { user, milliseconds: 5_000 });
        expect(await requestsAfter(create(SERIAL), start, 15)).to.deep.equal(requests);
      });
    }

    it('requests no further migration once its window has closed', async () => {
      const balancer = create({ ...SERIAL, windows: [{ schedule: '59 23 * * *', duration: '2m' }] });
      balancer.proxmox.course(101, { milliseconds: 61_000 });
      expect(await balancer.run(70)).to.deep.equal([FIRST]);
    });

    it('requests no migration whose cooldown it could not store', async () => {
      const { proxmox, remember, run } = create();
      remember({ cooldowns: fullCooldowns(proxmox, 1) });
      expect(await run(1)).to.deep.equal([FIRST]);
    });

    it('sends a second guest to a node only after the first has run there for a minute', async () => {
      const { proxmox, run } = create({
        strategy: 'Optimize',
        exclusions: { nodes: ['pve1', 'pve2', 'pve5', 'pve6'] },
        placement: { drainNodes: ['pve3'] },
        migration: { concurrency: { total: 2, perNode: 2 } },
      });
      proxmox.addGuest(302, 'pve3');
      expect(await run(50)).to.have.lengthOf(1);
      expect(await run(70)).to.have.members(['301 pve3 pve4', '302 pve3 pve4']);
    });
  });
}

const CHANGES_IN_KUBERNETES: Readonly<Record<string, (balancer: OperatorBalancer) => void>> = {
  'the policy is suspended': ({ world }) => world.apply('lab', { spec: { ...SERIAL, suspend: true } }),
  'a user stops the policy': ({ world }) => world.apply('lab', { annotations: { [STOPPED]: 'now' } }),
  'the spec changes': ({ world }) => world.apply('lab', { spec: { ...SERIAL, maxMigrations: 4 } }),
  'the policy is being deleted': ({ world }) => world.markDeleted(),
  'the policy is gone': ({ world }) => world.remove(),
  'the status is wiped': ({ world }) => world.wipeStatus(),
  'the PveCluster points to another cluster': ({ world }) =>
    world.setCluster({ ...world.readyCluster(), identity: 'other' }),
  'the PveCluster is being deleted': ({ world }) =>
    world.putCluster('lab', { deletionTimestamp: '2026-01-01T00:00:00Z' }),
  'its leadership is uncertain': ({ world }) =>
    Object.assign(world, { leadership: { isCertain: () => false } }),
  'a NodeMaintenance is about to work on a node': ({ world }) =>
    world.maintain({ action: 'Drain', nodes: ['pve6'] }),
  'a guest is listed as harmed': ({ world, proxmox }) => storeWatch(world, harmedGuest(proxmox)),
  'a guest may have been harmed': ({ world, proxmox }) => storeWatch(world, possibleHarm(proxmox)),
  'the next target has harmed two guests': ({ world, proxmox }) =>
    storeWatch(world, incidents(proxmox, 'pve3')),
  'another policy lists the next target as failing': ({ world, proxmox }) =>
    showOtherPolicy(world, failingTarget(proxmox, 'pve3')),
  'a maintenance lists the next target as failing': ({ world, proxmox }) =>
    showOtherMaintenance(world, failingTarget(proxmox, 'pve3')),
  'a migration of a maintenance uses up the limit': ({ world, proxmox }) =>
    showOtherMaintenance(world, { migrations: [inFlight(proxmox)] }),
  'its own status lists the next target as failing': ({ world, proxmox }) =>
    world.editStatus('lab', (status) => ({ ...status, ...failingTarget(proxmox, 'pve3') })),
  'a maintenance records that the next guest is tied to another node': ({ world }) =>
    world.editStatus('lab', (status) => ({
      ...status,
      displaced: [{ vmid: 201, home: 'pve6', ties: ['BackupJob'], maintenanceUid: 'deleted' }],
    })),
  'a migration of another policy uses up the limit': ({ world, proxmox }) =>
    showOtherPolicy(world, { migrations: [inFlight(proxmox)] }),
};

describe('while it executes a plan, the operator also', () => {
  for (const [situation, change] of Object.entries(CHANGES_IN_KUBERNETES)) {
    it(`requests no further migration if ${situation}`, async () => {
      expect(await requestsAfter(byOperator(SERIAL), change)).to.deep.equal([FIRST]);
    });
  }

  it('does not take up its plan again if it is suspended for a moment', async () => {
    const { world, run } = byOperator(SERIAL);
    for (const suspend of [false, true, false]) {
      world.apply('lab', { spec: { ...SERIAL, suspend } });
      await run(1);
    }
    expect(await run(22)).to.deep.equal([FIRST]);
  });

  it('does not read the next guest if the inventory already rules its migration out', async () => {
    const balancer = byOperator(SERIAL);
    expect(
      await requestsAfter(balancer, ({ proxmox }) => showNode(proxmox, 'pve3', using(95))),
    ).to.deep.equal([FIRST]);
    const { calls } = balancer.proxmox;
    expect(calls.slice(calls.indexOf('startMigration'))).to.not.include('examineGuest');
  });

  it('does not check the next guest once it is suspended', async () => {
    const balancer = byOperator();
    expect(
      await requestsAfter(balancer, ({ world }) => world.apply('lab', { spec: { suspend: true } }), 0.5),
    ).to.deep.equal([FIRST]);
    const { calls } = balancer.proxmox;
    expect(calls.slice(calls.indexOf('startMigration'))).to.not.include('examineGuest');
  });

  for (const [situation, traits, requests] of [
    ['concerns neither the next guest nor its target', {}, BOTH],
    ['is overdue', { state: 'Overdue' }, [FIRST]],
    ['moves the next guest', { vmid: 201 }, [FIRST]],
    ['takes a little memory on the next target', { vmid: 999, target: 'pve3', memory: '1Gi' }, BOTH],
    ['will fill the next target', { vmid: 999, target: 'pve3', memory: '90Gi' }, [FIRST]],
  ] as const) {
    it(`has ${requests.length} requests if a migration of another policy ${situation}`, async () => {
      const balancer = byOperator({ migration: { concurrency: { total: 2, perNode: 2 } } });
      const time = proxmoxTime(balancer.proxmox, 0);
      balancer.remember({}, { provenNodes: [{ name: 'pve3', type: 'qemu', time }] });
      // This migration keeps the second of the plan from starting with the first.
      balancer.proxmox.startForeign(501, 'pve6', { milliseconds: 1_000, moves: false });
      const change = ({ world, proxmox }: OperatorBalancer) =>
        showOtherPolicy(world, { migrations: [inFlight(proxmox, traits)] });
      expect(await requestsAfter(balancer, change)).to.deep.equal(requests);
    });
  }
});

describe('while it executes a plan, cslb balance also', () => {
  const hasStarted = (proxmox: FakeProxmoxCluster) => proxmox.requests.length > 0;
  for (const [situation, options] of [
    ['with --no-wait', () => ({ wait: false })],
    [
      'if the shared policy changes',
      (proxmox: FakeProxmoxCluster) => ({
        checkPolicy: () => (hasStarted(proxmox) ? 'it has changed' : undefined),
      }),
    ],
    [
      'if it may have lost its lock',
      (proxmox: FakeProxmoxCluster) => ({ leadership: { isCertain: () => !hasStarted(proxmox) } }),
    ],
  ] as const) {
    it(`requests no further migration ${situation}`, async () => {
      const { proxmox, run } = createBalanceWorld({ policy: policySpec(SERIAL), emptyNodes: NODE_COUNT });
      addGuests(proxmox);
      proxmox.course(101, { milliseconds: 1_000 });
      await run({ killedAfterMs: 5_000, ...options(proxmox) }).catch(unlessExpected);
      expect(requestsOf(proxmox)).to.deep.equal([FIRST]);
    });
  }
});
