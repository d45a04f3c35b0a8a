// @extended: It is slow.
import { expect } from 'chai';
import { type Cluster, requiredMemoryBytes } from '../../../../src/balancing/model/cluster.ts';
import type { GuestExamination } from '../../../../src/balancing/model/guest-examination.ts';
import type { BalanceSettings } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { OperatorError } from '../../../../src/lib/errors.ts';
import { planAndExamine, unlimitedBudget } from '../../../../src/migrations/plan/examined-plan.ts';
import {
  cluster,
  examined,
  gib,
  guest,
  NO_HARDWARE_NEEDS,
  node,
  settings,
  volume,
} from '../../../support/balancing/cluster-model.ts';
import { timeoutAfter } from '../../../support/balancing/counted-time.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';
import { operatorError } from '../../../support/proxmox-api/proxmox-client.ts';

/** pve1 is heavy; of its guests 101 is the lightest, then 102, 103, 104. */
const model = cluster({
  nodes: [node('pve1', { load: 13 }), node('pve2'), node('pve3')],
  guests: [101, 102, 103, 104].map((vmid, index) => guest(vmid, 'pve1', { memoryBytes: gib(1 + index / 4) })),
});

const planned = async (state: Cluster) => makePlan(state, settings());

async function evaluated(
  findings: Readonly<Record<number, GuestExamination>>,
  wanted: BalanceSettings = settings(),
  budget = unlimitedBudget(),
) {
  const looked: number[] = [];
  let plans = 0;
  const look = async ({ vmid }: { readonly vmid: number }) => {
    looked.push(vmid);
    return findings[vmid] ?? examined();
  };
  const plan = await planAndExamine({
    cluster: model,
    examine: look,
    compute: async (state) => {
      plans += 1;
      return makePlan(state, wanted);
    },
    settings: wanted,
    budget,
  });
  return { plan, plans, looked, moves: plan.migrations.map(({ vmid, target }) => `${vmid} ${target}`) };
}

describe('planning', () => {
  it('examines the configuration of only those guests that the plan would move', async () => {
    const { moves, looked } = await evaluated({});
    expect(moves).to.deep.equal(['101 pve2']);
    expect(looked).to.deep.equal([101]);
  });

  it('picks another guest if examining the first choice shows that it cannot move, and records why', async () => {
    const { plan, moves, looked } = await evaluated({
      101: examined({ devices: ['usb0'] }),
      102: { kind: 'Unread', detail: 'timed out' },
    });
    expect(moves).to.deep.equal(['103 pve2']);
    expect(looked).to.deep.equal([101, 102, 103]);
    expect(plan.skipped.map(({ vmid, block }) => [vmid, block])).to.deep.equal([
      [101, 'Passthrough'],
      [102, 'NotExamined'],
    ]);
  });

  it('picks another target if Proxmox refuses the first choice', async () => {
    const refusals = [{ node: 'pve2', reasons: ['its storage is missing'] }];
    const { moves, looked } = await evaluated({ 101: examined({ refusals }) });
    expect(moves).to.deep.equal(['101 pve3']);
    expect(looked).to.deep.equal([101]);
  });

  it('runs the planner again only if examining a guest reveals something that affects the plan', async () => {
    const elsewhere = examined({ refusals: [{ node: 'pve3', reasons: ['its storage is missing'] }] });
    expect(await evaluated({ 101: elsewhere })).to.include({ plans: 1 });
    const copied = examined({ volumes: [volume({ local: true })] });
    expect(await evaluated({ 101: copied }, settings({ localDisks: true }))).to.include({ plans: 2 });
    const huge = examined({ needs: { ...NO_HARDWARE_NEEDS, hugepages: 'Any' } });
    expect(await evaluated({ 101: huge })).to.include({ plans: 2 });
  });

  it('also examines VMs that may use hugepages, so that the plan counts their full memory', async () => {
    const idle = { memoryBytes: gib(0.5), memoryHostBytes: gib(0.5), memoryMaxBytes: gib(96) };
    const needs = { ...NO_HARDWARE_NEEDS, hugepages: 'Any' as const };
    const hidden = cluster({ ...model, guests: [...model.guests, guest(200, 'pve2', idle)] });
    const looked: number[] = [];
    const seen: Cluster[] = [];
    await planAndExamine({
      cluster: hidden,
      budget: unlimitedBudget(),
      examine: async ({ vmid }) => {
        looked.push(vmid);
        return examined({ needs });
      },
      compute: async (state) => {
        seen.push(state);
        return planned(cluster({ nodes: state.nodes }));
      },
      settings: settings(),
    });
    expect(looked).to.deep.equal([200]);
    expect(requiredMemoryBytes(seen[0]?.guests.find(({ vmid }) => vmid === 200) ?? guest(0, ''))).to.equal(
      gib(96),
    );
  });

  it('plans once if the budget allows exactly the one guest that moves @core', async () => {
    const { plans, moves } = await evaluated({}, settings(), { maxGuests: 1, carriedOver: new Map() });
    expect({ plans, moves }).to.deep.equal({ plans: 1, moves: ['101 pve2'] });
  });

  it('examines at most 100 guests, reports the rest with the reason NotExamined, and continues with them next time', async () => {
    const crowd = cluster({
      nodes: [node('pve1', { load: 13 }), node('pve2'), node('pve3')],
      guests: Array.from({ length: 250 }, (_, index) => guest(100 + index, 'pve1', { memoryBytes: gib(1) })),
    });
    const carriedOver = new Map<number, GuestExamination>();
    async function look() {
      const looked: number[] = [];
      const examine = async ({ vmid }: { readonly vmid: number }) => {
        looked.push(vmid);
        return vmid < 320 ? examined({ devices: ['hostpci0'] }) : examined();
      };
      const plan = await planAndExamine({
        cluster: crowd,
        examine,
        compute: planned,
        settings: settings(),
        budget: { maxGuests: 100, carriedOver },
      });
      const later = plan.skipped.filter(({ block }) => block === 'NotExamined');
      return { looked: looked.length, later: later.length, moves: plan.migrations.map(({ vmid }) => vmid) };
    }
    expect(await look()).to.deep.equal({ looked: 100, later: 150, moves: [] });
    expect(await look()).to.deep.equal({ looked: 100, later: 50, moves: [] });
    expect(await look()).to.deep.equal({ looked: 50, later: 0, moves: [320] });
    // From the beginning again.
    expect(carriedOver.size).to.equal(0);
    expect((await look()).looked).to.equal(100);
  });

  it('ends with an empty plan and the reason if Proxmox refuses every guest', async () => {
    const locked: GuestExamination = { kind: 'Refused', detail: 'VM is locked (backup)' };
    const { plan, moves } = await evaluated({ 101: locked, 102: locked, 103: locked, 104: locked });
    expect(moves).to.deep.equal([]);
    expect(plan.skipped.map(({ vmid }) => vmid)).to.deep.equal([101, 102, 103, 104]);
    expect(plan.result.kind).to.equal('Exhausted');
    expect(plan.skipped.map(({ reason }) => reason)).to.deep.equal(
      Array(4).fill('Proxmox refuses: VM is locked (backup)'),
    );
  });

  it('rethrows the error if the cluster is unreachable', async () => {
    const look = async () => {
      throw new OperatorError('Unreachable', 'nobody answers');
    };
    const failing = planAndExamine({
      budget: unlimitedBudget(),
      cluster: model,
      examine: look,
      compute: planned,
      settings: settings(),
    });
    expect((await operatorError(failing)).code).to.equal('Unreachable');
  });
});

