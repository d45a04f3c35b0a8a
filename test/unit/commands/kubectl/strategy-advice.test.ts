// @extended: It is slow.
import { expect } from 'chai';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createRandom } from '../../../../src/lib/random.ts';
import { viewCluster } from '../../../../src/presentation/view-cluster.ts';
import type { StoredPolicy } from '../../../../src/resources/kinds.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { type PolicyServer, startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { reportWith } from '../../../support/policies/cluster-states.ts';
import { demoPolicy } from '../../../support/policies/demo-policy.ts';
import { conditionOf, history, messageOf } from '../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const GIB = 2 ** 30;
const PATCH = `bpol lab --type merge --patch '{"spec":{"strategy":"Optimize"}}'`;

/** Returns a world with a node for each list of guest sizes, in GiB. Every guest uses the same CPU time. */
function worldWith(...nodes: readonly (readonly number[])[]): PolicyWorld {
  const world = createPolicyWorld(nodes.length, 0);
  for (const [node, sizes] of nodes.entries()) {
    for (const [index, size] of sizes.entries())
      world.proxmox.addGuest(100 * (node + 1) + index, `pve${node + 1}`, { memoryBytes: size * GIB });
  }
  return world;
}

const times = (count: number, size: number) => Array<number>(count).fill(size);

async function evaluated(world: PolicyWorld, spec: object = {}): Promise<PolicyWorld> {
  world.apply('lab', { spec });
  await world.run(11 * MINUTE);
  return world;
}

/** Any single migration would make these nodes less even. */
const twoNodes = () => worldWith([30, 30], [17, 17]);
/** Memory is at 83, 70 and 35 %, and CPU at 41, 66 and 78 %. */
const lopsided = () => worldWith(times(3, 26), times(5, 13), times(6, 5));
const LOPSIDED_SPEC = { tolerance: '15%', weights: { cpu: 1, memory: 1 } };

/** Lets the memory of one guest on each of three equal nodes swing for half a day. */
async function noisy(): Promise<PolicyWorld> {
  const world = worldWith([30, 6, 6], [30, 6, 6], [30, 6, 6]);
  const random = createRandom(1);
  const swinging = [...world.proxmox.guests.values()].filter(({ vmid }) => vmid % 100 === 0);
  world.apply('lab', { spec: { tolerance: '15%' } });
  for (let step = 0; step < 144; step += 1) {
    for (const guest of swinging) guest.memoryBytes = Math.round(15 + 35 * random()) * GIB;
    await world.run(5 * MINUTE);
  }
  return world;
}

