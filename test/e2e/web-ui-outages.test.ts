// @extended: It runs the operator, kube-apiserver and a browser.
import { readFileSync, writeFileSync } from 'node:fs';
import { delimiter } from 'node:path';
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { ensureControlPlane } from '../../scripts/tools/control-plane.mjs';
import { APPROVE } from '../../src/api/resource.ts';
import { KUBECTL_COMMANDS } from '../../src/commands/kubectl/kubectl-commands.ts';
import { BALANCE_POLICIES } from '../../src/resources/kinds.ts';
import { startBrowser } from '../support/browser/browser.ts';
import { startWebUi } from '../support/browser/shown-page.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import type { LabCluster } from '../support/lab/lab-cluster.ts';
import { startDroppingRelay } from '../support/processes/dropping-relay.ts';
import { WAIT_TIMEOUT_MS, waitFor } from '../support/processes/wait-for.ts';

describe('the web UI in a real browser, when it loses the API server,', function () {
  this.timeout(600_000);
  const cleanups: (() => Promise<unknown>)[] = [];
  let browser: Browser;
  let page: Page;
  let lab: Lab;
  let cluster: LabCluster;

  before(async function () {
    browser = await startBrowser(this);
  });
  after(() => browser?.close());
  beforeEach(async () => {
    lab = await openLab('outage');
    cleanups.push(lab.close);
    lab.startOperator();
    cluster = await lab.addCluster('lab', skewedCluster('lab', { migrationBandwidth: '20Mi' }));
    await lab.addPolicy('lab', { mode: 'Approve' });
  });
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  });

  const headline = () => page.locator('h1').innerText();
  const staleMark = () => page.getByText('Stale data since');

  async function open(env: Readonly<Record<string, string>>): Promise<void> {
    const ui = await startWebUi(KUBECTL_COMMANDS, ['ui', '--namespace', lab.namespace], env);
    page = await browser.newPage({ reducedMotion: 'reduce' });
    cleanups.push(ui.close, () => page.close());
    page.setDefaultTimeout(WAIT_TIMEOUT_MS);
    await page.goto(ui.address);
    await page.getByText('lab has a plan for you').waitFor();
  }

  it('marks its figures as stale until it has caught up, behind a gateway without HTTP/2 that drops its connections', async () => {
    const { adminKubeconfig, serverUrl } = lab.controlPlane;
    const relay = await startDroppingRelay(Number(new URL(serverUrl).port));
    cleanups.push(relay.close);
    const kubeconfig = `${adminKubeconfig}-${lab.namespace}`;
    writeFileSync(
      kubeconfig,
      readFileSync(adminKubeconfig, 'utf8').replace(serverUrl, `https://127.0.0.1:${relay.port}`),
    );
    const path = [await ensureControlPlane(process.env), process.env.PATH].join(delimiter);
    await open({ KUBECONFIG: kubeconfig, PATH: path, DISABLE_HTTP2: '1' });

    relay.drop();
    await lab.patch(BALANCE_POLICIES, 'lab', { spec: { suspend: true } });
    await staleMark().waitFor();
    expect(await headline()).to.include('Last known: lab has a plan for you');
    relay.passNew();
    await staleMark().waitFor({ state: 'hidden' });
    expect(await headline()).to.include('suspended');
    await lab.patch(BALANCE_POLICIES, 'lab', { spec: { suspend: false } });
    await page.getByRole('heading', { name: /^lab has a plan for you/ }).waitFor();
  });

  it('shows where a guest is once the operator, which has lost it too, has recorded the end of its migration', async () => {
    await open({ KUBECONFIG: lab.controlPlane.adminKubeconfig });
    const { plan } = (await lab.policy('lab')).status ?? {};
    await lab.patch(BALANCE_POLICIES, 'lab', { metadata: { annotations: { [APPROVE]: plan?.id } } });
    await page.getByText('1 guest is on its way').waitFor();
    const { guests } = cluster.simulator.cluster;
    await waitFor(
      'the migration task',
      () => cluster.simulator.cluster.tasks(),
      (tasks) => tasks.some(({ source }) => source !== undefined),
    );

    await lab.killApiServer();
    try {
      await staleMark().waitFor();
      await page.locator('.step').getByText('state unknown').waitFor();
      await waitFor(
        'the arrival',
        () => guests().find(({ vmid }) => vmid === 101)?.node,
        (node) => node === 'pve2',
      );
    } finally {
      await lab.restartApiServer();
    }
    await staleMark().waitFor({ state: 'hidden' });
    await page.getByText('The record begins').waitFor();
    await page.getByRole('searchbox').fill('101');
    await page.getByText('guest-101 (101) on pve2').waitFor();
    const counts = ['pve1', 'pve2', 'pve3', 'pve4'].map(
      (name) => `${guests().filter(({ node, status }) => node === name && status === 'running').length}`,
    );
    // The counts combine the policy's status with its GuestReports, which the operator writes a moment later.
    await waitFor(
      `the counts ${counts}`,
      () => page.locator('td.count').allInnerTexts(),
      (shownCounts) => shownCounts.join() === counts.join(),
    );
    expect(await page.locator('.past li').count()).to.equal(1);
  });
});
