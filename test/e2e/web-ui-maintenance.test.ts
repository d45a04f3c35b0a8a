// @extended: It runs the operator and a browser.
import { expect } from 'chai';
import type { Browser } from 'playwright-core';
import type { GuestDocument } from '../../simulator/scenario/guest-document.ts';
import { runCommandLine } from '../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../src/commands/kubectl/kubectl-commands.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { startBrowser } from '../support/browser/browser.ts';
import { startWebUi } from '../support/browser/shown-page.ts';
import { recordedIo } from '../support/commands/command-io.ts';
import { type Stored, startPolicyServer } from '../support/kubernetes/policy-server.ts';
import { withHomes } from '../support/maintenance/ha-lab.ts';
import { NODES, RANKED, threeEach } from '../support/maintenance/ha-sites.ts';
import { maintainedSites } from '../support/maintenance/maintained-site.ts';
import { container, vm } from '../support/maintenance/ordinary-clusters.ts';

const PHONE = { width: 375, height: 800 };
const KINDS = ['PveCluster', 'BalancePolicy', 'NodeMaintenance'] as const;
const CONTAINERS = [1, 2, 3].map((host) => container(100 * host, `pve${host}`, 2));

const count = (text: string, words: string) => text.split(words).length - 1;

describe('a blocked reboot of all nodes', () => {
  const openSite = maintainedSites();
  let browser: Browser;
  before(async function () {
    browser = await startBrowser(this);
  });
  after(() => browser?.close());

  /** Runs the operator for ten minutes, and returns what the web UI on a phone and `kubectl cslb status` then show. */
  async function shown(
    guests: readonly GuestDocument[],
    spec: object = {},
    kinds: readonly (typeof KINDS)[number][] = KINDS,
  ) {
    const site = await openSite(guests, { nodes: NODES, ...withHomes(guests, RANKED) });
    site.maintain({ action: 'Reboot', nodes: ['*'], onlyIf: 'Always', ...spec });
    await site.pass(10);
    const server = await startPolicyServer();
    server.put(...kinds.flatMap((kind) => site.api.all<Stored>(kind)));
    const env = { KUBECONFIG: server.kubeconfig };
    const clock = { ...systemClock, now: site.clock.now };
    const ui = await startWebUi(KUBECTL_COMMANDS, ['ui'], env, clock);
    const page = await browser.newPage({ viewport: PHONE });
    try {
      await page.clock.install({ time: clock.now() });
      await page.goto(ui.address);
      await page.getByText('Preview: it cannot finish yet').waitFor({ timeout: 60_000 });
      expect(await page.evaluate('document.documentElement.scrollWidth')).to.be.at.most(PHONE.width);
      const io = recordedIo({ env, clock });
      await runCommandLine(['status', '--all-namespaces'], io, KUBECTL_COMMANDS, KUBECTL_CSLB);
      return {
        page: await page.locator('body').innerText(),
        status: io.written.stdout.replaceAll(/\s+/g, ' '),
      };
    } finally {
      await page.close();
      await ui.close();
      await server.close();
    }
  }

  it("has the advice for HA's guests once and whole on the page, and still names each node's guests", async () => {
    const { page } = await shown(threeEach(3));
    for (const words of ['shutdown_policy=migrate', '--failback 0', '--failback 1', 'haGuestsThatCannotMove'])
      expect(count(page, words), page).to.equal(1);
    expect(page).to.include('301 vm-301 on pve3').and.not.include('…');
  });

  it('has the advice for containers once on the page', async () => {
    const { page } = await shown(CONTAINERS);
    expect(count(page, 'Set migration.containers: Restart'), page).to.equal(1);
  });

  it('keeps the advice for a later node on the page, if it differs from that of the stall', async () => {
    const { page } = await shown([...CONTAINERS, vm(301, 'pve3', 2, { config: { hostpci0: '0000:41:00' } })]);
    expect(page)
      .to.include('Set migration.containers: Restart')
      .and.include('Set guestsThatCannotMove: Shutdown');
  });

  for (const [title, kinds] of [
    ['with a policy', KINDS],
    ['without a policy', ['PveCluster', 'NodeMaintenance']],
  ] as const)
    it(`is named once by the page and by the status while it waits for its window, ${title}`, async () => {
      const windows = [{ schedule: '0 1 1 6 *', duration: '5h', timeZone: 'UTC' }];
      const { page, status } = await shown(
        [vm(100, 'pve1', 2), container(200, 'pve2', 2)],
        { windows },
        kinds,
      );
      for (const text of [page, status])
        expect(count(text, 'It will be blocked by 200 ct-200 on pve2.'), text).to.equal(1);
    });
});
