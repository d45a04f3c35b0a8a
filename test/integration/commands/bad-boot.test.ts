// @extended: It runs whole reboots on the simulator.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { homeRules } from '../../support/maintenance/bad-boot-site.ts';
import {
  container,
  HA,
  MAINTENANCE_PRIVILEGES,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const OTHERS = [vm(201, 'pve2', 4), vm(301, 'pve3', 8)];
const RETURNING = [container(101, 'pve1', 2), vm(103, 'pve1', 2), ...OTHERS];

describe('cslb on a node that cannot start containers', function () {
  this.timeout(120_000);
  const labs = liveLabs();
  let simulator: Simulator | undefined;
  afterEach(() => simulator?.stop());

  async function open(scenario: ScenarioDocument) {
    const clock = createVirtualClock();
    const started = await startDirectSimulator({ scenario, clock });
    simulator = started;
    await clock.advance(1_200_000);
    const { control, cluster } = started;
    const guest = (vmid: number) => cluster.guests().find((each) => each.vmid === vmid);
    const down = () => cluster.guests().flatMap(({ vmid, status }) => (status === 'running' ? [] : vmid));
    const cslb = standaloneCommand(started, labs.folder, (milliseconds) => clock.advance(milliseconds));
    return { clock, control, guest, down, cslb };
  }

  it('ends a reboot only once the container runs on its last node, and brings it home with --retry', async () => {
    const { cslb, control, guest, down } = await open(ordinaryCluster(RETURNING));
    control.addBootFault({ node: 'pve1', failContainerStarts: true });
    const stalled = await cslb('reboot pve1 --yes --restart-containers');
    expect([stalled.code, down()], stalled.text).to.deep.equal([3, []]);
    expect(stalled.text)
      .to.include(`but started on another node. It is now on ${guest(101)?.node}`)
      .and.not.include('Longest downtime');

    control.repairNode('pve1');
    expect(stalled.text).to.include('run this command again with --retry');
    const { code, text } = await cslb('reboot pve1 --yes --restart-containers --retry');
    expect([code, guest(101)?.node, down()], text).to.deep.equal([0, 'pve1', []]);
    expect(text).to.include('Every guest that was migrated is back on its node.');
    expect(text)
      .to.include(
        'The downtime of 101 ct-101 in a failed migration was not measured. Of the other guests, the longest was 45ms',
      )
      .and.not.include('Longest downtime');
  });

  it('ends a reboot with the two commands, and claims no success, if it may not start the container', async () => {
    const privileges = MAINTENANCE_PRIVILEGES.filter((privilege) => privilege !== 'VM.PowerMgmt');
    const { cslb, control, down } = await open(ordinaryCluster(RETURNING, {}, privileges));
    control.addBootFault({ node: 'pve1', failContainerStarts: true });
    const { code, text } = await cslb('reboot pve1 --yes --restart-containers');
    expect([code, down()], text).to.deep.equal([3, [101]]);
    expect(text).to.match(/`pct migrate 101 pve\d` on pve1, and then `pct start 101` on pve\d/);
    expect(text).to.not.match(/Every guest|Longest downtime|was migrated from/);
  });

  it('says that the container was found stopped if it is interrupted just then', async () => {
    const { cslb, control, guest } = await open(ordinaryCluster(RETURNING));
    control.addBootFault({ node: 'pve1', failContainerStarts: true });
    let hasLeft = false;
    let waitsAtHome = 0;
    const stopsWhen = () => {
      hasLeft ||= guest(101)?.node !== 'pve1';
      waitsAtHome += Number(hasLeft && guest(101)?.node === 'pve1');
      return waitsAtHome > 1;
    };
    const { code, text } = await cslb('reboot pve1 --yes --restart-containers', { stopsWhen });
    expect([code, guest(101)?.status], text).to.deep.equal([1, 'stopped']);
    expect(text).to.include(
      'The last migration of 101 ct-101 has failed. The guest was found stopped on pve1.',
    );
    expect(text).to.not.include('was migrated from');
  });

  it('says until when a reboot waits for a guest that is down, and completes once its owner has started it', async () => {
    const { cslb, control, clock, down } = await open(
      ordinaryCluster([container(105, 'pve1', 1, ON_ZFS), ...OTHERS]),
    );
    control.addBootFault({ node: 'pve1', failStarts: true });
    void clock.sleep(22 * 60_000).then(() => {
      control.repairNode('pve1');
      control.actAsUser(105, 'start');
    });
    const { code, text } = await cslb('reboot pve1 --yes --shut-down-guests');
    expect([code, down()], text).to.deep.equal([0, []]);
    expect(text).to.match(
      /`pct start 105` on pve1\..* This command waits only while it starts the guests that went down with pve1, until about \d\d:\d\d.* at the latest/,
    );
    expect(text).to.not.include('ends by itself').and.not.include('Stalled:');
    expect(text.slice(text.indexOf('No longer down'))).to.not.include('is stopped');
  });

  it('promises no wait for a guest of HA that does not start, because the node settles without it', async () => {
    const guest = container(101, 'pve1', 1, HA);
    const changes = {
      ha: { rules: homeRules([guest]) },
      options: { ha: { shutdown_policy: 'migrate' } },
    } as const;
    const { cslb, control } = await open(ordinaryCluster([guest, ...OTHERS], changes));
    control.failStarts('pve1', { vmid: 101 });
    const { code, text } = await cslb('reboot pve1 --yes --restart-containers');
    expect(code, text).to.equal(3);
    expect(text).to.include('This command ends by itself').and.not.include('This command waits');
  });

  it('ends a drain with the container running on its node, which is not called drained', async () => {
    const { cslb, control, guest, down } = await open(
      ordinaryCluster([container(101, 'pve1', 2), ...OTHERS]),
    );
    control.failStarts('pve2');
    const { code, text } = await cslb('drain pve1 --yes --restart-containers');
    expect([code, guest(101)?.node, down()], text).to.deep.equal([3, 'pve1', []]);
    expect(text)
      .to.not.match(/is drained|Complete/)
      .and.not.include('Every guest');
  });

  it('ends the return of a drain with the container running on its last node', async () => {
    const { cslb, control, guest, down } = await open(
      ordinaryCluster([container(101, 'pve1', 2), ...OTHERS]),
    );
    await cslb('drain pve1 --yes --restart-containers');
    control.failStarts('pve1');
    const { code, text } = await cslb('drain --end --return');
    expect([guest(101)?.node, down()], text).to.deep.equal(['pve2', []]);
    expect(code).to.not.equal(0);
    expect(text).to.include('but started on another node. It is now on pve2').and.not.include('Every guest');
  });

  for (const flags of ['', ' --no-wait'])
    it(`takes a container back in balance${flags}, reports that once for each target, and then avoids it`, async () => {
      const busy = { demand: { cpu: 0.1, memory: '7Gi' } };
      const crowd = [1, 2, 3, 4, 5, 6].map((id) => container(100 + id, 'pve1', 8, busy));
      const { cslb, control, clock, down, guest } = await open(ordinaryCluster(crowd));
      for (const node of ['pve2', 'pve3']) control.failStarts(node);
      const runs = [];
      for (let run = 0; run < 6; run += 1) {
        runs.push(await cslb(`balance --containers Restart${flags}`));
        if (run % 2 === 1 || flags === '') expect(down(), runs.at(-1)?.text).to.deep.equal([]);
        await clock.advance(900_000);
      }
      expect(crowd.map(({ vmid }) => guest(vmid)?.node)).to.deep.equal(crowd.map(() => 'pve1'));
      const reports = runs.filter(({ text }) =>
        text.includes('but started on another node. It is now on pve1'),
      );
      expect(reports.map(({ code }) => code)).to.deep.equal([1, 1]);
      expect(runs.at(-1)).to.include({ code: 0 });
      for (const node of ['pve2', 'pve3'])
        expect(runs.at(-1)?.text).to.include(`${node} receives no guests for up to a day`);
    });

  it('drains the node of a container that balance has taken back, once the failed target has rebooted', async () => {
    const busy = { demand: { cpu: 0.1, memory: '7Gi' } };
    const crowd = [1, 2, 3, 4, 5, 6].map((id) => container(100 + id, 'pve1', 8, busy));
    const { cslb, control, clock } = await open(ordinaryCluster(crowd));
    control.failStarts('pve2');
    const balance = await cslb('balance --containers Restart');
    expect(balance.text).to.include('Look for the cause on pve2.');
    control.allowStarts('pve2');
    control.reboot('pve2');
    await clock.advance(1_800_000);
    const { code, text } = await cslb('drain pve1 --yes --restart-containers');
    expect(code, text).to.equal(0);
    expect(text).to.not.include('Look for the cause');
  });
});
