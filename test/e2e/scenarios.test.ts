import { inMemory, onRealServer } from '../support/scenarios/api-place.ts';
import { readScenarios } from '../support/scenarios/read-scenarios.ts';
import { runScenario } from '../support/scenarios/run-scenario.ts';
import { openScenarioWorld } from '../support/scenarios/scenario-world.ts';

/** The scenarios that `npm test` runs: one or two of each subject. The main job has a test of its own. */
const CORE_SCENARIOS = ['outside-window', 'ha-moves', 'failed-migration', 'quorum-lost'];
/** These scenarios write the main parts of each status, or depend on the API server. The others have one in memory. */
const ON_REAL_SERVER = [
  ...['balances', 'optimize', 'approve', 'ha-moves', 'failed-migration'],
  ...['drain', 'reboot-gates', 'bad-target'],
  ...['leadership-uncertain', 'policy-deleted', 'status-wiped'],
];
/** These slow scenarios repeat with the whole operator what quicker tests of CI show. */
const SEARCHED_SCENARIOS = [
  'reboot-backup-while-emptying',
  'reboot-each-window',
  'reboot-joins-control-plane',
  'reboot-pinned-kernel',
  'reboot-zfs-stated',
];

describe('scenarios', () => {
  for (const { name, scenario } of readScenarios()) {
    const slowTier = SEARCHED_SCENARIOS.includes(name) ? ' @search' : ' @extended';
    it(`${name}: ${scenario.title}${CORE_SCENARIOS.includes(name) ? '' : slowTier}`, async () => {
      const openPlace = ON_REAL_SERVER.includes(name) ? onRealServer : inMemory;
      const place = await openPlace(`scenario-${name}`);
      const world = await openScenarioWorld(scenario, place);
      try {
        await runScenario(scenario, world);
      } finally {
        await world.close();
        await place.close();
      }
    });
  }
});
