// @extended: It is slow.
import { expect } from 'chai';
import { parse } from 'yaml';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import { NODE_MAINTENANCES } from '../../../src/resources/kinds.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { guestsOn, HOUR_MS, NODES, openScheduledSite } from '../../support/commands/scheduled-site.ts';
import { blocksOf } from '../../support/documentation/documented-blocks.ts';
import { openQuickCommandWorld } from '../../support/maintenance/command-world.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

const KERNEL = '7.0.9-1-pve';
const ONLY_IF = ['--only-if', 'KernelOutdated'];

const SKIPPED = /pve2 runs \S+, although it has already rebooted for 7.0.9-1-pve, so it is skipped/;

const withPinnedPve2 = <T extends { readonly name: string }>(nodes: readonly T[]) =>
  nodes.map((node) => (node.name === 'pve2' ? { ...node, newKernel: KERNEL, pinnedKernel: true } : node));
const unwrapped = (text: string) => text.replaceAll(/\s+/g, ' ');

describe('cslb reboot --only-if KernelOutdated', () => {
  const labs = liveLabs();

  const open = (...outdated: readonly string[]) =>
    openWith(NODES.map((node) => ({ ...node, ...(outdated.includes(node.name) && { newKernel: KERNEL }) })));

  async function openWith(nodes: typeof NODES) {
    const site = await openScheduledSite(labs, {
      nodes,
      guests: NODES.flatMap(({ name }, at) => guestsOn(name, 100 + at, [2])),
    });
    const rebooted = () =>
      site.simulator
        .requests()
        .flatMap(
          ({ method, path }) => (method === 'POST' && /^\/nodes\/(\w+)\/status$/.exec(path)?.[1]) || [],
        );
    return { ...site, rebooted };
  }

  it('reboots only the node with a new kernel, and then says that none has one and exits with 0', async () => {
    const site = await open('pve2');
    expect((await site.run(['reboot', ...ONLY_IF, '--yes'])).code).to.equal(0);
    const again = await site.run(['reboot', ...ONLY_IF, '--yes']);
    expect([again.code, again.stdout]).to.deep.equal([
      0,
      '\nNo selected node has a new kernel, so nothing reboots.\n',
    ]);
    expect(site.rebooted()).to.deep.equal(['pve2']);
  });

  it('reboots a node with a pinned kernel once, and says why it skips that node until a newer kernel arrives', async () => {
    const site = await openWith(withPinnedPve2(NODES));
    async function runNight() {
      await site.advance(HOUR_MS);
      const { code, stdout } = await site.run(['reboot', ...ONLY_IF, '--yes']);
      expect(code).to.equal(0);
      return unwrapped(stdout);
    }
    expect(await runNight())
      .to.match(
        /If you have pinned the old kernel, nothing is wrong\. .* reboot that node without --only-if\./,
      )
      .and.not.match(SKIPPED);
    expect(await runNight())
      .to.match(SKIPPED)
      .and.match(/If you have pinned the old kernel, nothing is wrong\. .*kernel unpin/)
      .and.include('No other selected node has a new kernel');
    site.simulator.control.installKernel('pve1', KERNEL);
    expect(await runNight()).to.match(SKIPPED);
    expect(await runNight())
      .to.match(SKIPPED)
      .and.not.include('pve1 runs');
    expect(site.rebooted()).to.deep.equal(['pve2', 'pve1']);

    site.simulator.control.installKernel('pve2', '7.1.0-1-pve');
    await runNight();
    await runNight();
    expect(site.rebooted()).to.deep.equal(['pve2', 'pve1', 'pve2']);
  });

  it('reboots a skipped node if the user names it without --only-if', async () => {
    const site = await openWith(withPinnedPve2(NODES));
    await site.run(['reboot', ...ONLY_IF, '--yes']);
    await site.advance(HOUR_MS);
    expect((await site.run(['reboot', 'pve2', '--yes'])).code).to.equal(0);
    expect(site.rebooted()).to.deep.equal(['pve2', 'pve2']);
  });

  it("runs as the guide's crontab line, which starts in none of the minutes of the guides' balancing", async () => {
    const crontab = blocksOf('docs/guides/scheduled-reboots.md', 'crontab').join();
    const [, minute = '', line = ''] = /^(\d+) \d+ \* \* \* cslb (.*)$/m.exec(crontab) ?? [];
    const [, step] = /^\*\/(\d+) /m.exec(blocksOf('docs/guides/home-lab.md', 'crontab').join()) ?? [];
    expect(Number(minute) % Number(step)).to.be.above(0);
    const site = await open('pve2');
    expect([(await site.run(line.split(' '))).code, site.rebooted()]).to.deep.equal([0, ['pve2']]);
  });

  it('continues its round with the same command, and leaves out a kernel that has arrived since', async () => {
    const site = await open('pve1', 'pve2');
    const command = (step: string) => site.run(['reboot', ...ONLY_IF, '--yes', '--before-reboot', step]);
    expect((await command('false')).code).to.equal(3);
    site.simulator.control.installKernel('pve3', KERNEL);
    const continued = await command('true');
    expect(continued.stdout).to.include('Continuing the maintenance');
    expect([continued.code, site.rebooted().toSorted()]).to.deep.equal([0, ['pve1', 'pve2']]);
  });

  it('does not continue an interrupted reboot of all nodes, and says how to end that reboot', async () => {
    const site = await open('pve2');
    await site.runUntil(['reboot', '--yes'], () => site.rebooted().length > 0);
    const { code, stderr } = await site.run(['reboot', ...ONLY_IF, '--yes']);
    expect([code, site.rebooted().length]).to.deep.equal([2, 1]);
    expect(stderr).to.include('end it with `cslb reboot --end`');
  });

  it('prints the command that brings guests home if it is repeated a day after its last reboot', async () => {
    const site = await open('pve2');
    const args = ['reboot', ...ONLY_IF, '--yes'];
    await site.runUntil(args, () => site.rebooted().length > 0);
    await site.advance(24 * HOUR_MS);
    const { code, stdout } = await site.run(args);
    expect(code).to.equal(3);
    expect(stdout.replaceAll(/\s+/g, ' ')).to.not.include('all named nodes');
    const [, command = ''] = /move guests back:\n {2}cslb (.*)/.exec(stdout) ?? [];
    expect(command).to.equal('reboot --end --return');
    expect((await site.run(command.split(' '))).code).to.equal(0);
    expect(site.simulator.cluster.nodeOf(101)).to.equal('pve2');
    expect([(await site.run(args)).code, site.rebooted()]).to.deep.equal([0, ['pve2']]);
  });

  it('starts nothing if the kernels of a node cannot be read', async () => {
    const site = await open('pve2');
    site.simulator.control.addFault({
      matches: { path: /pve3\/apt\/versions/ },
      effect: { kind: 'answer', status: 500, reason: 'apt is broken', body: undefined },
      times: Number.POSITIVE_INFINITY,
    });
    const { code, stdout } = await site.run(['reboot', ...ONLY_IF, '--yes']);
    expect(stdout).to.include('Could not read whether pve3 has a new kernel');
    expect([code, site.rebooted()]).to.deep.equal([3, []]);
  });

  it('exports one round of the outdated nodes, and rejects a node that does not exist', async () => {
    const site = await open('pve2');
    const { spec } = parse((await site.run(['reboot', ...ONLY_IF, '--export'])).stdout);
    expect(spec).to.deep.include({ nodes: ['pve2'], onlyIf: 'BootedBefore' });
    expect((await site.run(['reboot', 'pve1', 'pve9', ...ONLY_IF, '--yes'])).code).to.equal(2);
  });

  it('is not the default: the preview then has every node, and says which one has a new kernel', async () => {
    const { stdout } = await (await open('pve2')).run(['reboot', '--dry-run']);
    expect(stdout.match(/^\d\. pve\d/gm)).to.have.length(3);
    expect(stdout.match(/pve\d has a new kernel: \S+/g)).to.deep.equal([`pve2 has a new kernel: ${KERNEL}`]);
  });
});

