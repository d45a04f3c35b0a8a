// @extended: It starts a browser.
import { expect } from 'chai';
import type { Browser } from 'playwright-core';
import { KUBECTL_COMMANDS } from '../../src/commands/kubectl/kubectl-commands.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { startBrowser } from '../support/browser/browser.ts';
import { startWebUi } from '../support/browser/shown-page.ts';
import { startPolicyServer } from '../support/kubernetes/policy-server.ts';
import { NOW, planFor, policyWith, withPlanId } from '../support/policies/cluster-states.ts';

describe("the web UI's approval dialog, in a real browser,", () => {
  let browser: Browser;
  before(async function () {
    browser = await startBrowser(this);
  });
  after(() => browser?.close());

  it('counts the containers that restart among the migrations that it does not list', async () => {
    const planOfVms = planFor(...Array.from({ length: 11 }, (_, at) => 101 + at));
    const migrations = planOfVms.migrations.map((each) =>
      each.vmid > 109 ? { ...each, type: 'lxc' as const } : each,
    );
    const plan = withPlanId({ ...planOfVms, migrations });
    const server = await startPolicyServer();
    server.put(policyWith({ activity: 'AwaitingApproval', plan }, { mode: 'Approve' }));
    const clock = { ...systemClock, now: () => NOW };
    const ui = await startWebUi(KUBECTL_COMMANDS, ['ui'], { KUBECONFIG: server.kubeconfig }, clock);
    try {
      const page = await browser.newPage();
      await page.goto(ui.address);
      await page.getByRole('button', { name: 'Approve the plan' }).click();
      expect(await page.getByRole('dialog').innerText()).to.include('and 3 more, with 2 container restarts');
    } finally {
      await ui.close();
      await server.close();
    }
  });
});