describe('a plan for 500 guests on uneven nodes', () => {
  const names = ['pve1', 'pve2', 'pve3', 'pve4', 'pve5'];
  const guests = [180, 180, 100, 20, 20].flatMap((count, node) =>
    Array.from({ length: count }, (_, at) => vm(1_000 * (node + 1) + at, `pve${node + 1}`, 0.4)),
  );
  const onLocalDisk = examined({ volumes: [volume({ storage: 'local', local: true })] });

  async function costOf(wanted: BalanceSettings, isLocal: (vmid: number) => boolean) {
    const readNodes: string[] = [];
    let searches = 0;
    const { migrations } = await planAndExamine({
      cluster: loaded(names, guests),
      async examine({ vmid, node }) {
        readNodes.push(node);
        return isLocal(vmid) ? onLocalDisk : examined();
      },
      async compute(state) {
        searches += 1;
        // The number of searches matters here, so each may be short.
        return makePlan(state, wanted, timeoutAfter(300));
      },
      settings: wanted,
      budget: unlimitedBudget(),
    });
    return { searches, readNodes, migrations };
  }

  for (const strategy of ['Cslb', 'Optimize'] as const) {
    const wanted = { ...optimize({ maxMigrations: 5, localDisks: false }), strategy };

    it(`takes few searches with ${strategy} if all guests are on local disks`, async () => {
      const { searches, migrations } = await costOf(wanted, () => true);
      expect(migrations).to.deep.equal([]);
      expect(searches).to.be.at.most(7);
    });

    it(`reads few guests with ${strategy} if every other guest can move`, async () => {
      const { readNodes, migrations } = await costOf(wanted, (vmid) => vmid % 2 === 0);
      expect(migrations).not.to.deep.equal([]);
      expect(readNodes).to.have.length.at.most(40);
    });
  }

  it('reads ahead only on the drained node if the drain is its only goal', async () => {
    const draining = optimize({ maxMigrations: 5, localDisks: false, placement: { drainNodes: ['pve4'] } });
    const { searches, readNodes } = await costOf({ ...draining, goals: ['Drain'] }, () => true);
    expect(readNodes).to.deep.equal(Array(20).fill('pve4'));
    expect(searches).to.equal(3);
  });
});
