// @extended: It is slow.

import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { isStopped, isSuspended } from '../../src/api/suspension.ts';
import { KUBECTL_COMMANDS } from '../../src/commands/kubectl/kubectl-commands.ts';
import { type Clock, systemClock } from '../../src/lib/clock.ts';
import type { StoredMaintenance, StoredPolicy } from '../../src/resources/kinds.ts';
import { suspensionCause } from '../../src/resources/suspension-status.ts';
import { accessibilityViolations, startBrowser } from '../support/browser/browser.ts';
import { type RunningWebUi, startWebUi } from '../support/browser/shown-page.ts';
import { type PolicyServer, type Stored, startPolicyServer } from '../support/kubernetes/policy-server.ts';
import {
  clusterWith,
  condition,
  drainingMaintenance,
  failedPlanPolicy,
  MIGRATING,
  minutesAgo,
  NOW,
  OVERDUE,
  PROBLEM_STATES,
  placement,
  planFor,
  policyWith,
  reportWith,
} from '../support/policies/cluster-states.ts';
import { waitFor } from '../support/processes/wait-for.ts';

/** The time stands still, and probes and retries come quickly. */
const clock: Clock = {
  ...systemClock,
  now: () => NOW,
  sleep: (milliseconds, signal) => systemClock.sleep(Math.min(milliseconds, 100), signal),
};

const DB = { vmid: 300, name: 'db', node: 'pve3', reason: 'NotNeeded' };
const awaitingApproval = (vmid: number) =>
  policyWith({ activity: 'AwaitingApproval', plan: planFor(vmid) }, { mode: 'Approve' });

