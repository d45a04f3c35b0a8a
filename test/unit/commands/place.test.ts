// @extended: It is slow.
import { expect } from 'chai';
import { fieldSnapshot } from '../../support/commands/field-case.ts';
import { createPlanFolder, type PlanFolder, SKEWED } from '../../support/commands/plan-folder.ts';
import { type CslbRun, runCslb } from '../../support/commands/run-cslb.ts';

const APART = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab}, spec: {
  clusterRef: {name: lab}, mode: DryRun, exclusions: {nodes: [pve02]}}}`;

describe('cslb place', () => {
  let folder: PlanFolder;
  let snapshot: string;
  before(() => {
    folder = createPlanFolder();
    snapshot = folder.save('snapshot.json', SKEWED.snapshot);
  });
  after(() => folder.remove());

  function run(...args: readonly string[]): Promise<CslbRun> {
    return runCslb(['place', '--snapshot', snapshot, ...args]);
  }

  it('prints the result first, and then why the other nodes lose', async () => {
    expect(await run('--memory', '16Gi', '--cpus', '4')).to.deep.equal({
      code: 0,
      stderr: '',
      stdout: `pve02 is the best node. With the guest it uses 12.7% CPU and 30.5% memory.

OTHERS    CPU  MEMORY  WHY NOT
pve03   22.4%   44.0%  possible, but the nodes would be less evenly loaded
pve01   78.5%   78.1%  possible, but the nodes would be less evenly loaded

Not in the snapshot and assumed to be harmless: /cluster/replication.
`,
    });
  });

  it('respects the policy', async () => {
    const { stdout } = await run('--like', '104', '--policy', folder.save('policy.yaml', APART));

    expect(stdout).to.match(/^pve03 is the best node\..*\n/);
    expect(stdout).to.match(/pve02 .* pve02 is excluded\n/);
  });

  it('stops at an excluded node that is misspelled, and names one that is gone', async () => {
    const misspelled = folder.save('misspelled.yaml', APART.replace('pve02', 'pve2'));
    const { code, stderr } = await run('--like', '104', '--policy', misspelled);
    expect(code).to.equal(2);
    expect(stderr).to.include('match nothing: pve2 (did you mean pve02?)');

    const gone = await run(
      '--like',
      '104',
      '--policy',
      folder.save('gone.yaml', APART.replace('pve02', 'attic')),
    );
    expect(gone.code).to.equal(0);
    expect(gone.stdout).to.include('spec.exclusions.nodes has an entry that matches no node: attic.\n');
  });

  it('prints the name of the node as JSON for scripts', async () => {
    const found = await run('--like', '104', '--output', 'json');
    expect([found.code, JSON.parse(found.stdout)]).to.deep.equal([0, { node: 'pve02' }]);

    const none = await run('--memory', '4Ti', '--cpus', '4', '-o', 'json');
    expect([none.code, JSON.parse(none.stdout)]).to.deep.equal([1, { node: null }]);
    expect((await run('--memory', '4Ti', '--cpus', '4')).stdout).to.match(/^No node can take the guest\.\n/);
  });

  it('warns when the best node would be too full, and exits with 3', async () => {
    const file = folder.save('full.json', fieldSnapshot('place-on-full-nodes'));
    const { code, stdout } = await runCslb(['place', '--snapshot', file, '--memory', '16Gi', '--cpus', '4']);

    expect(code).to.equal(3);
    expect(stdout.replaceAll(/\s+/g, ' ')).to.include(
      'No node has enough capacity: with the guest, a would use more than 92.0% of its memory (relieveAbove).',
    );
    expect((await runCslb(['place', '--snapshot', file, '--memory', '8Gi', '--cpus', '4'])).code).to.equal(0);
  });

  it('counts guests that were just created and do not run yet', async () => {
    const file = folder.save('several.json', fieldSnapshot('place-several-new-guests'));
    const { stdout } = await runCslb(['place', '--snapshot', file, '--memory', '16Gi', '--cpus', '4']);

    expect(stdout)
      .to.match(/^a is the best node/)
      .and.to.match(/\nb .*\nc /);
  });

  it('reports how many of several guests go to each node', async () => {
    const file = folder.save('several.json', fieldSnapshot('place-several-new-guests'));
    const wanted = ['place', '--snapshot', file, '--memory', '16Gi', '--cpus', '4', '--count'];

    expect(await runCslb([...wanted, '4'])).to.deep.equal({
      code: 0,
      stderr: '',
      stdout: `Create 2 on a, 2 on b.

NODE  NEW    CPU  MEMORY
a       2  16.2%   85.1%
b       2  16.2%   85.1%

OTHERS    CPU  MEMORY  WHY NOT
c       10.6%   52.1%  possible, but a node would be too full once its stopped
                       guests run (see relieveAbove)

