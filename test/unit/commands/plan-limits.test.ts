// @extended: It is slow.
import { expect } from 'chai';
import { responsesOf } from '../../support/balancing/cslb-vectors.ts';
import { fieldSnapshot } from '../../support/commands/field-case.ts';
import { createPlanFolder, type PlanFolder, runPlan, SKEWED } from '../../support/commands/plan-folder.ts';

describe('cslb plan with Optimize', () => {
  let folder: PlanFolder;
  before(() => {
    folder = createPlanFolder();
  });
  after(() => folder.remove());

  function planOf(snapshot: unknown, fields: object, output: string) {
    const spec = { clusterRef: { name: 'lab' }, strategy: 'Optimize', ...fields };
    const policy = {
      apiVersion: 'pve-cslb.io/v1alpha1',
      kind: 'BalancePolicy',
      metadata: { name: 'lab' },
      spec,
    };
    const files = [folder.save('snapshot.json', snapshot), folder.save('policy.json', policy)] as const;
    return runPlan(['--snapshot', files[0], '--policy', files[1], '--output', output]);
  }

  it('keeps to maxMigrationsPerDay, and says that it postpones guests', async () => {
    const { stdout, stderr } = await planOf(SKEWED.snapshot, { maxMigrationsPerDay: 1 }, 'json');
    expect(JSON.parse(stdout).migrations).to.have.lengthOf(1);
    expect(stderr).to.match(/maxMigrationsPerDay leaves \d more guests? for a later day\./);
  });

  it('says that a drain is exempt from maxMigrationsPerDay', async () => {
    const spec = { maxMigrationsPerDay: 1, placement: { drainNodes: ['pve01'] } };
    const { stdout, stderr } = await planOf(SKEWED.snapshot, spec, 'json');
    expect(JSON.parse(stdout).migrations).to.not.be.empty;
    expect(stderr).to.include('The plan is exempt from maxMigrationsPerDay');
  });

  it('leaves a guest alone that has just migrated, but not if the time of the snapshot is unknown', async () => {
    const snapshot = Object(fieldSnapshot('one-node-dead'));
    const reasonOf = async (times: object) => {
      const { skipped } = JSON.parse((await planOf({ ...snapshot, times }, {}, 'json')).stdout);
      return String(skipped.find(({ vmid }: { vmid: number }) => vmid === 105)?.reason);
    };
    const soonAfter = Object.keys(snapshot.responses).map((path) => [path, '2026-12-17T16:05:00Z']);
    // The cooldown starts when the qmigrate task ends, which is 36 seconds after HA's request.
    expect(await reasonOf(Object.fromEntries(soonAfter))).to.equal('in cooldown until 2026-12-17T16:45:29Z');
    expect(await reasonOf({})).to.not.include('cooldown');
  });

  it('plans with placement.failures on a snapshot that lacks the votes', async () => {
    const { code, stdout } = await planOf(
      fieldSnapshot('one-node-dead'),
      { placement: { failures: 1 } },
      'json',
    );
    expect(code).to.equal(0);
    expect(JSON.parse(stdout).migrations).to.not.be.empty;
  });

  it('forecasts no load in the HTML page of a cluster without quorum', async () => {
    const responses = responsesOf(SKEWED);
    const forecast = /"after":\d/;
    expect((await planOf({ responses }, {}, 'html')).stdout).to.match(forecast);
    responses['/cluster/status'][0].quorate = 0;
    const { stdout } = await planOf({ responses }, {}, 'html');
    expect(stdout).to.include('no quorum').and.to.not.match(forecast);
  });
});
