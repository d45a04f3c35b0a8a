import { expect } from 'chai';
import { parse } from 'yaml';
import { systemClock } from '../../../src/lib/clock.ts';
import { fieldSnapshot } from '../../support/commands/field-case.ts';
import { createPlanFolder, type PlanFolder, SKEWED } from '../../support/commands/plan-folder.ts';
import { type CslbRun, runCslb } from '../../support/commands/run-cslb.ts';

const ROOMS = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab}, spec: {
  clusterRef: {name: lab}, mode: DryRun, placement: {domains: [{name: east, nodes: [a, b]}, {name: west, nodes: [c]}]}}}`;

describe('cslb check', () => {
  let folder: PlanFolder;
  let full: string;
  let roomy: string;
  before(() => {
    folder = createPlanFolder();
    full = folder.save('full.json', fieldSnapshot('drain-without-room'));
    roomy = folder.save('roomy.json', SKEWED.snapshot);
  });
  after(() => folder.remove());

  function run(snapshot: string, ...args: readonly string[]): Promise<CslbRun> {
    return runCslb(['check', '--snapshot', snapshot, ...args]);
  }

  it('prints the verdict first, names the largest guests without a place, and exits with 3', async () => {
    const { code, stdout, stderr } = await run(full);

    expect([code, stderr]).to.deep.equal([3, '']);
    expect(stdout.split('\n\n').slice(0, 2)).to.deep.equal([
      'No: if a is lost, 2 guests have no place to restart: 112 vm-13 (7.5Gi), 115 vm-16 (7.5Gi). ' +
        '4 guests would fit elsewhere but must be started by hand, and 2 guests would stay down. ' +
        'To fix it, free or add 6Gi on b and 6Gi on c. ' +
        'This ignores Ceph, a QDevice and hidden guests, which the snapshot lacks: record it again.',
      `IF LOST  GUESTS  SURVIVES  BY HA  BY HAND  DOWN
a             6  no            0        4     2
b             6  no            0        4     2
c             6  no            0        4     2`,
    ]);
    expect(stdout).to.include('- If b is lost, 2 guests have no place to restart: 113 vm-14');
  });

  it('exits with 1 if there is memory, but the snapshot lacks the configurations', async () => {
    const { code, stdout } = await run(roomy);

    expect(code).to.equal(1);
    expect(stdout).to.match(/^Unknown: .* whose configuration has not been read\./);
  });

  it('evaluates hypothetical nodes and guests', async () => {
    expect((await run(full, '--with-node', 'memory=64Gi,cpus=16')).code).to.equal(0);
    expect((await run(roomy, '--growth', '200%')).code).to.equal(3);
    const without = await run(full, '--without', 'b,c', '-o', 'json');
    const { answer, worst, losses } = JSON.parse(without.stdout);
    expect([without.code, answer, worst, losses.length]).to.deep.equal([3, 'no', 'b and c', 1]);
    const rooms = await run(full, '--domains', '--policy', folder.save('rooms.yaml', ROOMS), '-o', 'yaml');
    expect(parse(rooms.stdout).losses.map(({ name }: { name: string }) => name)).to.deep.equal([
      'east',
      'west',
    ]);
  });

  it('says no if the loss takes the quorum, however much memory is left', async () => {
    const room = ['--with-node', 'memory=512Gi,cpus=64'];
    const rooms = folder.save('rooms.yaml', ROOMS);
    for (const [args, code, says] of [
      [['--without', 'b,c'], 3, /^No: if b and c are lost, the cluster loses its quorum.* add a QDevice/],
      [['--domains', '--policy', rooms], 3, /^No: if east is lost, the cluster loses its quorum/],
      [['--without', 'b,b'], 0, /^Yes: the cluster survives the loss of b\. 6 guests would fit/],
    ] as const) {
      const found = await run(full, ...room, ...args);
      expect(found.stdout).to.match(says);
      expect(found.code).to.equal(code);
    }
  });

  it('tells scripts that an old snapshot lacks votes and Ceph', async () => {
    const { stdout } = await run(full, '-o', 'json');
    expect(JSON.parse(stdout).assumption).to.match(/^This ignores Ceph/);
  });

  it('prints the progress of a slow check, but only for a terminal', async () => {
    let reads = 0;
    const clock = { ...systemClock, monotonic: () => 1_500 * reads++ };
    const stderrOf = async (isStderrTerminal: boolean) =>
      (await runCslb(['check', '--snapshot', roomy], { clock, isStderrTerminal })).stderr;

    expect(await stderrOf(true)).to.equal('Checked 2 of 3 possible losses...\n');
    expect(await stderrOf(false)).to.equal('');
  });

  const mistakes: readonly (readonly [readonly string[], RegExp])[] = [
    [['--without', 'd'], /--without d: the cluster has no such node/],
    [['--without', ','], /name at least one node/],
    [['--domains'], /the policy has no placement\.domains/],
    [['--domains', '--without', 'a'], /exclude each other/],
    [['--growth', '20'], /--growth must be a percentage such as 20%, not '20'/],
    [['--with-node', 'memory=256,cpus=32'], /--with-node must be a size such as memory=256Gi,cpus=32/],
    [['-o', 'html'], /'html': must be one of table, json, yaml/],
  ];
  for (const [args, message] of mistakes) {
    it(`rejects ${args.join(' ')} in one sentence`, async () => {
      const { code, stdout, stderr } = await run(full, ...args);
      expect([code, stdout]).to.deep.equal([2, '']);
      expect(stderr)
        .to.match(message)
        .and.match(/^cslb: [^\n]+\n$/);
    });
  }
});
