// @extended: It runs the operator and a browser.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { STOPPED } from '../../src/api/resource.ts';
import { KUBECTL_COMMANDS } from '../../src/commands/kubectl/kubectl-commands.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { formatTime } from '../../src/lib/timestamp.ts';
import { suspensionCause } from '../../src/resources/suspension-status.ts';
import { accessibilityViolations, startBrowser } from '../support/browser/browser.ts';
import { startWebUi } from '../support/browser/shown-page.ts';
import { type Stored, startPolicyServer } from '../support/kubernetes/policy-server.ts';
import { DRAIN, sitesToDrain } from '../support/maintenance/drain-of-three.ts';
import { vm } from '../support/maintenance/ordinary-clusters.ts';
import { playgroundSites } from '../support/maintenance/playground-site.ts';

const LAPTOP = { width: 1280, height: 800 };

describe('the web UI in a real browser, beside the operator,', function () {
  this.timeout(300_000);
  const openSite = sitesToDrain();
  const openPlaygroundSite = playgroundSites();
  type Site = Awaited<ReturnType<typeof openSite>>;
  const cleanups: (() => Promise<unknown>)[] = [];
  let browser: Browser;
  let page: Page;

  before(async function () {
    browser = await startBrowser(this);
  });
  after(() => browser?.close());
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0)) await cleanup();
  });

  /** Opens the page on a copy of the site's objects. `show` copies them again, and waits for a text. */
  async function open(site: Site, objects: readonly Stored[] = site.stored()) {
    const server = await startPolicyServer();
    server.put(...objects);
    const sleep: typeof systemClock.sleep = (ms, signal) => systemClock.sleep(Math.min(ms, 100), signal);
    const clock = { ...systemClock, now: site.clock.now, sleep };
    const ui = await startWebUi(KUBECTL_COMMANDS, ['ui'], { KUBECONFIG: server.kubeconfig }, clock);
    page = await browser.newPage({ viewport: LAPTOP, reducedMotion: 'reduce' });
    cleanups.push(() => page.close(), ui.close, server.close);
    page.setDefaultTimeout(60_000);
    await page.clock.install({ time: clock.now() });
    await page.goto(ui.address);
    await page.locator('h1').waitFor();
    return {
      server,
      async show(text: string | RegExp): Promise<void> {
        await page.clock.setSystemTime(clock.now());
        server.put(...site.stored());
        await sees(text);
      },
    };
  }

  const sees = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const mainText = () => page.locator('main').innerText();
  const button = (name: string | RegExp) => page.getByRole('button', { name });
  const boxOf = async (selector: string) =>
    (await page.locator(selector).first().boundingBox()) ?? expect.fail(`The page lacks ${selector}.`);

  async function search(vmid: number): Promise<string> {
    await page.getByRole('searchbox').fill(`${vmid}`);
    const answer = page.locator('section[aria-labelledby=why] .answer', { hasText: `${vmid}` });
    return await answer.innerText();
  }

  it("shows the progress of a drain and its return in one place, without scrolling, and then the return's result", async () => {
    const site = await openSite();
    site.addMaintenance(DRAIN);
    await site.untilStarted(1);
    const { show } = await open(site);
    const places = new Set<string>();
    async function look(text: string | RegExp): Promise<void> {
      await show(text);
      const { x, y } = await boxOf('.maintenance .bars');
      places.add(`${x},${y}`);
      for (const row of await page.locator('.maintenance li, .maintenances .step, .buttons button').all()) {
        const box = (await row.boundingBox()) ?? expect.fail('A row is hidden.');
        expect(box.y + box.height, await row.innerText()).to.be.below(LAPTOP.height);
      }
    }
    await look('3 migrations');
    await site.untilStarted(3);
    await site.pass(0.2);
    await look('2 of 3 done');
    expect(await page.locator('.maintenances progress').count()).to.equal(1);
    expect(await accessibilityViolations(page)).to.deep.equal([]);
    await site.finish();
    await look('pve2 of soak is drained, and may be switched off.');
    expect((await mainText()).match(/No guest is left/g)).to.have.lengthOf(1);
    site.change({ action: 'Return' });
    await site.untilStarted(5);
    await look('1 of 3 done');
    await site.finish();
    await look('Every guest is back on its node.');
    expect([...places]).to.have.lengthOf(1);
    expect(await button(/maintenance/).count()).to.equal(0);
  });

  it("tells the same story of a guest in the search and in its node's panel", async () => {
    const site = await openSite();
    site.addMaintenance(DRAIN);
    await site.untilStarted(2);
    await open(site);
    const story = await search(202);
    expect(story).to.match(
      /^vm-202 \(202\) on pve2\s+Guest 202 is about to leave pve2 for the maintenance soak\.$/,
    );
    const { vmid: moved = 0 } = site.migrations[0] ?? {};
    expect(await search(moved)).to.match(/by the maintenance soak, from pve2 .* Why it was planned: /);
    await page.getByRole('button', { name: /^pve2/ }).first().click();
    await button(/planned to move.*VMID 202/).click();
    expect(await page.locator('.node-details .answer').innerText()).to.equal(story);
    expect(await button(`VMID ${moved}`).count()).to.equal(0);
  });

  it("keeps the policy's old plan out of the search and the buttons until a drain has been evaluated", async () => {
    const site = await openPlaygroundSite();
    const { show } = await open(site);
    await button(/^Approve/).waitFor();
    await sees('7 guests');
    expect(await search(101)).to.match(/The plan migrates guest 101.*The policy last saw it on pve1 at /s);
    site.addMaintenance({ ...DRAIN, migration: { localDisks: true, containers: 'Restart' } });
    await site.untilStarted(1);
    await show('The policy decides about cloud (101) again at its next evaluation.');
    await site.until(() => site.maintenance().node === undefined);
    await show('soak has not been evaluated since its maintenance.');
    expect(await button(/^Approve/).count()).to.equal(0);
    expect(await search(101)).to.not.include('The plan migrates');
    await site.pass(1);
    await show('The plan migrates guest 101');
    await button(/^Approve/).waitFor();
  });

  it('fills the bar of a drain as its guests leave', async () => {
    const site = await openSite();
    site.addMaintenance(DRAIN);
    await site.untilStarted(1);
    const { show } = await open(site);
    const fill = () =>
      page.evaluate<string>("getComputedStyle(document.querySelector('.bars i')).backgroundImage");
    expect(await fill()).to.match(/\) 0%/);
    await site.untilStarted(3);
    await show('2 of 3 done');
    expect(await fill()).to.match(/\) 66\.\d+%/);
  });

  it("tells of a guest's failed migration, and not that it has just migrated", async () => {
    const site = await openSite([vm(200, 'pve2', 4)]);
    site.proxmox.control.failNextMigration(200, 'migration aborted', 'No bridge vmbr7');
    site.addMaintenance(DRAIN);
    await site.until(() => site.maintenance().nodes?.[0]?.guests?.[0]?.reason !== undefined);
    await open(site);
    expect(await search(200))
      .to.match(/has failed to migrate.*\(Failed\): No bridge vmbr7/s)
      .and.not.include('just migrated');
  });

  it("advances the age of a finished drain's migration, in the search and in the node's panel", async () => {
    const site = await openSite([vm(200, 'pve2', 4)]);
    site.addMaintenance(DRAIN);
    await site.finish();
    await open(site);
    await search(200);
    await button(new RegExp(`^${site.migrations[0]?.target}`))
      .first()
      .click();
    await button(/VMID 200/).click();
    await page.clock.setSystemTime(site.clock.now() + 2 * 3_600_000);
    for (const panel of ['section[aria-labelledby=why]', '.node-details'])
      await page
        .locator(panel)
        .getByText(/ended 2h\w* ago/)
        .waitFor();
  });

  it('names both offline nodes once the second one has taken the quorum along', async () => {
    const site = await openSite();
    for (const node of ['pve2', 'pve3']) {
      site.proxmox.control.setNodeOffline(node);
      await site.pass(5);
    }
    await open(site);
    expect(await mainText())
      .to.include('no quorum')
      .and.include('2 nodes are offline (pve2, pve3)');
  });

  it('offers no action for a finished return that has left a guest away, and does not warn that it may start again', async () => {
    const site = await openSite();
    site.addMaintenance(DRAIN);
    await site.finish();
    const guest = site.proxmox.cluster.guests.get(201) ?? expect.fail('Guest 201 is missing.');
    guest.lock = 'suspended';
    site.change({ action: 'Return' });
    await site.finish();
    const { server } = await open(site);
    await sees('without 1 guest');
    expect(await button(/maintenance/).count()).to.equal(0);
    await button('Suspend balancing').click();
    await button('Resume balancing').waitFor();
    const policy = site.stored().find(({ kind }) => kind === 'BalancePolicy') ?? expect.fail('No policy.');
    const suspended = server.read(`${policy.metadata.namespace}/soak`) ?? expect.fail('No policy.');
    const suspension = {
      cause: suspensionCause(suspended) ?? 'Spec',
      since: '2026-01-04T01:00:00Z',
      message: 'Suspended.',
    };
    server.put({ ...suspended, status: { ...suspended.status, suspension } });
    await sees('Suspend policy soak: done');
    expect(await page.locator('.notice').innerText()).to.not.include('NodeMaintenance');
  });

  it('offers its buttons instead of commands for a suspended policy and a suspended drain', async () => {
    const site = await openSite();
    site.edit({ suspend: true });
    await site.pass(1);
    const { show } = await open(site);
    await button('Resume balancing').waitFor();
    expect(await mainText())
      .to.include('Suspended since')
      .and.not.include('kubectl patch');
    site.addMaintenance(DRAIN);
    await site.untilStarted(1);
    site.change({ suspend: true });
    await site.pass(5);
    await show('The drain of pve2 in soak is suspended.');
    await button('Resume maintenance soak').waitFor();
    expect(await mainText())
      .to.include('guests left: 2')
      .and.not.include('kubectl patch');
  });

  it('says what to do if a button is pressed while the API server is down', async () => {
    const site = await openSite();
    site.addMaintenance(DRAIN);
    await site.untilStarted(1);
    const { server } = await open(site);
    // The server takes its kubeconfig along, which a real outage does not.
    const kubeconfig = readFileSync(server.kubeconfig);
    await server.close();
    mkdirSync(dirname(server.kubeconfig));
    writeFileSync(server.kubeconfig, kubeconfig);
    for (const name of ['Evaluate now', 'Suspend balancing', 'Suspend maintenance soak']) {
      await button(name).click();
      const notice = await page.locator('.notice[data-state=failed]').innerText();
      expect(notice)
        .to.match(/API server at \S+ is unavailable\. Check it/)
        .and.not.include('/apis/');
      await button('Close').click();
    }
  });

  it("shows a guest's real node and the retry command after it was moved back by hand, and then failed to migrate", async () => {
    const site = await openPlaygroundSite();
    const { vmid, source } = await site.failAfterMoveBack();
    await open(site);
    await sees('7 guests');
    expect(await search(vmid))
      .to.include(`(${vmid}) on ${source}`)
      .and.match(/allow new attempts with: kubectl annotate .*retry-nodes/);
    for (const summary of await page.locator('.past li > details > summary').all()) await summary.click();
    expect(await page.locator('.past').innerText())
      .to.include(`guest ${vmid} was already back on ${source}`)
      .and.not.include(`qm migrate ${vmid}`);
  });

  it('ends the stop of a finished return with a button, and then offers none', async () => {
    const site = await openSite();
    site.addMaintenance(DRAIN);
    await site.finish();
    site.change({ action: 'Return' });
    await site.finish();
    site.change({}, { [STOPPED]: formatTime(site.clock.now()) });
    await site.pass(1);
    const { server } = await open(site);
    await button('Resume maintenance soak').click();
    await sees('Resume maintenance soak: done');
    expect(server.readMaintenance('lab/soak')?.metadata.annotations).to.deep.equal({});
    await button(/maintenance/).waitFor({ state: 'detached' });
  });

  it('keeps a drained guest on its target while its report lags behind an evaluation', async () => {
    const site = await openSite([vm(200, 'pve2', 4)]);
    site.addMaintenance(DRAIN);
    await site.untilStarted(1);
    const isReport = ({ kind }: Stored) => kind === 'GuestReport';
    const oldReports = site.stored().filter(isReport);
    await site.finish();
    await site.pass(6);
    await open(site, [...site.stored().filter((each) => !isReport(each)), ...oldReports]);
    await sees('3 guests');
    expect(await search(200)).to.include(`(200) on ${site.nodeOf(200)}`);
  });

  it('gives no time for a return that waits, and shows no backquotes in a notice', async () => {
    const site = await openSite();
    site.addMaintenance(DRAIN);
    await site.finish();
    site.change({ action: 'Return' });
    await site.until(() => site.maintenance().nodes?.[0]?.state !== 'Drained');
    const objects = site.stored().map((each) =>
      each.kind === 'NodeMaintenance'
        ? {
            ...each,
            status: {
              ...each.status,
              nodes: [{ name: 'pve2', state: 'Waiting', since: formatTime(site.clock.now()) } as const],
            },
          }
        : each,
    );
    await open(site, objects);
    expect(await page.locator('.maintenance li').innerText()).to.match(/^pve2\s+is waiting$/);
    await page.route('**/actions', (route) => route.abort());
    await button('Evaluate now').click();
    await sees('outcome unknown');
    expect(await page.locator('.notice pre').innerText())
      .to.include('The connection to kubectl cslb ui failed.')
      .and.not.include('`');
  });

  it('says that the guests are loading until the first reports arrive', async () => {
    const site = await openSite();
    const { show } = await open(
      site,
      site.stored().filter(({ kind }) => kind !== 'GuestReport'),
    );
    await sees('The guests are loading.');
    expect(await mainText()).to.not.include('CRDs');
    await show('5 guests');
  });

  it('says once whether balancing pauses after a migrated guest has crashed', async () => {
    const site = await openSite(Array.from({ length: 12 }, (_, at) => vm(200 + at, 'pve2', 4)));
    const statements = async () => (await mainText()).match(/balancing (goes on|pauses)/gi);
    site.edit({ mode: 'Automatic', strategy: 'Optimize' });
    site.proxmox.control.addHarm({ effect: 'power-off', when: 'arrival', after: '9m', times: 1 });
    await site.until(() => site.status().activity === 'Watching');
    const { show } = await open(site);
    await sees('may need attention');
    expect(await statements()).to.deep.equal(['balancing pauses']);
    await site.until(() => site.status().activity !== 'Watching');
    await show('balancing goes on');
    expect(await statements()).to.deep.equal(['balancing goes on']);
  });
});
