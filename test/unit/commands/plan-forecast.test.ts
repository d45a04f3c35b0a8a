import { expect } from 'chai';
import { createPlanFolder, runPlan, SKEWED } from '../../support/commands/plan-folder.ts';

const ALWAYS_OPEN = [{ schedule: '0 * * * *', duration: '2h' }];
const CLOSED = [{ schedule: '0 3 29 2 *', duration: '1h' }];
const vmidsOf = (entries: readonly { vmid: number }[]) => entries.map(({ vmid }) => vmid);

describe('cslb plan for a cluster that needs several rounds of Cslb', () => {
  const manifest = (kind: string, spec: object) => ({
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind,
    metadata: { name: 'lab' },
    spec: { clusterRef: { name: 'lab' }, ...spec },
  });
  const policy = (spec: object) => manifest('BalancePolicy', { exclusions: { vmids: [107] }, ...spec });
  /** An object among the flags stands for a file with that content. */
  async function printed(spec: object, ...flags: readonly (string | object)[]) {
    const folder = createPlanFolder();
    const args = ['--snapshot', SKEWED.snapshot, '--policy', policy(spec), ...flags].map((each, at) =>
      typeof each === 'string' ? each : folder.save(`${at}.json`, each),
    );
    // By default, a bug is thrown outside the test, which would end the mutation check.
    const bugs: unknown[] = [];
    const { stdout } = await runPlan(args, { onBug: (bug) => bugs.push(bug) }).finally(folder.remove);
    expect(bugs).to.deep.equal([]);
    return stdout;
  }
  const report = async (spec: object, ...flags: readonly (string | object)[]) =>
    JSON.parse(await printed(spec, '--output', 'json', ...flags));
  const compared = async (before: object, after: object) =>
    (await report(after, '--compare', policy(before))).comparison.migrations;

  it('keeps the first round in migrations, and forecasts the rest of the plan that would await approval', async () => {
    const [dry, waiting] = [await report({}), await report({ mode: 'Approve' })];

    expect(vmidsOf(dry.migrations)).to.deep.equal([104]);
    expect(dry.predicted.value).to.be.closeTo(0.47, 0.001);
    expect([...dry.migrations, ...dry.laterMigrations]).to.deep.equal(waiting.migrations);
    expect(dry).to.deep.include({ laterPredicted: waiting.predicted, leavesWork: false });
    expect(waiting.laterMigrations).to.deep.equal([]);
  });

  for (const maxMigrations of [1, 2]) {
    it(`says that work remains beyond a maxMigrations of ${maxMigrations}`, async () => {
      const { laterMigrations, leavesWork } = await report({ maxMigrations });

      expect([laterMigrations.length, leavesWork]).to.deep.equal([maxMigrations - 1, true]);
      expect(await printed({ maxMigrations })).to.include('More migrations will follow');
    });
  }

  it('counts and marks the later rounds in Markdown', async () => {
    expect(await printed({}, '--output', 'markdown'))
      .to.include('### Plan: 4 migrations')
      .and.match(/qemu\/101 .* Expected in a later plan\./);
  });

  it('compares the later rounds too, so that a lower tolerance adds migrations', async () => {
    const { added, removed } = await compared({ tolerance: '45%' }, { tolerance: '20%' });

    expect([vmidsOf(added), removed]).to.deep.equal([[100], []]);
  });

  it('compares the jobs beyond maxMigrations', async () => {
    const { added } = await compared({ tolerance: '45%', maxMigrations: 2 }, { maxMigrations: 2 });

    expect(vmidsOf(added)).to.deep.equal([100]);
  });

  it('names a change of maxMigrations, although the same guests move in the end @extended', async () => {
    const flags = ['--compare', policy({ maxMigrations: 1 })];

    expect(await printed({}, ...flags)).to.include('maxMigrations 1 becomes 5');
    expect((await report({}, ...flags)).comparison.maxMigrations).to.deep.equal({ before: 1, after: 5 });
  });

  it('names no change of maxMigrations if it stays, or if there was no policy', async () => {
    const drain = manifest('NodeMaintenance', { nodes: ['pve1'], action: 'Drain' });
    for (const earlier of [policy({ maxMigrations: 2 }), drain]) {
      const { comparison } = await report({ maxMigrations: 2 }, '--compare', earlier);
      expect(comparison).to.not.have.property('maxMigrations');
    }
  });

  it('previews an earlier drain with the exclusions of the earlier policy', async () => {
    const [{ vmid, source }] = (await report({})).migrations;
    const drain = manifest('NodeMaintenance', { nodes: [source], action: 'Drain' });
    async function drainedWithout(vmids: readonly number[]) {
      const earlier = { apiVersion: 'v1', kind: 'List', items: [policy({ exclusions: { vmids } }), drain] };
      return vmidsOf((await report({}, '--compare', earlier)).comparison.migrations.removed);
    }

    expect(await drainedWithout([])).to.include(vmid);
    expect(await drainedWithout([vmid])).to.not.include(vmid);
  });

  it('compares the whole jobs of Cslb even if a daily limit cuts both short', async () => {
    const spec = { maxMigrations: 1, maxMigrationsPerDay: 3 };

    expect(await compared(spec, spec)).to.deep.equal({ added: [], removed: [], unchanged: 3 });
  });

  it('compares one plan of each if the strategy changes, and says that more follows', async () => {
    const flags = ['--compare', policy({ maxMigrations: 2 })];
    const { migrations, leavesWork } = (await report({ strategy: 'Optimize', maxMigrations: 2 }, ...flags))
      .comparison;

    expect([migrations.removed.length + migrations.unchanged, leavesWork]).to.deep.equal([2, true]);
  });

  it('compares the whole job of Cslb with a plan of Optimize that leaves no work', async () => {
    const { removed, unchanged } = await compared(
      { maxMigrations: 1 },
      { strategy: 'Optimize', maxMigrations: 20 },
    );

    expect(removed.length + unchanged).to.equal(4);
  });

  it('compares one plan of Cslb with an earlier plan of Optimize that leaves work', async () => {
    const { added, unchanged } = await compared(
      { strategy: 'Optimize', maxMigrations: 2 },
      { maxMigrations: 2 },
    );

    expect(added.length + unchanged).to.equal(2);
  });

  it('compares one plan of Cslb with an earlier plan of Optimize if both leave work', async () => {
    const { added, unchanged } = await compared(
      { strategy: 'Optimize', maxMigrations: 2 },
      { maxMigrations: 2, maxMigrationsPerDay: 3 },
    );

    expect(added.length + unchanged).to.equal(2);
  });

  it('says that a comparison leaves out what a daily limit postpones', async () => {
    const text = await printed({ maxMigrationsPerDay: 2 }, '--compare', policy({}));

    expect(text.replaceAll('\n', ' ')).to.include('later migrations were not compared');
  });

  for (const [change, spec] of [
    ['the mode Approve', { mode: 'Approve' }],
    ['the mode DryRun', { mode: 'DryRun' }],
    ['a lower maxMigrations', { maxMigrations: 1 }],
    ['a closed window', { mode: 'Automatic', windows: CLOSED }],
    ['an open window', { mode: 'Automatic', windows: ALWAYS_OPEN }],
  ] as const) {
    it(`adds and removes no migration for ${change} @extended`, async () => {
      const same = { added: [], removed: [], unchanged: 4 };

      expect(await compared({ mode: 'Automatic' }, spec)).to.deep.equal(same);
      expect(await compared(spec, { mode: 'Automatic' })).to.deep.equal(same);
    });
  }
});
