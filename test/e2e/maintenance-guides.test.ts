// @extended: It is slow.

import { expect } from 'chai';
import { runBadDayCommand } from '../../scripts/demo/bad-day.ts';
import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import { sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import {
  blocksBelow,
  blocksOf,
  expectShown,
  transcriptsOf,
} from '../support/documentation/documented-blocks.ts';
import {
  type CommandWorld,
  openCommandWorld,
  openQuickCommandWorld,
} from '../support/maintenance/command-world.ts';
import { container, HA, nodes, ordinaryCluster, vm } from '../support/maintenance/ordinary-clusters.ts';

const MAINTENANCE = 'docs/guides/maintenance.md';
const SCHEDULED_REBOOTS = 'docs/guides/scheduled-reboots.md';
const HARMED_GUESTS = 'docs/guides/harmed-guests.md';

const ROOMY = ordinaryCluster([
  vm(101, 'pve1', 8, { name: 'web' }),
  vm(102, 'pve2', 16, { name: 'db' }),
  vm(103, 'pve3', 8, { name: 'mail' }),
  vm(104, 'pve3', 8, { name: 'desktop', config: { hostpci0: '0000:01:00', onboot: 1 } }),
  container(201, 'pve3', 1, { name: 'dns' }),
]);

const FULL = ordinaryCluster(
  [
    vm(101, 'pve1', 28, { name: 'web' }),
    vm(102, 'pve2', 32, { name: 'db' }),
    vm(103, 'pve3', 8, { name: 'mail' }),
    vm(104, 'pve3', 24, { name: 'build' }),
  ],
  { nodes: nodes(3, 8, '32Gi') },
);

describe('the output in the guides to maintenance', function () {
  this.timeout(600_000);
  let world: CommandWorld;
  afterEach(() => world.close());

  async function open(cluster: ScenarioDocument, openWorld = openQuickCommandWorld): Promise<void> {
    world = await openWorld(cluster, { strategy: 'Optimize' });
  }

  /** Runs a command of `kubectl cslb`, answers yes, and returns the output with the manual's namespace. */
  async function type(command: string, expectedCode = 0): Promise<string> {
    const { code, stdout, stderr } = await world.run(command.replace('kubectl cslb ', ''), { typed: ['y'] });
    expect(code, stdout + stderr).to.equal(expectedCode);
    return stdout.replaceAll(world.namespace, 'pve-cslb-system');
  }

  async function expectTranscript(command: string): Promise<string> {
    const output = await type(command);
    expectShown(output, transcriptsOf(MAINTENANCE).find((each) => each.command === command)?.output);
    return output;
  }

  it('is what kubectl cslb prints for a reboot, and then for a drain and its return', async () => {
    await open(ROOMY, openCommandWorld);
    expectShown(await expectTranscript('kubectl cslb reboot pve3'), blocksOf(MAINTENANCE, 'text')[0]);
    await expectTranscript('kubectl cslb drain pve2');
    const { control } = world.simulator();
    control.setNodeOffline('pve2');
    await world.pass(120_000);
    control.setNodeOnline('pve2');
    await world.pass(120_000);
    await expectTranscript('kubectl cslb drain --end --return');
  });

  it("is that every guest is back, after the commands for Proxmox's maintenance mode", async () => {
    await open(ordinaryCluster([vm(101, 'pve3', 8, HA), vm(102, 'pve3', 8), container(201, 'pve3', 1)]));
    const places = () =>
      world
        .simulator()
        .cluster.guests()
        .map(({ node }) => node);
    const blocks = blocksBelow(MAINTENANCE, "With Proxmox's maintenance mode");
    let output = '';
    for (const command of blocks.flatMap((block) => block.trim().split(/\n */))) {
      const [program, ...args] = command.split(' ');
      if (args.includes('disable')) expect(places()).not.to.include('pve3');
      if (program === 'ha-manager') expect(runBadDayCommand(world.simulator(), args).exitCode).to.equal(0);
      else output = await type(command);
    }
    expect(output).to.include('Every guest is back on its node.');
    expect(places()).to.deep.equal(['pve3', 'pve3', 'pve3']);
    const migrations = world
      .simulator()
      .cluster.tasks()
      .filter(({ type }) => /^(q|vz)migrate$/.test(type));
    expect(migrations).to.have.lengthOf(6);
  });

  it('is the preview of a reboot whose guests do not fit on the other nodes', async () => {
    await open(FULL);
    await expectTranscript('kubectl cslb reboot pve3 --dry-run');
  });

  it('is the message of a drain whose guest crashes after its migration', async () => {
    await open(ordinaryCluster([vm(101, 'pve1', 8, { name: 'web' })]));
    world.simulator().control.addHarm({ effect: 'crash', after: '1m' });
    expectShown(await type('kubectl cslb drain pve1 --yes', 3), blocksOf(HARMED_GUESTS, 'text')[1]);
  });

  it('is what kubectl prints for the scheduled reboot, which then waits for its window', async () => {
    await open(ROOMY, openCommandWorld);
    const [{ command, output } = expect.fail('The page has no transcript.')] =
      transcriptsOf(SCHEDULED_REBOOTS);
    const [, ...words] = command
      .replace('pve-cslb-system', world.namespace)
      .replace('kernel.yaml', '-')
      .split(' ');
    const { kubectl } = await sharedControlPlane();
    expectShown((await kubectl(words, blocksOf(SCHEDULED_REBOOTS, 'yaml')[0])).stdout, output);
    await world.pass(60_000);
    const [maintenance] = await world.maintenances();
    expect(maintenance?.status?.conditions?.find(({ type }) => type === 'Ready')).to.include({
      status: 'True',
    });
    expect(world.simulator().cluster.tasks()).to.deep.equal([]);
  });
});
