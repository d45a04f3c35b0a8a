import { expect } from 'chai';
import { whyNoLongerPossible } from '../../../../src/balancing/constraints/recheck.ts';
import { withStats } from '../../../../src/balancing/model/cluster.ts';
import { preflightSettings } from '../../../../src/balancing/review/preflight-settings.ts';
import { createRandom } from '../../../../src/lib/random.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

function controlPlane(vmid: number, memoryGib: number, busyCpus = 0, cluster = '') {
  const kubernetesNode = { name: `cp-${vmid}`, cluster, isControlPlane: true, groups: ['control-plane'] };
  return vm(vmid, memoryGib, busyCpus, { kubernetesNode });
}

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`control-plane VMs under ${strategy}`, () => {
    const spec = { strategy };
    const uneven = [ballast(100, 60), controlPlane(101, 20), ballast(200, 20)];

    it('do not join each other for balance, and the plan says why', () => {
      const { moves, plan } = planWith(steadyNodes([...uneven, controlPlane(201, 4)]), spec);
      expect(moves).to.deep.equal([]);
      expect(plan.skipped.find(({ vmid }) => vmid === 101)).to.include({
        block: 'JoinsControlPlane',
        reason: 'it would share pve2 with guest 201, another control-plane node of its Kubernetes cluster',
      });
    });

    it('may join the control plane of another Kubernetes cluster', () => {
      expect(planWith(steadyNodes([...uneven, controlPlane(201, 4, 0, 'blue')]), spec).moves).to.deep.equal([
        '101 pve2',
      ]);
    });

    it('do not join a VM that is unreadable, or on its way to the target', () => {
      const unreadable = [{ ...controlPlane(201, 4), detail: 'no stats' }];
      expect(planWith(steadyNodes(uneven, { unreadable }), spec).moves).to.deep.equal([]);
      const incoming = [{ vmid: 102, node: 'pve2', bytes: 1 }];
      const leaving = { ...controlPlane(102, 1), lock: 'migrate' };
      expect(planWith(steadyNodes([...uneven, leaving], { incoming }), spec).moves).to.deep.equal([]);
    });

    it('do not meet on an empty node within one plan', () => {
      const guests = [
        ballast(100, 60),
        controlPlane(101, 20),
        ballast(200, 60),
        controlPlane(201, 20),
        ballast(300, 1),
      ];
      expect(planWith(steadyNodes(guests), spec).moves).to.have.lengthOf(1);
    });

    it('do not join each other to relieve CPU', () => {
      const guests = [ballast(100, 40, 20), controlPlane(101, 4, 12), ballast(200, 40), controlPlane(201, 4)];
      expect(planWith(steadyNodes(guests), spec).moves).to.deep.equal([]);
    });

    it('join each other off a node above relieveAbove.memory only if no other guest relieves it', () => {
      const guests = [ballast(100, 80), controlPlane(101, 5), ballast(200, 70), controlPlane(201, 4)];
      expect(planWith(steadyNodes([...guests, vm(102, 10)]), spec).moves).to.deep.equal(['102 pve2']);
      const forced = planWith(steadyNodes([...guests, ballast(102, 10)]), spec);
      expect(forced.moves).to.deep.equal(['101 pve2']);
      expect(forced.plan.migrations[0]?.purpose).to.include('It would share pve2 with guest 201');
      const reasons = forced.plan.migrations.map((each) =>
        whyNoLongerPossible(each, forced.cluster, preflightSettings(forced)),
      );
      expect(reasons).to.deep.equal([undefined]);
    });

    it('wait for another guest that is busy with a task, unless their node is above 96 % memory', () => {
      const busy = vm(102, 10, 0, { lock: 'snapshot', activeTask: 'qmsnapshot' });
      const others = [controlPlane(101, 5), busy, ballast(200, 70), controlPlane(201, 4)];
      expect(planWith(steadyNodes([ballast(100, 80), ...others]), spec).moves).to.deep.equal([]);
      expect(planWith(steadyNodes([ballast(100, 82), ...others]), spec).moves).to.deep.equal(['101 pve2']);
    });

    it('do not join each other for memory that may be a ZFS cache on Proxmox VE 8', () => {
      const even = steadyNodes([
        ballast(100, 50),
        controlPlane(101, 5),
        ballast(200, 50),
        controlPlane(201, 5),
      ]);
      const cached = withStats(even, ({ name }) => ({
        pveVersion: '8.4.1',
        ...(name === 'pve1' && { memoryUsedBytes: 95 * 2 ** 30 }),
      }));
      expect(planWith(cached, spec).moves).to.deep.equal([]);
      expect(planWith(cached, { ...spec, load: { zfsCache: '1Mi' } }).moves).to.deep.equal(['101 pve2']);
    });

    it('fail the preflight check if another has come to the target since the plan', () => {
      const planned = planWith(steadyNodes(uneven), spec);
      const later = steadyNodes([...uneven, controlPlane(201, 4)]);
      const [reason] = planned.plan.migrations.map((each) =>
        whyNoLongerPossible(each, later, preflightSettings(planned)),
      );
      expect(reason).to.include('it would share pve2 with guest 201');
    });

    it('share no node at any step of the plans for random clusters @extended', () => {
      let movedCount = 0;
      for (let seed = 1; seed <= 60; seed += 1) {
        const random = createRandom(seed);
        const guests = [100, 200, 300, 400].flatMap((first) => [
          ballast(first, 50 * random(), 10 * random()),
          vm(first + 2, 1 + 19 * random(), 10 * random()),
          ...(first < 400 ? [controlPlane(first + 1, 1 + 19 * random(), 12 * random())] : []),
        ]);
        const hosts = new Map(
          guests.filter((each) => each.kubernetesNode).map(({ vmid, node }) => [vmid, node]),
        );
        for (const { vmid, target } of planWith(steadyNodes(guests), spec).plan.migrations) {
          if (!hosts.has(vmid)) continue;
          movedCount += 1;
          expect(new Set(hosts.set(vmid, target).values()).size, `seed ${seed}`).to.equal(3);
        }
      }
      expect(movedCount).to.be.above(3);
    });
  });
}

