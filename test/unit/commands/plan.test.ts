import { expect } from 'chai';
import { parse } from 'yaml';
import { responsesOf, vectorNamed } from '../../support/balancing/cslb-vectors.ts';
import {
  createPlanFolder,
  type PlanFolder,
  planPolicy,
  runPlan,
  SKEWED,
} from '../../support/commands/plan-folder.ts';

describe('cslb plan', () => {
  let folder: PlanFolder;
  before(() => {
    folder = createPlanFolder();
  });
  after(() => folder.remove());

  it('prints a table that ends with the result', async () => {
    const { code, stdout, stderr } = await folder.planOf({});
    // The length of the file's path decides where the advice is wrapped.
    const unwrapped = (text: string) =>
      text.replace(/^To let .*?\n\n/ms, (advice) => advice.replaceAll(/\s+/g, ' '));
    expect(unwrapped(stdout)).to.equal(
      unwrapped(`NODE   ROLE    SCORE    CPU  MEMORY  GUESTS
pve01  Source    280  77.3%   71.8%       8
pve02  Target    122  11.5%   24.3%       6
pve03  Target    141  21.2%   37.8%       6

GUEST     NAME    MIGRATION       MEMORY  REASON
qemu/104  vm-104  pve01 → pve02  793.8Mi  pve01 is busier than the rest.
qemu/101  vm-101  pve01 → pve02  903.1Mi  Expected in a later plan. At this
                                          step, pve01 is busier than the rest.
qemu/102  vm-102  pve01 → pve02     14Gi  Expected in a later plan. At this
                                          step, pve01 is busier than the rest.
qemu/100  vm-100  pve01 → pve02   29.7Gi  Expected in a later plan. At this
                                          step, pve01 is busier than the rest.

Strategy: Cslb. The fullest target, pve02, will use 42.0% of its memory.

Up to 12 of 20 running guests can move. 12 have not been fully checked. These
cannot:
   - ct-103 (103): it is a container and would have to restart. The same goes
     for ct-105 (105), ct-106 (106) and 4 more.
   - vm-107 (107): excluded by VMID
To let more guests move, set \`containers: Restart\` (each move restarts the container) under
\`spec.migration\` in ${folder.path}/policy.yaml. Containers on local disks
also need \`localDisks: true\`.

Not in the snapshot and assumed to be harmless: /cluster/replication.
Each guest's own configuration and preconditions were not examined and are
assumed to be harmless.

Not balanced: imbalance 47.7%, tolerance 20%; 4 migrations would bring it to
18.7%.
`),
    );
    expect([code, stderr]).to.deep.equal([0, '']);
  });

  it('says in its last line that nothing moves, and why above @extended', async () => {
    const lastLines = async (name: string, tolerance: string) => {
      const { code, stdout } = await folder.planOf(
        { snapshot: vectorNamed(name).snapshot, tolerance },
        '--exit-code',
      );
      expect(code).to.equal(0);
      return stdout.trimEnd().split('\n');
    };
    expect((await lastLines('quiet-1007', '20%')).at(-1)).to.equal(
      'Balanced: imbalance 0.6%, tolerance 20%; nothing would be migrated.',
    );
    const exhausted = await lastLines('quiet-1008', '0.5%');
    expect(exhausted.at(-1)).to.equal(
      'Not balanced: imbalance 1.6%, tolerance 0.5%; no helpful migration was found.',
    );
    expect(exhausted.slice(exhausted.lastIndexOf('', -3) + 1, -2).join(' ')).to.equal(
      'The best plan would bring the imbalance from 1.6% to 1.2%, which gains 0.4 points, less than ' +
        'stabilization.minimumGain (1.0%). Optimize would take the spread from 6 to 4 ' +
        'points with 5 migrations in its first run: ' +
        `set \`strategy: Optimize\` under \`spec\` in ${folder.path}/policy.yaml (preview it with --strategy Optimize).`,
    );
  });

  it('plans with the strategy that an option names, whatever the policy says', async () => {
    const { stdout } = await folder.planOf({}, '-o', 'json', '--strategy', 'optimize');
    expect(JSON.parse(stdout).strategy).to.equal('Optimize');
    const refused = await folder.planOf({}, '--strategy', 'Best');
    expect(refused).to.deep.include({
      code: 2,
      stderr: "cslb: --strategy must be cslb or optimize, not 'Best'.\n",
    });
  });

  it('prints JSON of the documented form, its notes on stderr', async () => {
    const { stdout, stderr } = await folder.planOf({}, '-o', 'json');
    const report = JSON.parse(stdout);
    expect(report).to.have.all.keys(
      'strategy',
      'balanced',
      'imbalance',
      'nodes',
      'migrations',
      'predicted',
      'laterMigrations',
      'laterPredicted',
      'leavesWork',
      'skipped',
      'problems',
      'fullNodes',
      'unmet',
      'movability',
    );
    expect(report.imbalance).to.have.all.keys('value', 'tolerance', 'mean', 'deviation', 'resources');
    expect(report).to.deep.include({ problems: [], unmet: { before: 0, after: 0 } });
    expect(report.predicted.value).to.be.below(report.imbalance.value);
    expect(report.nodes[0]).to.have.all.keys('name', 'weight', 'cpu', 'memory', 'guests', 'role');
    expect(report.migrations).to.have.length(1);
    expect(report.migrations[0]).to.include({
      vmid: 104,
      type: 'qemu',
      name: 'vm-104',
      memoryBytes: 832362377,
    });
    expect(report.skipped).to.deep.include({ vmid: 107, reason: 'excluded by VMID' });
    expect(stderr).to.contain('assumed to be harmless: /cluster/replication.');
  });

  it('prints the same as YAML', async () => {
    const json = await folder.planOf({}, '--output', 'json');
    const yaml = await folder.planOf({}, '--output', 'yaml');
    expect(parse(yaml.stdout)).to.deep.equal(JSON.parse(json.stdout));
  });

  it('exits with 3 for proposed moves only when asked to', async () => {
    expect((await folder.planOf({})).code).to.equal(0);
    expect((await folder.planOf({}, '--exit-code')).code).to.equal(3);
    expect((await folder.planOf({ tolerance: '100%' }, '--exit-code')).code).to.equal(0);
  });

  it('plans without a policy as with one that sets nothing', async () => {
    const snapshot = folder.save('alone.json', SKEWED.snapshot);
    const empty = `{"apiVersion": "pve-cslb.io/v1alpha1", "kind": "BalancePolicy", "metadata": {"name": "lab"},
      "spec": {"clusterRef": {"name": "lab"}, "mode": "Automatic"}}`;
    const alone = await runPlan(['--snapshot', snapshot]);

    expect(alone).to.deep.include({ code: 0, stderr: '' });
    expect(await runPlan(['--snapshot', snapshot, '--policy', '-'], { stdin: empty })).to.deep.equal(alone);
  });

  it('reads one of the files from standard input', async () => {
    const snapshot = folder.save('stdin.json', SKEWED.snapshot);
    const policy = planPolicy();
    const { code, stdout } = await runPlan(['--snapshot', snapshot, '--policy', '-'], { stdin: policy });
    expect(code).to.equal(0);
    expect(stdout).to.contain('Not balanced');
  });

  it('colours on a terminal, and only there', async () => {
    const csi = '\u001b[';
    const files = [
      '--snapshot',
      folder.save('colour.json', SKEWED.snapshot),
      '--policy',
      folder.save('colour.yaml', planPolicy()),
    ];
    expect((await runPlan(files, { isTerminal: true })).stdout).to.contain(csi);
    expect((await runPlan(files, { isTerminal: true, env: { NO_COLOR: '1' } })).stdout).to.not.contain(csi);
    expect((await runPlan(files)).stdout).to.not.contain(csi);
  });

  describe('on a cluster in trouble', () => {
    it('proposes nothing without quorum', async () => {
      const responses = responsesOf(SKEWED);
      responses['/cluster/status'][0].quorate = 0;
      const { code, stdout } = await folder.planOf({ snapshot: { responses } }, '--exit-code');
      expect(code).to.equal(0);
      expect(stdout).to.contain('The cluster has no quorum: nothing may be migrated.');
      expect(stdout).to.match(/Not balanced: .*; nothing would be migrated\.\n$/);
    });

    it('does not call a cluster without quorum balanced', async () => {
      const responses = responsesOf(SKEWED);
      responses['/cluster/status'][0].quorate = 0;
      const given = { snapshot: { responses }, tolerance: '100%' };
      expect((await folder.planOf(given)).stdout).to.match(/^Cannot be evaluated: /m);
      expect(JSON.parse((await folder.planOf(given, '-o', 'json')).stdout).balanced).to.equal(null);
    });

    it('does not evaluate when too few nodes are known', async () => {
      const responses = responsesOf(SKEWED);
      delete responses['/nodes/pve01/status'];
      delete responses['/nodes/pve02/status'];
      const table = await folder.planOf({ snapshot: { responses } }, '--exit-code');
      expect(table.code).to.equal(0);
      expect(table.stdout).to.contain('pve01 takes no part: ');
      expect(table.stdout).to.match(
        /\nCannot be evaluated: too few online nodes are known; nothing would be migrated\.\n$/,
      );
      const json = await folder.planOf({ snapshot: { responses } }, '-o', 'json');
      expect(JSON.parse(json.stdout)).to.deep.include({ balanced: null, migrations: [] });
      expect(json.stderr).to.contain('The load is known for only 1 of 3 online nodes');
    });
  });

  it('explains itself with --help', async () => {
    const { code, stdout } = await runPlan(['--help']);
    expect(code).to.equal(0);
    expect(stdout).to.match(/^Usage: cslb plan \[OPTIONS\]\n/);
  });
});
