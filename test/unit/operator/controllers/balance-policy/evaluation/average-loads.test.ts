import { expect } from 'chai';
import { type LoadKey, packLoads } from '../../../../../../src/balancing/load/load-history.ts';
import type { Load } from '../../../../../../src/balancing/model/cluster.ts';
import { summarizeCluster } from '../../../../../../src/presentation/cluster-headline.ts';
import { createCpuRecorder } from '../../../../../../src/proxmox/loads/cpu-recorder.ts';
import { gib } from '../../../../../support/balancing/cluster-model.ts';
import { conditionOf, messageOf } from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';
import { SKEWED_NODES } from '../../../../../support/proxmox-cluster/skewed-cluster.ts';

const MINUTE_MS = 60_000;

interface Known {
  readonly forMinutes?: number;
  /** How many minutes ago the guests became busy. */
  readonly idleUntil?: number;
}

/** A cluster in which pve1 is hot now. */
async function evaluated(spec: object, { forMinutes = 60, idleUntil = 1 }: Known = {}): Promise<PolicyWorld> {
  const world = createPolicyWorld();
  const { proxmox } = world;
  const idle = new Map<LoadKey, Load>([
    ...[...proxmox.guests.keys()].map((vmid) => [vmid, { busyCpus: 0, memoryBytes: gib(1) }] as const),
    ...SKEWED_NODES.map((node) => [node, { busyCpus: 0, memoryBytes: gib(5) }] as const),
  ]);
  const start = proxmox.now();
  const samples = [forMinutes, ...Array.from({ length: 14 }, (_, minute) => 14 - minute)]
    .filter((ago) => ago <= forMinutes && ago >= idleUntil)
    .map((ago) => packLoads(start - ago * MINUTE_MS, idle));
  proxmox.loadHistory = () => samples;
  const cpu = createCpuRecorder();
  cpu.record(samples);
  proxmox.readCpuHistory = async () => ({ series: cpu.series(samples, proxmox.now()), unread: new Set() });
  world.apply('lab', { spec: { mode: 'DryRun', tolerance: '10%', ...spec } });
  await world.run(MINUTE_MS, () => world.policy().status?.lastEvaluationTime !== undefined);
  return world;
}

function hotNode(world: PolicyWorld) {
  return world.policy().status?.nodes?.find(({ name }) => name === 'pve1');
}

describe('a policy with the strategy Optimize', () => {
  it('compares average loads, and shows the current ones beside them', async () => {
    const world = await evaluated({ strategy: 'Optimize' });

    expect(conditionOf(world, 'Balanced')).to.equal('True Balanced');
    const { cpu = '', presentCpu = '' } = hotNode(world) ?? {};
    expect(Number.parseFloat(presentCpu)).to.be.above(2 * Number.parseFloat(cpu));
  });

  it('compares current loads if configured to @extended', async () => {
    const world = await evaluated({ strategy: 'Optimize', load: { window: '0s' } });

    expect(conditionOf(world, 'Balanced')).to.equal('False Imbalanced');
    expect(hotNode(world)).not.to.have.any.keys('presentCpu', 'presentMemory');
  });

  describe('whose load history covers one minute', () => {
    const young = (spec: object) => evaluated({ strategy: 'Optimize', ...spec }, { forMinutes: 1 });

    for (const [situation, spec, reason] of [
      ['in mode Automatic', { mode: 'Automatic' }, 'Stabilizing'],
      ['in mode Approve', { mode: 'Approve' }, 'Stabilizing'],
      ['in a dry run', { mode: 'DryRun' }, 'DryRun'],
      ['while suspended', { mode: 'Automatic', suspend: true }, 'Suspended'],
    ] as const) {
      it(`stays Ready ${situation}, says what it waits for, and migrates nothing`, async () => {
        const world = await young(spec);

        expect(conditionOf(world, 'Ready')).to.equal(`True ${reason}`);
        expect(conditionOf(world, 'Balanced')).to.equal('Unknown Stabilizing');
        expect(conditionOf(world, 'DataComplete')).to.equal('True DataComplete');
        expect(messageOf(world, 'Ready')).to.include('The load history covers 1m');
        expect(world.proxmox.requests).to.deep.equal([]);
      });
    }

    it('shows the wait in the views, and lists no problem', async () => {
      const world = await young({ mode: 'Automatic' });
      const facts = { name: 'lab', policy: world.policy(), maintenances: [] };
      const { headline, why, problems } = summarizeCluster(facts, world.clock.now());

      expect(problems).to.deep.equal([]);
      expect(headline).to.include('lab is not known to be balanced.');
      expect(why).to.include('The load history covers 1m').and.include('fills by itself');
    });

    it('still reports a drain that is impossible', async () => {
      const world = await young({ placement: { drainNodes: ['pve9'] } });

      expect(conditionOf(world, 'Ready')).to.equal('False RuleConflict');
    });

    it('is not Ready if most nodes cannot be read either', async () => {
      const world = await young({ interval: '1m' });
      for (const node of SKEWED_NODES.slice(1)) world.proxmox.unknownNodes.add(node);
      await world.run(2 * MINUTE_MS);

      expect(conditionOf(world, 'Ready')).to.equal('False DataIncomplete');
    });
  });

  describe('for an imbalance of a moment ago', () => {
    const spec = { strategy: 'Optimize', mode: 'Automatic', interval: '1m', load: { window: '3m' } };

    it('makes a plan, and migrates only if it lasts', async () => {
      const world = await evaluated(spec, { idleUntil: 3 });
      expect(conditionOf(world, 'Balanced')).to.equal('False Imbalanced');
      expect(conditionOf(world, 'Ready')).to.equal('True Stabilizing');
      expect(messageOf(world, 'Ready')).to.include('Guests migrate if the imbalance lasts until');
      expect(world.policy().status?.plan?.migrations).to.not.be.empty;
      expect(world.proxmox.requests).to.deep.equal([]);

      await world.run(5 * MINUTE_MS);
      expect(world.proxmox.requests).to.not.be.empty;
    });

    it('does not keep a node from being drained @extended', async () => {
      const world = await evaluated(
        { ...spec, placement: { drainNodes: ['pve1'] }, stabilization: { window: '1h' } },
        { idleUntil: 3 },
      );
      await world.run(MINUTE_MS);

      expect(world.proxmox.requests.map(({ node }) => node)).to.include('pve1');
    });
  });
});
