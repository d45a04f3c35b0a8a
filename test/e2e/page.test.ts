// @extended: It is slow.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { STOPPED } from '../../src/api/resource.ts';
import { VERSION } from '../../src/api/version.ts';
import { COMMANDS } from '../../src/commands/commands.ts';
import { KUBECTL_COMMANDS } from '../../src/commands/kubectl/kubectl-commands.ts';
import { pageAssets } from '../../src/commands/ui/assets.ts';
import { savedDocument } from '../../src/commands/ui/document.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { viewClusters } from '../../src/presentation/view-cluster.ts';
import { BALANCE_POLICIES, type StoredCluster } from '../../src/resources/kinds.ts';
import { accessibilityViolations, startBrowser } from '../support/browser/browser.ts';
import { largeReports, largeState } from '../support/browser/large-cluster.ts';
import { type RunningWebUi, startWebUi } from '../support/browser/shown-page.ts';
import { SKEWED } from '../support/commands/plan-folder.ts';
import { runCslb } from '../support/commands/run-cslb.ts';
import { OPERATOR_TOKEN, skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import { addUsers, type TestUser } from '../support/lab/users.ts';
import { createPolicyWorld } from '../support/policies/policy-world.ts';
import { waitFor } from '../support/processes/wait-for.ts';

const PROBE_INTERVAL_MS = 5_000;

describe('the web UI, in a real browser,', () => {
  let browser: Browser;
  let folder: string;

  before(async function () {
    browser = await startBrowser(this);
    folder = mkdtempSync(join(tmpdir(), 'pve-cslb-page-'));
  });

  after(async () => {
    await browser?.close();
    if (folder) rmSync(folder, { recursive: true });
  });

  /** Opens the web UI, and collects its errors and Content Security Policy violations in `faults`. */
  async function open(address: string): Promise<{ readonly page: Page; readonly faults: readonly string[] }> {
    const page = await browser.newPage({ reducedMotion: 'reduce', timezoneId: 'Europe/Berlin' });
    const faults: string[] = [];
    page.on('pageerror', (error) => faults.push(error.message));
    page.on('console', (message) => {
      if (message.type() === 'error') faults.push(message.text());
    });
    await page.goto(address);
    return { page, faults };
  }

  const headline = (page: Page, name: string | RegExp) =>
    page.getByRole('heading', { level: 1, name }).waitFor({ timeout: 120_000 });

  it('shows a recorded cluster, and why each guest stays', async () => {
    const file = join(folder, 'lab.json');
    writeFileSync(file, JSON.stringify(SKEWED.snapshot));
    const shown = await startWebUi(COMMANDS, ['ui', '--snapshot', file]);
    const { page, faults } = await open(shown.address);

    await headline(page, 'lab is not balanced.');
    expect(page.url()).not.to.include('secret');
    await page
      .getByText('Strategy: Cslb. The fullest target, pve02, will use 44.8% of its memory.')
      .waitFor();
    expect(await page.getByRole('row').count()).to.be.above(3);
    expect(await page.getByRole('button', { name: /^(?!pve)/ }).count()).to.equal(0);
    await page.getByRole('searchbox').fill('107');
    expect(await page.getByText(/migrates? guest 107 from/).count()).to.equal(1);
    expect(await page.getByText('forecast', { exact: true }).count()).to.equal(4);
    await page.getByRole('searchbox').fill('103');
    expect(await page.getByText(/\(103\) stays on/).count()).to.equal(1);
    expect(await accessibilityViolations(page)).to.deep.equal([]);
    await page.reload();
    await headline(page, 'lab is not balanced.');
    expect(faults).to.deep.equal([]);
    expect(await shown.close()).to.equal(0);
    await page.getByText(/^Stale data since \d\d:\d\d\.$/).waitFor();
    await page.close();
  });

  it('can be saved as one file, in which odd names stay text', async () => {
    const odd = '</script><img src=x onerror="document.title=1"><b>&amp;';
    const snapshot = JSON.stringify(SKEWED.snapshot).replaceAll('"vm-107"', JSON.stringify(odd));
    expect(snapshot).to.include('onerror');
    const file = join(folder, `odd & <i>.json`);
    writeFileSync(file, snapshot);
    const { code, stdout } = await runCslb(['plan', '--snapshot', file, '--output', 'html']);
    expect(code).to.equal(0);
    writeFileSync(join(folder, 'page.html'), stdout);
    const { page, faults } = await open(pathToFileURL(join(folder, 'page.html')).href);

    await headline(page, 'odd & <i> is not balanced.');
    await page.getByRole('searchbox').fill('107');
    await page.getByText(`${odd} (107)`).waitFor();
    expect(await page.locator('img, b b, h1 i').count()).to.equal(0);
    expect(await page.title()).to.equal('odd & <i> is not balanced.');
    expect(faults).to.deep.equal([]);
  });

  it('speaks of no policy if a cluster has none', async () => {
    const metadata = { namespace: 'proxmox', name: 'lab', uid: 'c', resourceVersion: '1' };
    const conditions = [{ type: 'Ready', status: 'True', reason: 'Succeeded' }];
    const status = { conditions, operatorVersion: VERSION };
    // The object only has the fields that the web UI reads.
    const cluster = { kind: 'PveCluster', metadata, status } as unknown as StoredCluster;
    const clusters = viewClusters({ policies: [], clusters: [cluster], maintenances: [] }, Date.now());
    const state = { source: 'A test', clusters, outage: null, denials: {} };
    writeFileSync(join(folder, 'alone.html'), savedDocument(await pageAssets(), { state, guests: {} }));
    const { page, faults } = await open(pathToFileURL(join(folder, 'alone.html')).href);

    await headline(page, 'Nothing balances lab.');
    expect(await page.getByText('This policy').count()).to.equal(0);
    expect(faults).to.deep.equal([]);
  });

  it('gives a window and an expiry in local time, and each warning a paragraph', async () => {
    const world = createPolicyWorld();
    const rules = ['dns', 'web'].map((name) => ({ name, type: 'AntiAffinity', guests: { names: [name] } }));
    const windows = [{ schedule: '0 22 * * *', duration: '2h', timeZone: 'Europe/Berlin' }];
    world.apply('lab', { spec: { mode: 'Approve', windows, placement: { rules } } });
    await world.run(60_000);
    const now = world.clock.now();
    const clusters = viewClusters({ policies: [world.policy()], clusters: [], maintenances: [] }, now);
    const state = { source: 'A test', clusters, outage: null, denials: {} };
    writeFileSync(join(folder, 'window.html'), savedDocument(await pageAssets(), { state, guests: {} }));
    const { page, faults } = await open('about:blank');
    await page.clock.setFixedTime(now);
    await page.goto(pathToFileURL(join(folder, 'window.html')).href);

    await page.getByText(/^No window is open\. The next one opens at 22:00 CET \(in 20h59m\)\./).waitFor();
    await page.getByText(/ago, expires in 24h, at 01:00 CET on Fri 2 Jan\)\.$/).waitFor();
    const warnings = await page.locator('p', { hasText: 'In spec.placement' }).allInnerTexts();
    expect(warnings.map((text) => text.split(' ', 5).join(' '))).to.deep.equal([
      "Warning: In spec.placement, rule 'dns'",
      "Warning: In spec.placement, rule 'web'",
    ]);
    await page.getByRole('button', { name: 'Approve the plan' }).click();
    const dialog = await page.getByRole('dialog').innerText();
    expect(dialog).to.include('The next window opens at 22:00 CET (in 20h59m). The plan runs then');
    expect(dialog.match(/expires.*/g)).to.deep.equal(['expires at 01:00 CET on Fri 2 Jan (in 23h59m).']);
    await page.getByRole('button', { name: 'Cancel' }).click();
    expect(await accessibilityViolations(page)).to.deep.equal([]);
    expect(faults).to.deep.equal([]);
  });

  it("shows a maintenance's preview, open if a person has to act", async () => {
    const world = createPolicyWorld(3, 2);
    world.proxmox.addGuest(900, 'pve3', { type: 'lxc', name: 'pihole' });
    world.maintain({ onlyIf: 'Always', suspend: true });
    await world.run(60_000);
    const clusters = viewClusters(
      { policies: [], clusters: [], maintenances: [world.maintenance()] },
      world.clock.now(),
    );
    const state = { source: 'A test', clusters, outage: null, denials: {} };
    writeFileSync(join(folder, 'preview.html'), savedDocument(await pageAssets(), { state, guests: {} }));
    const { page, faults } = await open(pathToFileURL(join(folder, 'preview.html')).href);

    await page.getByText('cannot leave: 900 pihole').waitFor();
    await page.getByText('migration.containers: Restart').waitFor();
    expect(await accessibilityViolations(page)).to.deep.equal([]);
    expect(faults).to.deep.equal([]);
  });

  it('shows 100 nodes at a glance, and finds any of 10,000 guests', async () => {
    const state = largeState();
    const [cluster] = state.clusters;
    const guests = { [cluster?.id ?? '']: largeReports() };
    writeFileSync(join(folder, 'large.html'), savedDocument(await pageAssets(), { state, guests }));
    const { page, faults } = await open(pathToFileURL(join(folder, 'large.html')).href);

    await page.getByRole('img', { name: 'Memory: 5 of 99 nodes are well above the rest' }).waitFor();
    await page.getByRole('rowheader', { name: 'pve042 offline' }).waitFor();
    await page.getByText('No operator has looked at this policy yet.').waitFor();
    await page.getByRole('searchbox').fill('prod');
    const found = page.getByRole('list', { name: 'Guests' });
    await found.getByText('web-100', { exact: true }).waitFor();
    expect(await found.getByRole('listitem').count()).to.be.within(5, 30);
    await page.evaluate(`document.querySelector('.long-list').scrollTo(0, 1e9)`);
    await found.getByText('web-10099', { exact: true }).click();
    await page.getByText('web-10099 (10099) stays on pve100').waitFor();
    expect(await accessibilityViolations(page)).to.deep.equal([]);
    expect(faults).to.deep.equal([]);
  });

  describe('with an operator running,', () => {
    let lab: Lab;
    let people: Readonly<Record<TestUser, string>>;
    const shown: RunningWebUi[] = [];

    async function openAs(person: TestUser) {
      const args = ['ui', '--namespace', lab.namespace];
      const opened = await startWebUi(KUBECTL_COMMANDS, args, { KUBECONFIG: people[person] });
      shown.push(opened);
      return open(opened.address);
    }

    const setStop = (time: string | null) =>
      lab.patch(BALANCE_POLICIES, 'lab', { metadata: { annotations: { [STOPPED]: time } } });

    before(async () => {
      lab = await openLab('page');
      people = await addUsers(lab);
      lab.startOperator();
      await lab.addCluster('lab', skewedCluster('lab', { migrationBandwidth: '60Mi' }));
      await lab.addPolicy('lab', { mode: 'Approve' });
    });

    after(async () => {
      for (const each of shown) await each.close();
      await lab?.close();
    });

    it('lets an editor watch a plan appear, approve it, see it run, and stop everything', async () => {
      const { page, faults } = await openAs('editor');
      await headline(page, 'lab has a plan for you to approve: 1 migration.');
      const opening = (await page.locator('.headline ~ p').allTextContents()).join('\n');
      expect(opening)
        .to.match(
          /^Move guest-101 \(101\) from pve1 to pve2\.\nImbalance: [\d.]+% → [\d.]+% \(tolerance \d+%\)\n/,
        )
        .and.match(/Plan \S+ for lab awaits approval \(made \w+ ago, expires in 2\dh, at [^)]+\)\./)
        .and.not.match(/can move|\dT\d/);
      expect(await page.locator('section[aria-labelledby=why]').textContent()).to.include('guests can move');
      const step = page.getByRole('listitem').filter({ hasText: 'guest-101' });
      expect(await step.textContent()).to.match(/pve1 → pve2.*planned.*pve1 is busier.*load score/);
      expect(await accessibilityViolations(page)).to.deep.equal([]);

      await page.getByRole('button', { name: 'Approve the plan' }).press('Enter');
      const { plan } = (await lab.policy('lab')).status ?? {};
      await page.getByRole('button', { name: `Approve ${plan?.id}` }).press('Enter');
      await page.getByText(`Approved plan ${plan?.id}`).waitFor();
      await headline(page, /^lab is being balanced. 1 guest is on its way\.$/);
      await page.getByRole('button', { name: 'Close' }).click();
      await page.getByText('The record begins').waitFor({ timeout: 120_000 });
      await page.getByText('pve1 → pve2').last().click();
      expect(await page.getByText('qm migrate 101 pve1 --online').isVisible()).to.equal(true);

      await page.getByRole('searchbox').fill('guest-102');
      await page.getByText('guest-102 (102) stays on pve1').waitFor();
      await page.getByText('could go to pve2, pve3 or pve4').waitFor();

      await page.getByRole('button', { name: 'Stop everything' }).click();
      await page.getByRole('dialog').getByRole('button', { name: 'Stop everything' }).click();
      await page.getByText(/BalancePolicy lab in namespace \S+ is stopped/).waitFor();
      await headline(page, /is stopped/);
      await waitFor(
        "the operator's confirmation",
        () => lab.policy('lab'),
        ({ status }) => status?.suspension?.cause === 'Stop',
      );
      expect(faults).to.deep.equal([]);
    });

    it('shows a viewer the same, and names the missing permission at each button', async () => {
      const { page, faults } = await openAs('viewer');
      await headline(page, /is stopped/);
      const { generation } = (await lab.policy('lab')).metadata;
      for (const name of ['Evaluate now', 'Resume', 'Stop everything']) {
        const button = page.getByRole('button', { name });
        expect(await button.getAttribute('aria-disabled'), name).to.equal('true');
        await button.press('Enter');
        const lack = `You may not change the BalancePolicies of namespace '${lab.namespace}': for that you need the role edit there.`;
        await page.getByRole('status').filter({ hasText: lack }).waitFor();
        await page.getByRole('button', { name: 'Close' }).click();
      }
      expect((await lab.policy('lab')).metadata.generation).to.equal(generation);
      expect(faults).to.deep.equal([]);
    });

    it('shows a live cluster without Kubernetes, too', async () => {
      const { simulator } = await lab.simulate(skewedCluster('home'));
      const authority = join(folder, 'ca.pem');
      writeFileSync(authority, simulator.caCertificate);
      const env = {
        CSLB_PROXMOX_NODE: simulator.url,
        CSLB_TOKEN_ID: OPERATOR_TOKEN.id,
        CSLB_TOKEN_SECRET: OPERATOR_TOKEN.secret,
        CSLB_CA_FILE: authority,
      };
      const live = await startWebUi(COMMANDS, ['ui'], env);
      const { page, faults } = await open(live.address);
      await headline(page, 'home is not balanced.');
      expect(await page.locator('.step').getByText('guest-101').count()).to.equal(1);
      expect(faults).to.deep.equal([]);
      expect(await live.close()).to.equal(0);
    });

    it('shows the age of its data while the API server is down, and then recovers @search', async () => {
      await setStop(new Date().toISOString());
      const { page } = await openAs('viewer');
      await headline(page, /is stopped/);
      await lab.killApiServer();
      await page.getByText('The Kubernetes API server does not respond.').waitFor({ timeout: 120_000 });
      await page.getByText(/^Stale data since \d\d:\d\d\.$/).waitFor();
      await lab.restartApiServer();
      await page.getByText('Stale data').waitFor({ state: 'hidden', timeout: 120_000 });
      await setStop(null);
      await headline(page, /^lab(?!.*stopped)/);
    });

    it('calls its data stale after an outage of the API server until new data has arrived', async () => {
      await setStop(null);
      // The watches back off for longer than a probe, as after a long outage, until the test ends their wait.
      const backoff = Promise.withResolvers<void>();
      let probeCount = 0;
      const sleep: typeof systemClock.sleep = async (milliseconds, signal) => {
        if (milliseconds === PROBE_INTERVAL_MS) probeCount += 1;
        else if (milliseconds > 600) await backoff.promise;
        await systemClock.sleep(Math.min(milliseconds, 100), signal);
      };
      const args = ['ui', '--namespace', lab.namespace];
      const ui = await startWebUi(
        KUBECTL_COMMANDS,
        args,
        { KUBECONFIG: people.viewer },
        { ...systemClock, sleep },
      );
      shown.push(ui);
      const { page } = await open(ui.address);
      await headline(page, /^lab(?!.*stopped)/);
      await lab.killApiServer();
      await page.getByText('Stale data').waitFor({ timeout: 120_000 });
      await lab.restartApiServer();
      await lab.patch(BALANCE_POLICIES, 'lab', { spec: { suspend: true } });
      const probesAtRestart = probeCount;
      await waitFor(
        'further probes have ended',
        () => probeCount,
        (count) => count > probesAtRestart + 3,
      );
      expect(await page.getByRole('alert').allInnerTexts()).to.match(/Stale data.*not sent current data/);
      backoff.resolve();
      await page.getByText('Stale data').waitFor({ state: 'hidden', timeout: 120_000 });
      expect(await page.locator('h1').innerText()).to.include('suspended');
    });

    it('gives an unauthorized user a one-sentence error', async () => {
      const refused = await openAs('stranger').catch((error: Error) => error.message);
      expect(refused).to.match(
        /^cslb: You may not look at the BalancePolicies of namespace .* role view there\.\n$/,
      );
    });
  });
});
