// @extended

import { mkdirSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { viewClusters } from '../../../src/presentation/view-cluster.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { openAdviceWorld } from '../../support/advice/advice-world.ts';
import { siteOf, smallVms } from '../../support/closed-loop/waiting-site.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { proxmoxDocument } from '../../support/scenarios/proxmox-document.ts';

const MINUTE_MS = 60_000;
const { nodes, guests = [], storages = [] } = siteOf([smallVms(8, 2.2), smallVms(8), smallVms(8)]);
const OVERLOADED = { nodes, guests, storages };

describe('cslb balance with a node that has been out of CPU for an hour', () => {
  const labs = liveLabs();

  async function afterAnHour(spec: (opens: Date) => string) {
    const lab = await labs.start(OVERLOADED);
    await lab.advance(65 * MINUTE_MS);
    const opens = new Date(lab.clock().now() + 30 * MINUTE_MS);
    const file = labs.save(
      'policy.yaml',
      `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab}, spec: {clusterRef: {name: lab}, ${spec(opens)}}}`,
    );
    async function balance(...flags: readonly string[]) {
      const io = {
        ...recordedIo({ env: lab.env, clock: lab.clock() }),
        canPrompt: true,
        prompt: async () => 'y',
      };
      const args = ['balance', '--policy', file, '--output', 'json', ...flags];
      expect(await runCommandLine(args, io, COMMANDS), io.written.stderr).to.equal(0);
      const { plan, migrations, message } = JSON.parse(io.written.stdout);
      const vmidsOf = (entries: readonly { vmid: number }[] = []) => entries.map(({ vmid }) => vmid);
      return { planned: vmidsOf(plan?.migrations), moved: vmidsOf(migrations), message };
    }
    async function printedPlan(env = lab.env) {
      const io = recordedIo({ env, clock: lab.clock() });
      expect(await runCommandLine(['plan', '--policy', file], io, COMMANDS)).to.equal(0);
      return io.written.stdout.replace(/\s+/g, ' ');
    }
    return { lab, balance, printedPlan };
  }

  it('keeps the relief in its state file, previews it, and runs it in the window after the load has ended', async () => {
    const { lab, balance, printedPlan } = await afterAnHour(
      (opens) =>
        `mode: Automatic, windows: [{schedule: '${opens.getUTCMinutes()} ${opens.getUTCHours()} * * *', duration: 1h}]`,
    );
    const { planned, moved, message } = await balance();
    expect([planned.length > 1, moved]).to.deep.equal([true, []]);
    expect(message).to.include('pve1 ran short of CPU. The plan will run even if the shortage ends');
    for (const { vmid } of guests) lab.simulator.control.setDemand(vmid, { cpu: 0.2 });
    await lab.advance(35 * MINUTE_MS);

    expect(await printedPlan())
      .to.include('waits to relieve pve1 in a migration window')
      .and.include(`qemu/${planned[0]} 'vm-${planned[0]}' to pve`)
      .and.include('at most the kept relief would run')
      .and.not.match(/nothing would be migrated|no helpful migration was found/);
    expect(await balance('--dry-run')).to.deep.include({ planned, moved: [] });
    expect(await balance())
      .to.deep.include({ planned })
      .and.have.property('moved')
      .with.members(planned);
    expect(await balance('--dry-run')).to.deep.include({ planned: [] });
    expect(await printedPlan()).to.not.match(/relief|waits to relieve/);
  });

  it("shares a timer's kept relief with a command that has found the set-up, which asks before it runs it", async () => {
    const { lab, balance } = await afterAnHour(
      (opens) =>
        `mode: Automatic, windows: [{schedule: '${opens.getUTCMinutes()} ${opens.getUTCHours()} * * *', duration: 1h}]`,
    );
    const { XDG_STATE_HOME = '', ...login } = lab.env;
    const settings = Object.entries({ ...login, CSLB_POLICY: join(labs.folder, 'policy.yaml') });
    mkdirSync(join(labs.folder, 'cslb'));
    labs.save(
      'cslb/config.yaml',
      settings.map(([name, value]) => `${name.replace('CSLB_', '').toLowerCase()}: ${value}\n`).join(''),
    );
    const env = { XDG_STATE_HOME, XDG_CONFIG_HOME: labs.folder };
    const decline = () => runCslb(['balance'], { env, clock: lab.clock(), typed: ['n'] });
    const { planned } = await balance();
    for (const { vmid } of guests) lab.simulator.control.setDemand(vmid, { cpu: 0.2 });
    await lab.advance(20 * MINUTE_MS);
    expect((await decline()).stdout).to.include(
      'pve1 ran short of CPU. The plan will run even if the shortage ends',
    );
    await lab.advance(15 * MINUTE_MS);

    expect((await decline()).stderr).to.include(`Start ${planned.length} migrations?`);
    expect(lab.simulator.requests().filter(({ method }) => method === 'POST')).to.deep.equal([]);
    expect((await balance()).moved).to.have.members(planned);
  });

  it('is previewed by cslb plan for a user without a home directory', async () => {
    const { lab, printedPlan } = await afterAnHour(() => "windows: [{schedule: '0 22 * * *', duration: 1h}]");
    const { homedir } = os;
    os.homedir = () => expect.fail('uv_os_homedir returned ENOENT');
    syncBuiltinESMExports();
    try {
      expect(await printedPlan({ ...lab.env, HOME: '', XDG_STATE_HOME: '' })).to.include(
        'The state file cannot be read',
      );
    } finally {
      os.homedir = homedir;
      syncBuiltinESMExports();
    }
  });

  it('previews the whole plan that it asks about in the mode Approve', async () => {
    const { balance } = await afterAnHour(() => 'mode: Approve');
    const { planned } = await balance('--dry-run');

    expect(planned.length).to.be.above(1);
    expect((await balance()).moved).to.have.members(planned);
  });
});

describe('the plugin and the web UI with a relief that is kept for a window', () => {
  it('name the node and the opening, and do not call the plan approved', async () => {
    const world = await openAdviceWorld({ ...proxmoxDocument('lab'), ...OVERLOADED });
    const printed = async (command: string) =>
      (await world.kubectlCslb([command, '--namespace', 'proxmox'])).stdout.replace(/\s+/g, ' ');
    try {
      await world.clock.advance(65 * MINUTE_MS);
      await world.addPolicy({
        mode: 'Automatic',
        strategy: 'Cslb',
        windows: [{ schedule: '0 22 * * *', duration: '2h' }],
      });
      world.startOperator();
      await world.pass(MINUTE_MS);
      const policies = world.api.all<StoredPolicy>('BalancePolicy');
      const [page] = viewClusters({ policies, clusters: [], maintenances: [] }, world.clock.now());

      for (const text of [await printed('plan'), await printed('status')])
        expect(text)
          .to.include('pve1 ran short of CPU. The plan will run even if the shortage ends')
          .and.include('opens at 22:00 UTC')
          .and.not.match(/approv/i);
      expect(await printed('plan')).to.match(/^Plan \S+ for lab is waiting to relieve pve1 /);
      expect(page?.headline).to.match(/^lab has a waiting plan to relieve pve1: \d migrations\.$/);
      expect(page?.why).to.include('opens at 2026-01-05T22:00:00Z');
      expect(page?.approvable).to.equal(undefined);
    } finally {
      await world.close();
    }
  });
});
