// @extended: It lets days pass on the simulator.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Simulator } from '../../../simulator/simulator.ts';
import { RETRY_NODES } from '../../../src/api/resource.ts';
import type { StoredCluster } from '../../../src/resources/kinds.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { badBootSites } from '../../support/maintenance/bad-boot-site.ts';
import {
  BALANCING_PRIVILEGES,
  container,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const RESTART = { migration: { containers: 'Restart' } };
const DAY_MINUTES = 24 * 60;
/** pve3 is full, so that only pve2 could take one of pve1's containers. */
const GUESTS = [
  ...[101, 102, 103, 104].map((vmid) => container(vmid, 'pve1', 12, { demand: { cpu: 1, memory: '11Gi' } })),
  vm(301, 'pve3', 48, { demand: { cpu: 2, memory: '44Gi' }, ...ON_ZFS }),
];
const SCENARIO = ordinaryCluster(GUESTS, {}, BALANCING_PRIVILEGES);
const CLOSURE = 'pve2 receives no guests until you reboot it, retry it or accept the harm';

describe('a policy whose token cannot bring back a container that pve2 does not start', () => {
  const open = badBootSites();

  async function strand() {
    const site = await open(GUESTS, { users: SCENARIO.users ?? [] });
    site.control.failStarts('pve2');
    site.operate(RESTART);
    await site.until(() => site.harmed().length > 0);
    await site.pass(1);
    const [vmid = 0] = site.down();
    return {
      ...site,
      vmid,
      arrivals: () => site.migrations.filter(({ target }) => target === 'pve2').length,
      async moveBack() {
        site.control.bulkMigrate('pve2', [vmid], 'pve1');
        await site.pass(1);
        site.control.actAsUser(vmid, 'start');
        await site.pass(6);
      },
      async passADay() {
        await site.passWithoutOperator(DAY_MINUTES);
        await site.pass(15);
      },
    };
  }
  type Site = Awaited<ReturnType<typeof strand>>;

  for (const [event, reopen] of [
    ['its reboot', (site: Site) => site.control.reboot('pve2')],
    ['a retry', (site: Site) => site.annotate({ [RETRY_NODES]: 'once' })],
    ['an acceptance', (site: Site) => site.accept()],
  ] as const) {
    for (const order of event === 'an acceptance' ? ['after'] : ['before', 'after'])
      it(`uses pve2 again on the first day, after ${event} ${order} the container is moved back${searchUnless(event === 'an acceptance' || (event === 'a retry' && order === 'before'))}`, async () => {
        const site = await strand();
        if (order === 'after') await site.moveBack();
        site.control.allowStarts('pve2');
        reopen(site);
        await site.pass(5);
        if (order === 'before' && site.down().includes(site.vmid)) await site.moveBack();
        await site.until(() => site.arrivals() > 1);
      });

    it(`sends pve2 no further container after a day, until ${event}${searchUnless(event === 'its reboot')}`, async () => {
      const site = await strand();
      expect(site.ready()).to.contain(`\`pct migrate ${site.vmid} pve1\``).and.contain(CLOSURE);
      await site.moveBack();
      expect(site.warnings('GuestHarmed').at(-1)).to.contain('It is now on pve1').and.contain(CLOSURE);
      await site.passADay();
      expect([site.arrivals(), site.down()]).to.deep.equal([1, []]);
      expect(site.ready()).to.contain(
        `pve2 receives no guests, because container ${site.vmid} did not start`,
      );
      site.control.allowStarts('pve2');
      reopen(site);
      await site.until(() => site.arrivals() > 1);
    });
  }

  it('keeps pve2 closed for a day if the harm is accepted while the container is still down there', async () => {
    const site = await strand();
    expect(site.ready()).to.contain(
      `${CLOSURE}, so repair it first. If you accept the harm now, the node stays closed for up to a day.`,
    );
    site.accept();
    await site.pass(15);
    site.restart();
    await site.moveBack();
    await site.pass(15);
    expect([site.arrivals(), site.down()]).to.deep.equal([1, []]);
    expect(site.ready()).to.contain('pve2 receives no guests for up to a day');
    site.control.allowStarts('pve2');
    await site.passADay();
    await site.until(() => site.arrivals() > 1);
  });

  it('keeps pve2 closed if the harm is accepted only on the second day, and the container is then moved back', async () => {
    const site = await strand();
    await site.passWithoutOperator(DAY_MINUTES + 60);
    site.accept();
    await site.pass(2);
    await site.moveBack();
    await site.passWithoutOperator(8 * 60);
    await site.pass(15);
    expect([site.arrivals(), site.down()]).to.deep.equal([1, []]);
    expect(site.ready()).to.contain('pve2 receives no guests for up to a day');
  });

  for (const state of ['running', 'stopped'])
    it(`keeps pve2 closed if the watch first finds the container ${state} on its old node`, async () => {
      const site = await open(GUESTS, { users: SCENARIO.users ?? [] });
      site.control.failStarts('pve2');
      site.operate(RESTART);
      await site.until(() => site.migrations.length > 0);
      const [{ vmid = 0 } = {}] = site.migrations;
      site.operators.at(-1)?.kill();
      await site.until(() => site.failedStarts(vmid) > 0);
      await site.pass(1);
      site.control.bulkMigrate('pve2', [vmid], 'pve1');
      await site.pass(1);
      if (state === 'running') site.control.actAsUser(vmid, 'start');
      await site.pass(1);
      site.restart();
      await site.pass(2);
      if (state === 'stopped') site.control.actAsUser(vmid, 'start');
      await site.pass(6);
      await site.passWithoutOperator(DAY_MINUTES);
      await site.pass(15);
      expect([site.migrations.map(({ target }) => target), site.down()]).to.deep.equal([
        ['pve2', 'pve1'],
        [],
      ]);
      expect(site.ready()).to.contain(`pve2 receives no guests, because container ${vmid} did not start`);
    });

  it('keeps pve2 closed after an upgrade from 0.1.0, which stored no mark', async () => {
    const site = await strand();
    await site.moveBack();
    site.operators.at(-1)?.kill();
    const [stored] = site.api.all<StoredCluster>('PveCluster') as [StoredCluster];
    const harmedGuests = site.harmed().map((guest) => ({ ...guest, retreat: 'Ended' as const }));
    const incidents = (stored.status?.incidents ?? []).map(({ stranded: _, ...incident }) => incident);
    site.api.put({ ...stored, status: { ...stored.status, harmedGuests, incidents } });
    site.restart();
    await site.pass(6);
    await site.passADay();
    expect([site.arrivals(), site.down()]).to.deep.equal([1, []]);
  });

  it('still says that pve2 stays closed if the owner comes hours later', async () => {
    const site = await strand();
    await site.passWithoutOperator(8 * 60);
    await site.pass(2);
    expect(site.ready()).to.contain(`\`pct migrate ${site.vmid} pve1\``).and.contain(CLOSURE);
  });

  it('keeps pve2 closed although the owner shuts the container down for a while, which ends its entry', async () => {
    const site = await strand();
    await site.moveBack();
    site.control.actAsUser(site.vmid, 'shutdown');
    await site.pass(6);
    expect(site.harmed()).to.deep.equal([]);
    site.control.actAsUser(site.vmid, 'start');
    await site.passADay();
    expect([site.arrivals(), site.down()]).to.deep.equal([1, []]);
  });

  it("lets a drain of the container's node begin after a day", async () => {
    const site = await strand();
    await site.moveBack();
    await site.passADay();
    site.addMaintenance({ action: 'Drain', nodes: ['pve1'], ...RESTART });
    await site.pass(5);
    expect(site.condition('Ready')?.message)
      .to.contain('pve2 receives no guests, because')
      .and.not.contain('this maintenance waits');
    expect(site.arrivals()).to.equal(1);
  });
});

describe('a drain whose token cannot bring back a container that pve2 does not start', function () {
  this.timeout(120_000);
  const open = badBootSites();
  const labs = liveLabs();
  let simulator: Simulator | undefined;
  afterEach(() => simulator?.stop());

  it('avoids pve2 if its user moves that container back, and accepts the harm to go on anyway', async () => {
    const guests = [...[101, 102, 103].map((vmid) => container(vmid, 'pve1', 8)), vm(301, 'pve3', 24)];
    const site = await open(guests, { users: SCENARIO.users ?? [] });
    site.control.failStarts('pve2');
    site.maintain({ action: 'Drain', nodes: ['pve1'], ...RESTART });
    await site.until(() => site.harmed().length > 0);
    const [vmid = 0] = site.down();
    site.control.bulkMigrate('pve2', [vmid], 'pve1');
    await site.pass(1);
    site.control.actAsUser(vmid, 'start');
    await site.pass(6);
    expect(site.condition('Ready')?.message).to.contain('It is now on pve1').and.contain('To go on anyway');
    site.accept();
    await site.pass(15);
    expect([site.down(), site.condition('Ready')?.reason]).to.deep.equal([[], 'Drained']);
  });

  for (const [situation, isReadable] of [
    ['although only pve2 has room', true],
    ["although that command cannot read the drain's status", false],
  ] as const)
    it(`leaves no further container down after \`cslb balance --accept-harm\`, ${situation}`, async () => {
      const scenario = ordinaryCluster(GUESTS, {}, [...BALANCING_PRIVILEGES, 'Pool.Allocate']);
      const clock = createVirtualClock();
      simulator = await startDirectSimulator({ scenario, clock });
      const { control, cluster } = simulator;
      const cslb = standaloneCommand(simulator, labs.folder, (milliseconds) => clock.advance(milliseconds));
      const stateFile = join(labs.folder, 'state.json');
      const drain = () => cslb(`drain pve1 --restart-containers --yes --state ${stateFile}`);
      const replaceInState = (text: string, replacement: string) =>
        writeFileSync(stateFile, readFileSync(stateFile, 'utf8').replace(text, replacement));
      await clock.advance(1_200_000);
      control.failStarts('pve2');
      await drain();
      const { vmid } = cluster.guests().find(({ node }) => node === 'pve2') ?? expect.fail();
      control.bulkMigrate('pve2', [vmid], 'pve1');
      await clock.advance(60_000);
      control.actAsUser(vmid, 'start');
      await clock.advance(2 * 3_600_000);
      const [flags] = /--accept-harm [^`]+/.exec((await drain()).text) ?? expect.fail();
      if (!isReadable) {
        replaceInState('"Draining"', '"OfALaterVersion"');
        expect((await drain()).text).to.contain('has a maintenance that this version cannot read');
      }
      expect((await cslb(`balance ${flags} --state ${stateFile}`)).code).to.equal(0);
      replaceInState('"OfALaterVersion"', '"Draining"');
      const { text } = await drain();
      expect(cluster.guests().filter(({ status }) => status !== 'running')).to.deep.equal([]);
      expect(text).to.contain('pve2 receives no guests for up to a day');
    });
});

describe('cslb balance with a token that cannot bring back a container that pve2 does not start', function () {
  this.timeout(120_000);
  const labs = liveLabs();
  let simulator: Simulator | undefined;
  afterEach(() => simulator?.stop());

  async function strand() {
    const clock = createVirtualClock();
    simulator = await startDirectSimulator({ scenario: SCENARIO, clock });
    const { control, cluster } = simulator;
    const cslb = standaloneCommand(simulator, labs.folder, (milliseconds) => clock.advance(milliseconds));
    const balance = (flags = '') => cslb(`balance --containers Restart ${flags}`.trim());
    const guestsOnTarget = () => cluster.guests().filter(({ node }) => node === 'pve2');
    await clock.advance(1_200_000);
    control.failStarts('pve2');
    const stalled = await balance();
    expect(stalled.text).to.contain(CLOSURE);
    const { vmid = 0 } = guestsOnTarget()[0] ?? {};
    return {
      clock,
      balance,
      guestsOnTarget,
      async moveBack() {
        control.bulkMigrate('pve2', [vmid], 'pve1');
        await clock.advance(60_000);
        control.actAsUser(vmid, 'start');
        await clock.advance(2 * 3_600_000);
        await balance();
      },
      async repairAndRunWith(way: string) {
        control.allowStarts('pve2');
        if (way === '--retry-nodes') return void (await balance(way));
        const [flags] = /--accept-harm [^`]+/.exec(stalled.text) ?? [];
        expect((await balance(flags)).text).to.contain('Accepted 1 harmed guest.');
        await balance();
      },
    };
  }

  it('uses pve2 again only a day after a run with --accept-harm while the container is still down there', async () => {
    const site = await strand();
    await site.repairAndRunWith('--accept-harm');
    await site.moveBack();
    expect(site.guestsOnTarget()).to.deep.equal([]);
    await site.clock.advance(DAY_MINUTES * 60_000);
    await site.balance();
    expect(site.guestsOnTarget().map(({ status }) => status)).to.include('running');
  });

  for (const way of ['--retry-nodes', '--accept-harm']) {
    it(`sends pve2 no further container for days, until a run with ${way}${searchUnless(way === '--retry-nodes')}`, async () => {
      const site = await strand();
      await site.moveBack();
      for (const days of [0, 3]) {
        await site.clock.advance(days * DAY_MINUTES * 60_000);
        const { code, text } = await site.balance();
        expect([code, site.guestsOnTarget()], text).to.deep.equal([0, []]);
        expect(text)
          .to.contain('pve2 receives no guests, because')
          .and.contain('run `cslb balance` once with --retry-nodes, or reboot the node');
      }
      await site.repairAndRunWith(way);
      expect(site.guestsOnTarget()).not.to.deep.equal([]);
    });

    for (const order of way === '--accept-harm' ? ['after'] : ['before', 'after'])
      it(`uses pve2 again on the first day, after a run with ${way} ${order} the container is moved back${searchUnless(way === '--accept-harm' || order === 'before')}`, async () => {
        const site = await strand();
        if (order === 'after') await site.moveBack();
        await site.repairAndRunWith(way);
        if (order === 'before') await site.moveBack();
        expect(site.guestsOnTarget().map(({ status }) => status)).to.include('running');
      });
  }
});