describe('a policy whose strategy Cslb lets the cluster down', () => {
  let server: PolicyServer;
  beforeEach(async () => {
    server = await startPolicyServer();
  });
  afterEach(() => server.close());

  /** Returns what `status`, `why` for a guest that may move, `why` for a locked one, and the web UI say. */
  async function shown(world: PolicyWorld, marks: Partial<StoredPolicy['metadata']> = {}) {
    const policy = {
      ...world.policy(),
      metadata: { ...demoPolicy({}).metadata, generation: world.policy().metadata.generation ?? 1, ...marks },
    };
    const guest = { type: 'qemu', node: 'pve1', name: 'web' } as const;
    server.put(
      policy,
      reportWith([
        { ...guest, vmid: 101, reason: 'NotNeeded' },
        { ...guest, vmid: 102, reason: 'Locked' },
      ]),
    );
    const clock = { ...systemClock, now: world.clock.now };
    const run = async (...args: string[]) =>
      (await runKubectlCslb(server, args, { clock })).stdout.replaceAll('\n', ' ');
    const view = viewCluster({ name: 'lab', policy, maintenances: [] }, clock.now());
    return {
      status: await run('status'),
      why: await run('why', '101'),
      whyLocked: await run('why', '102'),
      view,
    };
  }

  async function expectBlamed(world: PolicyWorld, headline: string, advice: RegExp) {
    const { status, why, whyLocked, view } = await shown(world);
    expect(view.headline).to.equal(headline);
    expect(view.indicator).not.to.equal('Good');
    expect(view.strategyAdvice?.message).to.match(advice);
    expect(view.why).not.to.include('Optimize');
    expect(status).to.include(headline).and.include(PATCH).and.match(advice);
    expect(why).to.include(PATCH).and.match(advice);
    expect(whyLocked).not.to.include('Optimize');
    expect(messageOf(world, 'Ready')).to.include('set spec.strategy: Optimize');
    expect(world.violations).to.deep.equal([]);
    return why;
  }

  it('names the strategy if only an exchange would balance two nodes', async () => {
    const world = await evaluated(twoNodes());
    const why = await expectBlamed(
      world,
      'lab is not balanced, because its strategy Cslb is stuck.',
      /Optimize would take the spread from 26 to \d+ points with 2 migrations/,
    );
    expect(why).to.include('stays on pve1: the strategy Cslb does not move it.');
  });

  it('names the strategy and the loads if CPU and memory cancel out, and still decides as before', async () => {
    const world = await evaluated(lopsided(), LOPSIDED_SPEC);
    await expectBlamed(
      world,
      'lab has uneven memory, but its strategy Cslb counts it as balanced.',
      /memory ranges from 35% to 83% and CPU from 41% to 78%\..* Optimize would take the spread from/,
    );
    expect(conditionOf(world, 'Balanced')).to.equal('True Balanced');
    expect(world.proxmox.requests).to.deep.equal([]);
  });

  it('gives no advice if memory is uneven, but no node is near a shortage', async () => {
    const world = await evaluated(worldWith(times(3, 22), times(5, 13), times(6, 5)), LOPSIDED_SPEC);
    const { status, why, view } = await shown(world);
    expect(view).to.include({ headline: 'lab is balanced.', indicator: 'Good' });
    expect(`${status} ${why} ${messageOf(world, 'Ready')}`).not.to.match(/Optimize|hides/);
  });

  it('names the strategy if uneven memory is near a lowered relieveAbove.memory', async () => {
    const spec = { ...LOPSIDED_SPEC, relieveAbove: { memory: '80%' } };
    const world = await evaluated(worldWith(times(3, 24), times(5, 13), times(6, 5)), spec);
    expect(messageOf(world, 'Ready')).to.include('hides that memory ranges from 35% to 77%');
  });

  it('takes no guest back to a node within a day, however the loads swing', async () => {
    const moves = history(await noisy());
    const returns = moves.filter(({ vmid, target, endTime }) =>
      moves.some(
        (earlier) => earlier.vmid === vmid && earlier.source === target && earlier.endTime < endTime,
      ),
    );
    expect(moves).not.to.have.lengthOf(0);
    expect(returns).to.deep.equal([]);
  });

  it('names the wait if only a guest that has left the lighter node within a day would help', async () => {
    const world = await evaluated(worldWith([50, 15], [10]), { exclusions: { vmids: [100, 200] } });
    for (const guest of world.proxmox.guests.values()) {
      if (guest.vmid !== 101) guest.memoryBytes = (guest.vmid === 100 ? 10 : 50) * GIB;
    }
    await world.run(75 * MINUTE);
    expect(history(world)).to.have.lengthOf(1);
    expect(messageOf(world, 'Ready')).to.include(
      'it came from pve1 less than a day ago, and may not move back before 2026-01-02T00:00:20Z. It may move back once those 24 hours are over.',
    );
  });

  it('does not blame the strategy if no guest can move', async () => {
    for (const [world, spec, cause] of [
      [twoNodes(), {}, 'it has disks on local storage'],
      [lopsided(), LOPSIDED_SPEC, 'Optimize finds no migration either'],
    ] as const) {
      for (const vmid of world.proxmox.guests.keys()) world.proxmox.withLocalDisks.add(vmid);
      await evaluated(world, spec);
      expect(world.policy().status?.evaluation).not.to.have.property('strategyFault');
      expect(messageOf(world, 'Ready')).to.include(cause);
    }
  });

  it('does not plan with Optimize, and says nothing of it, if memory is even', async () => {
    const world = worldWith(times(5, 10), times(5, 9), times(5, 8));
    const { planner } = world;
    const strategies = new Set<string>();
    world.planner = {
      compute(cluster, settings, request) {
        strategies.add(settings.strategy);
        return planner.compute(cluster, settings, request);
      },
    };
    const { status } = await shown(await evaluated(world));
    expect(status).to.include('lab is balanced.').and.not.include('Optimize');
    expect([...strategies]).to.deep.equal(['Cslb']);
  });

  for (const [tool, labels, change] of [
    ['Flux', { 'kustomize.toolkit.fluxcd.io/name': 'apps' }, 'spec: {strategy: Optimize}'],
    [
      'the policies chart',
      { 'app.kubernetes.io/managed-by': 'Helm', 'helm.sh/chart': 'pve-cslb-policies-0.1.0' },
      'policies: {lab: {spec: {strategy: Optimize}}} in the values of the chart',
    ],
  ] as const) {
    it(`says what to write into Git instead of a patch, if ${tool} deploys the policy`, async () => {
      const { status, why } = await shown(await evaluated(twoNodes()), { labels });
      for (const text of [status, why])
        expect(text).to.include('into Git').and.include(change).and.not.include('kubectl patch');
    });
  }

  it('withdraws the advice as soon as the policy changes', async () => {
    const { status } = await shown(await evaluated(twoNodes()), { generation: 2 });
    expect(status).not.to.include('kubectl patch');
  });
});
