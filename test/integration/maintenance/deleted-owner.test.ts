// @extended: It runs the whole operator.
import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { Condition } from '../../../src/api/generated/condition.ts';
import { REQUESTED_AT } from '../../../src/api/resource.ts';
import { historySites } from '../../support/maintenance/history-site.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const GUESTS = [vm(100, 'pve1', 4), vm(101, 'pve1', 4), vm(200, 'pve2', 4), vm(300, 'pve3', 4)];
const STEPS_PER_MINUTE = 12;

describe('the last migration of a drain that is deleted', () => {
  const openSite = historySites();

  /** Deletes a drain during a migration of about three minutes. */
  async function deleteDrain(mode: string) {
    const site = await openSite(GUESTS, { mode }, { migrationBandwidth: '20Mi' });
    await site.pass(6);
    site.maintain('repair', { action: 'Drain', nodes: ['pve1'], migration: { concurrency: { total: 1 } } });
    await site.until(() => site.migrations.length > 0);
    await site.pass(0.1);
    site.removeMaintenance('repair');
    const isMigrating = () => site.recorded().length === 0;
    /** Returns each `Ready` condition until the migration has ended, and the one a minute and a half later. */
    async function follow(conditions: () => readonly Condition[] | undefined) {
      const seen: (Condition | undefined)[] = [];
      for (let stepsLeft = 1.5 * STEPS_PER_MINUTE; stepsLeft > 0; stepsLeft -= isMigrating() ? 0 : 1) {
        await site.pass(1 / STEPS_PER_MINUTE);
        seen.push(findCondition(conditions(), 'Ready'));
      }
      return {
        reasons: seen.map((ready) => ready?.reason),
        statuses: seen.map((ready) => ready?.status),
        wait: seen.find((ready) => ready?.reason === 'ClusterHeld')?.message,
      };
    }
    return { site, follow };
  }

  for (const mode of ['Automatic', 'Approve'])
    it(`is named as the drain's by a policy in the mode ${mode}, which stays Ready and goes on soon${searchUnless(mode === 'Approve')}`, async () => {
      const { site, follow } = await deleteDrain(mode);
      const { reasons, statuses, wait } = await follow(() => site.status().conditions);
      expect(reasons).to.not.include('ForeignMigrations');
      expect(statuses).to.not.include('False');
      expect(wait)
        .to.include("NodeMaintenance 'repair' was deleted")
        .and.match(/guest 10[01]/);
      expect(reasons.at(-1)).to.not.equal('ClusterHeld');
    });

  it("is still named as the drain's after the operator has restarted, and causes no loop of evaluations", async () => {
    const { site, follow } = await deleteDrain('Automatic');
    site.restart();
    site.annotate({ [REQUESTED_AT]: 'now' });
    const evaluationTimes = new Set();
    const { reasons, wait } = await follow(() => {
      evaluationTimes.add(site.status().lastEvaluationTime);
      return site.status().conditions;
    });
    expect(reasons).to.not.include('ForeignMigrations');
    expect(wait).to.include("NodeMaintenance 'repair' was deleted");
    expect(evaluationTimes.size).to.be.below(5);
  });
});

describe('the last migration of a policy that is deleted', () => {
  const openSite = historySites();

  it("is named as the policy's by a return, which then completes", async () => {
    const guests = [...[100, 101, 102, 103].map((vmid) => vm(vmid, 'pve1', 12)), vm(300, 'pve3', 1)];
    const site = await openSite(guests);
    await site.complete('repair', { action: 'Drain', nodes: ['pve3'] });
    site.edit({ mode: 'Automatic' });
    await site.until(() => site.migrations.length > 1);
    await site.pass(0.1);
    site.api.remove('BalancePolicy', 'lab/soak');
    site.maintain('repair', { action: 'Return', nodes: ['pve3'] });
    await site.pass(1);

    const conditionOf = (type: 'Ready' | 'Complete') =>
      findCondition(site.maintenance('repair').status?.conditions, type);
    expect(conditionOf('Ready')?.message).to.include("BalancePolicy 'soak' was deleted");
    await site.until(() => conditionOf('Complete')?.status === 'True');
    expect(site.migrations.at(-1)).to.include({ vmid: 300, target: 'pve3' });
  });
});
