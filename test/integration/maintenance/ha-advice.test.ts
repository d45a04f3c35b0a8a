// @extended: It reboots simulated nodes.
import { expect } from 'chai';
import { commandsIn, homeOnly, MIGRATE, openHaLab, withHomes } from '../../support/maintenance/ha-lab.ts';
import {
  BLOCKED,
  NODES,
  openLab,
  RANKED,
  SET_MIGRATE,
  threeEach,
  using,
} from '../../support/maintenance/ha-sites.ts';
import { HA, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const START_MODE = 'ha-manager crm-command node-maintenance enable pve1';
const END_MODE = 'ha-manager crm-command node-maintenance disable pve1';

async function pasteFirstCommand(lab: Awaited<ReturnType<typeof openHaLab>>, words: string): Promise<void> {
  const { code, text } = await lab.cslb(words);
  expect(code, text).to.equal(BLOCKED);
  commandsIn(text).slice(0, 1).forEach(lab.paste);
}

describe('the first command of a blocked preview', () => {
  it('lets a rolling reboot finish if every guest is under HA @search', async () => {
    const lab = await openLab(threeEach(2), { nodesOf: homeOnly });
    await pasteFirstCommand(lab, 'reboot');
    const { code, text } = await lab.cslb('reboot');
    expect(code, text).to.equal(0);
    expect(lab.nodesInMaintenanceMode()).to.deep.equal([]);
  });

  for (const [title, other] of [
    ['a guest without HA', vm(150, 'pve1', 2)],
    ['a stopped HA guest', vm(150, 'pve1', 2, { status: 'stopped', ha: { state: 'stopped' } })],
  ] as const)
    it(`lets a drain finish if the node also has ${title}`, async () => {
      const lab = await openLab([...threeEach(2), other], { nodesOf: homeOnly });
      await pasteFirstCommand(lab, 'drain pve1');
      const { code, text } = await lab.cslb('drain pve1');
      expect(code, text).to.equal(0);
      expect(lab.cluster.guests.get(150)?.node).not.to.equal('pve1');
    });
});

describe("the end of a drain whose node is in HA's maintenance mode", () => {
  it('names the command that ends the mode, and does not say that every guest is back', async () => {
    const lab = await openLab(threeEach(2), RANKED);
    await pasteFirstCommand(lab, 'drain pve1');
    const { code, text } = await lab.withStateFile(async (cslb) => {
      const drain = await cslb('drain pve1');
      expect([drain.code, commandsIn(drain.text)[0]]).to.deep.equal([0, END_MODE]);
      return await cslb('drain pve1 --end --return');
    });
    expect([code, commandsIn(text)]).to.deep.equal([3, [END_MODE]]);
    expect(text).not.to.include('Every guest is back');
    lab.paste(END_MODE);
    for (let round = 0; round < 30; round += 1) await lab.pass(20_000);
    expect(lab.displaced()).to.deep.equal([]);
  });

  it('names that command also if --end is given without the node', async () => {
    const lab = await openLab([using(vm, 100, 'pve1', 2), using(vm, 200, 'pve2', 2, HA)], RANKED);
    const { text } = await lab.withStateFile(async (cslb) => {
      expect((await cslb('drain pve1')).code).to.equal(0);
      lab.paste(START_MODE);
      return await cslb('drain --end');
    });
    expect(commandsIn(text)).to.include(END_MODE);
  });

  it('says that every guest is back if only another node is in that mode', async () => {
    const lab = await openLab([using(vm, 100, 'pve1', 2), using(vm, 200, 'pve2', 2, HA)], RANKED);
    const { text } = await lab.withStateFile(async (cslb) => {
      expect((await cslb('drain pve1')).code).to.equal(0);
      const other = lab.cluster.guests.get(100)?.node === 'pve2' ? 'pve3' : 'pve2';
      lab.paste(START_MODE.replace('pve1', other));
      return await cslb('drain pve1 --end --return');
    });
    expect(text).to.include('Every guest is back').and.not.include('node-maintenance');
  });
});

describe('the advice for guests with a home node', () => {
  it('says that HA would move them back, and names both ways if both work', async () => {
    const lab = await openLab(threeEach(3), RANKED);
    const { code, text } = await lab.cslb('reboot pve1');
    expect(code).to.equal(BLOCKED);
    expect(text).to.include("its HA rule 'home-pve1' would make HA move it back from pve2");
    expect(text).not.to.include('does not allow');
    expect(commandsIn(text)).to.include.members([
      SET_MIGRATE,
      'for id in vm:101 vm:102 vm:103; do ha-manager set $id --failback 0; done',
    ]);
    expect(text).to.match(/done`\. After the maintenance, undo .* with --failback 1/);
  });

  it('says that a strict rule does not allow a node that it does not list', async () => {
    const lab = await openLab(threeEach(3), { nodesOf: homeOnly, strict: true });
    const { text } = await lab.cslb('drain pve1');
    expect(text).to.include("its HA rule 'home-pve1' does not allow pve2").and.not.include('failback');
  });

  for (const [version, undo] of [
    ['9.2', ['--failback 0', '--failback 1']],
    ['8.4', ['--nofailback 1', '--nofailback 0']],
  ] as const)
    it(`names only the failback on ${version} if HA would overfill a node, and one command serves all nodes${searchUnless(version === '8.4')}`, async () => {
      const lab = await openLab(threeEach(4.75), { ...RANKED, version });
      const blocked = await lab.cslb('reboot');
      const [command = '', ...others] = commandsIn(blocked.text);
      expect(others).to.deep.equal([]);
      expect(blocked.text).to.include(`undo that command by repeating it with ${undo[1]}`);

      lab.paste(command);
      const { code, text } = await lab.cslb('reboot --return');
      expect(code, text).to.equal(0);
      expect(lab.peakMemory()).to.be.below(0.92);
      expect(lab.displaced()).to.deep.equal([]);

      lab.paste(command.replace(undo[0], undo[1]));
      expect((await lab.cslb('drain pve1')).text).to.include('would make HA move it back');
    });

  it('does not offer HA for one node if HA could not empty another node of the maintenance', async () => {
    const guests = [
      using(vm, 100, 'pve1', 2, HA),
      using(vm, 200, 'pve2', 16, HA),
      using(vm, 300, 'pve3', 16),
    ];
    const lab = await openLab(guests, RANKED);
    expect(commandsIn((await lab.cslb('reboot pve1')).text)).to.include(SET_MIGRATE);
    expect(commandsIn((await lab.cslb('reboot pve1 pve2')).text)).not.to.include(SET_MIGRATE);
  });

  it('names no failback if HA balances its guests itself, because the maintenance would still move none', async () => {
    const lab = await openLab(threeEach(3), RANKED, {
      options: { crs: { ha: 'static', 'ha-auto-rebalance': 1 } },
    });
    const commands = commandsIn((await lab.cslb('reboot pve1')).text).join(' ');
    expect(commands).to.include(SET_MIGRATE).and.not.include('failback');
  });

  it("does not name HA's maintenance mode if it would overfill a node with guests that have no home", async () => {
    const home = using(vm, 100, 'pve1', 2, HA);
    const others = [
      using(vm, 101, 'pve1', 12, HA),
      using(vm, 200, 'pve2', 17),
      ...[300, 301, 302].map((vmid) => using(vm, vmid, 'pve3', 1)),
    ];
    const lab = await openHaLab(
      ordinaryCluster([], { nodes: NODES, ...withHomes([home], RANKED), guests: [home, ...others] }),
    );
    expect((await lab.cslb('drain pve1')).text)
      .to.include('--failback 0')
      .and.not.include('node-maintenance');
  });

  it("includes a stopped guest in a drain's command @search", async () => {
    const lab = await openLab(
      [...threeEach(4.75), vm(104, 'pve1', 1, { status: 'stopped', ha: { state: 'stopped' } })],
      RANKED,
    );
    commandsIn((await lab.cslb('drain pve1')).text).forEach(lab.paste);
    expect((await lab.cslb('drain pve1')).code).to.equal(0);
  });

  it('names the failback beside a shutdown that --shut-down-ha-guests allows', async () => {
    const lab = await openLab(threeEach(3), RANKED);
    const { code, text } = await lab.cslb('reboot pve1 --shut-down-ha-guests --dry-run');
    expect(code).to.equal(0);
    expect(text).to.include("Fewer guests go down if you turn HA's failback off first: `for id in vm:101");
  });

  it('points to the guide if the command for many guests would not fit into a note with its undo @search', async () => {
    const guests = [1, 2, 3].flatMap((host) =>
      Array.from({ length: 7 }, (_, at) => using(vm, 100 * host + at, `pve${host}`, 0.5, HA)),
    );
    const lab = await openLab(guests, RANKED);
    const { text } = await lab.cslb('reboot --dry-run --shut-down-ha-guests');
    expect(text).to.include('docs/guides/maintenance.md#ha-guests-with-a-home-node').and.not.include('undo');
    expect(commandsIn(text)).to.deep.equal([]);
  });

  it('does not deny that HA could move the guests, if it can once the drain avoids its target', async () => {
    const own = [102, 103, 104, 105].map((vmid) => using(vm, vmid, 'pve1', 3));
    const others = [using(vm, 100, 'pve1', 11, HA), using(vm, 200, 'pve2', 11), using(vm, 300, 'pve3', 12)];
    const lab = await openLab([...own, ...others], RANKED);
    expect((await lab.cslb('reboot pve1')).text).to.include('Letting HA move them may not work');
    lab.paste(SET_MIGRATE);
    expect((await lab.cslb('reboot pve1')).code).to.equal(0);
  });

  it('offers a shutdown only under a policy with which HA guests can go down', async () => {
    const failover = { options: { ha: { shutdown_policy: 'failover' } } };
    const offersShutdown = async (changes: object) =>
      (await (await openLab(threeEach(3), RANKED, changes)).cslb('reboot pve1')).text.includes(
        '--shut-down-ha-guests',
      );
    expect([await offersShutdown({}), await offersShutdown(failover)]).to.deep.equal([true, false]);
  });

  it('names the shutdown policy too if HA guests have to go down even without failback', async () => {
    const lab = await openLab(threeEach(7), RANKED, MIGRATE);
    const blocked = await lab.cslb('reboot pve1');
    expect(blocked.text).to.include('Some guests may still lack room then');
    commandsIn(blocked.text).forEach(lab.paste);
    const { code, text } = await lab.cslb('reboot pve1 --return');
    expect(code, text).to.equal(0);
    expect(lab.displaced()).to.deep.equal([]);
  });

  it("names HA's maintenance mode for a drain only if HA would not overfill a node", async () => {
    const roomy = await openLab(threeEach(3), RANKED);
    expect(commandsIn((await roomy.cslb('drain pve1')).text).slice(0, 2)).to.deep.equal([
      START_MODE,
      END_MODE,
    ]);

    const full = await openLab(threeEach(4.75), RANKED);
    const commands = commandsIn((await full.cslb('drain pve1')).text);
    expect(commands).not.to.include(START_MODE);
    commands.forEach(full.paste);
    expect((await full.cslb('drain pve1')).code).to.equal(0);
    expect(full.peakMemory()).to.be.below(0.92);
  });

  for (const version of ['8.4', '9.2'] as const)
    it(`lets a drain finish on ${version} once HA's manager is in the advised maintenance mode${searchUnless(version === '9.2')}`, async () => {
      const lab = await openLab(threeEach(3), { ...RANKED, version });
      await pasteFirstCommand(lab, 'drain pve1');
      for (let round = 0; round < 30; round += 1) await lab.pass(20_000);
      expect(lab.cluster.ha.master).to.equal('pve1');
      const { code, text } = await lab.cslb('drain pve1');
      expect(code, text).to.equal(0);
      expect(lab.displaced()).to.deep.equal([101, 102, 103]);
    });
});