This uses up the failover capacity: if a is lost afterwards, no place is found
for some guests.
`,
    });
    const json = await runCslb([...wanted, '4', '-o', 'json']);
    expect(JSON.parse(json.stdout)).to.deep.equal({
      node: 'a',
      nodes: [
        { name: 'a', guests: 2 },
        { name: 'b', guests: 2 },
      ],
    });
  });

  it('says for how many of them there is capacity, also once all stopped guests run', async () => {
    const file = folder.save('several.json', fieldSnapshot('place-several-new-guests'));
    const { code, stdout } = await runCslb([
      'place',
      '--snapshot',
      file,
      '--memory',
      '16Gi',
      '--cpus',
      '4',
      '--count',
      '9',
    ]);

    expect(code).to.equal(1);
    expect(stdout).to.match(/^Only 6 of 9 guests have a place: 2 on a, 2 on b, 2 on c\.\n/);
    expect(stdout).to.include('a has no room for its memory');
    expect(stdout.replaceAll(/\s+/g, ' ')).to.include(
      'If all stopped guests run as well, nodes are too full: c 152.1% of its memory',
    );
  });

  it('shows the migrations that make room, with their commands', async () => {
    const file = folder.save('full.json', fieldSnapshot('place-on-full-nodes'));
    const wanted = ['place', '--snapshot', file, '--cpus', '4', '--make-room', '--memory'];
    const command = 'qm migrate 100 b --online';

    const { code, stdout } = await runCslb([...wanted, '16Gi']);
    expect(code).to.equal(3);
    expect(stdout)
      .to.match(/\nThese migrations make room on a\./)
      .and.include(`\n1  a       ${command}  vm-1 `);
    expect(JSON.parse((await runCslb([...wanted, '16Gi', '-o', 'json'])).stdout)).to.deep.equal({
      node: 'a',
      room: { node: 'a', migrations: [{ vmid: 100, source: 'a', target: 'b', command }] },
    });
  });

  it('reports when no migrations make room', async () => {
    const file = folder.save('full.json', fieldSnapshot('place-on-full-nodes'));
    const wanted = ['place', '--snapshot', file, '--cpus', '4', '--make-room', '--memory', '50Gi'];
    const { code, stdout, stderr } = await runCslb([...wanted, '-o', 'json']);

    expect([code, JSON.parse(stdout)]).to.deep.equal([1, { node: null, room: null }]);
    expect(stderr).to.include('No migrations were found that make enough room.');
  });

  it('reports where Proxmox can clone a template with local disks', async () => {
    const file = folder.save('template.json', fieldSnapshot('place-clone-of-local-template'));
    const { stdout } = await runCslb(['place', '--snapshot', file, '--like', '901']);

    expect(stdout.replaceAll(/\s+/g, ' ')).to.include('are local to n1. Proxmox VE clones it only there');
  });

  it('names only nodes where Proxmox can create a clone', async () => {
    const file = folder.save('template.json', fieldSnapshot('place-clone-of-local-template'));
    const nodeFor = async (...args: readonly string[]) => {
      const { stdout } = await runCslb(['place', '--snapshot', file, '-o', 'json', ...args]);
      return JSON.parse(stdout).node;
    };

    expect(await nodeFor('--like', '901')).to.equal('n2');
    expect(await nodeFor('--clone', '901')).to.equal('n1');
    // Proxmox copies a VM from local storage on its own node, wherever the copy is.
    expect(await nodeFor('--clone', '901', '--storage', 'ceph-vm')).to.equal('n1');
    expect(await nodeFor('--clone', '900', '--memory', '8Gi')).to.equal('n2');
    expect(await nodeFor('--clone', '900', '--memory', '8Gi', '--storage', 'local-lvm')).to.equal('n1');
  });

  const mistakes: readonly (readonly [readonly string[], RegExp])[] = [
    [['--cpus', '4'], /needs --memory and --cpus, or --like VMID/],
    [['--memory', '16384', '--cpus', '4'], /--memory must be a size such as 16Gi or 512Mi, not '16384'/],
    [['--memory', '0Gi', '--cpus', '4'], /--memory must be a size/],
    [['--memory', '1Gi', '--cpus', '0'], /--cpus must be a number above 0, not '0'/],
    [['--memory', '1Gi', '--cpus', 'many'], /--cpus must be a number/],
    [['--memory', '1Gi', '--cpus', '1', '--disk', '8Gi'], /--disk needs --storage/],
    [['--memory', '1Gi', '--cpus', '1', '--storage', 'cehp'], /--storage cehp: no node has such a storage/],
    [['--memory', '1Gi', '--cpus', '1', '--pool', 'prd'], /--pool prd: the cluster has no such pool/],
    [['--memory', '1Gi', '--cpus', '1', '--count', '0'], /--count must be a number from 1 to 100, not '0'/],
    [['--like', '104', '--count', '2', '--make-room'], /--make-room makes room for one guest/],
    [['--like', '104', '--clone', '104'], /--like and --clone exclude each other/],
    [['--clone', '999'], /--clone 999: the cluster has no such guest/],
    [['--like', 'web'], /--like must be the VMID of a guest, not 'web'/],
    [['--like', '999'], /--like 999: the cluster has no such guest/],
    [['--like', '104', '-o', 'yaml'], /'yaml': must be table or json/],
    [['--like', '104', '--proxmox-node', 'pve1'], /exclude each other/],
  ];
  for (const [args, message] of mistakes) {
    it(`rejects ${args.join(' ')} in one sentence`, async () => {
      const { code, stdout, stderr } = await run(...args);
      expect([code, stdout]).to.deep.equal([2, '']);
      expect(stderr)
        .to.match(message)
        .and.match(/^cslb: [^\n]+\n$/);
    });
  }
});
