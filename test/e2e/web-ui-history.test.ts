// @extended: It starts a browser.
import { expect } from 'chai';
import type { Browser } from 'playwright-core';
import { KUBECTL_COMMANDS } from '../../src/commands/kubectl/kubectl-commands.ts';
import { startBrowser } from '../support/browser/browser.ts';
import { startWebUi } from '../support/browser/shown-page.ts';
import { type Stored, startPolicyServer } from '../support/kubernetes/policy-server.ts';
import { clusterWith, minutesAgo, policyWith, reportWith } from '../support/policies/cluster-states.ts';
import { endedEntry } from '../support/policies/demo-policy.ts';

describe("the web UI's history, in a real browser,", () => {
  let browser: Browser;
  before(async function () {
    browser = await startBrowser(this);
  });
  after(() => browser?.close());

  /** Waits until the history has a text, and returns the details of its entries. */
  async function entriesOnceItSays(text: string, ...objects: readonly Stored[]): Promise<readonly string[]> {
    const server = await startPolicyServer();
    server.put(...objects);
    const ui = await startWebUi(KUBECTL_COMMANDS, ['ui', '--kubeconfig', server.kubeconfig]);
    const page = await browser.newPage();
    try {
      await page.goto(ui.address);
      const history = page.locator('[aria-labelledby=history]');
      await history.getByText(text).waitFor({ state: 'attached' });
      return await history.locator('.more-of-it').allTextContents();
    } finally {
      await page.close();
      await ui.close();
      await server.close();
    }
  }

  it('fits each undo command to what has become of the guest', async () => {
    const history = [100, 101, 102, 103].map((vmid) => endedEntry(vmid, { endTime: minutesAgo(vmid) }));
    const report = reportWith([
      { vmid: 100, name: 'vm-100', node: 'pve2', reason: 'NotNeeded' },
      { vmid: 101, name: 'vm-101', node: 'pve3', reason: 'NotNeeded' },
      { vmid: 102, name: 'mail', node: 'pve2', reason: 'NotNeeded' },
    ]);
    const [unchanged, moved, renamed, deleted] = await entriesOnceItSays(
      'is gone',
      policyWith({ history }),
      report,
    );
    expect(unchanged).to.equal(
      'To migrate it back, run this as root on pve2:qm migrate 100 pve1 --online --with-local-disks',
    );
    expect(moved).to.include('no longer on pve2').and.include('as root on pve3:qm migrate 101 pve1');
    expect(renamed).to.include("was called 'vm-102', not 'mail'");
    expect(deleted).to.include('Guest 103 is gone').and.not.include('qm migrate');
  });

  it("says that a container's undo command restarts it", async () => {
    const history = [endedEntry(100, { type: 'lxc' })];
    const [entry] = await entriesOnceItSays('pct migrate', policyWith({ history }));
    expect(entry).to.include('To migrate it back, which restarts it, run');
  });

  it("lists a deleted maintenance's migration and reboot, newest first", async () => {
    const owner = { kind: 'NodeMaintenance', name: 'kernel' } as const;
    const times = { startTime: minutesAgo(9), endTime: minutesAgo(5) };
    const cluster = clusterWith({
      history: [{ ...endedEntry(100, { endTime: minutesAgo(10) }), owner }],
      reboots: [{ node: 'pve1', maintenance: 'kernel', outcome: 'Succeeded', kernel: '6.17', ...times }],
    });
    const [reboot, migration] = await entriesOnceItSays('1 migration, 1 reboot', policyWith({}), cluster);
    expect(reboot).to.equal('pve1 came back with the kernel 6.17.');
    expect(migration).to.include('qm migrate 100 pve1');
  });

  it("shows a run's imbalance once, outside the details of its entries", async () => {
    const imbalance = { before: '59.7%', after: '8.4%' };
    const history = [102, 101].map((vmid) => endedEntry(vmid, { id: `1-abc-${vmid}-0a1b2c3d`, imbalance }));
    // Playwright's wait fails if more than one element has the text.
    const sentence = 'The imbalance was 59.7% before this run, and 8.4% after it.';
    const details = await entriesOnceItSays(sentence, policyWith({ history }));
    expect(details).to.have.lengthOf(2);
    expect(details.join()).to.not.include('imbalance');
  });

  it('counts the migrations of a policy that keeps none', async () => {
    const policy = policyWith({ history: [], totals: { succeeded: 3, failed: 0 } }, { historyLimit: 0 });
    expect(await entriesOnceItSays('no longer has 3 earlier migrations', policy)).to.deep.equal([]);
  });
});