describe('the web UI in a real browser, when things go wrong,', () => {
  let browser: Browser;
  let context: BrowserContext;
  let page: Page;
  let server: PolicyServer;
  let ui: RunningWebUi;
  const errors: Error[] = [];

  before(async function () {
    browser = await startBrowser(this);
    context = await browser.newContext({ reducedMotion: 'reduce' });
    context.setDefaultTimeout(60_000);
    await context.clock.install({ time: NOW });
    page = await context.newPage();
    page.on('pageerror', (error) => errors.push(error));
  });
  after(() => browser?.close());
  beforeEach(async () => {
    server = await startPolicyServer();
  });
  afterEach(async () => {
    for (const tab of context.pages()) if (tab !== page) await tab.close();
    await ui.close();
    await server.close();
    expect(errors.splice(0)).to.deep.equal([]);
  });

  async function start(...args: readonly string[]): Promise<void> {
    ui = await startWebUi(KUBECTL_COMMANDS, ['ui', ...args], { KUBECONFIG: server.kubeconfig }, clock);
  }

  async function open(...objects: readonly Stored[]): Promise<void> {
    server.put(...objects);
    await start();
    await page.goto(ui.address);
    await sees('Context lab, all namespaces');
  }

  const sees = (text: string | RegExp, tab = page) => tab.getByText(text).first().waitFor();
  const headline = () => page.locator('h1').textContent();
  const greenIcons = () => page.getByRole('img', { name: 'balanced', exact: true }).count();
  const section = (id: string) => page.locator(`section[aria-labelledby=${id}]`).innerText();
  const isPolicySuspended = () =>
    isSuspended(server.read('proxmox/lab') ?? expect.fail('The policy is gone.'));

  /** Plays an operator that has seen the suspension of the policy, or of the maintenance. */
  async function confirm(
    read: () => StoredPolicy | StoredMaintenance | undefined = () => server.read('proxmox/lab'),
  ): Promise<void> {
    const object = await waitFor(
      'the suspension',
      async () => read(),
      (each) => each !== undefined && isSuspended(each),
    );
    const suspension = {
      cause: object && suspensionCause(object),
      since: minutesAgo(0),
      message: 'Suspended.',
    };
    server.put({ ...object, status: { ...object?.status, suspension } } as Stored);
  }

  /** Presses a button, and confirms its dialog if it has one. */
  async function press(name: string): Promise<void> {
    await page.getByRole('button', { name }).press('Enter');
    if (/^(Approve|Stop)/.test(name)) await page.locator('dialog .main').press('Enter');
  }

  for (const { title, detail, objects } of PROBLEM_STATES) {
    it(`leads with "${title}"`, async () => {
      await open(...objects);
      expect(await headline()).to.equal(`lab: ${title}.`);
      expect((await page.locator('.why').allInnerTexts()).join().split(detail)).to.have.lengthOf(2);
      expect(await greenIcons()).to.equal(0);
    });
  }

  it('shows stale data in the overview, and opens a cluster in a second tab', async () => {
    const other = policyWith({}, { clusterRef: { name: 'home' } });
    await open(policyWith({ ...OVERDUE, ...MIGRATING }), {
      ...other,
      metadata: { ...other.metadata, name: 'home' },
    });
    expect(await headline()).to.equal('1 of 2 clusters needs you.');
    const link = page.locator('.overview a').first();
    expect(await link.innerText()).to.include('lab: The status may be stale.');
    const tab = await context.newPage();
    await tab.goto(`${page.url()}${await link.getAttribute('href')}`);
    await sees('state unknown', tab);
    expect(await tab.getByRole('progressbar').count()).to.equal(0);
  });

  it('withdraws a positive failover verdict as soon as a node is lost', async () => {
    const conditions = [condition('SurvivesNodeLoss', 'True', 'RoomForFailures')];
    await open(policyWith({ conditions }, placement({ failures: 1 })));
    await sees('Survives a node loss: yes.');
    server.put(clusterWith({ nodes: { total: 3, online: 2 } }));
    await sees('Survives a node loss: unknown.');
  });

  it('reports a failed plan without its forecast', async () => {
    await open(failedPlanPolicy());
    expect(await section('plan'))
      .to.include('2 of 2 failed')
      .and.include('No bridge vmbr7')
      .and.not.include('8.0%');
  });

  it('approves only the plan that the dialog was opened for @core', async () => {
    await open(awaitingApproval(101));
    await page.getByRole('button', { name: 'Approve the plan' }).click();
    server.put(awaitingApproval(102));
    await sees('This plan is gone.');
    await page.keyboard.press('Enter');
    expect(await page.getByRole('dialog').innerText())
      .to.include(planFor(101).id)
      .and.include('vm-101');
    await press('Cancel');
    await page.locator('dialog').waitFor({ state: 'detached' });
    await press('Approve the plan');
    await sees(`Approved plan ${planFor(102).id}`);
    expect(server.changes).to.have.lengthOf(1);
  });

  it("shows a maintenance's own migrations and steps, and suspends it separately", async () => {
    await open(policyWith({ plan: planFor(101) }), drainingMaintenance());
    expect(await section('plan'))
      .to.match(/kernel.*1 of 3 done.*vm-202.*vm-201/s)
      .and.not.include('vm-101');
    expect(await section('history')).to.include('vm-200');
    const skipped = page.locator('.maintenance li').filter({ hasText: 'pve2' });
    expect(await skipped.innerText()).to.include('needs no reboot');
    expect(await skipped.locator('.done').count()).to.equal(0);
    await press('Suspend balancing');
    await confirm();
    expect(await page.locator('.notice strong').innerText()).to.include('is NOT suspended, and goes on');
    for (const verb of ['Suspend', 'Resume']) {
      await press(`${verb} maintenance kernel`);
      if (verb === 'Suspend') await confirm(() => server.readMaintenance('proxmox/kernel'));
      await sees(`${verb} maintenance kernel: done`);
      expect(server.readMaintenance('proxmox/kernel')?.spec.suspend).to.equal(verb === 'Suspend');
    }
    expect(await accessibilityViolations(page)).to.deep.equal([]);
  });

  it('reports the failure of each button', async () => {
    const conditions = [condition('Ready', 'True', 'OutsideWindow')];
    const maintenance = { ...drainingMaintenance(), status: { conditions } };
    await open(awaitingApproval(101), maintenance);
    server.overload(/^PATCH/, 6, 'nothing');
    const fails = async (button: string, notice = button) => {
      await press(button);
      await sees(`${notice}: failed`);
      expect(await page.locator('.notice pre').innerText()).to.match(
        /API server at \S+ is unavailable|forbidden/,
      );
    };
    await fails('Approve the plan', 'Approve the plan of lab');
    await fails('Evaluate now', 'Evaluate policy lab');
    await fails('Suspend balancing', 'Suspend policy lab');
    await fails('Suspend maintenance kernel');
    const suspendedMaintenance = { ...maintenance, spec: { ...maintenance.spec, suspend: true } };
    server.put(policyWith({}, { suspend: true }), suspendedMaintenance);
    await fails('Resume balancing', 'Resume policy lab');
    await fails('Resume maintenance kernel');
    expect(server.changes).to.deep.equal([]);
    server.forbid(/^GET nodemaintenances/);
    await fails('Stop everything');
  });

  it('ends only the stop of a suspended maintenance with the first click on Resume', async () => {
    const maintenance = drainingMaintenance();
    await open(policyWith(), { ...maintenance, spec: { ...maintenance.spec, suspend: true } });
    const stored = () => server.readMaintenance('proxmox/kernel');
    await press('Stop everything');
    await waitFor(
      'the stop',
      async () => stored(),
      (each) => each !== undefined && isStopped(each),
    );
    await Promise.all([confirm(), confirm(stored)]);
    await sees('Stop everything: done');
    await press('Resume maintenance kernel');
    await sees('Resume maintenance kernel: still suspended');
    await sees('keeps its own suspension');
    expect([stored()?.spec.suspend, stored()?.metadata.annotations]).to.deep.equal([true, {}]);
    await press('Resume maintenance kernel');
    await sees('is no longer suspended');
    expect(stored()?.spec.suspend).to.equal(false);
  });

  for (const [button, notice] of [
    ['Stop everything', 'Stop everything'],
    ['Suspend balancing', 'Suspend policy lab'],
  ] as const) {
    it(`does not call "${button}" done if no operator confirms it`, async () => {
      await open({ ...policyWith(), status: {} });
      await press(button);
      await sees(`${notice}: not confirmed`);
      expect(await page.locator('.notice strong').first().innerText()).to.include('Check that it runs');
    });
  }

  it('keeps the last data and retries a stop while the API server is down', async () => {
    await open(policyWith(), reportWith([DB]));
    expect(await greenIcons()).to.equal(1);
    server.overload(/./, Number.POSITIVE_INFINITY, 'nothing');
    await sees('Stale data since');
    expect(await greenIcons()).to.equal(0);
    await page.reload();
    await page.getByRole('searchbox').fill('db');
    await sees('db (300) stays on pve3');
    await press('Stop everything');
    await sees('Stop everything: pending');
    await sees('Not confirmed yet, trying again');
    server.recover();
    await confirm();
    await sees('Stop everything: done');
    expect(isPolicySuspended()).to.equal(true);
  });

  it('keeps the mark of stale data in view while the user scrolls', async () => {
    await open(policyWith({ plan: planFor(101) }), drainingMaintenance(), reportWith([DB]));
    server.overload(/./, Number.POSITIVE_INFINITY, 'nothing');
    await sees('Stale data since');
    expect(await page.evaluate('scrollTo(0, document.body.scrollHeight), scrollY')).to.be.above(200);
    expect((await page.getByRole('alert').boundingBox())?.y).to.be.within(0, 20);
  });

  it('says on its terminal that nothing was stopped while a stop retries, and then the result', async () => {
    await open(policyWith());
    server.overload(/./, Number.POSITIVE_INFINITY, 'nothing');
    await press('Stop everything');
    await sees('Not confirmed yet, trying again');
    await page.reload();
    expect(ui.output()).to.include('Nothing was stopped yet').and.not.include('is stopped');
    server.forbid(/^PATCH/);
    server.recover();
    await waitFor('the result', ui.output, (text) =>
      text.includes('has failed, so NOT everything is stopped'),
    );
  });

  it('puts the notices of an approval and of a resumption above the nodes and the plan, and calls no plan done', async () => {
    await open(awaitingApproval(101));
    // One call measures everything, because an update may move the page between two calls.
    const coveredParts = () =>
      page.evaluate(`[...document.querySelectorAll('main section, .buttons')].filter((part) => {
        const [box, notice] = [part, document.querySelector('.notice')].map((each) => each.getBoundingClientRect());
        return box.top < notice.bottom && box.bottom > notice.top;
      }).map((part) => part.innerText)`);
    await press('Approve the plan');
    await sees('Approved plan');
    expect(await page.locator('.notice b').innerText()).to.equal('Approved the plan of lab');
    expect(await coveredParts()).to.deep.equal([]);
    await press('Stop everything');
    await confirm();
    await sees('Stop everything: done');
    await press('Resume balancing');
    await sees('Resume policy lab: done');
    expect(await coveredParts()).to.deep.equal([]);
  });

  it("follows a guest's report, and offers no target on a dead node", async () => {
    await open(policyWith(), reportWith([DB]));
    await page.getByRole('searchbox').fill('db');
    await sees('could go to pve1 or pve2');
    server.put(reportWith([{ ...DB, reason: 'NodeUnavailable' }], 'pve3'));
    await sees('It cannot migrate until pve3 is back online.');
    expect(await section('why')).not.to.include('could go');
  });

  it("prefers a newer migration to a guest's report", async () => {
    await open(
      policyWith(),
      drainingMaintenance(),
      reportWith([201, 202].map((vmid) => ({ ...DB, vmid, node: 'pve1' }))),
    );
    await page.getByRole('searchbox').fill('201');
    await sees('db (201) on pve2');
    await sees(/last migration of guest 201 by the maintenance \S+, from pve1 to pve2/);
    await page.getByRole('searchbox').fill('202');
    await sees('Guest 202 is migrating from pve1 to pve2');
    expect(await section('why')).not.to.include('stays on');
  });

  it('acts only on the context and server that it shows', async () => {
    await open(policyWith());
    const config = readFileSync(server.kubeconfig, 'utf8');
    writeFileSync(server.kubeconfig, config.replace('"current-context":"lab"', '"current-context":"other"'));
    await press('Suspend balancing');
    await confirm();
    await sees(/Suspend policy lab: done at \d\d:\d\d/);
    writeFileSync(server.kubeconfig, config.replace('127.0.0.1', 'localhost'));
    await press('Resume balancing');
    await sees('The kubeconfig now points to');
    expect(isPolicySuspended()).to.equal(true);
  });

  it('stops everything with six tabs open, and updates them all', async () => {
    await open(policyWith());
    while (context.pages().length < 6) {
      const tab = await context.newPage();
      await tab.goto(ui.address);
      await sees('lab is balanced.', tab);
    }
    await press('Stop everything');
    await confirm();
    await sees('Stop everything: done');
    for (const tab of context.pages()) await sees(/^All work in lab is stopped/, tab);
  });

  it('reports that the command has ended, and accepts its new address in the old tab', async () => {
    await open(policyWith());
    await ui.close();
    await sees('Last known: lab is balanced.');
    await press('Stop everything');
    await sees('Stop everything: outcome unknown');
    await start('--port', new URL(ui.address).port);
    await page.reload();
    await sees('Open the full address that the command printed');
    expect(await headline()).to.equal('Not connected.');
    await page.goto(ui.address);
    await sees(/^lab is balanced/);
    expect(page.url()).not.to.include('secret');
  });

  it('notices a connection that hangs', async () => {
    await open(policyWith());
    await page.route('**/updates', () => undefined, { times: 1 });
    await page.clock.fastForward(30_000);
    await sees('Last known: lab is balanced.');
  });

  it('shows the failed node of a large maintenance first', async () => {
    const since = minutesAgo(9);
    const done = Array.from(
      { length: 99 },
      (_, index) => ({ name: `n${index}`, state: 'Done', since, doneTime: since }) as const,
    );
    await open(policyWith(), {
      ...drainingMaintenance(),
      status: { nodes: [...done, { name: 'pve2', state: 'Failed', since }] },
    });
    expect(await page.locator('.maintenance li').first().innerText()).to.match(/pve2.*has failed/s);
    await sees('Show all 100');
  });

  it('shows no migration progress while Proxmox VE is unreachable', async () => {
    await open(
      policyWith(MIGRATING),
      clusterWith({ conditions: [condition('Ready', 'False', 'Unreachable')] }),
    );
    expect(await section('plan'))
      .to.include('state unknown')
      .and.not.include('40%');
  });
});
