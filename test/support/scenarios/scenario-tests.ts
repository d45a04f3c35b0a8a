import { EXTENDED_TAG } from '../../../scripts/test/tiers.ts';
import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import { createTestNamespace, sharedControlPlane } from '../control-plane/shared-control-plane.ts';
import { installCrds } from '../crds/install-crds.ts';
import { type Connection, connectAsAdmin } from '../crds/widget-crd.ts';
import { readScenarios } from './read-scenarios.ts';
import { runScenario } from './run-scenario.ts';
import { openScenarioWorld } from './scenario-world.ts';

/**
 * The scenarios that `npm test` runs: what most users do, and one or two of each subject. `npm run test:extended`
 * runs the others.
 */
const CORE_SCENARIOS = [
  ...['balances', 'container-restart', 'local-disk'],
  ...['optimize', 'dry-run', 'approve', 'outside-window', 'kept-apart', 'ha-moves'],
  ...['failed-migration', 'lost-answer', 'quorum-lost'],
];

/** Declares a test for each of the chosen files of `test/scenarios`. */
export function testScenarios(title: string, isChosen: (name: string) => boolean): void {
  describe(title, () => {
    let connection: Connection;
    let client: ApiClient;

    before(async () => {
      const controlPlane = await sharedControlPlane();
      await installCrds(controlPlane);
      connection = connectAsAdmin(controlPlane);
      client = connection.client;
    });

    after(() => connection.kubeConfig.close());

    for (const { name, scenario } of readScenarios().filter((file) => isChosen(file.name))) {
      const tag = CORE_SCENARIOS.includes(name) ? '' : ` ${EXTENDED_TAG}`;
      it(`${name}: ${scenario.title}${tag}`, async () => {
        const controlPlane = await sharedControlPlane();
        const namespace = await createTestNamespace(`scenario-${name}`);
        const world = await openScenarioWorld(scenario, { controlPlane, client, namespace });
        try {
          await runScenario(scenario, world);
        } finally {
          await world.close();
        }
      });
    }
  });
}
