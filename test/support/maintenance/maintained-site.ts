import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { sitesWithPast } from '../closed-loop/site-with-past.ts';
import { ordinaryCluster } from './ordinary-clusters.ts';

const STEPS_PER_MINUTE = 30;

/** Returns a function that starts an ordinary cluster with a load history, for a test of one NodeMaintenance. */
export function maintainedSites() {
  const startSite = sitesWithPast();
  return async (guests: readonly GuestDocument[], changes: Partial<ScenarioDocument> = {}) => {
    const site = await startSite(ordinaryCluster(guests, { migrationBandwidth: '1000Mi', ...changes }));
    await site.pass(20);
    const maintenance = () => site.api.all<StoredMaintenance>('NodeMaintenance')[0]?.status ?? {};
    const condition = (type: 'Ready' | 'Complete') => findCondition(maintenance().conditions, type);
    /** Lets time pass until the test holds, and fails after an hour. */
    async function until(isReached: () => boolean): Promise<void> {
      for (let step = 0; !isReached(); step += 1) {
        if (step > 60 * STEPS_PER_MINUTE)
          expect.fail(`The wait has timed out. ${condition('Ready')?.message}`);
        await site.pass(1 / STEPS_PER_MINUTE);
      }
    }
    const complete = () => until(() => condition('Complete')?.status === 'True');
    return { ...site, maintenance, condition, until, complete };
  };
}