describe('control-plane VMs that have to share a node', () => {
  const pair = steadyNodes([controlPlane(101, 4), controlPlane(201, 5)]);
  const PLACEMENTS = {
    'a drain': { drainNodes: ['pve1'] },
    'a required Pin': { rules: [{ name: 'r', type: 'Pin', guests: { vmids: [101] }, nodes: ['pve2'] }] },
    'a required Affinity': { rules: [{ name: 'r', type: 'Affinity', guests: { vmids: [101, 201] } }] },
    'a preferred Affinity': {
      rules: [{ name: 'r', type: 'Affinity', enforcement: 'Preferred', guests: { vmids: [101, 201] } }],
    },
  };
  for (const [need, placement] of Object.entries(PLACEMENTS)) {
    it(`are brought together for ${need}, and pass the preflight check`, () => {
      const planned = planWith(pair, { strategy: 'Optimize', placement });
      expect(planned.moves).to.deep.equal(['101 pve2']);
      expect(
        planned.plan.migrations.map((each) => whyNoLongerPossible(each, pair, preflightSettings(planned))),
      ).to.deep.equal([undefined]);
    });
  }

  it('are brought together if only that makes room for a drain', () => {
    const guests = [
      vm(101, 40),
      ballast(200, 45),
      controlPlane(201, 20),
      ballast(300, 64),
      controlPlane(301, 4),
    ];
    const { moves } = planWith(steadyNodes(guests), {
      strategy: 'Optimize',
      placement: { drainNodes: ['pve1'] },
    });
    expect(moves).to.deep.equal(['201 pve3', '101 pve2']);
  });
});
