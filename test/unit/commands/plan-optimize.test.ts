// @extended: It is slow.
import { expect } from 'chai';
import { formatBytes } from '../../../src/lib/bytes.ts';
import { responsesOf } from '../../support/balancing/cslb-vectors.ts';
import { createPlanFolder, type PlanFolder, runPlan, SKEWED } from '../../support/commands/plan-folder.ts';

/** A text without the breaks of its lines. */
function unwrapped(text: string): string {
  return text.replaceAll('\n', ' ');
}

describe('cslb plan', () => {
  let folder: PlanFolder;
  before(() => {
    folder = createPlanFolder();
  });
  after(() => folder.remove());

  describe('with the strategy Optimize', () => {
    let snapshot: unknown = SKEWED.snapshot;
    beforeEach(() => {
      snapshot = SKEWED.snapshot;
    });
    const optimized = (tolerance: string, placement: object, ...args: readonly string[]) => {
      const spec = {
        clusterRef: { name: 'lab' },
        mode: 'DryRun',
        strategy: 'Optimize',
        tolerance,
        placement,
      };
      const metadata = { name: 'lab' };
      const policy = { apiVersion: 'pve-cslb.io/v1alpha1', kind: 'BalancePolicy', metadata, spec };
      const files = [folder.save('snapshot.json', snapshot), folder.save('optimize.json', policy)] as const;
      return runPlan(['--snapshot', files[0], '--policy', files[1], ...args]);
    };

    it('shows spreads instead of weights in its table', async () => {
      const { code, stdout } = await optimized('20%', {});
      expect(code).to.equal(0);
      expect(stdout).to.match(/^NODE +ROLE +CPU +MEMORY +GUESTS\npve01 +Source +77\.3% +71\.8% +8$/m);
      expect(stdout.split('\n').every((line) => line.length <= 80)).to.equal(true);
      expect(unwrapped(stdout)).to.match(
        / Not balanced: imbalance 6\d\.\d% in CPU and 4\d\.\d% in memory, tolerance 20%; \d migrations? would bring it to \d+\.\d% in CPU and \d+\.\d% in memory, and more would follow in the next run\. $/,
      );
      const balanced = await optimized('100%', {});
      expect(unwrapped(balanced.stdout)).to.match(
        / Balanced: imbalance \S+ in CPU .*, tolerance 100%; nothing would be migrated\. $/,
      );
    });

    it('reports guests that HA moves along, with the memory of all', async () => {
      const responses = responsesOf(SKEWED);
      const [one, other] = responses['/cluster/resources'].filter(
        ({ type, node, status }: Record<string, unknown>) =>
          type === 'qemu' && node === 'pve01' && status === 'running',
      );
      const pair = [one, other].map(({ vmid, mem }) => {
        const state = { state: 'started', node: 'pve01' };
        return { vmid: Number(vmid), sid: `vm:${vmid}`, mem: Number(mem), state };
      });
      const [lead, companion] = pair;
      if (!lead || !companion) throw new Error('there are no two guests');
      responses['/cluster/ha/status/manager_status'] = {
        manager_status: { service_status: Object.fromEntries(pair.map(({ sid, state }) => [sid, state])) },
        quorum: { node: 'pve01', quorate: '1' },
      };
      responses['/cluster/ha/resources'] = pair.map(({ sid }) => ({ sid, type: 'vm', digest: 'a' }));
      responses['/cluster/ha/rules'] = [
        {
          ...{ rule: 'pair', type: 'resource-affinity', affinity: 'positive', order: 1, digest: 'a' },
          resources: pair.map(({ sid }) => sid).join(','),
        },
      ];
      snapshot = { responses };
      const { stdout } = await optimized('100%', { drainNodes: ['pve01'] });
      expect(stdout.replaceAll(/\s+/g, ' ')).to.contain(
        `An HA rule adds qemu/${companion.vmid} ${other.name} to this migration.`,
      );
      const json = JSON.parse(
        (await optimized('100%', { drainNodes: ['pve01'] }, '--output', 'json')).stdout,
      );
      const migration = json.migrations.find(({ vmid }: { vmid: number }) => vmid === lead.vmid);
      expect(migration.companions.map(({ vmid }: { vmid: number }) => vmid)).to.deep.equal([companion.vmid]);
      const memory = formatBytes(migration.memoryBytes + migration.companions[0].memoryBytes);
      expect(stdout).to.match(new RegExp(`qemu/${lead.vmid} .* ${memory}  [a-zA-Z]`));
    });

    it('blames no even load for a node that the cluster does not have', async () => {
      const { stdout } = await optimized('100%', { drainNodes: ['pve99'] });
      const text = unwrapped(stdout);
      expect(text).to.match(
        / Not as required: imbalance .*, tolerance 100%; no helpful migration was found\./,
      );
      expect(text).to.contain('drainNodes has nodes that are not in the cluster: pve99.');
    });

    it('reports unsatisfiable and still unmet requirements', async () => {
      const placement = {
        rules: [
          { name: 'gone', type: 'Pin', guests: { vmids: [104] }, nodes: ['pve99'] },
          { name: 'nobody', type: 'Affinity', guests: { tags: ['none-such'] } },
        ],
        drainNodes: ['pve02'],
      };
      const { stdout } = await optimized('100%', placement);
      const text = unwrapped(stdout);
      expect(text).to.contain("In placement, rule 'gone' has nodes that are not in the cluster: pve99.");
      expect(text).to.contain("In placement, rule 'nobody' matches no guest of the cluster now: none-such.");
      expect(text).to.match(
        /\d+ guests? must move because of a drain or a required rule, and the plan (takes care of that|leaves \d+ in the wrong place)\./,
      );
      expect(text).to.match(/ Not as required: imbalance .*; \d+ migrations would bring it to \S+ in CPU/);

      const json = await optimized('100%', placement, '--output', 'json');
      const report = JSON.parse(json.stdout);
      expect(report.strategy).to.equal('Optimize');
      expect(report.imbalance).to.include({ mean: null, deviation: null, tolerance: 1 });
      expect(report.imbalance.resources.map(({ name }: { name: string }) => name)).to.deep.equal([
        'cpu',
        'memory',
      ]);
      expect(report.predicted.resources).to.have.length(2);
      expect(report.nodes[0].weight).to.equal(null);
      expect(report.problems).to.deep.equal([
        { subject: "rule 'gone'", reason: 'has nodes that are not in the cluster: pve99' },
        { subject: "rule 'nobody'", reason: 'matches no guest of the cluster now: none-such' },
      ]);
      expect(report.unmet.before).to.be.above(report.unmet.after);
      expect(json.stderr).to.contain("rule 'gone'");
    });

    it('rejects a placement that contradicts itself', async () => {
      const { code, stderr } = await optimized('20%', { drainNodes: ['*'] });
      expect(code).to.equal(2);
      expect(stderr).to.contain('spec.placement.drainNodes must not match every node');
    });
  });
});