describe('kubectl cslb reboot --only-if KernelOutdated', () => {
  it('reboots only the node with a new kernel, and its maintenance ignores a later kernel', async () => {
    const world = await openQuickCommandWorld(ordinaryCluster([vm(100, 'pve1', 4)]));
    try {
      const { control, cluster } = world.simulator();
      const reboot = (...flags: readonly string[]) => world.run(['reboot', ...flags]);
      const idle = await reboot(...ONLY_IF, '--yes');
      expect([idle.code, idle.stdout.trim()]).to.deep.equal([
        0,
        'No selected node has a new kernel, so nothing reboots.',
      ]);

      control.installKernel('pve2', KERNEL);
      expect((await reboot('--dry-run')).stdout.match(/pve\d has a new kernel/g)).to.deep.equal([
        'pve2 has a new kernel',
      ]);
      expect((await reboot(...ONLY_IF, '--yes')).code).to.equal(0);
      for (const node of ['pve2', 'pve3']) control.installKernel(node, '7.1.0-1-pve');
      await world.pass(3_600_000);
      const rebooted = cluster.tasks().flatMap(({ type, node }) => (type === 'stopall' ? [node] : []));
      expect(rebooted).to.deep.equal(['pve2']);
    } finally {
      await world.close();
    }
  });

  it('reboots a node with a pinned kernel once, even if the complete maintenance is deleted', async () => {
    const scenario = ordinaryCluster([vm(100, 'pve1', 4)]);
    const world = await openQuickCommandWorld({ ...scenario, nodes: withPinnedPve2(scenario.nodes) });
    try {
      const { control, cluster } = world.simulator();
      const reboot = async () => unwrapped((await world.run(['reboot', ...ONLY_IF, '--yes'])).stdout);
      const rebooted = () => cluster.tasks().flatMap(({ type, node }) => (type === 'stopall' ? [node] : []));
      const [, name = ''] = /kubectl delete nmaint (\S+)/.exec(await reboot()) ?? [];
      await world.pass(HOUR_MS);
      expect(await reboot()).to.match(SKIPPED);
      await world.client.delete(NODE_MAINTENANCES, { namespace: world.namespace, name }, NEVER_ABORTED);
      await world.pass(HOUR_MS);
      expect(await reboot()).to.match(SKIPPED);
      expect(rebooted()).to.deep.equal(['pve2']);

      control.installKernel('pve2', '7.1.0-1-pve');
      await reboot();
      expect(rebooted()).to.deep.equal(['pve2', 'pve2']);
    } finally {
      await world.close();
    }
  });
});
