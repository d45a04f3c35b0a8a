// @extended: It is slow.

import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core';
import { COMMANDS } from '../../src/commands/commands.ts';
import { pageAssets } from '../../src/commands/ui/assets.ts';
import { savedDocument } from '../../src/commands/ui/document.ts';
import type { SavedPage } from '../../src/presentation/ui-data.ts';
import { accessibilityViolations, startBrowser } from '../support/browser/browser.ts';
import { CHART_NOW_MS, chartPage, maintenancePage, nodeName } from '../support/browser/chart-pages.ts';
import { startWebUi } from '../support/browser/shown-page.ts';
import { liveLabs } from '../support/commands/live-lab.ts';
import { runCslb } from '../support/commands/run-cslb.ts';

describe("the web UI's charts, in a real browser,", () => {
  const labs = liveLabs();
  let browser: Browser;
  let page: Page;

  before(async function () {
    browser = await startBrowser(this);
  });
  afterEach(() => page?.close());
  after(() => browser?.close());

  async function open(saved: SavedPage, options: BrowserContextOptions = {}): Promise<void> {
    page = await browser.newPage({ timezoneId: 'UTC', ...options });
    await page.clock.setFixedTime(CHART_NOW_MS);
    await page.goto(pathToFileURL(labs.save('page.html', savedDocument(await pageAssets(), saved))).href);
    await page.getByRole('table').waitFor();
  }

  const nodeButton = (name: string) => page.getByRole('button', { name, exact: true });
  const row = (name: string) => page.getByRole('row').filter({ has: nodeButton(name) });
  const verdicts = () => page.locator('tbody td:last-child').allTextContents();
  const boxOf = async (locator: Locator) => (await locator.boundingBox()) ?? expect.fail('not visible');

  it('fit into 60 kB with the rest of the UI', async () => {
    const { script, style } = await pageAssets();
    expect(gzipSync(script).length + gzipSync(style).length).to.be.below(60_000);
  });

  it('show what any message has in backquotes as code', async () => {
    const { state, guests } = chartPage(3);
    const text = 'Set `a: b`.';
    const node = {
      name: 'pve1',
      state: 'Waiting',
      done: 0,
      stages: 3,
      isActive: false,
      isFailed: false,
      message: text,
    };
    const preview = {
      turns: [{ node: 'pve1', outcomes: [], causes: [text], targets: [], isEmpty: true, notes: [text] }],
      remedies: [{ advice: text, blockers: [text], needsPerson: true }],
    };
    const maintenance = {
      ...({ namespace: 'lab', name: 'kernel', purpose: 'reboots nodes', indicator: 'Warning' } as const),
      ...{ message: text, nodes: [node], preview },
    };
    const clusters = state.clusters.map((each) => ({ ...each, notes: [text], maintenances: [maintenance] }));
    const quoting = (key: string, value: unknown) =>
      ['why', 'message', 'reason', 'detail'].includes(key) && typeof value === 'string'
        ? `${value} ${text}`
        : value;
    await open({ state: JSON.parse(JSON.stringify({ ...state, clusters }), quoting), guests });
    await nodeButton(nodeName(0)).click();
    await page.getByRole('searchbox').fill('vm-100');
    await page.locator('.answer').waitFor();
    expect(await page.locator('.maintenance code').allTextContents()).to.include('a: b');
    expect(await page.locator('main').textContent()).not.to.include('`');
  });

  it('name the outlier, point a named arrow at the target, and keep numbers behind a click', async () => {
    await open(chartPage(3));
    await page.getByText(`1 of 3 nodes is well above the rest: ${nodeName(0)} (88%).`).waitFor();
    expect(await page.getByRole('columnheader', { name: 'Memory' }).textContent()).to.include('0%50%100%');
    await row(nodeName(2)).getByText('vm-102').waitFor();
    for (const [part, node] of [
      ['.arrows circle', 0],
      ['.arrows .head', 2],
    ] as const) {
      const [mark, line] = [await boxOf(page.locator(part)), await boxOf(row(nodeName(node)))];
      expect(mark.y + mark.height / 2).to.be.closeTo(line.y + line.height / 2, 1);
    }
    expect(await page.getByText('spread 46.0%').isVisible()).to.equal(false);
    await page.getByText('Evens out the load.').click();
    expect(await page.getByText('spread 46.0%').isVisible()).to.equal(true);
  });

  it('show whole node names on a phone, without widening the page', async () => {
    await open(chartPage(3), { viewport: { width: 390, height: 800 } });
    const overflowing = `[...document.querySelectorAll('html, tbody th')].filter((each) => each.scrollWidth > each.clientWidth).length`;
    expect(await page.evaluate(overflowing)).to.equal(0);
  });

  it('fit "not measured" on a phone, and credit balancing with nothing while a node is in maintenance', async () => {
    await open(chartPage(3), { viewport: { width: 390, height: 800 } });
    expect(await page.getByText('Did balancing help?').count()).to.equal(1);
    await page.close();
    await open(maintenancePage(), { viewport: { width: 390, height: 800 } });
    expect(await page.getByRole('cell', { name: 'not measured' }).count()).to.equal(2);
    const hiddenPx = `(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)(document.querySelector('.rows'))`;
    expect(await page.evaluate(hiddenPx)).to.equal(0);
    expect(await page.getByText(/Did balancing help|points apart|can move/).count()).to.equal(0);
    expect(await page.getByText('nuc3 reboots.').count()).to.equal(1);
  });

  it("show Cslb's three columns whole at a width of 375 pixels, while a node is overloaded and another reboots", async () => {
    await open(maintenancePage({ weight: 612, role: 'Overloaded' }), {
      viewport: { width: 375, height: 800 },
    });
    const table = await boxOf(page.locator('.rows'));
    const cpu = await boxOf(page.getByRole('columnheader', { name: 'CPU' }));
    expect(cpu.x + cpu.width).to.be.at.most(table.x + table.width);
  });

  it('give each node its failover verdict', async () => {
    await open(chartPage(3));
    expect(await verdicts()).to.deep.equal(['No', 'Unknown', 'Yes, except 2 guests']);
  });

  for (const colorScheme of ['light', 'dark'] as const) {
    it(`draw a node's guests by size, accessibly in ${colorScheme} colours`, async () => {
      await open(chartPage(3), { colorScheme });
      await nodeButton(nodeName(0)).press('Enter');
      const bound = page.getByRole('button', { name: 'vm-100 64Gi · cannot move' });
      const large = await boxOf(bound);
      const small = await boxOf(page.getByRole('button', { name: 'vm-101 32Gi (VMID 101)' }));
      expect((large.width * large.height) / (small.width * small.height)).to.be.closeTo(2, 0.1);
      await bound.click();
      await page.getByText(`stays on ${nodeName(0)}: it uses hostpci0`).waitFor();
      expect(await accessibilityViolations(page)).to.deep.equal([]);
    });
  }

  it('do not show a node as empty if there are no reports', async () => {
    await open({ ...chartPage(3), guests: {} });
    await nodeButton(nodeName(0)).click();
    await page.getByText('Its guests are unknown').waitFor();
  });

  it('draw a day of load with its migrations, and no line across a gap', async () => {
    await open(chartPage(3));
    const chart = page.getByRole('img', {
      name: /^Memory over time.* 56 points apart at Thu 05:50, and 12 at/,
    });
    await chart.scrollIntoViewIfNeeded();
    const [axis, gap] = [await boxOf(chart.locator('.axis').first()), await boxOf(chart.locator('.gap'))];
    const hourAt = ({ x, width }: typeof axis) => (24 * (x + width / 2 - axis.x)) / axis.width;
    expect(hourAt(gap)).to.be.closeTo(13, 0.1);
    expect(hourAt(await boxOf(chart.locator('.migrated rect').first()))).to.be.closeTo(6, 0.1);
    expect(await chart.locator('.migrated text').allTextContents()).to.deep.equal(['4', '1']);
    const middle = gap.x + gap.width / 2;
    const lines = await Promise.all((await chart.locator('polyline').all()).map(boxOf));
    expect(lines).to.have.length(12);
    for (const { x, width } of lines) expect(middle).not.to.be.within(x, x + width);
    await page.mouse.move(middle, gap.y + 20);
    await page.getByText('Not measured at this time.').waitFor();
    await page.mouse.move(axis.x + 1, gap.y + 20);
    await page.getByText('Thu 00:00: busiest 80%, mean 48%, idlest 24%').waitFor();
  });

  it('list only the notable ones of 100 nodes, and let any be selected', async () => {
    await open(chartPage(100));
    const chart = page.getByRole('img', {
      name: `Memory: 1 of 99 nodes is well above the rest: ${nodeName(0)}`,
    });
    expect(await chart.locator('text').allTextContents()).to.deep.equal(['0%', '25%', '50%', '75%', '100%']);
    expect(await page.getByRole('rowheader').getByRole('button').allTextContents()).to.deep.equal(
      [41, 0, 2, 1].map(nodeName),
    );
    expect(await row(nodeName(41)).textContent()).to.match(/offline.*unknown$/);
    await page.getByText(`No for ${nodeName(0)}. Unknown for ${nodeName(1)}. Yes for 97 nodes.`).waitFor();
    await chart.locator('.column').first().click();
    await page
      .getByRole('region', { name: `Node ${nodeName(0)}` })
      .getByText('100 guests')
      .waitFor();
    await page.getByRole('button', { name: 'Show all 100 nodes' }).click();
    await row(nodeName(99)).getByText('Yes').waitFor();
  });

  it('show the guests and verdicts of a snapshot, and no yes once the server is gone', async () => {
    const vm = { type: 'qemu', node: 'pve1', cpus: 1 } as const;
    const { env } = await labs.start({
      guests: [
        { ...vm, vmid: 100, name: 'gpu', memory: '4Gi', config: { hostpci0: '0000:41:00' } },
        { ...vm, vmid: 101, name: 'web', memory: '1Gi' },
      ],
    });
    const file = labs.save('lab.json', (await runCslb(['snapshot'], { env })).stdout);
    const shown = await startWebUi(COMMANDS, ['ui', '--snapshot', file]);
    try {
      page = await browser.newPage();
      await page.goto(shown.address);
      await page.getByText('100 is idle, 200 half used').waitFor();
      expect(await verdicts()).to.deep.equal(['Yes, except 1 guest', 'Yes', 'Yes']);
      await page.getByRole('searchbox').fill('pve1');
      await page.getByRole('list', { name: 'Guests' }).getByText('web').waitFor();
      await nodeButton('pve1').click();
      await page.getByRole('button', { name: 'gpu 4Gi · cannot move' }).waitFor();
    } finally {
      await shown.close();
    }
    await row('pve2').getByText('Unknown').waitFor();
  });
});
